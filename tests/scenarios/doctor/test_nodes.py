"""Broken nodes and networks, and their repair by the advice of doctor."""

import contextlib
import shutil

from tests.support.amqp.expectations import Failure
from tests.support.certificates import Authority
from tests.support.cluster import SHORT_WAIT
from tests.support.doctor import KEPT, find, follow, healthy, problems, repair, with_messages
from tests.support.mirrored import await_members, drained, fill
from tests.support.network import PAUSE, cut, three_nodes
from tests.support.ports import free_port
from tests.support.waiting import wait_for

THREE = ("disc",) * 3


def test_stopped_nodes_are_down_from_the_start(cluster):
    """The last node to stop reports the others as soon as it serves again, long before they are unreachable."""
    a, b, c = healthy(cluster, *THREE, settings="cluster_down_after = 600000\n")
    c.stop()
    b.stop()
    a.restart()
    assert [problem["rule"] for problem in problems(a) if problem["severity"] == "critical"] == ["node_down"] * 2


def test_restart_logs_no_warning_about_disc_nodes(cluster):
    """A restarted node does not announce the return of disc nodes that have been running all the time."""
    _, _, c = healthy(cluster, "disc", "disc", "ram")
    c.restart()
    assert "cluster contains disc nodes again" not in c.log()


def test_the_last_node_to_stop_has_lost_its_data(cluster):
    """The empty node names the way out, and joins after force_boot on the node that stopped before it."""
    a, b, c = healthy(cluster, *THREE)
    for node in (c, b, a):
        node.stop()
    shutil.rmtree(a.directory / "data")
    join = ("--join", f"localhost:{b.cluster_port}")
    b.launch().await_operators()
    a.launch(*join)
    wait_for(lambda: f"'warrenctl -n {b.name} doctor'" in a.log(), what="the advice of the empty node")
    a.kill()
    follow(b, "no_majority", remedy=1, loses=True)
    cluster.await_running(b.await_serving(), c.start())
    a.launch(*join)
    wait_for(lambda: f"'warrenctl -n {a.name} force_boot' to join" in a.log(), what="the empty node waits for its data")
    a.ctl("force_boot")
    cluster.await_running(b, c, a.await_serving())
    assert a.queues() == ["kept"]


def test_a_healthy_cluster_has_no_problems(cluster):
    """doctor reports nothing, and cluster_report predicts the failover that its timeline then shows."""
    a, b, c = healthy(cluster, *THREE)
    assert problems(c) == []
    c.declare(queue="own", durable=True)
    assert [node["if_stopped"]["safe"] for node in b.rows("cluster_report")["nodes"]] == [True, True, False]
    a.kill()
    wait_for(lambda: f"1 queue failed over from {a.name}" in b.ctl("cluster_report"), what="the failover")
    b.ctl("cluster_report", output="No majority is left")


def test_killed_node_is_started(cluster):
    """The node is started, and its queue has its messages."""
    a, _, c = healthy(cluster, *THREE)
    c.declare(queue="own", durable=True)
    fill(c, [b"x"], "own")
    c.kill()
    repair(a, "node_down")
    assert drained(c.await_serving(), "own") == [b"x"]


def test_lost_node_without_queues_is_removed(cluster):
    """The node is removed without a loss."""
    a, b, c = healthy(cluster, *THREE)
    c.kill()
    cluster.await_running(a, b)
    repair(a, "node_down", 1)


def test_lost_node_with_queues_is_removed_with_a_warning(cluster):
    """The node is removed, and the loss of its queue is announced."""
    a, b, c = healthy(cluster, *THREE)
    c.declare(queue="own", durable=True)
    fill(c, [b"x"], "own")
    c.kill()
    cluster.await_running(a, b)
    repair(a, "node_down", 1, loses=True)
    assert "Queue 'own' in vhost '/' was deleted with its messages" in a.log()


def test_lost_node_of_a_pair_is_removed_without_a_warning(cluster):
    """The survivor has all messages of a quorum queue that the lost node led, so no loss is announced."""
    a, b = healthy(cluster, "disc", "disc")
    b.declare(queue="led", durable=True, arguments={"x-queue-type": "quorum"})
    await_members(a, "ab", "led")
    fill(b, [b"x"], "led")
    b.kill()
    wait_for(lambda: find(a, "node_down"))
    follow(a, "node_down", 1)
    assert drained(a, "led") == [b"x"]
    assert f"node {b.name} remains the owner" not in a.log()


