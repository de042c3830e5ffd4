"""Streams."""

import pytest

from tests.support.amqp.expectations import unique

STREAM = {"x-queue-type": "stream"}


def stream(broker, *bodies, prefetch=10):
    channel = broker.channel()
    queue = channel.queue(queue=unique("s"), durable=True, arguments=STREAM)
    channel.call("confirm.select")
    channel.call("basic.qos", prefetch_count=prefetch)
    for body in bodies:
        channel.publish_confirmed(queue, body)
    return channel, queue


@pytest.mark.checklist("amqp", 161)
def test_invalid_declarations_are_refused(broker):
    """Declaring a stream with invalid flags or an invalid x-max-age fails with 406."""
    name = unique("s")
    where = f"for queue '{name}' in vhost '/'"
    broker.channel().expect_refusal(
        "queue.declare", 406, f"invalid property 'non-durable' {where}", queue=name, arguments=STREAM
    )
    text = f"invalid arg 'x-max-age' {where}: invalid_max_age"
    broker.channel().expect_refusal(
        "queue.declare", 406, text, queue=name, durable=True, arguments={**STREAM, "x-max-age": "5"}
    )


@pytest.mark.checklist("amqp", 155)
def test_invalid_segment_size_is_refused(broker):
    """An invalid size of the segments of a stream fails with 406."""
    key = "x-stream-max-segment-size-bytes"
    text = f"Exceeded max value for {key}"
    broker.channel().expect_refusal(
        "queue.declare", 406, text, queue=unique("s"), durable=True, arguments={**STREAM, key: 2**32}
    )


@pytest.mark.checklist("amqp", 166)
@pytest.mark.target_only
def test_delete_checks_its_conditions(broker):
    """Deleting a stream with if-unused or if-empty fails with 406 while it has a reader or a message (RabbitMQ: deletes)."""
    channel, queue = stream(broker, b"a")
    broker.channel().expect_refusal("queue.delete", 406, queue=queue, if_empty=True)
    channel.consume(queue)
    broker.channel().expect_refusal("queue.delete", 406, queue=queue, if_unused=True)


@pytest.mark.checklist("amqp", 169)
def test_purge_and_get_close_the_connection(broker):
    """Purging a stream or getting from it closes the connection with 540."""
    for method in ("queue.purge", "basic.get"):
        channel, queue = stream(broker)
        channel.send(method, queue=queue)
        channel.expect_connection_error(540, f"{method} not supported by stream queues queue '{queue}' in vhost '/'")


@pytest.mark.checklist("amqp", 236)
def test_invalid_consumers_are_refused(broker):
    """Consuming a stream fails with no-ack, without a prefetch count or with an invalid offset."""
    channel, queue = stream(broker, prefetch=0)
    channel.expect_refusal(
        "basic.consume", 406, f"consumer prefetch count is not set for 'queue '{queue}' in vhost '/''", queue=queue
    )
    channel, queue = stream(broker)
    channel.expect_refusal("basic.consume", 406, queue=queue, arguments={"x-stream-offset": "5"})
    channel, queue = stream(broker)
    channel.send("basic.consume", queue=queue, no_ack=True)
    channel.expect_connection_error(540)


@pytest.mark.checklist("amqp", 237)
def test_deliveries_start_at_the_requested_offset(broker):
    """Deliveries from a stream start at the requested offset and have an x-stream-offset header."""
    channel, queue = stream(broker, b"a", b"b")
    channel.consume(queue, arguments={"x-stream-offset": 1})
    got = channel.expect("basic.deliver")
    assert (got.body, got.properties["headers"]["x-stream-offset"]) == (b"b", 1)
