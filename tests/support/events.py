"""Waits for the events that a node publishes."""

import time

from tests.support.clients import PERSISTENT
from tests.support.mirrored import SOON

BY_ITSELF = "rmq-internal"


class Listener:
    """Consumes all events at one node."""

    def __init__(self, node):
        self.channel, self.received = node.channel(), []
        self.channel.call("queue.declare", queue="events", durable=True)
        self.channel.bind("events", "amq.rabbitmq.event", "#")
        self.channel.consume("events", no_ack=True)

    def await_event(self, key, by=BY_ITSELF, **headers):
        """Consumes events until one has this key and at least these headers. Returns all its headers."""
        until = time.monotonic() + SOON
        while True:
            message = self.channel.expect("basic.deliver", within=max(0.0, until - time.monotonic()))
            got = message.properties["headers"]
            self.received.append((message.routing_key, got.get("node")))
            if message.routing_key == key and headers.items() <= got.items():
                break
        assert (got["user_who_performed_action"], message.body) == (by, b""), f"the user and the body of {key}"
        assert message.properties["delivery_mode"] == PERSISTENT["delivery_mode"], f"the delivery mode of {key}"
        assert abs(got["timestamp_in_ms"] / 1000 - time.time()) < 60, f"{key} has the time {got['timestamp_in_ms']}"
        return got
