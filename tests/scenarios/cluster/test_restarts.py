"""The order in which nodes may be stopped and restarted."""

import subprocess
import time

import pytest

from tests.support.clients import await_definition_change, confirming
from tests.support.paths import BUILD
from tests.support.waiting import WITHIN, wait_for


def expect_waiting(node, seconds=1.2):
    """Checks for this time that the process runs and accepts no clients."""
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        assert node.alive(), f"{node.name} exited: {node.log()[-400:]}"
        assert not node.serves(), f"{node.name} serves clients"
        time.sleep(0.1)


@pytest.mark.checklist("cluster", 7)
def test_ram_node_waits_for_a_disc_node(cluster):
    """A ram node waits at its start until a disc node that it knows runs."""
    a, b = cluster.form("disc", "ram")
    b.declare(queue="q", durable=True)
    a.stop()
    b.stop()
    b.launch()
    expect_waiting(b)
    a.start()
    b.await_serving()
    cluster.await_running(a, b)
    assert a.queues() == ["q"], "the queues"


@pytest.mark.checklist("cluster", 9)
def test_members_survive_stop_app_of_each_node(cluster):
    """The cluster keeps its members when the broker of each node is stopped and started."""
    members = cluster.form("disc", "disc", "ram")
    for node in members:
        node.ctl("stop_app")
        assert not node.serves()
        others = [other for other in members if other is not node]
        cluster.await_running(*others)
        assert node.running() == "".join(other.short for other in others)
        node.ctl("start_app")
        node.await_serving()
        cluster.await_running(*members)


@pytest.mark.checklist("cluster", 10)
def test_cluster_survives_a_restart_of_each_node(cluster):
    """The cluster keeps its members, definitions and messages when each node is restarted."""
    members = cluster.form("disc", "disc", "ram")
    for node in members:
        channel = confirming(node.channel())
        channel.call("queue.declare", queue=node.short, durable=True)
        channel.publish_confirmed(node.short, b"kept", delivery_mode=2)
        channel.connection.close()
    for node in members:
        node.stop()
        assert "marked down while running" not in node.log().rpartition("stopping: ")[2], (
            "an orderly stop logs a warning"
        )
        node.start()
        cluster.await_running(*members)
    for node in members:
        wait_for(lambda node=node: node.queues(columns=("name", "messages")) == [("a", 1), ("b", 1), ("c", 1)])


@pytest.mark.checklist("cluster", 18)
def test_force_boot_is_refused_while_running(cluster):
    """force_boot is refused while the broker runs."""
    (a,) = cluster.standalone("a")
    a.ctl("force_boot", exit_code=64, output="app to be stopped")


def test_force_boot_keeps_the_messages_of_a_queue_whose_move_it_has_missed(cluster):
    """The former owner has erased its replica, so the new owner sends all messages back."""
    a, b, c = cluster.form("disc", "disc", "disc")
    a.declare(queue="q", durable=True)
    confirming(a.channel()).publish_confirmed("q", b"kept", delivery_mode=2)
    b.stop()
    a.ctl("transfer_queue", "q", c.name)
    wait_for(lambda: not a.rows("list_queues", "slave_pids")[0]["slave_pids"], what="the move is complete")
    for node in a, c:
        node.kill()
    b.launch().await_operators().ctl("force_boot")
    cluster.await_running(b.await_serving(), a.start(), c.start())
    wait_for(lambda: b"kept" in a.channel().drain("q"), what="the message is back")


def test_force_boot_is_refused_while_the_cluster_serves(cluster):
    """A node cannot know all that the majority has just committed, so it must not overrule it."""
    _, b, _ = cluster.form("disc", "disc", "disc")
    b.ctl("stop_app")
    b.ctl("force_boot", exit_code=69, output="is serving clients with a majority")
    b.ctl("start_app")


@pytest.mark.checklist("cluster", 19)
def test_first_to_stop_needs_force_boot(cluster):
    """The node that stopped first starts alone only after force_boot; later both nodes have the same definitions."""
    a, b = cluster.form("disc", "disc")
    a.stop()
    cluster.await_running(b)
    await_definition_change(b)
    b.declare(queue="unknown to a", durable=True)
    b.stop()
    a.launch()
    expect_waiting(a)
    a.ctl("force_boot")
    a.await_serving()
    cluster.await_running(a)
    await_definition_change(a)
    a.declare(queue="of a", durable=True)
    b.start()
    cluster.await_running(a, b)
    wait_for(lambda: a.queues() == b.queues(), what="both nodes list the same queues")


