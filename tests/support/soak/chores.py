"""What clients and operators do beside the flows.

Each round uses new names, so that a forgotten object shows as growth.
"""

import http.client
import itertools
import threading
import urllib.request

from tests.support.api import Api
from tests.support.registry.grpc_client import Grpc
from tests.support.registry.http_client import Http
from tests.support.soak.flows import opened

PAGES = ("overview", "nodes", "queues", "connections", "channels", "exchanges", "shovels", "federation-links")


def churn(node, number):
    """Leaves the exclusive queue, its consumer and the auto-delete exchange to the end of the connection."""
    with opened(node) as channel:
        exchange = channel.exchange("topic", exchange=f"churn-{number}", auto_delete=True)
        exclusive = channel.queue(queue="", exclusive=True)
        channel.bind(exclusive, exchange, f"{number}.#")
        channel.consume(exclusive)
        arguments = {"x-expires": 30_000, "x-queue-type": ("classic", "quorum")[number % 2]}
        queue = channel.queue(queue=f"churn-{number}", durable=True, arguments=arguments)
        channel.publish(queue, b"left behind", delivery_mode=2)
        channel.call("queue.delete", queue=queue)
        channel.publish(f"{number}.unacked", b"unacked", exchange)
        channel.expect("basic.deliver")


def poll(node, number):
    Api(node).get(PAGES[number // 3 % len(PAGES)])
    if number % 10 == 0:
        urllib.request.urlopen(f"http://{node.address}:{node.metrics_port}/metrics/per-object", timeout=30).read()


def use_registry(node, number):
    client = Grpc(node)
    try:
        client.subscribe(f"service-{number}")
        client.register(f"service-{number}", 80)
        client.await_list(f"service-{number}", [80])
    finally:
        client.close()
        node.cluster.sockets.remove(client.socket)
    Http(node).publish(f"value-{number % 5}", f"{number} " * 100)


class Chore(threading.Thread):
    """Runs a function on the nodes in turn. A round may fail while a node restarts."""

    def __init__(self, function, nodes, pause_s):
        super().__init__(daemon=True, name=function.__name__)
        self.function, self.nodes, self.pause_s = function, nodes, pause_s
        self.ending, self.rounds, self.failures = threading.Event(), 0, []
        self.has_ended_in_order = False

    def run(self):
        for node in itertools.cycle(self.nodes):
            try:
                self.function(node, self.rounds)
            except (AssertionError, OSError, http.client.HTTPException) as error:
                self.failures.append(f"{node.short}: {error!r:.200}")
            self.rounds += 1
            if self.ending.wait(self.pause_s):
                self.has_ended_in_order = True
                return

    def check(self):
        assert self.has_ended_in_order, "it has ended with an exception"
        assert len(self.failures) <= self.rounds / 10, (
            f"{len(self.failures)} of {self.rounds} rounds failed, the last with {self.failures[-1]}"
        )
        return f"{self.rounds} rounds, {len(self.failures)} failed"


PAUSES_S = {churn: 1, poll: 2, use_registry: 3}  # between the rounds of each chore
