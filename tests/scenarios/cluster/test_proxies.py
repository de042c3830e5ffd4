"""Nodes that reach each other through TCP proxies, which close, refuse and stall connections while all processes run."""

import contextlib
import select
import socket
import subprocess
import threading
import time

import pytest

from tests.support.backlogs import depth
from tests.support.clients import confirming
from tests.support.cluster import Node
from tests.support.paths import BUILD
from tests.support.waiting import wait_for

PROXY_HOST = "127.0.0.2"
DOWN_AFTER = 2.0  # seconds; far longer than an outage of these scenarios, also on a busy machine
OUTAGE = 0.5  # seconds


class Proxy:
    """Forwards the connections to a port of PROXY_HOST to the same port of 127.0.0.1."""

    def __init__(self, port):
        self.port = port
        self.partners = {}  # each socket, and the one to which its bytes go
        self.stalled = set()  # sockets whose bytes are dropped
        self.stalls_at = None  # the first connection that carries these bytes is stalled
        self.recorded = None  # a bytearray that gets all traffic
        self.start()

    def start(self):
        self.is_stopping = False
        self.thread = threading.Thread(
            target=self.serve, args=(socket.create_server((PROXY_HOST, self.port)),), daemon=True
        )
        self.thread.start()

    def stop(self):
        self.is_stopping = True
        self.thread.join()

    def serve(self, listener):
        partners = self.partners = {}
        while not self.is_stopping:
            for ready in select.select([listener, *partners], [], [], 0.01)[0]:
                if ready is listener:
                    self.accept(listener, partners)
                elif ready in partners and not self.forward(ready, partners[ready]):
                    partners.pop(partners[ready]).close()
                    partners.pop(ready).close()
        for one in (listener, *partners):
            one.close()

    def accept(self, listener, partners):
        front = listener.accept()[0]
        try:
            back = socket.create_connection(("127.0.0.1", self.port))
        except OSError:
            front.close()
        else:
            partners.update({front: back, back: front})

    def forward(self, source, target):
        """Returns whether the connection is still open."""
        with contextlib.suppress(OSError):
            data = source.recv(1 << 16)
            if self.recorded is not None:
                self.recorded += data
            if self.stalls_at and self.stalls_at in data:
                self.stalled, self.stalls_at = {source, target}, None
            if source not in self.stalled:
                target.sendall(data)
            return bool(data)
        return False


class ProxiedNode(Node):
    """Its name has the address of its proxy."""

    host = PROXY_HOST

    def __init__(self, cluster, name, options):
        super().__init__(cluster, name, options)
        self.proxy = Proxy(self.cluster_port)
        cluster.cleanup.callback(self.proxy.stop)


def behind_proxies(cluster, names, settings=""):
    config = cluster.directory / "proxied.conf"
    config.write_text(
        f"distribution.listener.interface = 127.0.0.1\ncluster_down_after = {DOWN_AFTER * 1000:.0f}\n{settings}\n"
    )
    members = [ProxiedNode(cluster, name, ["--config", str(config)]) for name in names]
    cluster.nodes += members
    members[0].start()
    for node in members[1:]:
        node.start("--join", f"{PROXY_HOST}:{members[0].cluster_port}")
    return cluster.await_running(*members)


def restart_proxies(*members, outage=OUTAGE):
    for node in members:
        node.proxy.stop()
    time.sleep(outage)
    for node in members:
        node.proxy.start()


def test_restarting_proxy_costs_nothing(cluster):
    """A node whose port refuses connections for a moment keeps its exclusive queues, and its queues work through all
    nodes again."""
    a, b, c = behind_proxies(cluster, "abc")
    client = c.channel()
    client.call("queue.declare", queue="replies", exclusive=True)
    client.consume("replies", no_ack=True)
    before = {node.name: len(node.log()) for node in (a, b)}
    restart_proxies(c)
    line = f"node {c.name} reachable again"
    wait_for(lambda: all(line in node.log()[before[node.name] :] for node in (a, b)), what="the outage is noticed, and over")
    cluster.await_running(a, b, c)
    publishers = [confirming(node.channel()) for node in (a, b)]
    # Requests to a process that counts as ended fail only after two seconds.
    end = time.monotonic() + DOWN_AFTER + OUTAGE
    while time.monotonic() < end:
        for publisher in publishers:
            publisher.publish_confirmed("replies", b"reply")
            client.expect_bodies(b"reply")


