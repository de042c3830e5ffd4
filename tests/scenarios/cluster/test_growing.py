"""A cluster grows, loses a node and shrinks, and the planner moves its queues (docs/guides/growing.md)."""

import json
import re

import pytest

from tests.support.clients import confirming
from tests.support.cluster import PROMPT_REPAIR
from tests.support.doctor import problems
from tests.support.mirrored import await_members, declared_quorum, drained, fill, members_of, numbered
from tests.support.mixed_load import MixedLoad, declare_mixed
from tests.support.waiting import wait_for

QUEUES = 200
MOVES_WITHIN = 180  # seconds


def joined(cluster, name, member, *options):
    return cluster.node(name, *options).start("--join", f"localhost:{member.cluster_port}")


def placement(node):
    return node.rows("placement_status")


def is_at_rest(node):
    status = placement(node)
    return status["rebalance"] != "running" and not status["decommissioning"]


def warnings(node):
    return {problem["rule"] for problem in problems(node) if problem["severity"] != "notice"}


def last_logged(cluster, pattern):
    """Returns the timestamp of the latest such line of any node, or ''."""
    lines = (line for node in cluster.nodes for line in node.log().splitlines() if re.search(pattern, line))
    return max(lines, default="").partition(" [")[0]


def check_even(node, count):
    shares = placement(node)["shares"]
    # A node that is not scheduled for 600 ms is marked down, and its mirrored queues return only with a rebalance.
    while last_logged(node.cluster, r"rabbit on node \S+ down") > last_logged(node.cluster, "rebalance is complete"):
        node.ctl("rebalance", "all", within=MOVES_WITHIN)
        shares = placement(node)["shares"]
    assert len(shares) == count, "the nodes"
    for column in ("copies", "owned"):
        values = [share[column] for share in shares]
        assert max(values) - min(values) <= 2, f"the shares differ: {shares}"


def unreplicated_queues_of(node, owner):
    """Returns the queues that have their only replica, or that of a partition, on `owner`."""
    found = set()
    for name, at in node.queues(columns=("name", "node")):
        if name.startswith("plain-partitions"):
            owners = [row["node"] for row in node.rows("list_partitions", name, "node")]
        else:
            owners = [at] if name.startswith("plain") else []
        if owner.name in owners:
            found.add(name)
    return found


def move(node, words, victims):
    """Runs a command that moves queues. Each victim is killed while moves are in progress, and started again."""
    if not victims:
        node.ctl(*words, within=MOVES_WITHIN)
        return
    node.ctl(*words, "--no-wait")
    for victim in victims:
        wait_for(lambda: placement(node)["moves"] or is_at_rest(node), 60, "a move is in progress")
        victim.kill()
        victim.launch()
        # A decommission can end before its node serves clients again.
        wait_for(lambda one=victim: one.serves() or "has been decommissioned" in one.log(), 60, "the victim is back")
    wait_for(lambda: is_at_rest(node), MOVES_WITHIN, f"{words[0]} has ended")


@pytest.mark.parametrize("kills", [False, True], ids=["planned", "with kills"])
def test_a_cluster_grows_loses_a_node_and_shrinks(cluster, kills):
    """Three nodes become six and then three, with five commands, while a client uses 200 queues of all types."""
    options = cluster.configured(PROMPT_REPAIR)
    a, b, c = cluster.form("disc", "disc", "disc", options=options)
    load = MixedLoad(b, declare_mixed([a, b, c], QUEUES))
    load.start()
    load.await_progress()

    d, e, f = (joined(cluster, name, b, *options) for name in "def")
    move(b, ["rebalance", "all"], [d, a] if kills else [])
    check_even(b, 6)
    load.await_progress()
    assert kills or not load.nacked, "the nacks while the cluster grew"

    load.lost_queues = unreplicated_queues_of(b, c)
    c.kill()
    cluster.await_running(a, b, d, e, f)
    b.ctl("forget_cluster_node", c.name, "--accept-loss")
    # The lost partitions without mirrors stay in the report. The backlogs that the load builds enter it after 30 s.
    wait_for(lambda: warnings(b) <= {"copies_lost", "queue_growing"}, 60, "the copies are back")
    load.await_progress()

    nacks = len(load.nacked)
    move(b, ["decommission", a.name], [e] if kills else [])
    move(b, ["decommission", d.name], [d] if kills else [])
    # The mirrors of a node that goes down are replaced at once, wherever there is room. They do not return by themselves.
    b.ctl("rebalance", "all", within=MOVES_WITHIN)
    load.await_progress()
    assert kills or len(load.nacked) == nacks, "the nacks while the cluster shrank"
    cluster.await_running(b, e, f)
    check_even(b, 3)
    load.check()


