"""Expiry, length limits and priority of messages."""

import time

import pytest

from tests.support.waiting import wait_for

SOON = "100"  # milliseconds
SOON_OVER = 0.6  # seconds, safely longer than SOON
NEVER = "60000"


def publish_all(channel, queue, *bodies, **properties):
    for body in bodies:
        channel.publish(queue, body, **properties)


@pytest.mark.checklist("amqp", 239)
def test_expired_message_behind_the_head_is_never_delivered(broker):
    """An expired message behind an unexpired one is counted, but never delivered."""
    channel = broker.channel()
    queue = channel.queue()
    publish_all(channel, queue, b"lives")
    publish_all(channel, queue, b"dies", expiration=SOON)
    time.sleep(SOON_OVER)
    assert channel.ready(queue) == 2
    assert channel.drain(queue) == [b"lives"]


@pytest.mark.checklist("amqp", 240)
def test_expired_head_is_removed(broker):
    """An expired message at the head of a queue is removed."""
    channel = broker.channel()
    queue = channel.queue()
    channel.call("confirm.select")
    publish_all(channel, queue, b"dies", b"dies too", expiration=SOON)
    publish_all(channel, queue, b"lives")
    channel.outcomes(3)
    wait_for(lambda: channel.ready(queue) == 1)
    assert channel.drain(queue) == [b"lives"]


@pytest.mark.checklist("amqp", 241)
def test_lower_ttl_applies(broker):
    """The lower TTL of queue and message applies."""
    channel = broker.channel()
    channel.call("confirm.select")
    for limit, expiration in ((SOON, NEVER), (NEVER, SOON)):
        queue = channel.queue(arguments={"x-message-ttl": int(limit)})
        channel.publish_confirmed(queue, b"dies", expiration=expiration)
        wait_for(lambda queue=queue: channel.ready(queue) == 0, within=5)


@pytest.mark.checklist("amqp", 242)
def test_ttl_0_reaches_only_a_waiting_consumer(broker):
    """A message with a TTL of 0 is delivered to a waiting consumer or removed at once."""
    channel = broker.channel()
    for arguments, properties in (({}, {"expiration": "0"}), ({"x-message-ttl": 0}, {})):
        queue = channel.queue(arguments=arguments)
        publish_all(channel, queue, b"gone", **properties)
        assert channel.get(queue) is None
        tag = channel.consume(queue, no_ack=True)
        publish_all(channel, queue, b"taken", **properties)
        channel.expect_bodies(b"taken")
        channel.call("basic.cancel", consumer_tag=tag)


@pytest.mark.checklist("amqp", 243)
def test_unacked_message_expires_when_requeued(broker):
    """An unacked message does not expire, but is removed if it is requeued after its expiration."""
    channel = broker.channel()
    queue = channel.queue()
    publish_all(channel, queue, b"m", expiration=SOON)
    tag = channel.get(queue, no_ack=False).delivery_tag
    time.sleep(SOON_OVER)
    channel.send("basic.nack", delivery_tag=tag, requeue=True)
    assert channel.get(queue) is None


@pytest.mark.checklist("amqp", 244)
def test_full_queue_drops_its_head(broker):
    """A full queue drops messages from its head."""
    channel = broker.channel()
    queue = channel.queue(arguments={"x-max-length": 2})
    publish_all(channel, queue, b"1", b"2", b"3", b"4")
    assert channel.drain(queue) == [b"3", b"4"]


@pytest.mark.checklist("amqp", 244)
def test_byte_limit_counts_bodies(broker):
    """x-max-length-bytes counts message bodies, and a single larger message is dropped."""
    channel = broker.channel()
    queue = channel.queue(arguments={"x-max-length-bytes": 10})
    publish_all(channel, queue, b"11111", b"22222", b"33333", message_id="long" * 50)
    assert channel.drain(queue) == [b"22222", b"33333"]
    publish_all(channel, queue, b"x" * 11)
    assert channel.drain(queue) == []


def test_unacked_messages_do_not_count(broker):
    """Unacked messages do not count towards x-max-length."""
    channel = broker.channel()
    queue = channel.queue(arguments={"x-max-length": 1})
    publish_all(channel, queue, b"held")
    tag = channel.get(queue, no_ack=False).delivery_tag
    publish_all(channel, queue, b"1", b"2")
    assert channel.drain(queue) == [b"2"]
    channel.send("basic.nack", delivery_tag=tag, requeue=True)
    assert channel.drain(queue) == [b"held"]


def test_length_0_reaches_a_waiting_consumer(broker):
    """A queue with x-max-length 0 still delivers messages to a waiting consumer."""
    channel = broker.channel()
    queue = channel.queue(arguments={"x-max-length": 0})
    publish_all(channel, queue, b"gone")
    assert channel.get(queue) is None
    channel.consume(queue, no_ack=True)
    publish_all(channel, queue, b"taken")
    channel.expect_bodies(b"taken")


@pytest.mark.checklist("amqp", 256)
def test_messages_are_delivered_by_priority(broker):
    """Messages are delivered by priority, which is 0 by default and capped at x-max-priority, and then in order."""
    channel = broker.channel()
    queue = channel.queue(arguments={"x-max-priority": 5})
    for body, properties in (
        (b"none", {}),
        (b"2", {"priority": 2}),
        (b"9 is 5", {"priority": 9}),
        (b"0", {"priority": 0}),
        (b"5", {"priority": 5}),
        (b"2 again", {"priority": 2}),
    ):
        channel.publish(queue, body, **properties)
    messages = [channel.get(queue) for _ in range(6)]
    assert [message.body for message in messages] == [b"9 is 5", b"5", b"2", b"2 again", b"none", b"0"]
    assert messages[0].properties["priority"] == 9


def test_requeued_message_keeps_its_position_in_its_priority(broker):
    """A message that is requeued to a priority queue returns to its old position within its priority."""
    channel = broker.channel()
    queue = channel.queue(arguments={"x-max-priority": 5})
    publish_all(channel, queue, b"a", b"b", priority=1)
    channel.send("basic.nack", delivery_tag=channel.get(queue, no_ack=False).delivery_tag, requeue=True)
    publish_all(channel, queue, b"first", priority=2)
    assert channel.drain(queue) == [b"first", b"a", b"b"]


def test_full_priority_queue_drops_the_highest_priority(broker):
    """A full priority queue drops messages from its head, those with the highest priority first."""
    channel = broker.channel()
    queue = channel.queue(arguments={"x-max-priority": 5, "x-max-length": 2})
    publish_all(channel, queue, b"high", priority=5)
    publish_all(channel, queue, b"low", b"low too")
    publish_all(channel, queue, b"high too", priority=5)
    assert channel.drain(queue) == [b"low", b"low too"]
