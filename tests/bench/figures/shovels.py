"""Measures shovels and migrations with persistent messages of 1 KiB. The compared runs alternate. Prints table rows."""

import argparse
import json
import pathlib
import statistics
import time

from tests.bench.figures.brokers import RabbitMQ, Warren
from tests.support.amqp.connection import Connection
from tests.support.waiting import wait_for

LOAD = "--durable --keep --persistent --body 1024 --no-check"
IDLE_S = 20  # a multiple of the heartbeats' period


class ShovellingRabbitMQ(RabbitMQ):
    def shovel_settings(self):
        (self.directory / "plugins").write_text("[rabbitmq_shovel].")
        return ""


def report(meaning, value):
    print(f"| {meaning} | {value} |", flush=True)


def fill(node, count, queues=1):
    node.load(f"{LOAD} --consumers 0 --confirms 1000 --count {count} --queues {queues}")


def move_rate(source, destination, count, start):
    """From the first arrival to the last, so that the time to connect does not count.

    `start` gets the name of the queue.
    """
    fill(source, count)
    queue = json.loads(source.ctl("list_queues", "name", "--formatter", "json"))[0]["name"]
    channel = Connection((destination.host, destination.port)).open().channel()
    channel.call("queue.declare", queue=queue, durable=True)

    def sample_at(least):
        deadline = time.monotonic() + 300
        while (arrived := channel.ready(queue)) < least:
            assert time.monotonic() < deadline, f"only {arrived} messages have arrived"
            time.sleep(0.01)
        return arrived, time.monotonic()

    before = channel.ready(queue)
    start(queue)
    (first, began), (last, ended) = sample_at(before + 1), sample_at(before + count)
    return (last - first) / (ended - began)


def compare(meaning, ours, theirs, options):
    pairs = [(ours(), theirs()) for _ in range(options.runs)]
    rates = " and ".join(f"{statistics.median(side):,.0f} /s" for side in zip(*pairs))
    report(meaning, f"{rates}; ratios {', '.join(f'{one / other:.2f}' for one, other in pairs)}")


def shovel_keys(queue, far):
    return {"src-uri": "amqp://", "src-queue": queue, "dest-uri": f"amqp://{far.host}:{far.port}", "dest-queue": queue}


def shovel(options):
    def rate(near, far):
        found = move_rate(
            near,
            far,
            options.messages,
            lambda queue: near.ctl("set_parameter", "shovel", "s", json.dumps(shovel_keys(queue, far))),
        )
        near.ctl("clear_parameter", "shovel", "s")
        return found

    with Warren() as a, Warren() as b, ShovellingRabbitMQ(["shovel"]) as c, RabbitMQ() as d:
        compare(
            "shovel throughput between two nodes: Warren and RabbitMQ", lambda: rate(a, b), lambda: rate(c, d), options
        )


def cpu_s(node):
    return (
        sum(int(file.read_text().split()[0]) for file in pathlib.Path(f"/proc/{node.pid}/task").glob("*/schedstat"))
        / 1e9
    )


def idle(_):
    with Warren() as near, Warren() as far:
        parameters = [
            {"vhost": "/", "component": "shovel", "name": f"s{n}", "value": shovel_keys(f"q{n}", far)}
            for n in range(1000)
        ]
        (near.directory / "shovels").write_text(json.dumps({"parameters": parameters}))
        near.ctl("import_definitions", near.directory / "shovels")
        wait_for(lambda: near.ctl("shovel_status", "state").count("running") == 1000, 60, "all shovels run")
        before = cpu_s(near)
        time.sleep(IDLE_S)
        report(
            "CPU and memory use of 1,000 idle shovels",
            f"{(cpu_s(near) - before) / IDLE_S:.2%} of a core, {near.resident_mb():.0f} MB",
        )


def migrate(node, old):
    url = f"http://guest:guest@{old.host}:{old.http_port}"
    node.spawn(node.programs / "warrenctl", "-n", node.name, "migrate", "--from", url, "--no-wait")


def migration(options):
    def migrated():
        with Warren() as node:
            rate = move_rate(old, node, options.messages, lambda _: migrate(node, old))
            node.ctl("migrate", "--cancel")
            return rate

    def consumed():
        fill(old, options.messages)
        return old.load(f"{LOAD} --publishers 0 --no-declare --prefetch 1000 --acks 100 --count {options.messages}")[
            "delivered_per_s"
        ]

    with RabbitMQ(["http"]) as old:
        compare("throughput when draining RabbitMQ: a migration and an ordinary consumer", migrated, consumed, options)


def many(_):
    with RabbitMQ(["http"]) as old, Warren() as node:
        fill(old, 100_000, queues=10_000)
        began = time.monotonic()
        migrate(node, old)
        wait_for(
            lambda: sum(map(int, node.ctl("-s", "list_queues", "messages").split())) == 100_000, 600, "all messages"
        )
        peak_kb = pathlib.Path(f"/proc/{node.pid}/status").read_text().partition("VmHWM:")[2].split()[0]
        report(
            "migrating 10,000 queues with 10 messages each",
            f"{time.monotonic() - began:.0f} s, at most {int(peak_kb) >> 10} MB",
        )


def main():
    figures = {one.__name__: one for one in (shovel, idle, migration, many)}
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--only", nargs="+", choices=figures, default=figures)
    parser.add_argument("--messages", type=int, default=200_000)
    parser.add_argument("--runs", type=int, default=3)
    options = parser.parse_args()
    for name in options.only:
        figures[name](options)


if __name__ == "__main__":
    main()
