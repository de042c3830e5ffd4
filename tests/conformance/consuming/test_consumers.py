"""Consumers."""

import re

import pytest

from tests.support.amqp.expectations import unique
from tests.support.waiting import wait_for


def in_exclusive_use(queue):
    return f"queue '{queue}' in vhost '/' in exclusive use"


def publish_all(channel, queue, *bodies):
    for body in bodies:
        channel.publish(queue, body)


@pytest.mark.checklist("amqp", 203)
def test_broker_generates_a_missing_tag(broker):
    """A server-generated consumer tag is `amq.ctag-` and 22 characters."""
    channel = broker.channel()
    queue = channel.queue()
    tags = {channel.consume(queue) for _ in range(3)}
    assert len(tags) == 3
    for tag in tags:
        assert re.fullmatch(r"amq\.ctag-[A-Za-z0-9_-]{22}", tag), tag


@pytest.mark.checklist("amqp", 204)
def test_tag_is_unique_per_channel(broker):
    """Reusing a consumer tag closes the connection with 530 on the same channel, and is allowed on another channel."""
    channel = broker.channel()
    queue = channel.queue()
    channel.consume(queue, consumer_tag="a")
    channel.connection.channel(2).consume(queue, consumer_tag="a")
    channel.send("basic.consume", queue=queue, consumer_tag="a")
    channel.expect_connection_error(530, "attempt to reuse consumer tag 'a'", of=(60, 20))


def test_tag_can_be_reused_after_cancel(broker):
    """A consumer tag can be reused after basic.cancel."""
    channel = broker.channel()
    queue = channel.queue()
    for _ in range(2):
        channel.consume(queue, consumer_tag="a")
        channel.call("basic.cancel", consumer_tag="a")


@pytest.mark.checklist("amqp", 205)
def test_exclusive_consumer_shares_no_queue(broker):
    """basic.consume fails with 403 if an exclusive consumer would share the queue with another consumer."""
    channel, other = broker.channel(), broker.channel()
    queue = channel.queue()
    tag = channel.consume(queue)
    other.expect_refusal("basic.consume", 403, in_exclusive_use(queue), queue=queue, exclusive=True)
    channel.call("basic.cancel", consumer_tag=tag)
    channel.consume(queue, exclusive=True)
    other.expect_refusal("basic.consume", 403, in_exclusive_use(queue), queue=queue)


@pytest.mark.checklist("amqp", 206)
def test_get_works_beside_an_exclusive_consumer(broker):
    """basic.get is allowed on a queue with an exclusive consumer."""
    channel, other = broker.channel(), broker.channel()
    queue = channel.queue()
    channel.consume(queue, exclusive=True)
    assert other.get(queue) is None


@pytest.mark.checklist("amqp", 208)
def test_invalid_consumer_arguments_are_refused(broker):
    """A consumer's x-priority that is not an integer fails with 406, and so does x-stream-offset on a classic queue."""
    channel = broker.channel()
    queue = channel.queue()
    where = f"for queue '{queue}' in vhost '/'"
    text = f"invalid arg 'x-priority' {where}: \"expected integer, got longstr\""
    channel.expect_refusal("basic.consume", 406, text, queue=queue, arguments={"x-priority": "high"})
    text = f"invalid arg 'x-stream-offset' {where} of queue type rabbit_classic_queue"
    channel.expect_refusal("basic.consume", 406, text, queue=queue, arguments={"x-stream-offset": "first"})
    channel.consume(queue, arguments={"x-foo": 1})


@pytest.mark.checklist("amqp", 209)
def test_cancel_of_an_unknown_tag_succeeds(broker):
    """Cancelling an unknown consumer tag succeeds."""
    assert broker.channel().call("basic.cancel", consumer_tag="none").consumer_tag == "none"


