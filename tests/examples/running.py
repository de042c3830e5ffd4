"""Starts an example as a process, and collects the lines that it prints."""

import os
import subprocess
import threading

from tests.support.paths import ROOT
from tests.support.waiting import wait_for

EXAMPLES = ROOT / "examples"
SLOW = 60  # seconds; for the start of a runtime on a busy machine


def urls_of(*nodes):
    return ",".join(f"amqp://localhost:{node.port}" for node in nodes)


class Example:
    """A running example. It ends with the cluster, and pytest shows its errors after a failure."""

    def __init__(self, cluster, directory, command, **variables):
        self.lines = []
        environment = {"PATH": os.environ["PATH"], "HOME": str(cluster.directory), **variables}  # without proxies
        self.process = subprocess.Popen(
            command, cwd=directory, env=environment, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True
        )
        self.reader = threading.Thread(target=self.read, daemon=True)
        self.reader.start()
        cluster.cleanup.callback(self.kill)

    def read(self):
        for line in self.process.stdout:
            self.lines.append(line.rstrip("\n"))

    def type(self, lines):
        print(*lines, sep="\n", file=self.process.stdin, flush=True)

    def await_lines(self, count):
        wait_for(lambda: len(self.lines) >= count, SLOW, f"{self.process.args} prints {count} lines")
        return self.lines

    def await_line(self, line):
        wait_for(lambda: line in self.lines, SLOW, f"{self.process.args} prints {line!r}")

    def finish(self, exit_code=0):
        """Ends the input, waits for the end of the program, and returns all its lines."""
        self.process.stdin.close()
        assert self.process.wait(SLOW) == exit_code
        self.reader.join()
        return self.lines

    def kill(self):
        self.process.kill()
        self.process.wait()
        self.reader.join()


def await_queues(node, column, expected):
    """Waits until the node lists exactly these queues, with these values in the column."""
    wait_for(lambda: dict(node.queues(columns=("name", column))) == expected, SLOW, f"{column} are {expected}")
