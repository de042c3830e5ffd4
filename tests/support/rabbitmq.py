"""Debian's real RabbitMQ: a node in a directory of its own, with its own ports."""

import contextlib
import os
import signal
import subprocess

from tests.support.amqp.connection import Connection
from tests.support.operated import request
from tests.support.paths import CACHE
from tests.support.ports import free_port
from tests.support.requirements import require_file
from tests.support.waiting import PATIENCE, wait_for

INSTALLED = CACHE / "rabbitmq/usr/lib"
START_WITHIN = 60 * max(2, PATIENCE)  # seconds; alone it takes 8


class RabbitMQ:
    """A node with the plugins of operators. It is started at once, and stopped with the cluster."""

    address = "127.0.0.1"
    programs = (INSTALLED / "rabbitmq/bin", INSTALLED / "erlang/bin")  # the last one has erl
    installer = "tests/scenarios/operators/install.sh"
    plugins = ("rabbitmq_management",)
    erlang_flags = "+sbwt none +sbwtdcpu none +sbwtdio none"  # idle schedulers do not spin

    def __init__(self, cluster, name="old", settings=""):
        require_file(self.programs[-1] / "erl", self.installer)
        self.cluster = cluster
        self.directory = cluster.directory / name
        self.directory.mkdir()
        self.config, self.cookie = self.directory / "rabbitmq.conf", self.directory / ".erlang.cookie"
        self.config.write_text(f"log.console.level = warning\n{settings}")
        (self.directory / "plugins").write_text(f"[{','.join(self.plugins)}].\n")
        self.environment = {
            **os.environ,
            "PATH": ":".join([*map(str, self.programs), os.environ["PATH"]]),
            "ERL_FLAGS": self.erlang_flags,
            "HOME": str(self.directory),
            "RABBITMQ_MNESIA_BASE": str(self.directory / "data"),
            "RABBITMQ_LOG_BASE": str(self.directory / "logs"),
            "RABBITMQ_ENABLED_PLUGINS_FILE": str(self.directory / "plugins"),
            "RABBITMQ_CONFIG_FILE": str(self.config),
        }
        self.choose_ports()
        cluster.cleanup.callback(self.end)
        # Debian's Erlang does not start the port mapper itself.
        self.processes = [self.run("epmd")]
        wait_for(lambda: self.succeeds("epmd", "-names"), what="the port mapper runs")
        self.processes.append(self.run("rabbitmq-server"))

    def choose_ports(self):
        """Chooses free ports, because other nodes run on this host."""
        self.port, self.http_port, mapper, distribution, tools = (free_port() for _ in range(5))
        with open(self.config, "a") as config:
            config.write(f"management.tcp.port = {self.http_port}\n")
        self.environment |= {
            "ERL_EPMD_PORT": str(mapper),
            "RABBITMQ_NODENAME": "rabbit@localhost",
            "RABBITMQ_NODE_PORT": str(self.port),
            "RABBITMQ_NODE_IP_ADDRESS": self.address,
            "RABBITMQ_DIST_PORT": str(distribution),
            "RABBITMQ_CTL_DIST_PORT_MIN": str(tools),
            "RABBITMQ_CTL_DIST_PORT_MAX": str(tools + 20),
        }

    def command(self, *words):
        """Returns the command that runs these words on the node's host."""
        return words

    def run(self, command):
        with open(self.directory / "log", "ab") as log:
            return subprocess.Popen(
                self.command(command),
                env=self.environment,
                cwd=self.directory,
                stdout=log,
                stderr=log,
                start_new_session=True,
            )

    def succeeds(self, *words):
        return (
            subprocess.run(self.command(*words), env=self.environment, capture_output=True, check=False).returncode == 0
        )

    def await_serving(self):
        def ready():
            assert self.processes[1].poll() is None, f"RabbitMQ ended: {(self.directory / 'log').read_text()[-800:]}"
            try:
                status, overview = request(self.http_port, "overview", host=self.address)
                # It accepts clients a moment before it lists its listeners, which a migration needs.
                return status == 200 and is_listening(overview) and self.connect()
            except OSError:
                return False

        wait_for(ready, START_WITHIN, "RabbitMQ serves clients").close()
        return self

    def connect(self, **open_arguments):
        connection = Connection((self.address, self.port))
        self.cluster.sockets.append(connection.socket)
        return connection.open(**open_arguments)

    def crash(self):
        kill_with_children(self.processes.pop())

    def restart(self):
        self.processes.append(self.run("rabbitmq-server"))
        self.await_serving()

    def crash_and_restart(self):
        self.crash()
        self.restart()

    def end(self):
        """Kills the node at once; nobody needs its data."""
        for process in reversed(self.processes):
            kill_with_children(process)


def is_listening(overview):
    """Without statistics, RabbitMQ never lists its listeners."""
    return overview.get("disable_stats") or any(one["protocol"] == "amqp" for one in overview["listeners"])


def kill_with_children(process):
    for pid in (*children(process.pid), process.pid):
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, signal.SIGKILL)
    process.wait()


def children(pid):
    """Returns the processes that this one started, and theirs."""
    found = subprocess.run(["ps", "-o", "pid=", "--ppid", str(pid)], capture_output=True, text=True, check=False)
    return [one for child in map(int, found.stdout.split()) for one in (*children(child), child)]