def test_deliveries_come_between_consume_ok_and_cancel_ok(broker):
    """consume-ok arrives before the first delivery, and no delivery arrives after cancel-ok."""
    channel = broker.channel()
    queue = channel.queue()
    publish_all(channel, queue, b"1", b"2")
    tag = channel.consume(queue, no_ack=True)
    channel.expect_bodies(b"1", b"2")
    channel.call("basic.cancel", consumer_tag=tag)
    publish_all(channel, queue, b"3")
    channel.expect_silence()
    assert channel.drain(queue) == [b"3"]


@pytest.mark.checklist("amqp", 210)
def test_deliveries_can_be_acked_after_cancel(broker):
    """After basic.cancel, unacked deliveries can still be acked, nacked and rejected."""
    channel = broker.channel()
    queue = channel.queue()
    publish_all(channel, queue, b"1", b"2", b"3")
    tag = channel.consume(queue)
    channel.expect_bodies(b"1", b"2", b"3")
    channel.call("basic.cancel", consumer_tag=tag)
    channel.send("basic.ack", delivery_tag=1)
    channel.send("basic.nack", delivery_tag=2, requeue=True)
    assert channel.drain(queue) == [b"2"]
    channel.send("basic.reject", delivery_tag=3, requeue=True)
    assert channel.drain(queue) == [b"3"]


@pytest.mark.checklist("amqp", 211)
def test_queue_deletion_cancels_consumers(broker):
    """When a queue is deleted, the broker sends basic.cancel for each consumer, in the order of the consumer tags."""
    channel, other = broker.channel(), broker.channel()
    queue = channel.queue()
    for tag in ("b", "a", "c"):
        channel.consume(queue, consumer_tag=tag)
    other.consume(queue, consumer_tag="elsewhere")
    channel.call("queue.delete", queue=queue)
    cancels = [channel.expect("basic.cancel") for _ in range(3)]
    assert [(cancel.consumer_tag, cancel.nowait) for cancel in cancels] == [("a", True), ("b", True), ("c", True)]
    assert other.expect("basic.cancel").consumer_tag == "elsewhere"
    channel.call("basic.cancel", consumer_tag="a")


@pytest.mark.checklist("amqp", 211)
def test_client_without_the_capability_gets_no_cancel(broker):
    """A client without the capability consumer_cancel_notify receives no basic.cancel from the broker."""
    channel = broker.channel(capabilities={})
    queue = channel.queue()
    channel.consume(queue)
    channel.call("queue.delete", queue=queue)
    channel.expect_silence()


def test_deliveries_of_a_deleted_queue_can_be_acked(broker):
    """Deliveries of a deleted queue can still be acked."""
    channel = broker.channel()
    queue = channel.queue()
    publish_all(channel, queue, b"1")
    channel.consume(queue)
    tag = channel.expect("basic.deliver").delivery_tag
    channel.call("queue.delete", queue=queue)
    channel.expect("basic.cancel")
    channel.send("basic.ack", delivery_tag=tag)
    channel.call("basic.qos")


@pytest.mark.checklist("amqp", 212)
def test_consumers_get_messages_in_turn(broker):
    """Two consumers of a queue receive its messages in turn."""
    first, second = broker.channel(), broker.channel()
    queue = first.queue()
    for channel in (first, second):
        channel.consume(queue, no_ack=True)
    publish_all(broker.channel(), queue, b"1", b"2", b"3", b"4")
    first.expect_bodies(b"1", b"3")
    second.expect_bodies(b"2", b"4")


def consumer_of_priority(broker, queue, priority, prefetch):
    channel = broker.channel()
    channel.call("basic.qos", prefetch_count=prefetch)
    channel.consume(queue, arguments={"x-priority": priority})
    return channel


