"""The exchange type x-delayed-message, for which RabbitMQ needs a plugin."""

import pytest

from tests.support.amqp.expectations import unique

TYPE = "x-delayed-message"


def delayed(channel, type, **arguments):
    return channel.exchange(TYPE, arguments={"x-delayed-type": type, **arguments})


def consumed(channel, exchange, key=""):
    queue = channel.queue()
    channel.bind(queue, exchange, key)
    channel.consume(queue, no_ack=True)


@pytest.mark.checklist("amqp", 139)
@pytest.mark.target_only
def test_arguments_are_checked(broker):
    """x-delayed-message needs another exchange type in x-delayed-type, which checks its bindings."""
    for arguments, text in (
        ({}, "Invalid argument, 'x-delayed-type' must be an existing exchange type"),
        ({"x-delayed-type": TYPE}, "Invalid argument, 'x-delayed-message' can't be used for 'x-delayed-type'"),
        ({"x-delayed-type": "nonesuch"}, "unknown exchange type 'nonesuch'"),
    ):
        broker.channel().expect_refusal(
            "exchange.declare", 406, text, exchange=unique(), type=TYPE, arguments=arguments
        )
    channel = broker.channel()
    channel.expect_refusal(
        "queue.bind", 406, queue=channel.queue(), exchange=delayed(channel, "headers"), arguments={"x-match": "some"}
    )


@pytest.mark.checklist("amqp", 139)
@pytest.mark.target_only
def test_held_message_is_routed_when_due(broker):
    """A held message is not returned, and is routed when it is due, with x-delay negated."""
    channel = broker.channel()
    alternate = channel.exchange("fanout")
    exchange = delayed(channel, "topic", **{"alternate-exchange": alternate})
    consumed(channel, alternate)
    channel.call("tx.select")
    channel.publish("k", b"late", exchange, mandatory=True, headers={"x-delay": 300})
    channel.publish("k", b"soon", exchange, mandatory=True, headers={"x-delay": "100"})
    channel.publish("k", b"now", exchange)
    channel.send("tx.commit")
    replies = [channel.next() for _ in range(4)]
    messages = [(one.body, one.properties.get("headers")) for one in replies if one.name != "tx.commit-ok"]
    assert messages == [(b"now", None), (b"soon", {"x-delay": -100}), (b"late", {"x-delay": -300})]


@pytest.mark.checklist("amqp", 139)
@pytest.mark.target_only
def test_routed_messages_and_dead_letters_are_held(broker):
    """x-delayed-message holds messages of other exchanges and dead letters, and keeps their BCC."""
    channel = broker.channel()
    front, exchange = channel.exchange("fanout"), delayed(channel, "direct")
    channel.call("exchange.bind", source=front, destination=exchange)
    channel.queue(
        queue=exchange,
        arguments={"x-message-ttl": 0, "x-dead-letter-exchange": exchange, "x-dead-letter-routing-key": "k"},
    )
    consumed(channel, exchange, "k")
    channel.publish("other", b"bound", front, headers={"x-delay": 1, "BCC": ["k"]})
    assert channel.expect("basic.deliver").properties["headers"] == {"x-delay": -1}
    channel.publish(exchange, b"dead", headers={"x-delay": 2})
    assert channel.expect("basic.deliver").properties["headers"]["x-delay"] == -2


@pytest.mark.checklist("amqp", 139)
@pytest.mark.target_only
@pytest.mark.parametrize("in_transaction", [False, True])
def test_held_message_keeps_its_bcc_if_a_queue_gets_it_too(broker, in_transaction):
    """A message that reaches both a queue and a delayed exchange is later routed by its BCC, which no consumer sees."""
    channel, publisher = broker.channel(), broker.channel()
    front, exchange = channel.exchange("fanout"), delayed(channel, "direct")
    channel.call("exchange.bind", source=front, destination=exchange)
    at_once = publisher.queue()
    publisher.bind(at_once, front)
    consumed(channel, exchange, "k")
    if in_transaction:
        publisher.call("tx.select")
    publisher.publish("other", b"both", front, mandatory=True, headers={"x-delay": 1, "BCC": ["k"]})
    if in_transaction:
        publisher.call("tx.commit")
    assert channel.expect("basic.deliver").properties["headers"] == {"x-delay": -1}
    assert publisher.call("basic.get", queue=at_once, no_ack=True).properties["headers"] == {"x-delay": 1}
    assert publisher.ready(at_once) == 0


@pytest.mark.target_only
def test_history_does_not_keep_the_bcc_of_a_held_message(broker):
    """If a transactional publish reaches a recent-history exchange and a delayed exchange, the history omits its BCC header."""
    channel = broker.channel()
    front, history = channel.exchange("fanout"), channel.exchange("x-recent-history")
    for exchange in (history, delayed(channel, "direct")):
        channel.call("exchange.bind", source=front, destination=exchange)
    channel.call("tx.select")
    channel.publish("other", b"kept", front, mandatory=True, headers={"x-delay": 1, "BCC": ["k"]})
    channel.call("tx.commit")
    queue = channel.queue()
    channel.consume(queue, no_ack=True)
    broker.channel().bind(queue, history)
    assert channel.expect("basic.deliver").properties["headers"] == {"x-delay": 1}
