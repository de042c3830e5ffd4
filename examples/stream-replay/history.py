"""Replay of a stream: reading removes nothing, so each reader chooses where it begins.

    python3 history.py append created paid shipped
    python3 history.py read first    # prints all events with their offsets, and then new ones until Ctrl-C
    python3 history.py read 2        # begins at the offset 2
    python3 history.py read 15m      # begins 15 minutes ago

AMQP_URL names the node. The default is that of `tools/run`.
"""

import os
import sys

import pika

URL = os.environ.get("AMQP_URL", "amqp://localhost:5672")
STREAM = "history"


def append(channel, events):
    channel.confirm_delivery()
    for event in events:
        channel.basic_publish("", STREAM, event, mandatory=True)


def read(channel, start):
    # The broker does not remember a reader's place. To continue later, store the last offset and begin at the next one.
    channel.basic_qos(prefetch_count=100)
    for delivery, properties, body in channel.consume(STREAM, arguments={"x-stream-offset": start}):
        print(properties.headers["x-stream-offset"], body.decode(), flush=True)
        channel.basic_ack(delivery.delivery_tag)  # makes room for the next message, and removes nothing


if __name__ == "__main__":
    with pika.BlockingConnection(pika.URLParameters(URL)) as connection:
        channel = connection.channel()
        channel.queue_declare(STREAM, durable=True, arguments={"x-queue-type": "stream", "x-max-age": "7D"})
        match sys.argv[1:]:
            case ["append", *events]:
                append(channel, events)
            case ["read", start]:
                read(channel, int(start) if start.isdigit() else start)
            case _:
                sys.exit(__doc__)
