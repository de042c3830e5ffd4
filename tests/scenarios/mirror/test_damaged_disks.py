"""Damage to one node's files is repaired from the other replicas of its queues."""

import os
import random
import re
import shutil
import subprocess

import pytest

from tests.support.backlogs import PAGED
from tests.support.clients import PERSISTENT
from tests.support.cluster import SHORT_TICK, return_to_snapshot, take_snapshot
from tests.support.doctor import find
from tests.support.mirrored import (
    await_equal_replicas,
    declared,
    declared_quorum,
    drained,
    fill,
    fill_and_page_out,
    numbered,
    policy,
)
from tests.support.waiting import WITHIN, wait_for

ROUNDS = int(os.environ.get("WARREN_DAMAGE_ROUNDS", "3"))
SEED = int(os.environ.get("WARREN_DAMAGE_SEED", "1"))
MIRRORED, QUORUM, STREAM = QUEUES = ("m", "q", "s")
SCRUBBED = PAGED + "scrub.interval = 200\nscrub.max_throughput = 64MiB\n"
REPAIRED = "repaired from another replica"
BLOCK = 4096
OLD, NEW = numbered(20, "old message "), numbered(20, "new message ")


def with_queues(cluster, settings=""):
    """Starts three nodes. The first one owns a mirrored queue, a quorum queue and a stream."""
    config = cluster.directory / "damage.conf"
    config.write_text(settings)
    nodes = cluster.form("disc", "disc", "disc", options=("--config", str(config), "--shards", "2"))
    declared(nodes, MIRRORED)
    declared_quorum(nodes, QUORUM)
    nodes[0].declare(queue=STREAM, durable=True, arguments={"x-queue-type": "stream"})
    await_repair(cluster, nodes)
    return nodes


def padded(count, prefix):
    """Returns bodies that are large enough to be paged out, and of which none contains another."""
    return [body.ljust(1000, b".") for body in numbered(count, prefix)]


def fill_all(node, bodies):
    for queue in QUEUES:
        fill(node, bodies, queue)


def await_repair(cluster, nodes):
    cluster.await_running(*nodes)
    for queue in QUEUES:
        await_equal_replicas(nodes[0], len(nodes), queue)


def check_contents(node, bodies):
    for queue in (MIRRORED, QUORUM):
        assert drained(node, queue) == bodies, f"the messages of {queue}"
    check_stream(node, bodies)


def check_stream(node, bodies):
    channel = node.channel()
    channel.call("basic.qos", prefetch_count=1000)
    channel.consume(STREAM, arguments={"x-stream-offset": "first"})
    for body in bodies:
        delivery = channel.expect("basic.deliver")
        assert delivery.body == body, "the next message of the stream"
        channel.send("basic.ack", delivery_tag=delivery.delivery_tag)


def queues_retained_on(node, asked):
    return {name for name, nodes in asked.queues(columns=("name", "retained_nodes")) if node.name in (nodes or [])}


def crash_all(nodes):
    """No node notices the end of another one, so the queues keep their owner."""
    for node in nodes:
        node.freeze()
    for node in nodes:
        node.kill()


def start_and_await_repair(cluster, nodes):
    for node in [node.launch() for node in nodes if not node.alive()]:
        node.await_serving()
    await_repair(cluster, nodes)


def start_owner_last(nodes):
    for node in [node.launch() for node in nodes[1:]]:
        node.await_serving()
    nodes[0].start()


# Damage


def wal_files(node):
    return sorted((node.directory / "data/journal").glob("[0-9]*.[0-9]*"))


def overwrite(path, offset, data):
    with open(path, "r+b") as file:
        file.seek(offset)
        file.write(data)


def zero_wal_headers(node):
    assert wal_files(node), "the node has no WAL"
    for path in wal_files(node):
        overwrite(path, 0, bytes(BLOCK))


def cut_wal(node):
    """Cuts off the new messages."""
    cuts = {path: offset for path in wal_files(node) if (offset := path.read_bytes().find(NEW[0])) >= 0}
    assert cuts, "no WAL has the new messages"
    for path, offset in cuts.items():
        os.truncate(path, offset)


