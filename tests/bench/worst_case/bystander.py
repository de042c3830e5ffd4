"""The other client: sends a request every other millisecond. For each line on its standard input it prints the
longest response time since the previous line, in milliseconds. Arguments: the port, and optionally the node's pid. With
the pid the time is the CPU time of the thread that serves this client, so other processes do not lengthen it."""

import contextlib
import os
import pathlib
import select
import sys
import time

from tests.bench.worst_case.client import Client, method

PAUSE = 0.002


def clock_of_serving_thread(pid, ask):
    """Returns a function that reads the CPU time, in seconds, of the thread that does most for ask()."""

    def clock_of(path):
        file = os.open(path, os.O_RDONLY)
        return lambda: int(os.pread(file, 99, 0).split()[0]) / 1e9

    clocks = [clock_of(path) for path in pathlib.Path(f"/proc/{pid}/task").glob("*/schedstat")]
    before = {clock: clock() for clock in clocks}
    for _ in range(1000):
        ask()
    return max(clocks, key=lambda clock: clock() - before[clock])


def main():
    # While this process waits for a processor, the node continues with other work.
    with contextlib.suppress(PermissionError):
        os.sched_setscheduler(0, os.SCHED_FIFO, os.sched_param(1))
    client = Client(int(sys.argv[1]))
    name = f"bystander{sys.argv[1]}"
    client.run(method("queue.declare", queue=name, durable=True))  # outlasts a freeze of the node
    request = method("queue.declare", queue=name, passive=True)

    def ask():
        client.socket.sendall(request)
        client.expect(50, 11)

    clock = clock_of_serving_thread(sys.argv[2], ask) if len(sys.argv) > 2 else time.monotonic
    longest = 0.0
    while True:
        began = clock()
        ask()
        longest = max(longest, clock() - began)
        if select.select([sys.stdin], [], [], PAUSE)[0]:
            if not sys.stdin.readline():
                return
            print(f"{longest * 1000:.1f}", flush=True)
            longest = 0.0


with contextlib.suppress(ConnectionError, ProcessLookupError):  # the node has ended
    main()
