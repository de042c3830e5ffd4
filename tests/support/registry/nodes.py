"""Nodes whose registry is on, and code for several scenarios."""

import functools
import pathlib

from tests.support.cluster import Node
from tests.support.ports import free_port
from tests.support.registry.grpc_client import OFFSET, Grpc
from tests.support.registry.http_client import SHORT_LIFE, Http
from tests.support.waiting import wait_for

# On a busy machine, the default would mark running nodes as down. A killed node is found at once all the same.
STEADY = "cluster_down_after = 5000\n"


class RegistryNode(Node):
    """`registry` has the settings that begin with 'registry.' (None: the default), and `settings` the lines of all
    others."""

    def __init__(self, cluster, name, settings=STEADY, **registry):
        super().__init__(cluster, name, ("--shards", "2"))
        self.registry_port = free_port(OFFSET)
        # The scenario's own clients answer no detection request while it waits for something else.
        registry = {"tcp.port": self.registry_port, "idle_timeout": 600_000, "probes": "false", **registry}
        lines = [f"registry.{key} = {value}\n" for key, value in registry.items() if value is not None]
        self.config = self.directory / "rabbitmq.conf"
        self.config.write_text("".join(["shard_poll_time = 0\n", settings, *lines]))
        self.options += ["--config", str(self.config)]
        cluster.nodes.append(self)

    @functools.cached_property
    def token(self):
        return Http(self, None).login("guest", "guest")

    def cpu_s(self):
        threads = pathlib.Path(f"/proc/{self.process.pid}/task").glob("*/schedstat")
        return sum(int(path.read_text().split()[0]) for path in threads) / 1e9


def single(cluster, **settings):
    return RegistryNode(cluster, "a", **settings).start()


def start_all(cluster, members, kinds=("disc",) * 3):
    members[0].start()
    for node, kind in zip(members[1:], kinds[1:]):
        node.launch("--join", f"localhost:{members[0].cluster_port}", "--node-type", kind)
    return cluster.await_running(*(node.await_serving() for node in members))


def formed(cluster, kinds=("disc",) * 3, **settings):
    """Starts nodes a, b, c of these types in one cluster."""
    return start_all(cluster, [RegistryNode(cluster, name, **settings) for name in "abc"[: len(kinds)]], kinds)


def leader_first(members):
    name = wait_for(lambda: members[0].status().get("leader"), what="there is a leader")
    return sorted(members, key=lambda node: node.name != name)


def add_user(node, name, write=".*", read=".*", vhost="/"):
    """Adds a user without tags whose password is the name. Returns the user's token."""
    node.ctl("add_user", name, name)
    node.ctl("set_permissions", "-p", vhost, name, "^$", write, read)
    return Http(node, None).login(name, name)


def add_vhost(node, name):
    node.ctl("add_vhost", name)
    node.ctl("set_permissions", "-p", name, "guest", ".*", ".*", ".*")


def health(service_info):
    return {host["port"]: host["healthy"] for host in service_info["hosts"]}


def outlast_short_life(node, subscriber=None):
    """Returns when an instance that is registered now, and never beats, has expired."""
    Http(node).register("silent", 1, metadata=SHORT_LIFE)
    (subscriber or Grpc(node)).subscribe("silent").await_list("silent", [])


def await_earlier_pushes(client, node):
    """Returns when a push for a new change has come, and with it those for earlier changes."""
    count = len(client.notices("marker"))
    client.listen("marker")
    Http(node, namespace=client.namespace).publish("marker", f"{id(client)} {count}")
    client.await_notice("marker", count + 1)