def corrupt_wal(node, body=OLD[5]):
    """Changes one byte of a message."""
    found = [(path, match.start()) for path in wal_files(node) for match in re.finditer(re.escape(body), path.read_bytes())]
    assert found, "no WAL has the message"
    for path, offset in found:
        overwrite(path, offset, b"?")


def take_live_snapshot(node):
    """Copies the files of an idle node. A pause could cause an election of the controller, which the snapshot would lack."""

    def change_times():
        return {path: path.stat().st_mtime_ns for path in (node.directory / "data").rglob("*")}

    def is_copied_unchanged():
        shutil.rmtree(node.directory / "snapshot", ignore_errors=True)
        try:
            before = change_times()
            take_snapshot(node)
            return change_times() == before
        except (FileNotFoundError, subprocess.CalledProcessError):  # the node has renamed or removed a file
            return False

    wait_for(is_copied_unchanged, what="the files stay as they are during a copy")


def corrupt_stored_message(node, body):
    """Waits until the message is paged out, and changes one byte of it."""
    path = node.directory / "data/store/bodies"
    wait_for(lambda: path.exists() and body in path.read_bytes(), what=f"{node.short} has paged the message out")
    data, offset = path.read_bytes(), -1
    while (offset := data.find(body, offset + 1)) >= 0:
        overwrite(path, offset, b"?")


def damage_a_file(node, choose):
    """Damages the written part of a WAL, of the file of chunks or of an index. Returns what it has done."""
    store = node.directory / "data/store"
    kinds = [wal_files(node), list(store.glob("bodies")), sorted(store.glob("index-*.mdb"))]
    choose.shuffle(kinds)
    for path in (path for kind in kinds for path in choose.sample(kind, len(kind))):
        if written := len(path.read_bytes().rstrip(b"\0")):
            break
    how, offset = choose.choice(["wrong bytes", "zeroed block", "truncation", "removal"]), choose.randrange(written)
    if how == "wrong bytes":
        overwrite(path, offset, choose.randbytes(choose.randint(1, 64)))
    elif how == "zeroed block":
        overwrite(path, offset - offset % BLOCK, bytes(BLOCK))
    elif how == "truncation":
        os.truncate(path, offset)
    else:
        path.unlink()
    return f"{how}: {path.relative_to(node.directory)} at {offset} of {written}"


# Tests


@pytest.mark.parametrize("damage", [zero_wal_headers, cut_wal])
def test_a_damaged_wal_of_the_owner_loses_nothing(cluster, damage):
    """All nodes crash, and the owner's WAL loses its header or its end; the replicated queues keep all messages."""
    a, b, _ = nodes = with_queues(cluster)
    fill_all(a, OLD)
    fill_all(a, NEW)
    crash_all(nodes)
    damage(a)
    start_and_await_repair(cluster, nodes)
    check_contents(b, OLD + NEW)


def test_an_old_snapshot_of_the_owner_loses_nothing(cluster):
    """All nodes crash, and the owner returns with an old copy of its files; the replicated queues keep all messages."""
    a, b, _ = nodes = with_queues(cluster)
    fill_all(a, OLD)
    crash_all(nodes)
    take_snapshot(a)
    start_and_await_repair(cluster, nodes)
    for queue in QUEUES:
        if dict(a.queues(columns=("name", "node")))[queue] != a.name:
            a.ctl("transfer_queue", queue, a.name)
    fill_all(a, NEW)
    await_repair(cluster, nodes)
    crash_all(nodes)
    return_to_snapshot(a)
    start_and_await_repair(cluster, nodes)
    check_contents(b, OLD + NEW)


