"""Valid and invalid frames."""

import re

import pytest

from tests.support.amqp import codec, methods
from tests.support.amqp.expectations import Closed, unique
from tests.support.amqp.frames import BODY, HEADER, HEARTBEAT, METHOD, frame_bytes, header_bytes, method_bytes

checklist = pytest.mark.checklist

NO_METHOD = (0, 0)
PUBLISH = (60, 40)


OPEN_PAYLOAD = methods.encode("channel.open")

PUBLISH_METHOD = method_bytes(1, "basic.publish")
NO_HEADER = "expected content header for class 60, got non content header frame instead"
NO_BODY = "expected content body, got non content body frame instead"


@pytest.mark.parametrize(
    "frames, code, text, of",
    [
        pytest.param(
            frame_bytes(METHOD, 2, OPEN_PAYLOAD, end=b"\0"),
            501,
            "type 1, all octets = <<0,20,0,10,0>>: {invalid_frame_end_marker,0}",
            NO_METHOD,
            id="wrong_frame_end",
            marks=checklist("amqp", 41, promise="A wrong frame end octet closes the connection with 501."),
        ),
        pytest.param(
            frame_bytes(9, 1, b"\1\2"),
            501,
            "type 9, all octets = <<1,2>>: unknown_frame",
            NO_METHOD,
            id="type_9",
            marks=checklist("amqp", 42, promise="Frame type 9 closes the connection with 501."),
        ),
        pytest.param(
            frame_bytes(9, 1, bytes(range(20))),
            501,
            "type 9, first 16 octets = <<0,1,2,3,4,5,6,7,8,9,10,11,12,13,14,15>>: unknown_frame",
            NO_METHOD,
            id="long_payload_of_type_9",
            marks=checklist(
                "amqp",
                42,
                promise="The error text for an unknown frame type quotes the first 16 octets of a long payload.",
            ),
        ),
        pytest.param(
            frame_bytes(0, 1, b""),
            501,
            "type 0, all octets = <<>>: unknown_frame",
            NO_METHOD,
            id="type_0",
            marks=checklist("amqp", 43, promise="Frame type 0 closes the connection with 501."),
        ),
        pytest.param(
            frame_bytes(HEARTBEAT, 0, b"abc"),
            501,
            'type 8, all octets = <<"abc">>: unknown_frame',
            NO_METHOD,
            id="heartbeat_with_payload",
            marks=checklist("amqp", 44, promise="A heartbeat with a payload closes the connection with 501."),
        ),
        pytest.param(
            frame_bytes(HEARTBEAT, 1, b""),
            505,
            "type 8, all octets = <<>>",
            NO_METHOD,
            id="heartbeat_on_channel_1",
            marks=checklist("amqp", 45, promise="A heartbeat on channel 1 closes the connection with 505."),
        ),
        pytest.param(
            frame_bytes(BODY, 0, b"abc"),
            505,
            'type 3, all octets = <<"abc">>',
            NO_METHOD,
            id="body_on_channel_0",
            marks=checklist("amqp", 46, promise="A body frame on channel 0 closes the connection with 505."),
        ),
        pytest.param(
            header_bytes(1, 0),
            505,
            "expected method frame, got non method frame instead",
            NO_METHOD,
            id="header_without_publish",
            marks=checklist("amqp", 47, promise="A content header without a publish closes the connection with 505."),
        ),
        pytest.param(
            PUBLISH_METHOD * 2,
            505,
            NO_HEADER,
            PUBLISH,
            id="publish_instead_of_header",
            marks=checklist(
                "amqp", 48, promise="A publish instead of a content header closes the connection with 505."
            ),
        ),
        pytest.param(
            PUBLISH_METHOD + frame_bytes(BODY, 1, b"x"),
            505,
            NO_HEADER,
            PUBLISH,
            id="body_instead_of_header",
            marks=checklist(
                "amqp", 49, promise="A body frame instead of a content header closes the connection with 505."
            ),
        ),
        pytest.param(
            PUBLISH_METHOD + header_bytes(1, 0, class_id=50),
            505,
            "expected content header for class 60, got one for class 50 instead",
            PUBLISH,
            id="header_of_another_class",
            marks=checklist("amqp", 50, promise="A content header of class 50 closes the connection with 505."),
        ),
        pytest.param(
            PUBLISH_METHOD + header_bytes(1, 0, weight=7),
            505,
            NO_HEADER,
            PUBLISH,
            id="header_with_weight",
            marks=checklist("amqp", 51, promise="A content header of weight 7 closes the connection with 505."),
        ),
        pytest.param(
            PUBLISH_METHOD + header_bytes(1, 5) + method_bytes(1, "channel.close"),
            505,
            NO_BODY,
            PUBLISH,
            id="method_instead_of_body",
            marks=checklist("amqp", 52, promise="A method instead of a body frame closes the connection with 505."),
        ),
        pytest.param(
            PUBLISH_METHOD + header_bytes(1, 5) * 2,
            505,
            NO_BODY,
            PUBLISH,
            id="header_instead_of_body",
            marks=checklist(
                "amqp", 52, promise="A content header instead of a body frame closes the connection with 505."
            ),
        ),
        pytest.param(
            PUBLISH_METHOD + header_bytes(1, 0) + frame_bytes(BODY, 1, b""),
            505,
            "expected method frame, got non method frame instead",
            NO_METHOD,
            id="body_after_size_0",
            marks=checklist(
                "amqp", 54, promise="A body frame after a content header of size 0 closes the connection with 505."
            ),
        ),
    ],
)
def test_invalid_frame_closes_the_connection(broker, frames, code, text, of):
    """These frames, on a connection with channel 1 open, cause this connection error."""
    connection = broker.channel().connection
    connection.send(frames)
    connection.expect_connection_error(code, text, of)


