"""Nodes in network namespaces, with partitions between chosen pairs of nodes. Needs root and `ip`."""

import contextlib
import time

import pytest

from tests.support.amqp.expectations import Timeout
from tests.support.clients import DOWN, PERSISTENT, Traffic, accepted, confirming, expect_406_at_once
from tests.support.cluster import NO_MAJORITY, SHORT_WAIT
from tests.support.mirrored import await_mirrors, await_owner, drained, names, policy
from tests.support.network import NamespacedNode, Network, cut, dropping_large_packets, three_nodes
from tests.support.speed import check_speed
from tests.support.waiting import wait_for

NO_SUCH_USER = 67  # exit code


@pytest.mark.checklist("cluster", 88)
def test_majority_continues_and_the_minority_rejoins(cluster):
    """The majority continues within seconds; the partitioned node confirms no publish to queues of other nodes, and
    rejoins by itself."""
    a, b, c = three_nodes(cluster, SHORT_WAIT)
    for node in (a, b):
        node.declare(queue=f"of {node.short}", durable=True)
    at_a, at_b = a.channel(), b.channel()
    confirming(at_a).publish_confirmed("of b", b"before", **PERSISTENT)
    with cut((a, b), (a, c)):
        began = time.monotonic()
        wait_for(lambda: b.running() == "bc" == c.running(), what="b and c run without a")
        took = time.monotonic() - began
        assert accepted(at_b, "queue.declare", queue="of the majority", durable=True)
        at_b.expect_refusal("basic.get", 404, DOWN.format(a.name, "of a"), queue="of a")
        wait_for(
            lambda: not accepted(at_a, "queue.declare", queue="perhaps", durable=True),
            what="the minority refuses definitions",
        )
        expect_406_at_once(at_a, NO_MAJORITY, "queue.declare", queue="of the minority", durable=True)
        confirming(at_a).publish_confirmed("of a", b"in the minority", **PERSISTENT)  # no other node may own it
        channel_to_b = at_a.connection.channel(2)
        confirming(channel_to_b).publish("of b", b"not confirmed", **PERSISTENT)
        replies = []
        with contextlib.suppress(Timeout):
            replies.append(channel_to_b.next(within=1.5).name)
        assert "basic.ack" not in replies, "a publish that could not reach the queue's owner was confirmed"
    cluster.await_running(a, b, c)
    check_speed("marking the partitioned node down", took, 2.0)
    for node in (a, b, c):
        names = set(node.queues()) - {"perhaps"}
        assert names == {"of a", "of b", "of the majority"}, f"the queues that {node.name} lists"
    assert b.channel().drain("of a") == [b"in the minority"], "the messages of the partitioned node"
    assert b"before" in a.channel().drain("of b"), "a confirmed message is lost"


@pytest.mark.checklist("cluster", 89)
def test_minority_keeps_its_clients(cluster):
    """A node without a majority keeps its clients (mode auto) and serves its own queues."""
    a, b, c = three_nodes(cluster)
    a.declare(queue="q", durable=True)
    traffic = Traffic(a, "q")
    with cut((a, b), (a, c)):
        wait_for(lambda: b.running() == "bc", what="b and c run without a")
        count = traffic.published
        wait_for(lambda: traffic.published > count + 50 or traffic.error, what="messages flow")
        a.connect().close()
    cluster.await_running(a, b, c)
    traffic.end()


@pytest.mark.checklist("cluster", 89)
def test_publishes_to_the_other_side_are_nacked(cluster):
    """In a minority, publishes to queues of the other side are nacked after a timeout; only their publisher waits."""
    a, b, c = three_nodes(cluster, "cluster_publish_timeout = 3000")
    a.declare(queue="q", durable=True)
    b.declare(queue="of b", durable=True)
    traffic, publisher = Traffic(a, "q"), confirming(a.channel())
    with cut((a, b), (a, c)):
        wait_for(lambda: b.running() == "bc", what="b and c run without a")
        for _ in range(20):  # more than may be in flight to another node
            publisher.publish("of b", b"x" * 1_000_000)
        assert publisher.outcomes(20) == [False] * 20, "the confirms"
        a.connect().close()
    cluster.await_running(a, b, c)
    traffic.end(longest_gap=2.5)


