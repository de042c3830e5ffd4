"""Queues whose owner stops, and their clients."""

import re
import time

import pytest

from tests.support.amqp.connection import CAPABILITIES
from tests.support.amqp.expectations import Timeout
from tests.support.clients import DOWN, PERSISTENT, confirming
from tests.support.cluster import SHORT_TICK
from tests.support.speed import check_speed, measured
from tests.support.waiting import PATIENCE, wait_for


def stop_owner(cluster, **queues):
    """Starts three nodes, declares these queues with one message each at the first node, and stops it."""
    a, b, c = cluster.form("disc", "disc", "disc")
    channel = confirming(a.channel())
    for name, declare in queues.items():
        channel.call("queue.declare", queue=name, **declare)
        channel.publish_confirmed(name, b"kept", **PERSISTENT)
    channel.connection.close()
    wait_for(lambda: set(queues) <= set(c.queues()), what="the queues are listed")
    a.stop()
    wait_for(lambda: b.running() == "bc" == c.running(), what="the owner is marked down")
    return a, b, c


@pytest.mark.checklist("cluster", 37)
@pytest.mark.checklist("mirroring", 12)
def test_durable_queue_is_unavailable_without_its_owner(cluster):
    """While the owner of a durable queue is down, every operation fails with 404 and names the owner; a publish is
    nacked."""
    a, b, c = stop_owner(cluster, d={"durable": True})
    channel = b.channel()
    down = DOWN.format(a.name, "d")
    for method, arguments in (
        ("queue.declare", {"passive": True}),
        ("queue.declare", {"durable": True}),
        ("queue.declare", {"durable": True, "arguments": {"x-max-length": 1}}),
        ("basic.get", {}),
        ("basic.consume", {}),
        ("queue.purge", {}),
        ("queue.bind", {"exchange": "amq.direct"}),
        ("queue.unbind", {"exchange": "amq.direct"}),
        ("queue.delete", {}),
        ("queue.delete", {"if_empty": True}),
        ("queue.delete", {"if_unused": True}),
    ):
        channel.expect_refusal(method, 404, down, queue="d", **arguments)
    channel.publish("d", b"dropped")
    confirming(channel).publish("d", b"refused")
    channel.expect("basic.nack")
    channel.publish("d", b"returned", mandatory=True)
    assert channel.expect("basic.return").reply_text == "NO_ROUTE", "the reason of the return"
    channel.expect("basic.nack")
    for node in (b, c):
        assert node.queues(columns=("name", "state")) == [("d", "down")], f"the queues that {node.name} lists"
        assert (node.queues("--offline"), node.queues("--online")) == (["d"], [])
    a.start()
    cluster.await_running(a, b, c)
    wait_for(lambda: b.queues(columns=("name", "state")) == [("d", "running")], what="the queue is running again")
    assert b.channel().drain("d") == [b"kept"], "the messages"


@pytest.mark.checklist("cluster", 37)
def test_transient_queue_is_deleted_with_its_owner(cluster):
    """A transient queue is deleted when its owner goes down, and can be redeclared at another node."""
    a, b, c = stop_owner(cluster, t={})
    channel = b.channel()
    for method in ("basic.get", "basic.consume", "queue.purge"):
        channel.expect_refusal(method, 404, "no queue 't' in vhost '/'", queue="t")
    channel.expect_refusal("queue.declare", 404, "no queue 't' in vhost '/'", queue="t", passive=True)
    confirming(channel).publish_confirmed("t", b"unroutable")
    assert channel.call("queue.declare", queue="t").message_count == 0, "the message count of the new queue"
    a.start()
    cluster.await_running(a, b, c)
    assert a.queues(columns=("name", "node")) == [("t", b.name)], "the queue and its owner"


@pytest.mark.checklist("cluster", 37)
def test_bindings_are_inactive_without_the_owner(cluster):
    """Bindings of a durable queue are inactive while its owner is down, and work again afterwards."""
    a, b, c = cluster.form("disc", "disc", "disc")
    channel = a.channel()
    channel.call("queue.declare", queue="d", durable=True)
    channel.exchange("direct", exchange="x", durable=True)
    channel.bind("d", "x", "key")
    channel.connection.close()
    a.stop()
    wait_for(lambda: b.running() == "bc")
    publisher = confirming(b.channel())
    publisher.publish("key", b"", exchange="x", mandatory=True)
    publisher.expect("basic.return")
    publisher.expect("basic.nack")
    a.start()
    cluster.await_running(a, b, c)
    publisher.publish_confirmed("key", b"again", exchange="x", mandatory=True)
    assert b.channel().drain("d") == [b"again"], "the messages"


