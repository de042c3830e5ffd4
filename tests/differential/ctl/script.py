"""Runs the lines of a sequence on one broker and records what each line returned. sequences.txt describes the lines."""

import csv
import json
import re
import shlex
import shutil
import subprocess
import time

from tests.support.clients import PERSISTENT, confirming
from tests.support.operated import HOST
from tests.support.waiting import wait_for

LINE = re.compile(r"([a-z ]+)([:?~]) (.+)")
STATUS_FIELDS = ("disk_nodes", "ram_nodes", "running_nodes", "maintenance_status")
STABLE_FOR = 2  # seconds


class Script:
    def __init__(self, cluster, node_type):
        node_type.prepare(cluster)
        self.nodes = {name: node_type(cluster, name) for name in "abc"}

    def run(self, lines):
        """Returns an observation for each line. After a failed action or a timeout, the remaining lines are left out."""
        observations = []
        for line in lines:
            try:
                observations.append({"line": line, **self.observe(*LINE.fullmatch(line).groups())})
            except (AssertionError, OSError, subprocess.TimeoutExpired) as error:
                return [*observations, {"line": line, "failure": str(error)}]
        return observations

    def observe(self, names, mark, text):
        nodes = [self.nodes[name] for name in names.split()]
        first, *rest = shlex.split(text.replace("HOST", HOST).replace("PIDFILE", nodes[0].environment["RABBITMQ_PID_FILE"]))
        if first in ACTIONS:
            ACTIONS[first](nodes, *rest)
            return {}
        (node,) = nodes
        tool, words = (first, rest) if first.startswith("rabbitmq") else ("rabbitmqctl", [first, *rest])
        return {":": exit_code, "?": output, "~": stable_output}[mark](node, tool, words)


def exit_code(node, tool, words):
    done = node.run(tool, "-n", node.name, *words)
    return {"exit code": done.returncode, "printed": done.stdout + done.stderr}


def output(node, tool, words):
    options, parse = FORMATS.get(words[0], (("--formatter", "json"), json.loads))
    done = node.run(tool, "-n", node.name, *words, *options)
    seen = {"exit code": done.returncode, "printed": done.stdout + done.stderr}
    return seen | ({"output": normalized(parse(done.stdout))} if done.returncode == 0 else {})


def parse_status(text):
    status = json.loads(text)
    # Until a name is set, each RabbitMQ node reports its own node name.
    name = "default" if status["cluster_name"].endswith(f"@{HOST}") else status["cluster_name"]
    return {field: status[field] for field in STATUS_FIELDS} | {"cluster_name": name}


def parse_table(text):
    rows = csv.DictReader(text.splitlines(), delimiter="\t")
    return [{column: parse_cell(cell) for column, cell in row.items()} for row in rows]


def parse_cell(cell):
    return re.findall(r"[^][, ]+", cell) if cell.startswith("[") else cell


# The options and the parser for commands whose output is not plain JSON. In JSON, RabbitMQ's pids lack the node name.
FORMATS = {
    "cluster_status": (("--formatter", "json"), parse_status),
    "list_queues": (("--quiet",), parse_table),
    "eval": ((), str.strip),
}


def stable_output(node, tool, words):
    seen = output(node, tool, words)
    for _ in range(10):
        time.sleep(STABLE_FOR)
        previous, seen = seen, output(node, tool, words)
        if previous.get("output") == seen.get("output"):
            break
    return seen


def normalized(value):
    """Sorts lists, and reduces node names and pids, such as <a@host.1.2.3>, to the node's short name."""
    if isinstance(value, dict):
        return {normalized(name): normalized(inner) for name, inner in value.items()}
    if isinstance(value, list):
        return sorted(map(normalized, value), key=lambda one: json.dumps(one, sort_keys=True))
    if isinstance(value, str):
        return re.sub(rf"<?\b([abc])@{re.escape(HOST)}[\d.]*>?", r"\1", value)
    return value


def launch_and_await(nodes, condition, what):
    for node in nodes:
        node.launch()
    for node in nodes:
        wait_for(lambda node=node: not node.alive() or condition(node), node.within, f"{node.short} {what}")
        assert node.alive(), f"{node.short} exited during startup"


def launch(nodes):
    launch_and_await(nodes, lambda node: node.is_reachable(), "is reachable")


def boot(nodes):
    launch_and_await(nodes, lambda node: node.serves(), "accepts clients")
    for node in nodes:
        assert node.run("rabbitmqctl", "-n", node.name, "await_startup").returncode == 0, f"{node.short} has started"


def spawn(nodes):
    for node in nodes:
        node.launch()


def kill(nodes):
    for node in nodes:
        node.kill()


def wipe(nodes):
    for node in nodes:
        shutil.rmtree(node.data.parent)


def touch(nodes, name):
    for node in nodes:
        (node.data / name).touch()


def declare(nodes, queue, kind="classic", messages="0"):
    (node,) = nodes
    channel = confirming(node.connect().channel())
    channel.call("queue.declare", queue=queue, durable=True, arguments={"x-queue-type": kind})
    for _ in range(int(messages)):
        channel.publish_confirmed(queue, b"message", **PERSISTENT)
    channel.connection.close()


ACTIONS = {action.__name__: action for action in (boot, launch, spawn, kill, wipe, touch, declare)}
