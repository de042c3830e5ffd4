"""Runs tools/test --all and the soak test, which takes two hours, and writes build/reliability.txt.

The report shows the result of each promise in docs/reference/reliability.md, which names the tests.
"""

import argparse
import dataclasses
import datetime
import pathlib
import re
import subprocess
import sys

from tests.runner.schedule import COUNTS, EXIT_CODE, Result
from tests.runner.steps import PYTEST
from tests.support.paths import ROOT

PAGE = ROOT / "docs/reference/reliability.md"
REPORT = ROOT / "build/reliability.txt"
ROW = re.compile(r"^\| ([^|\n]*) \|[^|\n]*\| (`[^|\n]*) \|$", re.MULTILINE)  # promise, conditions, tests
LINK = re.compile(r"\[([^]]*)\]\([^)]*\)")
TEST = re.compile(r"`([\w-]+)(?:: ([^`]+))?`")  # a step, and the beginning of some of its files or tests
LEVEL = re.compile(r"^(PASS|FAIL) \S*::test_use_levels_off\[(\w+)-(\w+)\] -- (.*?)(?: -- .*)?$", re.MULTILINE)
SUMMARY = re.compile(r"^(?:PASS|FAIL) \S*::test_no_message_is_lost_in_total -- (With .*?)(?: -- .*)?$", re.MULTILINE)


def result_in(log, prefix):
    """Counts the tests in a log whose names begin with `prefix`.

    An aborted step counts as a failure: its log lacks the totals, or no failed test explains its exit code.
    """
    counts, codes = COUNTS.findall(log), EXIT_CODE.findall(log)
    total = Result(*map(int, counts[-1])) if counts else Result()
    was_aborted = not counts or (codes and codes[-1] != "0" and not total.failed)
    if prefix:
        outcomes = re.findall(rf"^(PASS|FAIL|SKIP) (?:\S*(?:/|::))?{re.escape(prefix)}", log, re.MULTILINE)
        total = Result(*map(outcomes.count, ("PASS", "FAIL", "SKIP")))
    if was_aborted or total == Result():
        total.failed += 1
    return total


def verdict(tests, logs):
    """Returns the text of a result, which is bold unless all tests have run and passed."""
    results = [dataclasses.astuple(result_in(logs[step], prefix)) for step, prefix in tests if step in logs]
    passed, failed, skipped = map(sum, zip((0, 0, 0), *results))
    missing = sorted({step for step, _ in tests} - logs.keys())
    if not results:
        return "**not run**"
    flaws = (
        [f"{failed} failed"] * bool(failed)
        + [f"{skipped} skipped"] * bool(skipped)
        + [f"{step} not run" for step in missing]
    )
    return ", ".join([f"{passed:,} passed", *(f"**{flaw}**" for flaw in flaws)])


def soak_text(log):
    summary = SUMMARY.search(log)
    if not summary:
        return "There is no log of a complete soak."
    lines = [summary[1]]
    if levels := LEVEL.findall(log):
        lines += ["", "| node | measure | first, second and last third | levels off |", "| --- | --- | --- | --- |"]
        lines += [
            f"| {node} | {measure} | {values} | {'yes' if outcome == 'PASS' else '**no**'} |"
            for outcome, node, measure, values in levels
        ]
    return "\n".join(lines)


def dates_text(paths):
    days = sorted({datetime.date.fromtimestamp(path.stat().st_mtime).isoformat() for path in paths})
    return f"The results are from logs of {' and '.join(days)}." if days else "There are no logs."


def promises_in(page):
    """Returns the text of each promise, with the steps and prefixes of its tests."""
    return [(LINK.sub(r"\1", promise), TEST.findall(tests)) for promise, tests in ROW.findall(page)]


def report_of(promises, paths):
    """Returns the report, and a line for each promise that has not passed. `paths` maps steps to their log files."""
    named = {step for _, tests in promises for step, _ in tests}
    paths = {step: path for step, path in paths.items() if step in named}
    logs = {step: path.read_text(errors="replace") for step, path in paths.items()}
    results = [(promise, verdict(tests, logs)) for promise, tests in promises]
    table = ["| promise | result |", "| --- | --- |", *(f"| {promise} | {result} |" for promise, result in results)]
    parts = ["# Reliability report", dates_text(paths.values()), "\n".join(table), "## Soak test", soak_text(logs.get("soak", ""))]
    return "\n\n".join(parts) + "\n", [f"FAIL {promise} -- {result}" for promise, result in results if "**" in result]


def run_all():
    """Returns the directory of the logs. A failure is a result, so it stops nothing."""
    logs = ROOT / "build/test-logs"
    subprocess.run([ROOT / "tools/test", "--all"], check=False)
    print(f"The soak takes an hour; its output is in {logs}/soak.log", flush=True)
    with open(logs / "soak.log", "wb") as log:
        subprocess.run(
            f"{PYTEST} -s tests/scenarios/soak/test_soak.py", shell=True, cwd=ROOT, stdout=log, stderr=log, check=False
        )
    return logs


def main():
    parser = argparse.ArgumentParser(prog="tools/reliability", description=__doc__)
    parser.add_argument(
        "--logs", type=pathlib.Path, metavar="DIRECTORY", help="run nothing, and read these logs, such as build/test-logs"
    )
    parser.add_argument(
        "--soak", type=pathlib.Path, metavar="LOG", help="with --logs: the output of the soak (DIRECTORY/soak.log)"
    )
    options = parser.parse_args()
    if options.soak and not (options.logs and options.soak.is_file()):
        parser.error("--soak needs --logs, and a file that exists")
    if options.logs and not options.logs.is_dir():
        parser.error(f"{options.logs} is not a directory")
    paths = {path.stem: path for path in (options.logs or run_all()).glob("*.log")} | (
        {"soak": options.soak} if options.soak else {}
    )
    promises = promises_in(PAGE.read_text())
    report, failures = report_of(promises, paths)
    REPORT.parent.mkdir(exist_ok=True)
    REPORT.write_text(report)
    passed = len(promises) - len(failures)
    print(*failures, f"{passed} of {len(promises)} promises have passed all their tests; see {REPORT}", sep="\n")
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
