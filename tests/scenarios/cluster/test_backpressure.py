"""A client that holds too much memory is slowed down, and operators learn of every alarm and closure."""

import contextlib
import time

import pytest

from tests.support.amqp.expectations import Timeout
from tests.support.amqp.frames import method_bytes
from tests.support.api import metric
from tests.support.clients import confirming
from tests.support.doctor import find
from tests.support.mirrored import fill, numbered
from tests.support.operated import operated
from tests.support.tenant.bystander import heap_bytes
from tests.support.waiting import PATIENCE, wait_for

# With the least share of a vhost, a connection may hold 65,535 deliveries, and a consumer's window has 20,000 more.
SMALL_WATERMARK = "vm_memory_high_watermark.absolute = 250MB"
BACKLOG = 100_000


@pytest.mark.parametrize("queue_type", ["classic", "quorum"])
def test_consumer_without_acks_is_paused(cluster, queue_type):
    """A consumer that acks nothing stops receiving at its limit, also from another node. It keeps its connection,
    doctor and list_consumers say why it is idle, and an ack resumes it."""
    a, b = cluster.form("disc", "disc", options=(*cluster.configured(SMALL_WATERMARK), "--shards", "4"))
    a.declare(queue="q", durable=True, arguments={"x-queue-type": queue_type})
    publisher = confirming(a.channel())
    for _ in range(BACKLOG):
        publisher.publish("q")
    assert all(publisher.outcomes(BACKLOG, within=10 * PATIENCE))
    consumer = b.channel()
    consumer.consume("q")
    received = 0
    while not (findings := find(b, "unacked_limit")):
        assert received < BACKLOG, "the consumer holds the whole backlog"
        with contextlib.suppress(Timeout):
            while consumer.next(within=0.3):
                received += 1
    assert "close_connection" in findings[0]["remedies"][1]["commands"][0]
    assert "unacknowledged" in b.rows("list_consumers", "idle_reason")[0]["idle_reason"]
    assert publisher.ready("q") > 0, "the rest of the backlog"
    consumer.send("basic.ack", delivery_tag=received, multiple=True)
    wait_for(lambda: publisher.ready("q") == 0, what="the consumer gets the rest")


def test_short_alarm_is_reported(cluster):
    """An alarm that has ended is counted in a metric, shown by doctor and listed in cluster_report."""
    (node,) = operated(cluster, ("rabbit",))
    node.ctl("set_vm_memory_high_watermark", "absolute", 1)
    wait_for(lambda: node.ctl_code("check_alarms") != 0, what="the alarm is raised")
    node.ctl("set_vm_memory_high_watermark", 0.4)
    wait_for(lambda: node.ctl_code("check_alarms") == 0, what="the alarm clears")
    assert metric(node, "rabbitmq_alarms_raised_total") == 1
    assert "MB are in use" in wait_for(lambda: find(node, "recent_alarm"), what="doctor shows the alarm")[0]["text"]
    node.ctl("cluster_report", output="This node raised its memory alarm")


def test_closure_for_a_limit_is_reported(cluster):
    """A connection that is closed for a limit is counted in a metric, shown by doctor and listed in cluster_report."""
    (node,) = operated(cluster, ("rabbit",), "channel_max_per_node = 1\n")
    connection = node.channel().connection
    connection.send(method_bytes(2, "channel.open"))
    connection.expect_connection_error(530)
    wait_for(lambda: metric(node, "rabbitmq_connections_closed_for_limit_total") == 1, what="the closure is counted")
    wait_for(lambda: find(node, "connection_closed_for_limit"), what="doctor shows the closure")
    node.ctl("cluster_report", output="closed a connection that had exceeded a limit")


def test_moves_do_not_use_up_a_delivery_limit(cluster):
    """A message that a consumer holds while its queue moves between nodes is not discarded by its delivery limit."""
    a, b, c = cluster.form("disc", "disc", "disc")
    a.declare(queue="q", durable=True, arguments={"x-queue-type": "quorum", "x-delivery-limit": 0})
    confirming(c.channel()).publish_confirmed("q", b"job")
    worker = c.channel()
    worker.consume("q")
    worker.expect_bodies(b"job")
    for node in (b, a):
        a.ctl("transfer_queue", "q", node.name)
        wait_for(lambda node=node: node.queues("--local") == ["q"], what="the queue has moved")
    assert c.queues(columns=("name", "messages")) == [("q", 1)]


