"""Consumers of partitioned queues: shares, prefetch, and hand-overs between them."""

import collections

from tests.support.clients import confirming
from tests.support.partitioned import (
    ack,
    alone,
    await_shares,
    bodies,
    check_order,
    consumer,
    declare,
    fill,
    partitions,
    take,
)
from tests.support.waiting import wait_for


def test_one_consumer_reads_all_partitions_in_turn(cluster):
    """With prefetch 1 over 8 partitions on three nodes, one message is out at a time, and no partition starves."""
    a, b, c = cluster.form("disc", "disc", "disc")
    keys = declare(a, 8)
    fill(b, keys, 20)
    reader = consumer(c, "x", prefetch=1)
    first = take(reader, 1, acks=False)
    ack(reader, first[0])
    messages = first + take(reader, 159)
    check_order(messages, keys, 20)
    assert {body.split()[0] for body in bodies(messages[:40])} == set(keys), "the keys of the first deliveries"


def test_prefetch_and_multiple_acks_span_partitions(cluster):
    """Both prefetch limits count all partitions, and one ack covers all."""
    node, keys = alone(cluster, 8)
    fill(node, keys, 10)
    for is_global in (False, True):
        channel = node.channel()
        channel.call("basic.qos", prefetch_count=5, global_=is_global)
        channel.consume("q")
        ack(channel, take(channel, 5, acks=False)[-1], multiple=True)
        take(channel, 5, acks=False)
        channel.close()
    wait_for(lambda: node.channel().ready("q") == 70)


