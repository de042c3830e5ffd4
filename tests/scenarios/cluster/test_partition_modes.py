"""Partition handling modes other than auto, in network namespaces. Needs root and `ip`."""

import re
import time

import pytest

from tests.support.clients import PERSISTENT, Traffic, accepted, confirming
from tests.support.cluster import SHORT_WAIT
from tests.support.network import AUTOHEAL, IGNORE, PAUSE, cut, namespaced_nodes, three_nodes
from tests.support.waiting import WITHIN, wait_for

LISTED = "cluster_partition_handling = pause_if_all_down"
SHUTDOWN = re.compile("broker forced connection closure with reason 'shutdown'")


def is_paused(node):
    return '"is_paused":true' in node.ctl("status", "--formatter", "json").replace(" ", "")


def declare(node, queue):
    channel = node.channel()
    wait_for(
        lambda: accepted(channel, "queue.declare", queue=queue, durable=True),
        what=f"queue.declare at {node.short} succeeds",
    )
    channel.connection.close()


def await_healed(*nodes):
    """Waits until each node serves clients, lists all nodes as running and reports no partition."""
    for node in nodes:
        node.await_serving(30)
    nodes[0].cluster.await_running(*nodes)
    for node in nodes:
        wait_for(lambda node=node: not node.status()["partitions"], what=f"{node.short} reports no partition")


def check_minority_yields(cluster, mode):
    """The only disc node is cut off, and has more clients than the two ram nodes."""
    a, b, c = namespaced_nodes(cluster, "abc", mode, SHORT_WAIT, ram="bc")
    assert f"{mode} means auto" in a.log()
    a.declare(queue="q", durable=True, arguments={"x-queue-type": "quorum"})
    bodies = [b"%d" % number for number in range(20)]
    client = a.connect()
    with cut((a, b), (a, c)):
        wait_for(lambda: b.running() == "bc", what="b and c run without a")
        channel = confirming(b.channel())
        for body in bodies:
            channel.publish_confirmed("q", body, **PERSISTENT)
        client.channel().expect_refusal("queue.declare", 406, re.compile("no majority .*"), queue="of a", durable=True)
    await_healed(a, b, c)
    assert client.channel(2).drain("q") == bodies, "the messages"
    assert not any("forced recovery" in node.log() for node in (a, b, c))


@pytest.mark.checklist("cluster", 88)
def test_ignore_means_auto(cluster):
    """ignore means auto: a minority keeps its clients, changes no definitions, and rejoins by itself."""
    check_minority_yields(cluster, IGNORE)


@pytest.mark.checklist("cluster", 89)
def test_pause_minority_pauses_and_resumes(cluster):
    """pause_minority: a node in a minority closes its client connections, refuses new ones, logs this and resumes by
    itself."""
    a, b, c = three_nodes(cluster, PAUSE, SHORT_WAIT)
    declare(a, "q")
    declare(b, "q2")
    client, traffic = a.connect(), Traffic(b, "q2")
    with cut((a, b), (a, c)):
        client.expect_connection_error(320, SHUTDOWN)
        wait_for(lambda: not a.serves(), what="a refuses clients")
        assert is_paused(a)
        a.ctl("cluster_status")
        wait_for(lambda: b.running() == "bc", what="b and c run without a")
        declare(b, "meanwhile")
        assert not a.serves(), "whether a serves clients"
    await_healed(a, b, c)
    traffic.end(longest_gap=3.0)
    assert not is_paused(a)
    assert a.queues() == ["meanwhile", "q", "q2"], "the queues"
    for words in ("minority/secondary status detected", "minority/secondary status ended"):
        assert words in a.log(), words


def test_pause_minority_outlasts_a_short_cut(cluster):
    """pause_minority: a cut below cluster_publish_timeout closes no connection, and a declaration waits for its end."""
    a, b, c = three_nodes(cluster, PAUSE)
    channel = a.channel()
    with cut((a, b), (a, c)):
        wait_for(lambda: b.running() == "bc" and a.status()["partitions"], what="both sides notice the cut")
        channel.send("queue.declare", exclusive=True)
        channel.expect_silence()
    channel.expect("queue.declare-ok", within=WITHIN)


@pytest.mark.checklist("cluster", 89)
def test_pause_minority_pauses_both_of_two_nodes(cluster):
    """pause_minority: in a cluster of two nodes, both pause during a partition and resume afterwards."""
    a, b = namespaced_nodes(cluster, "ab", PAUSE, SHORT_WAIT)
    clients = [a.connect(), b.connect()]
    with cut((a, b)):
        for client in clients:
            client.expect_connection_error(320, SHUTDOWN)
        wait_for(lambda: is_paused(a) and is_paused(b), what="both pause")
    await_healed(a, b)