def test_a_damaged_owner_with_an_unconfirmed_message_gives_way_to_its_mirrors(cluster):
    """The owner's replica reaches further than those of its in-sync mirrors, but lacks confirmed messages."""
    a, b, c = nodes = declared(cluster.form("disc", "disc", "disc"))
    fill(a, OLD)
    fill(a, NEW)
    channel = a.channel()
    b.freeze()
    c.freeze()
    channel.publish(MIRRORED, b"unconfirmed", **PERSISTENT)
    wait_for(lambda: any(b"unconfirmed" in path.read_bytes() for path in wal_files(a)), what="the owner has written")
    crash_all(nodes)
    corrupt_wal(a)
    start_owner_last(nodes)
    await_equal_replicas(a, 3)
    assert drained(b) in (OLD + NEW, [*OLD, *NEW, b"unconfirmed"]), "the messages"


def test_a_mirror_that_is_replaced_while_it_restarts_still_repairs_the_owner(cluster):
    """With one mirror among three nodes, the third node takes the place of the mirror that has the only intact
    replica."""
    a, b, _ = nodes = cluster.form("disc", "disc", "disc")
    policy(a, "exactly", 2, ha_sync_mode="automatic")
    a.declare(queue=MIRRORED, durable=True)
    fill(a, OLD)
    fill(a, NEW)
    crash_all(nodes)
    corrupt_wal(a)
    start_owner_last(nodes)
    await_equal_replicas(a, 2)
    assert drained(b) == OLD + NEW, "the messages"


def test_replicas_that_are_all_damaged_are_merged(cluster):
    """Each node loses other messages from its WAL; the replicated queues keep all of them, in their order."""
    a, b, c = nodes = with_queues(cluster)
    parts = [numbered(100, f"part {number}, message ") for number in range(5)]
    for part in parts:
        fill_all(a, part)
        await_repair(cluster, nodes)  # so no write of a mirror has two parts
    for node in (c, b, a):
        node.stop()
    for node, part in zip(nodes, parts[1:]):
        corrupt_wal(node, part[50])
    start_and_await_repair(cluster, nodes)
    crash_all(nodes)
    start_and_await_repair(cluster, nodes)
    check_contents(b, sum(parts, []))


def test_a_damaged_owner_without_a_mirror_in_sync_merges_the_replicas(cluster):
    """Only the owner has the new messages, and only its former mirrors have all old ones; none is lost."""
    a, b, c = nodes = declared(cluster.form("disc", "disc", "disc"))
    fill(a, OLD)
    c.stop()
    b.stop()
    fill(a, NEW)
    a.stop()
    corrupt_wal(a)
    for node in [node.launch() for node in nodes]:
        node.await_serving()
    await_equal_replicas(a, 3)
    assert drained(b) == OLD + NEW, "the messages"


def test_a_node_that_has_missed_an_election_brings_its_messages_back(cluster):
    """Two nodes serve from outdated replicas. When the third returns, every queue gains the messages that only that
    node holds, but no acked ones."""
    # No short stall marks a node as down.
    a, b, c = nodes = with_queues(cluster, f"cluster_down_after = 3000\n{SHORT_TICK}\n")
    # The snapshot must lack only messages. The last entry of the controller is the end of c, which deletes this queue.
    c.channel().call("queue.declare", queue="of c", exclusive=True)
    c.kill()
    cluster.await_running(a, b)
    wait_for(lambda: "of c" not in dict(b.queues(columns=("name", "node"))), what="c counts as ended")
    fill_all(a, OLD)
    take_live_snapshot(b)
    fill_all(a, NEW)
    crash_all([a, b])
    return_to_snapshot(b)
    for node in (b, c):
        node.launch()
    cluster.await_running(b.await_serving(), c.await_serving())
    wait_for(lambda: queues_retained_on(a, b) == set(QUEUES), what="the copies of a are retained")
    assert drained(b, QUORUM) == OLD, "the messages without a"
    assert find(b, "copy_not_merged"), "the report of doctor"

    a.start()
    wait_for(lambda: not queues_retained_on(a, b), what="they are merged")
    await_repair(cluster, nodes)
    assert drained(b, QUORUM) == NEW, "the messages of the quorum queue"
    assert drained(b, MIRRORED) == OLD + NEW, "the messages of the mirrored queue"
    check_stream(b, OLD + NEW)


