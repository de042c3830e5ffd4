"""Quorum queues: reference section 5.9."""

from harness.expectations import same, unique
from harness.registry import line


def quorum(**more):
    return {"x-queue-type": "quorum", **{"x-" + key.replace("_", "-"): value for key, value in more.items()}}


def filled(t, *bodies, **arguments):
    """Returns a channel and a quorum queue with these messages."""
    channel = t.channel()
    queue = channel.queue(durable=True, arguments=quorum(**arguments))
    channel.call("confirm.select")
    for body in bodies:
        channel.publish_confirmed(queue, body)
    return channel, queue


def return_head(channel, queue):
    message = channel.get(queue, no_ack=False)
    channel.send("basic.reject", delivery_tag=message.delivery_tag, requeue=True)
    return message


def expect_invalid(t, text, **declare):
    """`text` has {} in the place of the queue."""
    declare = {"queue": unique("q"), "durable": True, "arguments": quorum(), **declare}
    t.channel().expect_refusal("queue.declare", 406, text.replace("{}", f"queue '{declare['queue']}' in vhost '/'"), **declare)


@line("8.3/147", "redeclaring a classic queue with x-queue-type quorum fails with 406")
def redeclared_as_quorum(t):
    text = "inequivalent arg 'x-queue-type' for {}: received the value 'quorum' of type 'longstr' but current is none"
    expect_invalid(t, text, queue=t.channel().queue(durable=True))


@line("8.3/155", "an invalid group size of a quorum queue fails with 406")
def group_size(t):
    expect_invalid(t, "invalid arg 'x-quorum-initial-group-size' for {}: {value_zero,0}", arguments=quorum(quorum_initial_group_size=0))


@line("8.3/158", "declaring a quorum queue as transient, exclusive or auto-delete fails with 406")
def flags(t):
    expect_invalid(t, "invalid property 'non-durable' for {}", durable=False)
    expect_invalid(t, "invalid property 'exclusive-owner' for {}", exclusive=True)
    expect_invalid(t, "invalid property 'auto-delete' for {}", auto_delete=True, exclusive=True)


@line("8.3/159", "declaring a server-named quorum queue fails with 406")
def server_named(t):
    expect_invalid(t, "Cannot declare a server-named queue for type rabbit_quorum_queue", queue="")


@line("8.3/160", "declaring a quorum queue with x-max-priority or x-queue-mode fails with 406")
def classic_arguments(t):
    for name, value in (("x-max-priority", 5), ("x-queue-mode", "lazy")):
        expect_invalid(t, f"invalid arg '{name}' for {{}} of queue type rabbit_quorum_queue", arguments={**quorum(), name: value})


@line("8.3/165", "deleting a quorum queue in use with if-unused fails with 406 (RabbitMQ: always 540)", target_only=True)
def conditional_delete(t):
    channel, queue = filled(t)
    channel.consume(queue)
    t.channel().expect_refusal("queue.delete", 406, queue=queue, if_unused=True)


@line("8.4/190", "quorum queues confirm messages")
def confirms(t):
    channel, queue = filled(t, b"a", b"b")
    same(channel.drain(queue), [b"a", b"b"])


@line("8.5/207", "a quorum queue ignores the exclusive flag of consumers")
def exclusive_consumers(t):
    channel, queue = filled(t)
    for _ in range(2):
        channel.consume(queue, exclusive=True)


@line("8.5/221", "a global prefetch count on a quorum queue closes the connection with 540")
def global_prefetch(t):
    channel, queue = filled(t)
    channel.call("basic.qos", prefetch_count=1, global_=True)
    channel.send("basic.consume", queue=queue)
    channel.expect_connection_error(540, f"queue '{queue}' in vhost '/' does not support global qos")


@line("8.5/227", "a quorum queue requeues messages at its head if it has a delivery limit, else at its tail", target_only=True)
def requeue_position(t):
    for arguments, order in (({"delivery_limit": 5}, [b"a", b"b"]), ({}, [b"b", b"a"])):
        channel, queue = filled(t, b"a", b"b", **arguments)
        return_head(channel, queue)
        same(channel.drain(queue), order)


@line("8.5/235", "basic.get on a quorum queue with a single active consumer fails with 405")
def get_with_single_active_consumer(t):
    channel, queue = filled(t, single_active_consumer=True)
    channel.expect_refusal("basic.get", 405, queue=queue)


@line("8.6/257", "a quorum queue with delivery limit 2 delivers a message three times, then dead-letters it as `delivery_limit`")
def delivery_limit(t):
    consumer = t.channel()
    dead = consumer.queue()
    consumer.consume(dead)
    channel, queue = filled(t, b"a", delivery_limit=2, dead_letter_exchange="", dead_letter_routing_key=dead)
    for _ in range(3):
        return_head(channel, queue)
    same(consumer.expect("basic.deliver").properties["headers"]["x-death"][0]["reason"], "delivery_limit")


@line("8.6/258", "the x-delivery-count header is absent on the first delivery and counts the later ones", target_only=True)
def delivery_count(t):
    channel, queue = filled(t, b"a", delivery_limit=5)
    same([return_head(channel, queue).properties.get("headers", {}).get("x-delivery-count") for _ in range(3)], [None, 1, 2])
