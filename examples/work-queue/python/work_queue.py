"""A work queue that loses no task when a node or a worker fails.

    python3 work_queue.py work            # processes tasks until Ctrl-C; start as many workers as you like
    seq 100 | python3 work_queue.py send  # sends each line as a task

AMQP_URLS is a comma-separated list of node URLs. It defaults to the cluster that `tools/run --nodes 3` starts.
"""

import itertools
import os
import socket
import sys
import time

import pika
from pika.adapters.utils.connection_workflow import AMQPConnectorException

URLS = os.environ.get("AMQP_URLS", "amqp://localhost:5672,amqp://localhost:5673,amqp://localhost:5674").split(",")
QUEUE = "tasks"
# pika raises separate exceptions for a node that hangs during the handshake, and for an unknown host name.
BROKER_ERRORS = (pika.exceptions.AMQPError, AMQPConnectorException, socket.gaierror)


def with_failover(action):
    """Calls action(channel) on each node in turn, until it returns without an error."""
    for url in itertools.cycle(URLS):
        node = pika.URLParameters(url)
        node.heartbeat = 10  # seconds; detects a node that fails without closing the connection
        try:
            with pika.BlockingConnection(node) as connection:
                channel = connection.channel()
                channel.queue_declare(QUEUE, durable=True, arguments={"x-queue-type": "quorum"})
                return action(channel)
        except BROKER_ERRORS as error:
            print(f"{node.host}:{node.port}: {error!r}; trying the next node", file=sys.stderr)
            time.sleep(1)


def send():
    line = sys.stdin.readline()

    def publish_lines(channel):
        nonlocal line
        channel.confirm_delivery()
        while line:
            task = line.rstrip("\n")
            # This waits for the confirm. After an error, the line is resent on the next connection.
            channel.basic_publish("", QUEUE, task, pika.BasicProperties(delivery_mode=2), mandatory=True)
            print("sent", task, flush=True)
            line = sys.stdin.readline()

    with_failover(publish_lines)


def perform(task):
    """Your work goes here. A task can be delivered twice after a failure, so the work must be idempotent."""
    time.sleep(0.02)
    print("done", task, flush=True)


def consume(channel):
    channel.basic_qos(prefetch_count=10)
    for delivery, _properties, body in channel.consume(QUEUE):
        perform(body.decode())
        channel.basic_ack(delivery.delivery_tag)  # ack only after the work is done
    raise pika.exceptions.ConsumerCancelled()


if __name__ == "__main__":
    match sys.argv[1:]:
        case ["send"]:
            send()
        case ["work"]:
            with_failover(consume)
        case _:
            sys.exit(__doc__)
