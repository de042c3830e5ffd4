"""Celery with a real worker and results over the broker, and kombu alone."""

import contextlib
import json
import os
import subprocess
import sys
import time

import pytest
from celery import chain, group
from kombu import Connection, Consumer, Exchange, Producer, Queue

from tests.clients import celery_tasks
from tests.clients.celery_tasks import NAME, POISON_QUEUE, add, app, fail, flaky, kill_worker, length, now, slow
from tests.support.amqp.expectations import unique
from tests.support.backlogs import depth
from tests.support.mirrored import await_mirrors, policy
from tests.support.paths import ROOT
from tests.support.waiting import wait_for

WITHIN = 20  # seconds

# The client cannot change its broker, so one process runs all of these tests.
pytestmark = pytest.mark.xdist_group("celery")


def url_of(broker):
    return f"amqp://guest:guest@{broker.address}:{broker.port}//"


@contextlib.contextmanager
def worker_process(url, name, queues, *pool):
    """pytest shows the output of the worker if a test fails."""
    command = [sys.executable, "-m", "celery", "-A", celery_tasks.__name__, "-b", url, "worker"]
    command += ["-n", f"{name}@here", *pool, "-Q", queues, "-l", "INFO"]
    process = subprocess.Popen(command, cwd=ROOT, env={**os.environ, "C_FORCE_ROOT": "1"})
    try:
        yield process
    finally:
        # SIGTERM comes first, because a killed worker leaves the processes of its pool running.
        process.terminate()
        try:
            process.wait(10)
        except subprocess.TimeoutExpired:
            process.kill()


@contextlib.contextmanager
def running_worker(name, *pool):
    with worker_process(app.conf.broker_url, name, f"{NAME},{NAME}.topic", *pool) as process:
        wait_for(lambda: app.control.ping([f"{name}@here"], timeout=0.5), WITHIN, f"the worker {name} responds")
        yield process


@pytest.fixture(scope="module", autouse=True)
def worker(broker):
    app.conf.broker_url = url_of(broker)
    with running_worker("first", "-c", "2"):
        yield


def test_worker_responds_to_a_ping():
    """A worker starts and responds over the fanout control exchange."""
    assert app.control.ping(timeout=WITHIN, limit=1) == [{"first@here": {"ok": "pong"}}]


def test_task_returns_its_result_or_error():
    """A task returns its result or its error."""
    assert add.delay(2, 3).get(timeout=WITHIN) == 5
    with pytest.raises(ValueError, match="^on purpose$"):
        fail.delay().get(timeout=WITHIN)


def test_many_tasks_return_their_results():
    """200 tasks return their results."""
    assert sorted(group(add.s(number, 0) for number in range(200))().get(timeout=WITHIN)) == list(range(200))


def test_chain_passes_results_on():
    """A chain passes results to the next task."""
    assert chain(add.s(1, 2), add.s(3), add.s(4))().get(timeout=WITHIN) == 10


def test_countdown_delays_a_task():
    """A task with a countdown runs late, with a higher prefetch meanwhile."""
    start = time.time()
    results = [now.apply_async(countdown=1) for _ in range(5)]
    for late in results:
        assert late.get(timeout=WITHIN) - start >= 0.9


def test_task_is_retried():
    """A task is retried."""
    assert flaky.delay().get(timeout=WITHIN) == 2


def test_large_argument_arrives():
    """An argument of 2 MB arrives."""
    assert length.delay("x" * 2_000_000).get(timeout=WITHIN) == 2_000_000


def test_task_is_routed_by_topic():
    """A task is routed by topic."""
    assert add.apply_async((1, 1), exchange=f"{NAME}.topic", routing_key="media.video.hd").get(timeout=WITHIN) == 2


def test_worker_stops_and_starts_consuming():
    """The worker lists its queues, and stops and starts consuming on request."""

    def queues():
        return {queue["name"] for queue in app.control.inspect(timeout=2).active_queues()["first@here"]}

    assert queues() == {NAME, f"{NAME}.topic"}
    app.control.cancel_consumer(NAME, reply=True)
    assert queues() == {f"{NAME}.topic"}
    app.control.add_consumer(NAME, reply=True)
    assert add.delay(1, 2).get(timeout=WITHIN) == 3


def test_task_of_a_killed_worker_is_redelivered(tmp_path):
    """A task of a killed worker is redelivered to another."""
    started = tmp_path / "started"
    app.control.cancel_consumer(NAME, destination=["first@here"], reply=True)
    # A worker replies before it cancels.
    with app.connection() as connection:
        wait_for(lambda: connection.default_channel.queue_declare(NAME, passive=True).consumer_count == 0)
    with running_worker("doomed", "-P", "solo") as doomed:
        pending = slow.delay(str(started))
        wait_for(lambda: started.exists() and started.read_text())
        doomed.kill()
    app.control.add_consumer(NAME, destination=["first@here"], reply=True)
    assert pending.get(timeout=WITHIN) is True
    assert started.read_text() == "started\n" * 2


def test_task_that_kills_its_worker_is_parked(cluster, tmp_path):
    """A task that kills its worker is parked on a mirrored queue, while Celery declares the queue as before."""
    a, b = cluster.form("disc", "disc")
    policy(a, pattern=f"^{POISON_QUEUE}", ha_sync_mode="automatic")
    parked, started = f"{POISON_QUEUE}.parked", tmp_path / "started"
    for queue in (POISON_QUEUE, parked):
        a.declare(queue=queue, durable=True)
        await_mirrors(a, "a", "b", queue=queue)
    changes = {"x-delivery-limit": 2, "x-dead-letter-exchange": "", "x-dead-letter-routing-key": parked}
    a.ctl("update_queue", POISON_QUEUE, json.dumps(changes))
    with worker_process(url_of(b), "poisoned", POISON_QUEUE, "-c", "1"), app.connection_for_write(url_of(b)) as connection:
        kill_worker.apply_async((str(started),), queue=POISON_QUEUE, connection=connection)
        wait_for(lambda: depth(a, parked) == 1, 3 * WITHIN, "the task is parked")
    assert started.read_text() == "started\n" * 3
    assert depth(a, POISON_QUEUE) == 0


def test_kombu_producer_reaches_a_consumer(broker):
    """kombu: a producer with retry and a consumer with a callback."""
    got = []
    with Connection(url_of(broker), transport_options={"confirm_publish": True}) as connection:
        exchange = Exchange(unique("kombu"), "direct", durable=False, auto_delete=True)
        queue = Queue(unique("kombu"), exchange, "k", durable=False, auto_delete=True)

        def on_message(body, message):
            got.append(body)
            message.ack()

        with Consumer(connection, [queue], callbacks=[on_message], accept=["json"]):
            producer = Producer(connection.channel(), serializer="json")
            for number in range(10):
                producer.publish({"n": number}, exchange=exchange, routing_key="k", retry=True, declare=[queue])
            while len(got) < 10:
                connection.drain_events(timeout=10)
    assert got == [{"n": number} for number in range(10)]


def test_kombu_simple_queue_returns_its_messages(broker):
    """kombu: a SimpleQueue returns the messages that were put in."""
    lifetime = {"durable": False, "auto_delete": True}
    with (
        Connection(url_of(broker)) as connection,
        connection.SimpleQueue(unique("kombu"), queue_opts=lifetime, exchange_opts=lifetime) as queue,
    ):
        for number in range(3):
            queue.put({"n": number})
        for number in range(3):
            message = queue.get(timeout=10)
            assert message.payload == {"n": number}
            message.ack()
