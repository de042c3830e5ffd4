"""Measures a queue of 12 partitions on three nodes, with messages of 1 KiB and 10,000 keys. Prints a Markdown table.

The part `limited` needs root and the CPU controller of cgroups.
"""

import argparse
import contextlib
import functools
import json
import pathlib
import statistics
import subprocess
import time

import pika

from tests.bench.figures.brokers import RabbitMQ, Warren, output_of, three_nodes
from tests.support.cpu_quota import limited_to
from tests.support.load import Consumer, History, Publisher
from tests.support.paths import BUILD, ROOT
from tests.support.waiting import wait_for

PARTITIONS = 12
KEYS = [word for number in range(10_000) for word in ("--key", f"k{number}")]
LOAD = "--body 1024 --publishers 3 --consumers 12 --prefetch 500 --acks 100 --backlog 5000 --warmup 0"
PLAIN = "--exchange fanout"
PARTITIONED = f"{PLAIN} --queue-argument x-partitions={PARTITIONS}"
HASHED = (
    f"--exchange x-consistent-hash --queues {PARTITIONS} --bind 1 --queue-argument x-queue-master-locator=min-masters"
)
QUEUE = "warren-perf.0"


def cpu_ns(node, thread=""):
    """Of the threads whose names begin with `thread`."""
    tasks = (
        task
        for task in pathlib.Path(f"/proc/{node.pid}/task").iterdir()
        if (task / "comm").read_text().startswith(thread)
    )
    return sum(int((task / "schedstat").read_text().split()[0]) for task in tasks)


def load(nodes, arguments, seconds):
    """The clients take turns at the nodes. Returns the messages delivered per second."""
    uris = [word for node in nodes for word in ("--uri", f"amqp://guest:guest@{node.host}:{node.port}")]
    command = BUILD / "warren-perf", "--quiet", "--duration", seconds, *uris, *LOAD.split(), *arguments.split(), *KEYS
    return json.loads(output_of(*command))["delivered_per_s"]


def load_from_others(first, arguments, seconds):
    """The first node declares the queue, and the clients are at the other two. Returns the number of messages."""
    first.load(f"{arguments} --keep --count 1")
    return load(first.members[1:], f"{arguments} --no-declare", seconds) * seconds


def cpu_ns_per_message(first, arguments, seconds):
    before = sum(map(cpu_ns, first.members))
    messages = load_from_others(first, arguments, seconds)
    return (sum(map(cpu_ns, first.members)) - before) / messages


def compare(meaning, unit, options, measure, measure_other):
    report(meaning, unit, [(measure(), measure_other()) for _ in range(options.reps)])


def report(meaning, unit, pairs):
    ours, others = (statistics.median(side) for side in zip(*pairs))
    ratio = statistics.median(one / other for one, other in pairs)
    print(f"| {meaning} | {unit} | {ours:,.0f} | {others:,.0f} | {ratio:.2f} |", flush=True)


def cpu(start, options):
    with three_nodes(start) as first:
        measure = functools.partial(cpu_ns_per_message, first, seconds=options.seconds)
        meaning = "total CPU time per message; baseline: an ordinary queue on another node"
        compare(meaning, "ns", options, lambda: measure(PARTITIONED), lambda: measure(PLAIN))


class HashingRabbitMQ(RabbitMQ):
    def start(self, first):
        (self.directory / "plugins").write_text("[rabbitmq_consistent_hash_exchange].")
        super().start(first)


def peer(start, options):
    subprocess.run([ROOT / "tests/differential/install.sh"], check=True)
    with three_nodes(start) as ours, three_nodes(HashingRabbitMQ) as other:
        measure = functools.partial(load, seconds=options.seconds)
        meaning = "throughput; baseline: RabbitMQ 3.13.7, consistent-hash exchange with 12 queues"
        compare(
            meaning, "/s", options, lambda: measure(ours.members, PARTITIONED), lambda: measure(other.members, HASHED)
        )


