"""Streams: reference section 5.10."""

from harness.expectations import same, unique
from harness.registry import line

STREAM = {"x-queue-type": "stream"}


def stream(t, *bodies, prefetch=10):
    channel = t.channel()
    queue = channel.queue(queue=unique("s"), durable=True, arguments=STREAM)
    channel.call("confirm.select")
    channel.call("basic.qos", prefetch_count=prefetch)
    for body in bodies:
        channel.publish_confirmed(queue, body)
    return channel, queue


@line("8.3/161", "declaring a stream with invalid flags or an invalid x-max-age fails with 406")
def stream_declaration(t):
    name = unique("s")
    where = f"for queue '{name}' in vhost '/'"
    t.channel().expect_refusal("queue.declare", 406, f"invalid property 'non-durable' {where}", queue=name, arguments=STREAM)
    text = f"invalid arg 'x-max-age' {where}: invalid_max_age"
    t.channel().expect_refusal("queue.declare", 406, text, queue=name, durable=True, arguments={**STREAM, "x-max-age": "5"})


@line("8.3/155", "an invalid size of the segments of a stream fails with 406")
def stream_segment_size(t):
    key = "x-stream-max-segment-size-bytes"
    text = f"Exceeded max value for {key}"
    t.channel().expect_refusal("queue.declare", 406, text, queue=unique("s"), durable=True, arguments={**STREAM, key: 2**32})


@line("8.3/166", "deleting a stream ignores if-unused and if-empty")
def stream_deletion(t):
    channel, queue = stream(t, b"a")
    channel.consume(queue)
    t.channel().call("queue.delete", queue=queue, if_unused=True, if_empty=True)


@line("8.3/169", "purging a stream or getting from it closes the connection with 540")
def stream_purge_and_get(t):
    for method in ("queue.purge", "basic.get"):
        channel, queue = stream(t)
        channel.send(method, queue=queue)
        channel.expect_connection_error(540, f"{method} not supported by stream queues queue '{queue}' in vhost '/'")


@line("8.5/236", "consuming a stream fails with no-ack, without a prefetch count or with an invalid offset")
def stream_consumer_rules(t):
    channel, queue = stream(t, prefetch=0)
    channel.expect_refusal("basic.consume", 406, f"consumer prefetch count is not set for 'queue '{queue}' in vhost '/''", queue=queue)
    channel, queue = stream(t)
    channel.expect_refusal("basic.consume", 406, queue=queue, arguments={"x-stream-offset": "5"})
    channel, queue = stream(t)
    channel.send("basic.consume", queue=queue, no_ack=True)
    channel.expect_connection_error(540)


@line("8.5/237", "deliveries from a stream start at the requested offset and have an x-stream-offset header")
def stream_offsets(t):
    channel, queue = stream(t, b"a", b"b")
    channel.consume(queue, arguments={"x-stream-offset": 1})
    got = channel.expect("basic.deliver")
    same((got.body, got.properties["headers"]["x-stream-offset"]), (b"b", 1))
