"""Broken nodes and networks, and their repair by the advice of doctor."""

import contextlib
import shutil

from advice import find, follow, healthy, problems, repair, with_messages
from links import Authority
from mirrored import drained, fill
from nodes import free_port, same, wait_for
from partition_modes import PAUSE
from partitions import cut, three_nodes

THREE = ("disc",) * 3


def stopped_nodes_are_down_from_the_start(cluster):
    """the last node to stop reports the others as soon as it serves again, long before they are unreachable"""
    a, b, c = healthy(cluster, *THREE, settings="cluster_down_after = 600000\n")
    c.stop()
    b.stop()
    a.restart()
    same([problem["rule"] for problem in problems(a) if problem["severity"] == "critical"], ["node_down"] * 2)


def the_last_node_to_stop_has_lost_its_data(cluster):
    """the empty node names the way out, and joins after force_boot on the node that stopped before it"""
    a, b, c = healthy(cluster, *THREE)
    for node in (c, b, a):
        node.stop()
    b.ctl("force_boot", exit_code=69, output="needs a running node")
    shutil.rmtree(a.folder / "data")
    join = ("--join", f"localhost:{b.cluster_port}")
    b.launch().await_operators()
    a.launch(*join)
    wait_for(lambda: f"'warrenctl -n {b.name} doctor'" in a.log(), what="the advice of the empty node")
    a.kill()
    follow(b, "no_majority", remedy=1, loses=True)
    cluster.await_running(b.await_serving(), c.start(), a.start(*join))
    same(a.queues(), ["kept"])


def a_healthy_cluster_has_no_problems(cluster):
    """doctor reports nothing, and cluster_report predicts the failover that its timeline then shows"""
    a, b, c = healthy(cluster, *THREE)
    same(problems(c), [])
    c.declare(queue="own", durable=True)
    same([node["if_stopped"]["safe"] for node in b.rows("cluster_report")["nodes"]], [True, True, False])
    a.kill()
    wait_for(lambda: f"1 queue failed over from {a.name}" in b.ctl("cluster_report"), what="the failover")
    b.ctl("cluster_report", output="No majority is left")


def node_killed(cluster):
    """the node is started, and its queue has its messages"""
    a, _, c = healthy(cluster, *THREE)
    c.declare(queue="own", durable=True)
    fill(c, [b"x"], "own")
    c.kill()
    repair(a, "node_down")
    same(drained(c.await_serving(), "own"), [b"x"])


def node_lost_without_queues(cluster):
    """the node is removed without a loss"""
    a, b, c = healthy(cluster, *THREE)
    c.kill()
    cluster.await_running(a, b)
    repair(a, "node_down", 1)


def node_lost_with_queues(cluster):
    """the node is removed, and the loss of its queue is announced"""
    a, b, c = healthy(cluster, *THREE)
    c.declare(queue="own", durable=True)
    fill(c, [b"x"], "own")
    c.kill()
    cluster.await_running(a, b)
    repair(a, "node_down", 1, loses=True)


def node_returned_without_data(cluster):
    """its queue is deleted, and can be declared again"""
    a, b, c = healthy(cluster, *THREE)
    c.declare(queue="own", durable=True)
    fill(c, [b"x"], "own")
    c.kill()
    cluster.await_running(a, b)
    shutil.rmtree(c.folder / "data")
    c.start("--join", f"localhost:{a.cluster_port}")
    repair(a, "queue_without_node", loses=True)
    a.declare(queue="own", durable=True)


def majority_down(cluster):
    """the missing nodes are started"""
    a, b, c = healthy(cluster, *THREE)
    b.kill(), c.kill()
    repair(a, "no_majority", by_hand=lambda: follow(a, "node_down"))


def majority_lost(cluster):
    """the last node continues alone, and forgets its peers"""
    a, b, c = healthy(cluster, *THREE)
    b.kill(), c.kill()
    follow(a, "no_majority", 1, loses=True)
    cluster.await_running(a)
    repair(a, "node_down", 1)


def whole_cluster_down(cluster):
    """the first node that returns names the nodes that it waits for"""
    a, b, c = healthy(cluster, *THREE)
    for node in (a, b, c):
        node.kill()
    a.launch().await_operators()
    wait_for(lambda: a.ctl_code("cluster_report") == 0 and len(find(a, "node_down")) == 2, what="both peers are missed")
    repair(a, "node_waiting", by_hand=lambda: follow(a, "node_down"))


def only_disc_node_down(cluster):
    """the disc node is started"""
    a, b, _ = healthy(cluster, "disc", "ram", "ram")
    a.kill()
    repair(b, "no_disc_node")


def only_disc_node_lost(cluster):
    """a ram node becomes a disc node, and forgets the lost one"""
    a, b, c = healthy(cluster, "disc", "ram", "ram")
    a.kill()
    cluster.await_running(b, c)
    follow(b, "no_disc_node", 1, loses=True)
    cluster.await_running(b, c)
    repair(b, "node_down", 1)


