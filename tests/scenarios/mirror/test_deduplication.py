"""Publisher deduplication on real nodes. The mix `retries` of the simulator covers many more orders of events."""

import json
import os
import random

import pytest

from tests.support.clients import PERSISTENT, confirming
from tests.support.doctor import find
from tests.support.load import History, Publisher
from tests.support.mirrored import await_members, await_mirrors, drained, numbered, policy, queue_nodes, serves
from tests.support.waiting import wait_for

PLUGIN_MODE = {"x-message-deduplication": True, "x-deduplication-property": "message-id"}
WINDOW = PLUGIN_MODE | {"x-cache-ttl": 3_600_000}
QUORUM = {"x-queue-type": "quorum"}
KILLS = int(os.environ.get("WARREN_KILLS", "5"))  # the long version has 50


def send(node, bodies, queue="m", exchange="", **properties):
    """Publishes each body with itself as its key, and expects acks."""
    channel = confirming(node.channel())
    wait_for(lambda: serves(channel, queue), what=f"{queue} serves")
    channel.call("confirm.select")
    for body in bodies:
        channel.publish(queue, body, exchange, message_id=body.decode(), **PERSISTENT, **properties)
    assert channel.outcomes(len(bodies), 30) == [True] * len(bodies)
    channel.connection.close()


def column(node, name, queue="m"):
    return dict(node.queues(columns=("name", name)))[queue]


def test_resending_publishers_enqueue_each_message_once_while_nodes_are_killed(cluster):
    """With deduplication, a mirrored and a quorum queue get each resent message once, whichever node is killed."""
    nodes = cluster.form("disc", "disc", "disc")
    policy(nodes[0], ha_sync_mode="automatic")
    histories = {"m": History(), "quorum": History()}
    nodes[0].declare(queue="m", durable=True, arguments=WINDOW)
    nodes[0].declare(queue="quorum", durable=True, arguments=WINDOW | QUORUM)
    publishers = [Publisher(history, nodes, queue, 0, window=100, rate=2000) for queue, history in histories.items()]
    for publisher in publishers:
        publisher.has_message_ids = True
        publisher.start()

    def await_progress():
        before = {queue: len(history.confirmed) for queue, history in histories.items()}
        wait_for(lambda: all(len(histories[queue].confirmed) > count + 100 for queue, count in before.items()), 60)

    for kill in range(KILLS):
        wait_for(lambda: len(queue_nodes(nodes[0])[2]) == 2, 60, "both mirrors are in sync")
        await_members(nodes[0], "abc", "quorum")
        await_progress()
        victim = publishers[kill // 2 % 2].nodes[0] if kill % 2 == 0 else random.choice(nodes)
        victim.kill()
        await_progress()
        victim.start()
    for publisher in publishers:
        publisher.finish()
    for queue, history in histories.items():
        assert not history.errors
        assert sorted(drained(nodes[0], queue)) == sorted(history.attempts), history.summary()
        print(queue, len(history.attempts), "messages,", history.attempts.total() - len(history.attempts), "retries")


@pytest.mark.parametrize("partner", ["disc", "ram"])
@pytest.mark.parametrize("victim", ["owner", "mirror"])
def test_survivor_of_a_pair_remembers_confirmed_keys(cluster, partner, victim):
    """The survivor of a two-node cluster still drops duplicates of confirmed messages."""
    a, b = cluster.form("disc", partner)
    policy(a, ha_sync_mode="automatic")
    a.declare(queue="m", durable=True, arguments=WINDOW)
    await_mirrors(a, "a", "b")
    send(a, numbered(50))
    lost, survivor = (a, b) if victim == "owner" else (b, a)
    lost.kill()
    # Publishes from before the survivor continues alone may be enqueued twice (docs/known-issues.md, entry 86).
    await_mirrors(survivor, survivor.short, "")
    send(survivor, numbered(60))
    assert drained(survivor) == numbered(60)


def test_keys_survive_a_conversion_and_a_restart_with_other_shards(cluster):
    """Deduplication keys survive a conversion and restarts, even after their messages were consumed."""
    (a,) = cluster.form("disc", options=("--shards", "1"))
    a.declare(queue="m", durable=True, arguments=WINDOW)
    send(a, numbered(3000))
    assert len(drained(a)) == 3000
    a.ctl("convert_queue", "m", "quorum")
    # A new number of shards moves the contents of the WAL to the store.
    for shards in ("3", "2"):
        a.stop()
        a.start("--shards", shards)
        send(a, numbered(3000))
    assert drained(a) == []


def test_messages_that_warren_moves_are_no_duplicates(cluster):
    """Dead letters, redriven messages and restored messages are never dropped as duplicates."""
    a, b = cluster.form("disc", "disc")
    a.declare(queue="m", durable=True, arguments=WINDOW | {"x-dead-letter-exchange": "", "x-dead-letter-routing-key": "parked"})
    b.declare(queue="parked", durable=True, arguments=WINDOW)
    send(a, [b"x"])
    send(a, [b"x"], "parked")
    assert drained(a, "parked") == [b"x"]
    channel = a.channel()
    channel.send("basic.reject", delivery_tag=channel.get("m", no_ack=False).delivery_tag, requeue=False)
    wait_for(lambda: channel.ready("parked") == 1, what="the dead letter arrives")
    b.ctl("redrive", "parked")
    a.ctl("backup", str(cluster.directory / "backup"))
    a.ctl("restore_queue", str(cluster.directory / "backup"), "m", "--append")
    assert drained(a) == [b"x", b"x"]


def test_delayed_message_is_checked_when_it_reaches_the_queue(cluster):
    """A delayed message is deduplicated by the queue that it reaches."""
    (a,) = cluster.form("disc")
    channel = a.channel()
    channel.exchange("x-delayed-message", exchange="later", durable=True, arguments={"x-delayed-type": "fanout"})
    channel.bind(channel.queue(queue="m", durable=True, arguments=WINDOW), "later")
    send(a, [b"x", b"x", b"y"], exchange="later", headers={"x-delay": 100})
    wait_for(lambda: channel.ready("m") == 2 and column(a, "duplicates_dropped") == 1, what="all three are due")


def test_unsupported_uses_and_invalid_values_are_refused(cluster):
    """Streams, partitioned queues and exchanges refuse deduplication, and an invalid value gets a 406 with its range."""
    (a,) = cluster.form("disc")
    channel = a.channel()
    for arguments, text in [
        ({"x-queue-type": "stream"}, "streams do not support deduplication; use a quorum queue"),
        ({"x-partitions": 2}, "partitioned queues do not support deduplication"),
        ({"x-cache-ttl": 0}, "'x-cache-ttl' for queue 'q' in vhost '/': the value must be an integer from 1 to"),
    ]:
        channel.send("queue.declare", queue="q", durable=True, arguments=WINDOW | arguments)
        close = channel.expect("channel.close")
        assert (close.reply_code, text in close.reply_text) == (406, True), close.reply_text
        channel = a.channel()
    channel.expect_refusal("exchange.declare", 406, exchange="x", type="fanout", arguments=PLUGIN_MODE)
    a.ctl("set_policy", "p", ".", json.dumps(WINDOW | {"x-cache-size": "many"}), exit_code=69, output="x-cache-size")
    channel.queue(queue="partitioned", durable=True, arguments={"x-partitions": 2})
    channel.queue(queue="m", durable=True)
    a.ctl("set_policy", "p", ".", json.dumps(WINDOW))
    a.ctl("set_partitions", "m", "2", exit_code=65, output="deduplication")
    (problem,) = find(a, "deduplication_without_effect")
    assert "'partitioned'" in problem["text"]
