"""Kills a broker under load repeatedly, restarts it on the same data, and checks all messages."""

import logging
import random
import threading
import time

import pytest

from tests.support.amqp.fast import Client, drain
from tests.support.broker import Warren
from tests.support.crash import bodies
from tests.support.crash.history import History, View
from tests.support.crash.load import FastConsumer, FastPublisher, PikaConsumer, PikaPublisher

QUEUES = ["work.0", "work.1", "copy.a", "copy.b"]
TARGETS = [
    ("", "work.0", ("work.0",)),
    ("", "work.1", ("work.1",)),
    ("work", "both", ("work.0", "work.1")),
    ("copies", "", ("copy.a", "copy.b")),
]
PUBLISHERS = [FastPublisher, FastPublisher, PikaPublisher, PikaPublisher]
DRAIN_EVERY = 25  # cycles

# One run serves all tests of this file.
pytestmark = [pytest.mark.xdist_group("kill_cycles"), pytest.mark.timeout(3600)]


def declare(broker):
    client = Client(broker)
    channel = client.channel(1)
    channel.call("exchange.declare", exchange="work", type="direct", durable=True)
    channel.call("exchange.declare", exchange="copies", type="fanout", durable=True)
    for queue in QUEUES:
        channel.call("queue.declare", queue=queue, durable=True)
        channel.bind(queue, "copies" if queue.startswith("copy") else "work", "both")
    client.close()


class Cycles:
    def __init__(self, broker, seed, load, reshard):
        self.broker, self.seed, self.load, self.reshard = broker, seed, load, reshard
        self.random = random.Random(seed)
        self.history = History(bodies.mixed_size)
        self.next = [0] * len(PUBLISHERS)
        self.start_times = []

    def run(self, cycle):
        """Runs the clients, kills the broker, and restarts it."""
        killed = threading.Event()
        publishers = [
            kind(
                self.broker,
                self.history,
                f"{self.seed}/{cycle}/{number}",
                killed,
                number=number,
                start=self.next[number],
                targets=TARGETS,
            )
            for number, kind in enumerate(PUBLISHERS)
        ]
        consumers = [
            kind(self.broker, self.history, f"{self.seed}/{cycle}/{queue}", killed, queue=queue)
            for queue, kind in zip(QUEUES, (FastConsumer, PikaConsumer, PikaConsumer, FastConsumer))
        ]
        for worker in publishers + consumers:
            worker.start()
        time.sleep(self.random.uniform(*self.load))
        killed.set()
        self.broker.kill()
        for worker in publishers + consumers:
            worker.join()
        self.next = [publisher.next for publisher in publishers]
        self.start()

    def start(self):
        """Starts the broker. Sometimes kills it once during the start, or changes the number of shards."""
        if isinstance(self.broker, Warren) and self.random.random() < 0.2:
            self.broker.launch()
            time.sleep(self.random.uniform(0, 0.05))
            self.broker.kill()
        if isinstance(self.broker, Warren) and self.reshard and self.random.random() < 0.1:
            self.broker.set_shards(self.random.randint(1, 3))
        began = time.monotonic()
        self.broker.start()
        self.start_times.append(time.monotonic() - began)

    def drain(self):
        for queue in QUEUES:
            view = View(queue)

            def on_delivery(delivery):
                identity = self.history.deliver(view, delivery.body, delivery.redelivered)
                if identity:
                    self.history.ack(queue, identity)

            drain(self.broker, queue, on_delivery)

    def run_all(self, cycles):
        began = time.monotonic()
        declare(self.broker)
        for cycle in range(1, cycles + 1):
            self.run(cycle)
            if cycle % DRAIN_EVERY == 0:
                self.drain()
                counts = self.history.counts
                print(
                    f"cycle {cycle}: {counts['published']} published, {counts['redelivered']} redelivered, "
                    f"{time.monotonic() - began:.0f} s",
                    flush=True,
                )
        self.drain()
        self.broker.kill()
        self.start()
        self.drain()


def print_summary(cycles, run, took):
    history, counts = run.history, run.history.counts
    times = sorted(run.start_times) or [0]
    print(
        f"{cycles} cycles in {took:.1f} s, seed {run.seed}: {counts['published']} published to queues, "
        f"{len(history.confirmed)} publishes confirmed, {counts['nacked']} nacked, {counts['lost']} lost, "
        f"{counts['redelivered']} redelivered, {counts['redelivered without the flag']} of them not flagged, "
        f"{counts['flagged at the first delivery']} flagged at the first delivery, "
        f"{counts['redelivered after ack']} redelivered after ack, "
        f"{counts['out of order']} out of order; start takes {times[len(times) // 2] * 1000:.0f} ms, at most "
        f"{times[-1] * 1000:.0f}",
        flush=True,
    )


@pytest.fixture(scope="module")
def history(request, module_broker):
    """The record of a whole run. It fails if the broker does not start after a kill, or a queue cannot be emptied."""
    options, began = request.config.option, time.monotonic()
    logging.getLogger("pika").setLevel(logging.CRITICAL + 1)
    run = Cycles(module_broker, options.seed, options.load, reshard=options.shards is None)
    run.run_all(options.cycles)
    run.history.find_lost()
    print_summary(options.cycles, run, time.monotonic() - began)
    return run.history


def test_messages_are_confirmed_under_load(request, history):
    assert len(history.confirmed) > request.config.getoption("cycles")


def test_every_confirmed_message_is_delivered(history):
    assert history.describe("lost") is None


def test_redelivered_messages_are_flagged(history):
    assert history.describe("redelivered without the flag") is None


def test_every_body_is_intact(history):
    assert history.describe("wrong body") is None


def test_only_published_messages_are_delivered(history):
    assert history.describe("never published") is None


def test_messages_of_a_publisher_stay_in_order(history):
    assert history.describe("out of order") is None


def test_no_client_is_disconnected_while_the_broker_runs(history):
    assert history.describe("disconnected") is None
