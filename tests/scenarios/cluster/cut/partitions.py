"""Nodes in network namespaces, with partitions between chosen pairs of nodes. Needs root and `ip`."""

import contextlib
import itertools
import os
import shutil
import subprocess
import time

import nodes
from clients import DOWN, PERSISTENT, Traffic, accepted, confirming, expect_406_at_once
from harness.broker import PORTS
from nodes import NO_MAJORITY, PATIENCE, same, wait_for

_numbers = itertools.count()


def ip(*words):
    subprocess.run(["ip", *map(str, words)], check=True, capture_output=True)


def free_subnet():
    """A port belongs to one running scenario, and so does the subnet with its number. A killed scenario leaves its route."""
    routes = subprocess.run(["ip", "route"], check=True, capture_output=True, text=True).stdout
    while True:
        net = "10.{}.{}".format(*divmod(200 * 256 + nodes.free_port() - PORTS.start, 256))
        if f"{net}.0/24" not in routes:
            return net


class Network:
    """A bridge that connects the namespaces of the nodes; clients connect from the host."""

    def __init__(self, cluster, count):
        if os.geteuid() != 0 or shutil.which("ip") is None:
            raise nodes.Unsupported("network namespaces need root and ip")
        self.name = f"w{os.getpid() % 100000}n{next(_numbers)}"
        self.net = free_subnet()
        ip("link", "add", self.name, "type", "bridge")
        cluster.cleanup.callback(ip, "link", "del", self.name)
        ip("addr", "add", f"{self.net}.254/24", "dev", self.name)
        ip("link", "set", self.name, "up")
        for number in range(1, count + 1):
            self.add(cluster, number)

    def space(self, number):
        return f"{self.name}x{number}"

    def add(self, cluster, number):
        space, outside, inside = self.space(number), f"{self.name}h{number}", f"{self.name}c{number}"
        ip("netns", "add", space)
        cluster.cleanup.callback(ip, "netns", "del", space)
        ip("link", "add", outside, "type", "veth", "peer", "name", inside)
        ip("link", "set", inside, "netns", space)
        ip("link", "set", outside, "master", self.name, "up")
        for words in (("addr", "add", f"{self.net}.{number}/24", "dev", inside), ("link", "set", inside, "up")):
            ip("-n", space, *words)
        ip("-n", space, "link", "set", "lo", "up")


class NamespacedNode(nodes.Node):
    """A node in its own network namespace."""

    def __init__(self, cluster, name, options, network, number):
        self.host = self.address = f"{network.net}.{number}"
        self.space = network.space(number)
        self.prefix = ("ip", "netns", "exec", self.space)
        super().__init__(cluster, name, options)


def three_nodes(empty_cluster, *settings):
    """Starts a cluster of three disc nodes, each in its own network namespace."""
    return namespaced_nodes(empty_cluster, "abc", *settings)


def namespaced_nodes(empty_cluster, names, *settings, ram=""):
    """Starts a cluster of these nodes, each in its own network namespace. A setting may name node a as {a}; `ram` names the ram nodes."""
    network = Network(empty_cluster, len(names))
    named = {name: f"{name}@{network.net}.{i + 1}" for i, name in enumerate(names)}
    config = empty_cluster.folder / "far.conf"
    config.write_text("\n".join(["loopback_users = none", *settings, ""]).format_map(named))
    members = [NamespacedNode(empty_cluster, name, ["--config", str(config)], network, i + 1) for i, name in enumerate(names)]
    empty_cluster.nodes += members
    members[0].start()
    for node in members[1:]:
        node.start("--join", f"{members[0].host}:{members[0].cluster_port}", *(("--node-type", "ram") if node.short in ram else ()))
    return empty_cluster.await_running(*members)


@contextlib.contextmanager
def cut(*pairs, both_ways=True):
    """Silently drops packets between the nodes of each pair, or only those from the first to the second."""
    ways = [(one.space, other.host) for pair in pairs for one, other in (pair, pair[::-1])[: 1 + both_ways]]
    for space, host in ways:
        ip("-n", space, "route", "add", "blackhole", f"{host}/32")
    yield
    for space, host in ways:
        ip("-n", space, "route", "del", "blackhole", f"{host}/32")


