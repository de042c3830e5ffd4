"""Varies one parameter of a load at a time, to find where throughput drops. Prints a table, and draws build/curves.svg.

The base load has one publisher of persistent messages of 1 KiB with 100 confirms in flight, and one consumer with a
prefetch of 100 that acks each message. One node has a classic queue, and three nodes have a quorum queue.
"""

import argparse
import collections
import contextlib
import dataclasses
import functools
import os
import statistics
import subprocess
import tempfile
import typing

from tests.bench.figures.brokers import PEER_VERSIONS, RabbitMQ, Warren, three_nodes
from tests.bench.figures.compare import print_row, show
from tests.bench.figures.scenarios import QUORUM
from tests.support.paths import ROOT
from tests.support.unhealthy_disk import UnhealthyDisks

KIB, MIB = 1 << 10, 1 << 20
CONFIRMS_IN_FLIGHT = 100
BASE_LOAD = f"--persistent --durable --body 1024 --confirms {CONFIRMS_IN_FLIGHT} --acks 1 --prefetch 100 --backlog 2000"
WARRENS = {"Warren, 1 shard": 1, "Warren, 4 shards": 4}
# Throughput is measured over at least this many messages.
MESSAGES_MIN = 12


@dataclasses.dataclass(frozen=True)
class Layout:
    name: str
    start: typing.Callable  # takes a function that starts a node, and returns the context of the first one
    arguments: str  # of warren-perf


@dataclasses.dataclass(frozen=True)
class Sweep:
    name: str
    parameter: str
    values: tuple
    arguments: typing.Callable  # of warren-perf for a value; they replace those of the base load
    label: typing.Callable = "{:,}".format
    delays_fsyncs: bool = False  # the values are milliseconds that are added to each fsync


def size_label(size):
    unit, name = next((unit, name) for unit, name in ((MIB, "MiB"), (KIB, "KiB"), (1, "B")) if size >= unit)
    return f"{size // unit} {name}"


