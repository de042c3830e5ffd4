#!/usr/bin/python3
"""Runs every command and route, and the most expensive known inputs, on a node with many queues. Prints how much
processor time another client waits meanwhile, and fails if that is ever more than the limit."""

import argparse
import base64
import http.client
import json
import pathlib
import subprocess
import sys
import time
from urllib.parse import quote

HERE = pathlib.Path(__file__).resolve().parent
sys.path.append(str(HERE.parents[1] / "scenarios/cluster"))

import nodes
from client import Client, cpu_ns, method, publish
from harness.broker import free_port
from requests_table import NOT_RUN, VHOST, all_requests

LIMIT_MS = 50
SHOWN_MS = 10  # requests of the table below this share one row
SLOW_PATTERN = ".*0.*0.*0.*[xy]"
LOGIN = {"Authorization": "Basic " + base64.b64encode(b"guest:guest").decode(), "Content-Type": "application/json"}


class Observed:
    """A running node, with another client and a client of its HTTP API."""

    def __init__(self, cluster, name, *options):
        self.http_port, self.metrics_port = free_port(), free_port()
        config = cluster.folder / f"{name}.conf"
        # On a busy machine, the default would mark running nodes as down.
        settings = {"management.tcp.port": self.http_port, "prometheus.tcp.port": self.metrics_port, "cluster_down_after": 8000}
        config.write_text("".join(f"{key} = {value}\n" for key, value in settings.items()))
        self.node = cluster.node(name, "--shards", "1", "--config", str(config), *options).start()
        command = [sys.executable, str(HERE / "bystander.py"), str(self.node.port), str(self.node.process.pid)]
        self.bystander = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        cluster.cleanup.callback(self.bystander.kill)
        self.longest_wait()

    def longest_wait(self):
        self.bystander.stdin.write("\n")
        self.bystander.stdin.flush()
        return float(self.bystander.stdout.readline())

    def await_idle(self, pause):
        """Work may continue after the response. The other client alone needs a few percent of a processor."""
        while True:
            before = cpu_ns(self.node.process.pid)
            time.sleep(pause)
            if cpu_ns(self.node.process.pid) - before < pause * 0.2e9:
                return

    def http(self, verb, path, body=None, port=None):
        """Returns an error, or None. Does not keep the response."""
        connection = http.client.HTTPConnection("127.0.0.1", port or self.http_port, timeout=600)
        connection.request(verb, path, None if body is None else json.dumps(body), LOGIN)
        response = connection.getresponse()
        while response.read(1 << 20):
            pass
        connection.close()
        return f"status {response.status}" if response.status >= 400 else None

    def ctl(self, *words):
        code = self.node.run_ctl(nodes.programs, words, 600).returncode
        return f"exit code {code}" if code else None

    def queues(self):
        connection = http.client.HTTPConnection("127.0.0.1", self.http_port, timeout=600)
        connection.request("GET", "/api/overview", None, LOGIN)
        return json.load(connection.getresponse())["object_totals"]["queues"]


class Table:
    def __init__(self, only):
        self.only, self.worst, self.short, self.refused = only, 0, [], []
        print("| operation | CPU ms | longest wait of another client, CPU ms |\n| --- | ---: | ---: |", flush=True)

    def measure(self, what, observed, action, is_routine=False):
        """Calls action(), which returns an error or None. The figures are the highest of the observed nodes."""
        for one in observed:
            one.longest_wait()
        before = [cpu_ns(one.node.process.pid) for one in observed]
        error = action()
        for one in observed:
            one.await_idle(0.01 if is_routine else 0.2)
        cpu = max(cpu_ns(one.node.process.pid) - began for one, began in zip(observed, before)) / 1e6
        waited = max(one.longest_wait() for one in observed)
        self.worst = max(self.worst, waited)
        if is_routine and error:
            self.refused.append(f"{what} ({error})")
        if is_routine and waited < SHOWN_MS and cpu < 10 * LIMIT_MS:
            self.short.append((cpu, waited))
        else:
            print(f"| {what}{f' ({error})' if error else ''} | {cpu:,.0f} | {waited:.0f} |", flush=True)

    def optional(self, what, observed, action, is_routine=False):
        if self.only in what:
            self.measure(what, observed, action, is_routine)

    def end_routine(self):
        if self.short:
            cpu, waited = map(max, zip(*self.short))
            print(f"| each of {len(self.short)} other commands and routes, at most | {cpu:,.0f} | {waited:.0f} |", flush=True)


