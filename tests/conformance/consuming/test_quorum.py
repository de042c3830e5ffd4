"""Quorum queues."""

import pytest

from tests.support.amqp.expectations import unique


def quorum(**more):
    return {"x-queue-type": "quorum", **{"x-" + key.replace("_", "-"): value for key, value in more.items()}}


def filled(broker, *bodies, **arguments):
    """Returns a channel and a quorum queue with these messages."""
    channel = broker.channel()
    queue = channel.queue(durable=True, arguments=quorum(**arguments))
    channel.call("confirm.select")
    for body in bodies:
        channel.publish_confirmed(queue, body)
    return channel, queue


def return_head(channel, queue):
    message = channel.get(queue, no_ack=False)
    channel.send("basic.reject", delivery_tag=message.delivery_tag, requeue=True)
    return message


def expect_invalid(broker, text, **declare):
    """`text` has {} in the place of the queue."""
    declare = {"queue": unique("q"), "durable": True, "arguments": quorum(), **declare}
    broker.channel().expect_refusal(
        "queue.declare", 406, text.replace("{}", f"queue '{declare['queue']}' in vhost '/'"), **declare
    )


@pytest.mark.checklist("amqp", 147)
def test_classic_queue_cannot_be_redeclared_as_quorum(broker):
    """Redeclaring a classic queue with x-queue-type quorum fails with 406."""
    text = "inequivalent arg 'x-queue-type' for {}: received the value 'quorum' of type 'longstr' but current is none"
    expect_invalid(broker, text, queue=broker.channel().queue(durable=True))


@pytest.mark.checklist("amqp", 155)
def test_invalid_group_size_is_refused(broker):
    """An invalid group size of a quorum queue fails with 406."""
    expect_invalid(
        broker,
        "invalid arg 'x-quorum-initial-group-size' for {}: {value_zero,0}",
        arguments=quorum(quorum_initial_group_size=0),
    )


@pytest.mark.checklist("amqp", 158)
def test_invalid_flags_are_refused(broker):
    """Declaring a quorum queue as transient, exclusive or auto-delete fails with 406."""
    expect_invalid(broker, "invalid property 'non-durable' for {}", durable=False)
    expect_invalid(broker, "invalid property 'exclusive-owner' for {}", exclusive=True)
    expect_invalid(broker, "invalid property 'auto-delete' for {}", auto_delete=True, exclusive=True)


@pytest.mark.checklist("amqp", 159)
def test_generated_name_is_refused(broker):
    """Declaring a server-named quorum queue fails with 406."""
    expect_invalid(broker, "Cannot declare a server-named queue for type rabbit_quorum_queue", queue="")


@pytest.mark.checklist("amqp", 160)
def test_classic_arguments_are_refused(broker):
    """Declaring a quorum queue with x-max-priority or x-queue-mode fails with 406."""
    for name, value in (("x-max-priority", 5), ("x-queue-mode", "lazy")):
        expect_invalid(
            broker,
            f"invalid arg '{name}' for {{}} of queue type rabbit_quorum_queue",
            arguments={**quorum(), name: value},
        )


@pytest.mark.checklist("amqp", 165)
@pytest.mark.target_only
def test_if_unused_keeps_a_queue_in_use(broker):
    """Deleting a quorum queue in use with if-unused fails with 406 (RabbitMQ: always 540)."""
    channel, queue = filled(broker)
    channel.consume(queue)
    broker.channel().expect_refusal("queue.delete", 406, queue=queue, if_unused=True)


@pytest.mark.checklist("amqp", 190)
def test_messages_are_confirmed(broker):
    """Quorum queues confirm messages."""
    channel, queue = filled(broker, b"a", b"b")
    assert channel.drain(queue) == [b"a", b"b"]


@pytest.mark.checklist("amqp", 207)
def test_exclusive_flag_of_consumers_is_ignored(broker):
    """A quorum queue ignores the exclusive flag of consumers."""
    channel, queue = filled(broker)
    for _ in range(2):
        channel.consume(queue, exclusive=True)


@pytest.mark.checklist("amqp", 221)
def test_global_prefetch_closes_the_connection(broker):
    """A global prefetch count on a quorum queue closes the connection with 540."""
    channel, queue = filled(broker)
    channel.call("basic.qos", prefetch_count=1, global_=True)
    channel.send("basic.consume", queue=queue)
    channel.expect_connection_error(540, f"queue '{queue}' in vhost '/' does not support global qos")


@pytest.mark.checklist("amqp", 227)
@pytest.mark.target_only
def test_delivery_limit_decides_the_requeue_position(broker):
    """A quorum queue requeues messages at its head if it has a delivery limit, else at its tail."""
    for arguments, order in (({"delivery_limit": 5}, [b"a", b"b"]), ({}, [b"b", b"a"])):
        channel, queue = filled(broker, b"a", b"b", **arguments)
        return_head(channel, queue)
        assert channel.drain(queue) == order


@pytest.mark.checklist("amqp", 235)
def test_get_fails_with_a_single_active_consumer(broker):
    """basic.get on a quorum queue with a single active consumer fails with 405."""
    channel, queue = filled(broker, single_active_consumer=True)
    channel.expect_refusal("basic.get", 405, queue=queue)


@pytest.mark.checklist("amqp", 257)
def test_delivery_limit_dead_letters(broker):
    """A quorum queue with delivery limit 2 delivers a message three times, then dead-letters it as `delivery_limit`."""
    consumer = broker.channel()
    dead = consumer.queue()
    consumer.consume(dead)
    channel, queue = filled(broker, b"a", delivery_limit=2, dead_letter_exchange="", dead_letter_routing_key=dead)
    for _ in range(3):
        return_head(channel, queue)
    assert consumer.expect("basic.deliver").properties["headers"]["x-death"][0]["reason"] == "delivery_limit"


@pytest.mark.checklist("amqp", 258)
@pytest.mark.target_only
def test_delivery_count_counts_redeliveries(broker):
    """The x-delivery-count header is absent on the first delivery and counts the later ones."""
    channel, queue = filled(broker, b"a", delivery_limit=5)
    assert [return_head(channel, queue).properties.get("headers", {}).get("x-delivery-count") for _ in range(3)] == [
        None,
        1,
        2,
    ]
