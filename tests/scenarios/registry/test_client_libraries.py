"""The Java and the Python client of Nacos work while nodes are killed.

Each program reads commands, and prints 'result VALUE' for each: open SERVERS [USER PASSWORD], register and deregister
SERVICE PORT, subscribe SERVICE, publish NAME TEXT, get NAME, listen NAME. It prints 'list SERVICE PORTS' and 'value
NAME TEXT' when it is notified.
"""

import os
import pathlib
import queue
import subprocess
import threading

from tests.support.paths import CACHE
from tests.support.registry.grpc_client import Grpc
from tests.support.registry.http_client import Http
from tests.support.registry.nodes import add_user, formed, leader_first
from tests.support.requirements import require_file, require_programs
from tests.support.waiting import wait_for

PROGRAMS = pathlib.Path(__file__).with_name("programs")
SLOW = 60  # seconds; for the start of a runtime, and for a client's pauses between its attempts
GRACE_MS = 8000


def installed(name):
    return require_file(CACHE / name, "tests/scenarios/registry/install.sh")


class Program:
    def __init__(self, cluster, command):
        self.results, self.notices = queue.Queue(), []
        with open(cluster.directory / "client.log", "wb") as log:
            environment = {"PATH": os.environ["PATH"], "HOME": str(cluster.directory)}  # without proxies
            self.process = subprocess.Popen(
                command,
                cwd=cluster.directory,
                env=environment,
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=log,
                text=True,
            )
        cluster.cleanup.callback(self.process.wait)
        cluster.cleanup.callback(self.process.kill)
        threading.Thread(target=self.read, daemon=True).start()

    def read(self):
        for line in self.process.stdout:
            kind, _, rest = line.strip().partition(" ")
            if kind == "result":
                self.results.put(rest)
            else:
                self.notices.append(line.strip())
        self.results.put("the program has ended")

    def once(self, *words):
        print(*words, file=self.process.stdin, flush=True)
        return self.results.get(timeout=SLOW)

    def run(self, *words, result="true"):
        """Repeats the command, because it fails while the client has no connection."""
        wait_for(lambda: self.once(*words) == result, SLOW, f"{words} gives {result}")

    def open(self, members, *login):
        self.run("open", ",".join(f"127.0.0.1:{node.registry_port}" for node in members), *login)

    def await_notice(self, line):
        wait_for(lambda: line in self.notices, SLOW, f"the client prints {line!r}")


def check_round(program, node, number):
    """The client's changes reach the node, and the node's changes reach the client."""
    other = Http(node)
    program.run("register", "own", number)
    other.await_ports("own", [number])
    program.run("deregister", "own", number)
    program.run("publish", "own", f"own{number}")
    other.await_value("own", f"own{number}")
    other.publish("v", f"text{number}")
    program.await_notice(f"value v text{number}")
    provider = Grpc(node).register("s", number)
    program.await_notice(f"list s 1,{number}")
    provider.deregister("s", number)


def work_through_kills(cluster, command):
    program = Program(cluster, command)
    members = formed(cluster, grace_period=GRACE_MS, anonymous_user="visitor")
    add_user(members[0], "visitor", ":open$", ":open$")
    add_user(members[0], "app")
    leader, *followers = leader_first(members)
    program.open(followers, "app", "app")
    for words in (("register", "s", 1), ("subscribe", "s"), ("listen", "v")):
        program.run(*words)
    check_round(program, leader, 2)
    leader.kill()
    check_round(program, followers[0], 3)
    leader.start()
    cluster.await_running(*members)
    subscriber = Grpc(leader).subscribe("s")
    # The client chooses a node for each of its connections, so both are killed in turn.
    for number, node in enumerate(followers, 4):
        Grpc(node).register("lost", number)
        node.kill()
        check_round(program, leader, number)
        node.start()
        cluster.await_running(*members)
    subscriber.subscribe("lost").await_list("lost", [], within=SLOW)
    check_round(program, leader, 6)
    subscriber.await_list("s", [1])
    subscriber.check_always_listed("s", 1)
    lists = [line.split()[2:] for line in program.notices if line.startswith("list s")]
    assert all(ports and ports[0].split(",")[0] == "1" for ports in lists), (
        f"the client missed its own instance: {lists}"
    )
    for number, node in enumerate(members):
        program.open([node])
        program.run("register", "open", number)
        assert number in Http(node).ports("open")
        program.run("publish", "open", node.short)
        program.run("get", "open", result=node.short)
    assert program.once("publish", "v", "refused") == "false"
    program.process.kill()
    for name in ("s", "open"):
        subscriber.subscribe(name).await_list(name, [])


def test_java_client_works_through_kills(cluster):
    """nacos-client with a login loses nothing when the leader and then its own node are killed; without one it works
    at each node."""
    require_programs("javac", "java")
    jars, options = f"{installed('nacos-java')}/*", ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"]
    javac = ["javac", *(f"-J{one}" for one in options), "-proc:none"]
    subprocess.run([*javac, "-cp", jars, "-d", cluster.directory, PROGRAMS / "Driven.java"], check=True)
    work_through_kills(
        cluster, ["java", *options, f"-Duser.home={cluster.directory}", "-cp", f"{jars}:{cluster.directory}", "Driven"]
    )


def test_python_client_works_through_kills(cluster):
    """nacos-sdk-python with a login loses nothing when the leader and then its own node are killed; without one it
    works at each node."""
    work_through_kills(
        cluster,
        ["env", f"PYTHONPATH={installed('nacos-python')}", "/usr/bin/python3", "-S", "-u", PROGRAMS / "driven.py"],
    )
