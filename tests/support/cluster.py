"""Starts, stops, freezes and queries the processes of a cluster. All scenarios use it."""

import contextlib
import json
import os
import pathlib
import shutil
import signal
import subprocess
import tempfile

from tests.support.amqp.connection import Connection
from tests.support.paths import BUILD
from tests.support.ports import free_port
from tests.support.process import NodeProcess
from tests.support.waiting import WITHIN, wait_for

NO_DISC = "no disc node is running: definitions cannot be changed"
NO_MAJORITY = "no majority of the cluster is reachable: definitions cannot be changed"
# A setting with which missing members are added almost at once, instead of after ten seconds.
PROMPT_REPAIR = "quorum_queue.continuous_membership_reconciliation.trigger_interval = 200"
# A setting for tests of what happens after the wait for an unresponsive node, which otherwise takes a minute.
SHORT_WAIT = "cluster_publish_timeout = 2000"
# A crashed node soon counts as ended, and clients still wait for a minute.
SHORT_TICK = "net_ticktime = 2\ncluster_publish_timeout = 60000"


class Node(NodeProcess):
    """One process with its own data directory."""

    host = "localhost"
    prefix = ()  # the command that starts the binary
    version = None  # the directory of another build of Warren
    named = True  # whether the command line has --name

    def __init__(self, cluster, name, options):
        super().__init__(f"{name}@{self.host}", cluster.directory / name, free_port(), dict(cluster.environment))
        self.cluster = cluster
        self.short = name
        self.directory.mkdir()
        self.cluster_port = free_port()
        self.ports = ["--amqp-port", str(self.port), "--cluster-port", str(self.cluster_port)]
        self.options = list(options)

    # Process

    def launch(self, *options):
        """Starts the process without waiting for it."""
        command = [*self.prefix, str((self.version or BUILD) / "warren"), "--data-dir", str(self.directory / "data")]
        command += ["--name", self.name] if self.named else []
        return self.spawn([*command, *self.ports, *self.options, *options])

    def start(self, *options, within=WITHIN):
        return self.launch(*options).await_serving(within)

    def await_operators(self):
        """Waits until warrenctl reaches the node; it may not accept clients yet."""
        wait_for(lambda: self.alive() and self.ctl_code("ping") == 0, what=f"{self.name} responds to warrenctl")
        return self

    def stop(self):
        self.process.terminate()
        assert self.process.wait(WITHIN) == 0, f"the exit code of {self.name}"

    def restart(self):
        self.stop()
        return self.start()

    def freeze(self):
        self.process.send_signal(signal.SIGSTOP)
        wait_for(lambda: set(self.thread_states()) == {"T"}, what=f"{self.name} is frozen")

    def thaw_and_rejoin(self):
        """Thaws a node that has been marked down, and waits until it has learned that and serves again.

        Before it learns it, the node lists all nodes as running, so Cluster.await_running() could return too early.
        """

        def signs():
            return self.log().count("this node was marked down while running")

        before = signs()
        self.thaw()
        wait_for(lambda: signs() > before, what=f"{self.name} has learned that it was marked down")
        self.ctl("await_startup", within=WITHIN)
        self.await_serving()

    def thread_states(self):
        for about in pathlib.Path(f"/proc/{self.process.pid}/task").glob("*/stat"):
            yield about.read_text().rsplit(")", 1)[1].split()[0]

    def end(self):
        if self.alive():
            self.kill()

    # Commands

    def ctl(self, *words, exit_code=0, output="", within=60):
        """Runs warrenctl and returns its output. Checks the exit code, and that the text contains `output`."""
        done = self.run_ctl(BUILD, words, within)
        text = done.stdout + done.stderr if exit_code else done.stdout
        command = f"'warrenctl {' '.join(map(str, words))}' of {self.short}"
        assert done.returncode == exit_code, (
            f"the exit code of {command}, which printed {(done.stderr + done.stdout)[:600]!r}"
        )
        assert output in text, f"{command} printed {text!r}, without {output!r}"
        return text

    def ctl_code(self, *words):
        return self.run_ctl(BUILD, words, None).returncode

    def rows(self, *words):
        return json.loads(self.ctl(*words, "--formatter", "json"))

    def status(self):
        return self.rows("cluster_status")

    def members(self, kind):
        """Returns the joined short names of the disk_nodes, ram_nodes, witness_nodes or running_nodes, such as
        'abc'."""
        return "".join(sorted(name.split("@")[0] for name in self.status()[kind]))

    def running(self):
        """Returns the running members, or '' while this node cannot list them."""
        try:
            return self.members("running_nodes")
        except AssertionError:
            return ""

    def queues(self, *options, columns=("name",)):
        rows = self.rows("list_queues", *options, *columns)
        values = [tuple(row[column] for column in columns) for row in rows]
        return sorted(value[0] if len(value) == 1 else value for value in values)

    def join(self, other, *options):
        """Joins the cluster of another node by the commands that operators use."""
        self.ctl("stop_app")
        self.ctl("join_cluster", *options, other.name)
        self.ctl("start_app")
        return self.await_serving()

    # Clients

    def dial(self):
        """Returns a connection before its handshake."""
        connection = Connection((self.address, self.port))
        self.cluster.sockets.append(connection.socket)
        return connection

    def connect(self, **open):
        return self.dial().open(**open)

    def channel(self):
        """Returns the first channel of a new connection."""
        return self.connect().channel()

    def declare(self, **queue):
        """Declares a queue on a new connection, then closes the connection."""
        channel = self.channel()
        channel.call("queue.declare", **queue)
        channel.connection.close()


