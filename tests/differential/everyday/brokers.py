"""A cluster of either broker behind one interface. Each node has a network namespace, and default settings unless an event needs others."""

import json
import os
import signal
import subprocess

from tests.differential.everyday.table import QUEUE_TYPES
from tests.differential.reference import Reference
from tests.support.hosts import Hosts
from tests.support.network import namespaced_nodes
from tests.support.rabbitmq import START_WITHIN, kill_with_children
from tests.support.waiting import wait_for

MIRRORED = "^mirrored"
MIRRORING = json.dumps({"ha-mode": "all", "ha-sync-mode": "automatic"})
COOKIE = "THECOOKIEOFEVERYDAYEVENTS"


class WarrenCluster:
    queue_types = QUEUE_TYPES

    def __init__(self, cluster, shape, settings):
        self.shape, self.settings = shape, settings
        self.nodes = namespaced_nodes(cluster, shape.nodes, *settings, ram=shape.ram_nodes)
        self.nodes[0].ctl("set_policy", "mirrored", MIRRORED, MIRRORING)

    def choose_affected(self):
        """Puts the controller's leader first, because its outage disrupts the most, unless only one node is a disc node."""
        if self.shape.ram_nodes:
            return
        leader = wait_for(lambda: self.nodes[0].status()["leader"], what="the controller has a leader")
        self.nodes.sort(key=lambda node: node.name != leader)

    def pid(self, node):
        return node.process.pid

    def start_together(self, nodes):
        for node in [node.launch() for node in nodes]:
            node.await_serving(START_WITHIN)

    def is_complete(self):
        return all(node.running() == self.shape.nodes for node in self.nodes)

    def may_stop(self, node):
        # A quorum queue on two nodes always depends on both.
        checks = ["check_if_node_is_mirror_sync_critical"]
        checks += [] if self.shape.is_pair else ["check_if_node_is_quorum_critical"]
        return all(node.ctl_code(check) == 0 for check in checks)


class RabbitMQNode(Reference):
    """A node alone on its host, without plugins. It joins node a."""

    port = 5672
    plugins = ()

    def __init__(self, cluster, hosts, name, is_ram_node, settings):
        self.hosts, self.name, self.space, self.is_ram_node = hosts, name, hosts.space(name), is_ram_node
        self.host = self.address = hosts.address(name)
        peers = [f"cluster_formation.classic_config.nodes.{peer} = rabbit@{peer}\n" for peer in sorted({"a", name})]
        kind = f"cluster_formation.node_type = {'ram' if is_ram_node else 'disc'}\n"
        super().__init__(cluster, name, "".join(["loopback_users = none\n", kind, *peers, *(f"{line}\n" for line in settings)]))

    def choose_ports(self):
        """The node keeps the default ports, and needs only the cookie of its peers."""
        self.cookie.write_text(COOKIE)
        self.cookie.chmod(0o600)

    def command(self, *words):
        return self.hosts.command(self.name, *words)

    def evaluate(self, expression):
        """Returns the value of an Erlang expression as text. Unlike rabbitmqctl, it starts no virtual machine."""
        program = self.programs[0].parent / "lib/erlang/bin/erl_call"
        command = self.command(program, "-sname", f"rabbit@{self.name}", "-c", COOKIE, "-R", "-e")
        done = subprocess.run(
            command, input=f"{expression}.\n", capture_output=True, text=True, timeout=START_WITHIN, check=False
        )
        return done.stdout.strip().removeprefix("{ok, ").removesuffix("}")

    def await_serving(self):
        def serves():
            assert self.processes[1].poll() is None, f"RabbitMQ ended: {(self.directory / 'log').read_text()[-800:]}"
            try:
                return self.connect()
            except OSError:
                return False

        wait_for(serves, START_WITHIN, f"rabbit@{self.name} serves clients").close()
        return self

    def pid(self):
        """Returns the id of the virtual machine, which a script has started."""
        return int(self.evaluate("list_to_integer(os:getpid())"))

    def stop(self):
        os.kill(self.pid(), signal.SIGTERM)
        self.processes[1].wait(START_WITHIN)
        self.processes.pop()

    def kill(self):
        kill_with_children(self.processes.pop())

    def lose_power(self):
        """RabbitMQ does not read the boot id."""
        self.kill()

    def launch(self):
        self.processes.append(self.run("rabbitmq-server"))
        return self

    def start(self):
        self.launch().await_serving()


class RabbitMQCluster:
    queue_types = [kind for kind in QUEUE_TYPES if not kind.nearest]

    def __init__(self, cluster, shape, settings):
        self.shape, self.settings = shape, settings
        hosts = Hosts(cluster, shape.nodes)
        self.nodes = [RabbitMQNode(cluster, hosts, name, name in shape.ram_nodes, settings).await_serving() for name in shape.nodes]
        disc_nodes = self.nodes[0].evaluate("length(rabbit_mnesia:cluster_nodes(disc))")
        assert disc_nodes == str(len(shape.nodes) - len(shape.ram_nodes)), "the number of disc nodes"
        assert self.nodes[0].succeeds("rabbitmqctl", "set_policy", "mirrored", MIRRORED, MIRRORING)

    def choose_affected(self):
        """Keeps the order, because Mnesia has no leader."""

    def pid(self, node):
        return node.pid()

    def start_together(self, nodes):
        """Starts the disc nodes first, because a ram node exits if it finds none."""
        for is_ram_node in (False, True):
            for node in [node.launch() for node in nodes if node.is_ram_node == is_ram_node]:
                node.await_serving()

    def is_complete(self):
        count = str(len(self.nodes))
        return all(node.evaluate("length(rabbit_nodes:list_running())") == count for node in self.nodes)

    def may_stop(self, node):
        checks = ["await_online_synchronised_mirrors"]
        checks += [] if self.shape.is_pair else ["await_online_quorum_plus_one"]
        return all(node.evaluate(f"rabbit_upgrade_preparation:{check}(1000)") == "true" for check in checks)


BROKERS = {"rabbitmq": RabbitMQCluster, "warren": WarrenCluster}
