"""The commands that docs/migration.md has for a migration, on hosts of their own."""

import os
import re
import shlex
import signal
import subprocess

import nodes
import wire
from exchanging import ALGORITHMS, PASSWORD, a_shop
from harness.frames import plain_response
from hosts import Hosts
from nodes import same, wait_for
from operated import request
from places import HERE
from rabbitmq import RabbitMQ

ROOT = HERE.parents[2]
NEW = ("new1", "new2", "new3")
SEEDS = "".join(f"cluster_formation.classic_config.nodes.{i} = rabbit@old{i}\n" for i in (1, 2, 3))
REMOTE = """#!/bin/bash
# ssh root@old1 COMMAND
shift
exec {command} "$*"
"""
COPY = """#!/bin/bash
# scp root@old1:FILE... FOLDER
for file in "${{@:1:$#-1}}"; do cp "{folder}/${{file##*/}}" "${{!#}}"; done
"""


class OldCluster(RabbitMQ):
    """The node of the old cluster that still runs, with RabbitMQ's ports and default name."""

    port, http_port = 5672, 15672

    def __init__(self, cluster, hosts):
        self.hosts, self.address = hosts, hosts.address("old1")
        super().__init__(cluster, "old1", "loopback_users = none\nheartbeat = 20\n")

    def choose_ports(self):
        pass

    def command(self, *words):
        return self.hosts.command("old1", *words)

    def api(self, path, **options):
        return request(self.http_port, path, host=self.address, **options)

    def messages(self):
        return sum(queue.get("messages", 1) for queue in self.api("queues")[1])


class Machines:
    """The new machines, with a terminal each, and ssh and scp to the old one."""

    def __init__(self, cluster, hosts, old):
        self.cluster, self.hosts = cluster, hosts
        tools = cluster.folder / "tools"
        tools.mkdir()
        settings = [f"{key}={value}" for key, value in old.environment.items() if os.environ.get(key) != value]
        remote = shlex.join(old.command("env", *settings, "bash", "-c"))
        for name, text in (("ssh", REMOTE.format(command=remote)), ("scp", COPY.format(folder=old.folder))):
            (tools / name).write_text(text)
            (tools / name).chmod(0o755)
        self.path = f"{tools}:{nodes.programs}:{os.environ['PATH']}"
        for name in NEW:
            (cluster.folder / name / "run").mkdir(parents=True, mode=0o700)
            (cluster.folder / name / "etc").symlink_to(ROOT / "etc")

    def run(self, host, command, within=120):
        """Runs a command line on a machine until it ends, or, if it ends with '&', until the test ends. Returns its output."""
        folder = self.cluster.folder / host
        environment = {**os.environ, "PATH": self.path, "HOME": str(folder), "WARREN_RUN_DIR": str(folder / "run")}
        words = self.hosts.command(host, "bash", "-o", "pipefail", "-c", command.removesuffix("&"))
        with open(folder / "log", "ab") as log:
            process = subprocess.Popen(
                words, env=environment, cwd=folder, text=True, start_new_session=True, stderr=log,
                stdout=log if command.endswith("&") else subprocess.PIPE,
            )  # fmt: skip
        if command.endswith("&"):
            self.cluster.cleanup.callback(process.wait)
            self.cluster.cleanup.callback(os.killpg, process.pid, signal.SIGKILL)
            return ""
        output, _ = process.communicate(timeout=within)
        same(process.returncode, 0, f"the exit code of '{command}', which prints {(output + (folder / 'log').read_text())[-900:]!r}")
        return output

    def connect(self, host, user, password):
        connection = wire.Connection((self.hosts.address(host), 5672))
        self.cluster.sockets.append(connection.socket)
        return connection.open("shop", response=plain_response(user, password))


def commands():
    """Returns the command lines of the section."""
    section = re.search(r"# Moving from RabbitMQ\n.*?```sh\n(.*?)```", (ROOT / "docs/migration.md").read_text(), re.DOTALL)
    return [line for line in section[1].splitlines() if not line.startswith("#")]


def fill(old):
    """Gives the old cluster definitions and messages. One message is held by a consumer."""
    shop = a_shop()
    shop["users"].append({"name": "operator", "password": "PASSWORD", "tags": "administrator"})
    shop["permissions"].append({"user": "operator", "vhost": "shop", "configure": ".*", "write": ".*", "read": ".*"})
    same(old.api("definitions", method="POST", body=shop)[0], 204, "the status of the definitions")
    channel = old.connect(vhost="shop").channel()
    channel.call("confirm.select")
    for number in range(100):
        channel.publish_confirmed("sale", b"%d" % number, exchange="sales", delivery_mode=2, message_id=f"m{number}")
    consumer = old.connect(vhost="shop").channel()
    consumer.call("basic.qos", prefetch_count=1)
    consumer.consume("orders.new")
    consumer.expect("basic.deliver")
    return channel, consumer


def migration_in_six_commands(cluster):
    """the commands in docs/migration.md move a running RabbitMQ with its users, definitions and messages to three new nodes"""
    _, copy, start, import_definitions, enable, forward = commands()
    hosts = Hosts(cluster, ("old1", *NEW))
    old = OldCluster(cluster, hosts).await_serving()
    publisher, consumer = fill(old)
    with open(old.config, "a") as config:
        config.write(SEEDS)  # of the nodes that are not part of the test

    machines = Machines(cluster, hosts, old)
    for host in NEW:
        machines.run(host, copy)
        machines.run(host, start)
    machines.run("new1", "warrenctl await_online_nodes 3")
    machines.run("new1", import_definitions)
    for host, user in zip(NEW, ALGORITHMS):
        machines.connect(host, user, PASSWORD).close()

    consumer.connection.close()
    machines.run("new1", enable)
    machines.run("new1", forward)
    publisher.publish_confirmed("sale", b"late", exchange="sales", delivery_mode=2)
    publisher.connection.close()
    wait_for(lambda: old.messages() == 0, 60, "the old cluster is empty")
    channel = machines.connect("new2", "sha256", PASSWORD).channel()
    wait_for(lambda: channel.ready("orders.new") == 101, 30, "all messages have moved")
    first = channel.get("orders.new")
    same((first.body, first.properties["message_id"], first.properties["delivery_mode"]), (b"0", "m0", 2), "the first message")
    same(channel.drain("orders.new"), [*(b"%d" % number for number in range(1, 100)), b"late"], "the other messages")
