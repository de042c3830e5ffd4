"""Messages after a restart, as pika sees them."""

import datetime
import os
import time

import pika
import pytest

from tests.support.amqp.expectations import unique
from tests.support.pika_client import (
    PERSISTENT,
    TRANSIENT,
    bodies_in,
    connected,
    count,
    durable_queue,
    open_channel,
    publish,
    refused,
    take_all,
)
from tests.support.waiting import wait_for


def test_only_persistent_messages_survive(broker, restart):
    """Persistent messages survive in order, transient ones do not."""
    queue = durable_queue(open_channel(broker))
    bodies = [str(number).encode() for number in range(500)]
    channel = open_channel(broker)
    for body in bodies:
        channel.basic_publish("", queue, body, PERSISTENT)
        channel.basic_publish("", queue, b"transient", TRANSIENT)
    restart()
    assert count(broker, queue) == 500
    assert bodies_in(broker, queue) == bodies


def test_properties_are_unchanged(broker, restart):
    """All properties, headers and bodies are unchanged."""
    queue = durable_queue(open_channel(broker))
    headers = {
        "n": 1,
        "big": 2**40,
        "negative": -5,
        "t": True,
        "f": False,
        "s": "text \u20ac",
        "bytes": b"\x00\xff",
        "list": [1, "x", None, {"a": [2]}],
        "table": {"deep": {"er": "x"}},
        "void": None,
        "time": datetime.datetime(2020, 1, 2, 3, 4, 5),
    }
    sent = pika.BasicProperties(
        content_type="text/plain",
        content_encoding="gzip",
        headers=headers,
        delivery_mode=2,
        priority=9,
        correlation_id="c",
        reply_to="r",
        expiration="86400000",
        message_id="m" * 255,
        timestamp=1577934245,
        type="t",
        user_id="guest",
        app_id="a",
        cluster_id="cl",
    )
    body = bytes(range(256)) * 5000
    publish(broker, queue, body, b"", properties=sent)
    restart()
    channel = open_channel(broker)
    for wanted in (body, b""):
        _, got, came = channel.basic_get(queue, auto_ack=True)
        assert came == wanted
        assert vars(got) == vars(sent)


def test_exchange_and_routing_key_are_unchanged(broker, restart):
    """Exchange and routing key of a message are unchanged."""
    channel, exchange = open_channel(broker), unique()
    queue = durable_queue(channel)
    channel.exchange_declare(exchange, "topic", durable=True)
    channel.queue_bind(queue, exchange, "#")
    publish(broker, "some.key", b"", exchange=exchange)
    restart()
    method, _, _ = open_channel(broker).basic_get(queue)
    assert (method.exchange, method.routing_key, method.message_count) == (exchange, "some.key", 0)


def test_only_unacked_messages_are_redelivered(broker, restart):
    """Unacked messages are redelivered with the flag, acked ones are not."""
    channel = open_channel(broker)
    queue = durable_queue(channel)
    publish(broker, queue, *[str(number).encode() for number in range(20)])
    channel.basic_qos(prefetch_count=10)
    taken = []
    for method, _, body in channel.consume(queue, inactivity_timeout=5):
        taken.append((method.delivery_tag, body))
        if len(taken) == 10:
            break
    for tag, _ in taken[:5]:
        channel.basic_ack(tag)
    assert channel.queue_declare(queue, passive=True).method.consumer_count == 1
    channel.basic_qos(prefetch_count=10, global_qos=True)
    restart()
    got = take_all(broker, queue)
    assert [body for body, _ in got] == [str(number).encode() for number in range(5, 20)]
    back = [str(number).encode() for number in range(5, 10)]
    assert [body for body, redelivered in got if body in back and not redelivered] == []


def test_undelivered_messages_are_not_flagged(broker, restart):
    """Undelivered messages are not flagged as redelivered."""
    queue = durable_queue(open_channel(broker))
    publish(broker, queue, *[b"fresh"] * 50)
    restart()
    assert take_all(broker, queue) == [(b"fresh", False)] * 50


