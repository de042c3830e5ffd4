"""Commands for mirrored queues."""

import json

import pytest

from tests.support.amqp.fast import Client, drain
from tests.support.load import Consumer, History, Publisher
from tests.support.mirrored import (
    NEW,
    OLD,
    await_mirrors,
    await_owner,
    drained,
    fill,
    half_mirrored,
    mirrored,
    names,
    numbered,
    policy,
    queue_nodes,
)
from tests.support.waiting import wait_for

# A change of owner handles all messages in memory in one step, which takes up to 0.14 s of CPU time for a backlog. Beside other
# tests, that step can outlast the default of 600 ms, and the queue would then rightly fail over.
PATIENT_FAILURE_DETECTOR = "cluster_down_after = 5000"


@pytest.mark.checklist("mirroring", 2)
def test_only_in_sync_node_is_critical(cluster):
    """check_if_node_is_mirror_sync_critical fails on the only node that has all messages of a mirrored queue."""
    a, b, c = half_mirrored(cluster)
    text = f"queue 'm' in vhost '/' would lose its only synchronised replica (master) if node {a.name} is stopped"
    a.ctl("check_if_node_is_mirror_sync_critical", exit_code=69, output=text)
    c.ctl("check_if_node_is_mirror_sync_critical")
    policy(a, "nodes", names(a, b), ha_sync_mode="automatic")
    a.ctl("await_online_synchronized_mirror")
    a.ctl("check_if_node_is_mirror_sync_critical")


@pytest.mark.checklist("mirroring", 4)
def test_rebalance_lets_a_mirror_catch_up_before_it_takes_over(cluster):
    """rebalance spreads queues over the nodes, and loses no message, though no mirror was in sync."""
    a, b, c = cluster.form("disc", "disc", "disc")
    queues = [f"m{number}" for number in range(3)]
    for queue in queues:
        a.declare(queue=queue, durable=True)
        fill(a, OLD, queue)
    policy(a, ha_sync_mode="manual")
    for queue in queues:
        await_mirrors(a, "a", "bc", "", queue=queue)
    a.ctl("rebalance", "all")
    assert sorted(queue_nodes(a, queue)[0] for queue in queues) == ["a", "b", "c"], "the owners"
    for queue in queues:
        assert drained(b, queue) == OLD, f"the messages of {queue}"


@pytest.mark.checklist("cluster", 76)
def test_sync_queue_ends_when_mirrors_are_in_sync(cluster):
    """sync_queue ends when all mirrors are in sync; then one of them can become owner."""
    a, b, c = half_mirrored(cluster)
    a.ctl("cancel_sync_queue", "m", output="not_syncing")
    a.ctl("sync_queue", "m")
    assert queue_nodes(a) == ("a", "b", "b"), "the mirrors"
    a.kill()
    await_owner(c, b)
    assert drained(c) == OLD + NEW, "the messages"


@pytest.mark.checklist("cluster", 116)
def test_sync_queue_refuses_queues_without_mirrors(cluster):
    """sync_queue fails with its own error for an absent queue and for one without mirrors."""
    (a,) = cluster.standalone("a")
    a.declare(queue="q", durable=True)
    a.ctl("sync_queue", "none", exit_code=69, output="not_found")
    a.ctl("sync_queue", "q", exit_code=69, output="not_mirrored")


def test_transfer_under_load_nacks_nothing(cluster):
    """transfer_queue moves a queue to an in-sync mirror under load, and no publish is nacked."""
    a, b, c = mirrored(cluster)
    history = History()
    publisher, consumer = Publisher(history, [c], "m", 0), Consumer(history, [c], "m")
    for worker in (publisher, consumer):
        worker.start()
    for to in (b, c, a):
        wait_for(lambda: len(queue_nodes(a)[2]) == 2, what="both mirrors are in sync")
        a.ctl("transfer_queue", "m", to.name)
        await_owner(a, to)
        count = len(history.confirmed)
        wait_for(lambda count=count: len(history.confirmed) > count + 50, what="messages flow")
    publisher.finish()
    wait_for(lambda: not history.lost(), what="all confirmed messages are consumed")
    consumer.finish()
    history.check()
    assert (history.nacked, history.reconnects, consumer.cancels) == (0, 0, 0), "nacks, reconnects and cancels"


def test_transfer_queue_keeps_the_order(cluster):
    """While transfer_queue moves a queue, the messages of one publisher at a third node keep their order."""
    a, b, c = mirrored(cluster, options=cluster.configured(PATIENT_FAILURE_DETECTOR))
    history = History()
    publisher = Publisher(history, [c], "m", 0, window=2000, rate=20_000.0)
    publisher.start()
    for to in (b, a) * 4:
        wait_for(lambda: len(queue_nodes(a)[2]) == 2, what="both mirrors are in sync")
        a.ctl("transfer_queue", "m", to.name)
        await_owner(a, to)
        count = len(history.confirmed)
        wait_for(lambda count=count: len(history.confirmed) > count + 500, what="messages flow")
    publisher.finish()
    order = []
    drain(c, "m", lambda delivery: order.append(int(delivery.body.split()[1])))
    assert (history.nacked, history.reconnects) == (0, 0), "nacks and reconnects"
    assert len(order) == publisher.next, "the messages"
    late = [number for number, before in zip(order[1:], order, strict=False) if number < before]
    assert late == [], f"the messages out of order, of {len(order)}"