def ram_nodes_killed_after_the_disc_node(cluster):
    """the nodes elect no leader, and the disc node continues without the lost changes"""
    a, b, c = healthy(cluster, "disc", "ram", "ram")
    a.kill()
    cluster.await_running(b, c)
    b.kill(), c.kill()
    for node in (b, c, a):
        node.launch().await_operators()
    repair(b, "no_leader", 1, loses=True)


def single_disc_node(cluster):
    """a ram node becomes a disc node"""
    a, _, _ = healthy(cluster, "disc", "ram", "ram")
    repair(a, "single_disc_node", 1)


def broker_of_a_peer_stopped(cluster):
    """start_app is run on the peer"""
    a, _, c = healthy(cluster, *THREE)
    c.ctl("stop_app")
    repair(a, "app_stopped")


def own_broker_stopped(cluster):
    """doctor works without the broker"""
    (a,) = healthy(cluster)
    a.ctl("stop_app")
    repair(a, "app_stopped")


def maintenance_forgotten(cluster):
    """the node is revived"""
    a, b = healthy(cluster, "disc", "disc")
    b.ctl("drain")
    repair(a, "node_draining")
    b.await_serving()


def listeners_suspended(cluster):
    """the listeners are resumed"""
    (a,) = healthy(cluster)
    a.ctl("suspend_listeners")
    repair(a, "listeners_suspended")


def memory_alarm(cluster):
    """a higher limit on the peer lets publishers continue"""
    a, b = healthy(cluster, "disc", "disc")
    b.ctl("set_vm_memory_high_watermark", "0")
    wait_for(lambda: a.ctl_code("check_alarms") != 0, what="the alarm reaches a")
    repair(a, "memory_alarm")


def disk_alarm(cluster):
    """a lower limit on the peer lets publishers continue"""
    a, b = healthy(cluster, "disc", "disc")
    b.ctl("set_disk_free_limit", "900000GB")
    wait_for(lambda: a.ctl_code("check_alarms") != 0, what="the alarm reaches a")
    repair(a, "disk_alarm", 1)


def connections_used_up(cluster):
    """connections are closed"""
    (a,) = healthy(cluster, settings="connection_max = 10")
    leaked = [a.connect() for _ in range(9)]
    repair(a, "connection_limit", by_hand=lambda: [one.close() for one in leaked])


def descriptors_used_up(cluster):
    """connections are closed"""
    a = cluster.node("a")
    a.prefix = ("prlimit", "--nofile=256")
    with_messages([a.start()])
    leaked = [a.dial() for _ in range(256)]
    repair(a, "descriptor_limit", by_hand=lambda: [one.close_socket() for one in leaked])


def certificate_expires(cluster):
    """a new certificate is loaded"""
    key, certificate = cluster.folder / "key", cluster.folder / "certificate"

    def issue(days):
        Authority.request("-x509", "-days", days, "-out", certificate, key=key, subject="a")

    issue(1)
    (a,) = healthy(cluster, settings=f"listeners.ssl.default = {free_port()}\nssl_options.certfile = {certificate}\nssl_options.keyfile = {key}")
    repair(a, "certificate_expiring", by_hand=lambda: issue(90))


def node_never_joined(cluster):
    """the missing node joins"""
    (a,) = healthy(cluster, settings="cluster_formation.target_cluster_size_hint = 2")
    repair(a, "cluster_too_small", loses=True, on=cluster.node("b").start())


def one_link_down(cluster):
    """doctor names both ends, and the repaired network is enough"""
    a, b, c = with_messages(three_nodes(cluster))
    with contextlib.ExitStack() as network:
        network.enter_context(cut((b, c)))
        text = wait_for(lambda: find(a, "link_down"))[0]["text"]
        assert b.name in text and c.name in text, text
        repair(a, "link_down", by_hand=network.close)


def minority_paused(cluster):
    """the paused node continues when the network is repaired"""
    a, b, c = with_messages(three_nodes(cluster, PAUSE))
    with contextlib.ExitStack() as network:
        network.enter_context(cut((a, c), (b, c)))
        repair(c, "node_waiting", by_hand=network.close)


def setting_without_effect(cluster):
    """the setting is removed, and the node restarted"""
    (a,) = healthy(cluster, settings="hipe_compile = true\n")
    assert "hipe_compile" in find(a, "setting_without_effect")[0]["text"]
    repair(a, "setting_without_effect", by_hand=lambda: (cluster.folder / "care.conf").write_text(""))


def a_quorum_queue_lacks_members(cluster):
    """the printed commands give a quorum queue a third member, and replace one that is down"""
    members = healthy(cluster, *["disc"] * 4)
    a = members[0]
    a.declare(queue="q", durable=True, arguments={"x-queue-type": "quorum", "x-quorum-initial-group-size": 2})
    follow(a, "no_failure_tolerated")
    lost = a.rows("list_members", "q")[-1]["node"]
    next(node for node in members if node.name == lost).kill()
    wait_for(lambda: len(a.running()) == 3, what="the node is down")
    follow(a, "member_down", 1)
    same([row["state"] for row in a.rows("list_members", "q")], ["in sync"] * 3)
