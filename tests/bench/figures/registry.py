"""Measures the registry on three nodes, whose clients have a token and take turns at the nodes.

Prints a Markdown table.
"""

import argparse
import contextlib
import functools
import multiprocessing
import pathlib
import resource
import statistics
import subprocess
import sys
import time

from tests.bench.figures.brokers import Warren, mirrored, three_nodes
from tests.bench.figures.failover import fail_over
from tests.bench.figures.registry_clients import Connections, about_service, login, registration
from tests.support.ports import free_port
from tests.support.registry.grpc_client import OFFSET
from tests.support.registry.payloads import GROUP, encode
from tests.support.waiting import wait_for

INSTANCES, SERVICES, QUERIED = 10_000, 1000, 100
CHANGES, CHANGE_EACH_S = 100, 0.1
HEALTH_CHECK_EACH_S = 5  # as Nacos clients do
STORM_RATE = 10_000


class Registry(Warren):
    def registry_settings(self):
        self.registry_port = free_port(OFFSET)
        # Clients are idle while thousands of others connect.
        settings = {"tcp.port": self.registry_port, "connections_max": INSTANCES, "idle_timeout": 600_000}
        return "".join(f"registry.{key} = {value}\n" for key, value in settings.items())

    def cpu_s(self):
        return (
            sum(int(path.read_text().split()[0]) for path in pathlib.Path(f"/proc/{self.pid}/task").glob("*/schedstat"))
            / 1e9
        )


def report(meaning, unit, value, goal=""):
    print(f"| {meaning} | {unit} | {value:,.{0 if value >= 100 else 1}f} | {goal} |", flush=True)


