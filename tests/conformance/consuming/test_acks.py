"""Acks, basic.get and basic.recover."""

import pytest

from tests.support.waiting import wait_for

ACK, NACK, REJECT = "basic.ack", "basic.nack", "basic.reject"


def unknown_tag(tag):
    return f"unknown delivery tag {tag}"


def with_unacked(broker, count):
    """Returns a channel with `count` unacked messages, and their queue. Bodies and delivery tags count from 1."""
    channel = broker.channel()
    queue = channel.queue()
    for number in range(1, count + 1):
        channel.publish(queue, b"%d" % number)
    for number in range(1, count + 1):
        assert channel.get(queue, no_ack=False).delivery_tag == number
    return channel, queue


@pytest.mark.checklist("amqp", 222)
def test_unknown_delivery_tag_fails(broker):
    """Acking, nacking or rejecting an unknown delivery tag, tag 0 or the same tag twice fails with 406."""
    for method in (ACK, NACK, REJECT):
        channel, _ = with_unacked(broker, 1)
        channel.send(method, delivery_tag=1)
        channel.expect_refusal(method, 406, unknown_tag(1), delivery_tag=1)
        for tag in (0, 1, 5):
            channel.expect_refusal(method, 406, unknown_tag(tag), delivery_tag=tag)


@pytest.mark.checklist("amqp", 222)
def test_ack_needs_an_unacked_delivery_of_its_channel(broker):
    """Acking a no-ack delivery or a delivery of another channel fails with 406."""
    channel, queue = with_unacked(broker, 1)
    other = channel.connection.channel(2)
    other.expect_refusal(ACK, 406, unknown_tag(1), delivery_tag=1)
    other.publish(queue)
    assert other.get(queue, no_ack=True).delivery_tag == 1
    other.expect_refusal(ACK, 406, unknown_tag(1), delivery_tag=1)


def test_multiple_with_an_unknown_tag_acks_nothing(broker):
    """An ack with multiple fails with 406 if its delivery tag is not outstanding, and acks nothing."""
    channel, queue = with_unacked(broker, 3)
    channel.send(ACK, delivery_tag=2)
    channel.expect_refusal(ACK, 406, unknown_tag(2), delivery_tag=2, multiple=True)
    assert channel.drain(queue) == [b"1", b"3"]


def test_multiple_acks_up_to_its_tag(broker):
    """An ack with multiple acks all deliveries up to its delivery tag, and no others."""
    channel, queue = with_unacked(broker, 4)
    channel.send(ACK, delivery_tag=3, multiple=True)
    channel.send(NACK, delivery_tag=0, multiple=True, requeue=True)
    assert channel.drain(queue) == [b"4"]


@pytest.mark.checklist("amqp", 223)
def test_multiple_with_tag_0_needs_no_delivery(broker):
    """An ack or nack of tag 0 with multiple succeeds if nothing is outstanding."""
    channel = broker.channel()
    channel.send(ACK, delivery_tag=0, multiple=True)
    channel.send(NACK, delivery_tag=0, multiple=True)
    channel.call("basic.qos")


@pytest.mark.checklist("amqp", 224)
def test_nack_of_tag_0_drops_all(broker):
    """A nack of tag 0 with multiple and without requeue drops all unacked messages."""
    channel, queue = with_unacked(broker, 5)
    channel.send(NACK, delivery_tag=0, multiple=True)
    channel.expect_refusal(ACK, 406, unknown_tag(3), delivery_tag=3)
    assert channel.drain(queue) == []


@pytest.mark.checklist("amqp", 225)
def test_requeued_message_keeps_its_position(broker):
    """A requeued message returns to its old position and is marked as redelivered."""
    for method in (NACK, REJECT):
        channel, queue = with_unacked(broker, 2)
        channel.publish(queue, b"3")
        channel.send(method, delivery_tag=2, requeue=True)
        channel.send(method, delivery_tag=1, requeue=True)
        messages = [channel.get(queue) for _ in range(3)]
        assert [(message.body, message.redelivered) for message in messages] == [
            (b"1", True),
            (b"2", True),
            (b"3", False),
        ]


@pytest.mark.checklist("amqp", 226)
def test_requeued_messages_keep_their_order(broker):
    """Messages that are requeued together keep their order."""
    channel, queue = with_unacked(broker, 5)
    channel.send(NACK, delivery_tag=4, multiple=True, requeue=True)
    assert channel.drain(queue) == [b"1", b"2", b"3", b"4"]


