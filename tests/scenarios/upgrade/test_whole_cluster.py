"""Upgrades a cluster of the latest release while every feature is in use: each queue type, a ram node, a shovel and the
registry. run.sh builds the two versions."""

import itertools
import json
import time

import pytest

from tests.scenarios.upgrade.outcome import feature_level
from tests.scenarios.upgrade.versions import BASELINE, NEXT, needs_versions
from tests.support.backlogs import PAGED
from tests.support.load import Consumer, History, Publisher, Worker
from tests.support.mirrored import drained, policy
from tests.support.mixed_load import KINDS
from tests.support.ports import free_port
from tests.support.waiting import wait_for

pytestmark = needs_versions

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


class Site:
    """Two or three nodes of the latest release, of which the last is a ram node, and their clients."""

    def __init__(self, cluster, names):
        self.cluster = cluster
        self.nodes = [
            cluster.node(name, "--shards", "2", *cluster.configured(PAGED, f"registry.tcp.port = {free_port(offset=1000)}"))
            for name in names
        ]
        first = self.nodes[0]
        for node in self.nodes:
            kind = "ram" if node is self.nodes[-1] else "disc"
            node.version = BASELINE
            node.start(*(() if node is first else ("--join", f"localhost:{first.cluster_port}", "--node-type", kind)))
        cluster.await_running(*self.nodes)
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

    def replace(self, node, version):
        """The steps of docs/guides/upgrading.md."""
        self.await_progress()
        if len(self.nodes) > 2:
            node.ctl("await_online_quorum_plus_one")
        node.ctl("await_online_synchronized_mirror")
        node.version = version
        node.restart()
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


@pytest.fixture
def site(cluster):
    return Site(cluster, "abc")


@pytest.fixture
def pair(cluster):
    return Site(cluster, "ab")


def test_a_plain_upgrade_loses_nothing_and_no_replicated_queue_nacks(site):
    a, b, c = site.nodes
    site.replace(a, NEXT)
    committed, awaited = feature_level(a)
    assert awaited == "bc"
    site.replace(c, NEXT)
    assert feature_level(a) == (committed, "b")
    site.replace(b, NEXT)
    wait_for(lambda: feature_level(c)[0] > committed, what="the level rises")
    assert feature_level(c)[1] == ""
    wait_for(lambda: "a downgrade is no longer possible" in c.log(), what="the new level is logged")
    a.ctl("post_upgrade")
    assert site.check().keys() <= set(UNREPLICATED)


def test_a_kill_and_a_pause_between_mixed_versions_lose_nothing(site):
    a, b, c = site.nodes
    site.replace(a, NEXT)
    for killed, paused in (b, a), (a, c):
        site.await_progress()
        killed.kill()
        site.cluster.await_running(*(node for node in site.nodes if node is not killed))
        killed.start()
        site.cluster.await_running(*site.nodes)
        site.await_progress()
        paused.freeze()
        site.cluster.await_running(*(node for node in site.nodes if node is not paused))
        paused.thaw_and_rejoin()
        site.cluster.await_running(*site.nodes)
    for node in b, c:
        site.replace(node, NEXT)
    site.check()


def test_the_way_back_before_the_level_rises_loses_nothing(site):
    a, _, c = site.nodes
    for node, version in (a, NEXT), (c, NEXT), (a, BASELINE), (c, BASELINE):
        site.replace(node, version)
    assert site.check().keys() <= set(UNREPLICATED)


@pytest.mark.parametrize("order", ["disc node first", "ram node first"])
def test_a_plain_upgrade_of_a_pair_loses_nothing_and_no_replicated_queue_nacks(pair, order):
    first, last = pair.nodes if order == "disc node first" else reversed(pair.nodes)
    pair.replace(first, NEXT)
    committed, _ = feature_level(first)
    pair.replace(last, NEXT)
    wait_for(lambda: feature_level(first)[0] > committed, what="the level rises")
    assert pair.check().keys() <= set(UNREPLICATED)


def test_a_kill_and_a_pause_in_a_pair_of_mixed_versions_lose_nothing(pair):
    disc, ram = pair.nodes
    pair.replace(disc, NEXT)
    for node, other in (ram, disc), (disc, ram):
        pair.await_progress()
        node.kill()
        node.start()
        pair.cluster.await_running(*pair.nodes)
        pair.await_progress()
        logged = len(other.log())
        node.freeze()
        wait_for(lambda other=other, logged=logged: "unreachable" in other.log()[logged:], what="the pause is noticed")
        node.thaw()
        pair.cluster.await_running(*pair.nodes)
    pair.replace(ram, NEXT)
    pair.check()


def test_the_way_back_in_a_pair_loses_nothing(pair):
    for node in pair.nodes:
        pair.replace(node, NEXT)
        pair.replace(node, BASELINE)
    assert pair.check().keys() <= set(UNREPLICATED)
