"""Upgrades a cluster of the latest release while every feature is in use: each queue type, a ram node, a shovel and the
registry. run.sh builds the two versions."""

import pytest

from tests.scenarios.upgrade.loaded_site import UNREPLICATED, Site, baseline_nodes
from tests.scenarios.upgrade.outcome import feature_level
from tests.scenarios.upgrade.versions import BASELINE, NEXT, needs_versions
from tests.support.waiting import wait_for

pytestmark = needs_versions


@pytest.fixture
def site(cluster):
    return Site(baseline_nodes(cluster, ("disc", "disc", "ram")))


@pytest.fixture
def pair(cluster):
    return Site(baseline_nodes(cluster, ("disc", "ram")))


def test_a_plain_upgrade_loses_nothing_and_no_replicated_queue_nacks(site):
    a, b, c = site.nodes
    site.replace(a, NEXT)
    committed, awaited = feature_level(a)
    assert awaited == "bc"
    site.replace(c, NEXT)
    assert feature_level(a) == (committed, "b")
    site.replace(b, NEXT)
    wait_for(lambda: feature_level(c)[0] > committed, what="the level rises")
    assert feature_level(c)[1] == ""
    wait_for(lambda: "a downgrade is no longer possible" in c.log(), what="the new level is logged")
    a.ctl("post_upgrade")
    assert site.check().keys() <= set(UNREPLICATED)


def test_a_kill_and_a_pause_between_mixed_versions_lose_nothing(site):
    a, b, c = site.nodes
    site.replace(a, NEXT)
    for killed, paused in (b, a), (a, c):
        site.await_progress()
        killed.kill()
        site.cluster.await_running(*(node for node in site.nodes if node is not killed))
        killed.start()
        site.cluster.await_running(*site.nodes)
        site.await_progress()
        paused.freeze()
        site.cluster.await_running(*(node for node in site.nodes if node is not paused))
        paused.thaw_and_rejoin()
        site.cluster.await_running(*site.nodes)
    for node in b, c:
        site.replace(node, NEXT)
    site.check()


def test_the_way_back_before_the_level_rises_loses_nothing(site):
    a, _, c = site.nodes
    for node, version in (a, NEXT), (c, NEXT), (a, BASELINE), (c, BASELINE):
        site.replace(node, version)
    assert site.check().keys() <= set(UNREPLICATED)


@pytest.mark.parametrize("order", ["disc node first", "ram node first"])
def test_a_plain_upgrade_of_a_pair_loses_nothing_and_no_replicated_queue_nacks(pair, order):
    first, last = pair.nodes if order == "disc node first" else reversed(pair.nodes)
    pair.replace(first, NEXT)
    committed, _ = feature_level(first)
    pair.replace(last, NEXT)
    wait_for(lambda: feature_level(first)[0] > committed, what="the level rises")
    assert pair.check().keys() <= set(UNREPLICATED)


def test_a_kill_and_a_pause_in_a_pair_of_mixed_versions_lose_nothing(pair):
    disc, ram = pair.nodes
    pair.replace(disc, NEXT)
    for node, other in (ram, disc), (disc, ram):
        pair.await_progress()
        node.kill()
        node.start()
        pair.cluster.await_running(*pair.nodes)
        pair.await_progress()
        logged = len(other.log())
        node.freeze()
        wait_for(lambda other=other, logged=logged: "unreachable" in other.log()[logged:], what="the pause is noticed")
        node.thaw()
        pair.cluster.await_running(*pair.nodes)
    pair.replace(ram, NEXT)
    pair.check()


def test_the_way_back_in_a_pair_loses_nothing(pair):
    for node in pair.nodes:
        pair.replace(node, NEXT)
        pair.replace(node, BASELINE)
    assert pair.check().keys() <= set(UNREPLICATED)
