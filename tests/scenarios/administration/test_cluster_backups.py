"""One backup of a whole cluster, and its restoration into clusters of other sizes."""

import json
import time

from tests.support import partitioned
from tests.support.backlogs import backlog, depth
from tests.support.clients import PERSISTENT, confirming
from tests.support.cluster import PROMPT_REPAIR
from tests.support.load import History, Publisher
from tests.support.mirrored import await_members, await_mirrors, drained, fill, numbered, policy
from tests.support.waiting import wait_for

QUORUM = {"x-queue-type": "quorum"}
HOPS = [f"hop{number}" for number in range(5)]
LARGE = b"L" * (5 << 20)  # needs more than one piece
PAGED_COUNT = 2000
DELAY_S = 3


def declare_hops(members):
    """Each node owns a queue whose messages expire into that of the next node, so some are always on their way."""
    for number, (node, queue) in enumerate(zip(members, HOPS)):
        arguments = dict(QUORUM) if number % 2 else {}
        if queue != HOPS[-1]:
            arguments |= {"x-message-ttl": 100, "x-dead-letter-exchange": "", "x-dead-letter-routing-key": HOPS[number + 1]}
        node.declare(queue=queue, durable=True, arguments=arguments)


def fill_each_type(a, b, c, d, ram):
    """Returns the keys of the partitioned queue, whose slots are being handed over."""
    policy(a, "exactly", 2, ha_sync_mode="automatic")
    b.declare(queue="m", durable=True, arguments={"x-max-priority": 2})
    fill(b, numbered(3))
    confirming(b.channel()).publish_confirmed("m", LARGE, priority=2, **PERSISTENT)
    ram.declare(queue="paged", durable=True)
    backlog(ram, "paged", PAGED_COUNT, 1000)
    fill(ram, [b"last"], "paged")
    c.declare(queue="log", durable=True, arguments={"x-queue-type": "stream"})
    fill(c, numbered(5), "log")
    d.declare(queue="transient")
    keys = partitioned.declare(d, 3)
    partitioned.fill(d, keys, 2)
    d.ctl("move_slots", "q", partitioned.slot(keys[2]), 0)
    partitioned.fill(d, keys, 2, first=2)
    return keys


def hold_delayed(node):
    """Returns the earliest time at which the first of two delayed messages may reach the queue `due`."""
    channel = confirming(node.channel())
    channel.exchange("x-delayed-message", exchange="later", durable=True, arguments={"x-delayed-type": "fanout"})
    channel.bind(channel.queue(queue="due", durable=True), "later")
    due_at = time.monotonic() + DELAY_S
    for body, delay_s in ((b"soon", DELAY_S), (b"late", 3600)):
        channel.publish_confirmed("", body, "later", headers={"x-delay": delay_s * 1000}, **PERSISTENT)
    return due_at


def check_restored(node, confirmed, keys, due_at):
    assert node.queues() == sorted([*HOPS, "due", "log", "m", "paged", "q"])
    wait_for(lambda: depth(node, "due") > 0, what="the delayed message")
    # It comes twice if it was on its way during the backup or a restart.
    assert time.monotonic() >= due_at and set(drained(node, "due")) == {b"soon"}
    for queue in HOPS[:-1]:
        wait_for(lambda queue=queue: depth(node, queue) == 0, what=f"the dead letters leave {queue}")
    assert confirmed - set(drained(node, HOPS[-1])) == set(), "the lost messages"
    assert drained(node) == [LARGE, *numbered(3)]
    assert [body.strip() for body in drained(node, "paged")] == [b"%07d" % n for n in range(PAGED_COUNT)] + [b"last"]
    partitioned.check_order(partitioned.take(partitioned.consumer(node, "all"), 4 * len(keys)), keys, 4)
    fill(node, [b"new"], "log")
    reader = node.channel()
    reader.call("basic.qos", prefetch_count=10)
    reader.consume("log", arguments={"x-stream-offset": 3})
    reader.expect_bodies(b"x3", b"x4", b"new")