def test_lasting_refusal_deletes_no_queue(cluster):
    """A node whose port refuses connections for several seconds keeps its transient queues, with their messages."""
    a, b, c = behind_proxies(cluster, "abc")
    c.declare(queue="transient")
    confirming(a.channel()).publish_confirmed("transient", b"kept")
    restart_proxies(a, b, c, outage=2 * DOWN_AFTER)
    cluster.await_running(a, b, c)
    assert c.channel().drain("transient") == [b"kept"]


def test_restarting_proxy_does_not_split_two_nodes(cluster):
    """Two disc nodes that refuse each other's connections for a moment do not continue alone."""
    a, b = behind_proxies(cluster, "ab")
    restart_proxies(a, b)
    a.declare(queue="afterwards", durable=True)
    assert [node.short for node in (a, b) if "forced recovery" in node.log()] == [], "the nodes that continued alone"


def test_stalled_connections_are_replaced(cluster):
    """A node returns by itself if its proxy keeps its connections open, but forwards nothing."""
    a, b, c = behind_proxies(cluster, "abc")
    c.proxy.stalled = set(c.proxy.partners.copy())
    cluster.await_running(a, b)
    wait_for(lambda: a.running() == "abc", 60, "c returns")


def test_stalled_lane_is_replaced(cluster):
    """A message arrives although the proxy stalls the one connection that carries it."""
    a, _, c = behind_proxies(cluster, "abc", "cluster.encryption = false")
    c.declare(queue="q", durable=True)
    c.proxy.stalls_at = b"this body stalls its lane"
    channel = a.channel()
    channel.publish("q", c.proxy.stalls_at)
    wait_for(lambda: c.proxy.stalled, what="the lane is stalled")
    wait_for(lambda: depth(c, "q") == 1, 60, "the message arrives")


@pytest.mark.parametrize("is_encrypted", [True, False])
def test_traffic_between_nodes_is_encrypted(cluster, is_encrypted):
    """By default the network shows neither messages nor the requests of warrenctl. A setting turns that off for nodes."""
    a, b = behind_proxies(cluster, "ab", "" if is_encrypted else "cluster.encryption = false")
    a.proxy.recorded = b.proxy.recorded = recorded = bytearray()
    b.declare(queue="q", durable=True)
    confirming(a.channel()).publish_confirmed("q", b"a private body")
    elsewhere = {"RABBITMQ_DIST_PORT": str(a.cluster_port), "WARREN_RUN_DIR": str(cluster.directory / "no-sockets")}
    command = [BUILD / "warrenctl", "-n", a.name, "authenticate_user", "guest", "a private password"]
    result = subprocess.run(command, env=a.environment | elsewhere, capture_output=True, text=True, check=False)
    assert result.returncode == 65, f"the node has checked the password: {result.stderr}"
    assert b"warrenctl" in recorded, "the request has passed the proxy"
    assert b"a private password" not in recorded
    assert (b"a private body" in recorded) != is_encrypted


def test_full_buffer_for_a_refusing_node_nacks(cluster):
    """Every confirmed message reaches a transient queue behind a firewall; those beyond the buffer are nacked."""
    a, b, c = behind_proxies(cluster, "abc", "vm_memory_high_watermark.absolute = 150MB")
    c.declare(queue="transient")
    channel = confirming(a.channel())
    c.proxy.stop()
    wait_for(lambda: a.running() == "ab", what="c is marked down")
    for _ in range(20):
        channel.publish("transient", bytes(1 << 20))
    outcomes = channel.outcomes(20)
    assert any(outcomes) and not all(outcomes)
    c.proxy.start()
    cluster.await_running(a, b, c)
    wait_for(lambda: depth(c, "transient") == sum(outcomes), what="the confirmed messages arrive")