@pytest.mark.checklist("cluster", 38)
def test_bindings_of_a_transient_queue_go_with_its_owner(cluster):
    """A transient queue is deleted with its owner, as are its bindings and auto-delete exchanges without other
    bindings."""
    a, b, c = cluster.form("disc", "disc", "disc")
    channel = a.channel()
    channel.call("queue.declare", queue="t")
    channel.exchange("fanout", exchange="x", auto_delete=True, durable=True)
    channel.bind("t", "x")
    channel.bind("t", "amq.direct", "key")
    channel.connection.close()
    wait_for(lambda: len(c.rows("list_bindings")) == 3, what="the bindings are listed")
    a.stop()
    wait_for(lambda: b.running() == "bc" == c.running())
    for node in (b, c):
        assert (node.queues(), node.rows("list_bindings")) == ([], []), f"the queues that {node.name} lists"
        assert not node.channel().exists("exchange", "x"), "whether the exchange exists"


@pytest.mark.checklist("cluster", 39)
def test_consumers_are_cancelled_when_the_owner_dies(cluster):
    """When the owner dies, consumers at other nodes get basic.cancel after about a second if their client supports
    it."""
    a, b, _ = cluster.form("disc", "disc", "disc")
    queues = {"d": {"durable": True}, "t": {}}
    owner = a.channel()
    for name, declare in queues.items():
        owner.call("queue.declare", queue=name, **declare)
    notified = {name: b.channel() for name in queues}
    not_notified = b.connect(capabilities={**CAPABILITIES, "consumer_cancel_notify": False}).channel()
    for name, channel in notified.items():
        channel.consume(name, consumer_tag=name)
    not_notified.consume("d")
    a.kill()
    began = time.monotonic()
    for name, channel in notified.items():
        assert channel.expect("basic.cancel").consumer_tag == name, "the tag of the cancelled consumer"
    took = time.monotonic() - began
    check_speed("notifying the clients", took, 1.5)
    not_notified.expect_silence()
    not_notified.call("queue.declare", queue="other")  # the channel stays open


@pytest.mark.checklist("cluster", 40)
def test_transient_queues_can_be_redeclared_after_a_crash(cluster):
    """After a crash, clients redeclare the node's transient and exclusive queues without waiting for net_ticktime, and
    its other transient queues do not hold up publishers."""
    a, b, _ = cluster.form("disc", "disc", "disc")
    before = a.channel()
    for queue, is_exclusive in (("transient", False), ("exclusive", True), ("abandoned", True)):
        before.call("queue.declare", queue=queue, exclusive=is_exclusive)
        before.bind(queue, "amq.fanout")
    a.kill()
    wait_for(lambda: b.running() == "bc", what="a is down")
    b.channel().expect_refusal("queue.declare", 406, queue="transient", arguments={"x-max-length": "bad"})
    assert "transient" in b.queues(), "an invalid declaration deletes nothing"
    after = confirming(b.channel())
    for queue, is_exclusive in (("transient", False), ("exclusive", True)):
        after.call("queue.declare", queue=queue, exclusive=is_exclusive)
        after.bind(queue, "amq.fanout")
    after.publish_confirmed(body=b"new", exchange="amq.fanout")
    assert after.drain("transient") == after.drain("exclusive") == [b"new"]


def test_exclusive_queues_go_with_their_node(cluster):
    """Exclusive queues are deleted for good when the node of their connection dies."""
    a, b, c = cluster.form("disc", "disc", "disc", options=cluster.configured(SHORT_TICK))
    channel = a.channel()
    channel.call("queue.declare", queue="e", exclusive=True)
    channel.call("queue.declare", queue="durable e", exclusive=True, durable=True)
    wait_for(lambda: len(c.queues()) == 2, what="the queues are listed")
    a.kill()
    wait_for(lambda: b.queues() == [] == c.queues(), within=2 * PATIENCE, what="the queues are deleted")
    a.start()
    for node in cluster.await_running(a, b, c):
        assert node.queues() == [], f"the queues of {node.name}"


