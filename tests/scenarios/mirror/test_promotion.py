"""Which mirror becomes owner when the owner fails, and the messages of the queue afterwards."""

import pytest

from tests.support.clients import PERSISTENT, confirming
from tests.support.mirrored import (
    NEW,
    OLD,
    await_mirrors,
    await_owner,
    confirmed,
    drained,
    expect_404_at_once,
    fill,
    half_mirrored,
    mirrored,
    names,
    numbered,
    policy,
    queue_nodes,
    serves,
)
from tests.support.waiting import wait_for


def await_down(node, *others):
    node.cluster.await_running(*others)


@pytest.mark.checklist("mirroring", 1)
def test_mirror_out_of_sync_is_not_promoted(cluster):
    """A mirror that is out of sync does not become owner when the owner dies; the queue waits for its owner and
    keeps all messages."""
    a, b, c = half_mirrored(cluster)
    a.kill()
    await_down(a, b, c)
    for node in (b, c):
        expect_404_at_once(node.channel(), "queue.declare", queue="m", passive=True)
        assert queue_nodes(node)[0] == "a", f"the owner, as {node.short} lists it"
    a.start()
    cluster.await_running(a, b, c)
    assert drained(c) == OLD + NEW, "the messages"


@pytest.mark.checklist("mirroring", 1)
def test_promote_on_failure_always_promotes_any_mirror(cluster):
    """With ha-promote-on-failure = always, a mirror that is out of sync becomes owner with the messages that it has."""
    a, b, c = half_mirrored(cluster, ha_promote_on_failure="always")
    a.kill()
    await_owner(c, b)
    assert drained(c) == NEW, "the messages"
    a.start()
    cluster.await_running(a, b, c)
    await_mirrors(c, "b", "a")


@pytest.mark.checklist("mirroring", 1)
def test_stopped_owner_without_an_in_sync_mirror_stays_owner(cluster):
    """An owner that is stopped while no mirror is in sync stays owner and keeps all messages."""
    a, b, c = half_mirrored(cluster)
    a.stop()
    await_down(a, b, c)
    expect_404_at_once(b.channel(), "queue.declare", queue="m", durable=True)
    a.start()
    cluster.await_running(a, b, c)
    assert drained(b) == OLD + NEW, "the messages"


@pytest.mark.checklist("mirroring", 2)
def test_rolling_restart_with_manual_sync_loses_nothing(cluster):
    """A rolling restart of three nodes with manual sync loses no message."""
    members = mirrored(cluster, ha_sync_mode="manual")
    fill(members[0], OLD)
    for node in members:
        node.restart()
        cluster.await_running(*members)
    wait_for(lambda: serves(members[0].channel()), what="the queue serves")
    assert drained(members[0]) == OLD, "the messages"


@pytest.mark.checklist("mirroring", 2)
def test_unchanged_mirror_is_in_sync_at_once(cluster):
    """A mirror that returns to an unchanged queue is in sync at once."""
    a, b, c = mirrored(cluster, ha_sync_mode="manual")
    fill(a, OLD)
    b.restart()
    await_mirrors(a, "a", "bc")
    c.kill()
    c.start()
    await_mirrors(a, "a", "bc")


@pytest.mark.checklist("mirroring", 8)
def test_mirror_that_left_the_in_sync_set_is_not_promoted(cluster):
    """An owner confirms alone once its mirror is marked down, and that mirror does not become owner afterwards."""
    a, b, c = cluster.form("disc", "disc", "disc")
    declared_on_two(a, b)
    fill(a, OLD)
    b.freeze()
    fill(a, NEW)  # confirmed by a only
    a.kill()
    b.thaw()
    await_down(a, b, c)
    expect_404_at_once(c.channel(), "queue.declare", queue="m", passive=True)
    a.start()
    cluster.await_running(a, b, c)
    assert drained(c) == OLD + NEW, "the messages"


def declared_on_two(a, b, **keys):
    policy(a, "nodes", names(a, b), **{"ha_sync_mode": "manual", **keys})
    a.declare(queue="m", durable=True)
    await_mirrors(a, "a", "b")


