"""The order in which nodes may be stopped and restarted."""

import subprocess
import time

import nodes
from clients import await_definition_change, confirming
from nodes import same, wait_for


def expect_waiting(node, seconds=1.2):
    """Checks for this time that the process runs and accepts no clients."""
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        assert node.alive(), f"{node.name} exited: {node.log()[-400:]}"
        assert not node.serves(), f"{node.name} serves clients"
        time.sleep(0.1)


def row_07_ram_first(cluster):
    """a ram node waits at its start until a disc node that it knows runs"""
    a, b = cluster.form("disc", "ram")
    b.declare(queue="q", durable=True)
    a.stop()
    b.stop()
    b.launch()
    expect_waiting(b)
    a.start()
    b.await_serving()
    cluster.await_running(a, b)
    same(a.queues(), ["q"], "the queues")


def row_09_stop_and_start_each_app(cluster):
    """the cluster keeps its members when the broker of each node is stopped and started"""
    members = cluster.form("disc", "disc", "ram")
    for node in members:
        node.ctl("stop_app")
        assert not node.serves()
        others = [other for other in members if other is not node]
        cluster.await_running(*others)
        same(node.running(), "".join(other.short for other in others), "the running nodes that the stopped node lists")
        node.ctl("start_app")
        node.await_serving()
        cluster.await_running(*members)


def row_10_restart_each_node(cluster):
    """the cluster keeps its members, definitions and messages when each node is restarted"""
    members = cluster.form("disc", "disc", "ram")
    for node in members:
        channel = confirming(node.channel())
        channel.call("queue.declare", queue=node.short, durable=True)
        channel.publish_confirmed(node.short, b"kept", delivery_mode=2)
        channel.connection.close()
    for node in members:
        node.stop()
        assert "marked down while running" not in node.log().rpartition("stopping: ")[2], "an orderly stop logs a warning"
        node.start()
        cluster.await_running(*members)
    for node in members:
        wait_for(lambda node=node: node.queues(columns=("name", "messages")) == [("a", 1), ("b", 1), ("c", 1)])


def row_18_force_boot_refused_when_running(cluster):
    """force_boot is refused while the broker runs"""
    (a,) = cluster.standalone("a")
    a.ctl("force_boot", exit_code=64, output="app to be stopped")


def row_19_force_boot(cluster):
    """the node that stopped first starts alone only after force_boot; later both nodes have the same definitions"""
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


def row_19_last_to_stop_starts_alone(cluster):
    """a node that continued alone can restart alone"""
    a, b = cluster.form("disc", "disc")
    a.stop()
    cluster.await_running(b)
    await_definition_change(b)
    b.declare(queue="q", durable=True)
    b.restart()
    cluster.await_running(b)
    a.start()
    cluster.await_running(a, b)
    same(a.queues(), ["q"], "the queues of the node that rejoined")


def row_26_start_in_reverse_order(cluster):
    """the last node to stop works alone, and starts alone; then each of the others starts before the next one"""
    a, b, c = cluster.form("disc", "disc", "disc")
    a.stop()
    b.stop()
    c.declare(queue="declared alone", durable=True)
    c.restart().ctl("check_running")
    c.declare(queue="after the restart", durable=True)
    a.start()
    b.start()
    for node in cluster.await_running(a, b, c):
        same(node.queues(), ["after the restart", "declared alone"], f"the queues that {node.name} lists")
        assert "forced recovery" not in node.log(), node.log()
    c.kill()
    await_definition_change(a)


def row_27_start_in_stop_order(cluster):
    """nodes that stopped earlier wait for the last one to stop, and name it"""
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
        wait_for(lambda node=node: f"{c.name} must start first" in node.rows("status")["waits_for"], what=f"{node.name} names c")
    expect_waiting(a, 0.5)
    c.start()
    for node in cluster.await_running(a, b, c):
        wait_for(lambda node=node: node.queues() == ["unknown to a"], what=f"{node.name} lists the queue")


def all_nodes_stop_at_once(cluster):
    """after a signal to all nodes at once, they start again without a forced recovery"""
    members = cluster.form("disc", "ram", "disc")
    members[1].declare(queue="q", durable=True)
    for node in members:
        node.process.terminate()
    for node in members:
        same(node.process.wait(nodes.WITHIN), 0, f"the exit code of {node.name}")
    for node in members:
        node.launch()
    for node in cluster.await_running(*members):
        same(node.queues(), ["q"], f"the queues that {node.name} lists")
        assert "forced recovery" not in node.log(), node.log()


def disc_node_stops_before_the_ram_nodes(cluster):
    """failovers after the stop of the only disc node survive the restart of all nodes, and so do their messages"""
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
    same(a.await_serving().channel().drain("q"), bodies, "the messages")
    assert "forced recovery" not in a.log(), a.log()


def row_28_stop_order_with_force_boot(cluster):
    """after force_boot of the node that stopped first, the other nodes rejoin it"""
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
    same(a.queues(), ["q"], "the queues")


def row_29_pid_file_and_wait(cluster):
    """a node writes a pid file; wait and await_startup succeed when the node has started, and fail when its process dies"""
    a, b = cluster.form("disc", "ram")
    pid_file = cluster.folder / "run" / f"{a.name}.pid"
    same(int(pid_file.read_text()), a.process.pid, "the pid file")
    a.ctl("await_startup")
    a.ctl("wait", pid_file, output=f"pid is {a.process.pid}\n")
    a.ctl("wait", "--pid", a.process.pid, output=f"are running on node '{a.name}'")
    a.ctl("wait", cluster.folder / "none.pid", "-t", 1, exit_code=75, output="timed out. Timeout value used: 1000")
    a.ctl("wait", exit_code=64, output="No pid or pidfile specified")
    a.ctl("stop", pid_file)
    same(a.process.wait(10), 0, "the exit code")
    b.stop()
    b.launch()  # waits for a
    file_of_b = cluster.folder / "run" / f"{b.name}.pid"
    wait_for(file_of_b.exists, what="the pid file exists")
    b.ctl("await_startup", "-t", 1, exit_code=75, output="operation await_startup on node b@localhost timed out")
    ctl = [str(nodes.programs / "warrenctl"), "-n", b.name]
    quiet = {"env": b.environment, "stdout": subprocess.DEVNULL, "stderr": subprocess.DEVNULL}
    startup = subprocess.Popen([*ctl, "await_startup"], **quiet)
    waits = subprocess.Popen([*ctl, "wait", str(file_of_b), "-t", "60"], **quiet)
    b.kill()
    assert startup.wait(20) != 0, "waiting for a dead process succeeded"
    same(waits.wait(20), 70, "the exit code of waiting for a dead process")


def row_30_await_online_nodes(cluster):
    """await_online_nodes waits for the given number of nodes, at most until its timeout"""
    a = cluster.node("a").start()
    a.ctl("await_online_nodes", 1)
    a.ctl("await_online_nodes", 2, "-t", 1, exit_code=70, output="Not enough nodes joined a@localhost's cluster")
    a.ctl("await_online_nodes", "many", exit_code=65, output="positive integer")
    b = cluster.node("b").start("--join", f"localhost:{a.cluster_port}")
    a.ctl("await_online_nodes", 2)
    b.ctl("await_online_nodes", 5, "-t", 1, exit_code=70)


def row_31_persistent_cluster_name(cluster):
    """all nodes have the same cluster name, and it survives restarts"""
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
        same(node.status()["cluster_name"], "warren of many", f"the cluster name at {node.name}")
        start = node.dial().start()
        same(start.server_properties["cluster_name"], "warren of many", "the cluster name in the server properties")
