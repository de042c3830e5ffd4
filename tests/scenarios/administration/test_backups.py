"""Backups of single nodes, copies of members' data directories, and restoring both."""

import shutil

from tests.support.backlogs import PAGED, backlog, depth
from tests.support.backups import restore
from tests.support.load import History, Publisher
from tests.support.mirrored import (
    await_mirrors,
    await_owner,
    declared,
    drained,
    fill,
    mirrored,
    numbered,
    policy,
    queue_nodes,
)
from tests.support.operated import operated
from tests.support.requirements import require_permission
from tests.support.waiting import wait_for


def drained_after_force(node, queue="m"):
    """The other nodes cannot know what a forced node's backup lacks, so they republish their replicas."""
    return drained(node, queue, skips_flagged_copies=True)


def test_backups_under_load_are_consistent(cluster):
    """While messages are published and move between shards, each backup has all that were confirmed before it."""
    (node,) = operated(cluster, "a", PAGED, options=("--shards", "2"))
    for queue in ("from", "to", "m"):
        node.channel().call("queue.declare", queue=queue, durable=True)
    backlog(node, "from", 20_000, 1000)
    history, confirmed = History(), []
    publisher = Publisher(history, [node], "m", 1, rate=2000)
    publisher.start()
    node.ctl("move_messages", "from", "to", "--rate", "8000", "--no-wait")
    for number in range(3):
        wait_for(lambda number=number: depth(node, "to") > 1000 + 5000 * number, what="the move")
        confirmed.append(set(history.confirmed.copy()))
        options = ["--node-only"] if number == 1 else []
        node.ctl("backup", *options, cluster.directory / f"backup{number}", output="is complete")
    publisher.finish()
    node.ctl("restore", cluster.directory / "backup0", node.directory / "data", exit_code=65)
    for number, bodies in enumerate(confirmed):
        restore(node, cluster.directory / f"backup{number}").start()
        assert {int(body) for queue in ("from", "to") for body in drained(node, queue)} == set(range(20_000))
        assert bodies <= set(drained(node)) and "corrupt" not in node.log() and "damaged" not in node.log()
    node.declare(queue="later", durable=True)
    assert "later" in node.restart().queues()


def test_only_restore_turns_a_backup_into_data(cluster):
    """A node does not start in a copy of a backup, and a restore does not write into RabbitMQ's data."""
    node, backup, foreign = cluster.node("a").start(), cluster.directory / "backup", cluster.directory / "mnesia"
    node.ctl("backup", backup)
    node.stop()
    shutil.rmtree(node.directory / "data")
    shutil.copytree(backup, node.directory / "data")
    assert node.launch().process.wait(60) == 69
    assert "is a backup" in node.log(), node.log()
    node.ctl("restore", node.directory / "data", output="is intact")
    (foreign / "msg_stores").mkdir(parents=True)
    node.ctl("restore", backup, foreign, exit_code=65, output="contains RabbitMQ data")
    assert [path.name for path in foreign.iterdir()] == ["msg_stores"]


def test_a_restored_member_rejoins(cluster):
    """A member returns from an old backup with its own queues; definitions and mirrored queues stay current."""
    a, b, c = mirrored(cluster)
    a.declare(queue="own", durable=True)
    fill(a, numbered(5), "own")
    fill(a, [b"old"])
    a.ctl("backup", "--node-only", cluster.directory / "backup")
    drained(a)
    fill(b, [b"new"])
    b.declare(queue="later", durable=True)
    restore(a, cluster.directory / "backup").start()
    cluster.await_running(a, b, c)
    await_mirrors(a, "b", "ac")
    a.ctl("verify_queue", "m")
    assert (a.queues(), drained(c, "own"), drained(a)) == (["later", "m", "own"], numbered(5), [b"new"])


def test_a_cluster_is_restored_from_backups_of_different_times(cluster):
    """force_boot on the node with the newest backup restores a lost cluster, and the other nodes bring their queues."""
    a, b, c = members = mirrored(cluster)
    for node in members:
        node.declare(queue=node.short, durable=True)
        for queue in (node.short, "m"):
            fill(node, [node.short.encode()], queue)
        node.ctl("backup", "--node-only", cluster.directory / f"backup-{node.short}")
    for node in members:
        restore(node, cluster.directory / f"backup-{node.short}")
    c.launch().await_operators().ctl("force_boot")
    cluster.await_running(c.await_serving(), a.start(), b.start())
    assert [drained_after_force(a, queue) for queue in "abcm"] == [[b"a"], [b"b"], [b"c"], [b"a", b"b", b"c"]]


