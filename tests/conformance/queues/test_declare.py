"""Declaring queues."""

import re

import pytest

from tests.support.amqp.codec import Typed
from tests.support.amqp.expectations import unique


def no_queue(name):
    return f"no queue '{name}' in vhost '/'"


def locked(name):
    return (
        f"cannot obtain exclusive access to locked queue '{name}' in vhost '/'. It could be originally declared on "
        "another connection or the exclusive property value does not match that of the original declaration."
    )


def inequivalent(what, name, rest):
    return f"inequivalent arg '{what}' for queue '{name}' in vhost '/': {rest}"


@pytest.mark.checklist("amqp", 140)
def test_new_queue_is_empty_and_can_be_redeclared(broker):
    """A new queue has no messages and no consumers, and can be redeclared."""
    channel, name = broker.channel(), unique("q")
    for _ in range(2):
        ok = channel.call("queue.declare", queue=name)
        assert (ok.queue, ok.message_count, ok.consumer_count) == (name, 0, 0)


def test_declare_ok_counts_consumers_and_ready_messages(broker):
    """queue.declare-ok counts consumers and ready messages, but not unacked messages."""
    channel = broker.channel()
    queue = channel.queue()
    for _ in range(3):
        channel.publish(queue)
    channel.get(queue, no_ack=False)
    ok = channel.call("queue.declare", queue=queue)
    assert (ok.message_count, ok.consumer_count) == (2, 0)
    assert channel.call("queue.purge", queue=queue).message_count == 2
    channel.consume(queue)
    channel.consume(queue)
    assert channel.call("queue.declare", queue=queue, passive=True).consumer_count == 2


@pytest.mark.checklist("amqp", 141)
def test_redeclare_with_another_flag_fails(broker):
    """Redeclaring a queue with another durable or auto-delete flag fails with 406."""
    channel = broker.channel()
    name = channel.queue()
    for flag in ("durable", "auto_delete"):
        text = inequivalent(flag, name, "received 'true' but current is 'false'")
        channel.expect_refusal("queue.declare", 406, text, queue=name, **{flag: True})


@pytest.mark.checklist("amqp", 142)
def test_redeclare_with_another_exclusive_flag_fails(broker):
    """Redeclaring a queue with another exclusive flag fails with 405, even on the connection that owns it."""
    channel = broker.channel()
    shared, own = channel.queue(), channel.queue(exclusive=True)
    channel.expect_refusal("queue.declare", 405, locked(shared), queue=shared, exclusive=True)
    channel.expect_refusal("queue.declare", 405, locked(own), queue=own)


@pytest.mark.checklist("amqp", 143)
def test_redeclare_with_an_added_or_missing_argument_fails(broker):
    """Redeclaring a queue with an added or missing argument fails with 406, and the error text gives its value and
    type."""
    channel = broker.channel()
    with_ttl, without = channel.queue(arguments={"x-message-ttl": 1000}), channel.queue()
    text = inequivalent("x-message-ttl", with_ttl, "received none but current is the value '1000' of type 'signedint'")
    channel.expect_refusal("queue.declare", 406, text, queue=with_ttl)
    text = inequivalent("x-message-ttl", without, "received the value '1000' of type 'signedint' but current is none")
    channel.expect_refusal("queue.declare", 406, text, queue=without, arguments={"x-message-ttl": 1000})


@pytest.mark.checklist("amqp", 144)
def test_redeclare_with_another_argument_value_fails(broker):
    """Redeclaring a queue with another value of an argument fails with 406."""
    channel = broker.channel()
    name = channel.queue(arguments={"x-message-ttl": 1000})
    text = inequivalent("x-message-ttl", name, "received '2000' but current is '1000'")
    channel.expect_refusal("queue.declare", 406, text, queue=name, arguments={"x-message-ttl": 2000})


@pytest.mark.checklist("amqp", 145)
def test_redeclare_compares_integers_by_value(broker):
    """Redeclaring a queue compares integer arguments of any width by value, but a float differs from an integer."""
    channel = broker.channel()
    name = channel.queue(arguments={"x-message-ttl": Typed("I", 1000)})
    for tag in "lsui":
        channel.queue(queue=name, arguments={"x-message-ttl": Typed(tag, 1000)})
    text = inequivalent("x-message-ttl", name, "received '1.0e3' but current is '1000'")
    channel.expect_refusal("queue.declare", 406, text, queue=name, arguments={"x-message-ttl": 1000.0})


@pytest.mark.checklist("amqp", 146)
def test_redeclare_ignores_unknown_arguments(broker):
    """Redeclaring a queue ignores differences in unknown arguments."""
    channel = broker.channel()
    name = channel.queue(arguments={"x-foo": 1})
    channel.queue(queue=name)
    channel.queue(queue=name, arguments={"x-foo": "other", "x-bar": 2})


