"""Measures a work queue on one node: one worker with a prefetch of 1, and persistent messages of 1 KiB.

The worker drains an idle backlog, and then runs beside a publisher without and with confirms. Prints one JSON object
per load, with its median throughput and that as a share of the drain. Fails if a share is below its minimum.
"""

import argparse
import json
import statistics
import subprocess
import sys

from tests.support.cluster import Cluster, Node
from tests.support.paths import BUILD

WORKER = ("--acks", "1", "--prefetch", "1")
# The publisher's options, and the least share of the drain.
BESIDE_PUBLISHER: dict[str, tuple[tuple[str, ...], float]] = {
    "beside a publisher without confirms": (("--backlog", "500"), 0.75),
    "beside a publisher with confirms": (("--backlog", "500", "--confirms", "100"), 0.5),
}
DRAIN = "idle backlog"
# More than a worker consumes.
BACKLOG_PER_SECOND = 100_000


def run_load(node: Node, *options: str) -> float:
    """Returns the deliveries per second."""
    words = ["--host", node.address, "--port", str(node.port), "--durable", "--persistent", "--body", "1024", "--quiet"]
    output = subprocess.run([BUILD / "warren-perf", *words, *options], check=True, stdout=subprocess.PIPE).stdout
    return float(json.loads(output)["delivered_per_s"])


def measure(seconds: int) -> dict[str, float]:
    duration = ("--duration", str(seconds), "--warmup", "0")
    with Cluster() as cluster:
        (node,) = cluster.form("disc")
        run_load(node, "--consumers", "0", "--confirms", "1000", "--count", str(seconds * BACKLOG_PER_SECOND), "--keep")
        rates = {DRAIN: run_load(node, "--publishers", "0", "--no-declare", "--no-check", *WORKER, *duration)}
        for name, (publisher, _) in BESIDE_PUBLISHER.items():
            rates[name] = run_load(node, *publisher, *WORKER, *duration)
    return rates


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seconds", type=int, default=2, help="of each measurement")
    parser.add_argument("--runs", type=int, default=5)
    options = parser.parse_args()
    runs = [measure(options.seconds) for _ in range(options.runs)]
    failed = False
    for name in (DRAIN, *BESIDE_PUBLISHER):
        share = statistics.median(run[name] / run[DRAIN] for run in runs)
        failed |= name != DRAIN and share < BESIDE_PUBLISHER[name][1]
        rate = statistics.median(run[name] for run in runs)
        print(json.dumps({"load": name, "delivered_per_s": round(rate), "share_of_drain": round(share, 2)}))
    return int(failed)


if __name__ == "__main__":
    sys.exit(main())