@pytest.mark.checklist("mirroring", 9)
def test_in_sync_mirror_is_preferred_to_the_oldest(cluster):
    """An in-sync mirror becomes owner before an older mirror that is out of sync."""
    a, b, c = cluster.form("disc", "disc", "disc")
    policy(a, "nodes", names(a, c), ha_sync_mode="manual")
    a.declare(queue="m", durable=True)
    await_mirrors(a, "a", "c")
    fill(a, OLD)
    policy(a, ha_sync_mode="manual")
    await_mirrors(a, "a", "bc", "c")
    c.restart()  # c is now the younger mirror, and in sync
    await_mirrors(a, "a", "bc", "c")
    a.kill()
    await_owner(b, c)
    assert drained(b) == OLD, "the messages"


@pytest.mark.checklist("mirroring", 11)
def test_owner_that_dies_during_catch_up_keeps_its_queue(cluster):
    """An owner that dies during a mirror's catch-up returns with all messages; the mirror does not become owner
    meanwhile."""
    a, b, c = cluster.form("disc", "disc", "disc")
    a.declare(queue="m", durable=True)
    old = [body * 250 for body in numbered(10000, "old ")]
    fill(a, old)
    policy(a, "nodes", names(a, b), ha_sync_mode="automatic")
    wait_for(lambda: queue_nodes(a) != ("a", "", ""), what="b is a mirror")
    fill(a, NEW)
    a.kill()
    await_down(a, b, c)
    a.start()
    cluster.await_running(a, b, c)
    bodies = drained(c)
    assert len(bodies) == len(old) + len(NEW), "the number of messages"
    assert bodies == old + NEW, "the messages"


@pytest.mark.checklist("mirroring", 11)
def test_promoted_mirror_keeps_its_messages(cluster):
    """A mirror that ha-promote-on-failure = always promotes during its catch-up keeps the messages that it had."""
    a, b, c = cluster.form("disc", "disc", "disc")
    a.declare(queue="m", durable=True)
    fill(a, [body * 250 for body in numbered(10000, "old ")])
    policy(a, "nodes", names(a, b), ha_sync_mode="manual", ha_promote_on_failure="always")
    await_mirrors(a, "a", "b", "")
    fill(a, NEW)
    policy(a, "nodes", names(a, b), ha_sync_mode="automatic", ha_promote_on_failure="always")
    a.kill()
    await_owner(c, b)
    assert drained(c)[-len(NEW) :] == NEW, "the newest messages"


@pytest.mark.checklist("mirroring", 21)
def test_forget_promotes_the_remaining_mirror(cluster):
    """If the owner's disk is lost, forget_cluster_node makes the mirror owner with the messages that it has."""
    a, b, c = half_mirrored(cluster)
    a.kill()
    await_down(a, b, c)
    expect_404_at_once(c.channel(), "queue.declare", queue="m", passive=True)
    b.ctl("forget_cluster_node", "--accept-loss", a.name)
    await_owner(c, b)
    assert drained(c) == NEW, "the messages"


@pytest.mark.checklist("mirroring", 22)
def test_rolling_shutdown_in_exactly_mode_loses_nothing(cluster):
    """With ha-mode exactly 2 and ha-promote-on-shutdown = always, rolling restarts move the queue and lose no
    message."""
    a, b, c = members = cluster.form("disc", "disc", "disc")
    policy(a, "exactly", 2, ha_sync_mode="automatic", ha_promote_on_shutdown="always")
    a.declare(queue="m", durable=True)
    wait_for(lambda: len(queue_nodes(a)[2]) == 1, what="a mirror is in sync")
    fill(a, OLD)
    for node in (*members, *members):
        node.stop()
        others = [other for other in members if other is not node]
        cluster.await_running(*others)
        wait_for(lambda others=others: len((queue_nodes(others[0]) or "   ")[2]) == 1, what="the new mirror is in sync")
        node.start()
        cluster.await_running(*members)
    assert drained(b) == OLD, "the messages"


