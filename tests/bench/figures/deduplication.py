"""Measures the cost of deduplication: throughput with a unique key on every message, and memory, restart and failover
with a million keys. Each table row compares a queue that deduplicates with one that gets the same messages."""

import argparse
import os
import signal
import statistics
import threading
import time

from tests.bench.figures.brokers import Warren, three_nodes
from tests.support.amqp.fast import Client
from tests.support.load import History, Publisher
from tests.support.waiting import wait_for

KEYS = 1_000_000
QUEUE = "q.0"  # as warren-perf names it
WINDOW = {"x-message-deduplication": True, "x-deduplication-property": "message-id", "x-cache-size": KEYS}
QUORUM = {"x-queue-type": "quorum"}
CONSUMED = "--prefix q --no-declare --keep --message-ids --acks 1 --prefetch 100 --backlog 2000"
CONFIRMED = f"{CONSUMED} --persistent --confirms 100"
FILL = f"--prefix q --no-declare --keep --message-ids --persistent --confirms 1000 --backlog 2000 --count {KEYS}"


def declare(node, arguments):
    client = Client(node)
    client.channel(1).call("queue.declare", queue=QUEUE, durable=True, arguments=arguments)
    client.close_socket()
    if "x-queue-type" in arguments:
        wait_for(lambda: node.in_sync_members(QUEUE) == 3, 60, "the members are in sync")


def throughput(start, arguments, load):
    def measure(window):
        with start() as node:
            declare(node, arguments | window)
            return {"messages per second": node.load(f"{load} --body 1024 --duration 5")["delivered_per_s"]}

    return measure


class Bystander(threading.Thread):
    """Measures the longest time that a node takes to answer another client."""

    def __init__(self, node):
        super().__init__(daemon=True)
        self.channel, self.longest_ms, self.ending = Client(node).channel(1), 0, threading.Event()
        self.start()

    def run(self):
        while not self.ending.wait(0.002):
            began = time.monotonic()
            self.channel.call("basic.qos", prefetch_count=1)
            self.longest_ms = max(self.longest_ms, 1000 * (time.monotonic() - began))

    def finish(self):
        self.ending.set()
        self.join()
        return self.longest_ms


def start_publisher(node):
    publisher = Publisher(History(), [node], QUEUE, time.time_ns(), rate=1000)
    publisher.has_message_ids = True
    publisher.pause = 0.002
    publisher.start()
    return publisher


def ms_until_confirm(publisher, since):
    return 1000 * (wait_for(lambda: publisher.history.first_confirm(since), 60, "a confirm") - since)


def restart(window):
    with Warren() as node:
        declare(node, window)
        bystander = Bystander(node)
        node.load(FILL)
        results = {"longest wait while filling, ms": bystander.finish(), "resident memory, MiB": node.resident_mb()}
        os.kill(node.pid, signal.SIGKILL)
        killed_at = time.monotonic()
        publisher = start_publisher(node)
        time.sleep(0.1)  # until the process has released its lock
        node.restart()
        results["kill until the next confirm, ms"] = ms_until_confirm(publisher, killed_at)
        publisher.finish()
        return results


def failover(window):
    with three_nodes(Warren) as owner:
        declare(owner, QUORUM | window)
        owner.load(FILL)
        others = owner.members[1:]
        with Warren(first=owner) as new:
            publisher, bystanders = start_publisher(others[0]), [Bystander(node) for node in (*others, new)]
            ms_until_confirm(publisher, time.monotonic())
            os.kill(owner.pid, signal.SIGKILL)
            gap_ms = ms_until_confirm(publisher, time.monotonic())
            others[0].ctl("add_member", QUEUE, new.name)
            wait_for(lambda: others[0].in_sync_members(QUEUE) == 3, 60, "the new member is in sync")
            publisher.finish()
            longest_ms = max(bystander.finish() for bystander in bystanders)
        return {"kill until the next confirm, ms": gap_ms, "longest wait, with a new member's catch-up, ms": longest_ms}


EXPERIMENTS = {
    "transient": throughput(Warren, {}, CONSUMED),
    "persistent": throughput(Warren, {}, CONFIRMED),
    "quorum": throughput(lambda: three_nodes(Warren), QUORUM, CONFIRMED),
    "restart": restart,
    "failover": failover,
}


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--reps", type=int, default=3, help="alternating runs, of which the median is shown")
    parser.add_argument("--only", nargs="*", choices=EXPERIMENTS, default=list(EXPERIMENTS))
    options = parser.parse_args()
    print("| experiment | result | without | with deduplication | ratio |\n| --- | --- | ---: | ---: | ---: |")
    for name in options.only:
        runs = [[EXPERIMENTS[name](window) for window in ({}, WINDOW)] for _ in range(options.reps)]
        for result in runs[0][0]:
            plain, keyed = (statistics.median(run[side][result] for run in runs) for side in (0, 1))
            print(f"| {name} | {result} | {plain:,.0f} | {keyed:,.0f} | {keyed / plain:.2f} |", flush=True)


if __name__ == "__main__":
    main()
