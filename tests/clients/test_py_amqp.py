"""The Python client py-amqp, the transport of kombu."""

import contextlib

import pytest
from amqp.exceptions import AccessRefused, NotAllowed, NotFound, PreconditionFailed

import amqp
from tests.support.amqp.expectations import unique

TEN_MB = bytes(range(256)) * 40960


@contextlib.contextmanager
def connected(broker, **options):
    with amqp.Connection(f"{broker.address}:{broker.port}", **options) as connection:
        yield connection


@pytest.fixture
def connection(broker):
    with connected(broker) as opened:
        yield opened


@pytest.fixture
def channel(connection):
    return connection.channel()


def temporary_queue(channel):
    return channel.queue_declare("", exclusive=True).queue


def test_message_keeps_its_properties(channel):
    """A message with properties is published and got."""
    queue = temporary_queue(channel)
    headers = {"n": 5, "f": 1.5, "t": True, "l": [1, "x"], "d": {"a": "b"}}
    channel.basic_publish(amqp.Message("body", application_headers=headers, priority=3), routing_key=queue)
    message = channel.basic_get(queue, no_ack=True)
    assert (message.body, message.properties["application_headers"]) == ("body", headers)
    assert channel.basic_get(queue) is None


def test_messages_are_consumed_in_order(connection):
    """A thousand messages are consumed in order with prefetch and acks."""
    channel, got = connection.channel(), []
    queue = temporary_queue(channel)
    channel.basic_qos(0, 20, False)

    def on_message(message):
        got.append(message.body)
        channel.basic_ack(message.delivery_tag)

    channel.basic_consume(queue, callback=on_message)
    for number in range(1000):
        channel.basic_publish(amqp.Message(str(number)), routing_key=queue)
    while len(got) < 1000:
        connection.drain_events(timeout=10)
    assert got == [str(number) for number in range(1000)]


def test_publish_is_confirmed(broker):
    """A publish in confirm mode returns when it is acked."""
    with connected(broker, confirm_publish=True) as connection:
        channel = connection.channel()
        queue = temporary_queue(channel)
        for _ in range(50):
            channel.basic_publish(amqp.Message("m", delivery_mode=2), routing_key=queue)
        assert channel.queue_declare(queue, passive=True).message_count == 50


def test_unroutable_publish_is_returned(connection):
    """An unroutable mandatory publish is returned."""
    channel, returns = connection.channel(), []
    channel.events["basic_return"].add(lambda *arguments: returns.append(arguments))
    channel.basic_publish(amqp.Message("m"), routing_key=unique("none"), mandatory=True)
    while not returns:
        connection.drain_events(timeout=10)
    error, _, _, message = returns[0]
    assert (error.reply_code, message.body) == (312, "m")


def test_topology_is_declared_and_deleted(channel):
    """Exchanges and queues are declared, bound, unbound and deleted."""
    source, target, queue = unique("pyamqp"), unique("pyamqp"), temporary_queue(channel)
    channel.exchange_declare(source, "direct", auto_delete=False)
    channel.exchange_declare(target, "fanout")
    channel.exchange_bind(target, source, "k")
    channel.queue_bind(queue, target)
    channel.basic_publish(amqp.Message("through"), source, "k")
    assert channel.basic_get(queue, no_ack=True).body == "through"
    channel.exchange_unbind(target, source, "k")
    channel.queue_unbind(queue, target)
    channel.exchange_delete(source)
    assert channel.queue_purge(queue) == 0
    assert channel.queue_delete(queue) == 0


def test_connection_survives_a_channel_error(connection):
    """After a channel error the connection opens a new channel."""
    with pytest.raises(NotFound):
        connection.channel().queue_declare(unique("none"), passive=True)
    with pytest.raises(PreconditionFailed):
        connection.channel().exchange_declare("amq.direct", "fanout")
    with pytest.raises(AccessRefused):
        connection.channel().queue_declare("amq.reserved")
    temporary_queue(connection.channel())


def test_missing_vhost_and_wrong_password_are_refused(broker):
    """A missing vhost and a wrong password are refused."""

    for error, options in ((NotAllowed, {"virtual_host": "nope"}), (AccessRefused, {"password": "wrong"})):
        with pytest.raises(error), connected(broker, **options):
            pass


def test_large_body_is_intact(channel):
    """A body of 10 MB is delivered intact."""
    queue = temporary_queue(channel)
    channel.basic_publish(amqp.Message(TEN_MB), routing_key=queue)
    assert channel.basic_get(queue, no_ack=True).body == TEN_MB


def test_connection_uses_200_channels(connection):
    """200 channels work on one connection."""
    channels = [connection.channel() for _ in range(200)]
    queues = [temporary_queue(channel) for channel in channels]
    for channel, queue in zip(channels, reversed(queues)):
        channel.basic_publish(amqp.Message("m"), routing_key=queue)
        assert channel.queue_purge(queue) == 1


def test_rejected_and_recovered_messages_are_redelivered(channel):
    """Rejected and recovered messages are redelivered."""
    queue = temporary_queue(channel)
    channel.basic_publish(amqp.Message("m"), routing_key=queue)
    channel.basic_reject(channel.basic_get(queue).delivery_tag, requeue=True)
    channel.basic_get(queue)
    channel.basic_recover(requeue=True)
    assert channel.basic_get(queue).delivery_info["redelivered"] is True


def test_amqplain_login_succeeds(broker):
    """AMQPLAIN login works."""
    with connected(broker, login_method="AMQPLAIN") as connection:
        connection.channel()
