"""Nodes with several shards, each of which has its own connections to the peers. This also runs under TSan."""

from tests.support.cluster import PROMPT_REPAIR
from tests.support.mixed_load import MixedLoad, declare_mixed

QUEUES_PER_SHARD = 16


def test_nodes_with_three_shards_move_queues_fail_and_are_backed_up_under_load(cluster):
    """No confirmed message is lost, also with a peer that has another number of shards."""
    options = cluster.configured(PROMPT_REPAIR)
    a, b, c = cluster.form("disc", "disc", "disc", options=(*options, "--shards", "3"))
    # Each connection begins on the next shard of its node, and its queues stay there.
    load = MixedLoad(b, declare_mixed([a, b, c] * 3, 3 * QUEUES_PER_SHARD))
    load.start()
    load.await_progress()

    d = cluster.node("d", *options, "--shards", "2").start("--join", f"localhost:{a.cluster_port}")
    b.ctl("rebalance", "all", within=180)
    load.await_progress()
    b.ctl("backup", cluster.directory / "backup", within=180)
    c.kill()
    c.start(within=60)
    cluster.await_running(a, b, c, d)
    b.ctl("decommission", d.name, within=180)
    load.await_progress()
    load.check()

    for node in (d, c, b, a):
        node.stop()
        assert "Sanitizer" not in node.log(), node.log()[node.log().find("Sanitizer") :][:4000]
