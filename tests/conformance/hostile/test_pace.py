"""Clients that send slowly, do not read, or disconnect in the middle."""

import select
import time

import pytest

from tests.support.amqp.connection import PROTOCOL_HEADER
from tests.support.amqp.expectations import unique
from tests.support.amqp.frames import BODY, frame_bytes, header_bytes, method_bytes
from tests.support.speed import measured
from tests.support.waiting import wait_for


def byte_by_byte(connection, data):
    for octet in data:
        connection.send(bytes([octet]))


def test_input_may_arrive_one_byte_at_a_time(broker):
    """Handshake, declare and publish may arrive one byte at a time."""
    connection, queue = broker.raw(), unique("q")
    byte_by_byte(
        connection,
        PROTOCOL_HEADER
        + method_bytes(0, "connection.start-ok", mechanism="PLAIN", response="\0guest\0guest", locale="en_US")
        + method_bytes(0, "connection.tune-ok", channel_max=100, frame_max=131072)
        + method_bytes(0, "connection.open", virtual_host="/")
        + method_bytes(1, "channel.open")
        + method_bytes(1, "queue.declare", queue=queue)
        + method_bytes(1, "basic.publish", routing_key=queue)
        + header_bytes(1, 10, {"headers": {"a": "b"}})
        + frame_bytes(BODY, 1, b"01234")
        + frame_bytes(BODY, 1, b"56789")
        + method_bytes(1, "basic.get", queue=queue, no_ack=True),
    )
    for name in ("connection.start", "connection.tune", "connection.open-ok"):
        connection.expect(name)
    for name in ("channel.open-ok", "queue.declare-ok"):
        connection.expect(name, channel=1)
    assert connection.expect("basic.get-ok", channel=1).body == b"0123456789"


def test_input_may_arrive_all_at_once(broker):
    """A client may send the handshake, a consume and a thousand messages without waiting for replies."""
    connection, queue = broker.raw(), unique("q")
    parts = [
        PROTOCOL_HEADER,
        method_bytes(0, "connection.start-ok", mechanism="PLAIN", response="\0guest\0guest", locale="en_US"),
        method_bytes(0, "connection.tune-ok", channel_max=100, frame_max=131072),
        method_bytes(0, "connection.open", virtual_host="/"),
        method_bytes(1, "channel.open"),
        method_bytes(1, "queue.declare", queue=queue),
        method_bytes(1, "basic.consume", queue=queue, no_ack=True),
    ]
    publish = method_bytes(1, "basic.publish", routing_key=queue) + header_bytes(1, 1) + frame_bytes(BODY, 1, b"m")
    connection.send(b"".join(parts) + publish * 1000)
    for name in ("channel.open-ok", "queue.declare-ok", "basic.consume-ok"):
        connection.expect(name, channel=1)
    for _ in range(1000):
        connection.expect("basic.deliver", channel=1)


def test_stalled_connections_block_no_other_connection(broker):
    """Connections that stop in the middle of the handshake or a message do not delay other connections."""
    for number in range(100):
        connection = broker.raw()
        connection.send(PROTOCOL_HEADER[: number % 9])
    opened = [broker.channel().connection for _ in range(20)]
    for connection in opened:
        connection.send(method_bytes(1, "basic.publish") + header_bytes(1, 100) + frame_bytes(BODY, 1, b"x" * 50)[:30])
    with measured("a declare on another connection", 3):
        broker.channel().queue()


def test_incomplete_message_is_dropped_with_its_connection(broker):
    """An incomplete message is dropped when its connection is lost."""
    channel = broker.channel()
    queue = channel.queue()
    other = broker.channel()
    other.publish(queue, b"whole")
    other.connection.send(method_bytes(1, "basic.publish", routing_key=queue) + header_bytes(1, 10))
    other.connection.send(frame_bytes(BODY, 1, b"part"))
    other.connection.close_socket()
    wait_for(lambda: channel.ready(queue) == 1)
    channel.expect_silence()
    assert channel.drain(queue) == [b"whole"]


PIECE = 100 * 1024
FLOOD = 1000


def flood(connection, data, seconds=3.0):
    """Sends as much as the broker accepts in this time, without reading. Returns the rest."""
    connection.socket.setblocking(False)
    end = time.monotonic() + seconds
    while data and time.monotonic() < end:
        if select.select([], [connection.socket], [], 0.2)[1]:
            data = data[connection.socket.send(data[: 1 << 16]) :]
    connection.socket.setblocking(True)
    return data


@pytest.mark.instance("flooded")
def test_unread_replies_do_not_fill_the_memory(broker):
    """Replies that a client does not read do not fill the broker's memory, and all arrive when it reads again."""
    channel, other = broker.channel(), broker.channel()
    queue = channel.queue()
    channel.publish(queue, b"x" * PIECE)
    before = broker.memory()
    get = method_bytes(1, "basic.get", queue=queue)
    rest = flood(channel.connection, (get + method_bytes(1, "basic.recover-async", requeue=True)) * FLOOD)
    assert other.get(other.queue()) is None
    expect_growth_below(broker, before, 64 * 2**20)
    channel.connection.socket.settimeout(10)
    replies = 0
    while replies < FLOOD:
        if rest and select.select([], [channel.connection.socket], [], 0)[1]:
            rest = rest[channel.connection.socket.send(rest[: 1 << 10]) :]
        replies += channel.next().name in ("basic.get-ok", "basic.get-empty")


def expect_growth_below(broker, before, bytes):
    assert before is None or broker.memory() - before <= bytes, (
        f"memory grew from {before >> 20} to {broker.memory() >> 20} MiB"
    )


@pytest.mark.instance("flooded")
def test_consumer_that_does_not_read_blocks_no_other_client(broker):
    """A consumer that does not read delays neither publishers nor other consumers."""
    slow, publisher, fast = broker.channel(), broker.channel(), broker.channel()
    exchange = publisher.exchange("fanout")
    for channel in (slow, fast):
        queue = channel.queue()
        channel.bind(queue, exchange)
        channel.consume(queue, no_ack=True)
    before = broker.memory()
    publisher.call("confirm.select")
    for _ in range(500):
        publisher.publish(exchange=exchange, body=b"x" * PIECE)
        fast.expect("basic.deliver")
    assert publisher.outcomes(500) == [True] * 500
    expect_growth_below(broker, before, 150 * 2**20)
    for _ in range(500):
        assert len(slow.expect("basic.deliver").body) == PIECE


def test_unresponsive_consumer_is_disconnected(broker):
    """A consumer that neither reads nor sends heartbeats is disconnected, and its messages are requeued."""
    unresponsive, channel = broker.connect(heartbeat=1).channel(), broker.channel()
    queue = channel.queue()
    unresponsive.consume(queue)
    for _ in range(100):
        channel.publish(queue, b"x" * PIECE)
    channel.consume(queue)
    bodies = [len(channel.expect("basic.deliver").body) for _ in range(100)]
    assert bodies == [PIECE] * 100
