"""Recovery commands for a node whose process is not running."""

import pytest

from tests.support.doctor import find
from tests.support.mirrored import drained, fill
from tests.support.waiting import wait_for


def stopped_pair(cluster):
    """Node b stops last, so a would wait for it."""
    a, b = cluster.form("disc", "disc")
    for node in a, b:
        node.declare(queue=node.short, durable=True)
        fill(node, [b"kept"], node.short)
    a.stop()
    cluster.await_running(b)
    b.stop()
    return a, b


@pytest.mark.parametrize("way", ["command", "file", "variable"])
def test_forced_node_starts_without_the_last_one(cluster, way):
    """A node starts alone after force_boot while it was stopped, with a force_load file, or with RABBITMQ_FORCE_BOOT."""
    a, b = stopped_pair(cluster)
    marker = a.directory / "data/force_load"
    if way == "command":
        a.ctl("force_boot")
    elif way == "file":
        marker.touch()
    else:
        a.environment["RABBITMQ_FORCE_BOOT"] = "yes"
    assert drained(a.start(within=40), "a") == [b"kept"]
    wait_for(lambda: not marker.exists(), what="the request is used up")
    assert "controller: no majority" not in a.log()
    assert ("as requested with RABBITMQ_FORCE_BOOT" in a.log()) == (way == "variable")
    assert bool(find(a, "force_boot_set")) == (way == "variable")
    cluster.await_running(a, b.start())


def test_forced_node_joins_a_running_cluster_normally(cluster):
    """A request to force the boot has no effect if the other nodes are running."""
    a, b, c = cluster.form("disc", "disc", "disc")
    a.ctl("force_boot", "--data-dir", a.directory / "data", exit_code=65, output="is running in")
    a.stop()
    a.ctl("force_boot")
    b.ctl("add_vhost", "meanwhile")
    cluster.await_running(a.start(), b, c)
    assert {"name": "meanwhile"} in a.rows("list_vhosts")
    assert "starting without the other nodes" not in a.log()


def test_stopped_node_forgets_another_at_its_next_start(cluster):
    """forget_cluster_node --offline works while the process is stopped."""
    a, b = stopped_pair(cluster)
    a.ctl("forget_cluster_node", "--offline", "other@localhost", exit_code=69, output="not_a_cluster_node")
    a.ctl("forget_cluster_node", "--offline", b.name, exit_code=69, output="queue 'b'")
    a.ctl("forget_cluster_node", "--offline", "--accept-loss", b.name)
    assert (a.start().members("disk_nodes"), a.queues()) == ("a", ["a"])


def test_offline_forget_spares_queues_that_the_stopped_node_did_not_know(cluster):
    """forget_cluster_node --offline does not remove a node with durable queues from a cluster that has kept running."""
    a, b, c = cluster.form("disc", "disc", "disc")
    a.stop()
    b.declare(queue="later", durable=True)
    b.kill()
    a.ctl("forget_cluster_node", "--offline", b.name)
    a.start()
    wait_for(lambda: "--offline has no effect" in a.log(), what="the removal is refused")
    assert (c.members("disk_nodes"), c.queues()) == ("abc", ["later"])
