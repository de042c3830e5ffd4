"""Joining and leaving a cluster by command and by configuration."""

import shutil
import socket

import pytest

from tests.support.clients import await_definition_change, confirming
from tests.support.waiting import wait_for


@pytest.mark.checklist("cluster", 1)
def test_nodes_join_and_leave(cluster):
    """Nodes join and leave a cluster, and all nodes list the same members."""
    a, b, c = cluster.standalone("abc")
    a.join(c)
    b.join(c, "--ram")
    for node in cluster.await_running(a, b, c):
        assert node.members("disk_nodes") == "ac", f"the disc and ram nodes that {node.name} lists"
        assert node.members("ram_nodes") == "b", f"the disc and ram nodes that {node.name} lists"
    a.ctl("join_cluster", c.name, output="The node is already a member of this cluster")
    for node, others in ((a, (b, c)), (b, (c,))):
        node.ctl("stop_app")
        node.ctl("reset")
        node.ctl("start_app")
        node.await_serving()
        assert (node.running(), node.members("disk_nodes")) == (node.short, node.short)
        cluster.await_running(*others)
    assert (c.members("disk_nodes"), c.members("ram_nodes")) == ("c", ""), "the disc and ram nodes that c lists"


@pytest.mark.checklist("cluster", 2)
def test_join_needs_no_stop_app(cluster):
    """join_cluster stops and restarts a running broker."""
    a, b = cluster.standalone("ab")
    a.ctl("join_cluster", b.name)
    a.await_serving()
    cluster.await_running(a, b)


def test_first_join_transfers_a_large_catalog(cluster):
    """The first node that joins gets the exclusive queues of the other one, whose snapshot takes several steps."""
    a, b = cluster.standalone("ab")
    channel = a.channel()
    for number in range(6000):
        channel.send("queue.declare", queue=f"q{number}", exclusive=True, nowait=True)
    channel.call("queue.declare", queue="last", exclusive=True)
    b.join(a)
    cluster.await_running(a, b)
    assert len(b.rows("list_bindings", "destination_name")) == 6001, "the number of queues in the catalog of b"


@pytest.mark.checklist("cluster", 3)
def test_joined_node_is_a_member_before_it_starts(cluster):
    """A node that has joined but not started is listed as a member, and not as running."""
    a, b = cluster.standalone("ab")
    a.ctl("stop_app")
    a.ctl("join_cluster", b.name)
    assert (b.members("disk_nodes"), b.running()) == ("ab", "b"), "the members and the running nodes before the start"
    a.ctl("start_app")
    a.await_serving()
    cluster.await_running(a, b)


@pytest.mark.checklist("cluster", 4)
def test_joining_an_absent_node_fails(cluster):
    """Joining an absent node fails, and the node stays usable alone."""
    (a,) = cluster.standalone("a")
    a.declare(queue="kept", durable=True)
    a.ctl("stop_app")
    a.ctl("join_cluster", "--accept-loss", "absent@localhost", exit_code=69, output="absent@localhost")
    a.ctl("start_app")
    a.await_serving()
    a.channel().call("queue.declare", queue="kept", passive=True)


def test_join_can_be_repeated_after_a_crash(cluster):
    """A node that crashes during join_cluster, after it has left its former cluster, starts again and can join."""
    a, b, c = cluster.form("disc", "disc", "disc")
    (d,) = cluster.standalone("d")
    # The node d answers, but refuses a new member while its broker is stopped.
    d.ctl("stop_app")
    a.ctl("join_cluster", d.name, exit_code=69)
    assert b.members("disk_nodes") == "bc", "the members of the former cluster"
    a.kill()
    a.launch().await_operators()
    wait_for(lambda: "has left its cluster" in a.log(), what="the node reports the unfinished command")
    d.ctl("start_app")
    a.ctl("join_cluster", d.name)
    cluster.await_running(a, d)


@pytest.mark.checklist("cluster", 5)
def test_node_cannot_join_itself(cluster):
    """A node cannot join itself."""
    (a,) = cluster.standalone("a")
    a.ctl("stop_app")
    a.ctl("join_cluster", a.name, exit_code=70, output=f"cannot cluster node with itself: {a.name}")


