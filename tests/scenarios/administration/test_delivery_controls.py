"""Pauses, rate limits, and the delivery limits and retry delays of classic queues, on real nodes."""

import time

import pytest

from tests.support.api import metric, single
from tests.support.backlogs import depth
from tests.support.clients import PERSISTENT, confirming
from tests.support.mirrored import await_mirrors, await_owner, drained, fill, mirrored, numbered, policy, serves
from tests.support.paths import BUILD
from tests.support.waiting import wait_for

PARKS = {"x-dead-letter-exchange": "", "x-dead-letter-routing-key": "parked"}


def requeue(channel, message):
    channel.send("basic.reject", delivery_tag=message.delivery_tag, requeue=True)


def count_of(message):
    return (message.properties.get("headers") or {}).get("x-delivery-count", 0)


@pytest.mark.parametrize("kinds", [("disc", "disc", "disc"), ("disc", "ram")])
def test_a_pause_outlasts_a_move_a_failover_and_a_restart(cluster, kinds):
    a, b, *_ = members = mirrored(cluster, *kinds)
    consumer = a.channel()
    consumer.consume("m", no_ack=True)
    b.ctl("pause_queue", "m")
    fill(a, numbered(3))
    a.ctl("transfer_queue", "m", b.name)
    await_mirrors(a, "b", "".join(node.short for node in members if node is not b))
    b.kill()
    await_owner(a, *(node for node in members if node is not b))
    b.start()
    fill(a, [b"last"])
    assert b.channel().get("m") is None
    consumer.expect_silence()
    b.ctl("resume_queue", "m")
    consumer.expect_bodies(*numbered(3), b"last")


def test_a_pause_warns_of_limits_and_is_shown(cluster):
    api = single(cluster)
    a = api.node
    a.declare(queue="q", arguments={"x-message-ttl": 60_000, "x-max-length": 5, "x-delivery-rate": 2})
    a.declare(queue="log", durable=True, arguments={"x-queue-type": "stream"})
    warnings = a.run_ctl(BUILD, ["pause_queue", "q"], None).stderr
    assert "TTL of 60000 ms" in warnings and "limit of 5 messages" in warnings
    assert (api.get("queues/%2F/q")["state"], metric(a, "rabbitmq_queue_paused")) == ("paused", 1)
    assert metric(a, "rabbitmq_queue_delivery_rate_limit") == 2
    api.put("queues/%2F/q/resume", status=204)
    assert (api.get("queues/%2F/q")["state"], metric(a, "rabbitmq_queue_paused")) == ("running", 0)
    wait_for(lambda: all(f"admin: {verb}_queue: queue 'q'" in a.log() for verb in ("pause", "resume")), what="audit lines")
    api.fails("PUT", "queues/%2F/log/pause", None, 400, "streams cannot be paused")
    for arguments in ({"x-queue-type": "stream", "x-delivery-rate": 1}, {"x-delivery-rate": -1}):
        a.channel().expect_refusal("queue.declare", 406, queue="wrong", durable=True, arguments=arguments)


@pytest.mark.parametrize("arguments", [{}, {"x-queue-type": "quorum"}, {"x-partitions": 2}])
def test_the_rate_covers_the_consumers_of_all_nodes(cluster, arguments):
    rate, count = 40, 60
    members = cluster.form("disc", "disc", "disc")
    members[0].declare(queue="q", durable=True, arguments=arguments | {"x-delivery-rate": rate})
    for node in members:
        node.channel().consume("q", no_ack=True)
    began = time.monotonic()
    fill(members[1], numbered(rate + count), "q")
    wait_for(lambda: depth(members[0], "q") == 0, what="the queue is empty")
    assert time.monotonic() - began >= count / rate


def test_the_delivery_count_of_a_mirrored_queue_survives_a_failover(cluster):
    a, b, c = cluster.form("disc", "disc", "disc")
    policy(a, ha_sync_mode="automatic")
    b.declare(queue="parked", durable=True)
    a.declare(queue="m", durable=True, arguments=PARKS | {"x-delivery-limit": 2})
    await_mirrors(a, "a", "bc")
    fill(a, [b"poison"])
    channel = c.channel()
    for _ in range(2):
        requeue(channel, channel.get("m", no_ack=False))
    # The mirrors get the counts before they confirm a later message.
    assert channel.ready("m") == 1
    fill(c, [b"healthy"])
    a.kill()
    await_owner(c, b, c)
    wait_for(lambda: serves(channel), what="the queue serves")
    last = channel.get("m", no_ack=False)
    assert (last.body, count_of(last)) == (b"poison", 2)
    channel.connection.close()
    wait_for(lambda: depth(b, "parked") == 1, what="the message is parked")
    assert drained(c) == [b"healthy"]
    b.ctl("redrive", "parked")
    assert count_of(c.channel().get("m")) == 0


def test_a_policy_gives_a_classic_queue_no_delivery_limit(cluster):
    a = single(cluster).node
    a.declare(queue="q", durable=True)
    a.ctl("set_policy", "limit", "^q$", '{"delivery-limit": 1}')
    fill(a, [b"kept"], "q")
    channel = a.channel()
    for _ in range(4):
        requeue(channel, channel.get("q", no_ack=False))
    assert channel.drain("q") == [b"kept"]


def test_a_partition_keeps_its_order_during_a_retry_delay(cluster):
    a = single(cluster).node
    retry = {"x-delayed-retry-type": "all", "x-delayed-retry-min": 300, "x-delivery-limit": 1}
    a.declare(queue="parked", durable=True)
    a.declare(queue="q", durable=True, arguments=PARKS | retry | {"x-partitions": 1})
    fill(a, [b"first", b"second"], "q")
    channel = a.channel()
    channel.call("basic.qos", prefetch_count=1)
    channel.consume("q")
    (first,) = channel.expect_bodies(b"first")
    began = time.monotonic()
    requeue(channel, first)
    requeue(channel, *channel.expect_bodies(b"first"))
    assert time.monotonic() - began >= 0.29
    channel.expect_bodies(b"second")
    wait_for(lambda: depth(a, "parked") == 1, what="the message is parked")


def test_a_moved_message_gets_a_new_round_of_attempts(cluster):
    """The worker of the guide counts attempts in x-death, and parks the message with all its headers."""
    a = single(cluster).node
    channel = confirming(a.channel())
    for queue in ("q", "parked"):
        channel.queue(queue=queue, durable=True)
    deaths = [{"queue": "q", "reason": "rejected", "count": 2}]
    channel.publish_confirmed("parked", b"x", headers={"x-death": deaths, "x-delivery-count": 5, "own": 1}, **PERSISTENT)
    a.ctl("move_messages", "parked", "q")
    assert channel.get("q").properties["headers"] == {"x-death": [deaths[0] | {"count": 0}], "own": 1}
