"""Keys, confirms, transactions and limits of partitioned queues."""

import json

from tests.support.clients import confirming
from tests.support.partitioned import (
    SLOTS,
    ack,
    alone,
    await_rest,
    check_order,
    consumer,
    declare,
    fill,
    lengths,
    partitions,
    publish,
    slot,
    take,
)
from tests.support.waiting import wait_for


def test_header_then_routing_key_chooses_the_partition(cluster):
    """The key is the header, of any type, or else the routing key; hash tags and fanout exchanges work."""
    node, _ = alone(cluster, 256)
    channel = confirming(node.channel())
    channel.bind("q", "amq.fanout")
    for key, text in (
        ("foo", "foo"),
        (1234, "1234"),
        (1 << 40, str(1 << 40)),
        (True, "true"),
        ("{foo}.bar", "foo"),
        (None, "route"),
    ):
        channel.publish_confirmed("route", b"", "amq.fanout", headers={"x-partition-key": key})
        assert lengths(node).index(1) == slot(text) * 256 // SLOTS, f"the partition of {key!r}"
        assert channel.call("queue.purge", queue="q").message_count == 1
    assert node.rows("key_slot", "{user1000}.following") == [{"slot": 3443}]


def test_messages_without_a_key_spread(cluster):
    """Messages whose routing key is empty or the queue's name go to all partitions in turn."""
    node, _ = alone(cluster, 4)
    channel = confirming(node.channel())
    channel.bind("q", "amq.fanout")
    for _ in range(64):
        channel.publish("q")
        channel.publish("", exchange="amq.fanout")
    channel.outcomes(128)
    assert lengths(node) == [32] * 4


def test_invalid_declarations_are_refused(cluster):
    """What cannot work on the whole queue is refused with 406 and the reason."""
    node, _ = alone(cluster, 2)
    channel = node.channel()
    for count in (0, 257, -1, "4"):
        channel.expect_refusal("queue.declare", 406, queue="other", arguments={"x-partitions": count})
    for reason, flags, more in (
        ("it is exclusive", {"exclusive": True}, {}),
        ("it is auto-delete", {"auto_delete": True}, {}),
        ("it was declared with x-expires", {}, {"x-expires": 1000}),
        ("it was declared with x-single-active-consumer", {}, {"x-single-active-consumer": True}),
    ):
        text = f"queue 'other' in vhost '/' cannot have partitions: {reason}"
        channel.expect_refusal(
            "queue.declare", 406, text, queue="other", arguments={"x-partitions": 2, **more}, **flags
        )
    channel.expect_refusal("queue.declare", 406, queue="q", durable=True, arguments={"x-partitions": 3})
    channel.expect_refusal("basic.consume", 406, queue="q", exclusive=True)
    channel.expect_refusal("basic.consume", 406, queue="q", arguments={"x-priority": 1})
    for definition in ({"partitions": 0}, {"partitions": 2, "expires": 1000}):
        node.ctl("set_policy", "p", "^q$", json.dumps(definition), exit_code=69)
    assert node.queues() == ["q"]


def test_counts_purge_and_delete_cover_all_partitions(cluster):
    """queue.declare-ok, get-ok, purge and the conditions of a deletion count all partitions, through any node."""
    a, b, c = cluster.form("disc", "disc", "disc")
    keys = declare(a, 6)
    assert sorted(row["node"] for row in partitions(c)) == sorted([a.name, b.name, c.name] * 2), "the owners"
    fill(b, keys, 3)
    channel = c.channel()
    assert (channel.ready("q"), channel.get("q").message_count) == (18, 17)
    assert b.queues(columns=("name", "messages", "partitions")) == [("q", 17, 6)]
    channel.expect_refusal("queue.delete", 406, "queue 'q' in vhost '/' not empty", queue="q", if_empty=True)
    assert (channel.call("queue.purge", queue="q").message_count, channel.get("q")) == (17, None)
    fill(b, keys[-1:])
    assert channel.drain("q") == [f"{keys[-1]} 0".encode()]
    reader = consumer(a, "x")
    wait_for(lambda: channel.call("queue.declare", queue="q", passive=True).consumer_count == 1)
    channel.expect_refusal("queue.delete", 406, "queue 'q' in vhost '/' in use", queue="q", if_unused=True)
    channel.call("queue.delete", queue="q")
    assert reader.expect("basic.cancel").consumer_tag == "x"
    reader.expect_silence()
    assert b.queues() == []


