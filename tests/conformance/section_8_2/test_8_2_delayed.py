"""The exchange type x-delayed-message, for which RabbitMQ needs a plugin."""

from harness.expectations import same, unique
from harness.registry import line

TYPE = "x-delayed-message"


def delayed(channel, type, **arguments):
    return channel.exchange(TYPE, arguments={"x-delayed-type": type, **arguments})


def consumed(channel, exchange, key=""):
    queue = channel.queue()
    channel.bind(queue, exchange, key)
    channel.consume(queue, no_ack=True)


@line("8.2/139", "x-delayed-message needs another exchange type in x-delayed-type, which checks its bindings", target_only=True)
def arguments_are_checked(t):
    for arguments, text in (
        ({}, "Invalid argument, 'x-delayed-type' must be an existing exchange type"),
        ({"x-delayed-type": TYPE}, "Invalid argument, 'x-delayed-message' can't be used for 'x-delayed-type'"),
        ({"x-delayed-type": "nonesuch"}, "unknown exchange type 'nonesuch'"),
    ):
        t.channel().expect_refusal("exchange.declare", 406, text, exchange=unique(), type=TYPE, arguments=arguments)
    channel = t.channel()
    channel.expect_refusal("queue.bind", 406, queue=channel.queue(), exchange=delayed(channel, "headers"), arguments={"x-match": "some"})


@line("8.2/139", "a held message is not returned, and is routed when it is due, with x-delay negated", target_only=True)
def routed_when_due(t):
    channel = t.channel()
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
    same(messages, [(b"now", None), (b"soon", {"x-delay": -100}), (b"late", {"x-delay": -300})])


@line("8.2/139", "x-delayed-message holds messages of other exchanges and dead letters, and keeps their BCC", target_only=True)
def other_ways_in(t):
    channel = t.channel()
    front, exchange = channel.exchange("fanout"), delayed(channel, "direct")
    channel.call("exchange.bind", source=front, destination=exchange)
    channel.queue(queue=exchange, arguments={"x-message-ttl": 0, "x-dead-letter-exchange": exchange, "x-dead-letter-routing-key": "k"})
    consumed(channel, exchange, "k")
    channel.publish("other", b"bound", front, headers={"x-delay": 1, "BCC": ["k"]})
    same(channel.expect("basic.deliver").properties["headers"], {"x-delay": -1})
    channel.publish(exchange, b"dead", headers={"x-delay": 2})
    same(channel.expect("basic.deliver").properties["headers"]["x-delay"], -2)
