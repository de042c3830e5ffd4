"""Quorum queues: members, conversion, and what clients see when members fail."""

import contextlib

from tests.support.clients import confirming
from tests.support.load import Consumer, History, Publisher
from tests.support.mirrored import (
    await_equal_replicas,
    await_members,
    confirmed,
    declared_quorum,
    drained,
    fill,
    members_of,
    numbered,
)
from tests.support.waiting import WITHIN, wait_for

OLD = numbered(50, "old")
ELECTION_WAIT = 30  # seconds that an election waits for a missing member after a crash


def three(cluster):
    return cluster.form("disc", "disc", "disc")


@contextlib.contextmanager
def undisturbed_clients(publishing, consuming):
    """Gives a function that waits for further confirms. In the end the clients must have noticed nothing."""
    history = History()
    publisher, consumer = Publisher(history, [publishing], "m", 0), Consumer(history, [consuming], "m")

    def await_confirms():
        wanted = len(history.confirmed) + 60
        wait_for(lambda: len(history.confirmed) > wanted, what="messages flow")

    publisher.start()
    consumer.start()
    await_confirms()
    yield await_confirms
    await_confirms()
    publisher.finish()
    wait_for(lambda: not history.lost(), what="the consumer has all messages")
    consumer.finish()
    history.check()
    assert (history.nacked, history.reconnects, consumer.cancels) == (0, 0, 0), "nacks, reconnects and cancels"


def test_members_are_added_and_removed(cluster):
    """A queue keeps its messages while all its members are replaced; the last member stays."""
    a, b, c = three(cluster)
    declared_quorum([a])
    fill(a, OLD)
    a.ctl("check_if_node_is_quorum_critical", exit_code=69, output="queue 'm' in vhost '/' would lose quorum")
    a.ctl("delete_member", "m", a.name, exit_code=69, output="last_node")
    c.ctl("add_member", "m", b.name)
    assert c.rows("grow", c.name, "even") == [{"vhost": "/", "name": "m", "size": 3, "result": "ok"}]
    a.ctl("await_online_quorum_plus_one")
    a.ctl("verify_queue", "m")
    b.ctl("delete_member", "m", a.name)
    assert members_of(b) == "bc"
    b.ctl("shrink", b.name, output="ok")
    await_members(c, "c")
    a.ctl("peek", "m", "2", output="old1")
    assert drained(a) == OLD, "the messages"


def test_commands_cover_all_partitions(cluster):
    """Conversion, status, peek and changes of members reach every partition of a queue, or the one that they name."""
    a, b, c = three(cluster)
    a.declare(queue="m", durable=True, arguments={"x-partitions": 2})
    fill(a, OLD)
    a.ctl("convert_queue", "m", "quorum")
    assert sorted(row["partition"] for row in b.rows("quorum_status", "m") if row["Commit Index"] != "") == [
        0,
        0,
        0,
        1,
        1,
        1,
    ]
    b.ctl("peek", "m", len(OLD), output="old")
    b.ctl("peek", "m", len(OLD) + 1, exit_code=69, output="does not have a message")
    b.ctl("delete_member", "m", a.name, "--partition", 1)
    c.ctl("check_if_node_is_quorum_critical", exit_code=69, output="partition 1 of queue 'm'")
    b.ctl("delete_member", "m", a.name)
    assert members_of(b) == "bbcc"
    assert sorted(drained(a)) == sorted(OLD), "the messages"


def test_conversion_under_load_is_not_noticed(cluster):
    """A classic queue becomes a quorum queue and a classic one again, and its clients notice nothing."""
    a, b, c = three(cluster)
    a.declare(queue="m", durable=True)
    with undisturbed_clients(b, c) as await_confirms:
        for kind, members in (("quorum", 3), ("classic", 0), ("quorum", 3)):
            b.ctl("convert_queue", "m", kind)
            [(listed_kind, listed)] = b.queues(columns=("type", "members"))
            assert (listed_kind, len(listed)) == (kind, members)
            await_confirms()


def test_owners_change_without_nacks(cluster):
    """Publishes get no nack and consumers stay when the owner is drained, the queue is transferred, or its owner is
    killed."""
    a, b, c = declared_quorum(three(cluster))
    with undisturbed_clients(b, c) as await_confirms:
        a.ctl("drain")
        wait_for(lambda: b.queues(columns=("leader",)) in ([b.name], [c.name]), what="another node owns the queue")
        a.ctl("revive")
        await_members(a, "abc")
        a.ctl("transfer_queue", "m", a.name)
        await_confirms()
        a.kill()


def test_a_minority_neither_confirms_nor_delivers(cluster):
    """One of two members serves nobody although the cluster has a majority, and continues when the other one is
    back."""
    a, b, c = three(cluster)
    declared_quorum([a])
    a.ctl("add_member", "m", b.name)
    fill(a, OLD)
    consumer, publisher = a.channel(), confirming(c.channel())
    consumer.call("basic.qos", prefetch_count=1)
    consumer.consume("m")
    first = consumer.expect("basic.deliver")
    b.kill()
    cluster.await_running(a, c)
    assert c.queues(columns=("state",)) == ["minority"]
    publisher.publish("m", b"waiting")
    consumer.send("basic.ack", delivery_tag=first.delivery_tag)
    consumer.expect_silence(1.5)
    publisher.expect_silence()
    b.start()
    assert confirmed(publisher), "the publish that has waited"
    assert consumer.expect("basic.deliver", within=15).body == OLD[1]
    fill(c, [b"new"])


def test_any_majority_has_all_messages_after_a_crash(cluster):
    """All nodes are killed; without the owner, the others have every confirmed message, also a transient one."""
    a, b, c = declared_quorum(three(cluster))
    fill(b, OLD)
    confirming(a.channel()).publish_confirmed("m", b"transient")
    for node in (a, b, c):
        node.kill()
    for node in [b.launch(), c.launch()]:
        node.await_serving()
    wait_for(
        lambda: "continuing without a member" in b.log() + c.log(), ELECTION_WAIT + WITHIN, "the election ends without a"
    )
    wait_for(lambda: c.queues(columns=("state",)) == ["running"], what="the queue has an owner")
    await_members(c, "bc")
    assert drained(c) == [*OLD, b"transient"], "the messages"
    a.start()
    await_members(a, "abc")
    a.ctl("verify_queue", "m")


def test_force_boot_lets_one_member_serve(cluster):
    """After force_boot, the only remaining member serves its replica, which may lack confirmed messages. The others
    rejoin when they return, and republish their messages as flagged duplicates."""
    a, b, c = declared_quorum(three(cluster))
    fill(a, OLD)
    await_equal_replicas(a, 3)  # a confirm does not show that c has the message
    for node in (c, a, b):
        node.freeze()
    for node in (c, a, b):
        node.kill()
    c.launch().await_operators()
    wait_for(lambda: c.ctl_code("force_boot") == 0, what="force_boot is accepted")
    c.await_serving()
    await_members(c, "c")
    fill(c, [b"new"])
    a.start()
    b.start()
    await_members(c, "abc")
    for node in (a, b):
        wait_for(lambda node=node: "divergent messages republished" in node.log(), what=f"{node.short} republishes")
    assert drained(c, skips_flagged_copies=True) == [*OLD, b"new"], "the messages"