@pytest.mark.checklist("cluster", 6)
def test_only_disc_node_cannot_leave(cluster):
    """The only disc node of a cluster can neither join another cluster nor be reset."""
    a, b = cluster.form("disc", "ram")
    c = cluster.node("c").start()
    b.ctl("stop_app")
    a.ctl("stop_app")
    a.ctl("join_cluster", c.name, exit_code=69, output="(clustering_only_disc_node)")
    a.ctl("reset", exit_code=69, output="(resetting_only_disc_node)")
    a.ctl("start_app")
    b.ctl("start_app")
    cluster.await_running(a, b)


@pytest.mark.checklist("cluster", 8)
def test_returning_node_learns_of_a_new_member(cluster):
    """A node that was down while another node joined learns of the new member."""
    a, c = cluster.standalone("ac")
    c.join(a)
    cluster.await_running(a, c)
    c.stop()
    cluster.await_running(a)
    await_definition_change(a)
    b = cluster.node("b").start().join(a)
    cluster.await_running(a, b)
    c.start()
    cluster.await_running(a, b, c)


@pytest.mark.checklist("cluster", 22)
def test_returning_node_learns_that_a_member_left(cluster):
    """A node that was down while another node left learns that it left."""
    a, b, c = cluster.form("disc", "disc", "disc")
    a.stop()
    cluster.await_running(b, c)
    c.ctl("stop_app")
    c.ctl("reset")
    c.ctl("start_app")
    c.await_serving()
    cluster.await_running(c)
    a.start()
    for node in cluster.await_running(a, b):
        assert node.members("disk_nodes") == "ab", f"the members that {node.name} lists"
    cluster.await_running(c)


@pytest.mark.checklist("cluster", 23)
def test_node_rejoins_after_force_reset(cluster):
    """A node that was reset by force can rejoin the cluster that still lists it, even with another node type."""
    a, b, c = cluster.form("disc", "disc", "disc")
    a.ctl("stop_app")
    a.ctl("force_reset")
    a.ctl("start_app")
    a.await_serving()
    cluster.await_running(a)
    a.ctl("join_cluster", "--ram", b.name)
    cluster.await_running(a, b, c)
    assert c.members("ram_nodes") == "a"


def configured(cluster, name, *lines):
    config = cluster.directory / f"{name}.conf"
    config.write_text("".join(f"{line}\n" for line in lines))
    return cluster.node(name, "--config", str(config))


@pytest.mark.checklist("cluster", 24)
def test_new_node_joins_its_seed_nodes(cluster):
    """A new node joins its configured seed nodes with its configured node type."""
    a = cluster.node("a").start()
    listed = "cluster_formation.classic_config.nodes.1 = a@localhost"
    b = configured(cluster, "b", listed, "cluster_formation.node_type = ram").start()
    c = configured(cluster, "c", listed, "cluster_formation.node_type = disc").start()
    d = configured(cluster, "d", listed).start()
    for node in cluster.await_running(a, b, c, d):
        assert node.members("disk_nodes") == "acd", f"the disc and ram nodes that {node.name} lists"
        assert node.members("ram_nodes") == "b", f"the disc and ram nodes that {node.name} lists"
    d.restart()  # seed nodes are for new nodes only
    cluster.await_running(a, b, c, d)


@pytest.mark.checklist("cluster", 24)
def test_seed_nodes_form_one_cluster(cluster):
    """Seed nodes that start together form one cluster."""
    listed = [f"cluster_formation.classic_config.nodes.{i + 1} = {name}@localhost" for i, name in enumerate("abc")]
    nodes = [configured(cluster, name, *listed).launch() for name in "abc"]
    for node in nodes:
        node.await_serving(within=25)
    cluster.await_running(*nodes)


