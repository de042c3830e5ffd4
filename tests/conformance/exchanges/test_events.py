"""Events about queues, exchanges and bindings."""

import time

import pytest

from tests.support.amqp.expectations import unique

EVENTS = "amq.rabbitmq.event"


def events_of(channel, queue, names, count):
    """Returns the next `count` events about these names, as (key, message). Other tests cause events too."""
    found = []
    while len(found) < count:
        message = channel.expect("basic.deliver")
        headers = message.properties["headers"]
        if {headers.get("name"), headers.get("source_name"), headers.get("destination_name")} & set(names):
            found.append((message.routing_key, message))
    return found


def subscribe(channel, *keys):
    queue = channel.queue()
    for key in keys:
        channel.bind(queue, EVENTS, key)
    channel.consume(queue, no_ack=True)
    return queue


@pytest.mark.checklist("amqp", 138)
def test_queue_changes_are_published(broker):
    """The event exchange publishes queue.created and queue.deleted, and clients cannot publish to it."""
    channel, other = broker.channel(), broker.channel()
    queue = subscribe(channel, "queue.*")
    name = unique("q")
    other.call("queue.declare", queue=name, durable=True, arguments={"x-max-length": 5})
    other.call("queue.delete", queue=name)
    (created, first), (deleted, second) = events_of(channel, queue, [name], 2)
    assert (created, deleted) == ("queue.created", "queue.deleted")
    headers = first.properties["headers"]
    for header, value in (("vhost", "/"), ("durable", True), ("auto_delete", False), ("exclusive", False)):
        assert (header, headers[header]) == (header, value)
    assert headers["user_who_performed_action"] == "guest"
    assert second.properties["headers"]["name"] == name
    for message in (first, second):
        assert (message.body, message.exchange, message.properties["delivery_mode"]) == (b"", EVENTS, 2)
        timestamps = (message.properties["timestamp"], message.properties["headers"]["timestamp_in_ms"] / 1000)
        assert not any(abs(time.time() - timestamp) > 30 for timestamp in timestamps), f"timestamps {timestamps}"
    other.publish("queue.created", exchange=EVENTS)
    other.expect_channel_error(403, f"cannot publish to internal exchange '{EVENTS}' in vhost '/'", of=(60, 40))


def test_events_have_the_order_of_the_changes(broker):
    """The event exchange publishes the events of exchanges, queues and bindings in the order of the changes."""
    channel, other = broker.channel(), broker.channel()
    queue = subscribe(channel, "exchange.#", "binding.#", "queue.deleted")
    name, exchange = other.queue(exclusive=False), unique("x")
    other.call("exchange.declare", exchange=exchange, type="fanout", auto_delete=True)
    other.bind(name, exchange, "key")
    other.call("queue.delete", queue=name)
    events = events_of(channel, queue, [name, exchange], 5)
    wanted = ["exchange.created", "binding.created", "binding.deleted", "queue.deleted", "exchange.deleted"]
    assert [key for key, _ in events] == wanted
    assert events[0][1].properties["headers"]["type"] == "fanout"
    for key, message in events[1:3]:
        headers = message.properties["headers"]
        names = ("source_name", "source_kind", "destination_name", "destination_kind", "routing_key")
        assert (key, [headers[header] for header in names]) == (key, [exchange, "exchange", name, "queue", "key"])


def test_event_exchange_is_internal_and_cannot_be_deleted(broker):
    """The event exchange is a durable internal topic exchange, and deleting it fails with 403."""
    channel = broker.channel()
    channel.call("exchange.declare", exchange=EVENTS, type="topic", durable=True, internal=True)
    text = f"deletion of system exchange '{EVENTS}' in vhost '/' not allowed"
    channel.expect_refusal("exchange.delete", 403, text, exchange=EVENTS)
