"""Wrong sizes, and very large or deeply nested values."""

import struct

import pytest

from tests.support.amqp import codec, methods
from tests.support.amqp.expectations import Closed, unique
from tests.support.amqp.frames import METHOD, frame_bytes, header_bytes, method_bytes

PUBLISH = (60, 40)


def expect_service(broker):
    """Checks that the broker serves a new connection."""
    channel = broker.channel()
    queue = channel.queue()
    channel.publish(queue, b"still here")
    assert channel.drain(queue) == [b"still here"]


def expect_closed(connection, *codes):
    """Expects the end of the connection, with one of these errors or without an error."""
    try:
        while (method := connection.next_on(0)).name != "connection.close":
            pass
    except Closed:
        return
    assert method.reply_code in codes, f"{method} instead of an error of {codes}"
    connection.send_method(0, "connection.close-ok")
    connection.expect_eof()


def test_frame_of_4_gib_closes_the_connection(broker):
    """A frame of 4 GiB closes the connection with 501 as soon as its size is received."""
    for number in (0, 1):
        channel = broker.channel()
        channel.connection.send(struct.pack(">BHI", METHOD, number, 0xFFFFFFFF))
        text = "type 1, all octets = <<>>: {frame_too_large,4294967295,131064}"
        channel.expect_connection_error(501, text, (0, 0))
    expect_service(broker)


def test_frame_of_4_gib_before_login_gets_no_reply(broker):
    """A frame of 4 GiB before login closes the connection without a reply."""
    connection = broker.raw()
    connection.start()
    connection.send(struct.pack(">BHI", METHOD, 0, 0xFFFFFFFF))
    connection.expect_silent_close()


@pytest.mark.target_only
def test_body_above_512_mib_closes_the_connection(broker):
    """A message body above 512 MiB closes the connection with 501 as soon as its header is received."""
    for size in (2**29 + 1, 2**63, 2**64 - 1):
        channel = broker.channel()
        channel.connection.send(method_bytes(1, "basic.publish") + header_bytes(1, size))
        text = f"content body size {size} exceeds maximum allowed size 536870912"
        channel.expect_connection_error(501, text, PUBLISH)
    expect_service(broker)


def test_announced_bodies_use_no_memory(broker):
    """Message bodies that are announced but never sent use no memory."""
    channel = broker.channel()
    before = broker.memory()
    for number in range(2, 102):
        channel.connection.channel(number)
        channel.connection.send(method_bytes(number, "basic.publish") + header_bytes(number, 2**29))
    channel.call("basic.qos")
    assert before is None or broker.memory() - before <= 2**28, f"from {before} to {broker.memory()} bytes"


DECLARE = methods.encode("queue.declare", queue="q")[:-4]
WRONG_LENGTHS = [
    b"\xff\xff\xff\xff",
    codec.longstr(b"\x01kS\xff\xff\xff\xffab"),
    codec.longstr(b"\x01kF\x00\x00\x00\x09ab"),
    codec.longstr(b"\x01kA\x00\x00\x00\x02S\x00"),
    codec.longstr(b"\xffk"),
    codec.longstr(b"\x01kI\x00"),
    codec.longstr(b"\x01kZab"),
]


def test_wrong_lengths_in_arguments_close_the_connection(broker):
    """An arguments table with wrong lengths closes the connection."""
    for arguments in WRONG_LENGTHS:
        connection = broker.channel().connection
        connection.send_frame(METHOD, 1, DECLARE + arguments)
        expect_closed(connection, 501, 541)
    expect_service(broker)


def test_wrong_lengths_in_headers_close_the_connection(broker):
    """A headers table with wrong lengths closes the connection with 541."""
    for arguments in WRONG_LENGTHS[1:]:
        channel = broker.channel()
        header = header_bytes(1, 0, struct.pack(">H", 0x2000) + arguments)
        channel.connection.send(method_bytes(1, "basic.publish") + header)
        channel.expect_connection_error(541, "", (0, 0))
    expect_service(broker)


def nested(tag, depth):
    """Returns the payload of a table with values of this type, table or array, nested to this depth."""
    name = b"\0" if tag == b"F" else b""
    payload = b""
    for _ in range(depth):
        payload = name + tag + struct.pack(">I", len(payload)) + payload
    return payload if tag == b"F" else b"\0" + payload


