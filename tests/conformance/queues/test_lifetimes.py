"""Exclusive, auto-delete and expiring queues."""

import time

import pytest

from tests.support.waiting import wait_for


def locked(name):
    return (
        f"cannot obtain exclusive access to locked queue '{name}' in vhost '/'. It could be originally declared on "
        "another connection or the exclusive property value does not match that of the original declaration."
    )


@pytest.mark.checklist("amqp", 170)
def test_exclusive_queue_is_locked_for_other_connections(broker):
    """Other connections get 405 when they use an exclusive queue, but may publish to it."""
    owner, other = broker.channel(), broker.channel()
    queue = owner.queue(exclusive=True)
    for method, arguments in (
        ("queue.declare", {}),
        ("queue.declare", {"exclusive": True}),
        ("queue.declare", {"passive": True}),
        ("queue.bind", {"exchange": "amq.direct"}),
        ("queue.purge", {}),
        ("queue.delete", {}),
        ("basic.get", {}),
        ("basic.consume", {}),
    ):
        other.expect_refusal(method, 405, locked(queue), queue=queue, **arguments)
    other.call("confirm.select")
    other.publish_confirmed(queue, b"from outside")
    assert owner.drain(queue) == [b"from outside"]


def test_exclusive_queue_is_open_to_all_channels_of_its_connection(broker):
    """All channels of a connection may use its exclusive queues."""
    channel = broker.channel()
    queue = channel.queue(exclusive=True)
    assert channel.connection.channel(2).get(queue) is None
    channel.close()
    assert channel.connection.channel(3).exists("queue", queue)


@pytest.mark.checklist("amqp", 171)
def test_exclusive_queue_is_deleted_before_close_ok(broker):
    """Exclusive queues are deleted before the broker answers connection.close."""
    owner, other = broker.channel(), broker.channel()
    queues = [owner.queue(exclusive=True) for _ in range(5)]
    owner.connection.close()
    assert [other.exists("queue", queue) for queue in queues] == [False] * 5


def exists_or_locked(channel, queue):
    """Returns whether an exclusive queue of another connection exists."""
    channel.send("queue.declare", queue=queue, passive=True)
    code = channel.expect("channel.close").reply_code
    channel.send("channel.close-ok")
    channel.call("channel.open")
    return {404: False, 405: True}[code]


@pytest.mark.checklist("amqp", 171)
def test_exclusive_queue_is_deleted_after_a_reset(broker):
    """An exclusive queue is deleted soon after its connection is reset."""
    owner, other = broker.channel(), broker.channel()
    queue = owner.queue(exclusive=True)
    assert exists_or_locked(other, queue) is True
    owner.connection.reset()
    wait_for(lambda: not exists_or_locked(other, queue))


@pytest.mark.checklist("amqp", 173)
def test_auto_delete_follows_the_last_cancel(broker):
    """An auto-delete queue is deleted when its last consumer is cancelled."""
    channel = broker.channel()
    queue = channel.queue(auto_delete=True)
    tags = [channel.consume(queue), channel.consume(queue)]
    channel.call("basic.cancel", consumer_tag=tags[0])
    assert channel.exists("queue", queue)
    channel.call("basic.cancel", consumer_tag=tags[1])
    wait_for(lambda: not channel.exists("queue", queue))


@pytest.mark.checklist("amqp", 173)
def test_auto_delete_follows_the_close_of_the_last_consumer(broker):
    """An auto-delete queue is deleted when the channel or connection of its last consumer closes."""
    channel = broker.channel()
    for end in (lambda consumer: consumer.close(), lambda consumer: consumer.connection.reset()):
        queue = channel.queue(auto_delete=True)
        consumer = broker.channel()
        consumer.consume(queue)
        end(consumer)
        wait_for(lambda queue=queue: not channel.exists("queue", queue))


@pytest.mark.checklist("amqp", 173)
def test_auto_delete_waits_for_a_first_consumer(broker):
    """An auto-delete queue that never had a consumer is not deleted, even after basic.get."""
    channel, other = broker.channel(), broker.channel()
    queue = channel.queue(auto_delete=True)
    other.get(queue)
    other.connection.close()
    channel.expect_silence()
    assert channel.exists("queue", queue)


@pytest.mark.checklist("amqp", 174)
def test_unused_queue_expires(broker):
    """An unused queue is deleted after the time in x-expires."""
    channel = broker.channel()
    queue = channel.queue(arguments={"x-expires": 300})
    channel.publish(queue)
    # A passive declare would count as use.
    time.sleep(1.0)
    assert not channel.exists("queue", queue)


EXPIRES = 1500


@pytest.mark.checklist("amqp", 174)
def test_use_restarts_the_expiry(broker):
    """Declaring a queue or getting from it restarts the time in x-expires."""
    channel = broker.channel()
    for use in (lambda queue: channel.get(queue), lambda queue: channel.queue(queue=queue, passive=True)):
        queue = channel.queue(arguments={"x-expires": EXPIRES})
        end = time.monotonic() + 2 * EXPIRES / 1000
        while time.monotonic() < end:
            use(queue)
            channel.expect_silence(EXPIRES / 5000)


@pytest.mark.checklist("amqp", 174)
def test_queue_with_a_consumer_does_not_expire(broker):
    """A queue with a consumer does not expire."""
    channel = broker.channel()
    queue = channel.queue(arguments={"x-expires": 300})
    tag = channel.consume(queue)
    channel.expect_silence(1.0)
    assert channel.connection.channel(2).exists("queue", queue)
    channel.call("basic.cancel", consumer_tag=tag)
    channel.expect_silence(1.0)
    assert not channel.exists("queue", queue)
