"""Sends the most expensive known input per method to a real node. Prints its cost, and the longest response time of
another client meanwhile."""

import argparse
import subprocess
import sys
import time

from tests.bench.worst_case import client as clients
from tests.bench.worst_case.cases import all_cases
from tests.bench.worst_case.client import Client, cpu_ns
from tests.support.broker import Warren

IDLE = 0.02  # of the processor, over a tenth of a second


def wait_until_idle(pid):
    """Waits, because work may continue after the last response."""
    before = cpu_ns(pid)
    while True:
        time.sleep(0.1)
        now = cpu_ns(pid)
        if now - before < IDLE * 1e8 + 2e6:
            return
        before = now


def measure(case, broker, bystander):
    def longest_wait():
        bystander.stdin.write("\n")
        bystander.stdin.flush()
        return float(bystander.stdout.readline())

    client = Client(broker.port)
    data = case.prepare(client)
    wait_until_idle(broker.process.pid)
    longest_wait()
    cpu = cpu_ns(broker.process.pid)
    client.drop() if case.drops else client.run(data)
    wait_until_idle(broker.process.pid)
    return len(data), cpu_ns(broker.process.pid) - cpu, longest_wait()


def print_row(case, size, cpu, waited):
    per_byte = f"{cpu / size:,.0f}" if size else "-"
    row = [case.method, case.what, f"{size:,}", f"{cpu / 1e6:,.0f}", per_byte, f"{waited:.0f}"]
    print("| " + " | ".join(row) + " |", flush=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--only", default="", help="part of the name or description of a case")
    parser.add_argument("--shards", type=int, default=1)
    parser.add_argument("--timeout", type=float, default=clients.TIMEOUT, help="seconds that a client waits")
    options = parser.parse_args()
    clients.TIMEOUT = options.timeout
    print(
        "| method | input | input size, bytes | CPU time, ms | CPU time per byte, ns | longest delay for another client, ms |"
    )
    print("| --- | --- | ---: | ---: | ---: | ---: |", flush=True)
    for case in all_cases():
        if options.only not in f"{case.method} {case.what}":
            continue
        broker = Warren("worst", {}, options.shards)
        command = [sys.executable, "-m", "tests.bench.worst_case.bystander", str(broker.port)]
        bystander = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        try:
            print_row(case, *measure(case, broker, bystander))
        except (OSError, ValueError) as error:
            print(f"| {case.method} | {case.what} | {error!r} |", flush=True)
        finally:
            bystander.kill()
            bystander.wait()
            broker.process.kill()
            broker.process.wait()


if __name__ == "__main__":
    main()
