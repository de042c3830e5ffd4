"""Nodes that another client observes, and the table of its longest waits."""

import base64
import http.client
import json
import re
import subprocess
import sys
import time

from tests.bench.worst_case.client import cpu_ns
from tests.support.paths import BUILD
from tests.support.ports import free_port

LIMIT_MS = 50
# The rows that are known to exceed LIMIT_MS, by a part of their text. Each limit is about a third above the highest
# value that was measured, so that a regression still shows.
ROW_LIMITS_MS = {
    "`POST /api/definitions`, with the users": 80,
    "all bindings, sorted": 75,
    "`warrenctl set_operator_policy": 90,
    "`warrenctl set_partitions": 95,
    "`warrenctl rebalance": 75,
    "`warrenctl post_upgrade": 70,
    "`warrenctl close_connection": 90,
    "`DELETE /api/connections/{name}": 90,
    "`warrenctl backup": 100,
    "`warrenctl restore_queue": 120,
    "`warrenctl doctor": 100,
    "`GET /api/doctor": 100,
    "/problems`": 100,  # these routes run the checks of doctor
    "delete_vhost": 80,
    "a previously frozen node catches up": 850,
    "setting a policy that mirrors all queues": 230,
    "the owner of all mirrored queues fails": 65,
    "the former owner returns as a mirror": 100,
    "the former owner shuts down gracefully": 105,
    "`forget_cluster_node`": 60,
    "moving a mirrored queue with": 150,
}
SHOWN_MS = 20  # routine requests below this share one row
LOGIN = {"Authorization": "Basic " + base64.b64encode(b"guest:guest").decode(), "Content-Type": "application/json"}
FINDINGS = (
    "doctor",
    "check_if_any_deprecated_features_are_used",
)  # exit with 69 after their work if they find something


class Observed:
    """A node, with another client and a client of its HTTP API."""

    def __init__(self, cluster, name, *options):
        self.http_port, self.metrics_port = free_port(), free_port()
        config = cluster.directory / f"{name}.conf"
        # On a busy machine, the default would mark running nodes as down.
        settings = {
            "management.tcp.port": self.http_port,
            "prometheus.tcp.port": self.metrics_port,
            "cluster_down_after": 8000,
        }
        settings["log.file"] = cluster.directory / f"{name}.log"
        config.write_text("".join(f"{key} = {value}\n" for key, value in settings.items()))
        self.node = cluster.node(name, "--shards", "1", "--config", str(config), *options)
        cluster.cleanup.callback(lambda: self.bystander and self.bystander.kill())
        self.bystander = None

    def start(self):
        self.node.start(within=600)
        return self.observe()

    def observe(self):
        command = [
            sys.executable,
            "-m",
            "tests.bench.worst_case.bystander",
            str(self.node.port),
            str(self.node.process.pid),
        ]
        self.bystander = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.longest_wait()
        return self

    def longest_wait(self):
        if "T" in self.node.thread_states():  # frozen: the other client waits, and cannot report
            return 0.0
        self.bystander.stdin.write("\n")
        self.bystander.stdin.flush()
        return float(self.bystander.stdout.readline())

    def await_idle(self, pause):
        """Work may continue after the response. The other client alone needs a few percent of a processor, and so may
        a busy node on a busy machine."""
        while True:
            before = cpu_ns(self.node.process.pid)
            time.sleep(pause)
            if cpu_ns(self.node.process.pid) - before < pause * 0.2e9 and "R" not in self.node.thread_states():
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
        code = self.node.run_ctl(BUILD, words, 600).returncode
        return f"exit code {code}" if code and not (code == 69 and words[0] in FINDINGS) else None

    def get(self, path):
        connection = http.client.HTTPConnection("127.0.0.1", self.http_port, timeout=600)
        connection.request("GET", path, None, LOGIN)
        return json.load(connection.getresponse())

    def queues(self):
        return self.get("/api/overview")["object_totals"]["queues"]


def limit_ms(row):
    return next((limit for text, limit in ROW_LIMITS_MS.items() if text in row), LIMIT_MS)


class Table:
    def __init__(self, only):
        self.only, self.short = re.compile(only), []
        self.exceeded = []  # describes each row that is above its limit
        print(
            "| operation | CPU time, ms | longest delay for another client, ms of CPU time |\n| --- | ---: | ---: |",
            flush=True,
        )

    def measure(self, what, observed, action, is_routine=False):
        """Calls action(), which returns an error or None. The results are the highest of the observed nodes."""
        for one in observed:
            one.longest_wait()
        before = [cpu_ns(one.node.process.pid) for one in observed]
        error = action()
        for one in observed:
            one.await_idle(0.01 if is_routine else 0.2)
        cpu = max(cpu_ns(one.node.process.pid) - began for one, began in zip(observed, before)) / 1e6
        waited = max(one.longest_wait() for one in observed)
        if waited > limit_ms(what):
            self.exceeded.append(f"{what}: {waited:.0f} ms, and the limit is {limit_ms(what)} ms")
        if is_routine and not error and waited < SHOWN_MS and cpu < 20 * LIMIT_MS:
            self.short.append((cpu, waited))
        else:
            print(f"| {what}{f' (*refused*: {error})' if error else ''} | {cpu:,.0f} | {waited:.0f} |", flush=True)

    def optional(self, what, observed, action, is_routine=False):
        if self.only.search(what):
            self.measure(what, observed, action, is_routine)

    def end_routine(self):
        if self.short:
            cpu, waited = map(max, zip(*self.short))
            print(
                f"| each of {len(self.short)} other commands and routes (maximum) | {cpu:,.0f} | {waited:.0f} |",
                flush=True,
            )
        self.short = []
