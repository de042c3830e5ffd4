"""The scenarios with Debian's RabbitMQ, repeated with the release whose behaviour Warren has."""

import time

import pytest

from tests.support.federation import FederatingRabbitMQ, link_with
from tests.support.migration.pilot import run_pilot
from tests.support.migration.steps import OldNode, migrate
from tests.support.operated import request
from tests.support.paths import CACHE
from tests.support.rabbitmq import RabbitMQ
from tests.support.shovels import fill, receive
from tests.support.waiting import wait_for


class Reference:
    programs = (CACHE / "rabbitmq-3.13.7/bin",)
    installer = "tests/differential/install.sh"


class ReferenceNode(Reference, OldNode):
    pass


class FederatingReference(Reference, FederatingRabbitMQ):
    pass


class HashingReference(Reference, RabbitMQ):
    plugins = (*RabbitMQ.plugins, "rabbitmq_consistent_hash_exchange", "rabbitmq_sharding")


class ClusterMember(FederatingRabbitMQ):
    """One of up to three nodes on this host, which share the port mapper of the first one. Unless it `spreads` its queues,
    a queue starts on the node that declares it."""

    def __init__(self, cluster, release, number, first=None, settings="", spreads=True):
        self.programs = (CACHE / f"rabbitmq-{release}/bin",)
        self.installer = f"tests/differential/install.sh {release}"
        self.number, self.first = number, first or self
        locator = "queue_master_locator = min-masters" if release < "4" else "queue_leader_locator = balanced"
        settings += "collect_statistics_interval = 1000\n" + (f"{locator}\n" if spreads else "")
        settings += "cluster_formation.peer_discovery_backend = classic_config\n"
        settings += "".join(f"cluster_formation.classic_config.nodes.{n} = old{n}@localhost\n" for n in {1, number})
        super().__init__(cluster, f"old{number}", settings)

    def choose_ports(self):
        super().choose_ports()
        self.cookie.write_text("THECOOKIEOFTHEOLDCLUSTER")
        self.cookie.chmod(0o600)
        self.environment["RABBITMQ_NODENAME"] = f"old{self.number}@localhost"
        self.environment["ERL_EPMD_PORT"] = self.first.environment["ERL_EPMD_PORT"]


def test_three_nodes_are_migrated(cluster):
    """The commands in docs/guides/migration.md move a cluster of three, although a node of each side is killed."""
    migrate(cluster, ReferenceNode, ("old1", "old2", "old3"))


@pytest.mark.parametrize("release", ["3.13.7", "4.2.5"])
def test_a_pilot_leaves_the_applications_of_rabbitmq_alone(cluster, release):
    """One queue and then its vhost move from three nodes and come back, while applications with retries keep working."""
    first = ClusterMember(cluster, release, 1).await_serving()
    for member in [ClusterMember(cluster, release, number, first) for number in (2, 3)]:
        member.await_serving()
    # RabbitMQ lists a node as running, and lets it accept clients, shortly before its start has ended. A vhost that is added
    # in between never starts there. The state of a vhost names only nodes whose start has ended.
    wait_for(
        lambda: list(request(first.http_port, "vhosts")[1][0]["cluster_state"].values()) == ["running"] * 3,
        what="all nodes have started",
    )
    run_pilot(cluster, first)


@pytest.mark.parametrize("release", ["3.13.7", "4.2.5"])
def test_a_migration_does_not_finish_while_a_node_is_down(cluster, release):
    """Queues of every type on a crashed node are unfinished, and their messages move when the node is back."""
    first = ClusterMember(cluster, release, 1, spreads=False).await_serving()
    second, third = [ClusterMember(cluster, release, number, first, spreads=False) for number in (2, 3)]
    second.await_serving(), third.await_serving()
    wait_for(
        lambda: list(request(first.http_port, "vhosts")[1][0]["cluster_state"].values()) == ["running"] * 3,
        what="all nodes have started",
    )
    queues = {
        "classic": {},
        "quorum": {"x-queue-type": "quorum", "x-quorum-initial-group-size": 2},
        "stream": {"x-queue-type": "stream", "x-initial-cluster-size": 1},
        "majority": {"x-queue-type": "quorum"},
    }
    if release < "4":
        mirrors = {"ha-mode": "nodes", "ha-params": ["old2@localhost"]}
        policy = {"vhost": "/", "name": "ha", "pattern": "^mirrored$", "definition": mirrors}
        assert request(first.http_port, "definitions", method="POST", body={"policies": [policy]})[0] == 204
        queues["mirrored"] = {}
    bodies = {name: fill(second, name, 3, **arguments) for name, arguments in queues.items()}
    # RabbitMQ 3.13 does not restart a stream coordinator that was created just before a crash.
    time.sleep(8)
    second.crash()
    wait_for(lambda: not all(node["running"] for node in request(first.http_port, "nodes")[1]), what="the crash is noticed")

    new = cluster.node("a").start()
    command = "migrate", "--from", f"http://guest:guest@127.0.0.1:{first.http_port}"
    checked = new.ctl(*command, "--check", exit_code=65, output="nodes are down: old2@localhost")
    assert "These queues are unavailable" in checked
    new.ctl(*command, "--timeout", "8", exit_code=75, output="its length is unknown")
    refused = new.ctl(*command, "--finish", exit_code=69, output="Nodes that are down: 1")
    unknown = {line[13:41].strip() for line in refused.splitlines() if line.endswith("its length is unknown")}
    assert unknown == set(queues) - {"majority"}

    second.restart()
    wait_for(lambda: new.ctl_code(*command, "--check") == 0, 30, "all queues are available")
    # Only a node with a replica of a stream delivers its messages.
    new.ctl(*command, "--timeout", "50", "--amqp", f"amqp://127.0.0.1:{second.port}", output="RabbitMQ has no clients")
    new.ctl(*command, "--finish", output="RabbitMQ can be stopped")
    assert dict(new.queues(columns=("name", "messages"))) == dict.fromkeys(queues, 3)
    assert receive(new, "quorum", 3) == bodies["quorum"]


