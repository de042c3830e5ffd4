"""This version opens the data that a release has left in the middle of a failure (incident.py)."""

import pytest

from tests.scenarios.upgrade.incident import (
    ACKED,
    ARCHIVES,
    AT_A,
    AT_B,
    BEFORE,
    EARLY,
    EARLY_QUEUES,
    LATE,
    LATE_QUEUES,
    REPUBLISHED,
    await_divergent,
    nodes_of,
)
from tests.scenarios.upgrade.outcome import await_latest_level, check_contains, feature_level
from tests.scenarios.upgrade.test_baselines import unpack
from tests.support.mirrored import await_equal_replicas, drained, fill, numbered, policy
from tests.support.waiting import wait_for

# The feature level that each release has committed.
LEVELS = {"0.6.0": 3}
# The confirmed and unacknowledged messages of "lagging-node" and "stopped-node".
REMAINING = {queue: EARLY[ACKED:] + LATE for queue in EARLY_QUEUES} | {queue: LATE for queue in LATE_QUEUES}
NEW = numbered(5, "new")


def opens(*incidents):
    """Runs a test for these incidents of every release. Tests of one incident share its ports, so they never overlap."""
    archives = [
        pytest.param(archive, id=f"{archive.parent.name}-{incident}", marks=pytest.mark.xdist_group(incident))
        for incident in incidents
        for archive in sorted(ARCHIVES.glob(f"*/{incident}.tar.xz"))
    ]
    assert archives, f"no archive of {incidents}"
    return pytest.mark.parametrize("archive", archives)


def unpacked(cluster, archive):
    """Returns the nodes of the archive with their data directories, not started."""
    nodes = nodes_of(cluster, archive.name.removesuffix(".tar.xz"))
    unpack(archive, cluster)
    return nodes


def start_together(*nodes):
    for node in nodes:
        node.launch()
    return nodes[0].cluster.await_running(*(node.await_serving() for node in nodes))


@opens("lagging-node", "stopped-node")
def test_a_lagging_node_catches_up(cluster, archive):
    """A node that has missed log entries, a failover and messages catches up after all nodes are upgraded. No message
    is lost, and no acknowledged one returns."""
    *_, c = start_together(*unpacked(cluster, archive))
    await_latest_level(c)
    c.ctl("authenticate_user", "alice", "secret")
    for queue in "mirrored-a", "mirrored-c", "mirrored-late", "quorum-a", "quorum-c":
        await_equal_replicas(c, 3, queue)
    assert {queue: drained(c, queue) for queue in REMAINING} == REMAINING


@opens("lagging-node", "stopped-node")
def test_force_boot_on_a_lagging_node_loses_no_message(cluster, archive):
    """After force_boot on the upgraded node that has missed the most, the other nodes bring back every confirmed
    message, including those of queues that the forced node has never seen."""
    a, b, c = unpacked(cluster, archive)
    c.launch().await_operators()
    wait_for(lambda: c.ctl_code("force_boot") == 0, what="force_boot is accepted")
    c.await_serving().declare(queue="forced", durable=True)
    fill(c, NEW, "forced")
    cluster.await_running(a.start(), b.start(), c)
    await_latest_level(c)
    check_contains(c, REMAINING | {"forced": NEW}, may_return=EARLY[:ACKED])


@opens("lagging-node", "stopped-node")
def test_a_node_that_stays_down_keeps_the_level_until_it_is_removed(cluster, archive):
    """The upgraded nodes serve at the old feature level while a node stays down, and forget_cluster_node raises it."""
    a, b, c = unpacked(cluster, archive)
    start_together(a, b)
    level = LEVELS[archive.parent.name]
    for node in a, b:
        wait_for(lambda node=node: feature_level(node) == (level, "c"), what="the level waits only for node c")
    a.declare(queue="mirrored-new", durable=True)
    expected = {queue: bodies + NEW for queue, bodies in (REMAINING | {"mirrored-new": []}).items()}
    for queue in expected:
        fill(b, NEW, queue)
    assert feature_level(a) == (level, "c")
    a.ctl("forget_cluster_node", c.name)
    await_latest_level(b, above=level)
    assert {queue: drained(b, queue) for queue in expected} == expected


@opens("divergent-messages")
def test_pending_divergent_messages_are_republished(cluster, archive):
    """Divergent messages that wait for a full queue survive the upgrade and a crash at the new feature level. They
    arrive when the queue has room."""
    a, b = start_together(*unpacked(cluster, archive))
    await_latest_level(b)
    await_divergent(a, len(AT_B) - REPUBLISHED)
    b.kill()
    cluster.await_running(a, b.start())
    await_divergent(a, len(AT_B) - REPUBLISHED)
    policy(a, ha_sync_mode="automatic")
    wait_for(lambda: "divergent messages republished" in b.log(), what="the divergent messages are republished")
    assert drained(a) == BEFORE + AT_A + AT_B


@opens("split-disc-disc", "split-disc-ram")
@pytest.mark.parametrize("start", ["together", "node a first"])
def test_a_split_ends_after_the_upgrade(cluster, archive, start):
    """A pair that was shut down during a split keeps the messages of both sides. That also holds if one node serves
    alone with the new version before the two meet."""
    a, b = unpacked(cluster, archive)
    expected = {"m": BEFORE + AT_A + AT_B, "m-deleted": AT_B, "only-a": AT_A, "plain-b": AT_B}
    if archive.name.startswith("split-disc-disc"):
        expected["only-b"] = AT_B
    if start == "together":
        start_together(a, b)
    else:
        fill(a.start(), NEW)
        expected["m"] += NEW
        cluster.await_running(a, b.start())
    await_latest_level(b)
    check_contains(a, expected)
    await_equal_replicas(a, 2)
