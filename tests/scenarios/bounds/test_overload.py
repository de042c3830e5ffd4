"""No client waits behind work for another resource, and operators can end a lasting memory alarm."""

import socket
import time

import pytest

from tests.support.doctor import execute, find
from tests.support.tenant.products import MB, PATIENCE_S, call, confirming, count_of, publish
from tests.support.waiting import wait_for

STUCK_LETTERS = 1500  # more than a queue may have unconfirmed


@pytest.mark.parametrize("fault", ["full", "stopped"])
def test_a_stuck_dead_letter_target_holds_up_no_other_target(cluster, fault):
    a, b, _ = cluster.form("disc", "disc", "disc", options=("--shards", "1"))
    b.declare(queue="stuck", durable=True)
    if fault == "full":
        a.ctl("set_policy", "full", "^stuck$", '{"max-length": 1, "overflow": "reject-publish"}')
    channel = confirming(a, {})
    call(channel, "queue.declare", queue="healthy", durable=True)
    call(channel, "queue.declare", queue="retries", durable=True, arguments={"x-message-ttl": 0, "x-dead-letter-exchange": ""})
    call(channel, "queue.bind", queue="retries", exchange="amq.fanout")
    if fault == "stopped":
        b.stop()
    for key in ["stuck"] * STUCK_LETTERS + ["healthy"]:
        channel.publish(key, b"m", "amq.fanout", delivery_mode=2)
    assert all(channel.outcomes(STUCK_LETTERS + 1, PATIENCE_S))
    wait_for(lambda: count_of(channel, "healthy") == 1, what="the letter for the healthy queue arrives")

    if fault == "full":
        a.ctl("clear_policy", "full")
    else:
        b.start()
    observer = confirming(b, {})
    wait_for(lambda: count_of(observer, "stuck") >= STUCK_LETTERS, PATIENCE_S, "the other letters arrive")


@pytest.mark.parametrize("command", [("delete_queue", "source"), ("clear_policy", "dead")], ids=lambda command: command[0])
def test_dead_letters_for_a_stuck_target_outlive_their_source_and_its_policy(cluster, command):
    node = cluster.node("a", "--shards", "1").start()
    channel = confirming(node, {})
    for queue in ("stuck", "healthy"):
        call(channel, "queue.declare", queue=queue, durable=True)
    node.ctl("set_policy", "full", "^stuck$", '{"max-length": 1, "overflow": "reject-publish"}')
    node.ctl("set_policy", "dead", "^source$", '{"dead-letter-exchange": ""}')
    call(channel, "queue.declare", queue="source", durable=True, arguments={"x-message-ttl": 0})
    call(channel, "queue.bind", queue="source", exchange="amq.fanout")
    for key in ["stuck"] * STUCK_LETTERS + ["healthy"]:
        channel.publish(key, b"m", "amq.fanout", delivery_mode=2)
    assert all(channel.outcomes(STUCK_LETTERS + 1, PATIENCE_S))
    wait_for(lambda: count_of(channel, "healthy") == 1, what="the letters for the stuck queue are parked")

    node.ctl(*command)
    node.ctl("clear_policy", "full")
    wait_for(lambda: count_of(channel, "stuck") == STUCK_LETTERS, what="all letters arrive")


def test_the_messages_of_a_worker_that_dies_while_it_is_blocked_are_requeued(cluster):
    node = cluster.node("a").start()
    node.declare(queue="work", durable=True)
    worker = node.channel()
    worker.publish("work", b"job")
    worker.consume("work")
    worker.expect_bodies(b"job")
    node.ctl("set_vm_memory_high_watermark", "0")
    wait_for(lambda: node.ctl_code("check_alarms") != 0, what="the alarm is raised")
    worker.publish("results", b"result")
    worker.connection.expect("connection.blocked")
    worker.connection.close_socket()

    heir = node.channel()
    heir.consume("work")
    heir.expect_bodies(b"job")