def test_leaked_channels_are_reported(cluster):
    """doctor names a vhost whose channels approach their share of the memory."""
    node = cluster.node("a", *cluster.configured(SMALL_WATERMARK), "--shards", "1").start()
    while not (findings := find(node, "vhost_channel_memory")):
        connection = node.connect()
        connection.send(b"".join(method_bytes(number, "channel.open") for number in range(1, 2001)))
        for _ in range(2000):
            assert connection.read_frame().channel != 0, "the connection stays open"
    assert "vhost '/'" in findings[0]["text"]


def test_unread_output_of_a_vhost_is_bounded(cluster):
    """Connections that do not read their returned messages share one limit, and another vhost is still served."""
    node = cluster.node("a", *cluster.configured(SMALL_WATERMARK), "--shards", "1").start()
    node.ctl("add_vhost", "other")
    node.ctl("set_permissions", "-p", "other", "guest", ".*", ".*", ".*")
    before = heap_bytes(node)
    for _ in range(16):
        channel = node.channel()
        channel.connection.send_within = 0.5
        with contextlib.suppress(Timeout):
            for _ in range(400):
                channel.publish("nowhere", bytes(100_000), mandatory=True)
    # The share is 62 MB, and each connection may add 1 MB. A buffer's capacity is up to twice its content.
    assert heap_bytes(node) - before < 2 * (62 + 16) << 20
    assert node.ctl_code("check_alarms") == 0
    other = confirming(node.connect(vhost="other").channel())
    other.publish_confirmed(other.queue(), b"served")


def test_large_unread_deliveries_do_not_stop_the_input(cluster):
    """A worker can publish a large result while the next large message of each of its consumers is still unread."""
    node = cluster.node("a").start()
    body = bytes(30 << 20)
    observer = confirming(node.channel())
    observer.queue(queue="out")
    worker = node.channel()
    inputs = ("a", "b", "c")
    for queue in inputs:
        worker.queue(queue=queue)
        worker.bind(queue, "amq.fanout", "")
        worker.call("basic.consume", queue=queue)
    observer.publish_confirmed("", body, exchange="amq.fanout")
    assert [observer.ready(queue) for queue in inputs] == [0, 0, 0], "the messages that were not delivered"
    worker.publish("out", body)
    wait_for(lambda: observer.ready("out") == 1)


def test_pipelined_gets_wait_until_the_client_reads(cluster):
    """Gets that arrive in one packet stop at the limit on unread output, and continue when the client reads."""
    node = cluster.node("a").start()
    count, body = 100, bytes(1 << 20)
    observer = confirming(node.channel())
    observer.queue(queue="q")
    for _ in range(count):
        observer.publish_confirmed("q", body)
    reader = node.channel()
    reader.connection.send(method_bytes(reader.number, "basic.get", queue="q") * count)
    wait_for(lambda: observer.ready("q") <= count - 16)
    time.sleep(1)
    assert observer.ready("q") > count // 2, "the messages that the node has not fetched"
    for _ in range(count):
        assert reader.expect("basic.get-ok").body == body


def test_a_paused_consumer_resumes_when_the_alarm_ends(cluster):
    """A consumer that an alarm has stopped at its unacked limit continues without sending anything."""
    node = cluster.node("a").start()
    publisher = node.channel()
    publisher.queue(queue="q")
    for _ in range(BACKLOG):
        publisher.publish("q")
    wait_for(lambda: publisher.ready("q") == BACKLOG)
    node.ctl("set_vm_memory_high_watermark", "absolute", "1")
    wait_for(lambda: find(node, "memory_alarm"))
    consumer = node.channel()
    consumer.consume("q")
    with contextlib.suppress(Timeout):
        while consumer.next(within=2):
            pass
    assert find(node, "unacked_limit")
    node.ctl("set_vm_memory_high_watermark", "0.6")
    consumer.expect("basic.deliver", within=PATIENCE)


def test_a_consumer_that_has_left_drains_no_queue(cluster):
    """An auto-ack consumer gets no messages if it subscribes and leaves while the queue's owner is unresponsive."""
    a, _, c = cluster.form("disc", "disc", "disc")
    c.declare(queue="q", durable=True)
    fill(c, numbered(100), "q")
    c.freeze()
    wait_for(lambda: a.running() == "ab")
    leaving = a.channel()
    leaving.send("basic.consume", queue="q", no_ack=True)
    leaving.expect_silence()
    leaving.connection.close_socket()
    staying = a.channel()
    staying.send("basic.consume", queue="q", no_ack=True)
    c.thaw_and_rejoin()
    staying.expect("basic.consume-ok")
    staying.expect_bodies(*numbered(100))
