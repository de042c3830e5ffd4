"""Nodes of either broker behind one interface. All nodes of a sequence share one host and have default settings."""

import os
import subprocess

from tests.differential.reference import Reference
from tests.support.amqp.connection import Connection
from tests.support.operated import HOST, link_tools
from tests.support.paths import BUILD
from tests.support.ports import free_port
from tests.support.rabbitmq import START_WITHIN, kill_with_children
from tests.support.requirements import require_file
from tests.support.waiting import wait_for


class Node:
    """Starts as a cluster of its own. The server and the tools get the same environment."""

    def __init__(self, cluster, short):
        self.cluster, self.short, self.name = cluster, short, f"{short}@{HOST}"
        self.directory = cluster.directory / short
        self.directory.mkdir()
        self.data = self.directory / "data" / self.name
        self.port, self.cluster_port, self.process = free_port(), free_port(), None
        self.environment = cluster.environment | {
            "RABBITMQ_MNESIA_BASE": str(self.data.parent),
            "RABBITMQ_MNESIA_DIR": str(self.data),
            "RABBITMQ_PID_FILE": str(self.directory / "pid"),
        }
        cluster.cleanup.callback(self.kill)

    def run(self, *words):
        return subprocess.run(
            words, env=self.environment, cwd=self.directory, capture_output=True, text=True, timeout=self.within, check=False
        )

    def launch(self):
        """Starts the server without waiting for it. Like a service manager, it first lets the previous process exit."""
        if self.process:
            self.process.wait(self.within)
        with open(self.directory / "log", "ab") as log:
            self.process = subprocess.Popen(
                self.server(), env=self.environment, cwd=self.directory, stdout=log, stderr=log, start_new_session=True
            )

    def alive(self):
        return self.process is not None and self.process.poll() is None

    def kill(self):
        if self.alive():
            kill_with_children(self.process)

    def connect(self):
        connection = Connection(("127.0.0.1", self.port))
        self.cluster.sockets.append(connection.socket)
        return connection.open()

    def serves(self):
        try:
            self.connect().close()
        except OSError:
            return False
        return True


class WarrenNode(Node):
    within = 60  # seconds for a start or a command

    @staticmethod
    def prepare(cluster):
        cluster.environment["PATH"] = link_tools(cluster.directory / "bin")

    def server(self):
        ports = ["--amqp-port", str(self.port), "--cluster-port", str(self.cluster_port)]
        return [BUILD / "warren", "--name", self.name, "--data-dir", self.data, *ports]

    def is_reachable(self):
        return self.run("rabbitmqctl", "-n", self.name, "ping").returncode == 0


class RabbitMQNode(Node):
    within = START_WITHIN

    @staticmethod
    def prepare(cluster):
        """Starts the port mapper that the nodes share, and writes their cookie."""
        (programs,) = Reference.programs
        require_file(programs / "erl", Reference.installer)
        (cluster.directory / ".erlang.cookie").write_text("THECOOKIEOFCOMMANDSEQUENCES")
        (cluster.directory / ".erlang.cookie").chmod(0o600)
        tools = free_port()
        cluster.environment |= {
            "PATH": f"{programs}:{os.environ['PATH']}",
            "ERL_FLAGS": Reference.erlang_flags,
            "ERL_EPMD_PORT": str(free_port()),
            "RABBITMQ_CTL_DIST_PORT_MIN": str(tools),
            "RABBITMQ_CTL_DIST_PORT_MAX": str(tools + 20),
        }
        cluster.cleanup.callback(kill_with_children, subprocess.Popen(["epmd"], env=cluster.environment))
        wait_for(lambda: registered_names(cluster), what="the port mapper runs")

    def __init__(self, cluster, short):
        super().__init__(cluster, short)
        (self.directory / "plugins").write_text("[].\n")
        (self.directory / "rabbitmq.conf").write_text("log.console = true\nlog.console.level = warning\n")
        self.environment |= {
            "RABBITMQ_NODENAME": self.name,
            "RABBITMQ_NODE_PORT": str(self.port),
            "RABBITMQ_DIST_PORT": str(self.cluster_port),
            "RABBITMQ_LOG_BASE": str(self.directory / "logs"),
            "RABBITMQ_ENABLED_PLUGINS_FILE": str(self.directory / "plugins"),
            "RABBITMQ_CONFIG_FILE": str(self.directory / "rabbitmq.conf"),
        }

    def server(self):
        return ["rabbitmq-server"]

    def is_reachable(self):
        # Cheaper than rabbitmqctl, which starts a virtual machine for each attempt.
        return f"name {self.short} at" in registered_names(self.cluster)


def registered_names(cluster):
    """Returns the port mapper's listing, which is empty if it is not running."""
    done = subprocess.run(["epmd", "-names"], env=cluster.environment, capture_output=True, text=True, check=False)
    return done.stdout if done.returncode == 0 else ""


BROKERS = {"rabbitmq": RabbitMQNode, "warren": WarrenNode}