def lose_power(*nodes):
    """Cuts the power of these nodes at once, so that none of them reacts to the failure of another."""
    for node in nodes:
        node.process.send_signal(signal.SIGSTOP)
    for node in nodes:
        node.lose_power()


def take_snapshot(node):
    subprocess.run(["cp", "-a", "--sparse=always", node.directory / "data", node.directory / "snapshot"], check=True)


def return_to_snapshot(node):
    shutil.rmtree(node.directory / "data")
    (node.directory / "snapshot").rename(node.directory / "data")


class Cluster:
    """Nodes in one directory, with one secret and one run directory."""

    def __init__(self):
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="warren-cluster-"))
        (self.directory / "run").mkdir(mode=0o700)
        self.environment = {**os.environ, "WARREN_RUN_DIR": str(self.directory / "run"), "HOME": str(self.directory)}
        self.environment.pop("WARREN_NODENAME", None)
        self.nodes, self.sockets = [], []
        self.cleanup = contextlib.ExitStack()

    def node(self, name, *options):
        self.nodes.append(Node(self, name, options))
        return self.nodes[-1]

    def configured(self, *settings):
        """Returns the options that give a node these lines as its configuration."""
        with tempfile.NamedTemporaryFile("w", suffix=".conf", dir=self.directory, delete=False) as file:
            file.write("\n".join(settings) + "\n")
        return ("--config", file.name)

    def standalone(self, names):
        """Starts nodes that are each in their own cluster."""
        nodes = [self.node(name).launch() for name in names]
        return [node.await_serving() for node in nodes]

    def form(self, *kinds, options=()):
        """Starts nodes a, b, c, ... of these types in one cluster."""
        first, *others = [self.node(name, *options) for name in "abcdefg"[: len(kinds)]]
        first.start()
        for node, kind in zip(others, kinds[1:]):
            node.launch("--join", f"localhost:{first.cluster_port}", "--node-type", kind)
            if kind != "witness":
                node.await_serving(WITHIN)
        return self.await_running(first, *others)

    def await_running(self, *nodes):
        """Waits until each of these nodes lists exactly these nodes as running. Returns them."""
        names = "".join(sorted(node.short for node in nodes))
        for node in nodes:
            wait_for(lambda node=node: node.running() == names, what=f"{node.name} lists {names} as running")
        return list(nodes)

    def end(self):
        """Kills the nodes, and ends all else that belongs to the cluster. Its directory stays."""
        for client in self.sockets:
            client.close()
        for node in self.nodes:
            node.end()
        self.cleanup.close()

    def __enter__(self):
        return self

    def __exit__(self, error_type, *_):
        self.end()
        if error_type is None:
            shutil.rmtree(self.directory)