@pytest.mark.checklist("cluster", 19)
def test_last_to_stop_starts_alone(cluster):
    """A node that continued alone can restart alone."""
    a, b = cluster.form("disc", "disc")
    a.stop()
    cluster.await_running(b)
    await_definition_change(b)
    b.declare(queue="q", durable=True)
    b.restart()
    cluster.await_running(b)
    a.start()
    cluster.await_running(a, b)
    assert a.queues() == ["q"], "the queues of the node that rejoined"


@pytest.mark.checklist("cluster", 26)
def test_nodes_start_in_reverse_order(cluster):
    """The last node to stop works alone, and starts alone; then each of the others starts before the next one."""
    a, b, c = cluster.form("disc", "disc", "disc")
    a.stop()
    b.stop()
    c.declare(queue="declared alone", durable=True)
    c.restart().ctl("check_running")
    c.declare(queue="after the restart", durable=True)
    a.start()
    b.start()
    for node in cluster.await_running(a, b, c):
        assert node.queues() == ["after the restart", "declared alone"], f"the queues that {node.name} lists"
        assert "forced recovery" not in node.log(), node.log()
    c.kill()
    await_definition_change(a)


@pytest.mark.checklist("cluster", 27)
def test_earlier_nodes_wait_for_the_last_to_stop(cluster):
    """Nodes that stopped earlier wait for the last one to stop, and name it."""
    a, b, c = cluster.form("disc", "disc", "disc")
    a.stop()
    cluster.await_running(b, c)
    c.declare(queue="unknown to a", durable=True)
    b.stop()
    c.stop()
    a.launch()
    b.launch()
    for node in (a, b):
        node.await_operators()
        wait_for(
            lambda node=node: f"{c.name} must start first" in node.rows("status")["waits_for"],
            what=f"{node.name} names c",
        )
    expect_waiting(a, 0.5)
    c.start()
    for node in cluster.await_running(a, b, c):
        wait_for(lambda node=node: node.queues() == ["unknown to a"], what=f"{node.name} lists the queue")


def test_nodes_that_stop_at_once_need_no_forced_recovery(cluster):
    """After a signal to all nodes at once, they start again without a forced recovery."""
    members = cluster.form("disc", "ram", "disc")
    members[1].declare(queue="q", durable=True)
    for node in members:
        node.process.terminate()
    for node in members:
        assert node.process.wait(WITHIN) == 0, f"the exit code of {node.name}"
    for node in members:
        node.launch()
    for node in cluster.await_running(*members):
        assert node.queues() == ["q"], f"the queues that {node.name} lists"
        assert "forced recovery" not in node.log(), node.log()


def test_failovers_after_the_disc_node_stops_survive(cluster):
    """Failovers after the stop of the only disc node survive the restart of all nodes, and so do their messages."""
    a, b, c = cluster.form("disc", "ram", "ram")
    a.ctl("set_policy", "ha", "^q$", '{"ha-mode":"all"}')
    a.declare(queue="q", durable=True)
    bodies = []
    for stopping, publisher in ((None, a), (a, b), (b, c)):
        if stopping:
            stopping.stop()
        bodies.append(publisher.short.encode())
        confirming(publisher.channel()).publish_confirmed("q", bodies[-1], delivery_mode=2)
    c.stop()
    for node in (a, b, c):
        node.launch()
    cluster.await_running(a, b, c)
    assert a.await_serving().channel().drain("q") == bodies, "the messages"
    assert "forced recovery" not in a.log(), a.log()


@pytest.mark.checklist("cluster", 28)
def test_other_nodes_rejoin_after_force_boot(cluster):
    """After force_boot of the node that stopped first, the other nodes rejoin it."""
    a, b, c = cluster.form("disc", "disc", "disc")
    c.declare(queue="q", durable=True)
    for node in (a, b, c):
        node.stop()
    a.launch()
    expect_waiting(a)
    a.ctl("force_boot")
    a.await_serving()
    b.start()
    c.start()
    cluster.await_running(a, b, c)
    assert a.queues() == ["q"], "the queues"


