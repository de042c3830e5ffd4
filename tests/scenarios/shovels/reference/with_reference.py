"""The scenarios with Debian's RabbitMQ, repeated with the release whose behaviour Warren has."""

import json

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


def a_skipped_policy_stops_a_migration(cluster):
    """a TTL that RabbitMQ does not apply to a quorum queue does not remove the queue's messages on Warren"""
    old, new = FederatingReference(cluster, "old").await_serving(), cluster.node("a").start()
    policy = {"vhost": "/", "name": "ha", "pattern": ".*", "definition": {"ha-mode": "all", "message-ttl": 1}}
    same(request(old.http_port, "definitions", method="POST", body={"policies": [policy]})[0], 204)
    channel = old.connect().channel()
    channel.call("confirm.select")
    channel.call("queue.declare", queue="q", durable=True, arguments={"x-queue-type": "quorum"})
    channel.publish_confirmed("q", b"kept", delivery_mode=2)
    command = "migrate", "--from", f"http://guest:guest@127.0.0.1:{old.http_port}"
    new.ctl(*command, "--check", exit_code=65, output="RabbitMQ skips the policy 'ha'")
    new.ctl(*command, "--no-wait", exit_code=69, output="no definitions were copied")
    same((new.queues(), new.rows("list_migrations")), ([], []))
    request(old.http_port, "definitions", method="POST", body={"policies": [{**policy, "apply-to": "classic_queues"}]})
    new.ctl(*command, "--no-wait")
    reader = new.channel()
    same(wait_for(lambda: reader.drain("q"), what="the message has moved"), [b"kept"])


def a_copied_policy_stops_a_later_queue(cluster):
    """a policy that was corrected only on RabbitMQ does not remove the messages of a queue that appears during the migration"""
    old, new = FederatingReference(cluster, "old").await_serving(), cluster.node("a").start()
    policy = {"vhost": "/", "name": "ha", "pattern": ".*", "definition": {"ha-mode": "all", "message-ttl": 1}}
    request(old.http_port, "definitions", method="POST", body={"policies": [policy]})
    channel = old.connect().channel()
    channel.call("queue.declare", queue="classic", durable=True)
    command = "migrate", "--from", f"http://guest:guest@127.0.0.1:{old.http_port}", "--no-wait"
    new.ctl(*command)
    wait_for(lambda: new.rows("list_migrations"), what="the migration runs")
    channel.call("queue.declare", queue="q", durable=True, arguments={"x-queue-type": "quorum"})
    request(old.http_port, "definitions", method="POST", body={"policies": [{**policy, "apply-to": "classic_queues"}]})
    new.ctl(*command, exit_code=69, output="has its own copy of it")
    same(new.queues(), ["classic"])
    new.ctl("set_policy", "ha", ".*", json.dumps(policy["definition"]), "--apply-to", "classic_queues")
    new.ctl(*command)
    same(new.queues(), ["classic", "q"])


def links_with_the_reference(cluster):
    """shovels and federation work in both directions"""
    link_with(cluster, FederatingReference)
