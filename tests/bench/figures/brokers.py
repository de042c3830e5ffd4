"""Starts the brokers that are measured: single nodes and clusters of Warren and RabbitMQ."""

import contextlib
import json
import os
import pathlib
import re
import shutil
import socket
import subprocess
import tempfile
import textwrap
import time

from tests.support.paths import BUILD, CACHE
from tests.support.ports import free_port
from tests.support.rabbitmq import children, kill_with_children

START_TIMEOUT_S = 90
RUN_TIMEOUT_S = 300
# The defaults of OpenSSL: a host may be configured for other curves, some of which take ten times as long.
os.environ["OPENSSL_CONF"] = os.devnull


def output_of(*command, **options):
    done = subprocess.run(
        list(map(str, command)), capture_output=True, text=True, timeout=RUN_TIMEOUT_S, check=False, **options
    )
    if done.returncode != 0:
        shown = textwrap.shorten(" ".join(done.args), 400)
        raise RuntimeError(f"{shown}: {done.stderr.strip() or done.returncode}\n{done.stdout[-2000:]}")
    return done.stdout


class Node(contextlib.ExitStack):
    """A broker process with its own ports and data.

    `features`: "tls" adds tls_settings(), and so on. `first`: a node to join.
    """

    host = "127.0.0.1"

    def __init__(self, features=(), first=None):
        super().__init__()
        self.port, self.tls_port, self.http_port, self.metrics_port, self.cluster_port = (free_port() for _ in range(5))
        self.name = f"bench{self.port}@localhost"
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="bench-"))
        self.callback(shutil.rmtree, self.directory, ignore_errors=True)
        self.environment = {**(first.environment if first else os.environ), "HOME": str((first or self).directory)}
        self.config = self.directory / "rabbitmq.conf"
        self.config.write_text("".join(getattr(self, f"{feature}_settings")() for feature in features))
        try:
            self.start(first)
        except BaseException:
            self.close()
            raise

    def tls_settings(self):
        key, certificate = self.directory / "key", self.directory / "certificate"
        output_of(
            *"openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=bench".split(), "-keyout", key, "-out", certificate
        )
        return f"listeners.ssl.1 = {self.tls_port}\nssl_options.certfile = {certificate}\nssl_options.keyfile = {key}\n"

    def http_settings(self):
        return f"management.tcp.port = {self.http_port}\nprometheus.tcp.port = {self.metrics_port}\n"

    def spawn(self, *command):
        """Starts a process that ends with this node."""
        with open(self.directory / "log", "ab") as log:
            process = subprocess.Popen(list(map(str, command)), env=self.environment, stdout=log, stderr=log)
        self.callback(kill_with_children, process)
        return process

    def serve(self, *command):
        """Starts the broker, and sets `start_s` to the time until its first response to a client."""
        begin = time.monotonic()
        process = self.spawn(*command)
        while process.poll() is None and time.monotonic() < begin + START_TIMEOUT_S:
            with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", self.port), 2) as client:
                client.sendall(b"AMQP\0\0\x09\x01")
                if client.recv(8):
                    self.start_s = time.monotonic() - begin
                    return process.pid
            time.sleep(0.0005)
        raise RuntimeError(f"{command[0]} does not start: {(self.directory / 'log').read_text()[-300:]}")

    def resident_mb(self):
        return (
            int(pathlib.Path(f"/proc/{self.pid}/statm").read_text().split()[1]) * os.sysconf("SC_PAGESIZE") / (1 << 20)
        )

    def written_bytes(self):
        """What the process has caused to be written to disks."""
        return int(re.search(r"^write_bytes: (\d+)", pathlib.Path(f"/proc/{self.pid}/io").read_text(), re.M)[1])

    def mirror_all(self):
        self.ctl("set_policy", "ha", ".*", '{"ha-mode":"all","ha-sync-mode":"automatic"}')

    def in_sync_mirrors(self, queue):
        rows = json.loads(self.ctl("list_queues", "name", "synchronised_slave_pids", "--formatter", "json"))
        return sum(len(row["synchronised_slave_pids"]) for row in rows if row["name"] == queue)

    def load_command(self, arguments):
        port = self.tls_port if "--tls" in arguments else self.port
        return [str(BUILD / "warren-perf"), "--quiet", "--port", str(port), "--pid", str(self.pid), *arguments.split()]

    def load(self, arguments):
        """Runs warren-perf, which checks the messages, and returns its result."""
        return json.loads(output_of(*self.load_command(arguments)))


