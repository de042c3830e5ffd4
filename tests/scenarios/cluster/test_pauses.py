"""A node that stands still for a while only makes clients wait."""

import concurrent.futures

import pytest

from tests.support.clients import DOWN, PERSISTENT, confirming
from tests.support.cluster import SHORT_WAIT
from tests.support.mirrored import numbered
from tests.support.waiting import wait_for

QUORUM = {"x-queue-type": "quorum"}
BODIES = numbered(20, "m")


def test_clients_wait_for_a_paused_owner(cluster):
    """Publishes, acks, declarations and transactions for a node that is marked down take effect when it resumes."""
    a, b, c = cluster.form("disc", "disc", "disc", options=("--shards", "2"))
    for queue in ("plain", "confirmed", "committed", "acked"):
        c.declare(queue=queue, durable=True)
    plain, confirmed, committing, declaring, consumer = (a.channel() for _ in range(5))
    confirming(c.channel()).publish_confirmed("acked", b"once")
    consumer.consume("acked")
    (delivery,) = consumer.expect_bodies(b"once")
    confirming(confirmed)
    committing.call("tx.select")
    c.freeze()
    cluster.await_running(a, b)
    for body in BODIES:
        for channel, queue in (plain, "plain"), (confirmed, "confirmed"), (committing, "committed"):
            channel.publish(queue, body, **PERSISTENT)
    committing.send("tx.commit")
    declaring.send("queue.declare", queue="plain", durable=True)
    consumer.send("basic.ack", delivery_tag=delivery.delivery_tag)
    assert plain.ready(plain.queue()) == 0, "another queue of a channel whose publishes wait"
    a.ctl("purge_queue", "plain", exit_code=69, output="down")
    c.thaw()
    assert all(confirmed.outcomes(len(BODIES))), "the confirms"
    committing.expect("tx.commit-ok")
    declaring.expect("queue.declare-ok")
    for queue in ("plain", "confirmed", "committed"):
        assert plain.drain(queue) == BODIES, f"the messages of {queue}"
    plain.publish("acked", b"next")
    consumer.expect_bodies(b"next")


def test_clients_of_a_paused_node_lose_nothing(cluster):
    """Clients of a paused node get their confirms and declarations, although its queue has failed over meanwhile."""
    a, b, c = cluster.form("disc", "disc", "disc")
    c.declare(queue="q", durable=True, arguments=QUORUM)
    publisher, declaring = confirming(c.channel()), c.channel()
    confirming(a.channel()).publish_confirmed("q", b"before")
    c.freeze()
    for body in BODIES:
        publisher.publish("q", body)
    declaring.send("queue.declare", exclusive=True)
    cluster.await_running(a, b)
    c.thaw()
    assert all(publisher.outcomes(len(BODIES))), "the confirms"
    declaring.expect("queue.declare-ok")
    assert a.channel().drain("q") == [b"before", *BODIES]


@pytest.mark.parametrize("missing", ["owner", "majority"])
def test_publisher_without_credit_learns_why_it_waits(cluster, missing):
    """A publisher whose waiting messages have used up its credit is blocked with a reason; other connections are
    not."""
    a, b, c = cluster.form("disc", "disc", "disc", options=("--shards", "1"))
    a.declare(queue="other", durable=True, arguments=QUORUM | {"x-quorum-initial-group-size": 1})
    if missing == "owner":
        c.declare(queue="q", durable=True)
        frozen, reason = [c], f"waiting for node {c.name}"
    else:
        a.declare(queue="q", durable=True, arguments=QUORUM)
        frozen, reason = [b, c], "waiting for "
    publisher = confirming(a.channel())
    for node in frozen:
        node.freeze()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        sending = pool.submit(lambda: [publisher.publish("q", bytes(1_000_000)) for _ in range(20)])
        assert publisher.connection.expect("connection.blocked").reason.startswith(reason)
        assert reason in a.ctl("list_connections", "state", "blocked_reason")
        bystander = confirming(a.channel())
        bystander.connection.channel(2).publish("q", b"small")
        for body in BODIES:
            bystander.publish_confirmed("other", body)
        for node in frozen:
            node.thaw()
        sending.result()
    publisher.connection.expect("connection.unblocked")
    assert all(publisher.outcomes(20)), "the confirms"
    assert publisher.ready("q") == 21


def test_waits_end_at_the_limit(cluster):
    """After cluster_publish_timeout, publishes to an unresponsive node are nacked or counted as lost, and requests
    fail."""
    a, _, c = cluster.form("disc", "disc", "disc", options=cluster.configured(SHORT_WAIT))
    c.declare(queue="q", durable=True)
    plain, confirmed = a.channel(), confirming(a.channel())
    c.freeze()
    plain.publish("q", b"dropped")
    confirmed.publish("q", b"nacked")
    plain.expect_refusal("basic.get", 404, DOWN.format(c.name, "q"), queue="q")
    confirmed.expect("basic.nack")
    line = "queue_unavailable: queue 'q' in vhost '/' has lost up to 1 message"
    wait_for(lambda: line in a.log(), what="the loss is logged")


def test_stop_logs_the_publishes_that_still_wait(cluster):
    """A node that stops while publishes without confirms wait for an unresponsive node logs their number."""
    a, _, c = cluster.form("disc", "disc", "disc")
    c.declare(queue="q", durable=True)
    channel = a.channel()
    c.freeze()
    for body in BODIES:
        channel.publish("q", body)
    channel.connection.close()
    a.stop()
    assert f"this node is stopping, and loses up to {len(BODIES)} messages" in a.log()


def test_purge_needs_a_majority(cluster):
    """A quorum queue without a majority refuses a purge, and keeps its messages."""
    a, b, c = cluster.form("disc", "disc", "disc")
    a.declare(queue="q", durable=True, arguments=QUORUM)
    channel = confirming(a.channel())
    channel.publish_confirmed("q", b"kept")
    b.freeze()
    c.freeze()
    wait_for(lambda: a.queues(columns=("state",)) == ["minority"], what="the queue has no majority")
    channel.expect_refusal("queue.purge", 406, queue="q")
    b.thaw()
    c.thaw()
    assert channel.drain("q") == [b"kept"]


def test_report_tells_an_unresponsive_node_from_a_failed_one(cluster):
    """cluster_report shows a node as unresponsive while clients wait for it, and as down once it is considered failed."""
    a, _, c = cluster.form("disc", "disc", "disc")

    def state():
        return {node["name"]: node["state"] for node in a.rows("cluster_report")["nodes"]}[c.name]

    c.freeze()
    wait_for(lambda: a.running() == "ab", what="a notices the pause")
    assert state() == "unresponsive"
    c.kill()
    wait_for(lambda: state() == "down", what="c is listed as down")
