"""Confirms, limits and messages of a mirrored queue during catch-up and after failovers."""

import time

import pytest

from tests.support.clients import PERSISTENT, confirming
from tests.support.cluster import SHORT_TICK
from tests.support.load import Consumer, History, Publisher
from tests.support.mirrored import (
    await_mirrors,
    await_owner,
    confirmed,
    drained,
    fill,
    mirrored,
    numbered,
    policy,
    queue_nodes,
)
from tests.support.speed import check_speed
from tests.support.waiting import wait_for


@pytest.mark.checklist("mirroring", 10)
def test_queue_serves_during_catch_up(cluster):
    """A queue confirms and delivers without a pause while a long backlog is copied to new mirrors."""
    a, b, c = cluster.form("disc", "disc", "disc")
    a.declare(queue="m", durable=True)
    old = [body * 250 for body in numbered(10000, "old ")]
    fill(a, old)
    publisher, reader = confirming(c.channel()), b.channel()
    policy(a, ha_sync_mode="automatic")
    slowest, turns, complete = 0.0, 0, False
    while not complete:
        began = time.monotonic()
        publisher.publish_confirmed("m", b"new %d" % turns, **PERSISTENT)
        assert reader.get("m").body == old[turns], "the next message"
        slowest, turns = max(slowest, time.monotonic() - began), turns + 1
        complete = turns % 10 == 0 and queue_nodes(a) == ("a", "bc", "bc")
    check_speed("a publish and a get", slowest, 1.0)
    a.kill()
    await_owner(c, b, c)
    wanted = old[turns:] + [b"new %d" % number for number in range(turns)]
    assert drained(b) == wanted, "whether the new owner has exactly the remaining messages"


def publish_during(cluster, end):
    """Publishes at two nodes and consumes at one while the owner ends.

    Returns the history and the longest wait for a confirm.
    """
    a, b, c = mirrored(cluster)
    history = History()
    publishers = [Publisher(history, [node], "m", number) for number, node in enumerate((b, c))]
    consumer = Consumer(history, [c], "m")
    for worker in (*publishers, consumer):
        worker.start()
    wait_for(lambda: len(history.confirmed) > 200, what="messages flow")
    end(a)
    count = len(history.confirmed)
    wait_for(lambda: len(history.confirmed) > count + 200, what="messages flow again")
    for publisher in publishers:
        publisher.finish()
    wait_for(lambda: not history.lost(), what="all confirmed messages are consumed")
    consumer.finish()
    history.check()
    assert (history.reconnects, consumer.cancels) == (0, 0), "reconnects and cancels"
    return history, max(publisher.slowest for publisher in publishers)


@pytest.mark.checklist("cluster", 74)
def test_publishes_get_outcomes_during_a_kill(cluster):
    """When the owner is killed, publishes at other nodes are acked or nacked within seconds, and acked messages are
    kept."""
    _, slowest = publish_during(cluster, lambda owner: owner.kill())
    check_speed("the slowest confirm", slowest, 3.0)


@pytest.mark.checklist("cluster", 74)
def test_stop_nacks_no_publish(cluster):
    """When the owner is stopped, no publish at another node is nacked."""
    history, slowest = publish_during(cluster, lambda owner: owner.stop())
    assert history.nacked == 0, "the number of nacks"
    check_speed("the slowest confirm", slowest, 2.0)


@pytest.mark.checklist("cluster", 74)
def test_stop_app_nacks_no_publish(cluster):
    """When the owner's broker is stopped with stop_app, no publish at another node is nacked."""
    history, _ = publish_during(cluster, lambda owner: owner.ctl("stop_app"))
    assert history.nacked == 0, "the number of nacks"


@pytest.mark.checklist("cluster", 75)
def test_reject_publish_survives_a_failover(cluster):
    """After a failover, a full queue with reject-publish still rejects publishes and has its message."""
    a, b, c = cluster.form("disc", "disc", "disc")
    policy(a, ha_sync_mode="automatic")
    limits = {"x-max-length": 1, "x-overflow": "reject-publish"}
    a.declare(queue="m", durable=True, arguments=limits)
    await_mirrors(a, "a", "bc")
    channel = confirming(c.channel())
    channel.publish_confirmed("m", b"first", **PERSISTENT)
    for end in (None, a.stop, None):
        if end:
            end()
            await_owner(c, b, c)
        for _ in range(10):
            channel.publish("m", b"too much", **PERSISTENT)
            assert not confirmed(channel), "a publish to a full queue was confirmed"
    assert drained(c) == [b"first"], "the messages"


