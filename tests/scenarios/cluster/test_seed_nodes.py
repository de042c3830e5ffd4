"""Seed nodes that form a cluster or wait for each other, and nodes that lost their majority or their disk."""

import json
import re
import shutil
import signal
import subprocess

import pytest

from tests.support.clients import await_definition_change, confirming
from tests.support.doctor import find
from tests.support.paths import BUILD
from tests.support.ports import free_port
from tests.support.waiting import wait_for

WAITING = "This node is waiting for: "


def seed_nodes(cluster, names):
    """Returns nodes whose configuration lists all of them as seed nodes."""
    nodes = [cluster.node(name) for name in names]
    lines = [
        f"cluster_formation.classic_config.nodes.{i} = {n.name}:{n.cluster_port}\n" for i, n in enumerate(nodes, 1)
    ]
    config = cluster.directory / "listed.conf"
    config.write_text("".join(lines))
    for node in nodes:
        node.options += ["--config", str(config)]
    return nodes


def test_first_seed_node_starts_alone(cluster):
    """The first seed node becomes ready alone; the other ones wait while it is away, and never form a second
    cluster."""
    c, b, a = seed_nodes(cluster, "cba")
    c.start().ctl("check_ready_for_clients")
    declare_with_message(c, "q")
    c.stop()
    for node in (a, b):
        node.launch().await_operators()
    wait_for(
        lambda: all(f"waiting for {c.name}, which bootstraps" in node.log() for node in (a, b)),
        what="both name the first node",
    )
    c.start()
    cluster.await_running(a, b, c)
    assert a.channel().drain("q") == [b"kept"], "the messages"
    c.ctl("drain")
    c.ctl("check_ready_for_clients", exit_code=69)


def test_first_seed_node_without_its_disk_rejoins(cluster):
    """A first seed node that lost its disk and started alone abandons its unused cluster when the old one answers."""
    a, b, c = seed_nodes(cluster, "abc")
    for node in (a, b, c):
        node.launch()
    cluster.await_running(a, b, c)
    declare_with_message(b, "q")
    for node in (b, c):
        node.freeze()
    kill_and_remove_data(a).start()
    assert a.running() == "a", "the running nodes"
    for node in (b, c):
        node.process.send_signal(signal.SIGCONT)
    wait_for(lambda: a.running() == "abc", 30, "the first node rejoins")
    assert a.await_serving().channel().drain("q") == [b"kept"], "the messages"


def test_one_of_three_seed_nodes_waits(cluster):
    """A node that cannot form a cluster reports the missing nodes to warrenctl, and force_boot starts it alone."""
    b, a, c = seed_nodes(cluster, "bac")
    a.launch().await_operators()
    wait_for(lambda: b.name in a.ctl("cluster_status"), what="cluster_status names the missing nodes")
    assert sorted(a.status()["missing_nodes"]) == [a.name, b.name, c.name], "the missing nodes"
    assert WAITING in a.ctl("cluster_status"), a.ctl("cluster_status")
    assert b.name in a.rows("status")["waits_for"], a.rows("status")
    a.ctl("check_running", exit_code=69, output=f"It is waiting for {b.name}")
    a.ctl("check_majority", exit_code=69)
    a.ctl("is_running", output="not running")
    a.ctl("await_startup", "-t", 1, exit_code=75, output=f"is waiting for {b.name}")
    a.ctl("list_queues", exit_code=64, output="is starting and is waiting for")
    a.ctl("stop_app")
    a.ctl("reset", exit_code=75, output="is still starting: it is waiting for")
    wait_for(lambda: f"'warrenctl -n {a.name} force_boot'" in a.log(), what="the log names the command")
    a.ctl("force_boot")
    a.await_serving()
    b.start()
    cluster.await_running(a, b)


def test_waiting_node_stops(cluster):
    """A node that waits for other nodes stops at the first signal and removes its socket."""
    b, a, _ = seed_nodes(cluster, "bac")
    a.launch().await_operators()
    wait_for(lambda: b.name in a.ctl("cluster_status"), what="cluster_status names the missing nodes")
    a.stop()
    # The record of its data directory stays, for commands on the stopped node.
    assert [path.suffix for path in (cluster.directory / "run").iterdir()] == [".data"], "the files in the run directory"


def test_seed_node_with_another_secret_is_left_out(cluster):
    """A seed node with another secret is left out of the cluster and reports the reason."""
    a, b, c = seed_nodes(cluster, "abc")
    secret = cluster.directory / "other secret"
    secret.write_text("another one")
    secret.chmod(0o600)
    c.options += ["--cluster-secret-file", str(secret)]
    for node in (a, b, c):
        node.launch()
    a.await_serving()
    cluster.await_running(a, b)
    wait_for(lambda: "the cluster secrets differ" in c.ctl("cluster_status"), what="cluster_status gives the reason")
    assert not c.serves()