def test_force_boot_is_refused_beside_a_node_that_knows_more(cluster):
    """force_boot names a running node with later changes, which it would discard."""
    a, b, c = cluster.form("disc", "disc", "disc")
    a.stop()
    b.declare(queue="unknown to a", durable=True)
    b.stop()
    c.stop()
    b.launch().await_operators()
    a.launch().await_operators()
    advice = f"-n {b.name} force_boot"
    wait_for(lambda: advice in a.run_ctl(BUILD, ["doctor"], None).stdout, what="doctor on a names b for force_boot")
    a.ctl("force_boot", exit_code=69, output=f"node {b.name} is running and has changes that this node lacks")
    b.ctl("force_boot")
    for node in cluster.await_running(a.await_serving(), b):
        assert node.queues() == ["unknown to a"], f"the queues that {node.name} lists"


@pytest.mark.checklist("cluster", 29)
def test_wait_follows_the_pid_file(cluster):
    """A node writes a pid file; wait and await_startup succeed when the node has started, and fail when its process
    dies."""
    a, b = cluster.form("disc", "ram")
    pid_file = cluster.directory / "run" / f"{a.name}.pid"
    assert int(pid_file.read_text()) == a.process.pid, "the pid file"
    a.ctl("await_startup")
    a.ctl("wait", pid_file, output=f"pid is {a.process.pid}\n")
    a.ctl("wait", "--pid", a.process.pid, output=f"are running on node '{a.name}'")
    a.ctl("wait", cluster.directory / "none.pid", "-t", 1, exit_code=75, output="timed out. Timeout value used: 1000")
    a.ctl("wait", exit_code=64, output="No pid or pidfile specified")
    a.ctl("stop", pid_file)
    assert a.process.wait(10) == 0, "the exit code"
    b.stop()
    b.launch()  # waits for a
    file_of_b = cluster.directory / "run" / f"{b.name}.pid"
    wait_for(file_of_b.exists, what="the pid file exists")
    b.ctl("await_startup", "-t", 1, exit_code=75, output="operation await_startup on node b@localhost timed out")
    ctl = [str(BUILD / "warrenctl"), "-n", b.name]
    quiet = {"env": b.environment, "stdout": subprocess.DEVNULL, "stderr": subprocess.DEVNULL}
    startup = subprocess.Popen([*ctl, "await_startup"], **quiet)
    waits = subprocess.Popen([*ctl, "wait", str(file_of_b), "-t", "60"], **quiet)
    b.kill()
    assert startup.wait(20) != 0, "waiting for a dead process succeeded"
    assert waits.wait(20) == 70, "the exit code of waiting for a dead process"


@pytest.mark.checklist("cluster", 30)
def test_await_online_nodes_waits_for_their_number(cluster):
    """await_online_nodes waits for the given number of nodes, at most until its timeout."""
    a = cluster.node("a").start()
    a.ctl("await_online_nodes", 1)
    a.ctl("await_online_nodes", 2, "-t", 1, exit_code=70, output="Not enough nodes joined a@localhost's cluster")
    a.ctl("await_online_nodes", "many", exit_code=65, output="positive integer")
    b = cluster.node("b").start("--join", f"localhost:{a.cluster_port}")
    a.ctl("await_online_nodes", 2)
    b.ctl("await_online_nodes", 5, "-t", 1, exit_code=70)


@pytest.mark.checklist("cluster", 31)
def test_cluster_name_survives_restarts(cluster):
    """All nodes have the same cluster name, and it survives restarts."""
    a, b = cluster.form("disc", "disc")
    b.ctl("set_cluster_name", "warren of many")
    for node in (a, b):
        wait_for(lambda node=node: node.status()["cluster_name"] == "warren of many")
    a.stop()
    b.stop()
    a.launch()
    b.start()
    a.await_serving()
    for node in cluster.await_running(a, b):
        assert node.status()["cluster_name"] == "warren of many", f"the cluster name at {node.name}"
        start = node.dial().start()
        assert start.server_properties["cluster_name"] == "warren of many", "the cluster name in the server properties"