def test_max_length_survives_a_failover(cluster):
    """After a failover, a queue with x-max-length has the same messages."""
    a, b, c = cluster.form("disc", "disc", "disc")
    policy(a, ha_sync_mode="automatic")
    a.declare(queue="m", durable=True, arguments={"x-max-length": 5})
    await_mirrors(a, "a", "bc")
    fill(b, numbered(12))
    a.kill()
    await_owner(c, b, c)
    fill(c, numbered(2, "later"))
    assert drained(c) == numbered(12)[9:] + numbered(2, "later"), "the messages"


def test_expiry_survives_a_failover(cluster):
    """After a failover, messages still expire and are dead-lettered."""
    a, b, c = cluster.form("disc", "disc", "disc")
    policy(a, ha_sync_mode="automatic")
    c.declare(queue="dead", durable=True)
    dead = {"x-dead-letter-exchange": "", "x-dead-letter-routing-key": "dead", "x-message-ttl": 3000}
    a.declare(queue="m", durable=True, arguments=dead)
    await_mirrors(a, "a", "bc")
    fill(b, numbered(5))
    a.kill()
    await_owner(c, b, c)
    channel = c.channel()
    wait_for(lambda: channel.ready("dead") == 5, what="all messages are dead-lettered")
    assert (channel.ready("m"), channel.drain("dead")) == (0, numbered(5)), "the messages of both queues"


def test_priorities_survive_a_failover(cluster):
    """After a failover, a priority queue keeps its order."""
    a, b, c = cluster.form("disc", "disc", "disc")
    policy(a, ha_sync_mode="automatic")
    a.declare(queue="m", durable=True, arguments={"x-max-priority": 5})
    await_mirrors(a, "a", "bc")
    channel = confirming(b.channel())
    for number in range(12):
        channel.publish_confirmed("m", b"%d" % number, priority=number % 3, **PERSISTENT)
    a.kill()
    await_owner(c, b, c)
    wanted = [b"%d" % number for level in (2, 1, 0) for number in range(12) if number % 3 == level]
    assert drained(c) == wanted, "the messages"


@pytest.mark.checklist("cluster", 40)
def test_exclusive_queues_are_not_mirrored(cluster):
    """An exclusive queue has no mirrors, even if a policy matches it."""
    a, b, c = cluster.form("disc", "disc", "disc", options=cluster.configured(SHORT_TICK))
    policy(a)
    channel = a.channel()
    channel.call("queue.declare", queue="m", exclusive=True)
    assert queue_nodes(a) == ("a", "", ""), "the mirrors"
    a.kill()
    cluster.await_running(b, c)
    wait_for(lambda: b.queues() == [], what="the queue is deleted")


def test_purge_and_delete_reach_the_mirrors(cluster):
    """After a failover, purged messages stay purged, and a deleted queue can be redeclared empty."""
    a, b, c = mirrored(cluster)
    fill(a, numbered(10))
    channel = c.channel()
    assert channel.call("queue.purge", queue="m").message_count == 10, "the purged messages"
    fill(b, numbered(2, "after"))
    a.kill()
    owner = await_owner(c, b, c)
    assert drained(c) == numbered(2, "after"), "the messages"
    channel.call("queue.delete", queue="m")
    assert channel.call("queue.declare", queue="m", durable=True).message_count == 0, "the messages"
    wait_for(lambda: queue_nodes(owner)[0] == "c", what="c owns the new queue")


def test_transactions_reach_the_mirrors(cluster):
    """Publishes and acks of a committed transaction survive a failover."""
    a, b, c = mirrored(cluster)
    fill(a, numbered(3))
    channel = c.channel()
    channel.call("tx.select")
    for _ in range(2):
        message = channel.get("m", no_ack=False)
        channel.send("basic.ack", delivery_tag=message.delivery_tag)
        channel.publish("m", b"new", **PERSISTENT)
    channel.call("tx.commit")
    a.kill()
    await_owner(c, b, c)
    assert drained(b) == [b"x2", b"new", b"new"], "the messages"