def definitions(count):
    return {
        "exchanges": [{"name": name, "type": "direct"} for name in ["x", *(f"x{i}" for i in range(count // 10))]],
        "queues": [{"name": name} for name in ["full", *(f"q{i}" for i in range(count))]],
        "bindings": [{"source": "x", "destination": f"q{i}", "routing_key": f"k{i}"} for i in range(count)],
    }


def in_parts(client, count, frames_of):
    for first in range(0, count, 2000):
        client.run(b"".join(frames_of(i) for i in range(first, min(count, first + 2000))))


def add_vhost(a):
    a.node.ctl("add_vhost", VHOST)
    a.node.ctl("set_permissions", "-p", VHOST, "guest", ".*", ".*", ".*")


def expensive_inputs(table, a, client):
    in_parts(client, 1000, lambda i: method("queue.declare", queue=f"{i:0250}", nowait=True))
    patterns = [".".join(["#", "a", *("*a"[i >> bit & 1] for bit in range(11))] * 8) for i in range(2000)]
    in_parts(client, 2000, lambda i: method("queue.bind", queue="full", exchange="amq.topic", routing_key=patterns[i], nowait=True))
    samples = "&".join(f"{kind}_age=499&{kind}_incr=1" for kind in ("lengths", "msg_rates", "data_rates"))
    slow = {"pattern": SLOW_PATTERN, "definition": {"max-length": 5}}
    explained = {"routing_key": "a." * 120 + "a", "headers": {"CC": ["a." * 120 + str(i) for i in range(100)]}}
    for what, *request in [
        ("a page of queues, sorted by messages", "GET", "/api/queues?page=1&sort=messages"),
        ("a page of queues with 500 samples", "GET", f"/api/queues?page=1&{samples}"),
        ("all bindings, sorted", "GET", "/api/bindings?sort=routing_key"),
        ("a filter that is slow for 1,000 names", "GET", f"/api/queues?page=1&use_regex=true&name={quote(SLOW_PATTERN)}"),
        ("a policy that is slow for 1,000 names", "PUT", f"/api/policies/{VHOST}/slow", slow),
        ("its removal", "DELETE", f"/api/policies/{VHOST}/slow"),
        ("`explain_route`, 100 keys and 2,000 patterns", "POST", f"/api/exchanges/{VHOST}/amq.topic/explain", explained),
        ("`/metrics`", "GET", "/metrics", None, a.metrics_port),
        ("`/metrics/per-object`", "GET", "/metrics/per-object", None, a.metrics_port),
    ]:
        table.optional(what, [a], lambda request=request: a.http(*request))


def one_node(table, cluster, count):
    a = Observed(cluster, "a")
    add_vhost(a)
    table.measure("`POST /api/definitions/{vhost}`, with all objects", [a], lambda: a.http("POST", f"/api/definitions/{VHOST}", definitions(count)))
    file = cluster.folder / "definitions.json"
    file.write_text(json.dumps(definitions(count)))
    table.optional("`warrenctl import_definitions`, the same again", [a], lambda: a.ctl("import_definitions", "-p", VHOST, file))
    client = Client(a.node.port, VHOST)
    in_parts(client, 1000, lambda _: publish("", "full", b"\1" * 30_000))
    in_parts(client, count, lambda i: method("basic.consume", queue=f"q{i}", consumer_tag=f"c{i}", nowait=True))
    a.await_idle(0.2)
    expensive_inputs(table, a, client)
    for request in all_requests({"port": str(a.node.port), "directory": str(cluster.folder / "backup")}):
        run = (lambda r=request: a.ctl(*r.words)) if request.words else (lambda r=request: a.http(r.method, r.path, r.body))
        table.optional(f"`{request.text}`", [a], run, is_routine=True)
    table.end_routine()
    table.measure("`warrenctl delete_vhost`", [a], lambda: a.ctl("delete_vhost", VHOST))


def three_nodes(table, cluster, count):
    a = Observed(cluster, "a")
    b, c = (Observed(cluster, name, "--join", f"localhost:{a.node.cluster_port}") for name in "bc")
    add_vhost(a)
    clients = [Client(c.node.port, VHOST) for _ in range(10)]

    def declare():
        for first in range(0, count, 2000):
            # Each channel has one declaration in progress.
            client = clients[first // 2000 % len(clients)]
            channels = range(2, 102)
            client.send(b"".join(method("channel.open", number) for number in channels) if first < 2000 * len(clients) else b"")
            names = range(first, min(count, first + 2000))
            client.run(b"".join(method("queue.declare", channels[i % 100], queue=f"q{i}", exclusive=True, nowait=True) for i in names))
        nodes.wait_for(lambda: time.sleep(0.3) or a.queues() >= count, 600, "all queues are declared")

    def lose_node():
        c.bystander.kill()
        c.node.kill()
        nodes.wait_for(lambda: time.sleep(0.3) or a.queues() < 10, 600, "the queues are deleted")

    table.measure("three nodes: declaring the exclusive queues on one", [a, b], declare)
    table.optional("three nodes: `list_queues` on another", [a, b, c], lambda: a.ctl("list_queues", "-p", VHOST))
    table.measure("three nodes: the loss of that node", [a, b], lose_node)
    durable = {"queues": [{"name": f"q{i}"} for i in range(count)]}
    table.measure("two of three nodes: importing durable queues", [a, b], lambda: a.http("POST", f"/api/definitions/{VHOST}", durable))
    mirrors = '{"ha-mode":"all"}'
    table.optional("two of three nodes: a policy that mirrors them", [a, b], lambda: a.ctl("set_policy", "-p", VHOST, "ha", "", mirrors))
    table.measure("two of three nodes: `forget_cluster_node`", [a, b], lambda: a.ctl("forget_cluster_node", c.node.name))
    table.measure("two nodes: `delete_vhost`", [a, b], lambda: b.ctl("delete_vhost", VHOST))


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--bin", type=pathlib.Path, default=nodes.programs, help="the folder of warren and warrenctl")
    parser.add_argument("--queues", type=int, default=100_000)
    parser.add_argument("--only", default="", help="part of the text of a row; rows that prepare others always run")
    parser.add_argument("--nodes", type=int, choices=[1, 3], nargs="*", default=[1, 3])
    options = parser.parse_args()
    nodes.programs = options.bin.resolve()
    table = Table(options.only)
    for size in options.nodes:
        with nodes.Cluster() as cluster:
            (one_node if size == 1 else three_nodes)(table, cluster, options.queues)
    print("\nRefused: " + ", ".join(table.refused))
    for reason, names in NOT_RUN.items():
        print(f"Not in the table ({reason}): {names}")
    print(f"The longest wait is {table.worst:.0f} ms, and the limit is {LIMIT_MS} ms.")
    sys.exit(table.worst > LIMIT_MS)


if __name__ == "__main__":
    main()
