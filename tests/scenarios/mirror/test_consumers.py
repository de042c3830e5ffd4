"""Consumers of a mirrored queue after its owner dies: redeliveries, their flags, and late acks."""

import pytest

from tests.support.amqp.connection import CAPABILITIES
from tests.support.amqp.expectations import Timeout
from tests.support.clients import PERSISTENT, confirming
from tests.support.mirrored import await_mirrors, await_owner, drained, fill, mirrored, numbered, policy
from tests.support.speed import measured
from tests.support.waiting import PATIENCE, wait_for

BODIES = numbered(12, "y")
FLAGGED = {"x-cancel-on-ha-failover": True}


def counts(node, queue="m"):
    rows = node.rows("list_queues", "name", "messages_ready", "messages_unacknowledged")
    return next((row["messages_ready"], row["messages_unacknowledged"]) for row in rows if row["name"] == queue)


def prefetching(node, count, **consume):
    channel = node.channel()
    channel.call("basic.qos", prefetch_count=count)
    channel.consume("m", **consume)
    return channel


def receive_all(channel, quiet=1.0):
    """Acks and returns all deliveries until no more arrive."""
    deliveries = []
    while True:
        try:
            deliveries.append(channel.expect("basic.deliver", within=10 if not deliveries else quiet * PATIENCE))
        except Timeout:
            return deliveries
        channel.send("basic.ack", delivery_tag=deliveries[-1].delivery_tag)


@pytest.mark.checklist("mirroring", 3)
def test_late_acks_remove_no_other_messages(cluster):
    """Late acks of deliveries from before the owner's death remove those messages or none, never other messages."""
    a, b, c = cluster.form("disc", "disc", "disc")
    a.declare(queue="m", durable=True)
    fill(a, numbered(7))
    drained(a)  # so that positions at the owner and at mirrors could differ
    policy(a, ha_sync_mode="automatic")
    await_mirrors(a, "a", "bc")
    fill(a, BODIES)
    channel = prefetching(c, 2)
    old = channel.expect_bodies(*BODIES[:2])
    a.kill()
    again = channel.expect("basic.deliver", within=10)
    assert (again.body, again.redelivered) == (BODIES[0], True), "the first delivery"
    for delivery in old:
        channel.send("basic.ack", delivery_tag=delivery.delivery_tag)
    later = [again.body] + [delivery.body for delivery in receive_all(channel)]
    channel.connection.close()
    left = drained(b)
    assert sorted(set(later + left)) == sorted(set(BODIES)), "the messages that were delivered, acked late or remain"
    missing = [body for body in BODIES[2:] if body not in later and body not in left]
    assert missing == [], "the unacked messages that are missing"


@pytest.mark.checklist("mirroring", 3)
def test_late_ack_removes_one_message(cluster):
    """A late ack of a delivery from before the owner's death removes only that message."""
    a, b, c = mirrored(cluster)
    fill(a, BODIES)
    channel = prefetching(c, 3)
    old = channel.expect_bodies(*BODIES[:3])
    a.kill()
    channel.expect_bodies(*BODIES[:3])
    channel.send("basic.ack", delivery_tag=old[1].delivery_tag)
    await_owner(c, b, c)
    wait_for(lambda: sum(counts(c)) == len(BODIES) - 1, what="one message is removed")
    channel.connection.close()
    left = drained(c)
    assert left == BODIES[:1] + BODIES[2:], "the remaining messages"


@pytest.mark.checklist("mirroring", 18)
def test_acked_messages_stay_removed(cluster):
    """Messages that were acked before the owner's death do not come back."""
    a, b, c = mirrored(cluster)
    fill(a, BODIES)
    channel = prefetching(c, 5)
    for delivery in channel.expect_bodies(*BODIES[:5]):
        channel.send("basic.ack", delivery_tag=delivery.delivery_tag)
    wait_for(lambda: sum(counts(a)) == len(BODIES) - 5, what="the acks have arrived")
    a.kill()
    channel.connection.close_socket()
    await_owner(c, b, c)
    assert drained(c) == BODIES[5:], "the messages"