def size_arguments(size):
    """Keeps the bytes in flight far from the memory alarm. Few of the largest messages would fit into a duration."""
    in_flight = max(2, min(100, 64 * MIB // size))
    count = f"--count {max(MESSAGES_MIN, 512 * MIB // size)} --warmup 0" if size >= 16 * MIB else ""
    return f"--body {size} --confirms {in_flight} --prefetch {in_flight} --backlog {2 * in_flight} {count}"


def fanout_arguments(queues):
    return f"--exchange fanout --queues {queues} --consumers {queues} --backlog {max(2000, 200 * queues)}"


LAYOUTS = [
    Layout("classic queue, 1 node", lambda start_node: start_node(), ""),
    Layout("quorum queue, 3 nodes", three_nodes, QUORUM),
]
SWEEPS = [
    Sweep("size", "message size", (16, KIB, 16 * KIB, 128 * KIB, MIB, 16 * MIB, 64 * MIB), size_arguments, size_label),
    Sweep("prefetch", "prefetch", (1, 10, 100, 1000), "--prefetch {}".format),
    Sweep("consumers", "consumers", (1, 10, 100, 1000), "--consumers {}".format),
    Sweep("fanout", "queues per publish", (1, 10, 100), fanout_arguments),
    Sweep("fsync", "added fsync latency", (0, 1, 3, 10), lambda _: "", "{} ms".format, delays_fsyncs=True),
]


@contextlib.contextmanager
def unhealthy_disks():
    """Brokers that start meanwhile can be given slow fsyncs. That costs them time, so the other sweeps go without it."""
    with tempfile.TemporaryDirectory() as directory:
        disks = UnhealthyDisks(directory)
        os.environ |= disks.environment
        try:
            yield disks
        finally:
            for name in disks.environment:
                del os.environ[name]


def measure_point(node, layout, sweep, value, disks, options):
    """Returns the deliveries per second."""
    for member in getattr(node, "members", [node]) if disks else ():
        disks.set(member.pid, value)
    os.sync()  # what the previous broker has written must not slow this one down
    duration = f"--duration {options.seconds} --warmup {options.seconds / 4}"
    return node.load(f"{BASE_LOAD} {duration} {layout.arguments} {sweep.arguments(value)}")["delivered_per_s"]


def measure(brokers, layout, sweeps, disks, options):
    """Yields each sweep and value with the median throughput of each broker. The brokers alternate at each value."""
    with contextlib.ExitStack() as running:
        nodes = {name: running.enter_context(layout.start(start)) for name, start in brokers.items()}
        for sweep in sweeps:
            for value in sweep.values:
                rates = collections.defaultdict(list)
                for _ in range(options.reps):
                    for name, node in nodes.items():
                        rates[name].append(measure_point(node, layout, sweep, value, disks, options))
                yield sweep, value, {name: statistics.median(figures) for name, figures in rates.items()}


def disk_limit(added_ms):
    """Returns the messages per second if each fsync took only the added time, and confirmed all messages in flight."""
    return CONFIRMS_IN_FLIGHT * 1000 / added_ms


def print_point(layout, sweep, value, rates):
    peers = [rate for name, rate in rates.items() if name not in WARRENS]
    ratios = [f"{rates[name] / max(peers):.2f}" for name in WARRENS] if peers else []
    limit = f" (disk limit: {show(disk_limit(value))})" if sweep.delays_fsyncs and value else ""
    print_row(layout.name, f"{sweep.parameter} {sweep.label(value)}{limit}", *map(show, rates.values()), *ratios)


def draw(curves, path):
    """`curves` maps a layout and a sweep to the throughputs of each broker."""
    import matplotlib.pyplot  # main() installs it

    matplotlib.rcParams |= {"svg.fonttype": "none", "svg.hashsalt": "", "font.size": 9}
    figure, rows = matplotlib.pyplot.subplots(len(SWEEPS), len(LAYOUTS), figsize=(10, 13), layout="constrained")
    for sweep, row in zip(SWEEPS, rows):
        for layout, plot in zip(LAYOUTS, row):
            for broker, rates in curves[layout, sweep].items():
                style = "o-" if broker in WARRENS else "s--"
                plot.plot([sweep.label(value) for value in sweep.values], rates, style, label=broker, markersize=4)
            if sweep.delays_fsyncs:
                delays = [value for value in sweep.values if value]
                plot.plot([*map(sweep.label, delays)], [*map(disk_limit, delays)], "k:", label="disk limit")
                plot.legend()
            plot.set(title=layout.name, xlabel=sweep.parameter, ylabel="deliveries per second", yscale="log")
            plot.grid(axis="y", which="both", alpha=0.3)
    rows[0][0].legend()
    figure.savefig(path, metadata={"Date": None, "Creator": None})


def arguments():
    parser = argparse.ArgumentParser(description=__doc__)
    names = [sweep.name for sweep in SWEEPS]
    parser.add_argument("--only", nargs="+", choices=names, default=names, help="with some sweeps, nothing is drawn")
    parser.add_argument("--no-peer", action="store_true", help="without RabbitMQ; nothing is drawn")
    parser.add_argument("--seconds", type=float, default=1, help="of each measurement (1)")
    parser.add_argument("--reps", type=int, default=1, help="repetitions (1)")
    return parser.parse_args()


def main():
    options = arguments()
    sweeps = [sweep for sweep in SWEEPS if sweep.name in options.only]
    draws = sweeps == SWEEPS and not options.no_peer
    if draws:
        # Without python3-munkres, Debian 12 chooses SciPy for the fonts, whose version of Boost conflicts with that of the build.
        subprocess.run([ROOT / "tools/install", "python3-matplotlib", "python3-munkres"], check=True)
    brokers = {name: functools.partial(Warren, shards=shards) for name, shards in WARRENS.items()}
    for version in () if options.no_peer else PEER_VERSIONS:
        subprocess.run([ROOT / "tests/differential/install.sh", version], check=True)
        brokers[f"RabbitMQ {version}"] = functools.partial(RabbitMQ, ("large_messages",), version=version)
    columns = [*brokers, *(() if options.no_peer else ("1 shard × faster RabbitMQ", "4 shards × faster RabbitMQ"))]
    print_row("setup", "parameter", *columns)
    print_row("---", "---", *["---:"] * len(columns))
    curves = collections.defaultdict(lambda: collections.defaultdict(list))
    for layout in LAYOUTS:
        for delays_fsyncs in sorted({sweep.delays_fsyncs for sweep in sweeps}):
            group = [sweep for sweep in sweeps if sweep.delays_fsyncs == delays_fsyncs]
            with unhealthy_disks() if delays_fsyncs else contextlib.nullcontext() as disks:
                for sweep, value, rates in measure(brokers, layout, group, disks, options):
                    print_point(layout, sweep, value, rates)
                    for broker, rate in rates.items():
                        curves[layout, sweep][broker].append(rate)
    if draws:
        draw(curves, ROOT / "build/curves.svg")


if __name__ == "__main__":
    main()