def test_queue_of_a_node_without_data_is_deleted(cluster):
    """Its queue is deleted, and can be declared again."""
    a, b, c = healthy(cluster, *THREE)
    c.declare(queue="own", durable=True)
    fill(c, [b"x"], "own")
    c.kill()
    cluster.await_running(a, b)
    shutil.rmtree(c.directory / "data")
    c.launch("--join", f"localhost:{a.cluster_port}")
    wait_for(lambda: f"'warrenctl -n {c.name} force_boot' to join" in c.log(), what="the advice of the empty node")
    c.ctl("force_boot")
    c.await_serving()
    repair(a, "queue_without_node", loses=True)
    a.declare(queue="own", durable=True)


def test_stopped_majority_is_started(cluster):
    """The missing nodes are started."""
    a, b, c = healthy(cluster, *THREE)
    b.kill(), c.kill()
    repair(a, "no_majority", by_hand=lambda: follow(a, "node_down"))


def test_last_node_continues_after_a_lost_majority(cluster):
    """The last node continues alone, and forgets its peers."""
    a, b, c = healthy(cluster, *THREE)
    b.kill(), c.kill()
    follow(a, "no_majority", 1, loses=True)
    cluster.await_running(a)
    repair(a, "node_down", 1)


def test_first_node_names_those_that_it_waits_for(cluster):
    """The first node that returns names the nodes that it waits for."""
    a, b, c = healthy(cluster, *THREE)
    for node in (a, b, c):
        node.kill()
    a.launch().await_operators()
    wait_for(lambda: a.ctl_code("cluster_report") == 0 and len(find(a, "node_down")) == 2, what="both peers are missed")
    repair(a, "node_waiting", by_hand=lambda: follow(a, "node_down"))


def test_stopped_only_disc_node_is_started(cluster):
    """The disc node is started."""
    a, b, _ = healthy(cluster, "disc", "ram", "ram")
    a.kill()
    repair(b, "no_disc_node")


def test_lost_only_disc_node_is_replaced(cluster):
    """A ram node becomes a disc node, and forgets the lost one."""
    a, b, c = healthy(cluster, "disc", "ram", "ram")
    a.kill()
    cluster.await_running(b, c)
    follow(b, "no_disc_node", 1, loses=True)
    cluster.await_running(b, c)
    repair(b, "node_down", 1)


def without_leader(cluster):
    """Kills the disc node, and both ram nodes after their failover. Restarts all nodes but the last, and returns them."""
    a, b, c = healthy(cluster, "disc", "ram", "ram")
    a.kill()
    cluster.await_running(b, c)
    b.kill(), c.kill()
    for node in (b, a):
        node.launch().await_operators()
    return a, b, c


def test_disc_node_continues_after_its_ram_nodes_are_killed(cluster):
    """The nodes elect no leader while one is missing. When it is started, the disc node continues by itself, and the
    replicas of the forgotten failover are republished."""
    a, b, c = without_leader(cluster)
    follow(b, "no_leader", by_hand=c.launch)
    cluster.await_running(*(node.await_serving() for node in (a, b, c)))
    assert drained(b, "kept", skips_flagged_copies=True) == KEPT


def test_disc_node_is_forced_after_a_ram_node_is_lost(cluster):
    """force_boot ends the wait for a node that never returns."""
    a, b, _ = without_leader(cluster)
    follow(b, "no_leader", 1, loses=True)
    cluster.await_running(a.await_serving(), b.await_serving())
    assert drained(b, "kept", skips_flagged_copies=True) == KEPT


def test_single_disc_node_gets_a_second_one(cluster):
    """A ram node becomes a disc node."""
    a, _, _ = healthy(cluster, "disc", "ram", "ram")
    repair(a, "single_disc_node", 1)


def test_stopped_broker_of_a_peer_is_started(cluster):
    """start_app is run on the peer."""
    a, _, c = healthy(cluster, *THREE)
    c.ctl("stop_app")
    repair(a, "app_stopped")


def test_own_stopped_broker_is_started(cluster):
    """doctor works without the broker."""
    (a,) = healthy(cluster)
    a.ctl("stop_app")
    repair(a, "app_stopped")


def test_node_in_maintenance_is_revived(cluster):
    """The node is revived."""
    a, b = healthy(cluster, "disc", "disc")
    b.ctl("drain")
    repair(a, "node_draining")
    b.await_serving()


def test_suspended_listeners_are_resumed(cluster):
    """The listeners are resumed."""
    (a,) = healthy(cluster)
    a.ctl("suspend_listeners")
    repair(a, "listeners_suspended")


def test_memory_alarm_is_cleared(cluster):
    """A higher limit on the peer lets publishers continue."""
    a, b = healthy(cluster, "disc", "disc")
    b.ctl("set_vm_memory_high_watermark", "0")
    wait_for(lambda: a.ctl_code("check_alarms") != 0, what="the alarm reaches a")
    repair(a, "memory_alarm")


