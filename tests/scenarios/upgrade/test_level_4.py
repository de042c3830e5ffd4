"""Rules that apply only to the upgrade from 0.6.0 to feature level 4. run.sh runs them while 0.6.0 is the latest
release; delete them together with the support for peers of that version."""

import shutil
import subprocess

import pytest

from tests.scenarios.upgrade.outcome import await_latest_level, check_contains, feature_level
from tests.scenarios.upgrade.test_splits import AT_LOSER, MixedPair
from tests.scenarios.upgrade.versions import BASELINE, NEXT, needs_versions, starts_with_baseline
from tests.support.mirrored import await_equal_replicas, await_owner, fill, mirrored, numbered
from tests.support.waiting import wait_for

pytestmark = [needs_versions, starts_with_baseline]

BACKED_UP, UPGRADED, WITHOUT = numbered(5, "backed up"), numbered(5, "upgraded"), numbered(5, "without the node")
FORCED, REFUSING = numbered(5, "forced"), numbered(5, "refusing")


@pytest.mark.parametrize("upgraded", ["winner", "loser"])
def test_an_idle_side_wins_by_its_name_while_the_versions_are_mixed(cluster, upgraded):
    """Version 0.6.0 does not know which side clients have used, so the new version must ignore that too."""
    pair = MixedPair(cluster, "disc", upgraded)
    with pair.split():
        pair.loser.channel().exchange("fanout", exchange="of-loser", durable=True)
        pair.publish(pair.loser, AT_LOSER)
    assert pair.surviving_exchanges() == []
    pair.finish()


def test_the_cluster_port_requires_encryption_after_the_upgrade(cluster):
    """A program of 0.6.0, which cannot encrypt, is served while the versions are mixed, and refused afterwards."""
    first, last = nodes = mirrored(cluster, "disc", "disc")
    elsewhere = {"RABBITMQ_DIST_PORT": str(first.cluster_port), "WARREN_RUN_DIR": str(cluster.directory / "no-sockets")}
    command = [BASELINE / "warrenctl", "-n", first.name, "list_users"]

    def is_served():
        return subprocess.run(command, env=first.environment | elsewhere, capture_output=True, check=False).returncode == 0

    for node in nodes:
        assert is_served()
        node.version = NEXT
        node.restart()
        cluster.await_running(*nodes)
    await_latest_level(last, above=3)
    await_latest_level(first, above=3)
    assert not is_served()


def test_a_used_side_wins_after_the_upgrade(cluster):
    """Once level 4 is committed, the side that clients have used wins although its name sorts last."""
    pair = MixedPair(cluster, "disc", "winner")
    pair.finish()
    with pair.split():
        pair.loser.channel().exchange("fanout", exchange="of-loser", durable=True)
        pair.publish(pair.loser, AT_LOSER)
    assert pair.surviving_exchanges() == ["of-loser"]
    pair.check_messages()


@pytest.mark.parametrize("upgraded", ["winner", "loser"])
def test_an_idle_side_and_a_used_side_of_different_levels_agree(cluster, upgraded):
    """If only one side of a split has committed level 4, the old and the new rule name different winners. Both nodes
    must apply the same one."""
    pair = MixedPair(cluster, "disc", upgraded)
    with pair.split():
        pair.old.version = NEXT
        await_latest_level(pair.old.restart(), above=3)
        assert feature_level(pair.new)[0] == 3
        pair.loser.channel().exchange("fanout", exchange="of-loser", durable=True)
        pair.publish(pair.loser, AT_LOSER)
    assert pair.surviving_exchanges() in ([], ["of-loser"])
    pair.finish()


def force_old_backup(node, backup):
    """Restores a node with the binaries of 0.6.0, and makes it serve alone."""
    shutil.rmtree(node.directory / "data")
    restored = node.run_ctl(BASELINE, ("restore", backup, node.directory / "data"))
    assert restored.returncode == 0, restored.stderr
    node.version = BASELINE
    node.launch().await_operators()
    wait_for(lambda: node.ctl_code("force_boot") == 0, what="force_boot is accepted")
    node.await_serving()


@pytest.mark.parametrize("size", [2, 3], ids=["pair", "three nodes"])
def test_a_forced_node_of_the_old_version_is_followed_only_after_its_upgrade(cluster, size):
    """Nodes at level 4 keep serving, and ask for an upgrade, when a 0.6.0 node is restored from an old backup and
    forced. They follow it once it runs the new version, and no confirmed message of either side is lost."""
    forced, *others = nodes = mirrored(cluster, *["disc"] * size)
    first, backup = others[0], cluster.directory / "backup"
    fill(forced, BACKED_UP)
    forced.ctl("backup", "--node-only", backup)
    for node in nodes:
        node.version = NEXT
        node.restart()
        cluster.await_running(*nodes)
        await_equal_replicas(node, size)
    for node in nodes:
        await_latest_level(node, above=3)
    first.declare(queue="later", durable=True)
    for queue in "m", "later":
        fill(first, UPGRADED, queue)
    forced.stop()
    cluster.await_running(*others)
    await_owner(first, *others)
    fill(first, WITHOUT)
    # force_boot is refused while a majority serves.
    for node in others:
        node.stop()

    force_old_backup(forced, backup)
    forced.declare(queue="forced", durable=True)
    fill(forced, FORCED, "forced")
    for node in others:
        node.launch()
    for node in others:
        wait_for(lambda node=node: "upgrade that node" in node.log(), what=f"{node.short} refuses to follow")
    cluster.await_running(*(node.await_serving() for node in others))
    fill(first, REFUSING)
    assert (feature_level(first)[0], first.queues()) == (4, ["later", "m"])
    assert (feature_level(forced)[0], forced.queues()) == (3, ["forced", "m"])

    forced.version = NEXT
    forced.restart()
    cluster.await_running(*nodes)
    for node in nodes:
        await_latest_level(node, above=3)
    check_contains(first, {"m": BACKED_UP + UPGRADED + WITHOUT + REFUSING, "later": UPGRADED, "forced": FORCED})
