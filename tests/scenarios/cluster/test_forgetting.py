"""Removal of members, and the definitions that are deleted with them."""

import pytest

from tests.support.clients import DOWN, confirming
from tests.support.waiting import wait_for


@pytest.mark.checklist("cluster", 11)
def test_invalid_forget_is_refused(cluster):
    """forget_cluster_node refuses unknown nodes, running nodes and a wrong use of --offline, each with its own
    error."""
    a, b = cluster.form("disc", "disc")
    unknown = "The node selected is not in the cluster. (not_a_cluster_node)"
    a.ctl("forget_cluster_node", "x@localhost", exit_code=69, output=unknown)
    for name in (a.name, b.name):
        must_stop = f"node {name} must be stopped with 'warrenctl -n {name} stop_app' before it can be removed"
        a.ctl("forget_cluster_node", name, exit_code=69, output=must_stop)
    a.ctl("forget_cluster_node", "--offline", b.name, exit_code=69, output="(online_node_offline_flag)")
    b.ctl("stop_app")
    b.ctl("forget_cluster_node", a.name, exit_code=69, output="(offline_node_no_offline_flag)")
    b.ctl("start_app")
    cluster.await_running(a, b)


@pytest.mark.checklist("cluster", 12)
def test_forgotten_node_exits_at_its_start(cluster):
    """A node that was removed exits when it starts again, and its log says how it can rejoin."""
    a, b, c = cluster.form("disc", "disc", "disc")
    a.stop()
    cluster.await_running(b, c)
    b.ctl("forget_cluster_node", a.name)
    assert (b.members("disk_nodes"), c.members("disk_nodes")) == ("bc", "bc"), "the members"
    a.launch()
    assert a.process.wait(15) == 69, "the exit code"
    assert f"node {a.name} was removed from its cluster" in a.log(), a.log()
    (a.directory / "data").rename(a.directory / "old data")
    a.start("--join", f"localhost:{b.cluster_port}")
    cluster.await_running(a, b, c)


@pytest.mark.checklist("cluster", 13)
def test_waiting_node_forgets_offline(cluster):
    """If no node runs, a waiting disc node can forget other nodes and start."""
    a, b, c = cluster.form("disc", "disc", "disc")
    c.stop()
    cluster.await_running(a, b)
    a.stop()
    b.stop()
    (b.directory / "log").write_text("")
    b.launch().await_operators()
    wait_for(lambda: b.log().count("unreachable: no heartbeat") >= 2, what="b logs that other nodes are unreachable")
    b.ctl("forget_cluster_node", "--offline", c.name)
    a.start()
    b.await_serving()
    for node in cluster.await_running(a, b):
        assert node.members("disk_nodes") == "ab", f"the members that {node.name} lists"


def declare_durable_queue(node):
    channel = confirming(node.channel())
    channel.call("queue.declare", queue="q", durable=True)
    channel.call("exchange.declare", exchange="x", type="fanout", durable=True, auto_delete=True)
    channel.bind("q", "x")
    channel.publish_confirmed("q", b"lost", delivery_mode=2)
    channel.connection.close()


def check_queue_removed(node):
    """Checks that the queue can be redeclared empty, and that the auto-delete exchange bound only to it is gone."""
    channel = node.channel()
    assert channel.call("queue.declare", queue="q", durable=True).message_count == 0
    assert not channel.exists("exchange", "x"), "whether the exchange exists"


@pytest.mark.checklist("cluster", 14)
@pytest.mark.checklist("mirroring", 15)
def test_forget_deletes_queues(cluster):
    """forget_cluster_node --accept-loss deletes the node's durable queues, and auto-delete exchanges without other
    bindings."""
    a, b, _ = cluster.form("disc", "disc", "disc")
    declare_durable_queue(a)
    a.stop()
    wait_for(lambda: b.running() == "bc")
    b.channel().expect_refusal("queue.declare", 404, DOWN.format(a.name, "q"), queue="q", durable=True)
    b.ctl("forget_cluster_node", a.name, exit_code=69, output="this would destroy 1 durable queue(s)")
    assert b.members("disk_nodes") == "abc", "the members after the error"
    b.ctl("forget_cluster_node", "--accept-loss", a.name)
    check_queue_removed(b)


