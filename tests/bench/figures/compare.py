"""Measures brokers in alternating runs. Prints medians, half the range of the repetitions, and how much better this build is."""

import argparse
import collections
import contextlib
import functools
import itertools
import pathlib
import re
import statistics
import subprocess
import sys
import time

from tests.bench.figures.brokers import PEER_VERSIONS, RabbitMQ, Warren, has_mirrors
from tests.bench.figures.scenarios import SCENARIOS, machine_limit
from tests.support.paths import ROOT

SMALL_IS_GOOD = {"ns", "µs", "ms", "s", "KiB", "MB", "GiB"}
# A measurement that takes this much longer than planned is not repeated.
OVERRUN_MAX_S = 12
NOT_MEASURED = "–"
WITHOUT_MIRRORS = {f"RabbitMQ {version}" for version in PEER_VERSIONS if not has_mirrors(version)}
LIMITS = {
    "log": "baseline: appending to a log with one fsync per 1,000 messages",
    "logs": "baseline: three logs on one disk, each with one fsync per 1,000 messages",
    "accept": "baseline: a polling server that only accepts connections and echoes four requests",
    "relay": "baseline: relaying data between two sockets",
    "echo": "baseline: a server that only echoes each request",
}


def show(value):
    return f"{value:,.0f}" if abs(value) >= 100 else f"{value:.3g}"


def with_spread(figures):
    if not figures:
        return NOT_MEASURED
    median = statistics.median(figures)
    if len(figures) == 1:
        return f"{show(median)} (one run)"
    return f"{show(median)} ±{50 * (max(figures) - min(figures)) / (median or 1):.0f} %"


def print_row(*cells):
    print("| " + " | ".join(cells) + " |", flush=True)


def advantage(own, other, unit):
    """The median of the ratios of consecutive measurements, because the speed of a shared machine drifts."""
    return statistics.median(
        theirs / ours if unit in SMALL_IS_GOOD else ours / theirs for ours, theirs in zip(own, other)
    )


def report(scenario, names, figures):
    own, *others = (figures[name] for name in names)
    ratios = (show(advantage(own, other, scenario.unit)) if other else NOT_MEASURED for other in others)
    cells = [*(with_spread(figures[name]) for name in names), *ratios]
    print_row(scenario.meaning, scenario.unit, *cells)
    if scenario.limit:
        share = f"Warren reaches {100 * advantage(own, figures['limit'], scenario.unit):.0f} %"
        print_row(f"*{LIMITS[scenario.limit]}; {share}*", "/s", with_spread(figures["limit"]), *[""] * (len(cells) - 1))


def compare(scenario, nodes, options):
    """`nodes` maps the name of each broker to a function that returns the context of its node."""
    figures = collections.defaultdict(list)
    slow = set()
    for repetition in range(options.reps):
        # A broker that always ran behind the same one would inherit its dirty pages.
        for name in list(nodes)[:: -1 if repetition % 2 else 1]:
            if name in slow or (scenario.needs_mirrors and name in WITHOUT_MIRRORS):
                continue
            with nodes[name]() as node:
                deadline = time.monotonic() + options.seconds + OVERRUN_MAX_S
                figures[name].append(scenario.measure(node, options.seconds))
                if repetition == 0 and time.monotonic() > deadline:
                    slow.add(name)
        if scenario.limit:
            figures["limit"].append(machine_limit(scenario.limit, options.seconds))
    report(scenario, list(nodes), figures)


def arguments():
    parser = argparse.ArgumentParser(prog="run.sh", description=__doc__)
    parser.add_argument(
        "--only", default=".*", metavar="PATTERN", help="matches some of " + " ".join(s.name for s in SCENARIOS)
    )
    parser.add_argument(
        "--previous", type=pathlib.Path, metavar="DIRECTORY", help="with warren and warrenctl of another build"
    )
    parser.add_argument("--no-peer", action="store_true", help="without RabbitMQ")
    parser.add_argument("--shards", type=int, default=1, help="of Warren (1)")
    parser.add_argument(
        "--no-affinity", action="store_true", help="connections of this build stay on their first shard"
    )
    parser.add_argument("--reps", type=int, default=5, help="repetitions (5)")
    parser.add_argument("--seconds", type=float, default=2, help="of each measurement (2)")
    parser.add_argument("--no-build", action="store_true", help="use the binaries as they are")
    return parser.parse_args()


def main():
    options = arguments()
    if not options.no_build:
        targets = "warren", "warrenctl", "warren-perf", "tests/bench/bench-limits"
        subprocess.run([ROOT / "tools/build", "release", *targets], check=True)
    brokers = {"Warren": functools.partial(Warren, shards=options.shards, has_affinity=not options.no_affinity)}
    if options.previous:
        brokers["previous"] = functools.partial(Warren, shards=options.shards, programs=options.previous.resolve())
    for version in () if options.no_peer else PEER_VERSIONS:
        subprocess.run([ROOT / "tests/differential/install.sh", version], check=True)
        brokers[f"RabbitMQ {version}"] = functools.partial(RabbitMQ, version=version)
    columns = [*brokers, *(f"× {name}" for name in list(brokers)[1:])]
    print_row("benchmark", "unit", *columns)
    print_row("---", "---", *["---:"] * len(columns))
    wanted = (one for one in SCENARIOS if re.fullmatch(options.only, one.name))
    for (setup, is_fresh), group in itertools.groupby(wanted, lambda one: (one.setup, one.is_fresh)):
        with contextlib.ExitStack() as running:
            nodes = {name: functools.partial(setup, start) for name, start in brokers.items()}
            if not is_fresh:
                nodes = {
                    name: functools.partial(contextlib.nullcontext, running.enter_context(new()))
                    for name, new in nodes.items()
                }
            for scenario in group:
                compare(scenario, nodes, options)


if __name__ == "__main__":
    try:
        main()
    except (RuntimeError, subprocess.SubprocessError) as error:
        sys.exit(f"run.sh: {error}")
