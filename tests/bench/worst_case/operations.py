"""Runs every command and route, and the most expensive known inputs, on a node with many queues. Prints how much
processor time another client waits meanwhile, and fails if that is ever more than the limit for the row."""

import argparse
import json
import sys
from urllib.parse import quote

from tests.bench.worst_case.client import Client, method, publish
from tests.bench.worst_case.cluster_events import (
    add_vhost,
    exclusive_queues,
    first_join,
    mirrored_backlog,
    mirrored_queues,
)
from tests.bench.worst_case.measuring import Observed, Table
from tests.bench.worst_case.requests_table import NOT_RUN, VHOST, all_requests
from tests.support.cluster import Cluster

SLOW_PATTERN = ".*0.*0.*0.*[xy]"
TENANTS = 10_000


def definitions(count):
    return {
        "exchanges": [{"name": name, "type": "direct"} for name in ["x", *(f"x{i}" for i in range(count // 10))]],
        "queues": [{"name": name} for name in ["full", *(f"q{i}" for i in range(count))]],
        "bindings": [{"source": "x", "destination": f"q{i}", "routing_key": f"k{i}"} for i in range(count)],
    }


def in_parts(client, count, frames_of):
    for first in range(0, count, 2000):
        client.run(b"".join(frames_of(i) for i in range(first, min(count, first + 2000))))


def expensive_inputs(table, a, client):
    in_parts(client, 1000, lambda i: method("queue.declare", queue=f"{i:0250}", nowait=True))
    patterns = [".".join(["#", "a", *("*a"[i >> bit & 1] for bit in range(11))] * 8) for i in range(2000)]
    in_parts(
        client,
        2000,
        lambda i: method("queue.bind", queue="full", exchange="amq.topic", routing_key=patterns[i], nowait=True),
    )
    samples = "&".join(f"{kind}_age=499&{kind}_incr=1" for kind in ("lengths", "msg_rates", "data_rates"))
    slow = {"pattern": SLOW_PATTERN, "definition": {"max-length": 5}}
    explained = {"routing_key": "a." * 120 + "a", "headers": {"CC": ["a." * 120 + str(i) for i in range(100)]}}
    for what, *request in [
        ("a page of queues, sorted by messages", "GET", "/api/queues?page=1&sort=messages"),
        ("a page of queues with 500 samples", "GET", f"/api/queues?page=1&{samples}"),
        ("all bindings, sorted", "GET", "/api/bindings?sort=routing_key"),
        (
            "a name filter whose pattern is slow to match on 1,000 names",
            "GET",
            f"/api/queues?page=1&use_regex=true&name={quote(SLOW_PATTERN)}",
        ),
        ("setting a policy whose pattern is slow to match on 1,000 names", "PUT", f"/api/policies/{VHOST}/slow", slow),
        ("deleting the policy with the slow pattern", "DELETE", f"/api/policies/{VHOST}/slow"),
        (
            "`explain_route`, 100 keys and 2,000 patterns",
            "POST",
            f"/api/exchanges/{VHOST}/amq.topic/explain",
            explained,
        ),
        ("`/metrics`", "GET", "/metrics", None, a.metrics_port),
        ("`/metrics/per-object`", "GET", "/metrics/per-object", None, a.metrics_port),
    ]:
        table.optional(what, [a], lambda request=request: a.http(*request))


def tenants(count):
    """Users and vhosts, each with one of everything that they can have."""
    names = [f"t{i}" for i in range(count)]
    return {
        "users": [{"name": name, "password_hash": "", "tags": [], "limits": {"max-channels": 9}} for name in names],
        "vhosts": [{"name": name} for name in names],
        "permissions": [
            {"user": name, "vhost": name, "configure": ".*", "write": ".*", "read": ".*"} for name in names
        ],
        "topic_permissions": [
            {"user": name, "vhost": name, "exchange": "amq.topic", "write": ".*", "read": ".*"} for name in names
        ],
        "policies": [{"vhost": name, "name": "p", "pattern": "^q", "definition": {"max-length": 5}} for name in names],
        "parameters": [
            {"vhost": name, "component": "vhost-limits", "name": "limits", "value": {"max-queues": 9}} for name in names
        ],
    }


class Objects:
    """What the requests read and remove."""

    def __init__(self, a, count):
        self.a, self.count, self.client = a, count, None

    def connect(self):
        """One channel consumes from all queues."""
        self.client = Client(self.a.node.port, VHOST)
        in_parts(
            self.client, self.count, lambda i: method("basic.consume", queue=f"q{i}", consumer_tag=f"c{i}", nowait=True)
        )

    def names(self):
        connection = f"127.0.0.1:{self.client.socket.getsockname()[1]} -> 127.0.0.1:{self.a.node.port}"
        return {"CONNECTION": connection, "CHANNEL": f"{connection} (1)"}

    def fill(self):
        self.a.node.ctl("declare_queue", "-p", VHOST, "full")
        self.a.node.ctl("purge_queue", "-p", VHOST, "full")
        in_parts(self.client, 1000, lambda _: publish("", "full", b"\1" * 30_000))

    def prepare(self, request):
        """Creates again what earlier requests may have removed."""
        if request.operation in (
            "purge_queue",
            "purge_messages",
            "delete_queue",
            "get_messages",
            "move_messages",
            "redrive",
        ):
            self.fill()
        elif request.operation == "delete_exchange":
            assert not self.a.http("POST", f"/api/definitions/{VHOST}", definitions(self.count))
        elif request.operation == "cancel_message_job":
            self.fill()
            self.a.node.ctl("purge_messages", "-p", VHOST, "--rate", "1", "--count", "1000", "--no-wait", "full")
        for words in request.preparation():
            self.a.ctl(*words)
        self.a.await_idle(0.01)


def run_request(a, request, names):
    if request.words:
        return a.ctl(*(names.get(word, word) for word in request.words))
    return a.http(
        request.method, "/".join(quote(names.get(part, part)) for part in request.path.split("/")), request.body
    )


def one_node(table, cluster, count):
    a = Observed(cluster, "a").start()
    add_vhost(a)
    table.measure(
        "`POST /api/definitions/{vhost}`, with all objects",
        [a],
        lambda: a.http("POST", f"/api/definitions/{VHOST}", definitions(count)),
    )
    file = cluster.directory / "definitions.json"
    file.write_text(json.dumps(definitions(count)))
    table.optional(
        "`warrenctl import_definitions`, importing the same objects again",
        [a],
        lambda: a.ctl("import_definitions", "-p", VHOST, file),
    )
    many = tenants(min(TENANTS, count))
    table.measure(
        "`POST /api/definitions`, with the users and vhosts", [a], lambda: a.http("POST", "/api/definitions", many)
    )
    objects = Objects(a, count)
    objects.connect()
    objects.fill()
    a.await_idle(0.2)
    expensive_inputs(table, a, objects.client)
    for request in all_requests({"port": str(a.node.port), "directory": str(cluster.directory / "backup")}):
        if not table.only.search(what := f"`{request.text}`"):
            continue
        objects.prepare(request)
        table.measure(what, [a], lambda request=request: run_request(a, request, objects.names()), is_routine=True)
        if request.operation == "close_connection":
            objects.connect()
    table.end_routine()
    table.optional("`warrenctl delete_vhost`", [a], lambda: a.ctl("delete_vhost", VHOST))


PARTS = {
    "node": one_node,
    "exclusive": exclusive_queues,
    "join": first_join,
    "mirrors": mirrored_queues,
    "backlog": mirrored_backlog,
}


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--queues", type=int, default=100_000)
    parser.add_argument(
        "--only", default="", help="a regular expression for the text of rows; rows that prepare others always run"
    )
    parser.add_argument("--parts", choices=PARTS, nargs="*", default=list(PARTS))
    options = parser.parse_args()
    table = Table(options.only)
    for part in options.parts:
        with Cluster() as cluster:
            PARTS[part](table, cluster, options.queues)
    print()
    for reason, names in NOT_RUN.items():
        print(f"Not in the table ({reason}): {names}")
    for row in table.exceeded:
        print(f"EXCEEDED: {row}")
    sys.exit(bool(table.exceeded))


if __name__ == "__main__":
    main()
