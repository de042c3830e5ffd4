"""Shorthand for tests with pika."""

import contextlib

import pika
import pytest
from pika.exceptions import ChannelClosedByBroker

from tests.support.amqp.expectations import unique

PERSISTENT = pika.BasicProperties(delivery_mode=2)
TRANSIENT = pika.BasicProperties(delivery_mode=1)


@contextlib.contextmanager
def refused(code):
    """Expects the broker to close the channel with this code."""
    with pytest.raises(ChannelClosedByBroker) as raised:
        yield
    assert raised.value.reply_code == code


def connected(broker):
    return pika.BlockingConnection(pika.ConnectionParameters(broker.host, broker.port))


def open_channel(broker):
    """Returns a channel in confirm mode on a new connection."""
    channel = connected(broker).channel()
    channel.confirm_delivery()
    return channel


def durable_queue(channel, **arguments):
    arguments = {"x-" + name.replace("_", "-"): value for name, value in arguments.items()}
    return channel.queue_declare(unique(), durable=True, arguments=arguments).method.queue


def publish(broker, queue, *bodies, exchange="", properties=PERSISTENT):
    channel = open_channel(broker)
    for body in bodies:
        channel.basic_publish(exchange, queue, body, properties)
    channel.connection.close()


def take_all(broker, queue):
    """Gets and acks all messages. Returns (body, redelivered) of each."""
    channel, got = open_channel(broker), []
    while True:
        method, _, body = channel.basic_get(queue)
        if method is None:
            break
        got.append((body, method.redelivered))
        channel.basic_ack(method.delivery_tag)
    channel.connection.close()
    return got


def bodies_in(broker, queue):
    return [body for body, _ in take_all(broker, queue)]


def count(broker, queue):
    channel = open_channel(broker)
    number = channel.queue_declare(queue, passive=True).method.message_count
    channel.connection.close()
    return number