@pytest.mark.checklist("amqp", 228)
def test_recover_redelivers_in_order(broker):
    """basic.recover redelivers all unacked messages in order, with new delivery tags, before or after recover-ok."""
    channel, queue = with_unacked(broker, 3)
    channel.call("basic.recover", requeue=True)
    messages = [channel.get(queue, no_ack=False) for _ in range(3)]
    assert [(message.body, message.delivery_tag, message.redelivered) for message in messages] == [
        (b"1", 4, True),
        (b"2", 5, True),
        (b"3", 6, True),
    ]
    channel.expect_refusal(ACK, 406, unknown_tag(1), delivery_tag=1)


@pytest.mark.checklist("amqp", 228)
def test_recover_async_has_no_reply(broker):
    """basic.recover-async redelivers all unacked messages without a reply."""
    channel, queue = with_unacked(broker, 2)
    channel.send("basic.recover-async", requeue=True)
    channel.call("basic.qos")
    assert channel.drain(queue) == [b"1", b"2"]


def test_recover_redelivers_to_a_consumer(broker):
    """basic.recover can redeliver messages to a consumer of the same channel."""
    channel = broker.channel()
    queue = channel.queue()
    channel.publish(queue, b"m")
    channel.consume(queue)
    channel.expect_bodies(b"m")
    channel.send("basic.recover", requeue=True)
    methods = {method.name: method for method in (channel.next(), channel.next())}
    assert sorted(methods) == ["basic.deliver", "basic.recover-ok"]
    again = methods["basic.deliver"]
    assert (again.body, again.delivery_tag, again.redelivered) == (b"m", 2, True)


@pytest.mark.checklist("amqp", 229)
def test_recover_without_requeue_closes_the_connection(broker):
    """basic.recover without requeue closes the connection with 540."""
    for method in ("basic.recover", "basic.recover-async"):
        channel = broker.channel()
        channel.send(method, requeue=False)
        channel.expect_connection_error(540, "requeue=false")


@pytest.mark.checklist("amqp", 230)
def test_channel_close_requeues(broker):
    """Closing a channel requeues its unacked messages, which are marked as redelivered."""
    channel, queue = with_unacked(broker, 3)
    other = broker.channel()
    other.consume(queue)
    channel.close()
    messages = other.expect_bodies(b"1", b"2", b"3")
    assert [message.redelivered for message in messages] == [True] * 3


def test_any_close_requeues_in_order(broker):
    """A channel error, a lost connection and a closed connection requeue unacked messages in order."""

    def provoke_error(channel):
        channel.expect_refusal(ACK, 406, delivery_tag=99)

    for end in (
        provoke_error,
        lambda channel: channel.connection.reset(),
        lambda channel: channel.connection.close(),
    ):
        channel, queue = with_unacked(broker, 3)
        end(channel)
        other = broker.channel()
        wait_for(lambda other=other, queue=queue: other.ready(queue) == 3)
        assert other.drain(queue) == [b"1", b"2", b"3"]


def test_channel_error_requeues_before_close_ok(broker):
    """A channel error requeues unacked messages before the client sends close-ok."""
    channel, other = broker.channel(), broker.channel()
    queue = channel.queue()
    channel.consume(queue)
    for body in (b"1", b"2"):
        channel.publish(queue, body)
    channel.expect_bodies(b"1", b"2")
    channel.send(ACK, delivery_tag=99)
    assert channel.expect("channel.close").reply_code == 406
    other.consume(queue)
    other.expect_bodies(b"1", b"2")


@pytest.mark.checklist("amqp", 231)
def test_get_counts_the_remaining_messages(broker):
    """basic.get-ok reports the number of remaining messages, and basic.get on an empty queue returns get-empty."""
    channel = broker.channel()
    queue = channel.queue()
    for _ in range(3):
        channel.publish(queue)
    assert [channel.get(queue).message_count for _ in range(3)] == [2, 1, 0]
    channel.send("basic.get", queue=queue)
    assert channel.expect("basic.get-empty").cluster_id == ""


def test_get_and_deliver_share_delivery_tags(broker):
    """basic.get and basic.deliver share one sequence of delivery tags."""
    channel = broker.channel()
    queue, other = channel.queue(), channel.queue()
    channel.publish(queue)
    assert channel.get(queue).delivery_tag == 1
    channel.consume(other)
    channel.publish(other)
    assert channel.expect("basic.deliver").delivery_tag == 2
    channel.publish(queue)
    assert channel.get(queue, no_ack=False).delivery_tag == 3


def test_messages_of_a_channel_keep_their_order(broker):
    """Messages that are published on one channel are delivered in order."""
    channel = broker.channel()
    queue = channel.queue()
    channel.call("basic.qos", prefetch_count=50)
    channel.consume(queue)
    bodies = [b"%d" % number for number in range(2000)]
    for body in bodies:
        channel.publish(queue, body)
    for number, body in enumerate(bodies, 1):
        channel.expect_bodies(body)
        if number % 25 == 0:
            channel.send(ACK, delivery_tag=number, multiple=True)
