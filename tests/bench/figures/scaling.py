"""Measures how time, memory and fairness change with the number of objects. Each point has a new node."""

import argparse
import functools
import re
import resource

from tests.bench.figures.brokers import Warren
from tests.bench.figures.compare import print_row, show

BRIEFLY = "--warmup 0.5 --duration 1"
# A node keeps some descriptors for its files.
CONNECTIONS_MAX = min(20_000, resource.getrlimit(resource.RLIMIT_NOFILE)[1] * 9 // 10)


def queues(node, count):
    result = node.load(f"--declare-queues {count} --duration 0.1")
    filled = node.load(f"--queues {count} --consumers 0 --confirms 10000 --count 300000")
    times = {
        "time per declare, µs": 1e6 / result["declares_per_s"],
        "time per delete, µs": 1e6 / result["deletes_per_s"],
    }
    return {
        **times,
        "memory per object, KiB": result["resident_kb_each"],
        "time per publish, cycling through the queues, µs": 1e6 / filled["confirmed_per_s"],
    }


def connections(node, count):
    result = node.load(f"--idle-connections {count} --duration 0.1")
    return {
        "time per connection, µs": 1e6 / result["connects_per_s"],
        "memory per object, KiB": result["resident_kb_each"],
    }


def bindings(node, count):
    before = node.resident_mb()
    result = node.load(
        f"--exchange topic --bindings {count} --queues 10 --consumers 10 --backlog 5000 --keep {BRIEFLY}"
    )
    times = {
        "time per binding, µs": 1e6 * result["declare_s"] / count,
        "time per message, cycling through the routing keys, µs": 1e6 / result["delivered_per_s"],
    }
    return {**times, "resident memory, MB": node.resident_mb() - before}


def clients(role, arguments, node, count):
    result = node.load(f"--{role}s {count} {arguments} {BRIEFLY}")
    share = {"fairness": result[f"least_{role}_share"]}
    return {
        "time per message, µs": 1e6 / result["delivered_per_s"],
        "resident memory, MB": result["broker_resident_mb"],
        **share,
    }


def backlog(node, count):
    messages = f"--durable --persistent --body 128 --count {count}"
    filled = node.load(f"{messages} --consumers 0 --confirms 20000 --keep")
    drained = node.load(f"{messages} --publishers 0 --no-declare --acks 100 --prefetch 1000")
    times = {
        "time per publish, µs": 1e6 / filled["confirmed_per_s"],
        "time per delivery, µs": 1e6 / drained["delivered_per_s"],
    }
    return {**times, "resident memory, MB": filled["broker_resident_mb"]}


CURVES = {
    "queues": (queues, (100, 1000, 10_000, 100_000)),
    "connections": (connections, (10, 1000, 5000, CONNECTIONS_MAX)),
    "bindings": (bindings, (1000, 10_000, 100_000, 1_000_000)),
    "publishers": (functools.partial(clients, "publisher", "--confirms 100"), (1, 10, 100, 1000)),
    "consumers": (
        functools.partial(clients, "consumer", "--acks 50 --prefetch 100 --backlog 50000"),
        (1, 10, 100, 1000),
    ),
    "backlog": (backlog, (10_000, 100_000, 1_000_000, 10_000_000)),
}


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--only", default=".*", metavar="PATTERN", help="matches some of " + " ".join(CURVES))
    options = parser.parse_args()
    print_row(*[""] * 5)
    print_row("---", *["---:"] * 4)
    for name, (measure, counts) in CURVES.items():
        if not re.fullmatch(options.only, name):
            continue
        points = []
        for count in counts:
            with Warren() as node:
                points.append(measure(node, count))
        print_row(f"**{name}**", *(f"**{count:,}**" for count in counts))
        for figure in points[0]:
            print_row(figure, *(show(point[figure]) for point in points))


if __name__ == "__main__":
    main()