@pytest.mark.target_only
def test_deeply_nested_headers_affect_no_other_connection(broker):
    """Deeply nested headers are delivered unchanged or refused, and do not affect other connections."""
    for tag in (b"F", b"A"):
        for depth in (100, 5000, 20000):
            headers = struct.pack(">H", 0x2000) + codec.longstr(nested(tag, depth))
            channel = broker.channel()
            queue = channel.queue()
            channel.connection.send(method_bytes(1, "basic.publish", routing_key=queue) + header_bytes(1, 0, headers))
            channel.send("basic.get", queue=queue, no_ack=True)
            expect_unchanged_or_closed(channel.connection, headers)
            expect_service(broker)


def expect_unchanged_or_closed(connection, headers):
    try:
        frame = connection.read_frame()
        if frame.channel == 0:
            assert methods.decode(frame.payload).reply_code in (501, 541)
        elif methods.decode(frame.payload).name == "channel.close":
            assert "deeper than the limit" in methods.decode(frame.payload).reply_text
        else:
            assert connection.read_frame().payload[12:] == headers
    except Closed:
        pass


@pytest.mark.target_only
def test_deeply_nested_arguments_affect_no_other_connection(broker):
    """Deeply nested arguments of a declare or bind do not affect other connections."""
    payload = codec.longstr(nested(b"F", 20000))
    for start in (DECLARE, methods.encode("queue.bind", queue="q", exchange="amq.headers")[:-4]):
        connection = broker.channel().connection
        connection.send_frame(METHOD, 1, start + payload)
        connection.send_method(1, "basic.qos")
        connection.read_frame()
        expect_service(broker)


def test_large_headers_are_delivered_in_one_frame(broker):
    """Headers of 100 kB are delivered in one frame, even to a client with a smaller frame-max."""
    channel, small = broker.channel(), broker.channel(frame_max=8192)
    queue = channel.queue()
    headers = {f"key{number:04}": "v" * 90 for number in range(1000)}
    channel.call("confirm.select")
    channel.publish_confirmed(queue, b"m", headers=headers)
    assert small.get(queue).properties["headers"] == headers


def test_names_may_have_255_bytes(broker):
    """Names, routing keys and consumer tags may have 255 bytes."""
    channel = broker.channel()
    name = unique("n").ljust(255, "n")
    channel.exchange("topic", exchange=name)
    channel.queue(queue=name)
    channel.bind(name, name, "#." + "k" * 253)
    channel.consume(name, consumer_tag="c" * 255, no_ack=True)
    channel.publish("k" * 253, b"m", name)
    message = channel.expect("basic.deliver")
    assert (message.consumer_tag, message.exchange) == ("c" * 255, name)


def test_large_body_is_delivered_with_any_frame_max(broker):
    """A message body of 10 MB is accepted and delivered with any frame-max."""
    body = bytes(range(256)) * 40960
    for frame_max in (8192, 131072):
        channel = broker.channel(frame_max=frame_max)
        queue = channel.queue()
        channel.publish(queue, body)
        assert channel.get(queue).body == body


@pytest.mark.instance("unlimited")
def test_body_is_one_frame_without_a_frame_max(broker):
    """Without a frame-max, the broker sends a message body in one frame."""
    connection = broker.raw()
    tune = connection.login()
    assert (tune.channel_max, tune.frame_max) == (0, 0)
    connection.tune(channel_max=0, frame_max=0)
    connection.send_method(0, "connection.open", virtual_host="/")
    connection.expect("connection.open-ok")
    channel = connection.channel()
    queue = channel.queue()
    channel.publish(queue, b"x" * 1000000)
    channel.send("basic.get", queue=queue, no_ack=True)
    assert [len(connection.read_frame().payload) for _ in range(3)][2] == 1000000


def test_empty_frames_close_the_connection(broker):
    """An empty method, header or body frame closes the connection and does not affect other connections."""
    for kind in (1, 2, 3):
        connection = broker.channel().connection
        connection.send(frame_bytes(kind, 1, b""))
        expect_closed(connection, 501, 505)
    expect_service(broker)