def test_requeued_messages_keep_position_and_flag(broker, restart):
    """Requeued messages keep their position and flag."""
    channel = open_channel(broker)
    queue = durable_queue(channel)
    publish(broker, queue, b"0", b"1", b"2", b"3")
    tags = [channel.basic_get(queue)[0].delivery_tag for _ in range(3)]
    channel.basic_ack(tags[0])
    channel.basic_nack(tags[1], requeue=True)
    channel.basic_reject(tags[2], requeue=True)
    wait_for(lambda: count(broker, queue) == 3)
    restart()
    got = take_all(broker, queue)
    assert [body for body, _ in got] == [b"1", b"2", b"3"]
    assert [redelivered for _, redelivered in got[:2]] == [True, True]


def test_ttl_includes_the_time_of_the_restart(broker, restart):
    """The TTL of queues and messages includes the time of the restart."""
    channel = open_channel(broker)
    by_queue, by_message, long = (
        durable_queue(channel, message_ttl=4000),
        durable_queue(channel),
        durable_queue(channel, message_ttl=3600000),
    )
    publish(broker, by_queue, b"x")
    publish(broker, by_message, b"x", properties=pika.BasicProperties(delivery_mode=2, expiration="4000"))
    publish(broker, long, b"x")
    began = time.monotonic()
    restart()
    while time.monotonic() < began + 4.3:
        time.sleep(0.05)
    assert [count(broker, by_queue), count(broker, by_message), count(broker, long)] == [0, 0, 1]


def test_dead_letters_wait_for_a_full_queue(broker, restart):
    """Dead letters for a full queue arrive when it has room, also after the restart."""
    channel = open_channel(broker)
    full = durable_queue(channel, max_length=2, overflow="reject-publish")
    source = durable_queue(channel, message_ttl=1, dead_letter_exchange="", dead_letter_routing_key=full)
    bodies = [str(number).encode() for number in range(20)]
    publish(broker, source, *bodies)
    wait_for(lambda: (count(broker, source), count(broker, full)) == (0, 2))
    restart()
    arrived = set()

    def all_arrived():
        arrived.update(bodies_in(broker, full))
        return arrived == set(bodies)

    wait_for(all_arrived)
    assert count(broker, source) == 0


def test_messages_are_dead_lettered_afterwards(broker, restart):
    """Expired and rejected messages are dead-lettered after the restart, with x-death."""
    channel, exchange = open_channel(broker), unique()
    target = durable_queue(channel)
    channel.exchange_declare(exchange, "direct", durable=True)
    channel.queue_bind(target, exchange, "dead")
    arguments = {"dead_letter_exchange": exchange, "dead_letter_routing_key": "dead"}
    expiring, rejecting = durable_queue(channel, message_ttl=3000, **arguments), durable_queue(channel, **arguments)
    publish(broker, expiring, b"old")
    publish(broker, rejecting, b"before", b"after")
    channel.basic_nack(channel.basic_get(rejecting)[0].delivery_tag, requeue=False)
    wait_for(lambda: count(broker, target) == 1)
    restart()
    channel, deaths = open_channel(broker), {}

    # A message leaves its queue only after its dead letter is stored. After a kill in between, it is rejected twice.
    def all_are_dead_lettered():
        if left := channel.basic_get(rejecting)[0]:
            channel.basic_nack(left.delivery_tag, requeue=False)
        _, got, body = channel.basic_get(target, auto_ack=True)
        if got:
            death = got.headers["x-death"][0]
            deaths[body] = (death["reason"], death["queue"], death["count"])
        return len(deaths) == 3

    wait_for(all_are_dead_lettered)
    assert deaths == {
        b"old": ("expired", expiring, 1),
        b"before": ("rejected", rejecting, 1),
        b"after": ("rejected", rejecting, 1),
    }