def test_node_with_data_does_not_join_its_seed(cluster):
    """A node with its own cluster logs at every start that it is not in the cluster of its seed node."""
    a, b = cluster.standalone("ab")
    b.stop()
    for _ in range(2):
        (b.directory / "log").write_text("")
        b.launch("--join", f"{a.name}:{a.cluster_port}")
        wait_for(lambda: f"not in the cluster of seed node {a.name}" in b.log(), what="the log reports it")
        b.stop()


def test_doctor_reports_only_seeds_that_are_in_another_cluster(cluster):
    """doctor ignores another node at the port of a seed node, and reports a seed node until it has joined."""
    a, b, x = cluster.standalone("abx")
    config = cluster.directory / "listed.conf"
    config.write_text(
        f"cluster_formation.classic_config.nodes.1 = absent@localhost:{x.cluster_port}\n"
        f"cluster_formation.classic_config.nodes.2 = {b.name}:{b.cluster_port}\n"
    )
    a.stop()
    a.start("--config", str(config))
    wait_for(lambda: f"address belongs to node {x.name}" in a.log(), what="the log names the other node")
    (problem,) = wait_for(lambda: find(a, "seed_in_other_cluster"), what="doctor reports the seed")
    assert b.name in problem["text"], problem
    cluster.await_running(a, b.join(a))
    assert find(a, "seed_in_other_cluster") == []


def test_checks_fail_without_a_majority(cluster):
    """A node without a majority fails its checks, names the missing nodes, and continues after force_boot."""
    a, b, c = cluster.form("disc", "disc", "disc")
    for node in (a, c):
        node.declare(queue=f"of {node.short}", durable=True)
    a.kill()
    b.kill()
    missing = f"1 of its 3 nodes can be reached; missing: {a.name}, {b.name}"
    wait_for(lambda: f"no majority: {missing}" in c.log(), what="the log reports it")
    assert f"'warrenctl -n {c.name} force_boot'" in c.log(), c.log()
    c.ctl("check_running", exit_code=69, output=missing)
    c.ctl("check_majority", exit_code=69, output=missing)
    assert (c.running(), sorted(c.status()["missing_nodes"])) == ("c", [a.name, b.name])
    assert c.queues(columns=("name", "state")) == [("of a", "unreachable"), ("of c", "running")], "the queues"
    c.ctl("force_boot")
    await_definition_change(c)
    c.ctl("check_running")
    c.ctl("check_majority", output="can reach a majority")


def declare_with_message(node, queue):
    channel = confirming(node.channel())
    channel.call("queue.declare", queue=queue, durable=True)
    channel.publish_confirmed(queue, b"kept", delivery_mode=2)
    channel.connection.close()


def kill_and_remove_data(node):
    node.kill()
    (node.directory / "data").rename(node.directory / "lost data")
    return node


def with_mirrored_queue(cluster):
    a, b, c = nodes = seed_nodes(cluster, "abc")
    for node in [node.launch() for node in nodes]:
        node.await_serving()
    cluster.await_running(a, b, c)
    a.ctl("set_policy", "ha", "^ha", '{"ha-mode":"all","ha-sync-mode":"automatic"}')
    declare_with_message(b, "ha")
    return nodes


def await_wait_for_data(node, queue):
    node.await_operators()
    text = f"had the only replica of '{queue}' in vhost '/'"
    wait_for(lambda: text in node.rows("status")["waits_for"], what=f"{node.name} waits for its data")


def test_node_that_lost_only_replicas_of_replicated_queues_rejoins(cluster):
    """A node with an empty disk rejoins its cluster by itself if other nodes have all its queues."""
    a, b, c = with_mirrored_queue(cluster)
    kill_and_remove_data(b).start()
    cluster.await_running(a, b, c)
    wait_for(lambda: ("ha", 1) in b.queues(columns=("name", "messages")), what="the mirrored queue has its message")


def test_node_that_starts_without_its_volume_waits_for_it(cluster):
    """A node with an empty data directory does not replace a member that holds a queue's only replica, so that the
    member can return."""
    a, b, c = with_mirrored_queue(cluster)
    declare_with_message(b, "only on b")
    await_wait_for_data(kill_and_remove_data(b).launch(), "only on b")
    b.stop()
    shutil.rmtree(b.directory / "data")
    (b.directory / "lost data").rename(b.directory / "data")
    cluster.await_running(a, b.start(), c)
    assert a.channel().drain("only on b") == [b"kept"], "the messages"


