"""Moves a running RabbitMQ to Warren with the commands of docs/guides/migration.md."""

import contextlib
import json
import os
import re
import signal
import subprocess

from tests.support.amqp.connection import Connection
from tests.support.amqp.frames import plain_response
from tests.support.hosts import Hosts
from tests.support.migration.definitions import ALGORITHMS, EVERYTHING, PASSWORD, a_shop
from tests.support.migration.traffic import Clients, check_inputs, fill_inputs
from tests.support.operated import request
from tests.support.paths import BUILD, ROOT
from tests.support.rabbitmq import RabbitMQ
from tests.support.waiting import wait_for

NEW = ("new1", "new2", "new3")
SEEDS = "".join(f"cluster_formation.classic_config.nodes.{i} = rabbit@old{i}\n" for i in (1, 2, 3))
COPY = """#!/bin/bash
# scp root@old1:FILE... DIRECTORY
for file in "${{@:1:$#-1}}"; do cp "{directory}/${{file##*/}}" "${{!#}}"; done
"""
# Stands in for the systemd service, with the files that the guide installs for it.
START = "warren --config rabbitmq.conf --cluster-secret-file .erlang.cookie"
LONG = 120  # seconds


class OldNode(RabbitMQ):
    """A node of the old cluster, with RabbitMQ's ports and default name."""

    port, http_port = 5672, 15672

    def __init__(self, cluster, hosts, name):
        self.hosts, self.name, self.address = hosts, name, hosts.address(name)
        super().__init__(cluster, name, "loopback_users = none\nheartbeat = 20\ncollect_statistics_interval = 1000\n")

    def choose_ports(self):
        self.cookie.write_text("THECOOKIEOFTHEOLDCLUSTER")
        self.cookie.chmod(0o600)

    def command(self, *words):
        return self.hosts.command(self.name, *words)

    def join(self):
        for words in (["stop_app"], ["join_cluster", "rabbit@old1"], ["start_app"]):
            assert self.succeeds("rabbitmqctl", *words), words


class Machines:
    """The new machines, with a terminal each, and scp from the old one."""

    def __init__(self, cluster, hosts, old):
        self.cluster, self.hosts = cluster, hosts
        scp = cluster.directory / "tools/scp"
        scp.parent.mkdir()
        scp.write_text(COPY.format(directory=old.directory))
        scp.chmod(0o755)
        self.path = f"{scp.parent}:{BUILD}:{os.environ['PATH']}"
        for name in NEW:
            (cluster.directory / name / "run").mkdir(parents=True, mode=0o700)

    def start(self, host, command, stdout=None):
        """Starts a command line on a machine. It ends with the test at the latest."""
        directory = self.cluster.directory / host
        environment = {**os.environ, "PATH": self.path, "HOME": str(directory), "WARREN_RUN_DIR": str(directory / "run")}
        words = self.hosts.command(host, "bash", "-c", command)
        with open(directory / "log", "ab") as log:
            process = subprocess.Popen(
                words, env=environment, cwd=directory, text=True, start_new_session=True, stderr=log, stdout=stdout or log
            )
        self.cluster.cleanup.callback(kill, process)
        return process

    def run(self, host, command):
        process = self.start(host, command, subprocess.PIPE)
        try:
            output, _ = process.communicate(timeout=LONG)
        except subprocess.TimeoutExpired as expired:
            raise AssertionError(f"'{command}' has not ended, and has printed {expired.output!r}") from None
        log = (self.cluster.directory / host / "log").read_text()
        assert process.returncode == 0, f"the exit code of '{command}', which prints {output[-1500:] + log[-400:]!r}"
        return output

    def status(self):
        """Returns the rows of the migration by queue."""
        process = self.start("new3", "warrenctl migration_status --formatter json", subprocess.PIPE)
        return {row["queue"]: row for row in json.loads(process.communicate()[0] or "[]")}

    def await_moving(self):
        wait_for(
            lambda: any(row["moved"] for name, row in self.status().items() if name in Clients.QUEUES),
            LONG,
            "messages move",
        )

    def connect(self, host="new3", user="guest", password="guest", vhost="/"):
        connection = Connection((self.hosts.address(host), 5672))
        self.cluster.sockets.append(connection.socket)
        return connection.open(vhost, response=plain_response(user, password))


