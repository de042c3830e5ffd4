"""The time until a node is marked down, and what continues without it."""

import re
import time

import pytest

from tests.support.clients import Traffic, accepted, confirming
from tests.support.speed import check_speed
from tests.support.waiting import PATIENCE, wait_for

DOWN_WITHIN = 1.0  # seconds
STALL = 0.35  # seconds; shorter than cluster_down_after


def seconds_until_down(node, survivors):
    """Returns the seconds until every survivor lists only the survivors as running."""
    began = time.monotonic()
    names = "".join(sorted(survivor.short for survivor in survivors))
    for survivor in survivors:
        wait_for(
            lambda survivor=survivor: survivor.running() == names, what=f"{survivor.name} lists {node.name} as down"
        )
    return time.monotonic() - began


def test_killed_node_is_marked_down(cluster):
    """All survivors list a killed node as down within a second, whether or not it was the controller's leader."""
    nodes = cluster.form("disc", "disc", "disc", "ram")
    for node in nodes[:3]:
        node.kill()
        took = seconds_until_down(node, [other for other in nodes if other is not node])
        node.start()
        cluster.await_running(*nodes)
        check_speed(f"marking {node.name} down", took, DOWN_WITHIN)


def test_a_publish_that_waits_for_the_end_of_a_queue_outlasts_its_socket(cluster):
    """A script publishes to a transient queue of a killed node and to another one, and exits."""
    a, _, c = cluster.form("disc", "disc", "disc")
    for node in a, c:
        node.declare(queue=node.short)
        node.channel().bind(node.short, "amq.fanout")
    observer, publisher = a.channel(), confirming(a.channel())
    c.kill()
    wait_for(lambda: a.running() == "ab", what="the killed node is marked down")
    publisher.publish("", b"last words", exchange="amq.fanout")
    publisher.connection.close_socket()
    wait_for(lambda: observer.ready("a") == 1, what="the queue of the running node has the message")


def test_a_no_ack_consumer_ends_with_its_socket_although_a_publish_waits(cluster):
    """Otherwise it would take messages that nobody receives."""
    a, _, c = cluster.form("disc", "disc", "disc", options=("--shards", "1"))
    a.declare(queue="work")
    c.declare(queue="ending")
    worker, publisher = confirming(a.channel()), confirming(a.channel())
    worker.call("basic.consume", queue="work", no_ack=True)
    c.kill()
    wait_for(lambda: a.running() == "ab", what="the killed node is marked down")
    worker.publish("ending", b"waits")
    worker.connection.close_socket()
    a.channel()  # the node has seen the end of that socket when it has answered on a new one
    publisher.publish_confirmed("work", b"kept")
    assert publisher.drain("work") == [b"kept"]


@pytest.mark.parametrize("closed", ["channel", "connection"])
def test_a_no_ack_consumer_ends_with_a_close_that_has_to_wait(cluster, closed):
    """The client discards whatever it gets after its close."""
    a, _, c = cluster.form("disc", "disc", "disc", options=("--shards", "1"))
    a.declare(queue="work")
    c.declare(queue="ending")
    worker, publisher = confirming(a.channel()), confirming(a.channel())
    worker.call("basic.consume", queue="work", no_ack=True)
    c.kill()
    wait_for(lambda: a.running() == "ab", what="the killed node is marked down")
    worker.publish("ending", b"waits")
    worker.connection.send_method(worker.number if closed == "channel" else 0, f"{closed}.close", reply_code=200)
    a.channel()  # the node has read the close when it has answered on a new socket
    publisher.publish_confirmed("work", b"kept")
    assert publisher.drain("work") == [b"kept"]


def test_methods_before_a_waiting_close_still_find_their_auto_delete_exchange(cluster):
    """Its last queue ends with a consumer without acks, so that consumer must last until the close has its turn."""
    a, _, c = cluster.form("disc", "disc", "disc", options=("--shards", "1"))
    a.declare(queue="work")
    c.declare(queue="ending")
    client, observer = confirming(a.channel()), a.channel()
    client.call("exchange.declare", exchange="events", type="fanout", auto_delete=True)
    client.call("queue.declare", queue="listener", auto_delete=True)
    client.call("queue.bind", queue="listener", exchange="events")
    client.call("basic.consume", queue="listener", no_ack=True)
    c.kill()
    wait_for(lambda: a.running() == "ab", what="the killed node is marked down")
    client.publish("ending", b"waits")
    client.publish("", b"event", exchange="events")
    client.publish("work", b"kept")
    client.connection.send_method(0, "connection.close", reply_code=200)
    wait_for(lambda: observer.ready("work") == 1, what="the last publish has arrived")


def test_clients_of_a_killed_node_continue_at_once(cluster):
    """A declaration of a transient queue of a killed node, and a confirmed publish to one, wait until that queue is deleted."""
    a, b, c = cluster.form("disc", "disc", "disc")
    for node, name in (a, "stays"), (c, "replies"):
        channel = node.channel()
        channel.call("queue.declare", queue=name, exclusive=node is c)
        channel.bind(name, "amq.fanout")
    returning, publisher = a.channel(), confirming(a.channel())
    c.kill()
    wait_for(lambda: a.running() == "ab", what="the killed node is marked down")
    returning.send("queue.declare", queue="replies", exclusive=True)
    publisher.publish("", b"once", exchange="amq.fanout")
    publisher.expect("basic.ack")
    returning.expect("queue.declare-ok")
    assert b.channel().drain("stays") == [b"once"]


