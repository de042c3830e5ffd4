"""basic.qos and channel.flow."""

import pytest


def fill(channel, queue, count=10):
    publisher = channel.connection.channel(9)
    for number in range(count):
        publisher.publish(queue, b"%d" % number)
    publisher.close()


def limit(channel, count, shared=False):
    channel.call("basic.qos", prefetch_count=count, global_=shared)


def expect_exactly(channel, *tags):
    """Expects one delivery for each of these consumer tags, in any order, and no more. Returns them."""
    messages = [channel.expect("basic.deliver") for _ in tags]
    channel.expect_silence()
    assert sorted(message.consumer_tag for message in messages) == sorted(tags)
    return messages


@pytest.mark.checklist("amqp", 213)
def test_prefetch_limits_each_consumer(broker):
    """A prefetch count of 2 allows two unacked messages for each consumer."""
    channel = broker.channel()
    queue = channel.queue()
    limit(channel, 2)
    for tag in "ab":
        channel.consume(queue, consumer_tag=tag)
    fill(channel, queue)
    expect_exactly(channel, "a", "a", "b", "b")
    channel.send("basic.ack", delivery_tag=4, multiple=True)
    expect_exactly(channel, "a", "a", "b", "b")


@pytest.mark.checklist("amqp", 214)
def test_prefetch_does_not_limit_no_ack_consumers(broker):
    """The prefetch count does not limit no-ack consumers."""
    channel = broker.channel()
    queue = channel.queue()
    limit(channel, 2)
    channel.consume(queue, consumer_tag="a", no_ack=True)
    fill(channel, queue)
    messages = expect_exactly(channel, *"a" * 10)
    assert [message.delivery_tag for message in messages] == list(range(1, 11))


@pytest.mark.checklist("amqp", 215)
def test_qos_does_not_change_existing_consumers(broker):
    """basic.qos does not change the prefetch count of existing consumers."""
    channel = broker.channel()
    queue = channel.queue()
    limit(channel, 1)
    channel.consume(queue, consumer_tag="a")
    limit(channel, 5)
    fill(channel, queue)
    expect_exactly(channel, "a")
    channel.consume(queue, consumer_tag="b")
    expect_exactly(channel, *"b" * 5)


@pytest.mark.checklist("amqp", 216)
def test_consumers_share_a_global_prefetch(broker):
    """Two consumers of a channel share a global prefetch count."""
    channel = broker.channel()
    queue = channel.queue()
    limit(channel, 3, shared=True)
    for tag in "ab":
        channel.consume(queue, consumer_tag=tag)
    fill(channel, queue)
    for _ in range(3):
        channel.expect("basic.deliver")
    channel.expect_silence()
    channel.send("basic.ack", delivery_tag=1)
    channel.expect("basic.deliver")
    channel.expect_silence()


def test_global_prefetch_counts_earlier_deliveries(broker):
    """A global prefetch count includes earlier deliveries."""
    channel = broker.channel()
    queue = channel.queue()
    channel.consume(queue, consumer_tag="a")
    fill(channel, queue, 5)
    expect_exactly(channel, *"a" * 5)
    limit(channel, 3, shared=True)
    channel.expect_silence()
    fill(channel, queue, 5)
    channel.expect_silence()
    channel.send("basic.ack", delivery_tag=3, multiple=True)
    expect_exactly(channel, "a")


@pytest.mark.checklist("amqp", 217)
def test_prefetch_per_consumer_removes_the_global_one(broker):
    """Setting a prefetch count per consumer removes an earlier global one."""
    channel = broker.channel()
    queue = channel.queue()
    limit(channel, 1, shared=True)
    limit(channel, 3)
    channel.consume(queue, consumer_tag="a")
    fill(channel, queue)
    expect_exactly(channel, "a", "a", "a")


@pytest.mark.checklist("amqp", 217)
def test_global_prefetch_keeps_the_one_per_consumer(broker):
    """Setting a global prefetch count keeps an earlier one per consumer."""
    channel = broker.channel()
    queue = channel.queue()
    limit(channel, 2)
    limit(channel, 3, shared=True)
    channel.consume(queue, consumer_tag="a")
    fill(channel, queue)
    expect_exactly(channel, "a", "a")
    channel.consume(queue, consumer_tag="b")
    expect_exactly(channel, "b")


@pytest.mark.checklist("amqp", 218)
def test_raised_global_prefetch_delivers_more(broker):
    """Raising a global prefetch count delivers more messages at once, and removing it delivers all."""
    channel = broker.channel()
    queue = channel.queue()
    limit(channel, 2, shared=True)
    channel.consume(queue, consumer_tag="a")
    fill(channel, queue)
    expect_exactly(channel, *"a" * 2)
    channel.send("basic.qos", prefetch_count=5, global_=True)
    expect_deliveries_and_ok(channel, 3)
    channel.send("basic.qos", prefetch_count=0, global_=True)
    expect_deliveries_and_ok(channel, 5)


def expect_deliveries_and_ok(channel, count):
    """Expects qos-ok and this many deliveries, in any order, and no more."""
    names = sorted(channel.next().name for _ in range(count + 1))
    assert names == ["basic.deliver"] * count + ["basic.qos-ok"]
    channel.expect_silence()


@pytest.mark.checklist("amqp", 219)
def test_lowered_global_prefetch_waits_for_acks(broker):
    """After a global prefetch count is lowered, deliveries stop until enough messages are acked."""
    channel = broker.channel()
    queue = channel.queue()
    limit(channel, 4, shared=True)
    channel.consume(queue, consumer_tag="a")
    fill(channel, queue)
    expect_exactly(channel, *"a" * 4)
    limit(channel, 2, shared=True)
    channel.send("basic.ack", delivery_tag=2, multiple=True)
    channel.expect_silence()
    channel.send("basic.ack", delivery_tag=3)
    expect_exactly(channel, "a")


@pytest.mark.checklist("amqp", 220)
def test_prefetch_size_closes_the_connection(broker):
    """A prefetch size other than 0 closes the connection with 540."""
    channel = broker.channel()
    channel.send("basic.qos", prefetch_size=1)
    channel.expect_connection_error(540, "prefetch_size!=0 (1)", of=(60, 10))


def test_ack_nack_and_reject_free_the_prefetch(broker):
    """An ack, a nack or a reject lets the next message through the prefetch limit."""
    channel = broker.channel()
    queue = channel.queue()
    limit(channel, 1)
    channel.consume(queue)
    fill(channel, queue, 4)
    for number, acknowledge in enumerate(
        (
            lambda tag: channel.send("basic.ack", delivery_tag=tag),
            lambda tag: channel.send("basic.nack", delivery_tag=tag),
            lambda tag: channel.send("basic.reject", delivery_tag=tag),
        )
    ):
        [message] = channel.expect_bodies(b"%d" % number)
        acknowledge(message.delivery_tag)
    channel.expect_bodies(b"3")


@pytest.mark.checklist("amqp", 232)
def test_flow_can_only_be_active(broker):
    """The broker answers channel.flow if active is true, and closes the connection with 540 if it is false."""
    channel = broker.channel()
    assert channel.call("channel.flow", active=True).active is True
    channel.send("channel.flow", active=False)
    channel.expect_connection_error(540, "active=false", of=(20, 20))


def test_access_request_gets_ticket_1(broker):
    """The broker answers access.request with ticket 1."""
    assert broker.channel().call("access.request", realm="/data", active=True).ticket == 1