@pytest.mark.checklist("cluster", 15)
def test_reset_deletes_queues(cluster):
    """Reset --accept-loss deletes the node's durable queues, and auto-delete exchanges without other bindings."""
    a, b, c = cluster.form("disc", "disc", "disc")
    declare_durable_queue(a)
    a.ctl("stop_app")
    a.ctl("reset", exit_code=69, output="this would destroy 1 durable queue(s)")
    a.ctl("reset", "--accept-loss")
    cluster.await_running(b, c)
    assert b.members("disk_nodes") == "bc", "the members"
    check_queue_removed(b)
    a.ctl("start_app")
    a.await_serving()
    cluster.await_running(a)
    assert a.queues() == [], "the queues of the reset node"


@pytest.mark.checklist("cluster", 16)
def test_forget_offline_deletes_queues(cluster):
    """forget_cluster_node --offline --accept-loss deletes a stopped node's durable queues, and exchanges without
    other bindings."""
    a, b = cluster.form("disc", "disc")
    declare_durable_queue(a)
    b.stop()
    a.stop()
    (b.directory / "log").write_text("")
    b.launch().await_operators()
    wait_for(lambda: "unreachable: no heartbeat" in b.log(), what="b logs that other nodes are unreachable")
    b.ctl("forget_cluster_node", "--offline", "--accept-loss", a.name)
    b.await_serving()
    cluster.await_running(b)
    check_queue_removed(b)


@pytest.mark.checklist("cluster", 17)
def test_killed_node_can_be_forgotten(cluster):
    """A node that was killed can be forgotten."""
    a, b, c = cluster.form("disc", "ram", "disc")
    a.kill()
    wait_for(lambda: b.running() == "bc", what="the killed node is marked down")
    b.ctl("forget_cluster_node", a.name)
    for node in cluster.await_running(b, c):
        assert (node.members("disk_nodes"), node.members("ram_nodes")) == ("c", "b"), "the disc and ram nodes"


@pytest.mark.checklist("cluster", 17)
def test_survivor_of_two_forgets_the_other(cluster):
    """The survivor of two disc nodes can forget the killed one."""
    a, b = cluster.form("disc", "disc")
    a.kill()
    wait_for(lambda: b.running() == "b", what="the killed node is marked down")
    wait_for(lambda: b.ctl("add_vhost", "v") or True, what="definitions can be changed")
    b.ctl("forget_cluster_node", a.name)
    assert b.members("disk_nodes") == "b", "the members"
    b.restart()
    cluster.await_running(b)


def check_removal_is_undone(cluster, restarts):
    """c applies its own removal, which a has missed. Then b is lost, and a continues by force."""
    a, b, c = cluster.form("disc", "disc", "disc")
    bodies = [b"%d" % number for number in range(5)]
    channel = confirming(c.channel())
    channel.call("queue.declare", queue="q", durable=True)
    for body in bodies:
        channel.publish_confirmed("q", body, delivery_mode=2)
    wait_for(lambda: a.queues() == ["q"], what="a has the queue")
    a.kill()
    c.ctl("stop_app")
    wait_for(lambda: b.running() == "b", what="a and c are listed as down")
    b.ctl("forget_cluster_node", "--accept-loss", c.name)
    wait_for(lambda: c.members("disk_nodes") == "ab", what="c has applied its removal")
    b.kill()
    if restarts:
        c.stop()
    else:
        c.freeze()  # or a could learn of the removal from c
    a.launch().await_operators()
    a.ctl("force_boot")
    a.await_serving()
    if restarts:
        c.start()
    else:
        c.thaw()
        wait_for(lambda: c.members("disk_nodes") == "abc", what="c follows a")
        c.ctl("start_app")
    cluster.await_running(a, c)
    assert a.channel().drain("q") == bodies, "the messages"


def test_removed_node_keeps_its_messages(cluster):
    """If force_boot loses the removal of a node, that node is a member again, and its queues have their messages."""
    check_removal_is_undone(cluster, restarts=False)


def test_removed_node_keeps_its_messages_through_a_restart(cluster):
    """A removed node keeps its messages through a restart, until an operator resets it."""
    check_removal_is_undone(cluster, restarts=True)
