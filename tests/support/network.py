"""Nodes in network namespaces, with partitions between chosen pairs of nodes. Needs root and `ip`."""

import contextlib
import itertools
import os
import subprocess

from tests.support.cluster import Node
from tests.support.ports import PORTS, free_port
from tests.support.requirements import require_permission, require_programs

IGNORE, AUTOHEAL, PAUSE = (f"cluster_partition_handling = {mode}" for mode in ("ignore", "autoheal", "pause_minority"))

_numbers = itertools.count()


def ip(*words):
    subprocess.run(["ip", *map(str, words)], check=True, capture_output=True)


def free_subnet():
    """A port belongs to one running scenario, and so does the subnet with its number.

    A killed scenario leaves its route.
    """
    routes = subprocess.run(["ip", "route"], check=True, capture_output=True, text=True).stdout
    while True:
        net = "10.{}.{}".format(*divmod(200 * 256 + free_port() - PORTS.start, 256))
        if f"{net}.0/24" not in routes:
            return net


class Network:
    """A bridge that connects the namespaces of the nodes; clients connect from the host."""

    def __init__(self, cluster, count):
        require_programs("ip")
        require_permission("create network namespaces", "unshare", "--net", "--mount", "true")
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


class NamespacedNode(Node):
    """A node in its own network namespace."""

    def __init__(self, cluster, name, options, network, number):
        self.host = self.address = f"{network.net}.{number}"
        self.space = network.space(number)
        self.prefix = ("ip", "netns", "exec", self.space)
        super().__init__(cluster, name, options)


def three_nodes(cluster, *settings):
    """Starts a cluster of three disc nodes, each in its own network namespace."""
    return namespaced_nodes(cluster, "abc", *settings)


def namespaced_nodes(cluster, names, *settings, ram=""):
    """Starts a cluster of these nodes, each in its own network namespace.

    A setting may name node a as {a}; `ram` names the ram nodes.
    """
    network = Network(cluster, len(names))
    named = {name: f"{name}@{network.net}.{i + 1}" for i, name in enumerate(names)}
    config = cluster.directory / "far.conf"
    config.write_text("\n".join(["loopback_users = none", *settings, ""]).format_map(named))
    members = [NamespacedNode(cluster, name, ["--config", str(config)], network, i + 1) for i, name in enumerate(names)]
    cluster.nodes += members
    members[0].start()
    for node in members[1:]:
        node.start(
            "--join",
            f"{members[0].host}:{members[0].cluster_port}",
            *(("--node-type", "ram") if node.short in ram else ()),
        )
    return cluster.await_running(*members)


@contextlib.contextmanager
def cut(*pairs, both_ways=True):
    """Silently drops packets between the nodes of each pair, or only those from the first to the second."""
    ways = [(one.space, other.host) for pair in pairs for one, other in (pair, pair[::-1])[: 1 + both_ways]]
    for space, host in ways:
        ip("-n", space, "route", "add", "blackhole", f"{host}/32")
    yield
    for space, host in ways:
        ip("-n", space, "route", "del", "blackhole", f"{host}/32")


@contextlib.contextmanager
def dropping_large_packets(node):
    """Silently drops the packets of more than 1,000 bytes to and from the node. That stalls only their connections."""
    port = node.space.replace("x", "h")
    ip("link", "set", port, "mtu", "1000")
    yield
    ip("link", "set", port, "mtu", "1500")