def test_a_transaction_follows_a_move(cluster):
    """A transaction covers several partitions, and uses the slots at the time of its commit."""
    node, keys = alone(cluster, 3)
    channel = node.channel()
    channel.call("tx.select")
    for key in keys:
        publish(channel, key, b"")
    assert channel.ready("q") == 0
    node.ctl("move_slots", "q", str(slot(keys[0])), "2")
    await_rest(node)
    channel.call("tx.commit")
    assert lengths(node) == [0, 1, 2]


def test_a_length_limit_is_shared(cluster):
    """Each partition has its share of a length limit, and a full one does not hold back the confirms of others."""
    node, keys = alone(cluster, 4, max_length=10, overflow="reject-publish")
    channel = confirming(node.channel())
    for key in keys:
        for _ in range(4):
            publish(channel, key, b"")
    assert channel.outcomes(16) == [True, True, True, False] * 2 + [True, True, False, False] * 2


def test_dead_letters_get_the_slot_of_their_new_key(cluster):
    """Messages expire in every partition, die under the queue's name, and are routed by their new key."""
    node, keys = alone(cluster, 4)
    channel = confirming(node.channel())
    channel.bind("q", "amq.fanout")
    dying = {
        "x-partitions": 3,
        "x-message-ttl": 1,
        "x-dead-letter-exchange": "amq.fanout",
        "x-dead-letter-routing-key": keys[2],
    }
    channel.call("queue.declare", queue="first", durable=True, arguments=dying)
    for _ in range(48):
        channel.publish_confirmed("first", delivery_mode=2)
    wait_for(lambda: lengths(node) == [0, 0, 48, 0], what="all messages have died")
    assert {message.properties["headers"]["x-first-death-queue"] for message in take(consumer(node, "x"), 48)} == {
        "first"
    }


def test_an_unavailable_partition_stops_only_its_keys(cluster):
    """With one node down its keys are nacked, others flow, and consumers get its messages when it is back."""
    a, b, c = cluster.form("disc", "disc", "disc")
    keys = declare(a, 3)
    fill(b, keys[:1])
    a.kill()
    cluster.await_running(b, c)
    reader, channel = consumer(b, "x"), confirming(c.channel())
    for key in keys:
        publish(channel, key, f"{key} 0".encode())
    for _ in range(50):
        channel.publish("q", b"any")
    assert channel.outcomes(53) == [False] + [True] * 52
    take(reader, 52)
    assert c.queues(columns=("name", "state")) == [("q", "degraded")]
    channel.expect_refusal("queue.purge", 404, queue="q")
    a.start()
    check_order(take(reader, 1), keys[:1], 1)


def test_a_removed_node_leaves_empty_partitions(cluster):
    """The partitions of a node that is removed continue empty on other nodes, and all others keep their messages."""
    a, b, c = cluster.form("disc", "disc", "disc")
    keys = declare(a, 3)
    fill(b, keys)
    reader = consumer(c, "x")
    held = take(reader, 3, acks=False)
    a.kill()
    cluster.await_running(b, c)
    b.ctl("forget_cluster_node", a.name, "--accept-loss")
    assert [row["messages"] for row in await_rest(b)] == [0, 1, 1]
    ack(reader, held[-1], multiple=True)
    fill(b, keys, 2)
    check_order(take(reader, 6), keys, 2)