@pytest.mark.checklist("cluster", 90)
def test_pause_if_all_down_pauses_nodes_without_a_listed_one(cluster):
    """pause_if_all_down: nodes that reach no listed node pause; the listed node keeps its clients."""
    a, b, c = three_nodes(cluster, SHORT_WAIT, LISTED, LISTED.split(" ")[0] + ".pause_if_all_down.nodes.1 = {a}")
    declare(a, "q")
    traffic, client = Traffic(a, "q"), b.connect()
    with cut((a, b), (a, c)):
        client.expect_connection_error(320, SHUTDOWN)
        wait_for(lambda: is_paused(b) and is_paused(c), what="b and c pause")
        assert a.serves() and not is_paused(a)
        count = traffic.published
        wait_for(lambda: traffic.published > count + 50 or traffic.error, what="messages flow at a")
    await_healed(a, b, c)
    traffic.end(longest_gap=3.0)


@pytest.mark.checklist("cluster", 90)
def test_listed_nodes_on_both_sides_prevent_a_pause(cluster):
    """pause_if_all_down: no node pauses if each side has a listed node, and confirmed messages are kept."""
    key = LISTED.split(" ")[0] + ".pause_if_all_down.nodes"
    a, b, c = three_nodes(cluster, SHORT_WAIT, LISTED, key + ".1 = {a}", key + ".2 = {b}")
    declare(a, "q")
    traffic, client = Traffic(a, "q"), c.connect()
    with cut((a, b), (a, c)):
        wait_for(lambda: b.running() == "bc", what="b and c run without a")
        declare(b, "meanwhile")
        time.sleep(1.5)  # no node may pause in this time
        assert not any(is_paused(node) for node in (a, b, c))
        client.channel()
    await_healed(a, b, c)
    traffic.end(longest_gap=3.0)
    assert a.queues() == ["meanwhile", "q"], "the queues"


@pytest.mark.checklist("cluster", 90)
def test_listed_nodes_rejoin_whatever_recover_says(cluster):
    """pause_if_all_down: whatever recover says, two partitioned listed nodes both continue, and one rejoins the
    other by itself."""
    key = LISTED.split(" ")[0] + ".pause_if_all_down"
    a, b = namespaced_nodes(
        cluster, "ab", SHORT_WAIT, LISTED, key + ".nodes.1 = {a}", key + ".nodes.2 = {b}", key + ".recover = ignore"
    )
    with cut((a, b)):
        wait_for(lambda: a.running() == "a" and b.running() == "b", what="both nodes run alone")
        declare(a, "of a")
        declare(b, "of b")
    await_healed(a, b)
    assert a.queues() == ["of a"], "the queues"
    assert b.queues() == ["of a"], "the queues"


@pytest.mark.checklist("cluster", 91)
def test_autoheal_means_auto(cluster):
    """autoheal means auto: the majority wins, even against the side with the only disc node and more clients."""
    check_minority_yields(cluster, AUTOHEAL)


@pytest.mark.checklist("cluster", 94)
def test_pause_minority_pauses_both_ends_of_a_partial_partition(cluster):
    """pause_minority: in a partial partition, the two nodes without contact pause until it ends; the third node
    continues."""
    a, b, c = three_nodes(cluster, PAUSE, SHORT_WAIT)
    clients = [a.connect(), b.connect()]
    with cut((a, b)):
        for client in clients:
            client.expect_connection_error(320, SHUTDOWN)
        wait_for(lambda: is_paused(a) and is_paused(b), what="a and b pause")
        declare(c, "meanwhile")
        assert c.running() == "c", "the running nodes"
    await_healed(a, b, c)
    assert a.queues() == ["meanwhile"], "the queues"


def check_quick_restart(cluster, mode):
    a, b, c = three_nodes(cluster, mode)
    declare(a, "q")
    traffic, client = Traffic(c, "q"), a.connect()
    b.kill()
    b.start()
    await_healed(a, b, c)
    traffic.end()
    client.channel()
    for node in (a, b, c):
        assert "partition" not in node.log().replace("cluster_partition", ""), node.log()
        assert not is_paused(node)


@pytest.mark.checklist("cluster", 95)
def test_quick_restart_disturbs_no_client_with_ignore(cluster):
    """ignore: a node that is killed and restarted at once disturbs no client of another node and causes no partition
    report."""
    check_quick_restart(cluster, IGNORE)


@pytest.mark.checklist("cluster", 95)
def test_quick_restart_pauses_no_node(cluster):
    """pause_minority: a node that is killed and restarted at once disturbs no client of another node, and no node
    pauses."""
    check_quick_restart(cluster, PAUSE)
