"""Moves of slots and partitions, also during failures."""

import json

from tests.support.clients import confirming
from tests.support.mirrored import policy
from tests.support.partitioned import (
    ack,
    alone,
    await_rest,
    await_shares,
    bodies,
    check_order,
    consumer,
    declare,
    fill,
    key_in,
    lengths,
    partitions,
    publish,
    slot,
    take,
)
from tests.support.waiting import wait_for


def move(node, key, partition):
    node.ctl("move_slots", "q", str(slot(key)), str(partition))


def test_a_moved_key_waits_only_for_itself(cluster):
    """Other moved keys and the other keys of the new partition flow; a requeued message comes first."""
    node, (stuck, native) = alone(cluster, 2)
    free = key_in(0, 2, skip=1)
    reader = consumer(node, "x")
    fill(node, [stuck])
    (held,) = take(reader, 1, acks=False)
    node.ctl("move_slots", "q", "0-8191", "1")
    fill(node, [stuck, free, native], first=1)
    assert sorted(bodies(take(reader, 2))) == sorted([f"{free} 1", f"{native} 1"])
    source, target = (row["waits_for"] for row in partitions(node))
    assert source.startswith(f"acks of older messages, to hand over slots {slot(stuck)}, since 20"), source
    assert (target, node.channel().ready("q")) == (f"partition 0, to take over slots {slot(stuck)}", 1)
    reader.send("basic.reject", delivery_tag=held.delivery_tag, requeue=True)
    check_order(take(reader, 2), [stuck], 2)


def test_moves_of_one_slot_follow_each_other(cluster):
    """A slot goes from A to B to A and on to C before it has drained, and through a restart."""
    node, keys = alone(cluster, 3)
    for number, partition in enumerate((1, 0, 2)):
        fill(node, keys, 5, first=5 * number)
        move(node, keys[0], partition)
    node.restart()
    fill(node, keys, 5, first=15)
    check_order(take(consumer(node, "x", prefetch=3), 60), keys, 20)
    await_rest(node)
    fill(node, keys[:1])
    wait_for(lambda: node.rows("list_partitions", "q", "slot_count")[2]["slot_count"] == 5463)


def test_a_move_keeps_the_properties_of_messages(cluster):
    """Priority and expiry count in a partition that waits for a hand-over."""
    node, keys = alone(cluster, 2, max_priority=5)
    reader = consumer(node, "x")
    fill(node, keys[:1])
    (held,) = take(reader, 1, acks=False)
    move(node, keys[0], 1)
    for number, properties in enumerate(({"priority": 1}, {"priority": 5, "expiration": "50"}, {"priority": 4}), 1):
        fill(node, keys[:1], first=number, **properties)
    reader.expect_silence()
    ack(reader, held)
    assert bodies(take(reader, 2)) == [f"{keys[0]} 3", f"{keys[0]} 1"]


def test_purge_alarm_and_delete_during_a_move(cluster):
    """A purge removes waiting messages and ends the hand-over, also during an alarm; a deletion leaves nothing."""
    node, keys = alone(cluster, 2)
    fill(node, keys)
    move(node, keys[0], 1)
    fill(node, keys)
    node.ctl("set_vm_memory_high_watermark", "0")
    assert node.channel().call("queue.purge", queue="q").message_count == 4
    await_rest(node)
    node.ctl("set_vm_memory_high_watermark", "0.4")
    fill(node, keys)
    wait_for(lambda: node.ctl_code("set_partitions", "q", "5") == 0, what="the alarm has ended")
    assert node.channel().call("queue.delete", queue="q").message_count == 2
    declare(node.restart(), 2)
    assert lengths(node) == [0, 0]


def test_a_policy_partitions_a_queue_in_use(cluster):
    """The policy key partitions an existing queue without loss, its consumer follows, and the number can change."""
    a, b, _ = cluster.form("disc", "disc", "disc")
    a.declare(queue="q", durable=True)
    keys = [key_in(partition, 6) for partition in range(6)]
    reader = consumer(b, "x", prefetch=2)
    for number, count in enumerate((6, 2)):
        fill(a, keys, 10, first=20 * number)
        a.ctl("set_policy", "p", "^q$", json.dumps({"partitions": count}))
        fill(b, keys, 10, first=20 * number + 10)
    check_order(take(reader, 240), keys, 40)
    assert [row["state"] for row in await_rest(a)] == ["running"] * 2
    b.declare(queue="q", durable=True)
    a.ctl("clear_policy", "p")
    assert a.queues(columns=("partitions",)) == [2]


def test_rebalance_moves_partitions_to_a_new_node(cluster):
    """Partitions without mirrors move with their messages, leave no replica behind, and keep their consumers."""
    (a,) = cluster.form("disc")
    keys = declare(a, 6)
    fill(a, keys, 50)
    reader = consumer(a, "x", prefetch=1)
    (held,) = take(reader, 1, acks=False)
    b, c = (cluster.node(name).start("--join", f"localhost:{a.cluster_port}") for name in "bc")
    cluster.await_running(a, b, c)
    assert len(a.rows("rebalance", "all")["moves"]) == 4
    rows = await_rest(b)
    assert sorted(row["node"] for row in rows) == sorted([a.name, b.name, c.name] * 2), "the owners"
    assert [(row["messages"], row["synchronised_mirrors"]) for row in rows] == [(50, [])] * 6
    await_shares(b, x=6)
    reader.connection.close()
    check_order(take(consumer(c, "y"), 300), keys, 50)
    assert held.body.endswith(b" 0")


def test_a_move_survives_the_death_of_every_node(cluster):
    """Source, target and the third node are killed in turn during a hand-over, and then all at once."""
    members = cluster.form("disc", "disc", "disc")
    policy(members[0], "exactly", 2, pattern="^q$", ha_sync_mode="automatic")
    keys = declare(members[0], 3)
    fill(members[0], keys, 5)
    move(members[0], keys[0], 1)
    for number, node in enumerate(members, 1):
        other = members[number % 3]
        wait_for(
            lambda other=other: all(row["synchronised_mirrors"] for row in partitions(other)),
            what="all mirrors are in sync",
        )
        node.kill()
        cluster.await_running(*(one for one in members if one is not node))
        fill(other, keys, 5, first=5 * number)
        node.start()
        cluster.await_running(*members)
    for node in members:
        node.kill()
    cluster.await_running(*[node.await_serving() for node in [node.launch() for node in members]])
    check_order(take(consumer(members[2], "x", prefetch=4), 60), keys, 20)
    assert [row["messages"] for row in await_rest(members[0])] == [0, 0, 0]


def test_publishes_on_their_way_are_not_overtaken(cluster):
    """One channel publishes without a pause while its key moves to and fro: no nack, and the order holds."""
    a, b, c = cluster.form("disc", "disc", "disc")
    keys = declare(a, 3)
    channel, reader = confirming(c.channel()), consumer(b, "x", prefetch=100)
    for turn in range(10):
        for number in range(300 * turn, 300 * turn + 300):
            publish(channel, keys[0], f"{keys[0]} {number}".encode())
        move(a, keys[0], (turn + 1) % 3)
    assert set(channel.outcomes(3000)) == {True}
    check_order(take(reader, 3000), keys[:1], 3000)