def row_88_partitioned_from_the_majority(cluster):
    """the majority continues within seconds; the partitioned node confirms no publish to queues of other nodes, and rejoins by itself"""
    a, b, c = three_nodes(cluster)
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
        wait_for(lambda: not accepted(at_a, "queue.declare", queue="perhaps", durable=True), what="the minority refuses definitions")
        expect_406_at_once(at_a, NO_MAJORITY, "queue.declare", queue="of the minority", durable=True)
        confirming(at_a).publish_confirmed("of a", b"in the minority", **PERSISTENT)  # no other node may own it
        channel_to_b = at_a.connection.channel(2)
        confirming(channel_to_b).publish("of b", b"not confirmed", **PERSISTENT)
        replies = []
        with contextlib.suppress(nodes.wire.Timeout):
            replies.append(channel_to_b.next(within=1.5).name)
        assert "basic.ack" not in replies, "a publish that could not reach the queue's owner was confirmed"
    cluster.await_running(a, b, c)
    assert took < 2.0 * PATIENCE, f"the majority continued after {took:.2f} s"
    for node in (a, b, c):
        names = set(node.queues()) - {"perhaps"}
        same(names, {"of a", "of b", "of the majority"}, f"the queues that {node.name} lists")
    same(b.channel().drain("of a"), [b"in the minority"], "the messages of the partitioned node")
    assert b"before" in a.channel().drain("of b"), "a confirmed message is lost"


def row_89_minority_keeps_its_clients(cluster):
    """a node without a majority keeps its clients (mode auto) and serves its own queues"""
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


def row_89_publishes_to_the_other_side(cluster):
    """in a minority, publishes to queues of the other side are nacked after a timeout; only their publisher waits"""
    a, b, c = three_nodes(cluster, "cluster_publish_timeout = 3000")
    a.declare(queue="q", durable=True)
    b.declare(queue="of b", durable=True)
    traffic, publisher = Traffic(a, "q"), confirming(a.channel())
    with cut((a, b), (a, c)):
        wait_for(lambda: b.running() == "bc", what="b and c run without a")
        for _ in range(20):  # more than may be in flight to another node
            publisher.publish("of b", b"x" * 1_000_000)
        same(publisher.outcomes(20), [False] * 20, "the confirms")
        a.connect().close()
    cluster.await_running(a, b, c)
    traffic.end(longest_gap=2.5)


def row_94_partial_partition(cluster):
    """in a partial partition no node is marked down, and definitions can be changed"""
    a, b, c = three_nodes(cluster)
    c.declare(queue="q", durable=True)
    traffic = Traffic(b, "q")
    with cut((a, b)):
        wait_for(lambda: a.status()["partitions"] or b.status()["partitions"], what="a or b reports the partition")
        wait_for(lambda: accepted(c.channel(), "queue.declare", queue="meanwhile", durable=True), what="definitions can be changed")
        for node in (a, b, c):
            same(node.running(), "abc", f"the running nodes that {node.name} lists")
        wait_for(lambda: "meanwhile" in a.queues() and "meanwhile" in b.queues(), what="a and b list the new queue")
    cluster.await_running(a, b, c)
    traffic.end(longest_gap=3.0)
    wait_for(lambda: not any(any(node.status()["partitions"].values()) for node in (a, b, c)), what="no node reports a partition")


def row_95_quick_restart_is_no_partition(cluster):
    """a node that is killed and restarted at once disturbs no client of another node and causes no partition report"""
    a, b, c = cluster.form("disc", "disc", "disc")
    a.declare(queue="q", durable=True)
    traffic = Traffic(c, "q")
    b.kill()
    b.start()
    cluster.await_running(a, b, c)
    traffic.end()
    for node in (a, b, c):
        assert not any(node.status()["partitions"].values()), node.status()["partitions"]