def test_unacked_messages_return_with_their_owner(cluster):
    """After the owner dies, late acks have no effect, unacked messages are redelivered, and other queues continue."""
    a, b, c = cluster.form("disc", "disc", "disc")
    channel, other = confirming(b.channel()), confirming(b.channel())
    a.declare(queue="d", durable=True)
    other.call("queue.declare", queue="other", durable=True)
    for number in range(3):
        channel.publish_confirmed("d", b"%d" % number, **PERSISTENT)
    channel.consume("d")
    deliveries = channel.expect_bodies(b"0", b"1", b"2")
    channel.send("basic.ack", delivery_tag=deliveries[0].delivery_tag)
    wait_for(lambda: a.queues(columns=("name", "messages")) == [("d", 2), ("other", 0)])
    a.kill()
    channel.expect("basic.cancel", within=3)
    other.publish_confirmed("other", b"unaffected")
    channel.send("basic.ack", delivery_tag=deliveries[1].delivery_tag)
    channel.call("basic.qos", prefetch_count=5)  # the channel stays open
    a.start()
    cluster.await_running(a, b, c)
    channel.send("basic.ack", delivery_tag=deliveries[2].delivery_tag)
    channel.consume("d")
    again = channel.expect_bodies(b"1", b"2")
    assert [message.redelivered for message in again] == [True, True], "the redelivered flags"


def test_publishes_in_flight_are_nacked(cluster):
    """Publishes that have no confirm when their queue's owner is killed are nacked."""
    a, b, c = cluster.form("disc", "disc", "disc")
    a.declare(queue="d", durable=True)
    channel = confirming(b.channel())
    channel.publish_confirmed("d", b"before", **PERSISTENT)
    a.freeze()
    began = time.monotonic()
    for _ in range(20):
        channel.publish("d", b"under way", **PERSISTENT)
    channel.send("basic.get", queue="d")
    a.kill()
    nacked = 0
    while nacked < 20:
        answer = channel.next(within=3)
        assert answer.name in ("basic.nack", "channel.close"), answer
        nacked = max(nacked, answer.delivery_tag - 1) if answer.name == "basic.nack" else 20
    took = time.monotonic() - began
    check_speed("notifying the clients", took, 1.5)
    a.start()
    cluster.await_running(a, b, c)


def test_stopping_node_closes_its_clients(cluster):
    """stop_app and stop close client connections with 320; a kill closes them without a reason."""
    a, b, _ = cluster.form("disc", "disc", "disc")
    reason = re.compile("broker forced connection closure with reason 'shutdown'")
    connection = a.connect()
    a.ctl("stop_app")
    connection.expect_connection_error(320, reason)
    a.ctl("start_app")
    a.await_serving()
    connection = a.connect()
    a.stop()
    connection.expect_connection_error(320, reason)
    connection = b.connect()
    b.kill()
    connection.expect_eof()


def test_deliveries_to_a_killed_node_are_requeued(cluster):
    """Unacked deliveries to a node that dies are ready again within two seconds, marked as redelivered."""
    a, b, _ = cluster.form("disc", "disc", "disc")
    owner = confirming(a.channel())
    owner.call("queue.declare", queue="q")
    for number in range(5):
        owner.publish_confirmed("q", b"%d" % number)
    holder = b.channel()
    holder.consume("q")
    holder.expect_bodies(b"0", b"1", b"2", b"3", b"4")
    b.kill()
    with measured("requeueing the messages", 2):
        wait_for(lambda: owner.ready("q") == 5, what="the messages are ready again")
    assert owner.call("queue.declare", queue="q", passive=True).consumer_count == 0, "the consumers"
    assert [owner.get("q").redelivered for _ in range(5)] == [True] * 5, "the redelivered flags"


def test_frozen_owner_resumes(cluster):
    """An owner that was marked down while frozen serves its durable queue again and keeps all confirmed messages."""
    a, b, c = cluster.form("disc", "disc", "disc")
    a.declare(queue="d", durable=True)
    channel = confirming(b.channel())
    for number in range(10):
        channel.publish_confirmed("d", b"%d" % number, **PERSISTENT)
    a.freeze()
    wait_for(lambda: b.running() == "bc" == c.running(), what="the frozen node is marked down")
    channel.publish("d", b"meanwhile")
    a.thaw_and_rejoin()
    channel.expect("basic.ack")
    cluster.await_running(a, b, c)
    channel.publish_confirmed("d", b"after", **PERSISTENT)
    try:
        bodies = c.channel().drain("d")
    except Timeout as late:
        raise AssertionError("the queue does not respond") from late
    assert bodies == [b"%d" % number for number in range(10)] + [b"meanwhile", b"after"], "the messages"
