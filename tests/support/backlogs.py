"""Fills queues with many messages or dead letters."""

from tests.support.amqp.fast import Client
from tests.support.clients import confirming
from tests.support.mirrored import numbered
from tests.support.waiting import wait_for

PAGED = "queue_hot_memory.absolute = 64KiB\n"


def backlog(node, queue, count, body_bytes=16):
    """Publishes persistent messages whose body and header `id` begin with their number, in seven digits."""
    client = Client(node)
    channel = client.channel(1)
    frames = client.content(
        1, "", queue, b"NUMBER.".ljust(body_bytes), {"delivery_mode": 2, "headers": {"tenant": "acme", "id": "NUMBER."}}
    )
    client.socket.settimeout(60)
    for first in range(0, count, 1000):
        client.socket.sendall(
            b"".join(frames.replace(b"NUMBER.", b"%07d" % number) for number in range(first, min(first + 1000, count)))
        )
    wait_for(lambda: channel.ready(queue) >= count, 60, "the backlog")
    client.close()


def depth(node, queue):
    return dict(node.queues(columns=("name", "messages")))[queue]


def dead_letters(node, count, origin="orders", dead="dead"):
    """Lets numbered messages expire in their origin, whose later messages do not."""
    node.declare(queue=dead, durable=True)
    node.declare(
        queue=origin, durable=True, arguments={"x-dead-letter-exchange": "", "x-dead-letter-routing-key": dead}
    )
    channel = confirming(node.channel())
    channel.bind(origin, "amq.topic", "order.#")
    for body in numbered(count):
        channel.publish("order.new", body, "amq.topic", delivery_mode=2, expiration="0")
    channel.outcomes(count)
    wait_for(lambda: (depth(node, dead), depth(node, origin)) == (count, 0), what="the dead letters")
