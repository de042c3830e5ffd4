"""Data that the latest release stores, and that no client touches until the upgrade is over."""

import itertools
import json

from tests.scenarios.upgrade.outcome import check_contains
from tests.support.clients import PERSISTENT, confirming
from tests.support.mirrored import drained, fill, numbered, policy, serves
from tests.support.mixed_load import KINDS, QUORUM
from tests.support.registry.http_client import Http
from tests.support.waiting import wait_for

BACKLOGS = {f"{kind}.backlog": arguments for kind, arguments in KINDS.items() if kind != "delayed"}
BACKLOGS["mirrored-priorities.backlog"] = {"x-max-priority": 5}
BACKLOG = [body.ljust(1000) for body in numbered(500)]  # each partition exceeds its memory limit
SOURCES = {
    "plain.source": {},
    "mirrored.source": {},
    "quorum.source": QUORUM,
    "quorum-at-least-once.source": QUORUM | {"x-dead-letter-strategy": "at-least-once", "x-overflow": "reject-publish"},
}
EXPIRED, REJECTED = numbered(30, "expired"), numbered(10, "rejected")
FILLER = b"fills the target"
DEDUPLICATION = {"x-message-deduplication": True, "x-deduplication-property": "message-id"}
WINDOW = DEDUPLICATION | {"x-cache-ttl": 3_600_000}
DEDUPLICATING = {"plain.keys": WINDOW, "mirrored.keys": WINDOW, "quorum.keys": QUORUM | WINDOW}
CONSUMED, QUEUED = numbered(10, "consumed"), numbered(10, "queued")
SHOVEL = {"src-uri": "amqp://", "src-queue": "plain.inbox", "dest-uri": "amqp://", "dest-queue": "quorum.outbox"}


def target_of(source):
    return f"target-of-{source}"


def registry(node):
    return Http(node, Http(node, None).login("guest", "guest"))


def publish_keys(node, queue, bodies):
    """Publishes each body with itself as its deduplication key."""
    channel = node.channel()
    wait_for(lambda: serves(channel, queue), what=f"'{queue}' serves")
    confirming(channel)
    for body in bodies:
        channel.publish_confirmed(queue, body, message_id=body.decode(), **PERSISTENT)


def store(nodes):
    """Creates backlogs, waiting dead letters, deduplication keys, a shovel and registry entries on all nodes in turn."""
    first, turns = nodes[0], itertools.cycle(nodes)
    policy(first, "all", pattern="^mirrored", ha_sync_mode="automatic")
    for (queue, arguments), node in zip(BACKLOGS.items(), turns):
        node.declare(queue=queue, durable=True, arguments=arguments)
        fill(node, BACKLOG, queue, within=30)
    first.ctl("set_policy", "full", "^target-of-", json.dumps({"max-length": 1, "overflow": "reject-publish"}))
    for source in SOURCES:
        store_dead_letters(source, next(turns), next(turns))
    for (queue, arguments), node in zip(DEDUPLICATING.items(), turns):
        node.declare(queue=queue, durable=True, arguments=arguments)
        publish_keys(node, queue, CONSUMED)
        assert drained(node, queue) == CONSUMED
        publish_keys(node, queue, QUEUED)
    nodes[-1].declare(queue=SHOVEL["src-queue"], durable=True)
    first.declare(queue=SHOVEL["dest-queue"], durable=True, arguments=QUORUM)
    first.ctl("set_parameter", "shovel", "stored", json.dumps(SHOVEL))
    client = registry(nodes[-1])
    client.register("database", 5432, ephemeral="false")
    for text in "first", "second":
        client.publish("settings", text)


def store_dead_letters(source, owner, target_owner):
    """Leaves dead letters in the source queue, because its target queue is full."""
    target_owner.declare(queue=target_of(source), durable=True)
    fill(target_owner, [FILLER], target_of(source))
    route = {"x-dead-letter-exchange": "", "x-dead-letter-routing-key": target_of(source)}
    owner.declare(queue=source, durable=True, arguments=SOURCES[source] | route)
    channel = confirming(owner.channel())
    for body in EXPIRED:
        channel.publish(source, body, expiration="0", **PERSISTENT)
    assert all(channel.outcomes(len(EXPIRED)))
    fill(owner, REJECTED, source)
    for _ in REJECTED:
        channel.send("basic.reject", delivery_tag=channel.get(source, no_ack=False).delivery_tag, requeue=False)
    waiting = (source, 0, len(EXPIRED + REJECTED))
    columns = ("name", "messages_ready", "messages_unacknowledged")
    wait_for(lambda: waiting in owner.queues(columns=columns), what=f"the dead letters wait in '{source}'")
    channel.connection.close()


def check_backlogs(node):
    for queue, arguments in BACKLOGS.items():
        if arguments == KINDS["stream"]:
            channel = node.channel()
            wait_for(lambda channel=channel, queue=queue: serves(channel, queue), what="the stream serves")
            channel.call("basic.qos", prefetch_count=len(BACKLOG))
            channel.consume(queue, arguments={"x-stream-offset": 10})
            channel.expect_bodies(*BACKLOG[10:])
            continue
        bodies, order = drained(node, queue), sorted if "x-partitions" in arguments else list
        assert order(bodies) == order(BACKLOG), f"'{queue}' has {len(bodies)} messages, {len(set(bodies))} of them distinct"


def reject_again(node, source):
    """A restart or failover returns a waiting rejected message to the consumers (docs/internals/dead-letters.md)."""
    channel = node.channel()
    wait_for(lambda: serves(channel, source), what=f"'{source}' serves")
    while message := channel.get(source, no_ack=False):
        assert message.body in REJECTED and message.redelivered, f"{message} in '{source}'"
        channel.send("basic.reject", delivery_tag=message.delivery_tag, requeue=False)
    channel.connection.close()


def check_dead_letters(node):
    for source in SOURCES:
        reject_again(node, source)
    node.ctl("clear_policy", "full")
    check_contains(node, {target_of(source): [FILLER, *EXPIRED, *REJECTED] for source in SOURCES})
    empty = {(source, 0) for source in SOURCES}
    wait_for(lambda: empty <= set(node.queues(columns=("name", "messages"))), what="the source queues are empty")


def check_deduplication(node, has_keys):
    for queue in DEDUPLICATING:
        publish_keys(node, queue, [*(CONSUMED + QUEUED if has_keys else ()), b"new", b"new"])
        bodies = drained(node, queue)
        assert bodies == [*QUEUED, b"new"], f"'{queue}' contains {bodies}"


def check_stored(nodes, has_keys=True):
    """Checks all that store() has created. has_keys: whether the deduplication keys must have survived."""
    last = nodes[-1]
    check_backlogs(last)
    check_dead_letters(last)
    check_deduplication(last, has_keys)
    fill(last, [b"shovelled"], SHOVEL["src-queue"])
    check_contains(last, {SHOVEL["dest-queue"]: [b"shovelled"]})
    for node in nodes:
        client = registry(node)
        client.await_ports("database", [5432])
        assert client.value("settings") == "second"
        assert len(client.history("settings")) == 2
