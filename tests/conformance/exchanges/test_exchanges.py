"""Declaring and deleting exchanges."""

import re

import pytest

from tests.support.amqp.codec import Typed
from tests.support.amqp.expectations import unique

checklist = pytest.mark.checklist

DEFAULT_EXCHANGE = "operation not permitted on the default exchange"


def inequivalent(what, name, received, current):
    return f"inequivalent arg '{what}' for exchange '{name}' in vhost '/': received '{received}' but current is '{current}'"


@checklist("amqp", 89)
def test_equal_redeclare_succeeds(broker):
    """Redeclaring an exchange with the same properties succeeds."""
    channel = broker.channel()
    name = channel.exchange("direct", durable=True, internal=True)
    channel.exchange("direct", exchange=name, durable=True, internal=True)


@checklist("amqp", 90)
def test_redeclare_with_another_type_fails(broker):
    """Redeclaring an exchange with another type fails with 406."""
    channel = broker.channel()
    name = channel.exchange("direct")
    text = inequivalent("type", name, "fanout", "direct")
    channel.expect_refusal("exchange.declare", 406, text, exchange=name, type="fanout")


@checklist("amqp", 91)
def test_redeclare_with_another_flag_fails(broker):
    """Redeclaring an exchange with another flag fails with 406."""
    channel = broker.channel()
    name = channel.exchange("direct")
    for flag in ("durable", "auto_delete", "internal"):
        text = inequivalent(flag, name, "true", "false")
        channel.expect_refusal("exchange.declare", 406, text, exchange=name, type="direct", **{flag: True})


@checklist("amqp", 92)
def test_redeclare_with_another_alternate_fails(broker):
    """Redeclaring an exchange with another alternate exchange fails with 406."""
    channel = broker.channel()
    name = channel.exchange("direct", arguments={"alternate-exchange": "amq.fanout"})
    for arguments in ({}, {"alternate-exchange": "amq.direct"}):
        channel.expect_refusal(
            "exchange.declare",
            406,
            re.compile(f"inequivalent arg 'alternate-exchange' for exchange '{name}' .*"),
            exchange=name,
            type="direct",
            arguments=arguments,
        )


@checklist("amqp", 93)
def test_redeclare_ignores_unknown_arguments(broker):
    """Redeclaring an exchange ignores differences in unknown arguments."""
    channel = broker.channel()
    name = channel.exchange("direct", arguments={"x-foo": 1})
    channel.exchange("direct", exchange=name, arguments={"x-foo": "other"})


@checklist("amqp", 94)
@pytest.mark.target_only
def test_unknown_type_is_refused(broker):
    """Declaring an exchange of an unknown type fails with 406."""
    text = "unknown exchange type 'nonesuch'"
    broker.channel().expect_refusal("exchange.declare", 406, text, exchange=unique(), type="nonesuch")


@checklist("amqp", 95)
def test_passive_declare_of_a_missing_exchange_fails(broker):
    """A passive declare of a missing exchange fails with 404."""
    name = unique("x")
    text = f"no exchange '{name}' in vhost '/'"
    broker.channel().expect_refusal("exchange.declare", 404, text, exchange=name, type="direct", passive=True)


@checklist("amqp", 96)
def test_passive_declare_compares_nothing(broker):
    """A passive declare of an exchange compares neither type nor flags."""
    channel = broker.channel()
    name = channel.exchange("direct")
    for type in ("fanout", "nonesuch"):
        channel.exchange(type, exchange=name, passive=True, durable=True)


@checklist("amqp", 97)
def test_default_exchange_cannot_be_declared(broker):
    """Declaring the default exchange fails with 403, also passively."""
    for passive in (False, True):
        broker.channel().expect_refusal("exchange.declare", 403, DEFAULT_EXCHANGE, type="direct", passive=passive)


@checklist("amqp", 98)
def test_reserved_name_is_refused(broker):
    """Declaring a new exchange whose name begins with `amq.` fails with 403."""
    name = unique("amq.new")
    text = f"exchange name '{name}' contains reserved prefix 'amq.*'"
    broker.channel().expect_refusal("exchange.declare", 403, text, exchange=name, type="direct")


@checklist("amqp", 99)
def test_predeclared_exchange_can_be_redeclared(broker):
    """Redeclaring a predeclared exchange with the same properties succeeds."""
    channel = broker.channel()
    types = {
        "amq.direct": "direct",
        "amq.fanout": "fanout",
        "amq.topic": "topic",
        "amq.headers": "headers",
        "amq.match": "headers",
    }
    for name, type in types.items():
        channel.exchange(type, exchange=name, durable=True)
    channel.exchange("topic", exchange="amq.rabbitmq.trace", durable=True, internal=True)


@checklist("amqp", 99)
def test_predeclared_exchange_refuses_other_properties(broker):
    """Redeclaring a predeclared exchange with other properties fails with 406."""
    text = inequivalent("durable", "amq.direct", "false", "true")
    broker.channel().expect_refusal("exchange.declare", 406, text, exchange="amq.direct", type="direct")


