"""Events that leave one intact replica of a queue: the cluster keeps it, and serves it."""

import re
import signal
import subprocess

import pytest

from tests.support.backlogs import PAGED
from tests.support.mirrored import (
    await_equal_replicas,
    await_mirrors,
    declared_quorum,
    drained,
    fill,
    fill_and_page_out,
    numbered,
    policy,
    queue_nodes,
)
from tests.support.network import NamespacedNode, Network
from tests.support.unhealthy_disk import UnhealthyDisks
from tests.support.waiting import WITHIN, wait_for

OLD, NEW = numbered(20, "old"), numbered(20, "new")


def with_one_mirror(nodes):
    """Node a owns the queue m. Returns the node with its mirror, and the one without a replica."""
    a, *others = nodes
    policy(a, "exactly", 2)
    a.declare(queue="m", durable=True)
    fill(a, OLD)
    return sorted(others, key=lambda node: node.short != queue_nodes(a)[2])


def signal_all(nodes, number):
    """No node runs between the first signal and the last one."""
    for node in nodes:
        node.freeze()
    for node in nodes:
        node.process.send_signal(number)
    for node in nodes:
        node.process.send_signal(signal.SIGCONT)
    for node in nodes:
        node.process.wait(WITHIN)


def test_the_successor_of_a_mirror_catches_up(cluster):
    """A mirror that takes the place of one that was in sync gets the older messages, also with manual sync."""
    a, _, _ = nodes = cluster.form("disc", "disc", "disc")
    mirror, spare = with_one_mirror(nodes)
    mirror.freeze()
    await_mirrors(a, "a", spare.short)
    fill(a, NEW)
    mirror.thaw_and_rejoin()
    a.kill()
    assert drained(spare) == OLD + NEW, "the messages"


def test_a_paused_mirror_keeps_its_replica_until_its_successor_has_one(cluster):
    """If the owner is lost for good before the successor of a paused mirror is in sync, no message is lost."""
    slow = cluster.configured("mirroring_sync_max_throughput = 1")
    a, _, _ = nodes = cluster.form("disc", "disc", "disc", options=slow)
    mirror, spare = with_one_mirror(nodes)
    large = [body.ljust(100_000, b".") for body in NEW]
    fill(a, large)
    mirror.freeze()
    await_mirrors(a, "a", spare.short, "")
    mirror.thaw_and_rejoin()
    await_mirrors(mirror, "a", spare.short, "")
    assert a.rows("list_queues", "retained_nodes") == [{"retained_nodes": [mirror.name]}], "the listing"
    a.kill()
    cluster.await_running(mirror, spare)
    mirror.ctl("forget_cluster_node", "--accept-loss", a.name)
    wait_for(lambda: queue_nodes(mirror)[0] == mirror.short, what="the former mirror owns the queue")
    assert drained(mirror) == OLD + large, "the messages"
    assert "a mirror that was not in sync" not in spare.log(), "a false report of a loss"


@pytest.mark.parametrize("number", [signal.SIGKILL, signal.SIGTERM], ids=["crash", "stop"])
def test_two_nodes_serve_after_all_three_went_down(cluster, number):
    """All nodes crash or stop at once, and the owner stays away: the other two serve its replicated queues."""
    a, b, c = nodes = cluster.form("disc", "disc", "disc")
    with_one_mirror(nodes)
    a.ctl("set_policy", "all", "^all$", '{"ha-mode": "all"}')
    a.declare(queue="all", durable=True)
    declared_quorum(nodes, "quorum")
    for queue in ("all", "quorum"):
        fill(a, OLD, queue)
    signal_all(nodes, number)
    for node in [node.launch() for node in (b, c)]:
        node.await_serving()
    for queue in ("m", "all", "quorum"):
        wait_for(lambda queue=queue: queue_nodes(b, queue)[0] != "a", what=f"{queue} has failed over")
        fill(b, NEW, queue)
        assert drained(c, queue) == OLD + NEW, f"the messages of {queue}"


def with_bad_sector(cluster, *kinds):
    """Node a owns the quorum queue m, and cannot read a message of it. Returns the disks, the node and the messages."""
    disks = UnhealthyDisks(cluster.directory)
    cluster.environment |= disks.environment
    a, *_ = declared_quorum(cluster.form(*kinds, options=cluster.configured(PAGED)))
    bodies = [body.ljust(1000, b".") for body in numbered(1000, "stored ")]
    body, path = fill_and_page_out(a, bodies), a.directory / "data/store/bodies"
    disks.break_sector(path, path.read_bytes().find(body))
    return disks, a, bodies


def test_an_unreadable_chunk_is_fetched_from_another_replica(cluster):
    """A sector that answers with an I/O error is repaired like one with wrong bytes."""
    _, a, bodies = with_bad_sector(cluster, "disc", "disc", "disc")
    await_equal_replicas(a, 3)
    wait_for(lambda: "Input/output error; repaired from another replica" in a.log(), what="the repair is logged")
    assert drained(a) == bodies, "the messages"


def test_the_only_replica_of_an_unreadable_chunk_is_kept(cluster):
    """A read error on the only replica is logged, and the messages arrive once the error has passed."""
    disks, a, bodies = with_bad_sector(cluster, "disc")
    channel = a.channel()
    channel.consume("m", no_ack=True)
    error = re.compile(r"Input/output error; \d+ of its messages are not available from any other replica")
    wait_for(lambda: error.search(a.log()), what="the error is logged")
    disks.heal_sector()
    assert [channel.expect("basic.deliver").body for _ in bodies] == bodies, "the messages"


def test_a_clone_does_not_displace_its_original(cluster):
    """A second process of a running node, with a copy of its data on another host, is refused and ends."""
    network = Network(cluster, 4)
    options = cluster.configured("loopback_users = none")
    a, b, c, clone = [NamespacedNode(cluster, name, options, network, i) for i, name in enumerate("abcd", 1)]
    cluster.nodes += [a, b, c, clone]
    a.start()
    for node in (b, c):
        node.start("--join", f"{a.host}:{a.cluster_port}")
    cluster.await_running(a, b, c)
    a.declare(queue="m", durable=True)
    fill(b, OLD)
    subprocess.run(["cp", "-a", "--sparse=always", a.directory / "data", clone.directory / "data"], check=True)
    (clone.directory / "run").mkdir(mode=0o700)
    clone.name, clone.ports = a.name, a.ports
    clone.environment["WARREN_RUN_DIR"] = str(clone.directory / "run")
    clone.launch()
    wait_for(lambda: "already connected from another host" in clone.log(), what="the clone is refused")
    fill(b, NEW)
    assert clone.process.wait(3 * WITHIN) != 0, "the exit code of the clone"
    assert f"node {a.name} is already running on another host" in clone.log(), clone.log()
    assert drained(c) == OLD + NEW, "the messages"
