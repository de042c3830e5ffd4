"""The scenarios with Debian's RabbitMQ, repeated with the release whose behaviour Warren has."""


from migrating import OldNode, migrate
from nodes import same, wait_for
from operated import CACHE, request
from with_rabbitmq import FederatingRabbitMQ, link_with


class Reference:
    programs = (CACHE / "rabbitmq-3.13.7/bin",)


class ReferenceNode(Reference, OldNode):
    pass


class FederatingReference(Reference, FederatingRabbitMQ):
    pass


def migration_of_three_nodes(cluster):
    """the commands in docs/migration.md move a cluster of three, although a node of each side is killed"""
    migrate(cluster, ReferenceNode, ("old1", "old2", "old3"))


def a_skipped_policy_is_skipped_after_a_migration(cluster):
    """a TTL that RabbitMQ does not apply to a quorum queue does not remove the queue's messages on Warren"""
    old, new = FederatingReference(cluster, "old").await_serving(), cluster.node("a").start()
    policy = {"vhost": "/", "name": "ha", "pattern": ".*", "definition": {"ha-mode": "all", "message-ttl": 1}}
    same(request(old.http_port, "definitions", method="POST", body={"policies": [policy]})[0], 204)
    channel = old.connect().channel()
    channel.call("confirm.select")
    channel.call("queue.declare", queue="q", durable=True, arguments={"x-queue-type": "quorum"})
    channel.publish_confirmed("q", b"kept", delivery_mode=2)
    command = "migrate", "--from", f"http://guest:guest@127.0.0.1:{old.http_port}"
    new.ctl(*command, "--no-wait")
    reader = new.channel()
    same(wait_for(lambda: reader.drain("q"), what="the message has moved"), [b"kept"])


def links_with_the_reference(cluster):
    """shovels and federation work in both directions"""
    link_with(cluster, FederatingReference)