def check_not_failed(asked, absent):
    """Doctor names the absent node, and its removal needs consent."""
    wait_for(lambda: "waiting for node" in str(find(asked, "copy_not_merged")), what="doctor reports the wait")
    asked.ctl("forget_cluster_node", absent.name, exit_code=69, output="may hold the last copies")


def test_a_node_for_which_an_election_waits_is_not_forgotten(cluster):
    """Two members have lost the same message. The third one cannot be removed by mistake, and brings it back."""
    a, b, c = declared_quorum(cluster.form("disc", "disc", "disc"))
    fill(a, OLD)
    await_equal_replicas(a, 3)
    fill(a, NEW)
    await_equal_replicas(a, 3)
    for node in (c, b, a):
        node.stop()
    for node in (a, b):
        corrupt_wal(node)
        node.launch()
    cluster.await_running(a.await_serving(), b.await_serving())
    check_not_failed(a, c)
    c.start()
    await_equal_replicas(a, 3)
    assert drained(a) == OLD + NEW, "the messages"


def test_a_node_for_which_a_repair_waits_is_not_forgotten(cluster):
    """Only an absent mirror holds an intact version of a corrupt chunk. Its replica outlasts the policy, and no backup
    is reported as complete."""
    a, b, _ = cluster.form("disc", "disc", "disc", options=cluster.configured(SCRUBBED))
    policy(a, "nodes", [a.name, b.name])
    a.declare(queue=MIRRORED, durable=True)
    bodies = padded(1000, "stored ")
    fill(a, bodies)
    await_equal_replicas(a, 2)
    b.stop()
    corrupt_stored_message(a, bodies[500])
    check_not_failed(a, b)
    a.ctl("backup", cluster.directory / "backup", exit_code=69, output=f"node {b.name} may still hold")
    a.ctl("clear_policy", "ha")
    b.start()
    wait_for(lambda: not queues_retained_on(b, a), what="the copy is released")
    assert drained(a) == bodies, "the messages"


def test_an_awaited_replica_outlasts_a_restart_of_the_owner(cluster):
    """The owner forgets its repair, but the former mirror still supplies the message later, and brings no acked one back."""
    a, b, c = cluster.form("disc", "disc", "disc", options=cluster.configured(PAGED))
    policy(a, "nodes", [a.name, b.name])
    a.declare(queue=MIRRORED, durable=True)
    bodies = padded(1000, "stored ")
    body = fill_and_page_out(a, bodies)
    await_equal_replicas(a, 2)
    b.stop()
    corrupt_stored_message(a, body)
    channel = a.channel()
    channel.consume(MIRRORED)
    channel.send("basic.ack", delivery_tag=channel.expect("basic.deliver").delivery_tag)
    check_not_failed(a, b)
    a.ctl("clear_policy", "ha")
    a.stop()
    a.start()
    cluster.await_running(a, b.start(), c)
    assert drained(a) == bodies[1:], "the messages"
    wait_for(lambda: not queues_retained_on(b, a), what="the copy is released")


def test_a_corrupt_chunk_is_repaired_when_it_is_read(cluster):
    """An owner that cannot read a chunk gets its messages from another replica, and its consumer misses none."""
    a, _, _ = with_queues(cluster, PAGED)
    for repairs, queue in enumerate((MIRRORED, QUORUM)):
        bodies = padded(1000, f"{queue} ")
        corrupt_stored_message(a, fill_and_page_out(a, bodies, queue))
        assert drained(a, queue) == bodies, f"the messages of {queue}"
        assert a.log().count(REPAIRED) > repairs, "the repair is not logged"


def test_verify_queue_fails_for_an_unreadable_chunk(cluster):
    """verify_queue names the node that cannot read a stored message."""
    a = cluster.node("a", *cluster.configured(PAGED)).start()
    a.declare(queue="m", durable=True)
    corrupt_stored_message(a, fill_and_page_out(a, padded(1000, "verified ")))
    a.ctl("verify_queue", "m", exit_code=69, output=f"node {a.name}: cannot read ")


