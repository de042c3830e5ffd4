"""Mirrored queues during partitions and with frozen nodes. Partitions need root and `ip`."""

import contextlib
import time

import pytest

from tests.support.amqp.expectations import Timeout
from tests.support.clients import PERSISTENT, confirming
from tests.support.cluster import SHORT_WAIT
from tests.support.doctor import follow
from tests.support.events import Listener
from tests.support.load import History, Publisher
from tests.support.mirrored import (
    OUTCOMES,
    await_mirrors,
    await_owner,
    declared,
    drained,
    fill,
    mirrored,
    names,
    numbered,
    policy,
    queue_nodes,
)
from tests.support.network import cut, namespaced_nodes, three_nodes
from tests.support.paths import BUILD
from tests.support.speed import measured
from tests.support.waiting import wait_for

BEFORE, THERE = numbered(5, "before"), numbered(5, "there")
AT_A, AT_B = numbered(20, "at a"), numbered(20, "at b")


def expect_no_confirm(channel, seconds):
    """Checks for this time that no ack arrives; a nack may."""
    until = time.monotonic() + seconds
    with contextlib.suppress(Timeout):
        while (left := until - time.monotonic()) > 0:
            answer = channel.next(within=left)
            assert answer.name != "basic.ack", "a publish was confirmed in the minority"


@pytest.mark.checklist("mirroring", 5)
def test_minority_confirms_nothing(cluster):
    """A partitioned owner confirms nothing; the majority continues with a new owner, and the cluster heals by
    itself."""
    a, b, c = declared(three_nodes(cluster))
    fill(a, BEFORE)
    at_a = confirming(a.channel())
    with cut((a, b), (a, c)):
        for number in range(10):
            at_a.publish("m", b"minority %d" % number, **PERSISTENT)
        await_owner(c, b, c)
        fill(c, THERE)
        expect_no_confirm(at_a, 2.0)
    cluster.await_running(a, b, c)
    answers = 0
    while answers < 10:  # every publish gets an ack or a nack
        answer = at_a.next(within=20)
        assert answer.name in OUTCOMES, answer
        answers = answer.delivery_tag if answer.multiple else answers + 1
    owner = queue_nodes(b)[0]
    await_mirrors(a, owner, "abc".replace(owner, ""))
    bodies = [body for body in drained(a) if not body.startswith(b"minority")]
    assert bodies == BEFORE + THERE, "the confirmed messages"


def publish_during_partition(cluster, nodes, seconds, pairs):
    """Publishes at all nodes during a partition, and checks afterwards that every confirmed message is there."""
    history = History()
    publishers = [Publisher(history, [node], "m", number) for number, node in enumerate(nodes)]
    for publisher in publishers:
        publisher.start()
    wait_for(lambda: len(history.confirmed) > 100, what="messages flow")
    with cut(*pairs):
        time.sleep(seconds)
    cluster.await_running(*nodes)
    for publisher in publishers:
        publisher.finish()
    wait_for(lambda: queue_nodes(nodes[0]) is not None, what="the queue is listed")
    for body in drained(nodes[-1]):
        history.add_delivery(body)
    history.check()
    return history


@pytest.mark.checklist("mirroring", 7)
def test_pause_minority_loses_nothing_with_packet_loss(cluster):
    """pause_minority loses no confirmed message when packets are dropped silently."""
    a, b, c = declared(namespaced_nodes(cluster, "abc", "cluster_partition_handling = pause_minority", SHORT_WAIT))
    publish_during_partition(cluster, (a, b, c), 4.0, ((a, b), (a, c)))


@pytest.mark.checklist("mirroring", 6)
def test_only_the_majority_confirms(cluster):
    """Only the majority confirms, even if the minority has more clients, so that healing drops no confirmed message."""
    a, b, c = declared(three_nodes(cluster))
    kept = [a.connect() for _ in range(5)]
    history = publish_during_partition(cluster, (a, b, c), 3.0, ((a, b), (a, c)))
    assert history.confirmed and all(connection.channel() for connection in kept)


def publish_on_each_side(sides, bodies):
    """Publishes at the first node of each side, after the side runs alone and one of its nodes owns the queue."""
    for side, side_bodies in zip(sides, bodies):
        first = side[0]
        wait_for(
            lambda side=side: side[0].running() == "".join(node.short for node in side), what="each side runs alone"
        )
        await_owner(first, *side)
        fill(first, side_bodies)


def check_all_messages(nodes, bodies, recovered):
    """Checks that the queue has the messages of both sides once and in order, and that one side logged its divergent
    messages."""
    first = nodes[0]
    wait_for(
        lambda: any("divergent messages republished" in node.log() for node in recovered),
        what="divergent messages are republished",
    )
    wait_for(lambda: queue_nodes(first) is not None, what="the queue is listed")
    got = drained(first)
    for side_bodies in bodies:
        assert [body for body in got if body in side_bodies] == side_bodies, "the messages of one side"
    assert len(got) == sum(len(side_bodies) for side_bodies in bodies), "the number of messages"


