"""The rows of the comparison. A measurement takes a node and a duration in seconds, and returns one value."""

import base64
import concurrent.futures
import contextlib
import dataclasses
import os
import signal
import subprocess
import time
import typing
import urllib.request

from tests.bench.figures.brokers import mirrored, output_of, three_nodes
from tests.bench.figures.failover import fail_over_at, member_pause_ms
from tests.support.paths import BUILD
from tests.support.waiting import wait_for

ACKED = "--acks 100 --prefetch 1000"
EACH_ACKED = "--body 1024 --acks 1 --prefetch 1000 --backlog 20000"
SAFE = f"--persistent --durable --body 1024 {ACKED}"
QUORUM = "--queue-argument x-queue-type=quorum"
STREAM = "--queue-argument x-queue-type=stream"
GIBIBYTE = "--persistent --durable --body 16384 --confirms 200 --count 65536 --consumers 0 --no-check"


def plain(start_node):
    return start_node()


def complete(start_node):
    return start_node(("tls", "http"))


@dataclasses.dataclass
class Scenario:
    name: str  # selects it with --only
    meaning: str
    unit: str
    measure: typing.Callable
    setup: typing.Callable = plain
    is_fresh: bool = False  # each measurement needs a new process
    limit: str = ""  # the argument of bench-limits that measures what the machine can do

    @property
    def needs_mirrors(self):
        return self.name.startswith("mirror")


def load(key, arguments):
    """`key`: the path of the value in the result of warren-perf."""

    def measure(node, seconds):
        result = node.load(f"--duration {seconds} --warmup {seconds / 4} {arguments}")
        for part in key.split("/"):
            result = result[part]
        return result

    return measure


def delivered(name, meaning, arguments, **more):
    return Scenario(name, meaning, "delivered/s", load("delivered_per_s", arguments), **more)


def confirms(in_flight, more=""):
    return load("confirmed_per_s", f"{SAFE} --confirms {in_flight} {more}")


def start_ms(node, _):
    return node.start_s * 1000


def idle_mb(node, _):
    time.sleep(1)  # until the start has settled
    return node.resident_mb()


def memory_each(arguments):
    def measure(node, seconds):
        time.sleep(0.3)  # the first commit after a start copies the store, and its memory is not that of the objects
        return load("resident_kb_each", arguments)(node, seconds)

    return measure


def drain(node, _):
    backlog = "--prefix backlog --durable --body 128 --count 1000000"
    node.load(f"{backlog} --consumers 0 --confirms 50000 --keep")
    return node.load(f"{backlog} --publishers 0 --no-declare {ACKED}")["delivered_per_s"]


def stream_backlog(readers):
    """Each reader reads all messages. The result is their total throughput."""

    def measure(node, seconds):
        count = int(seconds * 100_000)
        node.load(f"{SAFE} {STREAM} --prefix log --count {count} --consumers 0 --confirms 1000 --keep")
        reading = f"--publishers 0 --consumers {readers} --no-declare --consumer-argument x-stream-offset=first"
        # The check would take the messages of a second reader for duplicates.
        return node.load(f"{SAFE} --prefix log --count {count * readers} {reading} {'--no-check' * (readers > 1)}")[
            "delivered_per_s"
        ]

    return measure


def quorum_failover(node, _):
    return fail_over_at(node, False, is_quorum=True).gap_ms


def member_pause(name, meaning, is_leader, stop):
    return Scenario(name, meaning, "ms", lambda node, _: member_pause_ms(node, is_leader, stop), mirrored)


def backlog_rate(node, _):
    return node.load(GIBIBYTE)["confirmed_per_s"]


def backlog_written(node, _):
    before = node.written_bytes()
    node.load(GIBIBYTE)
    return (node.written_bytes() - before) / (1 << 30)


