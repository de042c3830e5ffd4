"""Measures what the clients of a quorum queue notice of one member with a slow disk, and how the shards of one node
share such a disk. Clients are at the owner, and publish persistent messages of 1 KiB.
"""

import argparse
import os
import statistics
import subprocess
import tempfile

from tests.bench.figures.brokers import RabbitMQ, Warren, three_nodes
from tests.bench.figures.scenarios import QUORUM, SAFE
from tests.support.paths import ROOT
from tests.support.unhealthy_disk import UnhealthyDisks

SLOW_MS = 20
CLOUD_DISK_MS = 2


def member_row(name, start_node, disks, options):
    duration = f"--duration {options.seconds} --warmup 0.5 {SAFE} {QUORUM}"
    with three_nodes(start_node) as owner:

        def measure(delay_ms, arguments):
            disks.set(owner.members[-1].pid, delay_ms)
            return owner.load(f"{duration} {arguments}")

        # First, because the gigabytes of the other measurements keep the disk of all three nodes busy for a while.
        p99_us = measure(SLOW_MS, "--confirms 10000 --rate 1000")["latency_us"]["p99"]
        rates = [
            [measure(delay_ms, "--confirms 100")["confirmed_per_s"] for delay_ms in (0, SLOW_MS)]
            for _ in range(options.reps)
        ]
    healthy, slow = (statistics.median(column) for column in zip(*rates))
    print(f"| {name} | {healthy:,.0f} | {slow:,.0f} | {p99_us / 1000:.1f} |", flush=True)


def rate_with(shards, disks, options):
    with Warren(shards=shards) as node:
        disks.set(node.pid, CLOUD_DISK_MS)
        clients = "--queues 16 --publishers 16 --consumers 16 --confirms 1"
        return node.load(f"--duration {options.seconds} {SAFE} {clients}")["confirmed_per_s"]


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seconds", type=float, default=2)
    parser.add_argument("--reps", type=int, default=3)
    parser.add_argument("--no-peer", action="store_true", help="without RabbitMQ")
    options = parser.parse_args()
    if not options.no_peer:
        subprocess.run([ROOT / "tests/differential/install.sh"], check=True)
    with tempfile.TemporaryDirectory() as directory:
        disks = UnhealthyDisks(directory)
        os.environ |= disks.environment
        print(
            f"| broker | confirmed/s, all healthy | confirmed/s, {SLOW_MS} ms added to one member's fsyncs | p99 latency at 1,000 messages/s, ms |"
        )
        print("| --- | ---: | ---: | ---: |")
        member_row("Warren", Warren, disks, options)
        if not options.no_peer:
            member_row("RabbitMQ 3.13.7", RabbitMQ, disks, options)
        ratio = rate_with(8, disks, options) / rate_with(1, disks, options)
        print(f"With {CLOUD_DISK_MS} ms fsyncs, 8 shards reach {ratio:.2f} times the throughput of one.")


if __name__ == "__main__":
    main()
