"""Measures how closely a queue keeps x-delivery-rate, with 30 consumers on three nodes.

Prints one JSON object per queue type and rate, and fails if a rate is more than 2% off.
"""

import argparse
import json
import selectors
import subprocess
import sys
import time

from tests.support.amqp.channel import Channel
from tests.support.cluster import Cluster, Node
from tests.support.mirrored import policy
from tests.support.paths import BUILD

CONSUMERS = 30
RATES = (10, 10_000)
TOLERANCE = 0.02
# In this time the queue uses up what it has saved.
WARM_UP_S = 2.0
DELIVER = b"\x00\x3c\x00\x3c"  # the class and method of basic.deliver
QUEUE_TYPES: dict[str, dict[str, object]] = {"mirrored": {}, "quorum": {"x-queue-type": "quorum"}}


def fill(node: Node, count: int) -> None:
    """Publishes to the queue `q.0`."""
    words = ["--host", node.address, "--port", node.port, "--prefix", "q", "--no-declare", "--keep", "--no-check", "--quiet"]
    words += ["--consumers", 0, "--confirms", 1000, "--body", 100, "--count", count, "--persistent"]
    subprocess.run([BUILD / "warren-perf", *map(str, words)], check=True, stdout=subprocess.DEVNULL)


def measure(channels: list[Channel], seconds: float) -> float:
    """Consumes with acks, and returns the deliveries per second. They are only counted, because decoding is slow."""
    selector = selectors.DefaultSelector()
    tails = dict.fromkeys(channels, b"")
    for channel in channels:
        channel.call("basic.qos", prefetch_count=100)
        channel.send("basic.consume", queue="q.0")
        selector.register(channel.connection.socket, selectors.EVENT_READ, channel)
    begins_at, received = time.monotonic() + WARM_UP_S, 0
    while time.monotonic() < begins_at + seconds:
        for key, _ in selector.select(0.01):
            data = tails[key.data] + key.data.connection.socket.recv(1 << 20)
            tails[key.data] = data[1 - len(DELIVER) :]
            if count := data.count(DELIVER):
                received += count if time.monotonic() >= begins_at else 0
                key.data.send("basic.ack", delivery_tag=0, multiple=True)
    return received / seconds


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seconds", type=float, default=20, help="of each measurement")
    seconds = parser.parse_args().seconds
    failed = False
    for kind, arguments in QUEUE_TYPES.items():
        for rate in RATES:
            with Cluster() as cluster:
                nodes = cluster.form("disc", "disc", "disc")
                policy(nodes[0], pattern="^q")
                nodes[0].declare(queue="q.0", durable=True, arguments=arguments | {"x-delivery-rate": rate})
                fill(nodes[0], int(rate * (seconds + WARM_UP_S + 3)))
                measured = measure([nodes[number % 3].channel() for number in range(CONSUMERS)], seconds)
            failed |= abs(measured / rate - 1) > TOLERANCE
            print(json.dumps({"queue": kind, "limit": rate, "measured": round(measured, 2)}), flush=True)
    return int(failed)


if __name__ == "__main__":
    sys.exit(main())
