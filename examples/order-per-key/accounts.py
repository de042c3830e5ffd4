"""Per-key ordering: several workers share a partitioned queue, and the events of each account stay in order.

    python3 accounts.py work                              # prints events until Ctrl-C; start two to four workers
    python3 accounts.py send alice opened paid closed     # sends three events for the account alice
    python3 accounts.py send bob opened closed

Set AMQP_URL to the broker's URL. It defaults to the node that `tools/run` starts.
"""

import os
import sys

import pika

URL = os.environ.get("AMQP_URL", "amqp://localhost:5672")
QUEUE = "accounts"


def send(channel, account, events):
    # Each publish waits for its confirm, and an error ends the program, so no event can overtake a failed one.
    channel.confirm_delivery()
    properties = pika.BasicProperties(delivery_mode=2, headers={"x-partition-key": account})
    for event in events:
        channel.basic_publish("", QUEUE, event, properties, mandatory=True)


def work(channel):
    # The broker assigns each account to one worker at a time. The worker must process its messages sequentially.
    channel.basic_qos(prefetch_count=10)
    for delivery, properties, body in channel.consume(QUEUE):
        print(properties.headers["x-partition-key"], body.decode(), flush=True)
        channel.basic_ack(delivery.delivery_tag)


if __name__ == "__main__":
    with pika.BlockingConnection(pika.URLParameters(URL)) as connection:
        channel = connection.channel()
        # Each partition has one active worker, so a fifth worker would be on standby.
        channel.queue_declare(QUEUE, durable=True, arguments={"x-queue-type": "quorum", "x-partitions": 4})
        match sys.argv[1:]:
            case ["send", account, *events]:
                send(channel, account, events)
            case ["work"]:
                work(channel)
            case _:
                sys.exit(__doc__)