@pytest.mark.checklist("amqp", 233)
def test_highest_priority_consumer_is_preferred(broker):
    """Messages go to the consumer with the highest priority that is below its prefetch limit."""
    publisher = broker.channel()
    queue = publisher.queue()
    low = consumer_of_priority(broker, queue, -5, 1)
    high = consumer_of_priority(broker, queue, 5, 2)
    middle = broker.channel()
    middle.call("basic.qos", prefetch_count=1)
    middle.consume(queue)
    publish_all(publisher, queue, b"1", b"2", b"3", b"4", b"5")
    high.expect_bodies(b"1", b"2")
    middle.expect_bodies(b"3")
    low.expect_bodies(b"4")
    high.send("basic.ack", delivery_tag=1)
    high.expect_bodies(b"5")


SINGLE = {"x-single-active-consumer": True}


@pytest.mark.checklist("amqp", 234)
def test_only_the_single_active_consumer_gets_deliveries(broker):
    """A single-active-consumer queue delivers only to its first consumer until that is cancelled, and allows
    basic.get."""
    first, second, publisher = broker.channel(), broker.channel(), broker.channel()
    queue = publisher.queue(arguments=SINGLE)
    tag = first.consume(queue)
    second.consume(queue)
    assert publisher.call("queue.declare", queue=queue, arguments=SINGLE).consumer_count == 2
    publish_all(publisher, queue, b"1", b"2")
    first.expect_bodies(b"1", b"2")
    second.expect_silence()
    first.call("basic.cancel", consumer_tag=tag)
    publish_all(publisher, queue, b"3")
    second.expect_bodies(b"3")
    first.send("basic.ack", delivery_tag=2, multiple=True)
    first.call("basic.qos")
    assert publisher.get(queue) is None


@pytest.mark.checklist("amqp", 234)
def test_next_consumer_replaces_a_lost_active_one(broker):
    """If the connection of the single active consumer is lost, the next consumer becomes active."""
    first, second, publisher = broker.channel(), broker.channel(), broker.channel()
    queue = publisher.queue(arguments=SINGLE)
    first.consume(queue)
    second.consume(queue)
    publish_all(publisher, queue, b"1")
    first.expect_bodies(b"1")
    first.connection.reset()
    assert second.expect_bodies(b"1")[0].redelivered is True


@pytest.mark.checklist("amqp", 235)
def test_single_active_queue_refuses_exclusive_consumers(broker):
    """An exclusive consumer on a single-active-consumer queue fails with 403."""
    channel = broker.channel()
    queue = channel.queue(arguments=SINGLE)
    channel.expect_refusal("basic.consume", 403, in_exclusive_use(queue), queue=queue, exclusive=True)


TIMED_OUT = (
    "delivery acknowledgement on channel 1 timed out. Timeout value used: 1000 ms. "
    "This timeout value can be configured, see consumers doc guide to learn more"
)


@pytest.mark.checklist("amqp", 238)
@pytest.mark.instance("impatient")
def test_consumer_timeout_closes_the_channel(broker):
    """A delivery that is not acked within consumer_timeout closes the channel with 406 and is requeued."""
    channel, other = broker.channel(), broker.channel()
    for take in (lambda queue: channel.consume(queue), lambda queue: channel.get(queue, no_ack=False)):
        queue = channel.queue()
        publish_all(other, queue, b"late")
        wait_for(lambda queue=queue: other.ready(queue) == 1)
        take(queue)
        while (method := channel.next()).name == "basic.deliver":
            assert method.body == b"late"
        assert (method.name, method.reply_code) == ("channel.close", 406)
        assert method.reply_text == f"PRECONDITION_FAILED - {TIMED_OUT}"
        assert (method.class_id, method.method_id) == (0, 0)
        channel.send("channel.close-ok")
        channel.call("channel.open")
        assert other.get(queue).redelivered is True


def test_channel_may_have_many_consumers_of_a_queue(broker):
    """A channel can have many consumers of one queue, each with its own consumer tag."""
    channel = broker.channel()
    queue = channel.queue()
    tags = [channel.consume(queue, consumer_tag=unique("c"), no_ack=True) for _ in range(20)]
    publish_all(channel, queue, *[b"m"] * 40)
    got = [channel.expect("basic.deliver").consumer_tag for _ in range(40)]
    assert got == tags * 2
