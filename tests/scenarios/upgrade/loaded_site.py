"""A cluster of the latest release under load: each queue type, a shovel and the registry are in use."""

import itertools
import json
import time

from tests.scenarios.upgrade.versions import BASELINE
from tests.support.backlogs import PAGED
from tests.support.cluster import Node
from tests.support.load import Consumer, History, Publisher, Worker
from tests.support.mirrored import drained, policy
from tests.support.mixed_load import KINDS
from tests.support.ports import free_port
from tests.support.waiting import wait_for

# These queues have one replica, so they are unavailable while their node restarts. They are read at the end.
UNREPLICATED = ("plain", "plain-partitions")
SHOVEL = {"src-uri": "amqp://", "src-queue": "mirrored-inbox", "dest-uri": "amqp://", "dest-queue": "quorum-outbox"}
RATE = 40  # publishes per second and queue
CONFIRMS_MIN = 100  # per queue
LONG = 90  # seconds


class RegistryWriter(Worker):
    """Sets one value after the other, each through the next node."""

    def __init__(self, nodes):
        super().__init__(History(), nodes)
        self.numbers, self.stored = itertools.count(), []

    def done(self):
        return self.ending.is_set()

    def work(self, node):
        number = next(self.numbers)
        if node.ctl_code("set_config", f"value-{number}", str(number), "--timeout", "5") == 0:
            self.stored.append(number)
        self.nodes.append(self.nodes.pop(0))
        self.ending.wait(0.2)


def baseline_nodes(cluster, kinds):
    """Starts nodes a, b, c of the latest release with these node types. They page early, and run the registry."""
    nodes = []
    for name in "abc"[: len(kinds)]:
        port = free_port(offset=1000)
        node = cluster.node(name, "--shards", "2", *cluster.configured(PAGED, f"registry.tcp.port = {port}"))
        node.version, node.registry_port = BASELINE, port
        nodes.append(node)
    return form(nodes, kinds)


def form(nodes, kinds):
    """Starts the first node, and lets the others join it."""
    first = nodes[0].start()
    for node, kind in zip(nodes[1:], kinds[1:]):
        node.start("--join", f"localhost:{first.cluster_port}", "--node-type", kind)
    return first.cluster.await_running(*nodes)


class Site:
    """The nodes of a cluster, and clients that keep using them."""

    def __init__(self, nodes):
        self.cluster, self.nodes = nodes[0].cluster, nodes
        self.define()
        self.histories = {name: History() for name in (*KINDS, "mirrored-inbox")}
        self.publishers, self.consumers = [], []
        for number, name in enumerate(self.histories):
            turn = number % len(self.nodes)
            self.add_clients(name, self.nodes[turn:] + self.nodes[:turn])
        self.writer = RegistryWriter(self.nodes)
        for worker in *self.publishers, *self.consumers, self.writer:
            worker.start()

    def define(self):
        first = self.nodes[0]
        policy(first, "all", pattern="^mirrored", ha_sync_mode="automatic")
        queues = {**KINDS, "mirrored-inbox": {}, "quorum-outbox": KINDS["quorum"]}
        for node, (name, arguments) in zip(itertools.cycle(self.nodes), queues.items()):
            node.declare(queue=name, durable=True, arguments=arguments)
        channel = first.channel()
        channel.exchange("x-delayed-message", exchange="delayed", durable=True, arguments={"x-delayed-type": "fanout"})
        channel.bind("delayed", "delayed", "")
        first.ctl("set_parameter", "shovel", "forward", json.dumps(SHOVEL))

    def add_clients(self, name, nodes):
        history = self.histories[name]
        publisher = Publisher(history, nodes, name, 0, rate=RATE)
        if name == "delayed":
            publisher.exchange, publisher.headers = name, {"x-delay": 1000}
        self.publishers.append(publisher)
        if name not in (*UNREPLICATED, "stream"):
            source = SHOVEL["dest-queue"] if name == SHOVEL["src-queue"] else name
            self.consumers.append(Consumer(history, nodes[1:] + nodes[:1], source))

    def await_progress(self):
        """Waits until every queue confirms new messages, and the registry stores new values."""
        since, values = time.monotonic(), len(self.writer.stored)
        for name, history in self.histories.items():
            wait_for(lambda history=history: history.first_confirm(since + 0.5), LONG, f"'{name}' confirms")
        wait_for(lambda: len(self.writer.stored) > values + 1, LONG, "the registry stores values")

    def replace(self, node, version, stop=Node.stop):
        """The steps of docs/guides/upgrading.md."""
        self.await_progress()
        if len(self.nodes) > 2:
            node.ctl("await_online_quorum_plus_one")
        node.ctl("await_online_synchronized_mirror")
        stop(node)
        node.version = version
        node.start()
        self.cluster.await_running(*self.nodes)

    def check(self):
        """Checks that every confirmed message and every stored value is there. Returns the nacks by queue."""
        self.await_progress()
        for name, history in self.histories.items():
            wait_for(lambda history=history: len(history.confirmed) > CONFIRMS_MIN, LONG, f"'{name}' has enough messages")
        for worker in *self.publishers, self.writer:
            worker.finish()
        last = self.nodes[-1]
        for name in UNREPLICATED:
            for body in drained(last, name):
                self.histories[name].add_delivery(body, redelivered=True)
        reader = Consumer(self.histories["stream"], [last], "stream")
        reader.arguments = {"x-stream-offset": "first"}
        reader.start()
        for name, history in self.histories.items():
            wait_for(lambda history=history: not history.lost(), LONG, f"'{name}' delivers every confirmed message")
        for worker in *self.consumers, reader:
            worker.finish()
        for name, history in self.histories.items():
            print(f"{name}: {history.summary()}")
            # A shovel and a delayed exchange publish again what a failure has left unconfirmed.
            history.check(CONFIRMS_MIN, may_repeat=name in ("delayed", SHOVEL["src-queue"]))
        for node in self.nodes:
            names = {row["name"] for row in node.rows("list_configs")}
            assert {f"value-{number}" for number in self.writer.stored} <= names
        return {name: history.nacked for name, history in self.histories.items() if history.nacked}