def test_consumers_share_with_the_least_movement(cluster):
    """A consumer that joins takes its share and nothing else moves; one that leaves gives only its own."""
    node, _ = alone(cluster, 12)
    readers, before = {}, [None] * 12
    for tag in "wxyz":
        readers[tag] = consumer(node, tag)
        after = await_shares(node, **dict.fromkeys(readers, 12 // len(readers)))
        assert {new for old, new in zip(before, after) if old != new} == {tag}, "the consumers that got partitions"
        before = after
    readers["x"].call("basic.cancel", consumer_tag="x")
    after = await_shares(node, w=4, y=4, z=4)
    assert {old for old, new in zip(before, after) if old != new} == {"x"}, "the consumers that lost partitions"


def test_partitions_go_to_the_consumers_of_their_node(cluster):
    """With two consumers at each of three nodes, all twelve partitions are consumed where they are."""
    members = cluster.form("disc", "disc", "disc")
    declare(members[0], 12)
    for node in members:
        for number in range(2):
            consumer(node, f"{node.name}/{number}")

    def all_are_local():
        rows = partitions(members[0])
        shares = collections.Counter(row["consumer"] for row in rows)
        return set(shares.values()) == {2} and all(row["consumer"].startswith(f"{row['node']}/") for row in rows)

    wait_for(all_are_local)


def test_further_consumers_stand_by(cluster):
    """Of 20 consumers of 8 partitions 12 are listed as waiting, and take over in a rolling restart of all."""
    node, keys = alone(cluster, 8)
    readers = [consumer(node, f"old{number}") for number in range(20)]

    def statuses():
        return sorted(row["activity_status"] for row in node.rows("list_consumers", "activity_status"))

    wait_for(lambda: statuses() == ["up"] * 8 + ["waiting"] * 12, what="12 consumers stand by")
    for number, reader in enumerate(readers):
        reader.connection.close()
        readers[number] = consumer(node, f"new{number}")
    wait_for(lambda: statuses() == ["up"] * 8 + ["waiting"] * 12, what="12 consumers stand by")
    tags = [row["consumer"] for row in partitions(node)]
    fill(node, keys)
    for key, tag in zip(keys, tags):
        readers[int(tag[3:])].expect_bodies(f"{key} 0".encode())


def test_hand_over_waits_for_acks(cluster):
    """A joining consumer waits only in the partitions with unacked messages, and an operator sees which."""
    node, keys = alone(cluster, 4)
    fill(node, keys, 2)
    old = consumer(node, "old")
    held = take(old, 8, acks=False)
    new = consumer(node, "new")
    moved = [key for key, tag in zip(keys, await_shares(node, old=2, new=2)) if tag == "new"]
    for message in held:
        if message.body.startswith(f"{moved[0]} ".encode()):
            ack(old, message)
    fill(node, moved, first=2)
    assert bodies(take(new, 1)) == [f"{moved[0]} 2"]
    (waiting,) = [row for row in partitions(node) if row["waits_for"]]
    assert waiting["partition"] == keys.index(moved[1])
    assert waiting["waits_for"][:32] == "acks of a former consumer, since"
    old.connection.close()
    messages = take(new, 7)
    check_order(messages, moved[1:], 3)
    assert sum(message.redelivered for message in messages) == 6


def test_hand_over_continues_after_a_restart_of_its_source(cluster):
    """The moved keys do not wait for cluster_publish_timeout."""
    a, b, c = cluster.form("disc", "disc", "disc")
    b.declare(queue="p", durable=True)
    publisher = confirming(b.channel())
    publisher.bind("p", "amq.fanout")
    for number in range(60):
        if number == 30:
            a.ctl("set_partitions", "p", "3")
        publisher.publish(str(number), b"m", exchange="amq.fanout", delivery_mode=2)
        publisher.expect("basic.ack")
    b.stop()
    cluster.await_running(a, c)
    cluster.await_running(a, b.start(), c)
    channel = a.channel()
    channel.call("basic.consume", queue="p", no_ack=True)
    for _ in range(60):
        channel.expect("basic.deliver", 15)


def test_a_full_consumer_holds_only_its_own_keys(cluster):
    """A consumer that never acks releases the messages that it had no room for, without the redelivered flag."""
    node, keys = alone(cluster, 4)
    fill(node, keys, 3)
    (stuck,) = bodies(take(consumer(node, "old", prefetch=1), 1, acks=False))
    new = consumer(node, "new")
    moved = [
        key
        for key, tag in zip(keys, await_shares(node, old=2, new=2))
        if tag == "new" and not stuck.startswith(f"{key} ")
    ]
    messages = take(new, 3 * len(moved))
    check_order(messages, moved, 3)
    assert {message.redelivered for message in messages} == {False}


def test_a_cancelled_consumer_keeps_its_keys(cluster):
    """After basic.cancel a key waits until its message is acked; a new consumer that dies meanwhile is replaced."""
    node, (key,) = alone(cluster, 1)
    fill(node, [key], 2)
    old = consumer(node, "old", prefetch=1)
    (held,) = take(old, 1, acks=False)
    old.call("basic.cancel", consumer_tag="old")
    second, third = consumer(node, "second"), consumer(node, "third")
    second.expect_silence()
    second.connection.close()
    third.expect_silence()
    ack(old, held)
    assert bodies(take(third, 1)) == [f"{key} 1"]


def test_requeued_messages_come_before_later_ones(cluster):
    """After nack, reject and recover the messages come again before all that the client has not got."""
    node, keys = alone(cluster, 4)
    fill(node, keys, 10)
    reader = consumer(node, "x", prefetch=4)
    take(reader, 4, acks=False)
    reader.call("basic.recover", requeue=True)
    reader.send("basic.nack", delivery_tag=take(reader, 4, acks=False)[-1].delivery_tag, multiple=True, requeue=True)
    check_order(take(reader, 40), keys, 10)
    reader.call("basic.cancel", consumer_tag="x")
    fill(node, keys, 2)
    reader = consumer(node, "y", prefetch=1)
    reader.send("basic.reject", delivery_tag=take(reader, 1, acks=False)[0].delivery_tag, requeue=True)
    check_order(take(reader, 8), keys, 2)


def test_get_and_no_ack_keep_the_order(cluster):
    """basic.get skips only partitions with unacked messages of other channels; a consumer without acks reads all."""
    node, keys = alone(cluster, 2)
    fill(node, keys[1:], 2)
    first, second = node.channel(), node.channel()
    held = first.get("q", no_ack=False)
    assert second.get("q") is None
    ack(first, held)
    assert wait_for(lambda: second.get("q")).body == f"{keys[1]} 1".encode()
    fill(node, keys, 50)
    check_order(take(consumer(node, "x", no_ack=True), 100, acks=False), keys, 50)
