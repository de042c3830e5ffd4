"""Stream replay: reading does not remove messages, so each consumer chooses where to start.

    python3 history.py append created paid shipped
    python3 history.py read first    # prints all events with their offsets, and then new ones until Ctrl-C
    python3 history.py read 2        # starts at offset 2
    python3 history.py read 15m      # starts 15 minutes ago

Set AMQP_URL to the broker's URL. It defaults to the node that `tools/run` starts.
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
    # The broker does not track a consumer's offset. To resume later, store the last offset and start at the next one.
    channel.basic_qos(prefetch_count=100)
    for delivery, properties, body in channel.consume(STREAM, arguments={"x-stream-offset": start}):
        print(properties.headers["x-stream-offset"], body.decode(), flush=True)
        channel.basic_ack(delivery.delivery_tag)  # frees a prefetch slot; the message stays in the stream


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
