"""Declaring and deleting exchanges: reference sections 3.2 and 3.3."""

import re

from harness.codec import Typed
from harness.expectations import same, unique
from harness.registry import line

DEFAULT_EXCHANGE = "operation not permitted on the default exchange"


def inequivalent(what, name, received, current):
    return f"inequivalent arg '{what}' for exchange '{name}' in vhost '/': received '{received}' but current is '{current}'"


@line("8.2/89", "redeclaring an exchange with the same properties succeeds")
def redeclare(t):
    channel = t.channel()
    name = channel.exchange("direct", durable=True, internal=True)
    channel.exchange("direct", exchange=name, durable=True, internal=True)


@line("8.2/90", "redeclaring an exchange with another type fails with 406")
def redeclare_type(t):
    channel = t.channel()
    name = channel.exchange("direct")
    text = inequivalent("type", name, "fanout", "direct")
    channel.expect_refusal("exchange.declare", 406, text, exchange=name, type="fanout")


@line("8.2/91", "redeclaring an exchange with another flag fails with 406")
def redeclare_flags(t):
    channel = t.channel()
    name = channel.exchange("direct")
    for flag in ("durable", "auto_delete", "internal"):
        text = inequivalent(flag, name, "true", "false")
        channel.expect_refusal("exchange.declare", 406, text, exchange=name, type="direct", **{flag: True})


@line("8.2/92", "redeclaring an exchange with another alternate exchange fails with 406")
def redeclare_alternate(t):
    channel = t.channel()
    name = channel.exchange("direct", arguments={"alternate-exchange": "amq.fanout"})
    for arguments in ({}, {"alternate-exchange": "amq.direct"}):
        channel.expect_refusal(
            "exchange.declare", 406, re.compile(f"inequivalent arg 'alternate-exchange' for exchange '{name}' .*"),
            exchange=name, type="direct", arguments=arguments,
        )  # fmt: skip


@line("8.2/93", "redeclaring an exchange ignores differences in unknown arguments")
def redeclare_unknown_argument(t):
    channel = t.channel()
    name = channel.exchange("direct", arguments={"x-foo": 1})
    channel.exchange("direct", exchange=name, arguments={"x-foo": "other"})


@line("8.2/94", "declaring an exchange of an unknown type fails with 406", target_only=True)
def unknown_type(t):
    text = "unknown exchange type 'nonesuch'"
    t.channel().expect_refusal("exchange.declare", 406, text, exchange=unique(), type="nonesuch")


@line("8.2/95", "a passive declare of a missing exchange fails with 404")
def passive_missing(t):
    name = unique("x")
    text = f"no exchange '{name}' in vhost '/'"
    t.channel().expect_refusal("exchange.declare", 404, text, exchange=name, type="direct", passive=True)


@line("8.2/96", "a passive declare of an exchange compares neither type nor flags")
def passive_other_type(t):
    channel = t.channel()
    name = channel.exchange("direct")
    for type in ("fanout", "nonesuch"):
        channel.exchange(type, exchange=name, passive=True, durable=True)


@line("8.2/97", "declaring the default exchange fails with 403, also passively")
def declare_default(t):
    for passive in (False, True):
        t.channel().expect_refusal("exchange.declare", 403, DEFAULT_EXCHANGE, type="direct", passive=passive)


@line("8.2/98", "declaring a new exchange whose name begins with `amq.` fails with 403")
def declare_reserved(t):
    name = unique("amq.new")
    text = f"exchange name '{name}' contains reserved prefix 'amq.*'"
    t.channel().expect_refusal("exchange.declare", 403, text, exchange=name, type="direct")


@line("8.2/99", "redeclaring a predeclared exchange with the same properties succeeds")
def declare_predeclared(t):
    channel = t.channel()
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


