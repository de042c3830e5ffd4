"""Changes of policies and members while a queue is in use (docs/guides/mirroring.md)."""

import time

import pytest

from tests.support.clients import PERSISTENT, confirming
from tests.support.load import Consumer, History, Publisher
from tests.support.mirrored import (
    await_mirrors,
    await_owner,
    drained,
    fill,
    mirrored,
    names,
    numbered,
    policy,
    queue_nodes,
)
from tests.support.waiting import wait_for

BODIES = numbered(20)


@pytest.mark.checklist("cluster", 54)
def test_mirrors_follow_the_policy(cluster):
    """Mirrors follow every change of the policy, and the queue keeps its messages."""
    a, b, c = cluster.form("disc", "disc", "disc")
    a.declare(queue="m", durable=True)
    fill(a, BODIES)
    assert queue_nodes(a) == ("a", "", ""), "the owner and mirrors without a policy"
    for mode, params, mirrors in (("all", None, "bc"), ("nodes", names(a, b), "b"), ("nodes", names(a, c), "c")):
        policy(a, mode, params, ha_sync_mode="automatic")
        await_mirrors(c, "a", mirrors)
    a.ctl("clear_policy", "ha")
    await_mirrors(c, "a", "")
    policy(a, "nodes", names(b, c), ha_sync_mode="automatic")
    owner = await_owner(c, b, c)
    await_mirrors(c, owner.short, "bc".replace(owner.short, ""))
    assert drained(a) == BODIES, "the messages"


@pytest.mark.checklist("cluster", 63)
def test_listed_mirror_in_sync_becomes_owner(cluster):
    """If the policy no longer lists the owner, a listed in-sync mirror becomes owner at once."""
    a, b, c = mirrored(cluster)
    fill(a, BODIES)
    policy(a, "nodes", names(c), ha_sync_mode="automatic")
    await_mirrors(b, "c", "")
    assert drained(b) == BODIES, "the messages"


@pytest.mark.checklist("cluster", 63)
def test_owner_stays_until_a_mirror_is_in_sync(cluster):
    """An owner that the policy no longer lists stays owner until a mirror is in sync."""
    a, b, c = cluster.form("disc", "disc", "disc")
    a.declare(queue="m", durable=True)
    fill(a, BODIES)
    policy(a, "nodes", names(b), ha_sync_mode="manual")
    await_mirrors(c, "a", "b", "")
    assert drained(c) == BODIES, "the messages"
    await_mirrors(c, "b", "")  # a mirror of an empty queue is in sync


@pytest.mark.checklist("cluster", 78)
def test_switch_to_automatic_starts_the_catch_up(cluster):
    """Mirrors catch up when the policy changes to automatic sync."""
    a, b, c = cluster.form("disc", "disc", "disc")
    a.declare(queue="m", durable=True)
    fill(a, BODIES)
    policy(a, ha_sync_mode="manual")
    await_mirrors(a, "a", "bc", "")
    policy(a, ha_sync_mode="automatic")
    await_mirrors(a, "a", "bc")
    a.kill()
    await_owner(c, b, c)
    assert drained(c) == BODIES, "the messages"


@pytest.mark.checklist("cluster", 80)
def test_mirror_gets_in_sync_by_consumption(cluster):
    """Without catch-up, a mirror is in sync once all messages older than the mirror are acked, and not before."""
    a, b, c = cluster.form("disc", "disc", "disc")
    a.declare(queue="m", durable=True)
    fill(a, BODIES[:2])
    channel = c.channel()
    channel.consume("m")
    old = channel.expect_bodies(*BODIES[:2])
    policy(a, ha_sync_mode="manual")
    await_mirrors(a, "a", "bc", "")
    fill(a, BODIES[2:4])
    channel.expect_bodies(*BODIES[2:4])
    channel.send("basic.ack", delivery_tag=old[0].delivery_tag)
    wait_for(lambda: sum(row["messages"] for row in a.rows("list_queues", "messages")) == 3, what="the ack has arrived")
    assert queue_nodes(a) == ("a", "bc", ""), "the mirrors"
    channel.send("basic.ack", delivery_tag=old[1].delivery_tag)
    await_mirrors(a, "a", "bc")
    a.kill()
    channel.expect_bodies(*BODIES[2:4])