@pytest.mark.checklist("amqp", 147)
def test_classic_type_equals_no_type(broker):
    """Redeclaring a queue treats x-queue-type classic like no x-queue-type."""
    channel = broker.channel()
    channel.queue(queue=channel.queue(), arguments={"x-queue-type": "classic"})
    channel.queue(queue=channel.queue(arguments={"x-queue-type": "classic"}))


@pytest.mark.checklist("amqp", 148)
def test_passive_declare_checks_only_existence(broker):
    """A passive declare of a queue fails with 404 if the queue is missing, and ignores all other differences."""
    channel, missing = broker.channel(), unique("q")
    channel.expect_refusal("queue.declare", 404, no_queue(missing), queue=missing, passive=True)
    name = channel.queue(durable=True)
    channel.queue(queue=name, passive=True, auto_delete=True, exclusive=True, arguments={"x-max-length": "no number"})


@pytest.mark.checklist("amqp", 149)
def test_passive_declare_without_a_name_fails(broker):
    """A passive declare without a queue name fails with 404."""
    channel = broker.channel()
    channel.queue()
    channel.expect_refusal("queue.declare", 404, no_queue(""), passive=True)


@pytest.mark.checklist("amqp", 150)
def test_reserved_name_is_refused(broker):
    """Declaring a new queue whose name begins with `amq.` fails with 403, or with 404 if passive."""
    channel, name = broker.channel(), unique("amq.x")
    text = f"queue name '{name}' contains reserved prefix 'amq.*'"
    channel.expect_refusal("queue.declare", 403, text, queue=name)
    channel.expect_refusal("queue.declare", 404, no_queue(name), queue=name, passive=True)


@pytest.mark.checklist("amqp", 151)
def test_generated_name_cannot_be_redeclared(broker):
    """A server-generated queue name is `amq.gen-` and 22 characters, and redeclaring the queue by that name fails
    with 403."""
    channel = broker.channel()
    name = channel.queue(queue="")
    assert re.fullmatch(r"amq\.gen-[A-Za-z0-9_-]{22}", name), name
    assert channel.queue(queue="") != name
    channel.queue(queue=name, passive=True)
    text = f"queue name '{name}' contains reserved prefix 'amq.*'"
    channel.expect_refusal("queue.declare", 403, text, queue=name)


@pytest.mark.checklist("amqp", 152)
def test_line_breaks_are_removed_from_names(broker):
    """The broker removes CR and LF from queue names."""
    channel, name = broker.channel(), unique("q")
    assert channel.queue(queue=f"\r\n{name}\n") == name
    channel.bind(f"{name}\r", "amq.fanout")
    assert channel.exists("queue", name)


@pytest.mark.checklist("amqp", 153)
def test_name_may_have_255_bytes(broker):
    """A queue name may have 255 bytes of any UTF-8 text."""
    channel = broker.channel()
    name = unique("q").ljust(251, "n") + "\U0001f407"
    assert channel.queue(queue=name) == name
    channel.publish(name, b"m")
    assert channel.drain(name) == [b"m"]


EMPTY_NAME_METHODS = ["queue.bind", "queue.unbind", "queue.purge", "queue.delete", "basic.consume", "basic.get"]


@pytest.mark.checklist("amqp", 154)
def test_empty_name_means_the_last_declared_queue(broker):
    """An empty queue name means the queue last declared on the channel, and fails with 404 if there is none."""
    channel = broker.channel()
    for method in EMPTY_NAME_METHODS:
        exchange = {"exchange": "amq.direct"} if "bind" in method else {}
        channel.expect_refusal(method, 404, "no previously declared queue", **exchange)
    first, last = channel.queue(), channel.queue()
    channel.queue(queue=first, passive=True)
    channel.bind("", "amq.direct", last)
    channel.publish(last, b"m", "amq.direct")
    assert channel.drain("") == [b"m"]
    channel.publish(first)
    assert channel.call("queue.purge").message_count == 1
    channel.consume("")
    assert channel.call("queue.declare", queue=first, passive=True).consumer_count == 1
    channel.call("queue.delete")
    channel.expect("basic.cancel")
    assert (channel.exists("queue", first), channel.exists("queue", last)) == (False, True)


@pytest.mark.checklist("amqp", 172)
def test_exclusive_queue_is_transient(broker):
    """The owner of an exclusive durable queue can redeclare it as not durable."""
    channel = broker.channel()
    name = channel.queue(exclusive=True, durable=True)
    channel.queue(queue=name, exclusive=True, durable=False)