def first_sync(node, _):
    node.load(f"{GIBIBYTE} --prefix synced --keep")
    begin = time.monotonic()
    node.mirror_all()
    wait_for(lambda: node.in_sync_mirrors("synced.0") == 2 or time.sleep(0.2), 300, "both mirrors are in sync")
    return time.monotonic() - begin


def on_a_busy_machine(measure):
    def beside_loops(node, seconds):
        with contextlib.ExitStack() as loops:
            for _ in range(os.cpu_count()):
                loops.callback(loops.enter_context(subprocess.Popen(["sh", "-c", "while :; do :; done"])).kill)
            return measure(node, seconds)

    return beside_loops


def latency_beside_greedy_client(node, seconds):
    with concurrent.futures.ThreadPoolExecutor() as pool:
        greedy = pool.submit(node.load, f"--prefix greedy --backlog 50000 --warmup 0 --duration {seconds * 1.25 + 0.1}")
        latency = load("latency_us/p99", "--rate 5000")(node, seconds)
        greedy.result()
    return latency


def polled(measure):
    """Requests a page of queues and the metrics every second."""

    def with_requests(node, seconds):
        login = {"Authorization": "Basic " + base64.b64encode(b"guest:guest").decode()}
        with concurrent.futures.ThreadPoolExecutor() as pool:
            figure = pool.submit(measure, node, seconds)
            while not concurrent.futures.wait([figure], 1).done:
                for place in (f"{node.http_port}/api/queues?page=1&page_size=100", f"{node.metrics_port}/metrics"):
                    urllib.request.urlopen(urllib.request.Request(f"http://127.0.0.1:{place}", headers=login)).read()
            return figure.result()

    return with_requests


def handshakes_per_core(node, seconds):
    result = node.load(f"--tls --churn connection --duration {seconds}")
    return result["cycles_per_s"] / result["broker_cpu"]


def cpu_per_message(node, seconds):
    result = node.load(f"{ACKED} --backlog 50000 --duration {seconds} --warmup {seconds / 4}")
    return 1e9 * result["broker_cpu"] / result["delivered_per_s"]


def machine_limit(name, seconds):
    return float(output_of(BUILD / "tests/bench/bench-limits", name, seconds))