@checklist("amqp", 100)
def test_alternate_must_be_a_string(broker):
    """An alternate-exchange argument that is not a string fails with 406."""
    name = unique("x")
    broker.channel().expect_refusal(
        "exchange.declare",
        406,
        f"invalid type 'signedint' for arg 'alternate-exchange' in exchange '{name}' in vhost '/'",
        exchange=name,
        type="direct",
        arguments={"alternate-exchange": Typed("I", 1)},
    )


def test_line_breaks_are_removed_from_names(broker):
    """The broker removes CR and LF from exchange names."""
    channel = broker.channel()
    name = unique("x")
    channel.exchange("direct", exchange=name.replace(".", "\r\n.", 1))
    assert channel.exists("exchange", name)


@checklist("amqp", 101)
def test_default_exchange_cannot_be_deleted(broker):
    """Deleting the default exchange fails with 403."""
    broker.channel().expect_refusal("exchange.delete", 403, DEFAULT_EXCHANGE)


@checklist("amqp", 102)
def test_reserved_exchange_cannot_be_deleted(broker):
    """Deleting an exchange whose name begins with `amq.` fails with 403, even if it is missing."""
    for name in ("amq.direct", "amq.nonexistent"):
        text = f"deletion of system exchange '{name}' in vhost '/' not allowed"
        broker.channel().expect_refusal("exchange.delete", 403, text, exchange=name)


@checklist("amqp", 103)
def test_deleting_a_missing_exchange_succeeds(broker):
    """Deleting a missing exchange succeeds."""
    broker.channel().call("exchange.delete", exchange=unique("x"))


def test_delete_removes_bindings(broker):
    """Deleting an exchange deletes its bindings."""
    channel = broker.channel()
    name, queue = channel.exchange("fanout"), channel.queue()
    channel.bind(queue, name)
    channel.call("exchange.delete", exchange=name)
    assert not channel.exists("exchange", name)
    channel.exchange("fanout", exchange=name)
    channel.publish(exchange=name)
    assert channel.get(queue) is None


@checklist("amqp", 104)
def test_if_unused_keeps_an_exchange_with_bindings(broker):
    """Deleting an exchange with if-unused fails with 406 while a queue is bound to it."""
    channel = broker.channel()
    name = channel.exchange("fanout")
    channel.bind(channel.queue(), name)
    text = f"exchange '{name}' in vhost '/' in use"
    channel.expect_refusal("exchange.delete", 406, text, exchange=name, if_unused=True)


@checklist("amqp", 105)
def test_destination_of_bindings_counts_as_unused(broker):
    """An exchange that is only the destination of bindings counts as unused."""
    channel = broker.channel()
    name = channel.exchange("fanout")
    channel.call("exchange.bind", source="amq.fanout", destination=name)
    channel.call("exchange.delete", exchange=name, if_unused=True)
    assert not channel.exists("exchange", name)


def remove_binding(channel, name):
    queue = channel.queue()
    for key in ("a", "b"):
        channel.bind(queue, name, key)
    channel.call("queue.unbind", queue=queue, exchange=name, routing_key="a")
    assert channel.exists("exchange", name)
    channel.call("queue.unbind", queue=queue, exchange=name, routing_key="b")


def remove_queue(channel, name):
    queue = channel.queue()
    channel.bind(queue, name)
    channel.call("queue.delete", queue=queue)


def remove_destination(channel, name):
    destination = channel.exchange("fanout")
    channel.call("exchange.bind", source=name, destination=destination)
    channel.call("exchange.delete", exchange=destination)


def remove_nothing(channel, name):
    pass


def remove_inbound_binding(channel, name):
    channel.call("exchange.bind", source="amq.fanout", destination=name, routing_key=name)
    channel.call("exchange.unbind", source="amq.fanout", destination=name, routing_key=name)


@pytest.mark.parametrize(
    "is_deleted, remove",
    [
        pytest.param(
            True,
            remove_binding,
            id="unbind",
            marks=checklist("amqp", 119, promise="An auto-delete exchange is deleted after its last unbind."),
        ),
        pytest.param(
            True,
            remove_queue,
            id="queue_deleted",
            marks=checklist("amqp", 120, promise="An auto-delete exchange is deleted with the last queue bound to it."),
        ),
        pytest.param(
            True,
            remove_destination,
            id="destination_deleted",
            marks=checklist(
                "amqp", 121, promise="An auto-delete exchange is deleted with the last exchange bound to it."
            ),
        ),
        pytest.param(
            False,
            remove_nothing,
            id="never_bound",
            marks=checklist("amqp", 122, promise="An auto-delete exchange that never had a binding is not deleted."),
        ),
        pytest.param(
            False,
            remove_inbound_binding,
            id="only_a_destination",
            marks=checklist(
                "amqp",
                123,
                promise="An auto-delete exchange is not deleted when it loses a binding as the destination.",
            ),
        ),
    ],
)
def test_auto_delete_follows_the_last_binding(broker, is_deleted, remove):
    """`remove` removes bindings of an auto-delete exchange, after which it is deleted, or not."""
    channel = broker.channel()
    name = channel.exchange("fanout", auto_delete=True)
    remove(channel, name)
    assert channel.exists("exchange", name) != is_deleted
