"""Opening and closing of channels and connections."""

import re

import pytest

from tests.support.amqp.connection import PROTOCOL_HEADER
from tests.support.amqp.expectations import unique
from tests.support.amqp.frames import method_bytes

NOT_OPEN = "expected 'channel.open'"
SECOND_OPEN = "second 'channel.open' seen"


@pytest.mark.checklist("amqp", 28)
def test_handshake_may_be_pipelined(broker):
    """A client may send the whole handshake and a declare without waiting for replies."""
    connection, queue = broker.raw(), unique("q")
    connection.send(
        PROTOCOL_HEADER
        + method_bytes(0, "connection.start-ok", mechanism="PLAIN", response="\0guest\0guest", locale="en_US")
        + method_bytes(0, "connection.tune-ok", channel_max=100, frame_max=131072)
        + method_bytes(0, "connection.open", virtual_host="/")
        + method_bytes(1, "channel.open")
        + method_bytes(1, "queue.declare", queue=queue)
    )
    for name in ("connection.start", "connection.tune", "connection.open-ok"):
        connection.expect(name)
    connection.expect("channel.open-ok", channel=1)
    assert connection.expect("queue.declare-ok", channel=1).queue == queue


@pytest.mark.checklist("amqp", 37)
def test_too_many_channels_close_the_connection(broker):
    """Opening more channels than negotiated closes the connection with 530."""
    connection = broker.connect(channel_max=2)
    connection.channel(1)
    connection.channel(2)
    connection.send_method(3, "channel.open")
    connection.expect_connection_error(
        530, "number of channels opened (2) has reached the negotiated channel_max (2)", of=(0, 0)
    )


@pytest.mark.checklist("amqp", 38)
def test_channel_max_does_not_limit_channel_numbers(broker):
    """channel-max limits the number of open channels, not the channel numbers."""
    connection = broker.connect(channel_max=2)
    connection.channel(500).queue()
    connection.channel(65535).queue()


@pytest.mark.checklist("amqp", 61)
def test_declare_on_channel_0_closes_the_connection(broker):
    """queue.declare on channel 0 closes the connection with 504."""
    connection = broker.connect()
    connection.send_method(0, "queue.declare")
    connection.expect_connection_error(504, "unexpected method in connection state running", of=(50, 10))


def test_connection_method_on_a_channel_closes_the_connection(broker):
    """A method of class connection on channel 1 closes the connection with 503."""
    channel = broker.channel()
    channel.send("connection.tune-ok")
    channel.expect_connection_error(503, "unimplemented method")


def test_broker_method_from_a_client_closes_the_connection(broker):
    """A method that only brokers send closes the connection with 503."""
    channel = broker.channel()
    channel.send("queue.declare-ok")
    channel.expect_connection_error(503, "unimplemented method")


@pytest.mark.checklist("amqp", 62)
def test_method_on_an_unopened_channel_closes_the_connection(broker):
    """A method on a channel that is not open closes the connection with 504."""
    connection = broker.connect()
    connection.send_method(1, "queue.declare")
    connection.expect_connection_error(504, NOT_OPEN, of=(50, 10))


@pytest.mark.checklist("amqp", 63)
def test_second_open_closes_the_connection(broker):
    """channel.open on an open channel closes the connection with 504."""
    channel = broker.channel()
    channel.send("channel.open")
    channel.expect_connection_error(504, SECOND_OPEN, of=(20, 10))


@pytest.mark.checklist("amqp", 64)
def test_close_of_an_unopened_channel_closes_the_connection(broker):
    """channel.close on a channel that is not open closes the connection with 504."""
    connection = broker.connect()
    connection.send_method(1, "channel.close")
    connection.expect_connection_error(504, NOT_OPEN, of=(20, 40))


def test_channel_number_can_be_reused(broker):
    """A channel number can be reused after close-ok."""
    channel = broker.channel()
    for _ in range(50):
        channel.close()
        channel.call("channel.open")


def test_method_on_a_closed_channel_closes_the_connection(broker):
    """After the client closes a channel, a method on it closes the connection with 504."""
    channel = broker.channel()
    channel.close()
    channel.send("basic.qos")
    channel.expect_connection_error(504, NOT_OPEN, of=(60, 10))


