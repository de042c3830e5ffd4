"""Direct reply-to."""

import re

import pytest

from tests.support.waiting import wait_for

REPLY_TO = "amq.rabbitmq.reply-to"


def requester(broker):
    """Returns a channel with a consumer of direct replies."""
    channel = broker.channel()
    channel.consume(REPLY_TO, no_ack=True)
    return channel


def request(channel, service):
    """Sends a request to a queue, and returns the reply address that the service receives."""
    channel.publish(service, b"question", reply_to=REPLY_TO)
    address = channel.get(service).properties["reply_to"]
    assert re.fullmatch(re.escape(REPLY_TO) + r"\.\S+", address), f"reply to {address}"
    return address


@pytest.mark.checklist("amqp", 270)
def test_invalid_reply_consumers_are_refused(broker):
    """A direct reply-to consumer fails with 406 without no-ack or if its channel already has one."""
    channel = broker.channel()
    channel.expect_refusal("basic.consume", 406, "reply consumer cannot acknowledge", queue=REPLY_TO)
    channel.consume(REPLY_TO, no_ack=True)
    channel.expect_refusal("basic.consume", 406, "reply consumer already set", queue=REPLY_TO, no_ack=True)


@pytest.mark.checklist("amqp", 270)
def test_request_needs_a_reply_consumer(broker):
    """A direct reply-to request fails with 406 if its channel has no reply consumer."""
    channel = broker.channel()
    channel.connection.channel(2).consume(REPLY_TO, no_ack=True)
    channel.publish(channel.queue(), reply_to=REPLY_TO)
    channel.expect_channel_error(406, "fast reply consumer does not exist", of=(60, 40))


def test_reply_consumer_can_be_restarted(broker):
    """A direct reply-to consumer can be cancelled and started again."""
    channel = broker.channel()
    for _ in range(2):
        tag = channel.consume(REPLY_TO, no_ack=True)
        channel.call("basic.cancel", consumer_tag=tag)
    channel.publish(channel.queue(), reply_to=REPLY_TO)
    channel.expect_channel_error(406)


@pytest.mark.checklist("amqp", 271)
def test_reply_reaches_the_requester(broker):
    """A direct reply is delivered to the requester without a reply queue."""
    channel, service = requester(broker), broker.channel()
    queue = service.queue()
    address = request(channel, queue)
    service.publish(address, b"answer", correlation_id="c")
    reply = channel.expect("basic.deliver")
    assert (reply.body, reply.properties) == (b"answer", {"correlation_id": "c"})
    assert (reply.exchange, reply.routing_key, reply.redelivered) == ("", address, False)


@pytest.mark.checklist("amqp", 271)
def test_reply_address_can_be_declared(broker):
    """Declaring a direct reply address succeeds and reports one consumer until the requester's channel closes."""
    channel, service = requester(broker), broker.channel()
    address = request(channel, service.queue())
    for name in (REPLY_TO, address):
        for passive in (True, False):
            ok = service.call("queue.declare", queue=name, passive=passive)
            assert (ok.message_count, ok.consumer_count) == (0, 1)
    channel.close()
    wait_for(lambda: not service.exists("queue", address))


@pytest.mark.checklist("amqp", 271)
def test_reply_to_a_closed_channel_is_dropped(broker):
    """A direct reply to a closed channel is dropped and confirmed."""
    channel, service = requester(broker), broker.channel()
    address = request(channel, service.queue())
    channel.close()
    service.call("confirm.select")
    service.publish_confirmed(address, b"too late")
    channel.call("channel.open")
    channel.consume(REPLY_TO, no_ack=True)
    channel.expect_silence()


def test_reply_is_confirmed(broker):
    """A direct reply that reaches the requester is confirmed."""
    channel, service = requester(broker), broker.channel()
    address = request(channel, service.queue())
    service.call("confirm.select")
    service.publish_confirmed(address, b"answer")
    channel.expect_bodies(b"answer")


@pytest.mark.checklist("amqp", 272)
@pytest.mark.target_only
def test_mandatory_reply_is_not_returned(broker):
    """A mandatory direct reply is not returned if the requester is waiting for it."""
    channel, service = requester(broker), broker.channel()
    address = request(channel, service.queue())
    service.publish(address, b"answer", mandatory=True)
    channel.expect_bodies(b"answer")
    service.expect_silence()


@pytest.mark.target_only
def test_replies_have_consecutive_delivery_tags(broker):
    """Direct replies have consecutive delivery tags, like other deliveries."""
    channel, service = requester(broker), broker.channel()
    address = request(channel, service.queue())
    for _ in range(2):
        service.publish(address, b"answer")
    replies = channel.expect_bodies(b"answer", b"answer")
    assert replies[1].delivery_tag == replies[0].delivery_tag + 1


@pytest.mark.checklist("amqp", 273)
def test_pseudo_queue_cannot_be_read_or_bound(broker):
    """Getting from `amq.rabbitmq.reply-to` or binding it fails with 404."""
    channel = requester(broker)
    text = f"no queue '{REPLY_TO}' in vhost '/'"
    other = broker.channel()
    other.expect_refusal("basic.get", 404, text, queue=REPLY_TO, no_ack=True)
    other.expect_refusal("queue.bind", 404, text, queue=REPLY_TO, exchange="amq.direct")
    assert other.call("queue.delete", queue=REPLY_TO).message_count == 0
    channel.call("basic.qos")
