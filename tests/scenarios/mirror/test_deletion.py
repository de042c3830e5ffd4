"""Deletions of queues while their owner, their consumers or the requester fail. Partitions need root and `ip`."""

import pytest

from tests.support.clients import PERSISTENT, confirming
from tests.support.cluster import SHORT_TICK, SHORT_WAIT
from tests.support.mirrored import SOON, await_mirrors, await_owner, confirmed, fill, numbered, policy
from tests.support.network import cut, three_nodes
from tests.support.waiting import wait_for

MESSAGES = numbered(5)
SHORT_EXPIRY = {"x-expires": 1000}


def usage(node, queue):
    """Returns the numbers of messages and consumers as this node lists them; None without the queue."""
    for row in node.rows("list_queues", "name", "messages", "consumers"):
        if row["name"] == queue:
            return row["messages"], row["consumers"]
    return None


def subscribed(node, queue):
    """Returns a channel with a consumer that acks nothing."""
    channel = node.channel()
    channel.consume(queue)
    return channel


def await_expiry(node):
    """Waits until a new queue of this node has expired. By then the node has also deleted all that it finds unused."""
    node.declare(queue="unused", arguments=SHORT_EXPIRY)
    wait_for(lambda: "unused" not in node.queues(), 2 * SOON, f"a queue of {node.short} expires")


def test_former_owner_deletes_nothing(cluster):
    """An owner that was cut off deletes no queue whose consumers it has lost, with or without a failover."""
    a, b, c = three_nodes(cluster, SHORT_WAIT)
    policy(a, ha_sync_mode="automatic")
    queues = {"m": {"arguments": SHORT_EXPIRY}, "m2": {"auto_delete": True}, "plain": {"arguments": SHORT_EXPIRY}}
    at_a, at_b = a.channel(), b.channel()
    for queue, properties in queues.items():
        at_a.call("queue.declare", queue=queue, durable=True, **properties)
        at_b.consume(queue)
    last_at_a = subscribed(a, "m2")
    for queue in ("m", "m2"):
        await_mirrors(a, "a", "bc", queue=queue)
    with cut((a, b), (a, c)):
        await_owner(c, b, c)
        for queue in ("m", "m2"):
            fill(c, MESSAGES, queue)
        wait_for(lambda: usage(a, "plain") == (0, 0), SOON, "a has lost the consumers of b")
        last_at_a.connection.close()
        # This message shows when more time than x-expires has passed at a.
        confirming(at_a).publish_confirmed("plain", b"timer", expiration="1500")
        wait_for(lambda: usage(a, "plain") == (0, 0), SOON, "the message expires")
        fill(a, MESSAGES, "plain")
    cluster.await_running(a, b, c)
    await_expiry(a)
    assert [usage(b, queue) for queue in queues] == [(len(MESSAGES), 1)] * len(queues), "the messages and consumers"


def test_auto_delete_follows_a_failover(cluster):
    """After a failover, an auto-delete queue is deleted if its consumers ended with the owner, and not if it has
    others or had none."""
    a, b, c = cluster.form("disc", "disc", "disc", options=cluster.configured(SHORT_TICK))
    policy(a, ha_sync_mode="automatic")
    for queue in ("m.left", "m.used", "m.new"):
        a.declare(queue=queue, durable=True, auto_delete=True)
        await_mirrors(a, "a", "bc", queue=queue)
    fill(a, MESSAGES, "m.left")
    consumers = [subscribed(a, "m.left"), subscribed(a, "m.used"), subscribed(c, "m.used")]
    a.kill()
    wait_for(lambda: sorted(b.queues()) == ["m.new", "m.used"], 2 * SOON, "m.left is deleted")
    line = "queue 'm.left' in vhost '/': deleted because it is auto-delete and its last consumer has left; it had 5 messages"
    wait_for(lambda: line in b.log() + c.log(), what="the deletion is logged")
    wait_for(lambda: usage(b, "m.used") == (0, 1), what="the consumer of c has subscribed again")
    consumers[2].close()
    wait_for(lambda: b.queues() == ["m.new"], SOON, "m.used is deleted")


@pytest.mark.parametrize("ram_nodes", ["b", "bc"])
def test_no_durable_queue_is_deleted_as_unused_without_a_disc_node(cluster, ram_nodes):
    """While the only disc node is down, nobody could declare a queue again, so durable auto-delete and x-expires queues
    keep their backlog until their consumers return."""
    disc, ram, *_ = cluster.form("disc", *["ram"] * len(ram_nodes))
    policy(disc, ha_sync_mode="automatic")
    queues = {"m.auto": {"auto_delete": True}, "m.expiring": {"arguments": SHORT_EXPIRY}}
    at_ram = ram.channel()
    for queue, properties in queues.items():
        at_disc = disc.channel()
        at_disc.call("queue.declare", queue=queue, durable=True, **properties)
        at_disc.consume(queue)
        await_mirrors(disc, "a", ram_nodes, queue=queue)
        fill(disc, MESSAGES, queue)
    # This transient queue expires later than the six seconds for which a queue awaits the consumers of a failed node.
    at_ram.call("queue.declare", queue="timer", arguments={"x-expires": 8000})
    at_ram.consume("timer")
    disc.kill()
    wait_for(lambda: ram.status()["situation"] in ("pair_survivor", "no_disc_node"), what="the disc node has failed")
    at_ram.close()
    wait_for(lambda: "timer" not in ram.queues(), 2 * SOON, "the transient queue expires")
    assert [usage(ram, queue) for queue in queues] == [(len(MESSAGES), 0)] * len(queues), "the messages and consumers"
    for queue in queues:
        subscribed(ram, queue).expect_bodies(*MESSAGES)


def test_deletion_outlives_its_requester(cluster):
    """A queue whose deletion was requested through a node that dies is deleted or works."""
    a, b, c = cluster.form("disc", "disc", "disc")
    a.declare(queue="q", durable=True)
    at_a, at_b = confirming(a.channel()), b.channel()
    a.freeze()
    at_b.send("queue.delete", queue="q")
    b.channel()  # b has forwarded the request by the time that it answers this
    b.kill()
    a.thaw()
    cluster.await_running(a, c)
    at_a.publish("q", b"later", **PERSISTENT)
    assert confirmed(at_a)
    c.channel().call("queue.delete", queue="q")
    assert a.queues() == [], "the queues"
