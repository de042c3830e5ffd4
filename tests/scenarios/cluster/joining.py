"""Joining and leaving a cluster by command and by configuration."""

from clients import await_definition_change, confirming
from nodes import same, wait_for


def row_01_join_and_leave(cluster):
    """nodes join and leave a cluster, and all nodes list the same members"""
    a, b, c = cluster.standalone("abc")
    a.join(c)
    b.join(c, "--ram")
    for node in cluster.await_running(a, b, c):
        same((node.members("disk_nodes"), node.members("ram_nodes")), ("ac", "b"), f"the disc and ram nodes that {node.name} lists")
    a.ctl("join_cluster", c.name, output="The node is already a member of this cluster")
    for node, others in ((a, (b, c)), (b, (c,))):
        node.ctl("stop_app")
        node.ctl("reset")
        node.ctl("start_app")
        node.await_serving()
        same((node.running(), node.members("disk_nodes")), (node.short, node.short), "the running nodes and the members after the reset")
        cluster.await_running(*others)
    same((c.members("disk_nodes"), c.members("ram_nodes")), ("c", ""), "the disc and ram nodes that c lists")


def row_02_join_without_stop_app(cluster):
    """join_cluster stops and restarts a running broker"""
    a, b = cluster.standalone("ab")
    a.ctl("join_cluster", b.name)
    a.await_serving()
    cluster.await_running(a, b)


def first_join_with_a_large_catalog(cluster):
    """the first node that joins gets the exclusive queues of the other one, whose snapshot takes several steps"""
    a, b = cluster.standalone("ab")
    channel = a.channel()
    for number in range(6000):
        channel.send("queue.declare", queue=f"q{number}", exclusive=True, nowait=True)
    channel.call("queue.declare", queue="last", exclusive=True)
    b.join(a)
    cluster.await_running(a, b)
    same(len(b.rows("list_bindings", "destination_name")), 6001, "the number of queues in the catalog of b")


def row_03_join_to_start_interval(cluster):
    """a node that has joined but not started is listed as a member, and not as running"""
    a, b = cluster.standalone("ab")
    a.ctl("stop_app")
    a.ctl("join_cluster", b.name)
    same((b.members("disk_nodes"), b.running()), ("ab", "b"), "the members and the running nodes before the start")
    a.ctl("start_app")
    a.await_serving()
    cluster.await_running(a, b)


def row_04_join_unknown_node(cluster):
    """joining an absent node fails, and the node stays usable alone"""
    (a,) = cluster.standalone("a")
    a.declare(queue="kept", durable=True)
    a.ctl("stop_app")
    a.ctl("join_cluster", "--accept-loss", "absent@localhost", exit_code=69, output="absent@localhost")
    a.ctl("start_app")
    a.await_serving()
    a.channel().call("queue.declare", queue="kept", passive=True)


def row_05_join_self(cluster):
    """a node cannot join itself"""
    (a,) = cluster.standalone("a")
    a.ctl("stop_app")
    a.ctl("join_cluster", a.name, exit_code=70, output=f"cannot cluster node with itself: {a.name}")


def row_06_only_disc_node_leaves(cluster):
    """the only disc node of a cluster can neither join another cluster nor be reset"""
    a, b = cluster.form("disc", "ram")
    c = cluster.node("c").start()
    b.ctl("stop_app")
    a.ctl("stop_app")
    a.ctl("join_cluster", c.name, exit_code=69, output="(clustering_only_disc_node)")
    a.ctl("reset", exit_code=69, output="(resetting_only_disc_node)")
    a.ctl("start_app")
    b.ctl("start_app")
    cluster.await_running(a, b)


def row_08_join_while_a_member_is_down(cluster):
    """a node that was down while another node joined learns of the new member"""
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


def row_22_change_cluster_while_a_node_is_offline(cluster):
    """a node that was down while another node left learns that it left"""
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
        same(node.members("disk_nodes"), "ab", f"the members that {node.name} lists")
    cluster.await_running(c)


def row_23_force_reset_then_rejoin(cluster):
    """a node that was reset by force can rejoin after its old peers forget it"""
    a, b, c = cluster.form("disc", "disc", "disc")
    a.ctl("stop_app")
    a.ctl("force_reset")
    a.ctl("start_app")
    a.await_serving()
    cluster.await_running(a)
    a.ctl("join_cluster", b.name, exit_code=69, output="inconsistent_cluster")
    b.ctl("forget_cluster_node", a.name)
    a.await_serving()
    a.join(b)
    cluster.await_running(a, b, c)


def configured(cluster, name, *lines):
    config = cluster.folder / f"{name}.conf"
    config.write_text("".join(f"{line}\n" for line in lines))
    return cluster.node(name, "--config", str(config))


def row_24_discovery_list(cluster):
    """a new node joins its configured seed nodes with its configured node type"""
    a = cluster.node("a").start()
    listed = "cluster_formation.classic_config.nodes.1 = a@localhost"
    b = configured(cluster, "b", listed, "cluster_formation.node_type = ram").start()
    c = configured(cluster, "c", listed, "cluster_formation.node_type = disc").start()
    d = configured(cluster, "d", listed).start()
    for node in cluster.await_running(a, b, c, d):
        same((node.members("disk_nodes"), node.members("ram_nodes")), ("acd", "b"), f"the disc and ram nodes that {node.name} lists")
    d.restart()  # seed nodes are for new nodes only
    cluster.await_running(a, b, c, d)


def row_24_discovery_list_of_all(cluster):
    """seed nodes that start together form one cluster"""
    listed = [f"cluster_formation.classic_config.nodes.{i + 1} = {name}@localhost" for i, name in enumerate("abc")]
    nodes = [configured(cluster, name, *listed).launch() for name in "abc"]
    for node in nodes:
        node.await_serving(within=25)
    cluster.await_running(*nodes)


def row_25_discovery_invalid_value(cluster):
    """an unknown node type or an invalid list of seed nodes makes the start fail"""
    for line in ("cluster_formation.node_type = moon", "cluster_formation.classic_config.nodes.1 ="):
        node = configured(cluster, f"n{len(cluster.nodes)}", line).launch()
        same(node.process.wait(10), 64, f"the exit code with {line}")


def section_2_5_join_needs_accept_loss(cluster):
    """a node with durable queues joins another cluster only with --accept-loss"""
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
    same(a.queues(), [], "the queues after joining")


def transient_definitions_reach_a_new_node(cluster):
    """a node that joins gets the transient queues and bindings that a single node has declared without its log"""
    a, b = cluster.standalone("ab")
    channel = a.channel()
    channel.bind(channel.queue(queue="before", exclusive=True), "amq.fanout")
    a.declare(queue="durable", durable=True)
    channel.bind(channel.queue(queue="after"), "amq.fanout")
    publisher = b.join(a).channel()
    publisher.call("confirm.select")
    publisher.publish_confirmed(body=b"x", exchange="amq.fanout")
    same([channel.drain(queue) for queue in ("before", "after", "durable")], [[b"x"], [b"x"], []], "the messages")