def test_node_that_lost_its_disk_rejoins(cluster):
    """After force_boot a node with an empty disk rejoins; queues that only it held stay defined until they are
    deleted."""
    a, b, c = with_mirrored_queue(cluster)
    declare_with_message(b, "only on b")
    await_wait_for_data(kill_and_remove_data(b).launch(), "only on b")
    b.ctl("force_boot")
    cluster.await_running(a, b.await_serving(), c)
    assert "'only on b' in vhost '/'" in b.log(), b.log()
    wait_for(lambda: ("ha", 1) in b.queues(columns=("name", "messages")), what="the mirrored queue has its message")
    lost = "the owner of durable queue 'only on b' in vhost '/' has lost its data; "
    lost += "delete the queue with 'warrenctl delete_queue'"
    b.channel().expect_refusal("queue.declare", 404, lost, queue="only on b", durable=True)
    b.ctl("delete_queue", "only on b")
    assert b.channel().call("queue.declare", queue="only on b", durable=True).message_count == 0


@pytest.mark.parametrize("is_used", [False, True], ids=["untouched", "used"])
def test_founder_with_imported_definitions_gives_way_only_while_untouched(cluster, is_used):
    """The first seed loses its disk and founds a second cluster from its definitions file; it rejoins unless it was used."""
    a, b, c = nodes = seed_nodes(cluster, "abc")
    definitions = {
        "vhosts": [{"name": "/"}],
        "users": [{"name": "guest", "password": "guest", "tags": "administrator"}],
        "permissions": [{"user": "guest", "vhost": "/", "configure": ".*", "write": ".*", "read": ".*"}],
        "queues": [{"name": "imported", "vhost": "/", "durable": True, "auto_delete": False, "arguments": {}}],
    }
    cluster.await_running(*[node.await_serving() for node in [node.launch() for node in nodes]])
    (cluster.directory / "definitions.json").write_text(json.dumps(definitions))
    with open(cluster.directory / "listed.conf", "a") as config:
        print(f"load_definitions = {cluster.directory}/definitions.json", file=config)
    kill_and_remove_data(a)
    for node in (b, c):
        node.freeze()
    a.launch()
    wait_for(lambda: a.log().count("Server startup complete") == 2, what="the second cluster serves")
    if is_used:
        declare_with_message(a, "imported")
    for node in (b, c):
        node.thaw()
    if is_used:
        wait_for(lambda: "is not in the cluster of seed node" in a.log(), what="the node reports the other cluster")
        assert a.channel().drain("imported") == [b"kept"], "the messages"
    else:
        cluster.await_running(a, b, c)


def test_founder_with_configuration_values_does_not_give_way(cluster):
    """The first seed loses its disk and founds a second cluster; it keeps the values that its registry has accepted."""
    a, b, c = nodes = seed_nodes(cluster, "abc")
    cluster.await_running(*[node.await_serving() for node in [node.launch() for node in nodes]])
    with open(cluster.directory / "listed.conf", "a") as config:
        print(f"registry.tcp.port = {free_port(1000)}", file=config)
    kill_and_remove_data(a)
    for node in (b, c):
        node.freeze()
    a.start().ctl("set_config", "app", "kept")
    for node in (b, c):
        node.thaw()
    wait_for(lambda: "is not in the cluster of seed node" in a.log(), what="the node reports the other cluster")
    a.ctl("get_config", "app", output="kept")


def test_join_reaches_only_the_named_node(cluster):
    """join_cluster joins the named node, or fails and changes nothing."""
    a, b = cluster.standalone("ab")
    b.ctl("stop_app")
    b.ctl(
        "join_cluster",
        f"nosuch@localhost:{a.cluster_port}",
        exit_code=69,
        output=f"its address belongs to node {a.name}",
    )
    b.ctl(
        "join_cluster", "a@no.such.host", exit_code=69, output="unable to perform an operation on node 'a@no.such.host'"
    )
    b.ctl("start_app")
    b.await_serving()
    cluster.await_running(b)


def test_node_has_a_default_name(cluster):
    """A node without a configured name is called warren@hostname, and warrenctl finds it without -n."""
    host = subprocess.run(["hostname"], capture_output=True, text=True, check=True).stdout.strip()
    node = cluster.node("unnamed")
    node.name = f"warren@{host}"
    node.named = False
    node.start()
    done = subprocess.run(
        [str(BUILD / "warrenctl"), "ping"], env=node.environment, capture_output=True, text=True, check=False
    )
    assert f"warren@{host}" in done.stdout and done.returncode == 0, done
    assert node.status()["running_nodes"] == [node.name], "the node's name"


def test_automatic_ports_are_listed(default_ports, cluster):
    """A node with automatic ports lists the ports at which it listens."""
    nodes = [cluster.node(name) for name in "ab"]
    for node in nodes:
        node.ports = ["--port", "auto"]
        node.launch("--cluster-name", "demo")
    for node in nodes:
        match = wait_for(
            lambda node=node: re.search(r"listens for AMQP on port (\d+)", node.log()),
            what="the log names the AMQP port",
        )
        wait_for(lambda node=node, match=match: f"port: {match.group(1)}, protocol: amqp" in node.ctl("listeners"))
        node.ctl("check_port_listener", match.group(1))
        assert [one["port"] for one in node.rows("status")["listeners"] if one["protocol"] == "amqp"] == [
            int(match.group(1))
        ]