@pytest.mark.checklist("mirroring", 6)
def test_both_nodes_of_two_force_a_recovery(cluster):
    """After two nodes both continued alone, one rejoins and republishes the messages that it confirmed to the
    queue's owner."""
    a, b = declared(namespaced_nodes(cluster, "ab", SHORT_WAIT))
    fill(a, BEFORE)
    events = Listener(b)  # both sides are used, so the node with the greater name rejoins
    with cut((a, b)):
        publish_on_each_side(([a], [b]), (AT_A, AT_B))
        events.await_event("node.unreachable", node=a.name, observer=b.name)
        events.channel.connection.close()  # b would close it, so later events must wait in the queue
    cluster.await_running(a, b)
    check_all_messages((a, b), (BEFORE, AT_A, AT_B), (a, b))
    events = Listener(b)
    for key in ("partition.began", "partition.ended"):
        events.await_event(key, node=a.name, observer=b.name, partial=False)
    offered = events.await_event("queue.divergent.replayed", name="m", vhost="/", node=b.name, owner=a.name)
    assert (offered["messages"], offered["lost"]) == (len(AT_B), 0), "the replayed and the lost messages"


@pytest.mark.checklist("mirroring", 6)
def test_divergent_messages_on_disk_are_republished(cluster):
    """Divergent messages are republished to the queue's owner even if most of them are only on disk."""
    a, b = declared(namespaced_nodes(cluster, "ab", SHORT_WAIT, "queue_hot_memory.absolute = 64KB"))
    fill(a, BEFORE)
    taken = [numbered(800, side + "x" * 1000) for side in "ab"]
    with cut((a, b)):
        publish_on_each_side(([a], [b]), taken)
    cluster.await_running(a, b)
    check_all_messages((a, b), (BEFORE, *taken), (a, b))


def await_divergent(node, count):
    """Waits until doctor reports this number of divergent messages."""
    text = f"has {count} messages for queue 'm'"
    wait_for(lambda: text in node.run_ctl(BUILD, ["doctor"], None).stdout, what="doctor reports the divergent messages")


@pytest.mark.checklist("mirroring", 6)
def test_divergent_messages_survive_restarts(cluster):
    """Divergent messages wait for a full queue, through a stop, a crash and another partition, and doctor reports
    them."""
    a, b = declared(namespaced_nodes(cluster, "ab", SHORT_WAIT), max_length=len(AT_A), overflow="reject-publish")
    with cut((a, b)):
        publish_on_each_side(([a], [b]), (AT_A, AT_B))
    for end in (b.stop, b.kill):
        cluster.await_running(a, b)
        await_divergent(a, len(AT_B))
        end()
        b.start()
    await_mirrors(a, "a", "b")
    with cut((a, b)):
        publish_on_each_side(([a], [b]), ([], []))
    cluster.await_running(a, b)
    await_divergent(a, len(AT_B))
    policy(a, ha_sync_mode="automatic")
    check_all_messages((a, b), (AT_A, AT_B), (b,))


def test_deleting_a_full_queue_makes_room_for_divergent_messages(cluster):
    """The remedy of doctor for divergent messages that a full queue rejects announces the loss of the queue's present
    contents, and ends their wait."""
    a, b = declared(namespaced_nodes(cluster, "ab", SHORT_WAIT), max_length=len(AT_A), overflow="reject-publish")
    with cut((a, b)):
        publish_on_each_side(([a], [b]), (AT_A, AT_B))
    cluster.await_running(a, b)
    follow(a, "divergent_messages", 1, loses=True)
    assert drained(a) == AT_B, "the messages"


@pytest.mark.checklist("mirroring", 6)
def test_queue_of_the_losing_side_is_declared_again(cluster):
    """A durable queue that only the losing side has declared keeps its messages."""
    a, b = declared(namespaced_nodes(cluster, "ab", SHORT_WAIT))
    with cut((a, b)):
        publish_on_each_side(([a], [b]), (AT_A, []))
        b.declare(queue="new", durable=True)
        fill(b, AT_B, "new")
    wait_for(lambda: "divergent messages republished" in b.log(), what="divergent messages are republished")
    assert drained(a, "new") == AT_B, "the messages"


@pytest.mark.parametrize("if_empty", [True, False])
def test_no_deletion_discards_the_messages_of_the_losing_side(cluster, if_empty):
    """After a split brain, a queue that the winner deleted, with or without if-empty, is redeclared with the losing
    side's messages, even if the winning node has restarted."""
    a, b = declared(namespaced_nodes(cluster, "ab", SHORT_WAIT))
    with cut((a, b)):
        publish_on_each_side(([a], [b]), ([], AT_B))
        a.channel().call("queue.delete", queue="m", if_empty=if_empty)
        a.stop()
        a.start()
    wait_for(lambda: "divergent messages republished" in b.log(), what="the replay ends")
    assert drained(a) == AT_B, "the messages"


