"""Runs steps at the same time, as far as their prerequisites and the machine allow, and adds up their results."""

import dataclasses
import os
import re
import signal
import subprocess
import time

COUNTS = re.compile(r"^(\d+) passed, (\d+) failed, (\d+) skipped$", re.MULTILINE)
EXIT_CODE = re.compile(r"^exit code (-?\d+)$", re.MULTILINE)  # the last line of a log


@dataclasses.dataclass
class Step:
    """A command. Its output may end with 'N passed, N failed, N skipped'."""

    name: str
    command: str  # for bash
    lane: str  # limits which steps run together
    needs: tuple = ()  # names of steps that must have succeeded
    limit_s: int = 900
    tests: int = 0  # what a success counts as if the output has no counts; 0 for builds and checks of the sources
    avoids: tuple = ()  # lanes whose steps never run at the same time as this one


@dataclasses.dataclass
class Lane:
    width: int  # steps at a time
    niceness: int  # steps that compute give way to those that wait for timers


@dataclasses.dataclass
class Result:
    passed: int = 0
    failed: int = 0
    skipped: int = 0


def result_of(step, code, output, allows_skips):
    """A step that fails has at least one failed test, whatever it has printed."""
    found = COUNTS.findall(output)
    result = Result(*map(int, found[-1])) if found else Result(passed=step.tests if code == 0 else 0)
    if not allows_skips:
        result = Result(result.passed, result.failed + result.skipped, 0)
    if code != 0:
        result.failed = max(result.failed, 1)
    return result


def with_prerequisites(steps, wanted):
    """Returns the steps with these names and all that they need, in their order."""
    by_name = {step.name: step for step in steps}
    names, unvisited = set(), list(wanted)
    while unvisited:
        if (name := unvisited.pop()) not in names:
            names.add(name)
            unvisited += by_name[name].needs
    return [step for step in steps if step.name in names]


class Schedule:
    """Starts the earliest steps of the list first. Requires: the list has the prerequisites of all its steps."""

    def __init__(self, steps, lanes, logs, allows_skips):
        self.waiting, self.lanes, self.logs, self.allows_skips = list(steps), lanes, logs, allows_skips
        self.running = {}  # by process id: step, process, start
        self.results = {}  # by name
        self.began = time.monotonic()

    def run(self):
        """Returns the sum of all results."""
        self.logs.mkdir(parents=True, exist_ok=True)
        for step in self.waiting:  # a step that does not run must not keep the log of an earlier success
            (self.logs / f"{step.name}.log").unlink(missing_ok=True)
        print(f"{'step':22} passed failed skipped  seconds    CPU  ended at", flush=True)
        try:
            while self.waiting or self.running:
                self.start_ready()
                if self.running:
                    self.finish(*os.wait4(-1, 0))
        finally:
            for pid in self.running:
                os.killpg(pid, signal.SIGTERM)
        return Result(*map(sum, zip(*map(dataclasses.astuple, self.results.values()))))

    def start_ready(self):
        for step in list(self.waiting):
            if not all(name in self.results for name in step.needs):
                continue
            if broken := [name for name in step.needs if self.results[name].failed]:
                self.waiting.remove(step)
                self.results[step.name] = Result(failed=1)
                print(f"FAIL {step.name} -- not run, because {broken[0]} failed", flush=True)
            elif self.has_room_for(step):
                self.waiting.remove(step)
                self.start(step)

    def has_room_for(self, step):
        others = [other for other, *_ in self.running.values()]
        if any(other.lane in step.avoids or step.lane in other.avoids for other in others):
            return False
        return sum(other.lane == step.lane for other in others) < self.lanes[step.lane].width

    def start(self, step):
        limits = ["nice", "-n", str(self.lanes[step.lane].niceness), "timeout", "--kill-after=10", str(step.limit_s)]
        with open(self.logs / f"{step.name}.log", "wb") as log:
            process = subprocess.Popen(
                [*limits, "bash", "-o", "pipefail", "-c", step.command],
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                process_group=0,
            )
        self.running[process.pid] = step, process, time.monotonic()

    def finish(self, pid, status, usage):
        if pid not in self.running:
            return
        step, process, start = self.running.pop(pid)
        process.returncode = code = os.waitstatus_to_exitcode(status)
        log = self.logs / f"{step.name}.log"
        output = log.read_text(errors="replace")
        with open(log, "a") as file:
            print(f"\nexit code {code}", file=file)
        result = self.results[step.name] = result_of(step, code, output, self.allows_skips)
        now = time.monotonic()
        counts = [
            f"{count:6}" if any(dataclasses.astuple(result)) else " " * 6 for count in dataclasses.astuple(result)
        ]
        times = f"{now - start:9.0f} {usage.ru_utime + usage.ru_stime:6.0f} {now - self.began:9.0f}"
        print(f"{step.name:22} {' '.join(counts)} {times}", flush=True)
        lines = output.splitlines()
        reasons = [line for line in lines if line.startswith(("FAIL", "SKIP"))][:40]
        if result.failed:
            why = f"not finished after {step.limit_s} s" if code == 124 else f"exit code {code}"
            reasons = [f"---- {step.name} failed ({why}); its output is in {log}", *(reasons or lines[-40:])]
        for line in reasons:
            print(line[:2000], flush=True)
