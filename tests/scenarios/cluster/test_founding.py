"""Definitions need a running disc node; nodes find each other by cluster name."""

import re
import time

from tests.support.clients import Traffic, accepted, expect_406_at_once
from tests.support.cluster import NO_DISC
from tests.support.speed import check_speed
from tests.support.waiting import wait_for

FORMED_WITHIN = 1.5  # seconds


def test_definitions_need_a_disc_node(cluster):
    """Without a running disc node, changes of definitions fail at once, and messages still flow."""
    first, second, ram = cluster.form("disc", "disc", "ram")
    channel = ram.channel()
    channel.call("queue.declare", queue="q", durable=True)
    channel.call("exchange.declare", exchange="x", type="direct", durable=True)
    traffic = Traffic(ram, "q")

    second.kill()
    wait_for(lambda: ram.running() == "ac", what="the second disc node is marked down")
    channel.call("queue.declare", queue="with one disc node", durable=True)

    first.kill()
    # A change that was proposed before the disc node was unreachable may still be committed later.
    perhaps = {"queue": "perhaps", "durable": True}
    wait_for(lambda: not accepted(channel, "queue.declare", **perhaps), what="definitions are refused")
    expect_no_definition_change(channel)
    expect_no_operator_change(ram, first)
    channel.call("queue.declare", queue="q", durable=True)  # redeclaring an existing queue changes no definition
    channel.call("queue.declare", queue="q", passive=True)
    ram.connect().close()

    second.start()
    wait_for(
        lambda: accepted(channel, "queue.declare", queue="again", durable=True), what="definitions can be changed again"
    )
    ram.ctl("add_user", "somebody", "secret")
    for queue in ("q", "with one disc node", "again"):
        channel.call("queue.declare", queue=queue, passive=True)
    first.start()
    traffic.end(longest_gap=1.0)
    for node in cluster.await_running(first, second, ram):
        assert set(node.queues()) - {"perhaps"} == {"again", "q", "with one disc node"}, (
            f"the queues that {node.name} lists"
        )


def expect_no_definition_change(channel):
    for method, arguments in (
        ("queue.declare", {"queue": "none", "durable": True}),
        ("queue.declare", {"queue": "", "exclusive": True}),
        ("exchange.declare", {"exchange": "none", "type": "fanout"}),
        ("queue.bind", {"queue": "q", "exchange": "x", "routing_key": "key"}),
        ("queue.delete", {"queue": "q"}),
        ("exchange.delete", {"exchange": "x"}),
    ):
        expect_406_at_once(channel, NO_DISC, method, **arguments)


def expect_no_operator_change(node, killed):
    for words in (
        ("add_user", "somebody", "secret"),
        ("delete_user", "guest"),
        ("set_permissions", "-p", "/", "guest", "a", "b", "c"),
        ("add_vhost", "v"),
        ("set_cluster_name", "other"),
    ):
        began = time.monotonic()
        node.ctl(*words, exit_code=69, output=NO_DISC)
        took = time.monotonic() - began
        check_speed(f"refusing {words}", took, 1.5)
    # Without a disc node the controller cannot mark the killed node as down, and only nodes that are down can be
    # forgotten.
    node.ctl("forget_cluster_node", "--accept-loss", killed.name, exit_code=69)


def test_joining_needs_a_disc_node(cluster):
    """Without a running disc node, a new node cannot join, and its log gives the reason."""
    disc, ram, other = cluster.form("disc", "ram", "ram")
    disc.kill()
    wait_for(lambda: ram.running() == "bc", what="the disc node is marked down")
    lone = cluster.node("z").launch("--join", f"localhost:{ram.cluster_port}")
    assert lone.process.wait(20) == 69, "the exit code of the new node"
    assert NO_DISC in lone.log(), lone.log()
    disc.start()
    lone.start("--join", f"localhost:{ram.cluster_port}")
    cluster.await_running(disc, ram, other, lone)


def named(cluster, name, *options):
    node = cluster.node(name, *options)
    node.ports = ["--port", "auto"]
    return node.launch("--cluster-name", "demo")


def await_port(node):
    """Waits until the node logs its AMQP port. Returns the node."""
    match = wait_for(
        lambda: re.search(r"listens for AMQP on port (\d+)", node.log()), what=f"{node.name} logs its AMQP port"
    )
    node.port = int(match.group(1))
    return node


def test_nodes_with_one_cluster_name_form_a_cluster(default_ports, cluster):
    """Three nodes with one cluster name and automatic ports form a cluster within 1.5 seconds."""
    began = time.monotonic()
    nodes = [named(cluster, name) for name in ("n1", "n2", "n3")]
    for node in nodes:
        await_port(node)
    cluster.await_running(*nodes)
    took = time.monotonic() - began
    for node in nodes:
        assert node.status()["cluster_name"] == "demo", "the cluster name"
    late = await_port(named(cluster, "n4"))
    cluster.await_running(*nodes, late)
    late.channel().call("queue.declare", queue="q", durable=True)
    assert nodes[0].queues(columns=("name", "node")) == [("q", "n4@localhost")], "the queues"
    check_speed("forming the cluster", took, FORMED_WITHIN)


def test_founder_is_a_disc_node(default_ports, cluster):
    """The node that founds a cluster is a disc node, whatever its configured type; later nodes get their configured
    type."""
    first = await_port(named(cluster, "n1", "--node-type", "ram"))
    assert (first.members("disk_nodes"), first.members("ram_nodes")) == ("n1", ""), "the disc and ram nodes"
    second = await_port(named(cluster, "n2", "--node-type", "ram"))
    cluster.await_running(first, second)
    assert (first.members("disk_nodes"), first.members("ram_nodes")) == ("n1", "n2"), "the disc and ram nodes"


def test_nodes_with_one_cluster_name_rejoin(default_ports, cluster):
    """Nodes that found each other by cluster name rejoin the same cluster after a restart."""
    nodes = [named(cluster, name) for name in ("n1", "n2", "n3")]
    for node in nodes:
        await_port(node)
    cluster.await_running(*nodes)
    for node in nodes:
        node.stop()
        (node.directory / "log").write_text("")
    for node in nodes:
        node.launch("--cluster-name", "demo")
    for node in nodes:
        await_port(node)
    cluster.await_running(*nodes)