def provoke_connection_error(broker):
    """Returns a connection that has received connection.close and not answered it."""
    connection = broker.connect()
    connection.send_method(0, "queue.declare")
    connection.expect("connection.close")
    return connection


def provoke_channel_error(broker):
    """Returns a channel that has received channel.close and not answered it."""
    channel = broker.channel()
    channel.send("queue.declare", queue=unique("q"), passive=True)
    assert channel.expect("channel.close").reply_code == 404
    return channel


@pytest.mark.checklist("amqp", 73)
def test_close_of_the_client_is_answered(broker):
    """The broker answers connection.close and lets the client close the TCP connection."""
    connection = broker.connect()
    connection.send_method(0, "connection.close", reply_code=200, reply_text="bye")
    connection.expect("connection.close-ok")
    connection.expect_silence(seconds=1.5)


@pytest.mark.checklist("amqp", 74)
def test_crossing_close_is_answered(broker):
    """The broker answers connection.close even after it has sent connection.close itself."""
    connection = provoke_connection_error(broker)
    connection.send_method(0, "connection.close", reply_code=200)
    connection.expect("connection.close-ok")


def test_channel_close_behind_a_failing_method_is_answered(broker):
    """A channel.close that waits behind other methods is answered, even if one of them closes the channel."""
    channel = broker.channel()
    channel.send("queue.declare", exclusive=True)
    channel.send("basic.get", queue="no such queue")
    channel.send("channel.close", reply_code=200)
    channel.expect("queue.declare-ok")
    assert channel.expect("channel.close").reply_code == 404, "the reply code"
    channel.expect("channel.close-ok")


@pytest.mark.checklist("amqp", 75, 76)
def test_methods_are_ignored_while_the_connection_closes(broker):
    """After sending connection.close, the broker ignores methods until close-ok, then closes the TCP connection."""
    connection = provoke_connection_error(broker)
    connection.send_method(1, "channel.open")
    connection.send_method(0, "queue.declare")
    connection.expect_silence(1)
    connection.send_method(0, "connection.close-ok")
    connection.expect_eof()


@pytest.mark.checklist("amqp", 77)
def test_methods_are_ignored_after_a_channel_error(broker):
    """After a channel error, the broker ignores methods on the channel but answers channel.close."""
    channel = provoke_channel_error(broker)
    queue = unique("q")
    channel.send("queue.declare", queue=queue)
    channel.publish(queue, b"ignored")
    channel.call("channel.close")
    channel.send("channel.close-ok")
    other = channel.connection.channel(2)
    other.send("queue.declare", queue=queue, passive=True)
    other.expect_channel_error(404)


def test_malformed_publish_after_a_channel_error_closes_the_connection(broker):
    """After a channel error, a malformed publish still closes the connection with 505."""
    channel = provoke_channel_error(broker)
    channel.connection.send(method_bytes(1, "basic.publish") * 2)
    channel.expect_connection_error(505, of=(60, 40))


@pytest.mark.checklist("amqp", 78)
def test_open_before_close_ok_closes_the_connection(broker):
    """After a channel error, channel.open before close-ok closes the connection with 504."""
    channel = provoke_channel_error(broker)
    channel.send("channel.open")
    channel.expect_connection_error(504, SECOND_OPEN, of=(20, 10))


def test_channel_can_be_reopened_after_an_error(broker):
    """After a channel error and close-ok, the client can reopen the channel."""
    channel = provoke_channel_error(broker)
    channel.send("channel.close-ok")
    channel.call("channel.open")
    channel.queue()


@pytest.mark.checklist("amqp", 88)
def test_long_reply_text_is_truncated(broker):
    """A reply text above 255 bytes is truncated and ends in three dots."""
    channel = broker.channel()
    channel.send("queue.declare", queue="n" * 255, passive=True)
    text = channel.expect("channel.close").reply_text
    assert re.fullmatch(r"NOT_FOUND - no queue 'n+\.\.\.", text) and len(text) <= 255, f"{text!r}"
