"""Publishing."""

import pytest

from tests.support.amqp.codec import Typed
from tests.support.amqp.expectations import unique
from tests.support.amqp.frames import header_bytes, method_bytes

PUBLISH = (60, 40)


def expect_failure(broker, text, **properties):
    """A publish with these properties to the default exchange causes the channel error 406."""
    channel = broker.channel()
    channel.publish(channel.queue(), **properties)
    channel.expect_channel_error(406, text, PUBLISH)


@pytest.mark.checklist("amqp", 177)
def test_publish_to_a_missing_exchange_fails(broker):
    """Publishing to a missing exchange fails with 404."""
    channel, exchange = broker.channel(), unique("x")
    for _ in range(2):
        channel.publish("k", b"m", exchange)
        channel.expect_channel_error(404, f"no exchange '{exchange}' in vhost '/'", PUBLISH)


def test_publish_to_a_deleted_exchange_fails(broker):
    """Publishing to an exchange fails with 404 as soon as it is deleted."""
    channel = broker.channel()
    exchange = channel.exchange("fanout")
    channel.publish(exchange=exchange)
    channel.call("exchange.delete", exchange=exchange)
    channel.publish(exchange=exchange)
    channel.expect_channel_error(404, f"no exchange '{exchange}' in vhost '/'", PUBLISH)


@pytest.mark.checklist("amqp", 178)
def test_immediate_flag_closes_the_connection(broker):
    """The immediate flag closes the connection with 540, even if the exchange is missing."""
    for exchange in ("", unique("x")):
        channel = broker.channel()
        channel.publish("k", exchange=exchange, immediate=True)
        channel.expect_connection_error(540, "immediate=true", PUBLISH)


PROPERTIES = {
    "content_type": "text/plain",
    "content_encoding": "utf-8",
    "headers": {"a": 1, "b": "two"},
    "delivery_mode": 2,
    "priority": 3,
    "correlation_id": "c",
    "reply_to": "r",
    "expiration": "60000",
    "message_id": "m",
    "timestamp": 1700000000,
    "type": "t",
    "user_id": "guest",
    "app_id": "a",
    "cluster_id": "cluster",
}


@pytest.mark.checklist("amqp", 179)
def test_unroutable_mandatory_message_is_returned(broker):
    """An unroutable mandatory message is returned complete, with 312 NO_ROUTE."""
    channel = broker.channel()
    exchange = channel.exchange("direct")
    channel.publish("no such key", b"body" * 50000, exchange, mandatory=True, **PROPERTIES)
    returned = channel.expect("basic.return")
    assert (returned.reply_code, returned.reply_text) == (312, "NO_ROUTE")
    assert (returned.exchange, returned.routing_key) == (exchange, "no such key")
    assert (returned.properties, returned.body) == (PROPERTIES, b"body" * 50000)


def test_all_properties_are_delivered(broker):
    """A message is delivered with all its properties."""
    channel = broker.channel()
    queue = channel.queue()
    channel.publish(queue, b"m", **PROPERTIES)
    assert channel.get(queue).properties == PROPERTIES


@pytest.mark.checklist("amqp", 180)
def test_return_comes_before_its_ack(broker):
    """In confirm mode, an unroutable mandatory message is returned before it is acked."""
    channel = broker.channel()
    channel.call("confirm.select")
    channel.publish(unique("q"), b"m", mandatory=True)
    channel.expect("basic.return")
    channel.expect("basic.ack")


def test_earlier_acks_come_before_a_return(broker):
    """In confirm mode, earlier publishes are acked before a later one is returned."""
    channel = broker.channel()
    channel.call("confirm.select")
    missing = unique("q")
    publish = method_bytes(1, "basic.publish", routing_key=missing) + header_bytes(1, 0)
    mandatory = method_bytes(1, "basic.publish", routing_key=missing, mandatory=True) + header_bytes(1, 0)
    channel.connection.send(publish + mandatory + mandatory)
    for tag in (1, 2):
        assert channel.expect("basic.ack").delivery_tag == tag
        channel.expect("basic.return")
    assert channel.expect("basic.ack").delivery_tag == 3


@pytest.mark.checklist("amqp", 181)
def test_unroutable_message_is_dropped_and_acked(broker):
    """An unroutable message is dropped, and acked in confirm mode."""
    channel = broker.channel()
    channel.publish(unique("q"), b"m")
    channel.call("confirm.select")
    channel.publish(unique("q"), b"m")
    assert channel.expect("basic.ack").delivery_tag == 1


@pytest.mark.checklist("amqp", 182)
def test_cc_key_satisfies_mandatory(broker):
    """A mandatory message is not returned if only a CC key matches a queue."""
    channel = broker.channel()
    queue = channel.queue()
    channel.publish(unique("q"), b"m", mandatory=True, headers={"CC": [queue]})
    assert channel.drain(queue) == [b"m"]
    channel.expect_silence()


