"""Safe retries: the publisher resends what was not confirmed, and the queue still contains each order once.

    python3 orders.py send 1000   # kill the node that it is connected to meanwhile
    python3 orders.py count       # consumes the queue, and prints "1000 orders, 0 duplicates"

AMQP_URLS is a comma-separated list of node URLs. It defaults to the cluster that `tools/run --nodes 3` starts.
"""

import itertools
import os
import socket
import sys
import time
import uuid

import pika
from pika.adapters.utils.connection_workflow import AMQPConnectorException

URLS = os.environ.get("AMQP_URLS", "amqp://localhost:5672,amqp://localhost:5673,amqp://localhost:5674").split(",")
QUEUE = "orders"
ARGUMENTS = {
    "x-queue-type": "quorum",
    # The queue drops a message whose message_id it has accepted in the last ten minutes.
    "x-message-deduplication": True,
    "x-deduplication-property": "message-id",
    "x-cache-ttl": 600_000,
}
BROKER_ERRORS = (pika.exceptions.AMQPError, AMQPConnectorException, socket.gaierror)


def with_failover(action):
    """Calls action(channel) on each node in turn, until it returns without an error."""
    for url in itertools.cycle(URLS):
        node = pika.URLParameters(url)
        node.heartbeat = 10  # seconds; detects a node that fails without closing the connection
        try:
            with pika.BlockingConnection(node) as connection:
                channel = connection.channel()
                channel.queue_declare(QUEUE, durable=True, arguments=ARGUMENTS)
                return action(channel)
        except BROKER_ERRORS as error:
            if getattr(error, "reply_code", None) in (403, 406):  # no node would accept this request
                raise
            print(f"{node.host}:{node.port}: {error!r}; trying the next node", file=sys.stderr)
            time.sleep(1)


def send(total):
    # Each order gets its ID before the first attempt, so that a retry has the same one.
    unconfirmed = {str(uuid.uuid4()): f"order {number}" for number in range(total)}

    def publish_orders(channel):
        channel.confirm_delivery()
        for message_id, order in list(unconfirmed.items()):
            properties = pika.BasicProperties(delivery_mode=2, message_id=message_id)
            channel.basic_publish("", QUEUE, order, properties, mandatory=True)  # waits for the confirm
            del unconfirmed[message_id]
            print("sent", order, flush=True)

    with_failover(publish_orders)


def count(channel):
    orders = []
    while (message := channel.basic_get(QUEUE, auto_ack=True))[0]:
        orders.append(message[1].message_id)
    print(f"{len(set(orders))} orders, {len(orders) - len(set(orders))} duplicates")


if __name__ == "__main__":
    match sys.argv[1:]:
        case ["send", total]:
            send(int(total))
        case ["count"]:
            with_failover(count)
        case _:
            sys.exit(__doc__)
