"""The scenarios with Debian's RabbitMQ, repeated with the release whose behaviour Warren has."""

from tests.support.federation import FederatingRabbitMQ, link_with
from tests.support.migration.steps import OldNode, migrate
from tests.support.operated import request
from tests.support.paths import CACHE
from tests.support.waiting import wait_for


class Reference:
    programs = (CACHE / "rabbitmq-3.13.7/bin",)
    installer = "tests/differential/install.sh"


class ReferenceNode(Reference, OldNode):
    pass


class FederatingReference(Reference, FederatingRabbitMQ):
    pass


def test_three_nodes_are_migrated(cluster):
    """The commands in docs/migration.md move a cluster of three, although a node of each side is killed."""
    migrate(cluster, ReferenceNode, ("old1", "old2", "old3"))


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