def test_a_member_that_stays_down_is_replaced(cluster):
    """Without any command, and its node has no replica when it returns."""
    options = cluster.configured(PROMPT_REPAIR, "cluster_replace_member_after = 1000")
    a, b, c = declared_quorum(cluster.form("disc", "disc", "disc", options=options))
    fill(a, numbered(10))
    d = joined(cluster, "d", a, *options)
    c.kill()
    await_members(a, "abd")
    wait_for(lambda: len(a.rows("list_members", "m")) == 3, what="the member on c is removed")
    c.start()
    assert members_of(b) == "abd"
    a.kill()
    assert drained(d) == numbered(10)


def test_queues_of_a_definitions_file_get_all_their_members(cluster):
    """The first node loads the file while it is alone."""
    queue = {"vhost": "/", "name": "m", "durable": True, "auto_delete": False, "arguments": {"x-queue-type": "quorum"}}
    file = cluster.directory / "definitions.json"
    file.write_text(json.dumps({"vhosts": [{"name": "/"}], "queues": [queue]}))
    a, _, _ = cluster.form("disc", "disc", "disc", options=cluster.configured(PROMPT_REPAIR, f"load_definitions = {file}"))
    await_members(a, "abc")


def test_a_new_zone_gets_its_replicas_without_a_command(cluster):
    """With cluster_auto_rebalance, a queue whose replicas are all in one zone moves one of them."""
    east, west = (cluster.configured(PROMPT_REPAIR, "cluster_auto_rebalance = true", f"zone = {zone}") for zone in ("east", "west"))
    a, _, _ = declared_quorum(cluster.form("disc", "disc", "disc", options=east))
    joined(cluster, "d", a, *west)
    wait_for(lambda: len(members := members_of(a)) == 3 and "d" in members, what="a member has moved to d")


def test_decommission_refuses_the_last_disc_node_and_moves_a_plain_queue(cluster):
    """A dry run changes nothing. The node that has left stays up, and can join again."""
    a, b = cluster.form("disc", "ram")
    b.declare(queue="m", durable=True)
    fill(b, numbered(10))
    b.ctl("decommission", a.name, exit_code=69, output="it is the last disc node")
    a.ctl("decommission", b.name, "--dry-run", output="This was a dry run. Planned moves: 1.")
    assert a.queues(columns=("node",)) == [b.name]
    b.ctl("decommission", b.name, output=f"Node {b.name} has left the cluster")
    cluster.await_running(a)
    wait_for(lambda: [problem["rule"] for problem in problems(b)] == ["node_decommissioned"], what="the advice of b")
    b.join(a)
    a.ctl("transfer_queue", "m", b.name, output=f"is now owned by node {b.name}")
    assert drained(a) == numbered(10)


def test_moves_that_cannot_end_are_refused(cluster):
    """No queue moves to a node with an alarm, or while one of two nodes is away."""
    a, b = cluster.form("disc", "disc")
    a.declare(queue="m", durable=True)
    b.ctl("set_vm_memory_high_watermark", "0")
    wait_for(lambda: placement(a)["shares"][1]["state"] == "alarm", what="a knows of the alarm")
    a.ctl("transfer_queue", "m", b.name, exit_code=69, output="has a memory or disk alarm")
    a.ctl("rebalance", "all", output=f"Node {b.name} receives no queues")
    b.kill()
    wait_for(lambda: a.ctl_code("declare_queue", "alone") == 0, what="a continues alone")
    a.ctl("decommission", b.name, exit_code=69, output="remove it with forget_cluster_node")


def test_a_plan_counts_the_bytes_of_delayed_messages(cluster):
    """The messages of a delayed exchange need space on their next node, like those of a queue."""
    a = cluster.node("a").start()
    channel = confirming(a.channel())
    channel.exchange("x-delayed-message", exchange="later", durable=True, arguments={"x-delayed-type": "fanout"})
    channel.publish("", bytes(2_000_000), exchange="later", headers={"x-delay": 3_600_000})
    channel.expect("basic.ack")
    b, c = joined(cluster, "b", a), joined(cluster, "c", a)
    d = joined(cluster, "d", a)
    cluster.await_running(a, b, c, d)

    def planned_bytes():
        return max((move["bytes"] for move in b.rows("decommission", "--dry-run", a.name)["moves"]), default=0)

    wait_for(lambda: planned_bytes() >= 2_000_000, what="a planned move has the size of the message")