def test_backlog_of_small_messages_is_paged_out_before_it_moves(cluster):
    """A change of the owner handles all messages in memory in one step. These need a fifth of queue_hot_memory."""
    a, b, c = mirrored(cluster, options=cluster.configured(PATIENT_FAILURE_DETECTOR))
    count, limit = 130_000, 100_000
    client = Client(c)
    client.channel(1)
    client.send(b"".join(client.content(1, "", "m", b"%d" % number, {}) for number in range(count)))

    def is_paged_out():
        (row,) = c.rows("list_queues", "messages", "messages_ram")
        return row["messages"] == count and row["messages_ram"] <= limit

    wait_for(is_paged_out, what="the first owner has paged messages out")
    c.ctl("transfer_queue", "m", b.name)
    await_owner(c, b)
    wait_for(is_paged_out, what="the second owner has paged messages out")
    order = []
    drain(a, "m", lambda delivery: order.append(int(delivery.body)))
    assert order == list(range(count))


def test_verify_queue_finds_equal_mirrors_under_load(cluster):
    """verify_queue finds all mirrors identical to the owner, at any node, under load and without load."""
    members = mirrored(cluster)
    history = History()
    publisher, consumer = Publisher(history, members[2:], "m", 0), Consumer(history, members[1:2], "m")
    for worker in (publisher, consumer):
        worker.start()
    rounds = 0
    while rounds < 12 or len(history.confirmed) < 1000:
        result = verified(members[rounds % 3])
        assert [mirror["state"] for mirror in result["mirrors"]] == ["same", "same"], f"the mirrors in round {rounds}"
        rounds += 1
    publisher.finish()
    wait_for(lambda: not history.lost(), what="all confirmed messages are consumed")
    consumer.finish()
    history.check()
    members[0].ctl("verify_queue", "m", output="Queue 'm' in vhost '/' is the same on every node: 0 messages")


def test_verify_queue_compares_a_long_queue(cluster):
    """verify_queue compares 1000 messages in memory and on disk by content, with the same digest at every node and
    owner."""
    config = cluster.directory / "little_memory.conf"
    config.write_text("queue_hot_memory.absolute = 256KiB\n")
    members = a, b, c = mirrored(cluster, options=("--config", str(config)))
    fill(a, [number + b"." * 1000 for number in numbered(1000)])
    digests = set()
    for node, owner in zip(members, (a, b, c), strict=True):
        if owner is not a:
            a.ctl("transfer_queue", "m", owner.name)
            await_owner(a, owner)
        wait_for(lambda: len(queue_nodes(a)[2]) == 2, what="both mirrors are in sync")
        result = verified(node, "--within", "60")
        assert result["messages"] == 1000, "the messages"
        assert [mirror["compared_by_content"] for mirror in result["mirrors"]] == [1000, 1000]
        digests.add(result["digest"])
    assert len(digests) == 1, "the number of different digests"
    a.ctl("set_policy", "ha", "^m", '{"ha-mode":"exactly","ha-params":1}')
    wait_for(lambda: queue_nodes(a)[1] == "", what="the queue has no mirror")
    a.ctl("verify_queue", "m", output="Queue 'm' in vhost '/' has no mirrors: 1000 messages")
    assert verified(b)["digest"] == digests.pop(), "the digest without mirrors"


def test_verify_queue_skips_mirrors_out_of_sync(cluster):
    """verify_queue skips mirrors that are out of sync or down, and refuses unknown queues and invalid options."""
    a, b, c = half_mirrored(cluster)
    a.ctl("verify_queue", "m", output=f"node {b.name}: not in sync: not compared")
    assert [mirror["state"] for mirror in verified(c)["mirrors"]] == ["not_in_sync"], "the mirrors"
    a.ctl("sync_queue", "m")
    assert [mirror["state"] for mirror in verified(c)["mirrors"]] == ["same"], "the mirrors after sync_queue"
    a.ctl("verify_queue", "none", exit_code=69, output="not_found")
    a.ctl("verify_queue", "m", "--within", "x", exit_code=64, output="requires an integer")
    b.kill()
    cluster.await_running(a, c)
    c.ctl("verify_queue", "m", output=f"Queue 'm' in vhost '/' has no mirrors: {len(OLD + NEW)} messages")
    a.kill()
    c.ctl(
        "verify_queue", "m", exit_code=75, output=f"node {a.name}, the owner of queue 'm' in vhost '/', did not respond"
    )


def verified(node, *options, queue="m"):
    return json.loads(node.ctl("verify_queue", queue, *options, "--formatter", "json"))


def test_restarts_that_await_a_mirror_lose_nothing(cluster):
    """A rolling restart with await_online_synchronized_mirror before each stop loses no message."""
    members = mirrored(cluster)
    fill(members[0], numbered(20))
    for node in members:
        node.ctl("await_online_synchronized_mirror")
        node.ctl("check_if_node_is_mirror_sync_critical")
        node.restart()
        cluster.await_running(*members)
    assert drained(members[0]) == numbered(20), "the messages"
