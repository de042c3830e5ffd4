"""The Python client pika with its blocking connection."""

import contextlib

import pika
import pytest
from pika.exceptions import (
    NackError,
    ProbableAccessDeniedError,
    ProbableAuthenticationError,
    UnroutableError,
)

from tests.support.amqp.expectations import unique
from tests.support.pika_client import refused

TEN_MB = bytes(range(256)) * 40960


@contextlib.contextmanager
def connected(broker, password="guest", **options):
    credentials = pika.PlainCredentials("guest", password)
    connection = pika.BlockingConnection(
        pika.ConnectionParameters(broker.address, broker.port, credentials=credentials, **options)
    )
    try:
        yield connection
    finally:
        if connection.is_open:
            connection.close()


@pytest.fixture
def connection(broker):
    with connected(broker) as opened:
        yield opened


@pytest.fixture
def channel(connection):
    return connection.channel()


def temporary_queue(channel, **arguments):
    return channel.queue_declare("", exclusive=True, arguments=arguments).method.queue


def test_message_keeps_its_properties(channel):
    """A message with properties is published and got."""
    queue = temporary_queue(channel)
    properties = pika.BasicProperties(
        content_type="text/plain", headers={"n": 5, "l": [1, "x"]}, delivery_mode=2, priority=3, message_id="m"
    )
    channel.basic_publish("", queue, b"body", properties)
    method, received, body = channel.basic_get(queue)
    assert (body, received.headers, received.message_id) == (b"body", {"n": 5, "l": [1, "x"]}, "m")
    channel.basic_ack(method.delivery_tag)
    assert channel.basic_get(queue) == (None, None, None)


def test_messages_are_consumed_in_order(channel):
    """A thousand messages are consumed in order with prefetch and acks."""
    queue = temporary_queue(channel)
    channel.basic_qos(prefetch_count=20)
    for number in range(1000):
        channel.basic_publish("", queue, str(number))
    got = []
    for method, _, body in channel.consume(queue, inactivity_timeout=10):
        got.append(body)
        channel.basic_ack(method.delivery_tag)
        if len(got) == 1000:
            break
    assert got == [str(number).encode() for number in range(1000)]
    assert channel.cancel() == 0


def test_publish_is_confirmed(channel):
    """A publish in confirm mode returns when it is acked."""
    channel.confirm_delivery()
    queue = temporary_queue(channel)
    for _ in range(50):
        channel.basic_publish("", queue, b"m", mandatory=True)
    assert channel.queue_declare(queue, passive=True).method.message_count == 50


def test_unroutable_publish_raises(channel):
    """An unroutable mandatory publish raises UnroutableError."""
    channel.confirm_delivery()
    with pytest.raises(UnroutableError) as raised:
        channel.basic_publish("", unique("none"), b"m", mandatory=True)
    assert [(message.method.reply_code, message.body) for message in raised.value.messages] == [(312, b"m")]


def test_rejected_publish_raises(channel):
    """A publish that a full queue rejects raises NackError."""
    channel.confirm_delivery()
    queue = temporary_queue(channel, **{"x-max-length": 1, "x-overflow": "reject-publish"})
    channel.basic_publish("", queue, b"fits")
    with pytest.raises(NackError):
        channel.basic_publish("", queue, b"too much")


def test_topology_is_declared_and_deleted(channel):
    """Exchanges and queues are declared, bound, unbound and deleted."""
    source, target, queue = unique("pika"), unique("pika"), temporary_queue(channel)
    channel.exchange_declare(source, "topic")
    channel.exchange_declare(target, "fanout", auto_delete=True)
    channel.exchange_bind(target, source, "a.#")
    channel.queue_bind(queue, target)
    channel.basic_publish(source, "a.b", b"through")
    assert channel.basic_get(queue, auto_ack=True)[2] == b"through"
    channel.exchange_unbind(target, source, "a.#")
    channel.basic_publish(source, "a.b", b"lost")
    channel.queue_unbind(queue, target)
    assert channel.basic_get(queue)[2] is None
    channel.exchange_delete(source)
    assert channel.queue_purge(queue).method.message_count == 0
    channel.queue_delete(queue)
    with refused(404):
        channel.queue_declare(queue, passive=True)


def test_connection_survives_a_channel_error(connection):
    """After a channel error the connection opens a new channel."""
    channel = connection.channel()
    with refused(404):
        channel.queue_declare(unique("none"), passive=True)
    channel = connection.channel()
    with refused(406):
        channel.exchange_declare("amq.direct", "fanout", durable=True)
    assert connection.channel().queue_declare("", exclusive=True).method.message_count == 0


def test_missing_vhost_is_refused(broker):
    """A missing vhost is refused with 530."""
    with pytest.raises(ProbableAccessDeniedError, match="530"), connected(broker, virtual_host="nope"):
        pass


def test_wrong_password_is_refused(broker):
    """A wrong password is refused with 403."""
    with pytest.raises(ProbableAuthenticationError, match="403"), connected(broker, password="wrong"):
        pass


def test_large_body_is_intact(channel):
    """A body of 10 MB is delivered intact."""
    queue = temporary_queue(channel)
    channel.basic_publish("", queue, TEN_MB)
    assert channel.basic_get(queue, auto_ack=True)[2] == TEN_MB


def test_connection_uses_200_channels(connection):
    """200 channels work on one connection."""
    channels = [connection.channel() for _ in range(200)]
    queues = [temporary_queue(channel) for channel in channels]
    for channel, queue in zip(channels, reversed(queues)):
        channel.confirm_delivery()
        channel.basic_publish("", queue, queue)
    for channel, queue in zip(channels, queues):
        assert channel.queue_purge(queue).method.message_count == 1


def test_queue_deletion_cancels_the_consumer(connection):
    """A consumer is cancelled when its queue is deleted."""
    channel, other = connection.channel(), connection.channel()
    queue, cancels = temporary_queue(channel), []
    channel.add_on_cancel_callback(lambda frame: cancels.append(frame.method.consumer_tag))
    tag = channel.basic_consume(queue, lambda *_: None)
    other.queue_delete(queue)
    connection.process_data_events(time_limit=1)
    assert cancels == [tag]


def test_transaction_is_committed_and_rolled_back(channel):
    """A transaction is committed and rolled back."""
    queue = temporary_queue(channel)
    channel.tx_select()
    channel.basic_publish("", queue, b"kept")
    channel.tx_commit()
    channel.basic_publish("", queue, b"undone")
    channel.tx_rollback()
    assert channel.basic_get(queue)[2] == b"kept"
    assert channel.basic_get(queue)[2] is None


def test_heartbeats_keep_an_idle_connection(broker):
    """Heartbeats keep an idle connection alive."""
    with connected(broker, heartbeat=1) as connection:
        connection.sleep(4)
        connection.channel()