@pytest.mark.checklist("cluster", 60)
@pytest.mark.checklist("mirroring", 20)
def test_queue_without_an_in_sync_mirror_is_unavailable(cluster):
    """While no mirror can become owner, every operation on the queue fails at once, and a publish waits for the owner."""
    a, b, c = half_mirrored(cluster)
    a.kill()
    await_down(a, b, c)
    channel = c.channel()
    for method, arguments in (
        ("queue.declare", {"passive": True}),
        ("queue.declare", {"durable": True}),
        ("basic.get", {}),
        ("basic.consume", {}),
        ("queue.purge", {}),
    ):
        expect_404_at_once(channel, method, queue="m", **arguments)
    confirming(channel).publish("m", b"held", **PERSISTENT)
    channel.expect_silence()
    a.start()
    assert confirmed(channel), "the confirm after the owner's return"


@pytest.mark.checklist("cluster", 65)
def test_stopping_one_by_one_loses_nothing(cluster):
    """After all nodes are stopped one by one and started in any order, the queue has all messages."""
    a, b, c = mirrored(cluster)
    fill(a, OLD)
    a.stop()
    await_owner(c, b, c)
    fill(c, NEW)
    b.stop()
    c.stop()
    for node in (b, a, c):
        node.launch()
    for node in (a, b, c):
        node.await_serving()
    cluster.await_running(a, b, c)
    assert drained(a) == OLD + NEW, "the messages"


@pytest.mark.checklist("cluster", 65)
def test_killing_all_at_once_loses_nothing(cluster):
    """After all nodes are killed at once and restarted, the queue has all confirmed messages, and its mirrors get in
    sync."""
    members = mirrored(cluster)
    fill(members[1], OLD + NEW)
    for node in members:
        node.process.kill()
    for node in members:
        node.kill()
    for node in members[::-1]:
        node.launch()
    for node in members:
        node.await_serving()
    cluster.await_running(*members)
    wait_for(lambda: len((queue_nodes(members[0]) or "   ")[2]) == 2, what="two mirrors are in sync")
    assert drained(members[2]) == OLD + NEW, "the messages"


@pytest.mark.checklist("cluster", 69)
def test_declare_is_synchronous(cluster):
    """A queue and its confirmed messages are available at another node right after the declaring node dies."""
    a, b, c = cluster.form("disc", "disc", "disc")
    policy(a)
    for number in range(5):
        queue = f"m{number}"
        channel = confirming(a.channel())
        channel.call("queue.declare", queue=queue, durable=True)
        channel.publish_confirmed(queue, b"one", **PERSISTENT)
    a.kill()
    channel = b.channel()
    for number in range(5):
        queue = f"m{number}"
        assert channel.call("queue.declare", queue=queue, durable=True).message_count == 1, f"the messages of {queue}"


@pytest.mark.checklist("cluster", 76)
def test_rolling_restart_with_automatic_sync_loses_nothing(cluster):
    """With automatic sync, a rolling restart keeps all messages, including unacked ones."""
    a, b, c = mirrored(cluster)
    fill(a, OLD)
    holder = c.channel()
    holder.consume("m")
    holder.expect_bodies(*OLD)
    for node in (a, b):
        node.restart()
        cluster.await_running(a, b, c)
        wait_for(lambda: len((queue_nodes(c) or "   ")[2]) == 2, what="two mirrors are in sync")
    holder.connection.close_socket()
    wait_for(lambda: c.channel().ready("m") == len(OLD), what="the messages are ready again")
    assert drained(a) == OLD, "the messages"


def test_transient_messages_survive_the_owner(cluster):
    """Transient messages of a mirrored transient queue survive the death of its owner."""
    a, b, c = cluster.form("disc", "disc", "disc")
    policy(a)
    channel = confirming(a.channel())
    channel.call("queue.declare", queue="m")
    await_mirrors(a, "a", "bc")
    for body in OLD:
        channel.publish_confirmed("m", body)
    a.kill()
    await_owner(c, b, c)
    assert drained(c) == OLD, "the messages"
