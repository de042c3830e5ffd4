"""What nodes do without a majority or a disc node. Partitions need root and `ip`."""

import pytest

from tests.support.clients import PERSISTENT, confirming
from tests.support.cluster import NO_DISC, SHORT_TICK, return_to_snapshot, take_snapshot
from tests.support.mirrored import await_members, await_mirrors, await_owner, declared_quorum, drained, fill, mirrored, numbered, policy
from tests.support.network import cut, three_nodes
from tests.support.waiting import wait_for

BEFORE, DURING = numbered(20, "before"), numbered(20, "during")


def situation(node):
    return node.status()["situation"]


@pytest.mark.parametrize("survivor_restarts", [False, True])
def test_ram_node_of_a_pair_takes_over(cluster, survivor_restarts):
    """The ram node of a pair takes over a mirrored queue and refuses definitions. Nothing is lost, even if it restarts first."""
    disc, ram = mirrored(cluster, "disc", "ram")
    fill(ram, BEFORE)
    disc.kill()
    fill(ram, DURING)
    assert situation(ram) == "pair_survivor", "the situation"
    ram.channel().expect_refusal("queue.declare", 406, NO_DISC, queue="refused", durable=True)
    if survivor_restarts:
        ram.kill()
        ram.launch()
    disc.start()
    cluster.await_running(disc, ram.await_serving())
    wait_for(lambda: disc.channel().ready("m") >= len(BEFORE + DURING), what="the queue contains all messages")
    assert set(drained(disc)) == set(BEFORE + DURING), "the messages"
    ram.declare(queue="accepted", durable=True)


def test_survivor_of_a_pair_enqueues_waiting_publishes_once(cluster):
    """Publishes that arrive while an owner waits to continue without its mirror are enqueued once."""
    owner, mirror = mirrored(cluster, "disc", "ram")
    publisher = confirming(owner.channel())
    mirror.kill()
    wait_for(lambda: "unreachable" in owner.log(), what="the owner notices the crash")
    for body in DURING:
        publisher.publish("m", body, **PERSISTENT)
    assert all(publisher.outcomes(len(DURING))), "the confirms"
    assert drained(owner) == DURING, "the messages"


def test_ram_node_of_a_pair_cleans_up(cluster):
    """Without its disc node, a ram node deletes that node's exclusive queues, and those of its own closing connections."""
    disc, ram = cluster.form("disc", "ram", options=cluster.configured(SHORT_TICK))
    at_disc, at_ram = disc.channel(), ram.channel()
    for channel, queue in ((at_disc, "of-disc"), (at_ram, "of-ram")):
        channel.call("queue.declare", queue=queue, exclusive=True)
        channel.bind(queue, "amq.fanout")
    confirming(at_ram).publish_confirmed(body=b"before", exchange="amq.fanout")
    disc.kill()
    wait_for(lambda: "unreachable" in ram.log(), what="the ram node notices the crash")
    at_ram.publish_confirmed(body=b"during", exchange="amq.fanout")
    at_ram.connection.close()
    wait_for(lambda: not ram.queues(), what="the queues are deleted")


def test_cut_off_node_holds_messages_for_a_queue_that_it_does_not_know(cluster):
    """Messages for a queue that was declared during a partition wait on the minority side, and arrive afterwards."""
    a, b, c = three_nodes(cluster)
    publisher = confirming(c.channel())
    with cut((c, a), (c, b)):
        a.declare(queue="new", durable=True)
        for body in DURING:
            publisher.publish("new", body, **PERSISTENT)
        publisher.expect_silence()
    assert all(publisher.outcomes(len(DURING))), "the confirms"
    assert drained(a, "new") == DURING, "the messages"


@pytest.mark.parametrize("members", ["ab", "a"])
def test_publishes_wait_for_the_crashed_owner_of_a_quorum_queue(cluster, members):
    """While a quorum queue has no majority because its owner has crashed, publishes with and without confirms wait."""
    owner, other = cluster.form("disc", "disc")
    arguments = {"x-queue-type": "quorum", "x-quorum-initial-group-size": len(members)}
    owner.declare(queue="m", durable=True, arguments=arguments)
    await_members(other, members)
    plain, confirmed = other.channel(), confirming(other.channel())
    owner.kill()
    cluster.await_running(other)
    for body in BEFORE:
        plain.publish("m", body)
    for body in DURING:
        confirmed.publish("m", body, **PERSISTENT)
    confirmed.expect_silence()
    owner.start()
    assert all(confirmed.outcomes(len(DURING))), "the confirms"
    assert sorted(drained(other)) == sorted(BEFORE + DURING), "the messages"


def test_last_node_to_stop_follows_its_peers_after_a_restore(cluster):
    """A node whose snapshot is from when it was the last to stop follows the running nodes instead of serving alone."""
    a, b, c = nodes = cluster.form("disc", "disc", "disc")
    for node in (c, b, a):
        node.stop()
    take_snapshot(a)
    cluster.await_running(*[node.await_serving() for node in [node.launch() for node in nodes]])
    await_members(declared_quorum([b, c, a])[0], "abc")
    fill(b, BEFORE)
    a.stop()
    return_to_snapshot(a)
    cluster.await_running(a.start(), b, c)
    b.declare(queue="later", durable=True)
    assert drained(a) == BEFORE, "the messages"


def test_mirror_catches_up_after_its_node_has_changed_its_type(cluster):
    """The only mirror of a queue catches up without sync_queue after its node has become a disc node."""
    disc, ram = cluster.form("disc", "ram")
    policy(disc)
    disc.declare(queue="m", durable=True)
    fill(disc, BEFORE)
    for words in (["stop_app"], ["change_cluster_node_type", "disc"], ["start_app"]):
        ram.ctl(*words)
    await_mirrors(disc, "a", "b")
    disc.kill()
    await_owner(ram, ram)
    assert drained(ram) == BEFORE, "the messages"