@pytest.mark.checklist("cluster", 55)
def test_exactly_replaces_a_lost_node(cluster):
    """With ha-mode exactly 2 on three nodes, the third node replaces an owner or mirror that dies."""
    a, b, c = members = cluster.form("disc", "disc", "disc")
    policy(a, "exactly", 2, ha_sync_mode="automatic")
    a.declare(queue="m", durable=True)
    fill(a, BODIES)
    for _ in range(3):
        owner, mirror, _ = wait_for(lambda: in_sync_pair(members), what="one mirror is in sync")
        killed = next(node for node in members if node.short == owner)
        killed.kill()
        others = [node for node in members if node is not killed]
        await_owner(others[0], *[node for node in others if node.short == mirror])
        wait_for(lambda others=others: in_sync_pair(others), what="the third node has an in-sync mirror")
        killed.start()
        cluster.await_running(*members)
    assert drained(a) == BODIES, "the messages"


def in_sync_pair(members):
    found = queue_nodes(members[0])
    return found if found and len(found[1]) == 1 and found[1] == found[2] else None


def test_former_owner_returns_as_a_mirror(cluster):
    """An owner that was replaced returns as a mirror, gets in sync, and can become owner again."""
    a, b, c = members = mirrored(cluster)
    fill(a, BODIES[:5])
    published = BODIES[:5]
    for turn in range(4):
        owner = next(node for node in members if node.short == queue_nodes(c if turn % 2 else b)[0])
        others = [node for node in members if node is not owner]
        owner.kill()
        await_owner(others[0], *others)
        more = BODIES[5 + 3 * turn : 8 + 3 * turn]
        fill(others[1], more)
        published = published + more
        owner.start()
        cluster.await_running(*members)
        wait_for(lambda: len((queue_nodes(b) or "   ")[2]) == 2, what="both mirrors are in sync")
    assert drained(a) == published, "the messages"


def test_new_node_becomes_a_mirror(cluster):
    """A node that joins becomes a mirror of queues with ha-mode all, and gets in sync."""
    a, b = cluster.form("disc", "disc")
    policy(a, ha_sync_mode="automatic")
    a.declare(queue="m", durable=True)
    fill(a, BODIES)
    c = cluster.node("c").start("--join", f"localhost:{a.cluster_port}")
    cluster.await_running(a, b, c)
    await_mirrors(c, "a", "bc")
    b.kill()
    cluster.await_running(a, c)
    a.kill()
    wait_for(lambda: f"node {a.name} unreachable" in c.log(), what="c has noticed the loss")
    c.ctl("forget_cluster_node", "--accept-loss", b.name, exit_code=69)  # there is no majority
    a.start()
    b.start()
    cluster.await_running(a, b, c)
    assert drained(c) == BODIES, "the messages"


@pytest.mark.checklist("cluster", 56)
def test_queues_work_during_rapid_policy_changes(cluster):
    """Queues can be declared, used and deleted while their policy is set and cleared repeatedly."""
    a, b, c = cluster.form("disc", "disc", "disc")
    channel = confirming(b.channel())
    for turn in range(30):
        if turn % 2:
            a.ctl("clear_policy", "ha")
        else:
            policy(a, ha_sync_mode="automatic")
        channel.call("queue.declare", queue="m", durable=True)
        for number in range(10):
            channel.publish_confirmed("m", b"%d" % number, **PERSISTENT)
        assert channel.drain("m") == [b"%d" % number for number in range(10)], "the messages"
        channel.call("queue.delete", queue="m")
    assert a.queues() == [], "the queues"


@pytest.mark.checklist("cluster", 64)
def test_policy_changes_under_load_lose_nothing(cluster):
    """Changes of the policy under load lose no message, nack no publish and close no connection."""
    a, b, c = mirrored(cluster)
    history = History()
    publishers = [Publisher(history, [node], "m", number) for number, node in enumerate((a, b, c))]
    consumer = Consumer(history, [c], "m")
    for worker in (*publishers, consumer):
        worker.start()
    for mode, params in (
        ("nodes", names(b, c)),
        ("exactly", 2),
        ("nodes", names(a)),
        ("all", None),
        ("exactly", 1),
        ("nodes", names(c, a)),
        ("all", None),
    ):
        policy(a, mode, params, ha_sync_mode="automatic")
        count = len(history.confirmed)
        wait_for(lambda count=count: len(history.confirmed) > count + 100, what="messages flow")
        time.sleep(0.2)
    for publisher in publishers:
        publisher.finish()
    wait_for(lambda: not history.lost(), what="all confirmed messages are consumed")
    consumer.finish()
    history.check()
    assert (history.reconnects, consumer.cancels, history.nacked) == (0, 0, 0), "reconnects, cancels and nacks"