@pytest.mark.checklist("cluster", 94)
def test_partial_partition_marks_no_node_down(cluster):
    """In a partial partition no node is marked down, and definitions can be changed."""
    a, b, c = three_nodes(cluster)
    c.declare(queue="q", durable=True)
    traffic = Traffic(b, "q")
    with cut((a, b)):
        wait_for(lambda: a.status()["partitions"] or b.status()["partitions"], what="a or b reports the partition")
        wait_for(
            lambda: accepted(c.channel(), "queue.declare", queue="meanwhile", durable=True),
            what="definitions can be changed",
        )
        for node in (a, b, c):
            assert node.running() == "abc", f"the running nodes that {node.name} lists"
        wait_for(lambda: "meanwhile" in a.queues() and "meanwhile" in b.queues(), what="a and b list the new queue")
    cluster.await_running(a, b, c)
    traffic.end(longest_gap=3.0)
    wait_for(
        lambda: not any(any(node.status()["partitions"].values()) for node in (a, b, c)),
        what="no node reports a partition",
    )


@pytest.mark.checklist("cluster", 95)
def test_quick_restart_is_no_partition(cluster):
    """A node that is killed and restarted at once disturbs no client of another node and causes no partition report."""
    a, b, c = cluster.form("disc", "disc", "disc")
    a.declare(queue="q", durable=True)
    traffic = Traffic(c, "q")
    b.kill()
    b.start()
    cluster.await_running(a, b, c)
    traffic.end()
    for node in (a, b, c):
        assert not any(node.status()["partitions"].values()), node.status()["partitions"]


def test_a_node_that_has_joined_the_losing_half_stops(cluster):
    """It is no member of the winning half, and must not serve clients with definitions that no longer change."""
    network = Network(cluster, 3)
    options = list(cluster.configured("cluster_publish_timeout = 3000"))
    a, b, c = (NamespacedNode(cluster, name, options, network, i + 1) for i, name in enumerate("abc"))
    cluster.nodes += [a, b, c]
    cluster.await_running(a.start(), b.start("--join", f"{a.host}:{a.cluster_port}"))
    with cut((a, b), (a, c)):
        for half in a, b:
            wait_for(lambda half=half: half.ctl_code("add_vhost", half.short) == 0, what="each half continues alone")
        cluster.await_running(b, c.start("--join", f"{b.host}:{b.cluster_port}"))
    assert c.process.wait(30) == 69
    cluster.await_running(a, b)


def test_cut_off_node_routes_again(cluster):
    """A node that is cut off delivers at once, also behind an unroutable message. It confirms a message only when a
    queue that was bound meanwhile has it too."""
    a, b, c = three_nodes(cluster)
    publisher, consumer, binder = confirming(a.channel()), a.channel(), b.channel()
    consumer.bind(old := consumer.queue(durable=True), "amq.fanout")
    consumer.consume(old, no_ack=True)
    with cut((a, b), (a, c)):
        binder.bind(new := binder.queue(durable=True), "amq.fanout")
        publisher.publish("nobody", exchange="amq.direct")
        publisher.publish(body=b"event", exchange="amq.fanout")
        consumer.expect_bodies(b"event")
        publisher.expect_silence()
    assert publisher.outcomes(2, within=30) == [True, True]
    assert binder.drain(new) == [b"event"]


def test_revocation_names_the_cut_off_node(cluster):
    """delete_user takes effect on the reachable nodes, and fails with the name of the node that still has the user."""
    a, b, c = three_nodes(cluster, "net_ticktime = 2")
    b.ctl("add_user", "leaver", "secret")
    with cut((a, b), (a, c)):
        b.ctl("delete_user", "leaver", exit_code=75, output=f"unreachable: {a.name}.")
        assert [row["user"] for row in c.rows("list_users")] == ["guest"]
    wait_for(lambda: a.ctl_code("list_user_permissions", "leaver") == NO_SUCH_USER, 30, "the node deletes the user when it is back")