@pytest.mark.parametrize("release", ["3.13.7", "4.2.5"])
@pytest.mark.parametrize("setting", ["management_agent.disable_metrics_collector", "management.disable_stats"])
def test_a_migration_works_without_statistics(cluster, release, setting):
    """It needs --amqp, and tells its own connections from those of a client that logs in as the same user."""
    old = ClusterMember(cluster, release, 1, settings=f"{setting} = true\n").await_serving()
    bodies = {name: fill(old, name, 3, **{"x-queue-type": name}) for name in ("classic", "quorum")}
    new = cluster.node("a").start()
    command = "migrate", "--from", f"http://guest:guest@127.0.0.1:{old.http_port}"
    new.ctl(*command, "--check", exit_code=65, output="its statistics are disabled")
    new.ctl(*command, "--no-wait", exit_code=69, output="Nothing was changed")
    assert new.queues() == []

    command += "--amqp", f"amqp://127.0.0.1:{old.port}"
    new.ctl(*command, output="RabbitMQ has no clients")
    new.ctl(*command, "--check", output="its plugins were not checked")
    client = old.connect()
    new.ctl(*command, "--finish", "--timeout", "3", exit_code=69, output="Clients that have not moved: 1.")
    client.close()
    new.ctl(*command, "--finish", output="RabbitMQ can be stopped")
    assert {name: receive(new, name, 3) for name in bodies} == bodies


def chosen_queues(broker):
    """Returns the queue of each of many messages, for every way in which an exchange can hash them."""
    texts = [f"key {number}" * number for number in range(12)]
    values = [*texts, *range(-3, 9), 2**40, 1.5, True, None]
    ways = [
        ("x-modulus-hash", {}, [{"routing_key": text} for text in texts]),
        ("x-consistent-hash", {}, [{"routing_key": text} for text in texts]),
        ("x-consistent-hash", {"hash-header": "h"}, [{}, *({"headers": {"h": value}} for value in values)]),
        ("x-consistent-hash", {"hash-property": "message_id"}, [{"message_id": text} for text in texts[1:]]),
        ("x-consistent-hash", {"hash-property": "timestamp"}, [{"timestamp": 10**9 + n} for n in range(12)]),
    ]
    channel, chosen = broker.connect().channel(), {}
    channel.call("confirm.select")
    for way, (kind, arguments, messages) in enumerate(ways):
        channel.call("exchange.declare", exchange=f"x{way}", type=kind, arguments=arguments)
        for queue, weight in ("c", "2"), ("a", "3"), ("d", "1"), ("b", "2"):
            channel.call("queue.declare", queue=f"{queue}{way}", durable=True)
            channel.bind(f"{queue}{way}", f"x{way}", weight)
        for number, message in enumerate(messages):
            channel.publish_confirmed(**{"routing_key": "", **message}, body=b"%d" % number, exchange=f"x{way}")
        chosen |= {f"{queue}{way}": channel.drain(f"{queue}{way}") for queue in "abcd"}
    return chosen


def test_hash_exchanges_choose_the_same_queues(cluster):
    """Keys, headers and properties lead to the same queues on both brokers."""
    assert chosen_queues(cluster.node("a").start()) == chosen_queues(HashingReference(cluster).await_serving())


def test_a_skipped_policy_is_skipped_after_a_migration(cluster):
    """A TTL that RabbitMQ does not apply to a quorum queue does not remove the queue's messages on Warren."""
    old, new = FederatingReference(cluster, "old").await_serving(), cluster.node("a").start()
    policy = {"vhost": "/", "name": "ha", "pattern": ".*", "definition": {"ha-mode": "all", "message-ttl": 1}}
    assert request(old.http_port, "definitions", method="POST", body={"policies": [policy]})[0] == 204
    channel = old.connect().channel()
    channel.call("confirm.select")
    channel.call("queue.declare", queue="q", durable=True, arguments={"x-queue-type": "quorum"})
    channel.publish_confirmed("q", b"kept", delivery_mode=2)
    command = "migrate", "--from", f"http://guest:guest@127.0.0.1:{old.http_port}"
    new.ctl(*command, "--no-wait")
    reader = new.channel()
    assert wait_for(lambda: reader.drain("q"), what="the message has moved") == [b"kept"]


def test_links_work_in_both_directions(cluster):
    """Shovels and federation work in both directions."""
    link_with(cluster, FederatingReference)
