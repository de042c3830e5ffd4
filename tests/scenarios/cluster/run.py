#!/usr/bin/python3
"""Runs the scenarios of clusters; the last line is 'N passed, N failed, N skipped'.

The runners of the other folders use the same `main`.
"""

import argparse
import ast
import collections
import importlib
import os
import pathlib
import re
import resource
import signal
import sys
import time
import traceback

import nodes

FOLDERS = (nodes.HERE, nodes.HERE / "cut")
OUTCOMES = ("PASS", "FAIL", "SKIP")  # by exit code
SCENARIOS = nodes.HERE.parent
sys.path.append(str(FOLDERS[1]))


def scenarios(folders):
    """Yields the functions with the only parameter `cluster` in these folders, sorted by file and line."""
    for path in sorted(path for folder in folders for path in folder.glob("*.py")):
        for statement in ast.parse(path.read_text()).body:
            if isinstance(statement, ast.FunctionDef) and [a.arg for a in statement.args.args] == ["cluster"]:
                yield getattr(importlib.import_module(path.stem), statement.name)


def run(scenario):
    """Returns PASS, FAIL or SKIP, and the reason."""
    cluster = nodes.Cluster()
    try:
        with cluster:
            scenario(cluster)
        return "PASS", ""
    except nodes.Unsupported as reason:
        return "SKIP", f" -- {reason}"
    except Exception as error:  # a failed scenario must not stop the other ones
        frames = [frame for frame in traceback.extract_tb(error.__traceback__) if frame.filename != __file__]
        mine = [frame for frame in frames if pathlib.Path(frame.filename).is_relative_to(SCENARIOS)] or frames
        where = f"{pathlib.Path(mine[0].filename).name}:{mine[0].lineno}"
        return "FAIL", f" -- {type(error).__name__}: {error} ({where}, logs in {cluster.folder})"


def start(scenario):
    """Runs the scenario in a process of its own, so that it shares no interpreter lock with others. Returns the process id."""
    if pid := os.fork():
        return pid
    try:
        # The handler leaves `with cluster`, which kills the nodes.
        signal.signal(signal.SIGTERM, signal.default_int_handler)
        began = time.monotonic()
        outcome, why = run(scenario)
        own, children = (resource.getrusage(whose) for whose in (resource.RUSAGE_SELF, resource.RUSAGE_CHILDREN))
        cpu = own.ru_utime + own.ru_stime + children.ru_utime + children.ru_stime
        print(f"{outcome} {name_of(scenario)} ({time.monotonic() - began:.1f} s, CPU {cpu:.1f} s){why}", flush=True)
        os._exit(OUTCOMES.index(outcome))
    finally:
        os._exit(len(OUTCOMES))


def name_of(scenario):
    return f"{scenario.__module__}.{scenario.__name__}"


def run_all(chosen, jobs):
    """Yields the outcomes."""
    waiting, running = collections.deque(chosen), {}
    try:
        while waiting or running:
            while waiting and len(running) < jobs:
                running[start(waiting[0])] = waiting[0]
                waiting.popleft()
            pid, status = os.wait()
            scenario, code = running.pop(pid), os.waitstatus_to_exitcode(status)
            if code not in range(len(OUTCOMES)):
                print(f"FAIL {name_of(scenario)} -- its process ended with {code}", flush=True)
            yield OUTCOMES[code] if code in range(len(OUTCOMES)) else "FAIL"
    finally:
        for pid in running:
            os.kill(pid, signal.SIGTERM)


def arguments(about):
    options = argparse.ArgumentParser(description=about)
    options.add_argument("--bin", type=lambda path: pathlib.Path(path).resolve(), default=nodes.programs, help="directory of warren and warrenctl")
    options.add_argument("--only", default="", metavar="PATTERN", help="run only the scenarios whose file or name matches")
    options.add_argument("--jobs", type=int, default=6, help="scenarios at a time; most of them only wait")
    options.add_argument("--list", action="store_true", help="list the scenarios and exit")
    return options.parse_args()


def main(folders=FOLDERS, about=__doc__):
    options = arguments(about)
    nodes.programs = options.bin
    chosen = [one for one in scenarios(folders) if re.search(options.only, f"{one.__module__} {one.__name__}")]
    if options.list:
        for one in chosen:
            print(f"{one.__module__:12} {one.__name__:48} {one.__doc__}")
        return 0
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    count = collections.Counter(run_all(chosen, options.jobs))
    print("{PASS} passed, {FAIL} failed, {SKIP} skipped".format_map(count))
    return 1 if count["FAIL"] else 0


if __name__ == "__main__":
    sys.exit(main())