@checklist("amqp", 40)
def test_payload_of_frame_max_is_accepted(broker):
    """A frame payload of frame-max bytes is accepted."""
    channel = broker.channel(frame_max=8192)
    queue = channel.queue()
    channel.connection.send(
        method_bytes(1, "basic.publish", routing_key=queue) + header_bytes(1, 8192) + frame_bytes(BODY, 1, b"x" * 8192)
    )
    assert channel.get(queue).body == b"x" * 8192


@checklist("amqp", 40)
def test_larger_payload_closes_the_connection(broker):
    """A larger frame payload closes the connection with 501 as soon as its size is received."""
    channel = broker.channel(frame_max=8192)
    channel.connection.send(PUBLISH_METHOD + header_bytes(1, 8193) + frame_bytes(BODY, 1, b"x" * 8193)[:7])
    channel.expect_connection_error(501, "type 3, all octets = <<>>: {frame_too_large,8193,8184}", NO_METHOD)


@checklist("amqp", 53)
@pytest.mark.target_only
def test_body_above_its_declared_size_closes_the_connection(broker):
    """A body longer than its declared size closes the connection with 501."""
    channel = broker.channel()
    channel.connection.send(PUBLISH_METHOD + header_bytes(1, 3) + frame_bytes(BODY, 1, b"abcd"))
    channel.expect_connection_error(501, "content body frame exceeds remaining content size", PUBLISH)


@checklist("amqp", 55)
def test_empty_body_frame_is_ignored(broker):
    """An empty body frame between other body frames is ignored."""
    channel = broker.channel()
    queue = channel.queue()
    channel.connection.send(method_bytes(1, "basic.publish", routing_key=queue) + header_bytes(1, 4))
    for part in (b"ab", b"", b"cd"):
        channel.connection.send_frame(BODY, 1, part)
    assert channel.get(queue).body == b"abcd"


@checklist("amqp", 56)
def test_channels_may_interleave_frames(broker):
    """Two channels may interleave the frames of their messages."""
    first = broker.channel()
    connection, queue = first.connection, first.queue()
    connection.channel(2)
    first.consume(queue, no_ack=True)
    for make in (
        lambda number: method_bytes(number, "basic.publish", routing_key=queue),
        lambda number: header_bytes(number, 4),
        lambda number: frame_bytes(BODY, number, b"%d%d" % (number, number)),
        lambda number: frame_bytes(BODY, number, b"%d." % number),
    ):
        connection.send(make(1) + make(2))
    assert {first.expect("basic.deliver").body for _ in range(2)} == {b"111.", b"222."}


@checklist("amqp", 57)
def test_delivered_body_is_split_at_frame_max(broker):
    """A delivered body is split into frame payloads of frame-max less 8 bytes."""
    channel = broker.channel(frame_max=8192)
    queue = channel.queue()
    channel.publish(queue, b"x" * 10000)
    channel.send("basic.get", queue=queue, no_ack=True)
    sizes = [len(channel.connection.read_frame().payload) for _ in range(4)][2:]
    assert sizes == [8184, 1816]


def test_empty_message_has_no_body_frame(broker):
    """An empty message is delivered as a content header without a body frame."""
    channel = broker.channel()
    queue = channel.queue()
    channel.publish(queue, b"")
    channel.send("basic.get", queue=queue, no_ack=True)
    channel.send("basic.qos")
    assert [channel.connection.read_frame().type for _ in range(3)] == [METHOD, HEADER, METHOD]


@pytest.mark.parametrize(
    "payload, of",
    [
        pytest.param(
            methods.encode("queue.declare", queue="abc")[:-6],
            (50, 10),
            id="truncated",
            marks=checklist("amqp", 58, promise="A truncated method closes the connection with 501."),
        ),
        pytest.param(
            methods.encode("basic.qos") + b"\1",
            (60, 10),
            id="extra_bytes",
            marks=checklist(
                "amqp", 59, promise="Extra bytes after the arguments of a method close the connection with 501."
            ),
        ),
    ],
)
def test_undecodable_method_closes_the_connection(broker, payload, of):
    """A method with too few or too many bytes closes the connection with 501."""
    channel = broker.channel()
    channel.connection.send_frame(METHOD, 1, payload)
    channel.expect_connection_error(501, re.compile("cannot decode <<.*>>"), of)