def report_latency(meaning, nodes, count, watch, change):
    """Each change comes from a follower. Its latency ends when the last client has its push."""
    follower = next(node for node in nodes if not node.is_leader())
    with (
        Connections([node for node in nodes if count > 1 or node is not follower], count) as watchers,
        Connections([follower], 1) as writers,
    ):
        watchers.call_each([watch] * count)
        writer, latencies, used_s = writers.all[0], [], 0
        for number in range(CHANGES):
            time.sleep(CHANGE_EACH_S)
            while watchers.receive(0):
                pass
            for one in watchers.all:
                one.acknowledge()
            used_s -= sum(node.cpu_s() for node in nodes)
            message, begin = change(number), time.monotonic()
            writer.send([message])
            watchers.await_pushes()
            latencies.append(1000 * (time.monotonic() - begin))
            used_s += sum(node.cpu_s() for node in nodes)
            while writer.pending:
                writer.receive()
            for one in watchers.all:
                one.acknowledge()
    latencies.sort()
    report(f"time to notify {count:,} {meaning} of a change, p50", "ms", statistics.median(latencies))
    report(
        f"time to notify {count:,} {meaning} of a change, p99",
        "ms",
        latencies[len(latencies) * 99 // 100 - 1],
        10 if count == 1 else 100,
    )
    report(f"total CPU time to notify {count:,} {meaning}", "ms", 1000 * used_s / CHANGES)


def pushes(start, _):
    with three_nodes(start) as first:
        token = login(first)
        for count in (1, 1000):
            name, plural = f"watched{count}", "s" * (count > 1)
            subscription = about_service("SubscribeServiceRequest", token, name, subscribe=True)
            report_latency(
                f"subscriber{plural}", first.members, count, subscription, functools.partial(registration, token, name)
            )
            key = {"tenant": "", "group": GROUP, "dataId": name}
            listen = encode("ConfigBatchListenRequest", {"listen": True, "configListenContexts": [key]}, token)

            def publish(number, key=key):
                return encode("ConfigPublishRequest", key | {"content": f"{number:1000}"}, token)

            report_latency(f"listener{plural}", first.members, count, listen, publish)


def rest_with(start, count):
    with three_nodes(start) as first:
        token, empty_mb = login(first), [node.resident_mb() for node in first.members]
        with Connections(first.members, count) as providers:
            numbers = iter(range(INSTANCES))
            for _ in range(INSTANCES // count):
                providers.call_each(registration(token, f"service{number % SERVICES}", number) for number in numbers)
            check, ticks = encode("HealthCheckRequest", {}), min(count, 1000)
            for _ in range(2):  # the first round lets the nodes finish their work
                begin, before = time.monotonic(), [node.cpu_s() for node in first.members]
                for tick in range(ticks):
                    time.sleep(max(0, begin + HEALTH_CHECK_EACH_S * (tick + 1) / ticks - time.monotonic()))
                    for one in providers.all[tick::ticks]:
                        one.send([check])
                    providers.receive(0)
            share = max(node.cpu_s() - former for node, former in zip(first.members, before)) / (
                time.monotonic() - begin
            )
            report(
                f"CPU use of the busiest node, {INSTANCES:,} instances on {count:,} idle connections",
                "% of a core",
                100 * share,
                3,
            )
            report(
                f"largest memory growth of a node, {INSTANCES:,} instances on {count:,} idle connections",
                "MB",
                max(node.resident_mb() - mb for node, mb in zip(first.members, empty_mb)),
                30,
            )


def rest(start, _):
    for count in (100, 1000, INSTANCES):
        rest_with(start, count)


def empty(start, options):
    def measure(features):
        with start.func(features, **start.keywords) as node:
            time.sleep(0.3)  # lets the node finish its start
            return node.resident_mb(), 1000 * node.start_s

    runs = [(*measure(()), *measure(("registry",))) for _ in range(3 * options.reps)]
    off_mb, off_ms, on_mb, on_ms = map(statistics.median, zip(*runs))
    report(f"additional memory for an empty registry ({off_mb:.1f} MB without the registry)", "MB", on_mb - off_mb, 2)
    report(f"startup time with an empty registry ({off_ms:.0f} ms without the registry)", "ms", on_ms, 50)


@contextlib.contextmanager
def bystanders(nodes, counts_cpu=False):
    """Gives a function that returns the longest wait of an AMQP client at any node since its last call, in
    milliseconds.

    With `counts_cpu` the time is the CPU time of the client's shard, which other processes do not lengthen.
    """
    program = sys.executable, "-m", "tests.bench.worst_case.bystander"
    with contextlib.ExitStack() as stack:
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "text": True}
        commands = ([*program, str(node.port), *[str(node.pid)] * counts_cpu] for node in nodes)
        processes = [stack.enter_context(subprocess.Popen(command, **pipes)) for command in commands]

        def longest_wait():
            for process in processes:
                print(file=process.stdin, flush=True)
            return max(float(process.stdout.readline()) for process in processes)

        longest_wait()
        yield longest_wait


def storm_messages(token):
    """Each connection has a registration in each of 1,000 services, and replaces it again and again."""
    return [registration(token, f"service{number % SERVICES}", number) for number in range(SERVICES + 1)]


def report_rate(meaning, goal, nodes, clients, messages, options):
    def run():
        begin, before = time.monotonic(), sum(node.cpu_s() for node in nodes)
        count = clients.repeat(messages, lambda: time.monotonic() > begin + options.seconds)
        return count / (time.monotonic() - begin), 1e6 * (sum(node.cpu_s() for node in nodes) - before) / count

    rate, cpu_us = map(statistics.median, zip(*(run() for _ in range(options.reps))))
    report(f"{meaning}: throughput", "/s", rate, f"{goal:,}")
    report(f"{meaning}: total CPU time per request", "µs", cpu_us)
    for counts_cpu, unit in ((False, "ms"), (True, "ms of CPU time")):
        with bystanders(nodes, counts_cpu) as longest_wait:
            for _ in range(options.reps):
                run()
            report(f"{meaning}: longest delay for an AMQP client", unit, longest_wait(), 50)


def rates(start, options):
    with three_nodes(start) as first, Connections(first.members, 9) as clients:
        token = login(first)
        with bystanders(first.members) as longest_wait:
            time.sleep(options.reps * options.seconds)
            report("longest delay for an AMQP client without registry load", "ms", longest_wait())
        report_rate("registrations", 10_000, first.members, clients, storm_messages(token), options)
        for number in range(QUERIED):
            clients.call_each(registration(token, f"queried{number}", port) for port in range(3))
        queries = [about_service("ServiceQueryRequest", token, f"queried{number}") for number in range(QUERIED)]
        report_rate("queries of services with 3 instances", 30_000, first.members, clients, queries, options)


@contextlib.contextmanager
def storm(nodes):
    """Another process registers instances at these nodes."""
    has_begun, is_over = multiprocessing.Event(), multiprocessing.Event()

    def run():
        with Connections(nodes, 8) as clients:
            messages = storm_messages(login(nodes[0]))
            has_begun.set()
            clients.repeat(messages, is_over.is_set, STORM_RATE)

    process = multiprocessing.Process(target=run, daemon=True)
    process.start()
    wait_for(has_begun.is_set, what="the storm begins")
    yield
    is_over.set()
    process.join()
    if process.exitcode != 0:
        raise RuntimeError("the storm has failed")


def failover(start, options):
    def gap_ms(is_leader, load):
        owner = wait_for(
            lambda: next((node for node in first.members if node.is_leader() == is_leader), None), what="a leader"
        )
        others = [node for node in first.members if node is not owner]
        with load(others):
            return fail_over(owner, others).gap_ms

    with mirrored(start) as first:
        for is_leader, owner in ((True, "the Raft leader"), (False, "a Raft follower")):
            pairs = [
                [gap_ms(is_leader, load) for load in (contextlib.nullcontext, storm)] for _ in range(3 * options.reps)
            ]
            calm, stormy = map(statistics.median, zip(*pairs))
            report(f"median failover time of a mirrored queue owned by {owner}", "ms", calm)
            report(
                f"median failover time of a mirrored queue owned by {owner}, during {STORM_RATE:,} registrations/s",
                "ms",
                stormy,
                f"{1.1 * calm:.1f}",
            )


def main():
    parts = {part.__name__: part for part in (pushes, rest, empty, rates, failover)}
    options = argparse.ArgumentParser(description=__doc__)
    options.add_argument("--only", choices=parts)
    options.add_argument("--reps", type=int, default=5)
    options.add_argument("--seconds", type=float, default=2)
    options = options.parse_args()
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    print("| measurement | unit | result | target |\n| --- | --- | ---: | ---: |")
    # Polling would count as work.
    start = functools.partial(Registry, ("sleeping", "registry"))
    for name, part in parts.items():
        if options.only in (None, name):
            part(start, options)


if __name__ == "__main__":
    main()