@line("8.2/99", "redeclaring a predeclared exchange with other properties fails with 406")
def redeclare_predeclared_flags(t):
    text = inequivalent("durable", "amq.direct", "false", "true")
    t.channel().expect_refusal("exchange.declare", 406, text, exchange="amq.direct", type="direct")


@line("8.2/100", "an alternate-exchange argument that is not a string fails with 406")
def alternate_wrong_type(t):
    name = unique("x")
    t.channel().expect_refusal(
        "exchange.declare", 406, f"invalid type 'signedint' for arg 'alternate-exchange' in exchange '{name}' in vhost '/'",
        exchange=name, type="direct", arguments={"alternate-exchange": Typed("I", 1)},
    )  # fmt: skip


@line("3.2", "the broker removes CR and LF from exchange names")
def line_breaks_in_name(t):
    channel = t.channel()
    name = unique("x")
    channel.exchange("direct", exchange=name.replace(".", "\r\n.", 1))
    same(channel.exists("exchange", name), True)


@line("8.2/101", "deleting the default exchange fails with 403")
def delete_default(t):
    t.channel().expect_refusal("exchange.delete", 403, DEFAULT_EXCHANGE)


@line("8.2/102", "deleting an exchange whose name begins with `amq.` fails with 403, even if it is missing")
def delete_predeclared(t):
    for name in ("amq.direct", "amq.nonexistent"):
        text = f"deletion of system exchange '{name}' in vhost '/' not allowed"
        t.channel().expect_refusal("exchange.delete", 403, text, exchange=name)


@line("8.2/103", "deleting a missing exchange succeeds")
def delete_missing(t):
    t.channel().call("exchange.delete", exchange=unique("x"))


@line("3.3", "deleting an exchange deletes its bindings")
def delete(t):
    channel = t.channel()
    name, queue = channel.exchange("fanout"), channel.queue()
    channel.bind(queue, name)
    channel.call("exchange.delete", exchange=name)
    same(channel.exists("exchange", name), False)
    channel.exchange("fanout", exchange=name)
    channel.publish(exchange=name)
    same(channel.get(queue), None)


@line("8.2/104", "deleting an exchange with if-unused fails with 406 while a queue is bound to it")
def delete_used(t):
    channel = t.channel()
    name = channel.exchange("fanout")
    channel.bind(channel.queue(), name)
    text = f"exchange '{name}' in vhost '/' in use"
    channel.expect_refusal("exchange.delete", 406, text, exchange=name, if_unused=True)


@line("8.2/105", "an exchange that is only the destination of bindings counts as unused")
def delete_destination(t):
    channel = t.channel()
    name = channel.exchange("fanout")
    channel.call("exchange.bind", source="amq.fanout", destination=name)
    channel.call("exchange.delete", exchange=name, if_unused=True)
    same(channel.exists("exchange", name), False)


def deleted_after(number, sentence, expected, remove):
    """Adds a case: `remove` removes bindings of an auto-delete exchange, after which it is deleted, or not."""

    @line(f"8.2/{number}", sentence)
    def auto_delete(t):
        channel = t.channel()
        name = channel.exchange("fanout", auto_delete=True)
        remove(channel, name)
        same(channel.exists("exchange", name), not expected)


def remove_binding(channel, name):
    queue = channel.queue()
    for key in ("a", "b"):
        channel.bind(queue, name, key)
    channel.call("queue.unbind", queue=queue, exchange=name, routing_key="a")
    same(channel.exists("exchange", name), True)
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


deleted_after(119, "an auto-delete exchange is deleted after its last unbind", True, remove_binding)
deleted_after(120, "an auto-delete exchange is deleted with the last queue bound to it", True, remove_queue)
deleted_after(121, "an auto-delete exchange is deleted with the last exchange bound to it", True, remove_destination)
deleted_after(122, "an auto-delete exchange that never had a binding is not deleted", False, remove_nothing)
deleted_after(123, "an auto-delete exchange is not deleted when it loses a binding as the destination", False, remove_inbound_binding)