@pytest.mark.checklist("amqp", 183)
def test_cc_and_bcc_add_routing_keys(broker):
    """CC and BCC headers add routing keys, each queue gets one copy, and only the BCC header is removed."""
    channel = broker.channel()
    first, second, third = (channel.queue() for _ in range(3))
    headers = {"BCC": [third], "CC": [first, second, 5], "x": 1}
    channel.publish(first, b"m", headers=headers)
    for queue in (first, second, third):
        message = channel.get(queue)
        assert (message.routing_key, message.properties["headers"]) == (first, {"CC": [first, second, 5], "x": 1})
        assert channel.get(queue) is None


def test_returned_message_has_no_bcc(broker):
    """The BCC header is also removed from returned messages."""
    channel = broker.channel()
    channel.publish(unique("q"), mandatory=True, headers={"BCC": [unique("q")], "x": 1})
    assert channel.expect("basic.return").properties["headers"] == {"x": 1}


def test_lower_case_cc_has_no_effect(broker):
    """Lower-case cc and bcc headers have no effect."""
    channel = broker.channel()
    queue = channel.queue()
    channel.publish(unique("q"), headers={"cc": [queue], "bcc": [queue]})
    assert channel.get(queue) is None


@pytest.mark.checklist("amqp", 184)
@pytest.mark.parametrize("name", ["CC", "BCC"])
def test_cc_and_bcc_must_be_arrays(broker, name):
    """A CC or BCC header that is not an array fails with 406."""
    expect_failure(
        broker, f'invalid message: {{unacceptable_type_in_header,"{name}",longstr}}', headers={name: "queue"}
    )


INVALID_EXPIRATIONS = {
    "abc": "no_integer",
    "": "no_integer",
    "10x": '{leftover_string,"x"}',
    "1.5": '{leftover_string,".5"}',
    "-5": "{value_negative,-5}",
    "315360000001": "{value_too_large,315360000001}",
}


@pytest.mark.checklist("amqp", 185)
@pytest.mark.parametrize("expiration", INVALID_EXPIRATIONS)
def test_invalid_expiration_is_refused(broker, expiration):
    """An expiration that is no integer, negative or above ten years fails with 406."""
    expect_failure(
        broker, f"invalid expiration '{expiration}': {INVALID_EXPIRATIONS[expiration]}", expiration=expiration
    )


@pytest.mark.checklist("amqp", 185)
def test_expirations_up_to_ten_years_are_accepted(broker):
    """Expirations up to ten years are accepted, also with a plus sign."""
    channel = broker.channel()
    queue = channel.queue()
    for expiration in ("+60000", "60000", "315360000000"):
        channel.publish(queue, b"m", expiration=expiration)
    assert len(channel.drain(queue)) == 3


@pytest.mark.target_only
def test_expiration_is_normalised(broker):
    """The expiration property is delivered without plus sign and leading zeros."""
    channel = broker.channel()
    queue = channel.queue()
    for expiration in ("+60000", "0060000"):
        channel.publish(queue, expiration=expiration)
        assert channel.get(queue).properties["expiration"] == "60000"


def test_headers_keep_their_order(broker):
    """Headers are delivered in the order in which they were sent."""
    channel = broker.channel()
    queue = channel.queue()
    channel.publish(queue, headers={"b": 1, "a": 2, "C": 3, "aa": 4})
    assert list(channel.get(queue).properties["headers"]) == ["b", "a", "C", "aa"]


@pytest.mark.checklist("amqp", 186)
def test_foreign_user_id_is_refused(broker):
    """A user-id property that differs from the user's name fails with 406."""
    expect_failure(broker, "user_id property set to 'bob' but authenticated user was 'guest'", user_id="bob")


@pytest.mark.checklist("amqp", 186)
def test_own_user_id_is_accepted(broker):
    """A user-id property that equals the user's name is accepted."""
    channel = broker.channel()
    queue = channel.queue()
    channel.publish(queue, user_id="guest")
    assert channel.get(queue).properties == {"user_id": "guest"}


@pytest.mark.checklist("amqp", 187)
@pytest.mark.target_only
def test_any_delivery_mode_is_accepted(broker):
    """Any delivery mode is accepted and delivered unchanged."""
    channel = broker.channel()
    queue = channel.queue()
    for mode in (0, 7):
        channel.publish(queue, delivery_mode=mode)
        assert channel.get(queue).properties == {"delivery_mode": mode}


@pytest.mark.checklist("amqp", 188)
@pytest.mark.instance("small_messages")
def test_too_large_message_is_refused(broker):
    """A message body above max_message_size fails with 406."""
    channel = broker.channel()
    queue = channel.queue()
    channel.publish(queue, b"x" * 100)
    channel.publish(queue, b"x" * 101)
    channel.expect_channel_error(406, "message size 101 is larger than configured max size 100", PUBLISH)
    assert channel.drain(queue) == [b"x" * 100]


def test_cc_elements_that_are_no_strings_are_ignored(broker):
    """Elements of the CC header that are not strings are ignored."""
    channel = broker.channel()
    queue = channel.queue()
    channel.publish("", b"m", headers={"CC": [1, True, None, [queue], Typed("S", queue)]})
    assert channel.drain(queue) == [b"m"]