def test_length_limit_counts_earlier_messages(broker, restart):
    """A length limit includes the messages from before the restart."""
    channel = open_channel(broker)
    dropping = durable_queue(channel, max_length=3)
    rejecting = durable_queue(channel, max_length=2, overflow="reject-publish")
    publish(broker, dropping, b"0", b"1", b"2", b"3")
    publish(broker, rejecting, b"0", b"1")
    restart()
    publish(broker, dropping, b"4")
    assert bodies_in(broker, dropping) == [b"2", b"3", b"4"]
    with pytest.raises(pika.exceptions.NackError):
        open_channel(broker).basic_publish("", rejecting, b"2", PERSISTENT)
    assert bodies_in(broker, rejecting) == [b"0", b"1"]


def test_priorities_survive(broker, restart):
    """Messages are delivered by priority after the restart."""
    queue = durable_queue(open_channel(broker), max_priority=5)
    for priority in (0, 5, 3, 5, 1, 9, None):
        publish(
            broker, queue, str(priority).encode(), properties=pika.BasicProperties(delivery_mode=2, priority=priority)
        )
    restart()
    publish(broker, queue, b"new 4", properties=pika.BasicProperties(delivery_mode=2, priority=4))
    assert bodies_in(broker, queue) == [b"5", b"5", b"9", b"new 4", b"3", b"1", b"0", b"None"]


def test_single_active_consumer_survives(broker, restart):
    """A queue has a single active consumer after the restart."""
    queue = durable_queue(open_channel(broker), single_active_consumer=True)
    publish(broker, queue, b"0", b"1")
    restart()
    first, second, got = open_channel(broker), open_channel(broker), []
    first.basic_consume(
        queue, lambda channel, method, _, body: (got.append((1, body)), channel.basic_ack(method.delivery_tag))
    )
    second.basic_consume(
        queue, lambda channel, method, _, body: (got.append((2, body)), channel.basic_ack(method.delivery_tag))
    )
    wait_for(
        lambda: (
            first.connection.process_data_events(0.05),
            second.connection.process_data_events(0.05),
            len(got) == 2,
        )[2]
    )
    assert got == [(1, b"0"), (1, b"1")]


def test_purged_messages_stay_purged(broker, restart):
    """Purged messages are gone, messages published after the purge are not."""
    channel = open_channel(broker)
    queue = durable_queue(channel)
    publish(broker, queue, b"0", b"1")
    assert channel.queue_purge(queue).method.message_count == 2
    publish(broker, queue, b"2")
    restart()
    assert bodies_in(broker, queue) == [b"2"]


def test_deleted_objects_stay_deleted(broker, restart):
    """Deleted queues and exchanges stay deleted, and a new queue of the same name has only new messages."""
    channel, exchange, gone, again = open_channel(broker), unique(), unique(), unique()
    for name in (gone, again):
        channel.queue_declare(name, durable=True)
        publish(broker, name, b"old")
        channel.queue_delete(name)
    channel.exchange_declare(exchange, "fanout", durable=True)
    channel.exchange_delete(exchange)
    channel.queue_declare(again, durable=True)
    publish(broker, again, b"new")
    restart()
    with refused(404):
        open_channel(broker).queue_declare(gone, passive=True)
    with refused(404):
        open_channel(broker).exchange_declare(exchange, passive=True)
    assert bodies_in(broker, again) == [b"new"]


def test_only_committed_messages_survive(broker, restart):
    """Messages of a committed transaction survive, those of an uncommitted one do not."""
    channel = connected(broker).channel()
    queue = durable_queue(channel)
    channel.tx_select()
    channel.basic_publish("", queue, b"committed", PERSISTENT)
    channel.tx_commit()
    channel.basic_publish("", queue, b"not", PERSISTENT)
    restart()
    assert bodies_in(broker, queue) == [b"committed"]


def test_large_bodies_are_intact(broker, restart):
    """Bodies of 1 MiB and more are intact."""
    queue = durable_queue(open_channel(broker))
    bodies = [os.urandom(size) for size in (1, 1 << 20, 131064, 131065, 3_000_001, 0)]
    publish(broker, queue, *bodies)
    restart()
    assert bodies_in(broker, queue) == bodies
