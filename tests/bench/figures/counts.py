"""Counts system calls, wake-ups, allocations and instructions, which unlike times are stable. Fails above a limit.

Needs strace, valgrind, and the targets warren, warren-perf and tests/bench/bench-stages of build/release.
"""

import collections
import pathlib
import re
import signal
import subprocess
import sys

from tests.bench.figures.brokers import Warren
from tests.bench.figures.compare import print_row, show
from tests.support.paths import BUILD
from tests.support.waiting import wait_for

STAGES = BUILD / "tests/bench/bench-stages"
MESSAGES_PER_ROUND = 700_000  # of bench-stages
INSTRUCTIONS_MAX = 2510  # per message; 2% above the count of version 0.6.0
# The operation, the arguments of warren-perf, and the limits for system calls, fsyncs and wake-ups per operation.
OPERATIONS = [
    ("open and close a channel", "--churn channel", 8.5, 0.01, 2.1),
    ("open and close a connection", "--churn connection", 40, 0.05, 7.5),
    # These fsyncs, and the calls around them, run on a timer, so each operation's share is larger on a slow machine.
    ("declare and delete an exclusive queue", "--churn queue --exclusive", 12, 0.25, 2.2),
    ("confirm a persistent message", "--persistent --durable --confirms 1 --consumers 0", 7.5, 1.05, 3.5),
    ("deliver a 16-byte message", "--backlog 50000", 0.01, 0.001, 0.005),
]


def operations(node, arguments):
    result = node.load(f"{arguments} --workers 1 --warmup 0 --duration 2")
    return result.get("cycles") or result["published"]


def thread_values(node, name):
    return [
        int(re.search(rf"^{name}:\s*(\d+)", file.read_text(), re.M)[1])
        for file in pathlib.Path(f"/proc/{node.pid}/task").glob("*/status")
    ]


def wake_ups(node, arguments):
    before = sum(thread_values(node, "voluntary_ctxt_switches"))
    count = operations(node, arguments)
    return (sum(thread_values(node, "voluntary_ctxt_switches")) - before) / count


def system_calls(node, arguments):
    """Returns the calls per operation, by name and in "total"."""
    summary = node.directory / "calls"
    tracer = node.spawn("strace", "-f", "-c", "-U", "name,calls", "-o", summary, "-p", node.pid)
    wait_for(lambda: all(thread_values(node, "TracerPid")), what="strace is attached")
    count = operations(node, arguments)
    tracer.send_signal(signal.SIGINT)
    tracer.wait()
    return collections.Counter(
        {name: int(calls) / count for name, calls in re.findall(r"(\w+) +(\d+)", summary.read_text())}
    )


def instructions():
    command = ["valgrind", "--tool=cachegrind", "--cache-sim=no", "--cachegrind-out-file=/dev/null", STAGES, "1"]
    text = subprocess.run(command, capture_output=True, text=True, check=True).stderr
    return int(re.search(r"I +refs: +([\d,]+)", text)[1].replace(",", "")) / MESSAGES_PER_ROUND


def allocations():
    text = subprocess.run([STAGES], capture_output=True, text=True, check=False).stdout
    return max(map(int, re.findall(r"(\d+) heap allocations for", text)))


def counts():
    """Yields the operation, the name of the count, its value and its limit."""
    for name, arguments, *limits in OPERATIONS:
        with Warren(("sleeping",)) as node:
            woken = wake_ups(node, arguments)
            calls = system_calls(node, arguments)
        # The number of futex calls depends on how threads meet under strace. The wake-ups cover them.
        values = {
            "system calls": calls["total"] - calls["futex"],
            "fsyncs": calls["fdatasync"] + calls["fsync"],
            "wake-ups": woken,
        }
        yield from ((name, *count, limit) for count, limit in zip(values.items(), limits))
    yield "deliver a 16-byte message, without sockets", "instructions", instructions(), INSTRUCTIONS_MAX
    yield "deliver a 16-byte message, without sockets", "heap allocations", allocations(), 0


def main():
    print_row("operation", "counter", "per operation", "limit")
    print_row("---", "---", "---:", "---:")
    failed = False
    for operation, name, value, limit in counts():
        print_row(operation, name, show(value), show(limit) + (" EXCEEDED" if value > limit else ""))
        failed |= value > limit
    return int(failed)


if __name__ == "__main__":
    sys.exit(main())
