"""Measures the cost of encryption between nodes for mirrored and quorum queues on three nodes."""

import argparse
import functools
import statistics

from tests.bench.figures.brokers import Warren, mirrored, three_nodes
from tests.bench.figures.deduplication import QUORUM, declare

LOAD = "--prefix q --no-declare --keep --persistent --confirms 100 --acks 1 --prefetch 100 --backlog 2000"
QUEUES = {"mirrored": (mirrored, {}), "quorum": (three_nodes, QUORUM)}


def measure(kind: str, body_bytes: int, features: tuple[str, ...], seconds: float) -> float:
    """Returns messages per second."""
    start, arguments = QUEUES[kind]
    with start(functools.partial(Warren, features)) as node:
        declare(node, arguments)
        return node.load(f"{LOAD} --body {body_bytes} --duration {seconds}")["delivered_per_s"]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--reps", type=int, default=3, help="alternating runs, of which the median is shown")
    parser.add_argument("--seconds", type=float, default=3, help="the length of a run")
    options = parser.parse_args()
    print("| queue | body, bytes | unencrypted, messages/s | encrypted, messages/s | ratio |")
    print("| --- | ---: | ---: | ---: | ---: |")
    for kind in QUEUES:
        for size in (1024, 65_536):
            runs = [
                [measure(kind, size, features, options.seconds) for features in (("unencrypted",), ())]
                for _ in range(options.reps)
            ]
            plain, encrypted = (statistics.median(side) for side in zip(*runs, strict=True))
            print(f"| {kind} | {size:,} | {plain:,.0f} | {encrypted:,.0f} | {encrypted / plain:.2f} |", flush=True)


if __name__ == "__main__":
    main()
