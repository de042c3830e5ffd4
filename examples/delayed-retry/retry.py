"""Delayed retries: a failed task is retried with an increasing delay, and parked after its fourth attempt.

    python3 retry.py work                          # prints file sizes until Ctrl-C
    python3 retry.py send retry.py missing.txt     # the second task fails, unless you create that file in time

`warrenctl redrive files.parked` gives the parked tasks another four attempts.
Set AMQP_URL to the broker's URL. It defaults to the node that `tools/run` starts.
"""

import os
import sys

import pika

URL = os.environ.get("AMQP_URL", "amqp://localhost:5672")
QUEUE, PARKED = "files", "files.parked"
ARGUMENTS = {
    "x-queue-type": "quorum",
    # A requeued task waits 0.5 s the first time, then 1 s, then 1.5 s. Other tasks are delivered in the meantime.
    "x-delayed-retry-type": "all",
    "x-delayed-retry-min": 500,
    "x-delayed-retry-max": 60_000,
    # After three retries, the task is dead-lettered to the parking queue through the default exchange.
    "x-delivery-limit": 3,
    "x-dead-letter-exchange": "",
    "x-dead-letter-routing-key": PARKED,
}


def send(channel, paths):
    channel.confirm_delivery()
    for path in paths:
        channel.basic_publish("", QUEUE, path, pika.BasicProperties(delivery_mode=2), mandatory=True)


def work(channel):
    channel.basic_qos(prefetch_count=10)
    for delivery, properties, body in channel.consume(QUEUE):
        path = body.decode()
        attempt = (properties.headers or {}).get("x-delivery-count", 0) + 1
        try:
            size = os.path.getsize(path)
        except OSError as error:
            print(f"{path}: attempt {attempt} failed: {error.strerror}", flush=True)
            channel.basic_reject(delivery.delivery_tag, requeue=True)
        else:
            print(f"{path}: {size} bytes", flush=True)
            channel.basic_ack(delivery.delivery_tag)


if __name__ == "__main__":
    with pika.BlockingConnection(pika.URLParameters(URL)) as connection:
        channel = connection.channel()
        channel.queue_declare(PARKED, durable=True, arguments={"x-queue-type": "quorum"})
        channel.queue_declare(QUEUE, durable=True, arguments=ARGUMENTS)
        match sys.argv[1:]:
            case ["send", *paths]:
                send(channel, paths)
            case ["work"]:
                work(channel)
            case _:
                sys.exit(__doc__)
