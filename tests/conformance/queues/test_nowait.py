"""The nowait flag suppresses the reply, but not errors."""

import pytest

from tests.support.amqp.expectations import unique


@pytest.mark.checklist("amqp", 176)
def test_nowait_suppresses_replies(broker):
    """nowait suppresses the reply of every method that has the flag."""
    channel = broker.channel()
    queue, exchange, other = unique("q"), unique("x"), unique("x")
    for method, arguments in (
        ("queue.declare", {"queue": queue}),
        ("exchange.declare", {"exchange": exchange, "type": "fanout"}),
        ("exchange.declare", {"exchange": other, "type": "fanout"}),
        ("exchange.bind", {"source": exchange, "destination": other}),
        ("exchange.unbind", {"source": exchange, "destination": other}),
        ("queue.bind", {"queue": queue, "exchange": exchange}),
        ("queue.purge", {"queue": queue}),
        ("basic.consume", {"queue": queue, "consumer_tag": "c", "no_ack": True}),
        ("confirm.select", {}),
    ):
        channel.send(method, nowait=True, **arguments)
    channel.call("basic.qos")
    channel.publish(exchange=exchange, body=b"m")
    assert {channel.next().name for _ in range(2)} == {"basic.deliver", "basic.ack"}
    channel.send("basic.cancel", consumer_tag="c", nowait=True)
    channel.send("exchange.delete", exchange=exchange, nowait=True)
    channel.send("queue.delete", queue=queue, nowait=True)
    channel.call("basic.qos")
    assert (channel.exists("exchange", exchange), channel.exists("queue", queue)) == (False, False)


@pytest.mark.checklist("amqp", 176)
def test_nowait_does_not_suppress_errors(broker):
    """nowait does not suppress errors."""
    channel, missing = broker.channel(), unique("none")
    for method, arguments in (
        ("queue.declare", {"queue": missing, "passive": True}),
        ("exchange.declare", {"exchange": missing, "type": "direct", "passive": True}),
        ("queue.bind", {"queue": missing, "exchange": "amq.direct"}),
        ("queue.purge", {"queue": missing}),
        ("basic.consume", {"queue": missing}),
        ("exchange.bind", {"source": missing, "destination": "amq.direct"}),
    ):
        channel.expect_refusal(method, 404, nowait=True, **arguments)
