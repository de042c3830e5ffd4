"""This version opens the data of every released one (baseline.py)."""

import subprocess

import pytest

from tests.scenarios.upgrade.baseline import ACKED, ARCHIVES, BODIES, PAGED_COUNT, nodes_of, publish_keys
from tests.scenarios.upgrade.outcome import await_latest_level
from tests.support.backlogs import depth
from tests.support.mirrored import await_equal_replicas, drained, fill, serves
from tests.support.waiting import wait_for


@pytest.fixture(params=sorted(ARCHIVES.iterdir()), ids=lambda archive: archive.name.removesuffix(".tar.xz"))
def archive(request):
    return request.param


def unpack(archive, cluster, *paths):
    subprocess.run(["tar", "--no-same-owner", "-xf", archive, "-C", cluster.directory, *paths], check=True)


def check_definitions(node):
    node.ctl("authenticate_user", "alice", "secret")
    node.ctl("list_users", output="monitoring")
    node.ctl("list_vhosts", "name", "description", output="the shop")
    node.ctl("list_permissions", "-p", "shop", output="^own")
    node.ctl("list_topic_permissions", "-p", "shop", output="^order")
    node.ctl("list_vhost_limits", "-p", "shop", output="max-queues")
    node.ctl("list_operator_policies", "-p", "shop", output="max-length")
    node.ctl("get_config", "app.yaml", output="colour: blue")
    assert len(node.rows("list_partitions", "partitioned")) == 3
    fill(node, [b"shovelled"], "inbox")
    wait_for(lambda: depth(node, "outbox") == 1, what="the shovel moves a message")


def check_messages(node):
    for queue in "classic", "quorum", "mirrored":
        assert drained(node, queue) == BODIES[ACKED:], queue
    assert drained(node, "priorities") == [b"urgent", *BODIES]
    for queue in "partitioned", "partitioned-quorum":
        assert sorted(drained(node, queue)) == sorted(BODIES), queue
    assert [int(body) for body in drained(node, "paged")] == list(range(PAGED_COUNT))
    channel = node.channel()
    wait_for(lambda: serves(channel, "stream"), what="the stream serves")
    channel.call("basic.qos", prefetch_count=100)
    channel.consume("stream", arguments={"x-stream-offset": 10})
    channel.expect_bodies(*BODIES[10:])
    wait_for(lambda: depth(node, "due") == 1, what="the delayed message is routed")
    assert drained(node, "due") == [b"delayed"]


def check_deduplication_keys(node, archive):
    """Only for data directories, because a backup does not contain the keys."""
    if archive.name.startswith(("0.4.", "0.5.")):
        return
    publish_keys(node, [*BODIES, b"new"])
    assert drained(node, "deduplicating") == [*BODIES[ACKED:], b"new"]


@pytest.mark.xdist_group("baseline_ports")  # the nodes of all archives have the same ports
def test_data_directories_of_a_release_open(cluster, archive):
    """Three nodes start with the directories of a released version, and have its definitions and messages."""
    nodes = nodes_of(cluster)
    unpack(archive, cluster, *(f"{node.short}/data" for node in nodes))
    for node in nodes:
        node.launch()
    a, *_ = cluster.await_running(*(node.await_serving() for node in nodes))
    for queue in "quorum", "mirrored":
        await_equal_replicas(a, 3, queue)
    await_latest_level(a)
    check_definitions(a)
    check_messages(a)
    check_deduplication_keys(a, archive)
    assert not any("damage" in node.log() for node in nodes)


def test_backup_of_a_release_is_restored(cluster, archive):
    """A node that is restored from the backup of a released version has its definitions and messages."""
    node, *_ = nodes_of(cluster, fixed_ports=False)
    unpack(archive, cluster, "backup")
    node.ctl("restore", cluster.directory / "backup", node.directory / "data")
    await_latest_level(node.start())
    check_definitions(node)
    check_messages(node)