@pytest.mark.checklist("cluster", 25)
def test_invalid_discovery_settings_prevent_the_start(cluster):
    """An unknown node type or an invalid list of seed nodes makes the start fail."""
    for line in ("cluster_formation.node_type = moon", "cluster_formation.classic_config.nodes.1 ="):
        node = configured(cluster, f"n{len(cluster.nodes)}", line).launch()
        assert node.process.wait(10) == 64, f"the exit code with {line}"


def test_join_with_durable_queues_needs_accept_loss(cluster):
    """A node with messages in durable queues joins another cluster only with --accept-loss."""
    a, b = cluster.standalone("ab")
    channel = confirming(a.channel())
    channel.call("queue.declare", queue="mine", durable=True)
    channel.publish_confirmed("mine", b"kept", delivery_mode=2)
    a.ctl("stop_app")
    a.ctl("join_cluster", b.name, exit_code=69, output="mine")
    a.ctl("start_app")
    a.await_serving()
    wait_for(lambda: a.channel().ready("mine") == 1, what="the message is ready")
    a.ctl("stop_app")
    a.ctl("join_cluster", "--accept-loss", b.name)
    a.ctl("start_app")
    a.await_serving()
    cluster.await_running(a, b)
    assert a.queues() == [], "the queues after joining"


def test_empty_queues_need_no_accept_loss(cluster):
    """A node whose durable queues are all empty joins, changes its type, resets and is forgotten without --accept-loss."""
    a, b = cluster.standalone("ab")
    a.ctl("declare_exchange", "later", "--type", "x-delayed-message", "--arguments", '{"x-delayed-type": "direct"}')
    for kind in "classic", "quorum", "stream":
        a.declare(queue=kind, durable=True, arguments={"x-queue-type": kind})
    a.ctl("join_cluster", b.name)
    for node, *command in (a, "change_cluster_node_type", "ram"), (a, "reset"), (a, "join_cluster", b.name):
        a.declare(queue="mine", durable=True)
        a.ctl("stop_app")
        node.ctl(*command)
        a.ctl("start_app")
    a.declare(queue="mine", durable=True)
    a.ctl("stop_app")
    b.ctl("forget_cluster_node", a.name)


def test_command_after_join_needs_no_pause(cluster):
    """change_cluster_node_type works immediately after join_cluster, and after itself."""
    a, b = cluster.standalone("ab")
    b.ctl("stop_app")
    b.ctl("join_cluster", a.name)
    for kind in "ram", "disc", "ram":
        b.ctl("change_cluster_node_type", kind)
    b.ctl("start_app")
    assert b.members("ram_nodes") == "b"


def test_wiped_node_joins_unless_it_held_an_only_replica(cluster):
    """A wiped node that held the only replica of a queue rejoins only with --accept-loss."""
    a, b, c = cluster.form("disc", "disc", "disc")
    c.declare(queue="only", durable=True)
    for options in ["--accept-loss"], []:
        c.kill()
        shutil.rmtree(c.directory / "data")
        c.options = []
        c.start()
        if options:
            c.ctl("join_cluster", a.name, exit_code=69, output="only replica of 'only'")
        c.ctl("join_cluster", *options, a.name)
        cluster.await_running(a, b, c)


def test_join_completes_a_name_without_a_host(cluster):
    """join_cluster completes a node name with the name of this host, as -n does."""
    (a,) = cluster.standalone("a")
    a.ctl("join_cluster", "rabbit1", exit_code=69, output=f"'rabbit1@{socket.gethostname().split('.')[0]}'")


def test_transient_definitions_reach_a_new_node(cluster):
    """A node that joins gets the transient queues and bindings that a single node has declared without its log."""
    a, b = cluster.standalone("ab")
    channel = a.channel()
    channel.bind(channel.queue(queue="before", exclusive=True), "amq.fanout")
    a.declare(queue="durable", durable=True)
    channel.bind(channel.queue(queue="after"), "amq.fanout")
    publisher = b.join(a).channel()
    publisher.call("confirm.select")
    publisher.publish_confirmed(body=b"x", exchange="amq.fanout")
    assert [channel.drain(queue) for queue in ("before", "after", "durable")] == [[b"x"], [b"x"], []], "the messages"