def test_a_move_reports_the_corrupt_messages_that_it_leaves_behind(cluster):
    """The log and doctor name a queue whose only replica was corrupt when it moved."""
    a, b = cluster.form("disc", "disc", options=cluster.configured(PAGED))
    a.declare(queue="m", durable=True)
    bodies = padded(1000, "moved ")
    corrupt_stored_message(a, fill_and_page_out(a, bodies))
    a.ctl("transfer_queue", "m", b.name)
    lost = len(bodies) - len(drained(b))
    assert lost != 0 and f"{lost} messages of queue 'm' lost" in a.log()
    assert find(b, "damaged")[0]["objects"] == [{"type": "queue", "name": "m", "vhost": "/"}]


def test_the_scrub_repairs_a_chunk_that_no_client_reads(cluster):
    """A mirror finds its corrupt chunk by itself, and repairs it."""
    a, b, _ = nodes = with_queues(cluster, SCRUBBED)
    bodies = padded(1000, "stored ")
    fill(a, bodies, MIRRORED)
    corrupt_stored_message(b, bodies[500])
    wait_for(lambda: REPAIRED in b.log(), what="the mirror repairs its chunk")
    await_repair(cluster, nodes)


def test_a_single_node_reports_a_short_wal(cluster):
    """A node whose WAL has lost its end says so, and serves the messages before the cut."""
    node = cluster.node("a").start()
    node.declare(queue="m", durable=True)
    fill(node, OLD)
    fill(node, NEW)
    node.stop()
    assert "corrupt" not in node.log()
    cut_wal(node)
    assert drained(node.start()) == OLD, "the messages"
    assert "corrupt bytes" in node.log(), node.log()


@pytest.mark.timeout(600 + ROUNDS * WITHIN)
def test_random_damage_to_one_node_at_a_time_loses_nothing(cluster):
    """Rounds of random damage to the files of one node, with a repair after each, lose no replicated message."""
    nodes, choose, confirmed = with_queues(cluster, SCRUBBED), random.Random(SEED), []
    for number in range(ROUNDS):
        victim, end = choose.choice(nodes), choose.choice(["kill", "stop"])
        uses_snapshot = choose.random() < 0.2
        if uses_snapshot:
            getattr(victim, end)()
            take_snapshot(victim)
            start_and_await_repair(cluster, nodes)
        bodies = padded(100, f"round {number}, message ")
        fill_all(choose.choice(nodes), bodies)
        confirmed += bodies
        getattr(victim, end)()
        if uses_snapshot:
            return_to_snapshot(victim)
            done = ["old snapshot"]
        else:
            done = [damage_a_file(victim, choose) for _ in range(choose.randint(1, 2))]
        print(f"seed {SEED}, round {number}: {end} {victim.short}; {'; '.join(done)}", flush=True)
        start_and_await_repair(cluster, nodes)
    check_contents(nodes[0], confirmed)


def test_a_node_with_a_later_snapshot_does_not_overrule_the_serving_majority(cluster):
    """Two nodes return to old snapshots and serve. The third one stays out, and restore_queue fetches what only it has."""
    a, b, c = nodes = cluster.form("disc", "disc", "disc")
    crash_all(nodes)
    for node in (a, b):
        take_snapshot(node)
    for _ in range(3):  # each start begins a term
        cluster.await_running(*[node.await_serving() for node in [node.launch() for node in nodes]])
        c.declare(queue="forgotten", durable=True)
        fill(c, OLD, "forgotten")
        crash_all(nodes)
    for node in (a, b):
        return_to_snapshot(node)
        node.launch()
    cluster.await_running(a.await_serving(), b.await_serving())
    a.declare(queue=QUORUM, durable=True, arguments={"x-queue-type": "quorum"})
    fill(a, NEW, QUORUM)

    c.launch()
    wait_for(lambda: "cannot follow the leader" in c.log(), what="the third node notices the other history")
    c.stop()
    a.ctl("restore_queue", c.directory / "data", "forgotten")
    assert drained(b, QUORUM) == NEW, "the messages of the majority"
    assert drained(b, "forgotten") == 3 * OLD, "the messages of the third node"
