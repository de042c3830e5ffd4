"""Deleting and purging queues."""

import pytest

from tests.support.amqp.expectations import unique


def no_queue(name):
    return f"no queue '{name}' in vhost '/'"


@pytest.mark.checklist("amqp", 162)
def test_deleting_a_missing_queue_succeeds(broker):
    """Deleting a missing queue succeeds and reports 0 messages."""
    assert broker.channel().call("queue.delete", queue=unique("q")).message_count == 0


@pytest.mark.checklist("amqp", 163)
def test_if_unused_keeps_a_queue_with_a_consumer(broker):
    """Deleting a queue with if-unused fails with 406 while it has a consumer."""
    channel = broker.channel()
    queue = channel.queue()
    channel.publish(queue)
    other = broker.channel()
    other.consume(queue)
    other.expect("basic.deliver")
    text = f"queue '{queue}' in vhost '/' in use"
    channel.expect_refusal("queue.delete", 406, text, queue=queue, if_unused=True, if_empty=True)


@pytest.mark.checklist("amqp", 163)
def test_if_empty_keeps_a_queue_with_a_message(broker):
    """Deleting a queue with if-empty fails with 406 while it has a message."""
    channel = broker.channel()
    queue = channel.queue()
    channel.call("confirm.select")
    channel.publish_confirmed(queue)
    channel.expect_refusal("queue.delete", 406, f"queue '{queue}' in vhost '/' not empty", queue=queue, if_empty=True)
    assert channel.ready(queue) == 1


@pytest.mark.checklist("amqp", 164)
def test_delete_ok_counts_ready_messages(broker):
    """queue.delete-ok reports the number of ready messages."""
    channel = broker.channel()
    queue = channel.queue()
    for _ in range(3):
        channel.publish(queue)
    channel.get(queue, no_ack=False)
    assert channel.call("queue.delete", queue=queue, if_unused=True).message_count == 2
    assert not channel.exists("queue", queue)


def test_delete_removes_bindings(broker):
    """Deleting a queue deletes its bindings."""
    channel = broker.channel()
    queue, exchange = channel.queue(), channel.exchange("fanout")
    channel.bind(queue, exchange)
    channel.call("queue.delete", queue=queue)
    channel.queue(queue=queue)
    channel.publish(exchange=exchange, mandatory=True)
    channel.expect("basic.return")


@pytest.mark.checklist("amqp", 167)
def test_purge_removes_only_ready_messages(broker):
    """Purging a queue removes and counts its ready messages, but not its unacked messages."""
    channel = broker.channel()
    queue = channel.queue()
    for body in (b"held", b"gone", b"gone"):
        channel.publish(queue, body)
    held = channel.get(queue, no_ack=False)
    assert channel.call("queue.purge", queue=queue).message_count == 2
    assert channel.ready(queue) == 0
    channel.send("basic.nack", delivery_tag=held.delivery_tag, requeue=True)
    assert channel.drain(queue) == [b"held"]


@pytest.mark.checklist("amqp", 168)
def test_using_a_missing_queue_fails(broker):
    """Purging, getting from or consuming a missing queue fails with 404."""
    channel, queue = broker.channel(), unique("q")
    for method in ("queue.purge", "basic.get", "basic.consume"):
        channel.expect_refusal(method, 404, no_queue(queue), queue=queue)