def test_exclusive_queues_of_the_losing_side_end_with_their_connections(cluster):
    """After a split brain, the exclusive queues of the losing side are deleted and can be declared again, whether their
    connections closed during the partition or at its end. Those of the winning side stay."""
    a, b = declared(namespaced_nodes(cluster, "ab", SHORT_WAIT))
    channels = {"left": b.channel(), "closed": b.channel(), "kept": a.channel()}
    for queue, channel in channels.items():
        channel.call("queue.declare", queue=queue, exclusive=True)
    with cut((a, b)):
        publish_on_each_side(([a], [b]), (AT_A, []))
        channels["left"].connection.close()
    channels["closed"].expect_connection_error(320)
    cluster.await_running(a, b)
    wait_for(lambda: a.queues() == b.queues() == ["kept", "m"], what="the queues of the closed connections are deleted")
    channels["kept"].call("queue.declare", queue="kept", passive=True)
    b.channel().call("queue.declare", queue="closed", exclusive=True)


@pytest.mark.checklist("mirroring", 8)
def test_owner_confirms_without_its_partitioned_mirror(cluster):
    """An owner confirms again within seconds after a partition from its only mirror; that mirror does not become
    owner out of sync."""
    a, b, c = namespaced_nodes(cluster, "abc")
    policy(a, "nodes", names(a, b), ha_sync_mode="manual")
    a.declare(queue="m", durable=True)
    await_mirrors(a, "a", "b")
    fill(a, BEFORE)
    with cut((a, b), (b, c)):
        with measured("confirms without the mirror", 3.0):
            fill(a, THERE)
        a.kill()
    cluster.await_running(b, c)
    assert queue_nodes(c)[0] == "a", "the owner"
    a.start()
    cluster.await_running(a, b, c)
    assert drained(c) == BEFORE + THERE, "the messages"


@pytest.mark.checklist("mirroring", 16)
def test_queue_continues_in_a_partial_partition(cluster):
    """In a partial partition, the queue continues within seconds, and all nodes stay running."""
    a, b, c = declared(three_nodes(cluster))
    fill(a, BEFORE)
    history = History()
    publishers = [Publisher(history, [node], "m", number) for number, node in enumerate((a, c))]
    for publisher in publishers:
        publisher.start()
    wait_for(lambda: len(history.confirmed) > 100, what="messages flow")
    with cut((a, b)):
        time.sleep(1.0)
        count = len(history.confirmed)
        wait_for(lambda: len(history.confirmed) > count + 50, 15, "messages flow again")
        assert c.running() == "abc", "the running nodes"
    cluster.await_running(a, b, c)
    for publisher in publishers:
        publisher.finish()
    for body in drained(b):
        if body not in BEFORE:
            history.add_delivery(body)
    history.check()


@pytest.mark.checklist("mirroring", 17)
def test_replaced_frozen_owner_serves_nothing(cluster):
    """An owner that was frozen and replaced confirms nothing and delivers nothing as owner when it resumes."""
    a, b, c = mirrored(cluster)
    fill(a, BEFORE)
    publisher, reader = confirming(a.channel()), a.channel()
    a.freeze()
    publisher.publish("m", b"into the frozen one", **PERSISTENT)
    reader.send("basic.get", queue="m")
    cluster.await_running(b, c)
    owner = await_owner(c, b, c)
    taken = [owner.channel().get("m").body for _ in range(3)]
    assert taken == BEFORE[:3], "the messages from the new owner"
    fill(c, THERE)
    a.thaw()
    answer = publisher.next(within=20)
    assert answer.name in OUTCOMES, answer
    late = reader.next(within=20)
    cluster.await_running(a, b, c)
    left = drained(c)
    if late.name == "basic.get-ok":
        assert late.body not in taken, f"{late.body} was delivered twice, by two owners"
        left.append(late.body)
    if answer.name == "basic.ack":
        assert b"into the frozen one" in left, "a message that the former owner confirmed is lost"
    assert sorted(set(left) - {b"into the frozen one"}) == sorted(BEFORE[3:] + THERE), "the messages"


@pytest.mark.checklist("mirroring", 17)
def test_owner_frozen_under_load_loses_nothing(cluster):
    """An owner that is frozen and replaced repeatedly under load causes no loss of a confirmed message."""
    nodes = mirrored(cluster)
    history = History()
    publishers = [Publisher(history, [node], "m", number) for number, node in enumerate(nodes)]
    for publisher in publishers:
        publisher.start()
    for _ in range(4):
        owner = next(node for node in nodes if node.short == queue_nodes(nodes[0])[0])
        others = [node for node in nodes if node is not owner]
        owner.freeze()
        cluster.await_running(*others)
        await_owner(others[0], *others)
        owner.thaw_and_rejoin()
        cluster.await_running(*nodes)
        wait_for(lambda: len((queue_nodes(nodes[0]) or "   ")[2]) == 2, what="both mirrors are in sync")
    for publisher in publishers:
        publisher.finish()
    for body in drained(nodes[0]):
        history.add_delivery(body)
    history.check()


def test_frozen_mirror_delays_confirms_briefly(cluster):
    """A frozen mirror delays confirms only until it is marked down."""
    a, b, c = mirrored(cluster)
    b.freeze()
    with measured("a confirm", 2.0):
        fill(a, BEFORE)
    b.thaw()
    cluster.await_running(a, b, c)
    await_mirrors(c, "a", "bc")
    assert drained(b) == BEFORE, "the messages"
