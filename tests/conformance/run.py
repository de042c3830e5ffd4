#!/usr/bin/python3
"""Runs the conformance tests against a broker that it starts, or against a running RabbitMQ."""

import argparse
import collections
import concurrent.futures
import pathlib
import sys
import traceback

from harness import broker, registry, report
from harness.context import Context

HERE = pathlib.Path(__file__).resolve().parent


def arguments():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--bin", default=str(HERE.parents[1] / "build/release/warren"), help="the broker to start")
    parser.add_argument("--shards", type=int, help="number of shards of the broker")
    parser.add_argument("--no-affinity", action="store_true", help="connections stay on their first shard")
    parser.add_argument("--without", metavar="INSTANCE", help="leave out the cases that need the settings of this instance")
    parser.add_argument("--reference", type=int, metavar="PORT", help="a running RabbitMQ to test instead")
    parser.add_argument(
        "--reference-instance", action="append", default=[], metavar="NAME=PORT",
        help="a running RabbitMQ with the settings of the instance NAME",
    )  # fmt: skip
    parser.add_argument(
        "--only", default="", metavar="PATTERN", help="run only cases whose line, name, file or sentence matches"
    )
    parser.add_argument("--jobs", type=int, default=24, help="number of concurrent cases; most of them only wait")
    parser.add_argument("--list", action="store_true", help="list the cases and exit")
    parser.add_argument("--report", type=pathlib.Path, metavar="PAGE", help="write the conformance page")
    return parser.parse_args()


def reference_ports(options):
    pairs = (pair.split("=") for pair in options.reference_instance)
    return {"plain": options.reference, **{name: int(port) for name, port in pairs}}


def run_case(case, brokers):
    """Returns the outcome of a case, and the reason if it did not pass."""
    try:
        instance = brokers.get(case.instance)
        if instance is None:
            return "skipped", f"no instance {case.instance}"
        context = Context(instance)
        try:
            case.function(context)
        finally:
            context.close()
        return "passed", ""
    except Exception as error:
        return "failed", explain(error)


def explain(error):
    """Returns the error and the line of the test that raised it."""
    frames = [frame for frame in traceback.extract_tb(error.__traceback__) if "/test_" in frame.filename]
    where = f" ({pathlib.Path(frames[-1].filename).name}:{frames[-1].lineno})" if frames else ""
    kind = "" if isinstance(error, AssertionError) else f"{type(error).__name__}: "
    return f"{kind}{error}{where}"


def run_all(cases, brokers, jobs):
    with concurrent.futures.ThreadPoolExecutor(jobs) as pool:
        futures = {pool.submit(run_case, case, brokers): case for case in cases}
        for future in concurrent.futures.as_completed(futures):
            yield futures[future], *future.result()


class Run:
    """The outcome of each case and the totals. Prints each failure."""

    def __init__(self):
        self.outcomes = {}
        self.total = collections.Counter()

    def record(self, case, outcome, why):
        self.outcomes[case] = outcome
        self.total[outcome] += 1
        if outcome == "failed":
            print(f"FAIL {case.where} {case.name} -- {why}", flush=True)

    def fail(self, what, why):
        self.total["failed"] += 1
        print(f"FAIL {what} -- {why}", flush=True)

    def close(self):
        print("{passed} passed, {failed} failed, {skipped} skipped".format_map(self.total))
        return 1 if self.total["failed"] else 0


def run_chosen(run, options, chosen):
    if options.reference:
        brokers = broker.running(reference_ports(options))
    else:
        brokers = broker.started(options.bin, options.shards, {"shard_affinity": "false"} if options.no_affinity else {})
    for case in chosen:
        if options.reference and case.target_only:
            run.record(case, "skipped", "")
    remaining = [case for case in chosen if case not in run.outcomes]
    try:
        for result in run_all(remaining, brokers, options.jobs):
            run.record(*result)
    finally:
        for name, error in brokers.stop():
            run.fail(f"broker {name}", error)


def main():
    options = arguments()
    all_cases = registry.load(HERE)
    chosen = [case for case in all_cases if case.matches(options.only) and case.instance != options.without]
    if options.list:
        for case in chosen:
            print(f"{case.where} {case.name} -- {case.sentence}")
        return 0
    run = Run()
    run_chosen(run, options, chosen)
    for number in report.missing(all_cases):
        run.fail(f"line {number}", "MISSING: neither tested nor pending")
    if options.report:
        report.write(options.report, all_cases, run.outcomes)
    return run.close()


if __name__ == "__main__":
    sys.exit(main())