class Warren(Node):
    def __init__(self, features=(), first=None, programs=BUILD, shards=1, has_affinity=True):
        self.programs, self.shards = programs, shards
        super().__init__(features if has_affinity else (*features, "no_affinity"), first)

    def tls_settings(self):
        tickets = "ssl_options.session_tickets = stateless\n"
        self.config.write_text(tickets)
        check = subprocess.run(
            [self.programs / "warren", "--check-config", self.config], capture_output=True, check=False
        )
        # A version that lacks the setting always sends tickets.
        return super().tls_settings() + (tickets if check.returncode == 0 else "")

    def no_affinity_settings(self):
        return "shard_affinity = false\n"

    def unencrypted_settings(self):
        return "cluster.encryption = false\n"

    def sleeping_settings(self):
        return "shard_poll_time = 0\n"

    def start(self, first):
        self.environment["WARREN_RUN_DIR"] = str(self.directory)
        ports = "--amqp-port", self.port, "--cluster-port", self.cluster_port
        join = ("--join", f"localhost:{first.cluster_port}") if first else ()
        files = "--config", self.config, "--data-dir", self.directory / "data"
        self.pid = self.serve(
            self.programs / "warren", "--name", self.name, "--shards", self.shards, *files, *ports, *join
        )

    def restart(self):
        self.start(None)

    def in_sync_members(self, queue):
        return sum(
            row["state"] == "in sync" for row in json.loads(self.ctl("list_members", queue, "--formatter", "json"))
        )

    def is_leader(self):
        return json.loads(self.ctl("cluster_status", "--formatter", "json")).get("leader") == self.name

    def ctl(self, *words):
        return output_of(self.programs / "warrenctl", "-n", self.name, *words, env=self.environment)


PEER_VERSIONS = ("3.13.7", "4.2.5")


def has_mirrors(version):
    """RabbitMQ 4 has no classic mirrored queues."""
    return version.startswith("3.")


class RabbitMQ(Node):
    def __init__(self, features=(), first=None, version="3.13.7"):
        self.programs = CACHE / f"rabbitmq-{version}/bin"
        self.has_mirrors = has_mirrors(version)
        super().__init__(features, first)

    def mirror_all(self):
        if self.has_mirrors:
            super().mirror_all()

    def large_messages_settings(self):
        """The default of 3.13. That of 4.x is 16 MiB."""
        return f"max_message_size = {128 << 20}\n"

    def http_settings(self):
        (self.directory / "plugins").write_text("[rabbitmq_management,rabbitmq_prometheus].")
        return super().http_settings()

    def start(self, first):
        if not first:
            path = f"{self.programs}:{os.environ['PATH']}"
            self.environment |= {"PATH": path, "ERL_EPMD_PORT": str(free_port())}
            self.spawn("epmd")
        files = {
            "MNESIA_BASE": "data",
            "LOG_BASE": "logs",
            "ENABLED_PLUGINS_FILE": "plugins",
            "CONFIG_FILE": self.config,
        }
        variables = {"NODENAME": self.name, "NODE_PORT": self.port, "DIST_PORT": self.cluster_port}
        variables |= {name: self.directory / file for name, file in files.items()}
        self.environment |= {f"RABBITMQ_{name}": str(value) for name, value in variables.items()}
        self.restart()
        for words in (["stop_app"], ["join_cluster", first.name], ["start_app"]) if first else ():
            self.ctl(*words)

    def restart(self):
        script = self.serve("rabbitmq-server")
        self.pid = next(
            pid for pid in (script, *children(script)) if "beam" in pathlib.Path(f"/proc/{pid}/comm").read_text()
        )

    def in_sync_members(self, queue):
        rows = json.loads(self.ctl("list_queues", "name", "online", "--formatter", "json"))
        return sum(len(row["online"]) for row in rows if row["name"] == queue)

    def is_leader(self):
        """Mirrored queues need no leader."""
        return False

    def ctl(self, *words):
        return output_of("rabbitmqctl", "-n", self.name, *words, env=self.environment)


@contextlib.contextmanager
def three_nodes(start_node):
    """Gives the first node of a cluster, whose `members` are all three."""
    with start_node() as first, start_node(first=first) as second, start_node(first=first) as third:
        first.members = [first, second, third]
        yield first


@contextlib.contextmanager
def mirrored(start_node):
    """The same, and queues have mirrors on both other nodes."""
    with three_nodes(start_node) as first:
        first.mirror_all()
        yield first