def test_frozen_node_is_marked_down_and_rejoins(cluster):
    """All other nodes list a frozen node as down within a second; it rejoins when it resumes."""
    nodes = cluster.form("disc", "disc", "disc")
    for node in nodes:
        node.freeze()
        took = seconds_until_down(node, [other for other in nodes if other is not node])
        node.thaw()
        cluster.await_running(*nodes)
        check_speed(f"marking {node.name} down", took, DOWN_WITHIN)
        # It opens its listener when every node knows that it is back.
        node.await_serving()


def test_frozen_node_keeps_its_clients_queues(cluster):
    """A node that was frozen and marked down keeps its transient queues, exclusive queues and consumers."""
    a, b, c = cluster.form("disc", "disc", "disc")
    a.declare(queue="at a", durable=True)
    b.declare(queue="at b")
    client = b.channel()
    replies = client.call("queue.declare", queue="", exclusive=True).queue
    consumers = {replies: client, "at a": b.channel(), "at b": a.channel()}
    for queue, channel in consumers.items():
        channel.consume(queue, no_ack=True)
    for survivor in (a, c):
        b.freeze()
        wait_for(lambda survivor=survivor: survivor.running() == "ac", what="the frozen node is marked down")
        b.thaw_and_rejoin()
        cluster.await_running(a, b, c)
        publisher = confirming(c.channel())
        for queue, channel in consumers.items():
            publisher.publish_confirmed(queue, b"again")
            channel.expect_bodies(b"again")


def test_short_stall_has_no_effect(cluster):
    """A stall shorter than cluster_down_after marks no node down, cancels no consumer and loses no message."""
    # On a busy machine every process stalls for longer.
    config = cluster.directory / "patient.conf"
    config.write_text(f"cluster_down_after = {600 * PATIENCE:.0f}\n")
    nodes = cluster.form("disc", "disc", "disc", options=("--config", str(config)))
    a, b, c = nodes
    a.declare(queue="q", durable=True)
    traffic = Traffic(b, "q")
    for node in (a, c, a, b):
        node.freeze()
        time.sleep(STALL * PATIENCE)
        node.thaw()
        wait_for(lambda: node.running() == "abc", what="all nodes run")
        count = traffic.published
        wait_for(lambda count=count: traffic.published > count + 20 or traffic.error, what="messages flow")
    traffic.end(longest_gap=STALL + 1.0)
    for node in nodes:
        assert not re.search(r"rabbit on node \S+ down", node.log()), node.log()[-600:]
        assert node.status()["running_nodes"] == [a.name, b.name, c.name], f"the running nodes that {node.name} lists"


def test_definitions_continue_after_a_kill(cluster):
    """After any one node is killed, the other nodes can change definitions within 1.5 seconds."""
    nodes = cluster.form("disc", "disc", "disc")
    for node in nodes:
        survivors = [other for other in nodes if other is not node]
        channels = [survivor.channel() for survivor in survivors]
        node.kill()
        began = time.monotonic()
        for channel in channels:
            wait_for(lambda channel=channel: accepted(channel, "queue.declare", queue=f"without {node.short}"))
        took = time.monotonic() - began
        node.start()
        cluster.await_running(*nodes)
        check_speed(f"the first definition without {node.name}", took, 1.5)


def test_survivor_of_two_continues_alone(cluster):
    """Of two disc nodes, the survivor continues alone within two seconds; the other node rejoins it."""
    a, b = cluster.form("disc", "disc")
    channel = b.channel()
    channel.call("queue.declare", queue="q", durable=True)
    traffic = Traffic(b, "q")
    a.kill()
    began = time.monotonic()
    wait_for(lambda: accepted(channel, "queue.declare", queue="alone", durable=True), what="definitions can be changed")
    took = time.monotonic() - began
    check_speed("the forced recovery", took, 2.0)
    wait_for(lambda: b.running() == "b", what="the other node is down")
    a.start()
    cluster.await_running(a, b)
    traffic.end()
    assert a.queues() == ["alone", "q"], "the queues of the node that rejoined"
    b.kill()
    wait_for(lambda: a.running() == "a", what="a runs alone")
    wait_for(
        lambda: accepted(a.channel(), "queue.declare", queue="again", durable=True), what="definitions can be changed"
    )
    b.start()
    cluster.await_running(a, b)


def test_all_nodes_killed_at_once_keep_their_messages(cluster):
    """After all nodes are killed at once and restarted, every confirmed message is kept."""
    nodes = cluster.form("disc", "disc", "ram")
    for node in nodes:
        channel = node.channel()
        channel.call("queue.declare", queue=node.short, durable=True)
        channel.call("confirm.select")
        for number in range(20):
            channel.publish_confirmed(node.short, b"%d" % number, delivery_mode=2)
    for node in nodes:
        node.process.kill()
    for node in nodes:
        node.kill()
    for node in nodes:
        node.launch()
    for node in nodes:
        node.await_serving()
    cluster.await_running(*nodes)
    for node in nodes:
        assert nodes[0].channel().drain(node.short) == [b"%d" % number for number in range(20)], f"queue {node.short}"
