"""Queues and vhosts come back into a running cluster, from a backup or from the data directory of a node."""

import hashlib

import pytest

from tests.support import partitioned
from tests.support.backlogs import PAGED
from tests.support.clients import PERSISTENT, confirming
from tests.support.mirrored import drained, fill, numbered
from tests.support.waiting import wait_for


def digests(directory):
    return {path: hashlib.md5(path.read_bytes()).digest() for path in directory.rglob("*") if path.is_file()}


def test_a_deleted_queue_returns_with_its_bindings_and_unchanged_messages(cluster):
    node, backup = cluster.node("a").start(), cluster.directory / "backup"
    channel = confirming(node.channel())
    channel.exchange("direct", exchange="shop", durable=True)
    channel.bind(channel.queue(queue="m", durable=True, arguments={"x-queue-type": "quorum"}), "shop", "order")
    large = b"L" * (3 << 20)
    for body in (b"first", large, large):
        channel.publish_confirmed("order", body, "shop", user_id="guest", **PERSISTENT)
    node.ctl("backup", backup)
    channel.call("queue.delete", queue="m")
    channel.call("exchange.delete", exchange="shop")

    planned = node.rows("restore_queue", backup, "m", "--dry-run")
    assert planned == [{"vhost": "/", "name": "m", "action": "would create", "messages": 3}] and node.queues() == []
    assert node.rows("restore_queue", backup, "m") == [{**planned[0], "action": "create"}]
    node.ctl("restore_queue", backup, "m", exit_code=65, output="use --append")
    node.ctl("restore_queue", backup, "other", exit_code=65, output="contains no durable queue 'other'")
    node.ctl("restore_queue", backup, "m", "--to-queue", "copy")
    node.ctl("restore_queue", backup, "m", "--to-queue", "copy", "--append")
    channel.publish_confirmed("order", b"new", "shop")

    assert node.queues(columns=("name", "type", "messages")) == [("copy", "quorum", 6), ("m", "quorum", 4)]
    first = channel.get("m")
    assert (first.body, first.exchange, first.routing_key, first.redelivered) == (b"first", "shop", "order", True)
    assert drained(node) == [large, large, b"new"]


@pytest.mark.parametrize("kind", ["disc", "ram"])
def test_a_queue_returns_from_the_directory_of_a_forgotten_node(cluster, kind):
    a, b, c = cluster.form("disc", "disc", kind, options=(*cluster.configured(PAGED), "--shards", "2"))
    c.declare(queue="m", durable=True)
    bodies = [body.ljust(100, b".") for body in numbered(6000)]
    fill(c, bodies[:-1])
    assert c.channel().get("m").body == bodies[0]
    fill(c, bodies[-1:])
    a.ctl("restore_queue", c.directory / "data", "m", exit_code=65, output="a node is running in")
    c.kill()
    cluster.await_running(a, b)
    a.ctl("forget_cluster_node", "--accept-loss", c.name)

    before = digests(c.directory / "data")
    gap = {"exit_code": 65, "output": "without its bindings and arguments"} if kind == "ram" else {}
    a.ctl("restore_queue", c.directory / "data", "m", **gap)
    assert drained(b) == bodies[1:]
    assert digests(c.directory / "data") == before
    b.stop()
    a.ctl("restore_queue", b.directory / "data", "m", "--dry-run", exit_code=65, output="contains no complete replica")


def test_the_directory_of_a_node_that_was_removed_while_running_is_refused(cluster):
    """The node has deleted its queues, so a restore from its directory fails instead of restoring nothing."""
    a, _, c = cluster.form("disc", "disc", "disc")
    c.declare(queue="m", durable=True)
    fill(c, numbered(5))
    c.ctl("stop_app")
    a.ctl("forget_cluster_node", "--accept-loss", c.name)
    wait_for(lambda: c.name not in c.status()["disk_nodes"], what="c has applied its removal")
    c.stop()
    a.ctl("restore_vhost", c.directory / "data", "/", exit_code=65, output="was running when it was removed")


def test_a_vhost_is_restored_under_another_name(cluster):
    node, backup = cluster.node("a").start(), cluster.directory / "backup"
    node.ctl("set_policy", "short", "^m$", '{"max-length": 100}')
    node.declare(queue="m", durable=True, arguments={"x-max-priority": 2})
    node.declare(queue="log", durable=True, arguments={"x-queue-type": "stream"})
    for queue in ("m", "log"):
        fill(node, numbered(5), queue)
    partitioned.fill(node, partitioned.declare(node, 3), 2)
    node.ctl("backup", backup)

    node.ctl("restore_vhost", backup, "/", "--to-vhost", "monday", output="set_permissions")
    columns = ("name", "type", "messages", "policy")
    assert node.queues("-p", "monday", columns=columns) == node.queues(columns=columns)


def test_a_restore_that_lacks_messages_fails_and_says_why(cluster):
    node, backup = cluster.node("a").start(), cluster.directory / "backup"
    node.declare(queue="m", durable=True)
    node.declare(queue="small", durable=True, arguments={"x-max-length": 5, "x-overflow": "reject-publish"})
    bodies = [body.ljust(1000, b".") for body in numbered(200)]
    generated = node.channel().queue(queue="", durable=True)
    fill(node, [b"kept"], generated)
    fill(node, bodies)
    node.ctl("backup", backup)
    node.ctl("restore_queue", backup, "m", "--to-queue", "small", exit_code=65, output="rejected messages")
    node.ctl("restore_vhost", backup, "/", "--to-vhost", "new", exit_code=65, output=f"'{generated}' is skipped")
    node.ctl("restore_queue", backup, generated, "--to-queue", "named")
    assert drained(node, "named") == [b"kept"]

    chunks = backup / "store/bodies"
    chunks.write_bytes(chunks.read_bytes().replace(bodies[100], bytes(1000)))
    node.ctl("restore_queue", backup, "m", "--to-queue", "rest", exit_code=65, output="unreadable")
    assert {bodies[0], bodies[100], bodies[-1]} & set(drained(node, "rest")) == {bodies[0], bodies[-1]}
    node.ctl("restore_messages", "m", "AAAA", exit_code=65, output="not a valid batch")


def test_a_dead_letter_whose_headers_exceed_a_frame_is_restored(cluster):
    node, backup = cluster.node("a").start(), cluster.directory / "backup"
    channel = confirming(node.channel())
    channel.queue(queue="dead", durable=True)
    channel.queue(queue="source", arguments={"x-max-length": 0, "x-dead-letter-exchange": "", "x-dead-letter-routing-key": "dead"})
    channel.publish_confirmed("source", b"long", headers={"h": "x" * 131_000}, delivery_mode=2)
    channel.publish_confirmed("dead", b"later", delivery_mode=2)
    node.ctl("backup", backup)
    channel.call("queue.delete", queue="dead")
    assert node.rows("restore_queue", backup, "dead")[0]["messages"] == 2
