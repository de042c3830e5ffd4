"""Measures the memory of a large backlog, and the time from exec to the first delivery after kill -9."""

import dataclasses
import pathlib
import statistics
import time

import pytest

from tests.support.amqp.fast import PERSISTENT, Client, Confirm
from tests.support.crash import bodies
from tests.support.crash.serving import first_delivery
from tests.support.fixtures import running_broker

MB = 1 << 20
PER_WRITE, UNCONFIRMED = 200, 10000  # publishes
STEADY_WITHIN = 60.0  # seconds for the memory to stop falling
STEADY = 3.0  # seconds without a lower value
QUEUE = "backlog"
STARTS = 5  # the median counts


@dataclasses.dataclass
class Load:
    name: str
    messages: int
    size: int
    memory_max_mb: float
    start_max_s: float


LOADS = [
    Load("1M x 1 KiB", 1_000_000, 1024, 96, 0.3),
    Load("1M x 128 B", 1_000_000, 128, 96, 0.3),
    Load("10M x 128 B", 10_000_000, 128, 128, 0.3),
]
DECLARED_WITHIN = 120.0  # seconds
QUEUES, QUEUES_START_MAX_S = 10_000, 1.0


def fill(broker, messages, size):
    """Publishes persistent messages and waits for all confirms. Returns messages per second."""
    client = Client(broker)
    client.channel(1).call("queue.declare", queue=QUEUE, durable=True)
    client.channel(2).call("confirm.select")
    publish = client.content(2, "", QUEUE, bodies.make(1, 1, size), PERSISTENT)
    began, sent, confirmed = time.monotonic(), 0, 0
    while confirmed < messages:
        while sent < messages and sent - confirmed <= UNCONFIRMED - PER_WRITE:
            count = min(PER_WRITE, messages - sent)
            client.send(publish * count)
            sent += count
        singles = 0
        for event in client.receive(30.0):
            if isinstance(event, Confirm) and event.multiple:
                confirmed, singles = event.tag, 0
            elif isinstance(event, Confirm):
                singles += 1
        confirmed += singles
    rate = messages / (time.monotonic() - began)
    client.close()
    return rate


def steady_memory(broker):
    """Returns the resident and anonymous bytes when they no longer fall."""
    began = changed = time.monotonic()
    least = broker.memory()
    while time.monotonic() - changed < STEADY and time.monotonic() - began < STEADY_WITHIN:
        time.sleep(0.2)
        if (now := broker.memory()) < least - MB:
            least, changed = now, time.monotonic()
    rows = pathlib.Path(f"/proc/{broker.process.pid}/status").read_text().splitlines()
    anonymous = next(int(row.split()[1]) * 1024 for row in rows if row.startswith("RssAnon:"))
    return broker.memory(), anonymous


def start_times(broker, queue):
    times = []
    for _ in range(STARTS):
        broker.kill()
        began = time.monotonic()
        broker.launch()
        times.append(first_delivery(broker, queue) - began)
    return times


def count(broker, queue):
    client = Client(broker)
    number = client.channel(1).ready(queue)
    client.close()
    return number


def summary(times):
    return f"median {statistics.median(times) * 1000:.0f} ms of {', '.join(f'{value * 1000:.0f}' for value in times)}"


@pytest.fixture
def broker(request):
    with running_broker(request, "recovery") as warren:
        yield warren


@pytest.mark.parametrize("load", LOADS, ids=lambda load: load.name)
def test_backlog_needs_little_memory_and_does_not_delay_the_start(broker, load):
    rate = fill(broker, load.messages, load.size)
    memory, anonymous = steady_memory(broker)
    figures = f"{memory / MB:.0f} MB resident, {anonymous / MB:.0f} anonymous, filled at {rate:,.0f}/s"
    print(f"{load.name}: {figures}", flush=True)
    assert memory <= load.memory_max_mb * MB
    times = start_times(broker, QUEUE)
    print(f"{load.name}: first delivery after {summary(times)}", flush=True)
    assert statistics.median(times) <= load.start_max_s
    assert count(broker, QUEUE) == load.messages
    memory, anonymous = steady_memory(broker)
    print(f"{load.name}: after the restart {memory / MB:.0f} MB resident, {anonymous / MB:.0f} anonymous", flush=True)


def test_many_queues_do_not_delay_the_start(broker):
    client = Client(broker)
    channel = client.channel(1)
    channel.call("confirm.select")
    began = time.monotonic()
    for name in range(QUEUES):
        channel.send("queue.declare", queue=f"q{name}", durable=True, nowait=True)
    channel.send("queue.declare", queue=f"q{QUEUES - 1}", passive=True)
    channel.expect("queue.declare-ok", DECLARED_WITHIN)
    took = time.monotonic() - began
    channel.publish_confirmed(f"q{QUEUES - 1}", b"x", delivery_mode=2)
    client.close()
    memory, _ = steady_memory(broker)
    print(f"{QUEUES} queues: declared in {took:.2f} s, {memory / MB:.0f} MB resident", flush=True)
    times = start_times(broker, f"q{QUEUES - 1}")
    print(f"{QUEUES} queues: first delivery after {summary(times)}", flush=True)
    assert statistics.median(times) <= QUEUES_START_MAX_S
    client = Client(broker)
    channel = client.channel(1)
    missing = [name for name in range(0, QUEUES, max(1, QUEUES // 100)) if not channel.exists("queue", f"q{name}")]
    client.close()
    assert missing == []
