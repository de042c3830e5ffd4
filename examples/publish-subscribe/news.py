"""Publish and subscribe: every subscriber gets its own copy of the messages that match its pattern.

    python3 news.py subscribe 'sport.*'               # prints messages until Ctrl-C; '#' matches everything
    python3 news.py publish sport.tennis 'Match point'

Set AMQP_URL to the broker's URL. It defaults to the node that `tools/run` starts.
"""

import os
import sys

import pika

URL = os.environ.get("AMQP_URL", "amqp://localhost:5672")
EXCHANGE = "news"


def publish(channel, topic, text):
    channel.confirm_delivery()
    channel.basic_publish(EXCHANGE, topic, text)  # not mandatory: having no subscribers is not an error


def subscribe(channel, pattern):
    # An exclusive queue is deleted when its connection closes, so a disconnected subscriber misses messages.
    # To avoid that, give each subscriber its own named durable queue, and publish persistent messages.
    queue = channel.queue_declare("", exclusive=True).method.queue
    channel.queue_bind(queue, EXCHANGE, pattern)
    print("subscribed to", pattern, flush=True)
    channel.basic_qos(prefetch_count=100)
    for delivery, _properties, body in channel.consume(queue):
        print(f"{delivery.routing_key}: {body.decode()}", flush=True)
        channel.basic_ack(delivery.delivery_tag)


if __name__ == "__main__":
    with pika.BlockingConnection(pika.URLParameters(URL)) as connection:
        channel = connection.channel()
        channel.exchange_declare(EXCHANGE, "topic", durable=True)
        match sys.argv[1:]:
            case ["publish", topic, text]:
                publish(channel, topic, text)
            case ["subscribe", pattern]:
                subscribe(channel, pattern)
            case _:
                sys.exit(__doc__)