@pytest.mark.checklist("mirroring", 19)
def test_only_delivered_messages_are_flagged_after_a_kill(cluster):
    """After the owner's death, exactly the messages that were delivered before are marked as redelivered."""
    a, b, c = mirrored(cluster)
    fill(a, BODIES)
    channel = prefetching(c, 3)
    channel.expect_bodies(*BODIES[:3])
    got = b.channel().get("m", no_ack=False)
    assert got.body == BODIES[3], "the message of basic.get"
    wait_for(lambda: counts(a) == (len(BODIES) - 4, 4), what="four messages are unacked")
    a.kill()
    channel.connection.close_socket()
    await_owner(c, b, c)
    reader = c.channel()
    seen = [(message.body, message.redelivered) for message in iter(lambda: reader.get("m"), None)]
    flags = dict(seen)
    assert [flags[body] for body in BODIES[:4]] == [True] * 4, "the flags of the delivered messages"
    assert [flags[body] for body in BODIES[4:]] == [False] * (len(BODIES) - 4), "the flags of the other messages"
    assert [body for body, _ in seen] == BODIES, "the order"


@pytest.mark.checklist("mirroring", 19)
def test_only_delivered_messages_are_flagged_after_a_stop(cluster):
    """After an orderly stop of the owner, exactly the messages that were delivered before are marked as redelivered."""
    a, b, c = mirrored(cluster)
    fill(a, BODIES)
    channel = prefetching(c, 3)
    channel.expect_bodies(*BODIES[:3])
    a.stop()
    channel.connection.close_socket()
    await_owner(c, b, c)
    reader = c.channel()
    wait_for(lambda: reader.ready("m") == len(BODIES), what="all messages are ready")
    seen = [(message.body, message.redelivered) for message in iter(lambda: reader.get("m"), None)]
    assert seen == [(body, body in BODIES[:3]) for body in BODIES], "the messages and their flags"