def test_five_nodes_under_load_are_restored_into_three_and_into_one(cluster):
    """One backup has all types of queues, and every confirmed message while dead letters pass between the nodes."""
    config, backup = cluster.directory / "paged.conf", cluster.directory / "backup"
    config.write_text("queue_hot_memory.absolute = 256KiB\n")
    members = cluster.form("disc", "disc", "disc", "disc", "ram", options=("--config", str(config), "--shards", "2"))
    declare_hops(members)
    keys = fill_each_type(*members)
    history = History()
    publisher = Publisher(history, members[:1], HOPS[0], 1, rate=1000)
    publisher.start()
    wait_for(lambda: depth(members[-1], HOPS[-1]) > 100, what="the first dead letters")
    due_at = hold_delayed(members[1])
    confirmed = set(history.confirmed.copy())
    members[-1].ctl("backup", backup, output="Queues: 11.")
    publisher.finish()
    assert not history.errors and history.nacked == 0
    for node in members:
        node.end()

    x, y, z = (cluster.node(name) for name in "xyz")
    listing = x.ctl("restore", backup, output="The backup started at 20")
    for row in ("m\tclassic\t4", f"paged\tclassic\t{PAGED_COUNT + 1}", "log\tstream\t5", "q\tclassic\t12", "later\tdelayed"):
        assert f"/\t{row}" in listing
    alone = cluster.node("alone", "--shards", "3")
    for node in (alone, x):
        node.ctl("restore", backup, node.directory / "data", output="under any name")
    check_restored(alone.start().restart(), confirmed, keys, due_at)
    alone.end()
    x.start("--shards", "1", *cluster.configured(PROMPT_REPAIR))
    cluster.await_running(x, *(node.start("--join", f"localhost:{x.cluster_port}") for node in (y, z)))
    await_members(x, "xyz", HOPS[1])
    policy(x, ha_sync_mode="automatic")
    await_mirrors(x, "x", "yz")
    check_restored(z, confirmed, keys, due_at)


def test_a_backup_names_the_queues_that_it_would_lack(cluster):
    """A backup fails and leaves nothing if a queue's only replica is missing; it is complete if one of several is
    missing."""
    a, b, c = cluster.form("disc", "disc", "disc")
    backup = cluster.directory / "backup"
    c.declare(queue="plain", durable=True)
    c.declare(queue="safe", durable=True, arguments=QUORUM)
    fill(c, numbered(7), "safe")
    text = a.ctl("backup", "--node-only", cluster.directory / "copy", output="not a backup of the cluster")
    assert "queue 'plain' in vhost '/'" in text
    c.kill()
    text = a.ctl("backup", backup, exit_code=69, output=f"{c.name}, is down:\n  queue 'plain' in vhost '/'")
    assert "'safe'" not in text and not backup.exists()
    partial = cluster.directory / "partial"
    text = a.ctl("backup", "--skip-unavailable", partial, output="Queues: 1. Messages: 7.\nThe messages of the following")
    assert "queue 'plain'" in text and "queue 'plain'" in a.ctl("restore", partial)
    a.ctl("restore", partial, cluster.directory / "restored", output="queue 'plain'")
    a.ctl("restore_queue", partial, "plain", "--dry-run", exit_code=65, output="contains no complete replica")
    b.ctl("delete_queue", "plain")
    b.ctl("backup", backup, output="Queues: 1. Messages: 7.")


def test_a_restore_reports_skipped_queues_that_the_backup_does_not_name(cluster):
    """A backup names at most 1,000 skipped queues. The restore of another one fails too."""
    a, _, c = cluster.form("disc", "disc", "disc")
    backup, file = cluster.directory / "backup", cluster.directory / "definitions.json"
    queue = {"vhost": "/", "durable": True, "auto_delete": False, "arguments": {}}
    file.write_text(json.dumps({"queues": [{"name": f"q{number:04}", **queue} for number in range(3300)]}))
    c.ctl("import_definitions", file)
    c.declare(queue="skipped", durable=True)
    a.declare(queue="saved", durable=True)
    c.stop()
    assert "'skipped'" not in a.ctl("backup", "--skip-unavailable", backup, output="\n  and ")
    a.ctl("restore_queue", backup, "skipped", "--dry-run", exit_code=65, output="contains no complete replica")
    a.ctl("restore_queue", backup, "saved", "--dry-run")