def test_subscribers_reconnect_when_a_long_outage_has_cost_their_queues(cluster):
    """A node that returns after net_ticktime closes the connections whose queues are gone, and no others."""
    a, b, c = three_nodes(cluster, "net_ticktime = 2")
    owner, subscriber, worker = (a.channel() for _ in range(3))
    owner.call("queue.declare", queue="exclusive", exclusive=True)
    for channel, queue in ((subscriber, "transient"), (worker, "durable")):
        channel.call("queue.declare", queue=queue, durable=queue == "durable")
        channel.consume(queue)
    with cut((a, b), (a, c)):
        wait_for(lambda: b.queues() == ["durable"], what="the majority deletes the node's transient queues")
    for channel in (owner, subscriber):
        assert "net_ticktime" in channel.connection.expect("connection.close", within=30).reply_text
    confirming(a.await_serving().channel()).publish_confirmed("durable", b"job")
    worker.expect_bodies(b"job")


@pytest.mark.parametrize("queue", ["mirrored", "remote", "expiring"])
def test_subscribers_reconnect_when_an_outage_has_auto_deleted_their_queue(cluster, queue):
    """The majority deletes an auto-delete or expiring queue whose only consumer is cut off. That consumer's node closes it."""
    a, b, c = three_nodes(cluster, "net_ticktime = 2")
    b.ctl("set_policy", "ha", "^mirrored$", '{"ha-mode":"all"}')
    ending = {"arguments": {"x-expires": 3000}} if queue == "expiring" else {"auto_delete": True}
    (a if queue == "mirrored" else b).declare(queue=queue, **ending)
    subscriber = a.channel()
    subscriber.consume(queue)
    if queue == "mirrored":
        wait_for(lambda: len(b.rows("list_queues", "synchronised_slave_pids")[0]["synchronised_slave_pids"]) == 2)
    with cut((a, b), (a, c)):
        wait_for(lambda: b.queues() == [], what="the majority deletes the queue")
    assert "net_ticktime" in subscriber.connection.expect("connection.close", within=10).reply_text


def test_a_resent_publish_does_not_overtake_one_from_before_the_queue_had_mirrors(cluster):
    """A publish is stuck on its way to the owner while the queue gets a mirror, a second publish, and a new owner."""
    a, b, c = three_nodes(cluster)
    c.declare(queue="m", durable=True)
    channel, bodies = confirming(b.channel()), [b"warm-up", bytes(1100), b"later"]
    channel.publish_confirmed("m", bodies[0])
    with dropping_large_packets(c):
        channel.publish("m", bodies[1])
        policy(a, "nodes", names(a, c), ha_sync_mode="automatic")
        await_mirrors(a, "c", "a")
        channel.publish("m", bodies[2])
        a.ctl("transfer_queue", "m", a.name)
        await_owner(a, a)
    wait_for(lambda: a.channel().ready("m") == len(bodies), 30, "all publishes arrive")
    assert drained(a) == bodies


def test_new_consumer_without_acks_gets_a_whole_burst_that_cannot_wait(cluster):
    node = cluster.node("a").start()
    channel = node.channel()
    channel.call("queue.declare", queue="live", arguments={"x-message-ttl": 0})
    channel.call("basic.consume", queue="live", no_ack=True)
    node.freeze()
    for _ in range(500):
        channel.publish("live", b"x")
    node.thaw()
    channel.expect_bodies(*[b"x"] * 500)


def test_consumer_without_acks_that_leaves_before_the_owner_answers_takes_few_messages(cluster):
    a, b = cluster.form("disc", "disc")
    b.declare(queue="backlog")
    publisher = confirming(b.channel())
    for _ in range(5000):
        publisher.publish("backlog", b"x")
    publisher.outcomes(5000)
    consumer = a.channel()
    b.freeze()
    consumer.send("basic.consume", queue="backlog", no_ack=True)
    consumer.connection.close_socket()
    wait_for(lambda: "client unexpectedly closed TCP connection" in a.log(), what="the node notices that the client has left")
    b.thaw()
    assert a.channel().ready("backlog") >= 5000 - 200
