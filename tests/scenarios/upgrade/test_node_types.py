"""Each way to upgrade, for each common mix of disc and ram nodes. run.sh builds the two versions.

The cluster holds backlogs, waiting dead letters, deduplication keys, a shovel and registry entries (stored_state.py)."""

import shutil
import signal

import pytest

from tests.scenarios.upgrade.loaded_site import UNREPLICATED, Site, baseline_nodes, form
from tests.scenarios.upgrade.outcome import await_latest_level, feature_level
from tests.scenarios.upgrade.stored_state import check_stored, store
from tests.scenarios.upgrade.versions import BASELINE, NEXT, needs_versions
from tests.support.cluster import Node, lose_power

pytestmark = needs_versions


@pytest.fixture(params=[("disc", "disc", "disc"), ("disc", "ram"), ("disc", "ram", "ram")], ids="-".join)
def kinds(request):
    return request.param


@pytest.fixture
def nodes(cluster, kinds):
    members = baseline_nodes(cluster, kinds)
    store(members)
    return members


def stop_in_order(*nodes):
    """Stops the first node, which is a disc node, last."""
    for node in reversed(nodes):
        node.stop()


def kill_at_once(*nodes):
    for node in nodes:
        node.process.send_signal(signal.SIGSTOP)
    for node in nodes:
        node.kill()


@pytest.mark.parametrize("stop", [Node.stop, Node.kill], ids=["clean stop", "crash"])
def test_a_rolling_upgrade_under_load_loses_nothing(nodes, stop):
    """Each node in turn stops or crashes, and returns with the next version."""
    site, (level, _) = Site(nodes), feature_level(nodes[0])
    for node in nodes:
        site.replace(node, NEXT, stop)
    await_latest_level(nodes[0], above=level)
    nacked = site.check()
    assert stop is Node.kill or nacked.keys() <= set(UNREPLICATED)
    check_stored(nodes)


@pytest.mark.parametrize("stop", [stop_in_order, kill_at_once, lose_power], ids=["clean stop", "crash", "power loss"])
def test_an_upgrade_with_a_full_stop_loses_nothing(cluster, kinds, nodes, stop):
    """All nodes stop or crash under load, and start with the next version without an operator's help."""
    site, (level, _) = Site(nodes), feature_level(nodes[0])
    site.await_progress()
    stop(*nodes)
    for node in nodes:
        node.version = NEXT
        node.launch()
    cluster.await_running(*(node.await_serving() for node in nodes))
    await_latest_level(nodes[0], above=level)
    site.check()
    # Keys may be forgotten if so many ram nodes reboot that no leader can be elected (docs/guides/deduplication.md).
    check_stored(nodes, has_keys=stop is not lose_power or "ram" not in kinds)


def test_a_backup_of_the_latest_release_restores_the_cluster(cluster, kinds, nodes):
    """The steps of docs/guides/backups.md: one node is restored, and the others join it with empty data directories."""
    first, backup = nodes[0], cluster.directory / "backup"
    level, _ = feature_level(first)
    made = nodes[-1].run_ctl(BASELINE, ("backup", backup))
    assert made.returncode == 0, made.stderr
    kill_at_once(*nodes)
    for node in nodes:
        shutil.rmtree(node.directory / "data")
        node.version = NEXT
    first.ctl("restore", backup, first.directory / "data")
    form(nodes, kinds)
    await_latest_level(first, above=level)
    first.ctl("rebalance", "all")
    check_stored(nodes, has_keys=False)  # a backup omits them