def test_a_paused_publisher_that_has_closed_its_socket_loses_nothing(cluster):
    """A write to the closed socket, to find out whether the client is alive, would make its kernel discard the unsent publishes."""
    count, pause_s = 1000, 4
    node = cluster.node("a", "--shards", "1").start()
    node.declare(queue="results", durable=True)
    node.declare(queue="work", durable=True)
    publisher = node.connect(capabilities={}).channel()
    publisher.connection.socket.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, MB)
    publisher.consume("work")
    node.ctl("set_vm_memory_high_watermark", "0")
    wait_for(lambda: node.ctl_code("check_alarms") != 0, what="the alarm is raised")
    for _ in range(count):
        publisher.publish("results", bytes(200))
    publisher.connection.close_socket()

    time.sleep(pause_s)  # the length of the fault; the node checks on paused clients every second
    node.ctl("set_vm_memory_high_watermark", "0.4")
    observer = node.channel()
    wait_for(lambda: count_of(observer, "results") == count, what="all publishes arrive")


def test_a_slow_consumer_is_not_closed_while_it_reads(cluster):
    """The delivery holds the memory alarm, but closing the connection would only start the same delivery again."""
    body_bytes, reading_s = 60 * MB, 14  # the last resort acts after ten seconds
    node = cluster.node("a", "--shards", "1").start()
    channel = confirming(node, {})
    call(channel, "queue.declare", queue="large", durable=True)
    publish(channel, bytes(body_bytes), "large")
    consumer = node.connect(capabilities={}).channel()
    consumer.send("basic.get", queue="large")
    node.ctl("set_vm_memory_high_watermark", "absolute", "40MB")

    began, received = time.monotonic(), 0
    while received < body_bytes:
        data = consumer.connection.socket.recv(256 << 10)
        assert data, "the node has closed the connection"
        received += len(data)
        time.sleep(max(0, began + reading_s * received / body_bytes - time.monotonic()))
    assert "resource_error" not in node.log()


def test_a_busy_worker_is_not_closed_for_its_unread_deliveries(cluster):
    """They hold the memory alarm, but a delivery without acknowledgement exists nowhere else. An earlier direct reply must not count."""
    body_bytes, busy_s = 60 * MB, 12  # the last resort acts after ten seconds
    node = cluster.node("a", "--shards", "1").start()
    channel = confirming(node, {})
    call(channel, "queue.declare", queue="large", durable=True)
    publish(channel, bytes(body_bytes), "large")
    worker = node.connect(capabilities={}).channel()
    call(channel, "queue.declare", queue="requests")
    worker.consume("amq.rabbitmq.reply-to", no_ack=True)
    worker.publish("requests", reply_to="amq.rabbitmq.reply-to")
    wait_for(lambda: count_of(channel, "requests") == 1, what="the request arrives")
    channel.publish(channel.get("requests", no_ack=True).properties["reply_to"], bytes(20 * MB))
    worker.expect("basic.deliver", PATIENCE_S)
    worker.send("basic.get", queue="large", no_ack=True)
    node.ctl("set_vm_memory_high_watermark", "absolute", "40MB")

    time.sleep(busy_s)  # the length of the fault
    receive_bytes(worker, body_bytes)


def test_doctor_names_the_connection_that_holds_the_memory_alarm(cluster):
    """The records of unacknowledged deliveries stay in memory, where neither paging nor other consumers free them."""
    count, delivery_bytes = 300_000, 60
    node = cluster.node("a", "--shards", "1").start()
    channel = confirming(node, {})
    call(channel, "queue.declare", queue="backlog", durable=True)
    publisher = node.channel()
    for _ in range(count):
        publisher.publish("backlog", b"")
    wait_for(lambda: count_of(channel, "backlog") == count, PATIENCE_S, "all messages are enqueued")
    hoarder = node.channel()
    hoarder.send("basic.consume", queue="backlog")
    receive_bytes(hoarder, count * delivery_bytes)

    # The node uses about 67 MB now, and about 40 MB with the same messages requeued.
    node.ctl("set_vm_memory_high_watermark", "absolute", "52MB")
    (holder,) = wait_for(
        lambda: [one for one in find(node, "memory_holder") if "Connection '" in one["text"]], PATIENCE_S, "doctor names the holder"
    )
    assert count_of(channel, "backlog") < count, "the node itself closes no connection"
    execute(node, holder["remedies"][0]["commands"][0])
    wait_for(lambda: count_of(channel, "backlog") == count, PATIENCE_S, "the unacked messages are requeued")
    wait_for(lambda: node.ctl_code("check_alarms") == 0, PATIENCE_S, "the alarm ends")


def receive_bytes(channel, count):
    """Reads at least this much from the channel's socket, without decoding it."""
    while count > 0:
        data = channel.connection.socket.recv(256 << 10)
        assert data, "the node has closed the connection"
        count -= len(data)