def test_the_forced_node_keeps_its_quorum_queues(cluster):
    """After force_boot a restored node serves at once, and gives no queue to an older backup, whatever the policy
    allows."""
    a, b, c = members = cluster.form("disc", "disc", "disc")
    policy(a, ha_sync_mode="automatic", ha_promote_on_failure="always")
    a.declare(queue="m", durable=True)
    a.declare(queue="mq", durable=True, arguments={"x-queue-type": "quorum"})
    for node in (c, b, a):
        for queue in ("m", "mq"):
            fill(a, [node.short.encode()], queue)
        node.ctl("backup", "--node-only", cluster.directory / f"backup-{node.short}")
    for node in members:
        restore(node, cluster.directory / f"backup-{node.short}")
    a.launch().await_operators().ctl("force_boot")
    cluster.await_running(a.await_serving(), b.start(), c.start())
    assert [drained_after_force(b, queue) for queue in ("m", "mq")] == [[b"c", b"b", b"a"]] * 2


def test_an_offline_removal_keeps_the_restored_queues(cluster):
    """After forget_cluster_node --offline a restored node gives no queue to an older backup, as after force_boot."""
    a, b, c = members = cluster.form("disc", "disc", "disc")
    policy(a, ha_sync_mode="automatic", ha_promote_on_failure="always")
    a.declare(queue="m", durable=True)
    a.declare(queue="mq", durable=True, arguments={"x-queue-type": "quorum"})
    for node in (c, b, a):
        fill(a, [node.short.encode()])
        node.ctl("backup", "--node-only", cluster.directory / f"backup-{node.short}")
    for node in members:
        restore(node, cluster.directory / f"backup-{node.short}")
    (a.directory / "log").write_text("")
    a.launch().await_operators()
    wait_for(lambda: a.log().count("unreachable: no heartbeat") >= 2, what="a misses the other nodes")
    a.ctl("forget_cluster_node", "--offline", c.name)
    cluster.await_running(a.await_serving(), b.start())
    assert drained_after_force(b) == [b"c", b"b", b"a"]


def test_a_restored_member_replaces_no_newer_replica(cluster):
    """After all nodes were killed at once, the outdated replicas of one restored node lose against the intact ones."""
    a, b, c = members = mirrored(cluster)
    b.declare(queue="m2", durable=True)
    a.ctl("backup", "--node-only", cluster.directory / "backup")
    for queue in ("m", "m2"):
        fill(a, numbered(10), queue)
    for node in members:
        node.freeze()
    for node in members:
        node.kill()
    restore(a, cluster.directory / "backup")
    for node in members:
        node.launch()
    # Depending on the order of the starts, no mirror may be in sync any more.
    policy(b.await_serving(), ha_sync_mode="automatic", ha_promote_on_failure="always")
    for node in members:
        node.await_serving()
    assert [drained(c, queue) for queue in ("m", "m2")] == [numbered(10)] * 2


def test_an_empty_mirror_replaces_no_restored_queue(cluster):
    """force_boot on a node without a replica makes it an empty mirror; the restored owner waits, and start_app keeps
    its messages."""
    a, *others = members = cluster.form("disc", "disc", "disc")
    policy(a, "exactly", 2, ha_sync_mode="automatic")
    a.declare(queue="m", durable=True)
    fill(a, numbered(100))
    (without_copy,) = (node for node in others if node.short not in queue_nodes(a)[1])
    for node in members:
        node.ctl("backup", "--node-only", cluster.directory / f"backup-{node.short}")
    for node in members:
        restore(node, cluster.directory / f"backup-{node.short}")
    without_copy.launch().await_operators().ctl("force_boot")
    owner = await_owner(without_copy.await_serving(), *members)
    for node in members:
        if node is not without_copy:
            node.launch()
    wait_for(lambda: "for a decision about queues" in owner.log(), what="the owner waits")
    owner.await_operators().ctl("doctor", exit_code=69, output="such as 'm'")
    owner.ctl("start_app")
    assert drained_after_force(cluster.await_running(*members)[0]) == numbered(100)


def test_a_backup_from_before_the_cluster_stays_alone(cluster):
    """A node that was alone at its backup does not disturb the nodes that joined it later."""
    a = cluster.node("a").start()
    a.ctl("backup", "--node-only", cluster.directory / "backup")
    b, c = (cluster.node(name).start("--join", f"localhost:{a.cluster_port}") for name in "bc")
    fill(declared(cluster.await_running(a, b, c))[0], [b"x"])
    restore(a, cluster.directory / "backup").start()
    cluster.await_running(b, c)
    assert (drained(b), a.running(), a.queues()) == ([b"x"], "a", [])


def test_a_backup_that_the_operator_cannot_see_fails(cluster):
    """A backup into a directory that only the node sees is not reported as complete."""
    require_permission("create mount namespaces", "unshare", "--mount", "true")
    hidden, private, own = (cluster.directory / name for name in ("hidden", "tmp", "systemd-private-1"))
    for directory in (hidden, private, own):
        directory.mkdir()
    node = cluster.node("a")
    script = f'mount -t tmpfs none {hidden} && mount --bind {own} {private} && exec "$@"'
    node.prefix = ("unshare", "--mount", "sh", "-c", script, "sh")
    node.start()
    node.ctl("backup", hidden / "b", exit_code=69, output="which this command cannot see")
    node.ctl("backup", private / "b", exit_code=69, output="private temporary directory")
    assert list(own.iterdir()) == [], "what the node has written"
