"""Nodes that stand still say why, and a busy disk neither stops a shard nor counts as failed."""

import concurrent.futures
import re
import socket
import urllib.request

import pytest

from tests.support.doctor import problems
from tests.support.mirrored import drained, fill, numbered
from tests.support.ports import free_port
from tests.support.unhealthy_disk import FAILS, HANGS, UnhealthyDisks
from tests.support.waiting import WITHIN, wait_for

ALARM = "disk failure alarm set"
HANG_FOUND_AFTER = 10  # seconds, if cluster_publish_timeout is shorter


@pytest.fixture
def disks(cluster):
    disks = UnhealthyDisks(cluster.directory)
    cluster.environment |= disks.environment
    return disks


def longest_stall_ms(node, cause):
    return max(map(int, re.findall(rf"shard 0: stalled for (\d+) ms: it was {cause}", node.log())), default=0)


def test_a_paused_node_reports_that_it_was_not_scheduled(cluster):
    """The log, the metrics and doctor show a pause of an idle node."""
    port = free_port()
    (a,) = cluster.form("disc", options=cluster.configured(f"prometheus.tcp.port = {port}"))
    a.freeze()
    with socket.create_connection(("localhost", a.port), timeout=1) as client, pytest.raises(TimeoutError):
        client.sendall(b"AMQP\0\0\x09\x01")
        client.recv(1)
    a.thaw()
    wait_for(lambda: longest_stall_ms(a, "not scheduled") >= 1000, what="the pause is logged")
    with urllib.request.urlopen(f"http://localhost:{port}/metrics") as response:
        metrics = dict(re.findall(r"^rabbitmq_shard_(\w+) (.*)", response.read().decode(), re.MULTILINE))
    assert float(metrics["stalls_total"]) >= 1 and float(metrics["stall_unscheduled_seconds_total"]) > 0.5
    assert [one["severity"] for one in problems(a, with_stalls=True) if one["rule"] == "shard_stalled"] == ["notice"]


def test_a_slow_write_is_reported_as_a_file_operation(cluster, disks):
    """A shard writes its WAL itself, and logs it if that takes long."""
    (a,) = cluster.form("disc", options=("--shards", "1"))
    a.declare(queue="m", durable=True)
    disks.delay_next_write_of_a_shard()
    fill(a, [b"slow"])
    wait_for(lambda: longest_stall_ms(a, "in a file operation") >= 1000, what="the write is logged")


def test_another_thread_syncs_messages_without_confirms(cluster, disks):
    """Even on a single node, whose shard may run the fsync that a client waits for."""
    (a,) = cluster.form("disc", options=("--shards", "1"))
    a.declare(queue="m", durable=True)
    channel = a.channel()
    for body in numbered(5):
        disks.start_audit()
        channel.publish("m", body, delivery_mode=2)
        wait_for(lambda: disks.audited(), what="the WAL is fsynced")
        assert ("shard-0", "fdatasync") not in disks.audited()


def test_no_shard_of_a_cluster_syncs_allocates_or_removes_a_file(cluster, disks):
    """Other threads do that, for single confirms, for new and old segments of the WAL, and when a node leaves."""
    a, b = cluster.form("disc", "disc", options=("--shards", "1"))
    disks.start_audit()
    a.declare(queue="m", durable=True)
    for body in numbered(10):
        fill(a, [body])
    drained(a)

    def has_removed_a_segment():
        bodies = [bytes(512 << 10)] * 8  # longer ones would bypass the WAL
        consumer = a.channel()
        consumer.consume("m")  # so would a backlog
        fill(a, bodies)
        consumer.connection.close()
        assert drained(a) == bodies
        return any(function == "unlinkat" for _, function in disks.audited())

    wait_for(has_removed_a_segment, 120, "the first segment is removed")
    cluster.node("c").start("--join", f"localhost:{a.cluster_port}")
    b.ctl("stop_app")
    b.ctl("change_cluster_node_type", "ram")
    assert {function for _, function in disks.audited()} == {"fsync", "fdatasync", "posix_fallocate64", "unlinkat"}
    assert [call for call in disks.audited() if call[0].startswith("shard")] == []


def test_nodes_that_share_a_busy_disk_are_not_judged_failed(cluster, disks):
    """Each fsync takes seconds, and only one node has work. No node raises an alarm or hands over its queues."""
    a, *_ = nodes = cluster.form("disc", "disc", "disc")
    a.declare(queue="m", durable=True)
    fill(a, [b"fast"])
    for node in nodes:
        disks.set(node.process.pid, 2500)
    fill(a, [b"slow"])
    for node in nodes:
        disks.set(node.process.pid, 0)
    a.declare(queue="after any verdict", durable=True)
    lines = [line for node in nodes for line in node.log().splitlines()]
    assert [line for line in lines if ALARM in line or "failing or unresponsive" in line] == []


def test_a_short_wait_limit_does_not_make_a_busy_disk_a_failed_one(cluster, disks):
    """A sync that takes longer than cluster_publish_timeout raises no alarm."""
    a, *_ = cluster.form("disc", "disc", "disc", options=cluster.configured("cluster_publish_timeout = 2500"))
    a.declare(queue="m", durable=True)
    disks.set(a.process.pid, 3000)
    fill(a, [b"slow"])
    disks.set(a.process.pid, 0)
    assert ALARM not in a.log()


@pytest.mark.parametrize(("fault", "limit_ms"), [(HANGS, 2500), (FAILS, 60_000)], ids=["hang", "fail"])
def test_a_failed_disk_raises_the_alarm_until_it_works(cluster, disks, fault, limit_ms):
    """Errors raise the alarm at once, and a hang after some time. The node then continues by itself."""
    a, b, _ = cluster.form("disc", "disc", "disc", options=cluster.configured(f"cluster_publish_timeout = {limit_ms}"))
    a.declare(queue="m", durable=True)
    disks.set(a.process.pid, fault)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        publisher = pool.submit(fill, a, [b"during"], within=HANG_FOUND_AFTER + 2 * WITHIN)
        wait_for(lambda: [alarm["resource"] for alarm in b.status()["alarms"]] == ["disk_failure"], HANG_FOUND_AFTER + WITHIN, "b lists the alarm")
        disks.set(a.process.pid, 0)
        publisher.result()
    wait_for(lambda: not b.status()["alarms"], what="the alarm has ended")
    a.kill()
    assert drained(a.start()) == [b"during"]
