#!/usr/bin/python3
"""Runs real clients in many languages against a broker that it starts, or against a running RabbitMQ."""

import argparse
import collections
import dataclasses
import os
import pathlib
import re
import signal
import subprocess
import sys

HERE = pathlib.Path(__file__).resolve().parent
sys.path.append(str(HERE.parent / "conformance"))

from harness.broker import Running, Warren, free_port

PYTHON = "/usr/bin/python3"
BASE = pathlib.Path(os.environ.get("XDG_CACHE_HOME", pathlib.Path.home() / ".cache"))
CACHE = pathlib.Path(os.environ.get("WARREN_TEST_CACHE", BASE / "warren-tests"))
JARS = f"{CACHE}/java/*"
CLASSES = CACHE / "java-classes"
AMQPLIB = ["node", "amqplib_client.js"]
BUILD_WITHIN, RUN_WITHIN = 180, 90  # seconds


@dataclasses.dataclass
class Client:
    name: str
    command: list
    build: list = dataclasses.field(default_factory=list)
    folder: str = "."


CLIENTS = [
    Client("pika", [PYTHON, "pika_client.py"]),
    Client("py-amqp", [PYTHON, "pyamqp_client.py"]),
    Client("celery", [PYTHON, "celery_client.py"]),
    *(
        Client(f"amqplib {version}", ["env", f"NODE_PATH={CACHE}/amqplib-{version}/node_modules", *AMQPLIB])
        for version in ("0.5.6", "0.10.3", "0.10.9")
    ),
    Client("amqp-tools", ["./amqp_tools.sh"]),
    Client("http", [PYTHON, "http_client.py"]),
    Client("metrics", [PYTHON, "metrics_client.py", str(CACHE / "promtool")]),
    Client("http errors", [PYTHON, "http_errors.py"]),
    Client(
        "librabbitmq",
        [f"{CACHE}/c-client"],
        ["cc", "-Wno-deprecated-declarations", "client.c", "-lrabbitmq", "-o", f"{CACHE}/c-client"],
        "c",
    ),
    Client("amqp091-go", [f"{CACHE}/go-client"], ["go", "build", "-o", f"{CACHE}/go-client", "."], "go"),
    Client("php-amqplib", ["php", "php_client.php"]),
    Client(
        "java",
        ["java", "-cp", f"{JARS}:{CLASSES}", "Client"],
        ["javac", "-cp", JARS, "-d", str(CLASSES), "Check.java", "Client.java"],
        "java",
    ),
]


def arguments():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--bin", default=str(HERE.parents[1] / "build/release/warren"), help="the broker to start")
    parser.add_argument("--shards", type=int, help="number of shards of the broker")
    parser.add_argument("--reference", type=int, metavar="PORT", help="a running RabbitMQ to test instead")
    parser.add_argument("--only", default="", metavar="PATTERN", help="clients whose name matches")
    parser.add_argument("--no-install", action="store_true", help="assume that everything is installed")
    parser.add_argument("--verbose", action="store_true", help="print passed checks, too")
    return parser.parse_args()


class Run:
    """Counts checks, and prints those that fail."""

    def __init__(self, verbose):
        self.verbose = verbose
        self.total = collections.Counter()

    def count(self, outcome, text):
        self.total[outcome] += 1
        if outcome != "PASS" or self.verbose:
            print(f"{outcome} {text}", flush=True)

    def count_output(self, client, output):
        """Counts the PASS and FAIL lines of a client. Returns whether there were any."""
        lines = [line.split(" ", 1) for line in output.splitlines() if re.match("(PASS|FAIL) ", line)]
        for outcome, text in lines:
            self.count(outcome, f"{client.name}: {text}")
        return bool(lines)

    def close(self):
        print(f"{self.total['PASS']} passed, {self.total['FAIL']} failed, {self.total['SKIP']} skipped")
        return 1 if self.total["FAIL"] else 0


def execute(command, folder, within, environment):
    """Returns the exit code or an error text, and all output. After a timeout, kills the command with all its processes."""
    try:
        process = subprocess.Popen(
            command, cwd=HERE / folder, env=environment, text=True, errors="replace", start_new_session=True,
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
        )  # fmt: skip
    except OSError as error:
        return str(error), ""
    try:
        output, _ = process.communicate(timeout=within)
        return process.returncode, output
    except subprocess.TimeoutExpired:
        os.killpg(process.pid, signal.SIGKILL)
        return f"not finished after {within} s", process.communicate()[0]


def last_line(output):
    return output.strip().splitlines()[-1] if output.strip() else "no output"


def run_client(run, client, environment):
    if client.build:
        code, output = execute(client.build, client.folder, BUILD_WITHIN, environment)
        if code != 0:
            run.count("FAIL", f"{client.name}: does not build ({code}) -- {last_line(output)}")
            return
    code, output = execute(client.command, ".", RUN_WITHIN, environment)
    failed = run.total["FAIL"]
    counted = run.count_output(client, output)
    if not counted or (code != 0 and run.total["FAIL"] == failed):
        run.count("FAIL", f"{client.name}: ends with {code} -- {last_line(output)}")


def install(run):
    code, output = execute(["./install.sh"], ".", BUILD_WITHIN * 5, None)
    if code != 0:
        run.count("FAIL", f"install.sh ends with {code} -- {last_line(output)}")


def run_clients(run, broker, ports, pattern):
    address = {"AMQP_HOST": broker.host, "AMQP_PORT": str(broker.port), **ports}
    environment = {**os.environ, **address}
    try:
        for client in CLIENTS:
            if re.search(pattern, client.name):
                run_client(run, client, environment)
    finally:
        broker.ask_to_stop()
        error = broker.stop()
    if error:
        run.count("FAIL", f"broker: {error}")


def main():
    options = arguments()
    run = Run(options.verbose)
    if not options.no_install:
        install(run)
    http, metrics = (15672, 15692) if options.reference else (free_port(), free_port())
    try:
        if options.reference:
            broker = Running(options.reference)
        else:
            settings = {"management.tcp.port": http, "prometheus.tcp.port": metrics}
            broker = Warren(options.bin, "clients", settings, options.shards)
    except (OSError, RuntimeError) as error:
        run.count("FAIL", f"broker: {error}")
    else:
        run_clients(run, broker, {"HTTP_PORT": str(http), "METRICS_PORT": str(metrics)}, options.only)
    return run.close()


if __name__ == "__main__":
    sys.exit(main())