def limited(start, options):
    with three_nodes(start) as first, start() as single, contextlib.ExitStack() as limits:
        for node in (*first.members, single):
            limits.enter_context(limited_to(node.pid, 0.25, period_us=10_000))
        measure = functools.partial(load, seconds=options.seconds)
        for other, arguments in (("an ordinary queue", PLAIN), ("the same queue", PARTITIONED)):
            meaning = f"throughput with a quarter of a core per node; baseline: {other} on a single node"
            compare(
                meaning,
                "/s",
                options,
                lambda: measure(first.members, PARTITIONED),
                functools.partial(measure, [single], arguments),
            )


def longest_pause_ms(first, change):
    """The longest time between two confirms of a publisher while `change` runs."""
    history = History()
    publisher = Publisher(history, first.members[1:2], QUEUE, 0, window=1, rate=100_000.0)
    consumer = Consumer(history, first.members[2:], QUEUE)
    publisher.start()
    consumer.start()
    wait_for(lambda: history.confirmed, what="messages flow")
    begin = time.monotonic()
    change()
    publisher.finish()
    consumer.finish()
    times = sorted(at for at in history.confirmed.values() if at >= begin)
    return 1000 * max(later - earlier for earlier, later in zip(times, times[1:]))


def pause(start, options):
    with three_nodes(start) as first:
        first.load(f"{PARTITIONED} --durable --keep --count 1")

        def run(*words):
            for number in range(50):
                first.ctl(*words, number % PARTITIONS)

        measure = functools.partial(longest_pause_ms, first)
        meaning = "longest publisher pause while all slots are moved 50 times; baseline: no moves"
        moving, resting = functools.partial(run, "move_slots", QUEUE, "0-16383"), functools.partial(run, "key_slot")
        compare(meaning, "ms", options, lambda: measure(moving), lambda: measure(resting))


def shards(start, options):
    """The queues are spread evenly over nodes and shards, and most clients use a queue of another node."""
    count, queues = 4, 48
    with three_nodes(functools.partial(start, shards=count)) as first:
        for number in range(queues):
            # Each connection begins on the next shard of its node, and the queue stays there.
            owner = first.members[number * 3 // queues]
            with pika.BlockingConnection(pika.ConnectionParameters(owner.host, owner.port)) as connection:
                connection.channel().queue_declare(f"warren-perf.{number}")
        clients = f"--no-declare --keep --queues {queues} --publishers {queues} --consumers {queues}"
        uris = " ".join(f"--uri amqp://guest:guest@{node.host}:{node.port}" for node in first.members)
        arguments = f"{clients} {uris} --body 1024 --confirms 100 --acks 50 --prefetch 1000 --warmup 0 --duration {options.seconds}"
        pairs = []
        for _ in range(options.reps):
            before = [cpu_ns(first, f"shard-{number}") for number in range(count)]
            messages = first.load(arguments)["delivered_per_s"] * options.seconds
            used = [(cpu_ns(first, f"shard-{number}") - before[number]) / messages for number in range(count)]
            pairs.append((used[0], statistics.mean(used)))
        report("CPU time per message on shard 0 of four; baseline: the mean of all four shards", "ns", pairs)


def main():
    parts = {part.__name__: part for part in (cpu, peer, limited, pause, shards)}
    options = argparse.ArgumentParser(description=__doc__)
    options.add_argument("--only", choices=parts)
    options.add_argument("--reps", type=int, default=5)
    options.add_argument("--seconds", type=float, default=2)
    options = options.parse_args()
    print("| measurement | unit | partitioned queue | baseline | ratio |\n| --- | --- | ---: | ---: | ---: |")
    # Polling would count as work.
    start = functools.partial(Warren, ("sleeping",))
    for name, part in parts.items():
        if options.only in (None, name):
            part(start, options)


if __name__ == "__main__":
    main()
