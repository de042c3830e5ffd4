"""Transactions."""

import pytest

from tests.support.amqp.expectations import unique
from tests.support.amqp.frames import method_bytes
from tests.support.waiting import wait_for


def transactional(broker):
    channel = broker.channel()
    channel.call("tx.select")
    return channel


@pytest.mark.checklist("amqp", 195)
def test_commit_and_rollback_need_select(broker):
    """tx.commit and tx.rollback without tx.select fail with 406."""
    channel = broker.channel()
    for method in ("tx.commit", "tx.rollback"):
        channel.expect_refusal(method, 406, "channel is not transactional")


@pytest.mark.checklist("amqp", 196)
def test_publishes_appear_at_commit(broker):
    """Messages that are published in a transaction become visible at commit."""
    channel, other = transactional(broker), broker.channel()
    queue = channel.queue()
    for body in (b"1", b"2"):
        channel.publish(queue, body)
    assert other.get(queue) is None
    channel.call("tx.commit")
    assert other.drain(queue) == [b"1", b"2"]


def test_uncommitted_publishes_are_dropped(broker):
    """Messages that are published in a transaction are dropped at rollback and when the channel closes."""
    channel, other = transactional(broker), broker.channel()
    queue = channel.queue()
    channel.publish(queue)
    channel.call("tx.rollback")
    channel.call("tx.commit")
    channel.publish(queue)
    channel.close()
    assert other.get(queue) is None


@pytest.mark.checklist("amqp", 197)
def test_return_comes_before_commit_ok(broker):
    """In a transaction, an unroutable mandatory message is returned at commit, before commit-ok."""
    channel = transactional(broker)
    channel.publish(unique("q"), b"m", mandatory=True)
    channel.expect_silence()
    channel.send("tx.commit")
    assert channel.expect("basic.return").body == b"m"
    channel.expect("tx.commit-ok")


@pytest.mark.checklist("amqp", 198)
def test_missing_exchange_fails_before_commit(broker):
    """In a transaction, publishing to a missing exchange fails at once."""
    channel, exchange = transactional(broker), unique("x")
    channel.publish(exchange=exchange)
    channel.expect_channel_error(404, f"no exchange '{exchange}' in vhost '/'", of=(60, 40))


def test_routing_happens_at_publish(broker):
    """In a transaction, a message is routed when it is published, not at commit."""
    channel = transactional(broker)
    exchange, queue = channel.exchange("direct"), channel.queue()
    channel.publish("k", b"too early", exchange)
    channel.bind(queue, exchange, "k")
    channel.call("tx.commit")
    assert channel.drain(queue) == []


@pytest.mark.checklist("amqp", 199)
def test_method_during_a_commit_closes_the_connection(broker):
    """A method between tx.commit and commit-ok closes the connection with 504."""
    channel = transactional(broker)
    queue = channel.queue(durable=True)
    for _ in range(100):
        channel.publish(queue, b"x" * 1000, delivery_mode=2)
    channel.connection.send(method_bytes(1, "tx.commit") + method_bytes(1, "basic.qos"))
    channel.expect_connection_error(504, "unexpected command while processing 'tx.commit'", of=(60, 10))
    broker.channel().call("queue.delete", queue=queue)


@pytest.mark.checklist("amqp", 200)
def test_commit_fails_if_a_queue_rejects(broker):
    """tx.commit fails with 406 if a queue rejects some of the messages."""
    channel = transactional(broker)
    queue = channel.queue(arguments={"x-max-length": 1, "x-overflow": "reject-publish"})
    for _ in range(3):
        channel.publish(queue)
    channel.expect_refusal("tx.commit", 406, "partial tx completion")
    assert channel.ready(queue) == 1


def with_unacked(channel, count=1):
    """Returns a queue with only unacked messages, and their delivery tags."""
    queue = channel.queue()
    publisher = channel.connection.channel(2)
    publisher.call("confirm.select")
    for _ in range(count):
        publisher.publish_confirmed(queue)
    return queue, [channel.get(queue, no_ack=False).delivery_tag for _ in range(count)]


@pytest.mark.checklist("amqp", 201)
def test_ack_can_be_repeated_after_a_rollback(broker):
    """An ack that was rolled back can be sent again."""
    channel = transactional(broker)
    queue, [tag] = with_unacked(channel)
    channel.send("basic.ack", delivery_tag=tag)
    channel.call("tx.rollback")
    channel.send("basic.ack", delivery_tag=tag)
    channel.call("tx.commit")
    channel.close()
    assert broker.channel().get(queue) is None


@pytest.mark.checklist("amqp", 202)
def test_second_ack_fails(broker):
    """In a transaction, acking a message twice fails with 406, before and after commit."""
    for commit in (False, True):
        channel = transactional(broker)
        _, [tag] = with_unacked(channel)
        channel.send("basic.ack", delivery_tag=tag)
        if commit:
            channel.call("tx.commit")
        channel.expect_refusal("basic.ack", 406, f"unknown delivery tag {tag}", delivery_tag=tag)


def test_uncommitted_acks_are_requeued(broker):
    """Messages that were acked, nacked or rejected without a commit are requeued when the channel closes."""
    channel = transactional(broker)
    queue, tags = with_unacked(channel, 3)
    channel.send("basic.ack", delivery_tag=tags[0])
    channel.send("basic.nack", delivery_tag=tags[1])
    channel.send("basic.reject", delivery_tag=tags[2])
    channel.close()
    other = broker.channel()
    wait_for(lambda: other.ready(queue) == 3)


def test_nack_takes_effect_at_commit(broker):
    """In a transaction, a nack with requeue takes effect at commit."""
    channel = transactional(broker)
    queue, [tag] = with_unacked(channel)
    channel.send("basic.nack", delivery_tag=tag, requeue=True)
    assert channel.get(queue) is None
    channel.call("tx.commit")
    assert channel.get(queue).redelivered is True