def test_consumers_continue_after_a_failover(cluster):
    """After the owner's death, consumers at the new owner and at other nodes continue without basic.cancel."""
    a, b, c = mirrored(cluster)
    channels = [prefetching(node, 10, consumer_tag=node.short) for node in (b, c)]
    fill(a, numbered(4))
    for channel in channels:
        for delivery in [channel.expect("basic.deliver") for _ in range(2)]:
            channel.send("basic.ack", delivery_tag=delivery.delivery_tag)
    wait_for(lambda: counts(a) == (0, 0), what="all messages are acked")
    a.kill()
    await_owner(c, b, c)
    fill(c, BODIES)
    bodies = []
    for channel, tag in zip(channels, ("b", "c")):
        for _ in range(len(BODIES) // 2):
            delivery = channel.expect("basic.deliver")
            assert (delivery.consumer_tag, delivery.redelivered) == (tag, False), "the tag and the flag"
            bodies.append(delivery.body)
            channel.send("basic.ack", delivery_tag=delivery.delivery_tag)
    assert sorted(bodies) == sorted(BODIES), "the delivered messages"
    wait_for(lambda: counts(c) == (0, 0), what="all messages are acked")
    assert len(c.rows("list_consumers")) == 2, "the number of consumers"


def test_cancel_on_ha_failover_cancels_consumers(cluster):
    """A failover cancels consumers with x-cancel-on-ha-failover; they get basic.cancel if their client supports it."""
    a, b, c = mirrored(cluster)
    notified = prefetching(c, 10, consumer_tag="notified", arguments=FLAGGED)
    not_notified = c.connect(capabilities={**CAPABILITIES, "consumer_cancel_notify": False}).channel()
    not_notified.consume("m", consumer_tag="deaf", arguments=FLAGGED)
    a.kill()
    with measured("basic.cancel", 1.5):
        assert notified.expect("basic.cancel").consumer_tag == "notified", "the tag of the cancelled consumer"
    await_owner(c, b, c)
    fill(b, BODIES)
    notified.expect_silence()
    not_notified.expect_silence()
    wait_for(lambda: c.rows("list_consumers") == [], what="no consumer is left")
    notified.consume("m")
    assert notified.expect("basic.deliver").body == BODIES[0], "the first message of the new consumer"


def test_unacked_messages_are_redelivered(cluster):
    """After a failover, unacked messages are redelivered first, to the same consumer or to others."""
    a, b, c = mirrored(cluster)
    fill(a, BODIES)
    channel = prefetching(b, 4)
    channel.expect_bodies(*BODIES[:4])
    a.stop()
    deliveries = receive_all(channel)
    assert [delivery.body for delivery in deliveries] == BODIES, "the deliveries"
    assert [delivery.redelivered for delivery in deliveries] == [True] * 4 + [False] * 8, "the redelivered flags"
    wait_for(lambda: counts(c) == (0, 0), what="all messages are acked")


def test_pending_methods_are_completed(cluster):
    """A basic.get or queue.declare that waits for a dead owner is completed by the new owner."""
    a, b, c = mirrored(cluster)
    fill(a, BODIES)
    declaring, getting = c.channel(), c.channel()
    a.freeze()
    declaring.send("queue.declare", queue="m", passive=True)
    getting.send("basic.get", queue="m", no_ack=False)
    assert declaring.expect("queue.declare-ok", within=20).queue == "m", "the queue"
    message = getting.expect("basic.get-ok", within=20)
    assert message.body == BODIES[0], "the message"
    a.kill()
    getting.send("basic.ack", delivery_tag=message.delivery_tag)
    getting.connection.close()
    assert drained(b) == BODIES[1:], "the messages"


def test_one_consumer_is_active_after_a_failover(cluster):
    """After the owner's death, exactly one consumer of a queue with x-single-active-consumer is active."""
    a, b, c = cluster.form("disc", "disc", "disc")
    policy(a, ha_sync_mode="automatic")
    a.declare(queue="m", durable=True, arguments={"x-single-active-consumer": True})
    await_mirrors(a, "a", "bc")
    channels = [prefetching(node, 100) for node in (b, c)]
    a.kill()
    await_owner(c, b, c)
    fill(b, BODIES)
    got = []
    for channel in channels:
        try:
            while True:
                got.append((channel, channel.expect("basic.deliver", within=1.0).body))
        except Timeout:
            pass
    assert [body for _, body in got] == BODIES, "the deliveries"
    assert len({id(channel) for channel, _ in got}) == 1, "the number of active consumers"


@pytest.mark.checklist("cluster", 71)
def test_duplicates_during_a_stop_are_flagged(cluster):
    """During a stop of the owner, a producer and a consumer at other nodes see only duplicates that are marked as
    redelivered."""
    a, b, c = mirrored(cluster)
    producer, consumer = confirming(c.channel()), prefetching(b, 50)
    seen, sent = [], 0
    for turn in range(6):
        for _ in range(200):
            producer.publish("m", f"{sent}".encode(), **PERSISTENT)
            sent += 1
        if turn == 2:
            a.stop()
        while len({body for body, _ in seen}) < sent:
            delivery = consumer.expect("basic.deliver", within=20)
            seen.append((int(delivery.body), delivery.redelivered))
            consumer.send("basic.ack", delivery_tag=delivery.delivery_tag)
    assert producer.outcomes(sent).count(False) == 0, "the number of nacks"
    first = []
    for number, redelivered in seen:
        if number in first[-400:]:
            assert redelivered, f"{number} was redelivered without the flag"
        else:
            first.append(number)
    assert sorted(first) == list(range(sent)), "the delivered messages"
