"""The x- arguments of classic queues."""

import pytest

from tests.support.amqp.codec import Typed
from tests.support.amqp.expectations import unique

TTL_LIMIT = 315360000000


def invalid(argument, name, detail):
    return f"invalid arg '{argument}' for queue '{name}' in vhost '/': {detail}"


def expect_invalid(channel, argument, value, detail, **others):
    name = unique("q")
    arguments = {argument: value, **others}
    channel.expect_refusal("queue.declare", 406, invalid(argument, name, detail), queue=name, arguments=arguments)


NOT_AN_INTEGER = [
    ("5", '"expected integer, got longstr"'),
    (True, '"expected integer, got bool"'),
    (5.0, '"expected integer, got double"'),
]
NEGATIVE = (-1, "{value_negative,-1}")
TOO_LARGE = (TTL_LIMIT + 1, f"{{value_too_large,{TTL_LIMIT + 1}}}")

INVALID_VALUES = {
    "x-message-ttl": [*NOT_AN_INTEGER, NEGATIVE, TOO_LARGE],
    "x-expires": [*NOT_AN_INTEGER, (0, "{value_zero,0}"), NEGATIVE, TOO_LARGE],
    "x-max-length": [*NOT_AN_INTEGER, NEGATIVE],
    "x-max-length-bytes": [*NOT_AN_INTEGER, NEGATIVE],
    "x-max-priority": [*NOT_AN_INTEGER, NEGATIVE, (256, "{max_value_exceeded,256}")],
    "x-overflow": [("foo", "invalid_overflow"), (1, "{unacceptable_type,signedint}")],
    "x-single-active-consumer": [("true", "{unacceptable_type,longstr}")],
    "x-queue-mode": [("foo", "\"unsupported queue mode 'foo'\""), (1, "{unacceptable_type,signedint}")],
    "x-queue-version": [(3, "\"unsupported queue version '3'\""), ("2", '"expected integer, got longstr"')],
    "x-dead-letter-routing-key": [("k", "routing_key_but_no_dlx_defined")],
}


@pytest.mark.checklist("amqp", 155)
@pytest.mark.parametrize("argument", INVALID_VALUES)
def test_invalid_type_or_value_is_refused(broker, argument):
    """An invalid type or value of a queue argument fails with 406, and the error text gives the reason."""
    channel = broker.channel()
    for value, detail in INVALID_VALUES[argument]:
        expect_invalid(channel, argument, value, detail)


@pytest.mark.checklist("amqp", 155)
def test_invalid_queue_type_is_refused(broker):
    """An x-queue-type that is unknown or not a string fails with 406."""
    channel = broker.channel()
    expect_invalid(channel, "x-queue-type", "foo", "\"unsupported queue type 'foo'\"")
    expect_invalid(channel, "x-queue-type", 1, "{unacceptable_type,signedint}")


@pytest.mark.checklist("amqp", 155)
def test_dead_letter_exchange_must_be_a_string(broker):
    """An x-dead-letter-exchange that is not a string fails with 406."""
    name = unique("q")
    broker.channel().expect_refusal(
        "queue.declare",
        406,
        f"invalid type 'signedint' for arg 'x-dead-letter-exchange' in queue '{name}' in vhost '/'",
        queue=name,
        arguments={"x-dead-letter-exchange": 1},
    )


def test_dead_letter_key_must_be_a_string(broker):
    """An x-dead-letter-routing-key that is not a string fails with 406."""
    arguments = {"x-dead-letter-exchange": ""}
    expect_invalid(broker.channel(), "x-dead-letter-routing-key", 1, "{unacceptable_type,signedint}", **arguments)


@pytest.mark.checklist("amqp", 155)
def test_valid_arguments_are_accepted(broker):
    """Queue arguments with valid types and values are accepted."""
    channel = broker.channel()
    for arguments in (
        {"x-message-ttl": TTL_LIMIT, "x-expires": TTL_LIMIT, "x-max-length": 0, "x-max-length-bytes": 0},
        {"x-expires": 60000, "x-overflow": "reject-publish"},
        {"x-overflow": "reject-publish-dlx", "x-dead-letter-exchange": "", "x-dead-letter-routing-key": "k"},
        {"x-max-priority": 255, "x-queue-mode": "lazy"},
        {"x-queue-mode": "default", "x-queue-version": 2, "x-overflow": "drop-head"},
        {"x-single-active-consumer": True},
    ):
        channel.queue(arguments=arguments)


def test_any_integer_type_is_accepted(broker):
    """An integer argument may have any integer type."""
    channel = broker.channel()
    for tag in "bBsuIilL":
        channel.queue(arguments={"x-max-length": Typed(tag, 5), "x-message-ttl": Typed(tag, 100)})


@pytest.mark.checklist("amqp", 156)
def test_ttl_and_priority_may_be_zero(broker):
    """x-message-ttl 0 and x-max-priority 0 are accepted."""
    channel = broker.channel()
    channel.queue(arguments={"x-message-ttl": 0})
    channel.queue(arguments={"x-max-priority": 0})


@pytest.mark.checklist("amqp", 157)
def test_arguments_of_other_queue_types_are_refused(broker):
    """An argument of another queue type fails with 406 on a classic queue."""
    channel = broker.channel()
    for argument, value in (("x-max-age", "5D"), ("x-quorum-initial-group-size", 3)):
        name = unique("q")
        text = f"invalid arg '{argument}' for queue '{name}' in vhost '/' of queue type rabbit_classic_queue"
        channel.expect_refusal("queue.declare", 406, text, queue=name, arguments={argument: value})