QUEUES = "--declare-queues 10000 --duration 0.1"
CONNECTIONS = "--idle-connections 1000 --duration 0.1"
EXCLUSIVE_CHURN = "--churn connection --exclusive --workers 1"
MANY_QUEUES = f"{SAFE} --confirms 1 --queues 1000 --publishers 1000 --consumers 1000 --no-check"
SCENARIOS = [
    Scenario("startup", "startup time, until the first connection is accepted", "ms", start_ms, is_fresh=True),
    Scenario("idle-memory", "resident memory of an idle node", "MB", idle_mb, is_fresh=True),
    Scenario("queue-memory", "memory per queue, with 10,000 queues", "KiB", memory_each(QUEUES), is_fresh=True),
    Scenario("connection-memory", "memory per connection, with 1,000 connections", "KiB", memory_each(CONNECTIONS), is_fresh=True),
    Scenario(
        "connection-memory-10000",
        "memory per connection, with 10,000 connections",
        "KiB",
        memory_each("--idle-connections 10000 --duration 0.1"),
        is_fresh=True,
    ),
    delivered("small-auto-ack", "throughput, transient 16 B messages, automatic acks", "--body 16"),
    delivered("small-batch-ack", "throughput, transient 16 B messages, one ack per 100", f"{ACKED} --backlog 50000"),
    Scenario("small-cpu-time", "CPU time per transient 16 B message, one ack per 100", "ns", cpu_per_message),
    delivered("transient", "throughput, transient 1 KiB messages, individual acks", EACH_ACKED),
    Scenario("persistent-1", "throughput, persistent 1 KiB messages, 1 confirm in flight", "confirmed/s", confirms(1)),
    Scenario("persistent-100", "throughput, persistent 1 KiB messages, 100 confirms in flight", "confirmed/s", confirms(100)),
    Scenario(
        "persistent-1000",
        "throughput, persistent 1 KiB messages, 1,000 confirms in flight",
        "confirmed/s",
        confirms(1000),
        limit="log",
    ),
    Scenario(
        "persistent-1-busy",
        "throughput, persistent 1 KiB messages, 1 confirm in flight, all cores busy",
        "confirmed/s",
        on_a_busy_machine(confirms(1)),
    ),
    Scenario(
        "persistent-100-busy",
        "throughput, persistent 1 KiB messages, 100 confirms in flight, all cores busy",
        "confirmed/s",
        on_a_busy_machine(confirms(100)),
    ),
    delivered(
        "large-messages", "throughput, transient 100 KiB messages", "--body 102400 --backlog 200 --no-check", limit="relay"
    ),
    delivered(
        "fanout", "throughput, fanout to 10 queues", "--exchange fanout --queues 10 --consumers 10 --backlog 100000"
    ),
    delivered(
        "consumers-100", "throughput, 100 consumers on one queue", "--consumers 100 --acks 50 --prefetch 100 --backlog 50000"
    ),
    delivered("consumers-1000", "throughput, 1,000 consumers on one queue, automatic acks", "--consumers 1000 --backlog 50000"),
    delivered(
        "consumers-1000-acks",
        "throughput, 1,000 consumers on one queue, 1 KiB messages, prefetch 10, individual acks",
        "--consumers 1000 --body 1024 --acks 1 --prefetch 10 --backlog 20000",
    ),
    Scenario(
        "queues-1000",
        "throughput, 1,000 durable queues, each with 1 confirm in flight",
        "confirmed/s",
        load("confirmed_per_s", MANY_QUEUES),
    ),
    delivered(
        "topic",
        "throughput, topic exchange with 1,000 bindings",
        "--exchange topic --bindings 1000 --queues 4 --consumers 4 --backlog 50000",
    ),
    Scenario("latency-p50", "median latency at 5,000 messages/s", "µs", load("latency_us/p50", "--rate 5000")),
    Scenario("latency-p99", "p99 latency at 5,000 messages/s", "µs", load("latency_us/p99", "--rate 5000")),
    Scenario(
        "latency-under-load",
        "p99 latency at 5,000 messages/s while another client publishes at full speed",
        "µs",
        latency_beside_greedy_client,
    ),
    Scenario("connect", "opening connections sequentially", "/s", load("connects_per_s", CONNECTIONS), limit="accept"),
    Scenario("connection-churn", "connection churn: open and close", "cycles/s", load("cycles_per_s", "--churn connection")),
    Scenario(
        "channel-churn", "channel churn: open and close", "cycles/s", load("cycles_per_s", "--churn channel"), limit="echo"
    ),
    Scenario(
        "queue-churn",
        "queue churn: declare and delete an exclusive queue",
        "cycles/s",
        load("cycles_per_s", "--churn queue --exclusive"),
    ),
    Scenario("declare", "declaring 10,000 exclusive queues", "/s", load("declares_per_s", f"{QUEUES} --exclusive")),
    Scenario("backlog-consume", "consuming a backlog of 1,000,000 messages", "delivered/s", drain),
    Scenario(
        "backlog-publish", "publishing a 1 GiB backlog of persistent 16 KiB messages", "confirmed/s", backlog_rate, is_fresh=True
    ),
    Scenario("backlog-written", "data written to disk for a 1 GiB backlog", "GiB", backlog_written, is_fresh=True),
    Scenario("mirror-sync", "time to sync a 1 GiB backlog to two new mirrors", "s", first_sync, three_nodes, is_fresh=True),
    Scenario(
        "cluster-churn",
        "connection churn with an exclusive queue per connection, 3 nodes",
        "cycles/s",
        load("cycles_per_s", EXCLUSIVE_CHURN),
        three_nodes,
    ),
    Scenario("mirrored-1", "mirrored queue throughput, 3 nodes, 1 confirm in flight", "confirmed/s", confirms(1), mirrored),
    Scenario(
        "mirrored-100", "mirrored queue throughput, 3 nodes, 100 confirms in flight", "confirmed/s", confirms(100), mirrored
    ),
    Scenario(
        "mirrored-1000",
        "mirrored queue throughput, 3 nodes, 1,000 confirms in flight",
        "confirmed/s",
        confirms(1000),
        mirrored,
        limit="logs",
    ),
    Scenario(
        "mirrored-latency",
        "mirrored queue median delivery latency, 1,000 confirms in flight",
        "µs",
        load("latency_us/p50", f"{SAFE} --confirms 1000"),
        mirrored,
    ),
    Scenario(
        "mirrored-failover",
        "mirrored queue failover time, from kill -9 of the owner to the next confirm",
        "ms",
        lambda node, _: fail_over_at(node, False).gap_ms,
        mirrored,
    ),
    # The policy of these nodes does not apply to quorum queues and streams.
    Scenario(
        "quorum-1", "quorum queue throughput, 3 nodes, 1 confirm in flight", "confirmed/s", confirms(1, QUORUM), mirrored
    ),
    Scenario(
        "quorum-100",
        "quorum queue throughput, 3 nodes, 100 confirms in flight",
        "confirmed/s",
        confirms(100, QUORUM),
        mirrored,
    ),
    Scenario(
        "quorum-1000",
        "quorum queue throughput, 3 nodes, 1,000 confirms in flight",
        "confirmed/s",
        confirms(1000, QUORUM),
        mirrored,
    ),
    Scenario(
        "quorum-failover",
        "quorum queue failover time, from kill -9 of the owner to the next confirm",
        "ms",
        quorum_failover,
        mirrored,
    ),
    member_pause("follower-killed", "longest wait for a confirm when a quorum queue follower is killed", False, signal.SIGKILL),
    member_pause(
        "raft-leader-killed",
        "longest wait for a confirm when a follower that is Warren's Raft leader is killed",
        True,
        signal.SIGKILL,
    ),
    member_pause(
        "follower-frozen", "longest wait for a confirm when a quorum queue follower is frozen", False, signal.SIGSTOP
    ),
    member_pause(
        "raft-leader-frozen",
        "longest wait for a confirm when a follower that is Warren's Raft leader is frozen",
        True,
        signal.SIGSTOP,
    ),
    Scenario(
        "stream-publish",
        "stream throughput, 3 nodes, one consumer, 1,000 confirms in flight",
        "confirmed/s",
        confirms(1000, STREAM),
        mirrored,
    ),
    Scenario("stream-read", "reading a stream backlog, one consumer", "delivered/s", stream_backlog(1), mirrored),
    Scenario(
        "stream-read-10", "reading a stream backlog, total of ten consumers", "delivered/s", stream_backlog(10), mirrored
    ),
    Scenario("tls-startup", "startup time with TLS, HTTP and metrics enabled", "ms", start_ms, complete, is_fresh=True),
    Scenario(
        "tls-idle-memory",
        "resident memory of an idle node with TLS, HTTP and metrics enabled",
        "MB",
        idle_mb,
        complete,
        is_fresh=True,
    ),
    delivered(
        "listeners-idle",
        "throughput, 1 KiB messages, individual acks, with TLS, HTTP and metrics listeners idle",
        EACH_ACKED,
        setup=complete,
    ),
    Scenario(
        "listeners-polled",
        "throughput, 1 KiB messages, individual acks, with the HTTP API and metrics polled every second",
        "delivered/s",
        polled(load("delivered_per_s", EACH_ACKED)),
        complete,
    ),
    delivered("tls-transient", "throughput, 1 KiB messages, individual acks, over TLS", f"{EACH_ACKED} --tls", setup=complete),
    Scenario(
        "tls-connect",
        "TLS connection rate, with session resumption if possible",
        "/s per core",
        handshakes_per_core,
        complete,
    ),
]