def kill(process):
    if process.poll() is None:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGKILL)
    process.wait()


def commands():
    """Returns the guide's commands that copy the configuration, and that check, start and finish the migration."""
    guide = (ROOT / "docs/guides/migration.md").read_text()
    return re.findall(r"^(?:scp|warrenctl migrate --from) .*", guide, re.MULTILINE)


def start_old_cluster(cluster, hosts, kind, names):
    first, *others = old = [node.await_serving() for node in [kind(cluster, hosts, name) for name in names]]
    for node in others:
        node.join()
    shop = a_shop()
    shop["users"].append({"name": "operator", "password": "PASSWORD", "tags": "administrator"})
    shop["permissions"] += [{"user": "operator", "vhost": vhost, **EVERYTHING} for vhost in ("shop", "/")]
    mirrors = {"ha-mode": "all", "ha-sync-mode": "automatic"}
    shop["policies"].append({"vhost": "/", "name": "mirrored", "pattern": "^mirrored$", "definition": mirrors})
    assert request(first.http_port, "definitions", method="POST", body=shop, host=first.address)[0] == 204
    with open(first.config, "a") as config:
        config.write(SEEDS)
    return old


def move_back(machines, old, command):
    channel = machines.connect().channel()
    channel.call("confirm.select")
    channel.call("queue.declare", queue="newer", durable=True)
    channel.publish_confirmed("newer", b"back", delivery_mode=2, user_id="guest", headers={"CC": ["copy"]})
    channel.connection.close()
    for words in (command, f"{command} --finish"):
        machines.run("new3", words.replace("--from", "--to"))
    channel = old.connect().channel()
    assert channel.get("newer").properties["headers"]["x-original-user-id"] == "guest"
    assert channel.drain("copy") == [b"back"]


def migrate(cluster, kind, old_names):
    copy, check, move, finish = commands()
    hosts = Hosts(cluster, (*old_names, *NEW))
    old = start_old_cluster(cluster, hosts, kind, old_names)
    machines = Machines(cluster, hosts, old[0])
    for host in NEW:
        machines.run(host, copy)
    running = [machines.start(host, START) for host in NEW]
    wait_for(lambda: machines.start("new1", "warrenctl ping").wait() == 0, LONG, "new1 runs")
    machines.run("new1", "warrenctl await_online_nodes 3")
    holder = fill_inputs(old[0])
    clients = cluster.cleanup.enter_context(Clients(old[-1].connect))
    assert "amq.gen-" in machines.run("new1", check)
    assert machines.run("new1", "warrenctl -s list_vhosts") == "/\n", "the vhosts after the check"

    tool = machines.start("new1", move)
    machines.await_moving()
    for process in (tool, running[0]):
        kill(process)
    machines.await_moving()
    clients.move_consumer(machines.connect)
    machines.start("new1", START)
    machines.run("new2", "warrenctl await_online_nodes 3")
    wait_for(
        lambda: "served first" in machines.status().get("capped", {}).get("reason", ""),
        LONG,
        "the consumer of capped is seen",
    )
    channel = machines.connect().channel()
    channel.call("confirm.select")
    for _ in range(6):
        channel.publish_confirmed("capped", b"new", delivery_mode=2)
    channel.connection.close()
    holder.close()
    clients.add_backlog()
    old[-1].crash_and_restart()
    clients.move_publisher(machines.connect)

    resumed = machines.run("new2", move)
    assert "length limit" in resumed.partition("Resuming")[2], resumed
    check_inputs(machines)
    assert "is finished" in machines.run("new2", finish)
    clients.check()
    for host, user in zip(NEW, ALGORITHMS):
        machines.connect(host, user, PASSWORD, "shop").close()
    move_back(machines, old[0], move)