def test_disk_alarm_is_cleared(cluster):
    """A lower limit on the peer lets publishers continue."""
    a, b = healthy(cluster, "disc", "disc")
    b.ctl("set_disk_free_limit", "900000GB")
    wait_for(lambda: a.ctl_code("check_alarms") != 0, what="the alarm reaches a")
    repair(a, "disk_alarm", 1)


def test_used_up_connections_are_freed(cluster):
    """Connections are closed."""
    (a,) = healthy(cluster, settings="connection_max = 10")
    leaked = [a.connect() for _ in range(9)]
    repair(a, "connection_limit", by_hand=lambda: [one.close() for one in leaked])


def test_used_up_descriptors_are_freed(cluster):
    """Connections are closed."""
    a = cluster.node("a")
    a.prefix = ("prlimit", "--nofile=256")
    with_messages([a.start()])
    leaked = []
    with contextlib.suppress(Failure, ConnectionError):
        while len(leaked) < 256:
            leaked.append(a.connect())
    repair(a, "descriptor_limit", by_hand=lambda: [one.close_socket() for one in leaked])


def test_expiring_certificate_is_replaced(cluster):
    """A new certificate is loaded."""
    key, certificate = cluster.directory / "key", cluster.directory / "certificate"

    def issue(days):
        Authority.request("-x509", "-days", days, "-out", certificate, key=key, subject="a")

    issue(1)
    (a,) = healthy(
        cluster,
        settings=f"listeners.ssl.default = {free_port()}\nssl_options.certfile = {certificate}\nssl_options.keyfile = {key}",
    )
    repair(a, "certificate_expiring", by_hand=lambda: issue(90))


def test_node_that_never_joined_joins(cluster):
    """The missing node joins."""
    (a,) = healthy(cluster, settings="cluster_formation.target_cluster_size_hint = 2")
    repair(a, "cluster_too_small", loses=True, on=cluster.node("b").start())


def test_broken_link_is_named_by_both_ends(cluster):
    """doctor names both ends, and the repaired network is enough."""
    a, b, c = with_messages(three_nodes(cluster))
    with contextlib.ExitStack() as network:
        network.enter_context(cut((b, c)))
        text = wait_for(lambda: find(a, "link_down"))[0]["text"]
        assert b.name in text and c.name in text, text
        repair(a, "link_down", by_hand=network.close)


def test_paused_minority_continues_after_the_repair(cluster):
    """The paused node continues when the network is repaired."""
    a, b, c = with_messages(three_nodes(cluster, PAUSE, SHORT_WAIT))
    with contextlib.ExitStack() as network:
        network.enter_context(cut((a, c), (b, c)))
        repair(c, "node_waiting", by_hand=network.close)


def test_setting_without_effect_is_removed(cluster):
    """The setting is removed, and the node restarted."""
    (a,) = healthy(cluster, settings="hipe_compile = true\n")
    assert "hipe_compile" in find(a, "setting_without_effect")[0]["text"]
    repair(a, "setting_without_effect", by_hand=lambda: (cluster.directory / "care.conf").write_text(""))


def test_quorum_queue_gets_its_missing_members(cluster):
    """The printed commands give a quorum queue a third member, and replace one that is down."""
    members = healthy(cluster, *["disc"] * 4)
    a = members[0]
    a.declare(queue="q", durable=True, arguments={"x-queue-type": "quorum", "x-quorum-initial-group-size": 2})
    follow(a, "no_failure_tolerated")
    lost = a.rows("list_members", "q")[-1]["node"]
    next(node for node in members if node.name == lost).kill()
    wait_for(lambda: len(a.running()) == 3, what="the node is down")
    follow(a, "node_down", 1)
    wait_for(lambda: [row["state"] for row in a.rows("list_members", "q")] == ["in sync"] * 3, 30, "a new member")


def test_a_dead_node_is_one_problem(cluster):
    """Queues that only lack a replica are counted in the node's problem, and unavailable queues in a separate one."""
    a, b, c = healthy(cluster, *THREE)
    for number in range(12):
        a.declare(queue=f"q{number}", durable=True, arguments={"x-queue-type": "quorum"})
    wait_for(lambda: problems(a) == [], what="all members are in sync")

    def texts():
        return [problem["text"] for problem in problems(a)]

    c.kill()
    lacking = f"Node {c.name} is down or unreachable. Quorum queues and streams missing a replica: 12."
    wait_for(lambda: len(a.running()) == 2 and texts() == [lacking], what="one problem")
    b.kill()
    stopped = f"12 queues can neither confirm nor deliver without {b.name}, {c.name}."
    wait_for(lambda: stopped in texts(), 30, "one problem for all queues")
    # The mirrored queue has gone on without the first node, so it waits only for the second.
    (mirrored,) = (problem["text"] for problem in find(a, "queue_without_majority") if problem["text"] != stopped)
    assert "'kept'" in mirrored and mirrored.endswith(f"without {b.name}.")