@checklist("amqp", 60)
def test_unknown_method_closes_the_connection(broker):
    """An unknown method closes the connection."""
    for payload in (b"\0\x32\0\x63", b"\0\x63\0\x0a"):
        connection = broker.channel().connection
        connection.send_frame(METHOD, 1, payload)
        expect_end(connection)


def expect_end(connection):
    """Expects the end of the TCP connection, as from RabbitMQ. An error 503 or 540 before it is allowed."""
    try:
        method = connection.expect("connection.close")
    except Closed:
        return
    assert method.reply_code in (503, 540), f"{method} for an unknown method"
    connection.send_method(0, "connection.close-ok")
    connection.expect_eof()


@checklist("amqp", 65)
def test_queue_name_must_be_utf8(broker):
    """A queue name that is not valid UTF-8 closes the connection with 501."""
    channel = broker.channel()
    channel.send("queue.declare", queue=b"\xff\xfe")
    channel.expect_connection_error(501, "Malformed UTF-8 in shortstr", NO_METHOD)


@checklist("amqp", 66)
def test_consumer_tag_must_be_utf8(broker):
    """A consumer tag that is not valid UTF-8 closes the connection with 501."""
    channel = broker.channel()
    channel.send("basic.consume", queue=channel.queue(), consumer_tag=b"\xc3\x28")
    channel.expect_connection_error(501, "Malformed UTF-8 in shortstr", NO_METHOD)


@checklist("amqp", 67)
def test_routing_key_need_not_be_utf8(broker):
    """A routing key that is not valid UTF-8 is accepted and delivered unchanged."""
    channel = broker.channel()
    queue, fanout = channel.queue(), channel.exchange("fanout")
    channel.bind(queue, fanout)
    channel.publish(b"\xff\x00\xc3\x28", b"m", fanout)
    assert codec.to_bytes(channel.get(queue).routing_key) == b"\xff\x00\xc3\x28"


@pytest.mark.parametrize(
    "properties",
    [
        pytest.param(
            {"headers": codec.shortstr("k") + b"Z1234"},
            id="unknown_type",
            marks=checklist("amqp", 68, promise="A header value of the unknown type Z closes the connection with 541."),
        ),
        pytest.param(
            codec.encode_properties({"priority": 1}) + b"\0",
            id="extra_bytes",
            marks=checklist("amqp", 70, promise="Extra bytes after the last property close the connection with 541."),
        ),
        pytest.param(
            codec.encode_properties({"message_id": "abcdef"})[:-2],
            id="truncated",
            marks=checklist("amqp", 71, promise="Truncated properties close the connection with 541."),
        ),
    ],
)
def test_invalid_properties_close_the_connection(broker, properties):
    """Properties that cannot be decoded close the connection with 541."""
    channel = broker.channel()
    channel.connection.send(method_bytes(1, "basic.publish", routing_key=unique()) + header_bytes(1, 0, properties))
    channel.expect_connection_error(541, "", NO_METHOD)


EVERY_TYPE = {
    "a": ("t", True), "b": ("b", -3), "c": ("B", 200), "d": ("s", -300), "e": ("u", 60000), "f": ("I", -70000),
    "g": ("i", 4000000000), "h": ("l", -(2**40)), "i": ("f", 0.5), "j": ("d", 0.1), "k": ("D", (2, 314)),
    "l": ("S", "text \udcff"), "m": ("x", b"\0\1"), "n": ("A", [1, "two", [True]]), "o": ("F", {"in": {"deep": 1}}),
    "p": ("T", 1700000000), "q": ("V", None),
}  # fmt: skip


def received_headers(broker, headers):
    channel = broker.channel()
    queue = channel.queue()
    channel.publish(queue, b"", headers=headers)
    return channel.get(queue).properties["headers"]


@checklist("amqp", 69)
def test_headers_of_every_type_are_unchanged(broker):
    """Header values of every type are delivered unchanged."""
    received = received_headers(broker, {key: codec.Typed(*typed) for key, typed in EVERY_TYPE.items()})
    assert received == {key: value for key, (_, value) in EVERY_TYPE.items()}
    assert received.tags == {key: tag for key, (tag, _) in EVERY_TYPE.items()}


@checklist("amqp", 69)
@pytest.mark.target_only
def test_unsigned_long_header_is_delivered_as_signed(broker):
    """A header value of type L is delivered as type l."""
    received = received_headers(broker, {"k": codec.Typed("L", -5)})
    assert (received["k"], received.tags["k"]) == (-5, "l")


@checklist("amqp", 72)
def test_reserved_property_flags_are_ignored(broker):
    """The reserved property flags 0 and 1 are ignored."""
    channel = broker.channel()
    queue = channel.queue()
    channel.connection.send(method_bytes(1, "basic.publish", routing_key=queue) + header_bytes(1, 0, b"\x00\x03"))
    assert channel.get(queue).properties == {}