def test_get_never_reports_unreachable_messages_as_empty(cluster):
    """basic.get serves the other partitions, then waits for an unresponsive node, and fails for one that is down."""
    a, b, c = cluster.form("disc", "disc", "disc")
    keys = declare(a, 3)
    fill(a, keys, delivery_mode=2)
    channel = a.channel()
    c.freeze()
    wait_for(lambda: a.running() == "ab")
    assert channel.get("q") and channel.get("q")
    channel.send("basic.get", queue="q", no_ack=True)
    channel.expect_silence()
    fill(a, keys[:1], first=1)
    channel.expect("basic.get-ok")
    channel.send("basic.get", queue="q", no_ack=True)
    c.thaw_and_rejoin()
    channel.expect("basic.get-ok")
    assert channel.get("q") is None
    b.stop()
    cluster.await_running(a, c)
    channel.expect_refusal("basic.get", 404, queue="q")


def test_declare_never_reports_unreachable_messages_as_empty(cluster):
    """A passive declaration waits for an unresponsive partition, and fails for one that is down. A regular one succeeds."""
    a, b, c = cluster.form("disc", "disc", "disc")
    keys = declare(a, 3)
    fill(a, [keys[row["partition"]] for row in partitions(a) if row["node"] == c.name], 5)
    channel = a.channel()

    def declared_count():
        return a.channel().call("queue.declare", queue="q", durable=True, arguments={"x-partitions": 3}).message_count

    c.freeze()
    wait_for(lambda: a.running() == "ab")
    channel.send("queue.declare", queue="q", passive=True)
    channel.expect_silence()
    assert declared_count() == 1
    c.thaw_and_rejoin()
    assert channel.expect("queue.declare-ok").message_count == 5
    c.stop()
    cluster.await_running(a, b)
    channel.expect_refusal("queue.declare", 404, queue="q", passive=True)
    assert declared_count() == 1


def test_a_client_that_leaves_during_a_wait_releases_its_messages(cluster):
    """The unacked messages of a client return at once if it disconnects while it waits for an unresponsive partition."""
    a, _, c = cluster.form("disc", "disc", "disc")
    declare(a, 3)
    observer = confirming(a.channel())
    observer.queue(queue="other")
    observer.publish_confirmed("other", b"x")
    c.freeze()
    wait_for(lambda: a.running() == "ab")
    for method, arguments in (("queue.declare", {"passive": True}), ("basic.get", {})):
        leaving = a.channel()
        assert leaving.get("other", no_ack=False)
        leaving.send(method, queue="q", **arguments)
        leaving.expect_silence()
        leaving.connection.close_socket()
        wait_for(lambda: observer.ready("other") == 1, what=f"the message returns after {method}")


def test_a_shovel_uses_the_available_partitions(cluster):
    """A shovel starts, and forwards the messages of the available partitions, while another partition is down."""
    a, b, c = cluster.form("disc", "disc", "disc")
    fill(a, declare(a, 3))
    c.stop()
    cluster.await_running(a, b)
    a.declare(queue="out", durable=True)
    shovel = {"src-uri": "amqp://", "src-queue": "q", "dest-uri": "amqp://", "dest-queue": "out"}
    a.ctl("set_parameter", "shovel", "s", json.dumps(shovel))
    channel = a.channel()
    wait_for(lambda: channel.ready("out") == 2)


def test_a_refused_deletion_holds_up_no_publish(cluster):
    """While a node is unresponsive, a conditional deletion fails before any partition agrees to it. So the partitions
    need no majority to confirm later publishes."""
    a, b, c = cluster.form("disc", "disc", "disc")
    keys = declare(a, 3)
    local = [keys[row["partition"]] for row in partitions(a) if row["node"] == a.name]
    channel = a.channel()
    c.freeze()
    wait_for(lambda: a.running() == "ab")
    for condition in ("if_empty", "if_unused"):
        channel.expect_refusal("queue.delete", 404, queue="q", **{condition: True})
    b.freeze()
    publisher = confirming(a.channel())
    publish(publisher, local[0], b"x")
    assert publisher.outcomes(1) == [True]
