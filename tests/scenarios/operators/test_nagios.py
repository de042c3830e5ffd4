"""The checks of Debian's nagios-plugins-rabbitmq."""

import pytest

from tests.support.hosts import HostedNode, Hosts
from tests.support.network import cut
from tests.support.operated import HOST, operated, tool
from tests.support.requirements import require_programs
from tests.support.waiting import wait_for

OK, CRITICAL, UNKNOWN = 0, 2, 3


def check(node, name, *options, state=OK, output=""):
    """Runs a check of a node. It must end with this state and print this text."""
    require_programs(f"check_rabbitmq_{name}")
    words = (f"check_rabbitmq_{name}", "-H", node.address, f"--port={node.http_port}", "-u", "guest", "-p", "guest")
    word = {OK: "OK", CRITICAL: "CRITICAL", UNKNOWN: "UNKNOWN"}[state]
    text = tool(*words, *options, exit_code=state, output=output)
    assert word in text, f"{name} prints {text!r} without {word}"
    return text


@pytest.mark.checklist("management", 130)
def test_nagios_checks_pass_on_a_healthy_cluster(cluster):
    """Every check is OK at every node of a healthy cluster."""
    members = operated(cluster)
    members[1].declare(queue="orders", durable=True)
    client = members[2].channel()
    client.consume("orders")
    for node in members:
        check(node, "aliveness", output="vhost: /")
        check(node, "connections", "-w", "50,-1,-1,-1", "-c", "100,-1,-1,-1", output="connections OK (1)")
        check(node, "objects", output="Gathered Object Counts")
        check(node, "overview", "-w", "10,10,10", "-c", "20,20,20", output="messages OK (0)")
        check(node, "partition", "-n", HOST)
        check(node, "queue", "--queue=orders", "-w", "5,5,5,5", "-c", "9,9,9,9", output="consumers OK (1)")
        check(node, "server", "-n", HOST, "-w", "90,99,99,99", "-c", "95,100,100,100", output="Memory OK")
        check(node, "watermark", "-n", HOST, output="mem_alarm disk_free_alarm")


@pytest.mark.checklist("management", 130)
def test_nagios_checks_apply_thresholds(cluster):
    """Checks with thresholds are CRITICAL when queues, connections or resources exceed them."""
    (node,) = operated(cluster, ("rabbit",))
    node.declare(queue="orders", durable=True)
    client = node.channel()
    for _ in range(3):
        client.publish("orders", b"x")
    wait_for(lambda: client.ready("orders") == 3, what="three messages are ready")
    check(node, "overview", "-c", "2,-1,-1", state=CRITICAL, output="messages CRITICAL (3)")
    check(node, "queue", "--queue=orders", "-c", "-1,2,-1,-1", state=CRITICAL, output="messages_ready CRITICAL (3)")
    check(node, "queue", "--queue=missing", state=CRITICAL, output="Not Found")
    check(node, "connections", "-c", "0,-1,-1,-1", state=CRITICAL, output="connections CRITICAL (1)")
    check(
        node, "server", "-n", HOST, "-w", "0,99,99,99", "-c", "0,100,100,100", state=CRITICAL, output="Memory CRITICAL"
    )
    # As with a RabbitMQ that has no shovels.
    check(node, "shovels", state=CRITICAL, output="empty JSON")


def test_nagios_checks_report_alarms(cluster):
    """check_rabbitmq_watermark is CRITICAL while a node has a memory or disk alarm, and OK afterwards."""
    (node,) = operated(cluster, ("rabbit",))
    node.ctl("set_vm_memory_high_watermark", "0")
    wait_for(lambda: "memory" in node.ctl("alarms").lower(), what="the memory alarm")
    check(node, "watermark", "-n", HOST, state=CRITICAL, output="mem_alarm")
    node.ctl("set_vm_memory_high_watermark", "0.9")
    node.ctl("set_disk_free_limit", "900TB")
    wait_for(lambda: "disk" in node.ctl("alarms").lower(), what="the disk alarm")
    check(node, "watermark", "-n", HOST, state=CRITICAL, output="disk_free_alarm")
    check(node, "aliveness")  # alarms block the publishes of clients only
    node.ctl("set_disk_free_limit", "1MB")
    wait_for(lambda: node.ctl_code("check_local_alarms") == 0, what="no alarm")
    check(node, "watermark", "-n", HOST)


def test_nagios_checks_report_dead_nodes(cluster):
    """Checks are CRITICAL for a stopped node, and for its monitoring port; the other nodes stay OK."""
    rabbit, b, c = operated(cluster)
    rabbit.stop()
    wait_for(lambda: b.running() == "bc", what="the stopped node is not listed as running")
    check(b, "server", "-n", HOST, state=CRITICAL, output="Not running")
    check(rabbit, "aliveness", state=CRITICAL, output="Can't connect")
    check(rabbit, "objects", state=CRITICAL, output="Connection Refused")
    check(c, "aliveness")
    rabbit.start()
    cluster.await_running(rabbit, b, c)
    check(b, "server", "-n", HOST, "-w", "90,99,99,99", "-c", "95,100,100,100")


def test_nagios_check_reports_partitions(cluster):
    """check_rabbitmq_partition is CRITICAL while a node cannot reach others that are listed as running."""
    names = ("mq1", "mq2", "mq3")
    network = Hosts(cluster, names)
    config = cluster.directory / "partitioned.conf"
    seeds = "".join(f"cluster_formation.classic_config.nodes.{i} = rabbit@{name}\n" for i, name in enumerate(names))
    config.write_text(f"loopback_users = none\n{seeds}")
    hosts = [HostedNode(cluster, network, name, "--config", str(config)) for name in names]
    cluster.nodes += hosts
    for node in hosts:
        node.port, node.http_port = 5672, 15672
        node.launch()
    for node in hosts:
        node.await_serving(60)
        wait_for(lambda node=node: len(node.status()["running_nodes"]) == 3, what="one cluster")
    first, second, third = hosts
    check(first, "partition", "-n", "mq1")
    with cut((first, second), (first, third)):
        wait_for(lambda: first.status()["partitions"].get(first.name), what="the partition is reported")
        check(first, "partition", "-n", "mq1", state=CRITICAL, output="Partitions detected: rabbit@mq")
    wait_for(
        lambda: len(second.status()["running_nodes"]) == 3 and not first.status()["partitions"], what="one cluster"
    )
    check(first, "partition", "-n", "mq1")


def test_nagios_checks_need_a_login(cluster):
    """Checks with a wrong password report that the access is refused."""
    (node,) = operated(cluster, ("rabbit",))
    for name in ("objects", "overview", "connections"):
        check(node, name, "-p", "wrong", state=CRITICAL, output="Access Refused")
    check(node, "aliveness", "-p", "wrong", state=UNKNOWN, output="Access refused")
    assert check(node, "aliveness").count("OK") == 1
