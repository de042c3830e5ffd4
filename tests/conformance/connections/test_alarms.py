"""Memory and disk alarms."""

import pytest

from tests.support.amqp import methods
from tests.support.amqp.expectations import Failure
from tests.support.waiting import wait_for


def blocked_channel(broker):
    """Returns a channel of a connection that an alarm blocks, and an empty queue."""
    channel = broker.channel()
    queue = channel.queue()
    channel.publish()
    channel.connection.expect("connection.blocked")
    return channel, queue


@pytest.mark.checklist("amqp", 83)
@pytest.mark.instance("no_memory")
def test_connection_that_does_not_publish_is_not_notified(broker):
    """During an alarm, a connection that does not publish receives no connection.blocked."""
    channel = broker.channel()
    channel.queue()
    channel.connection.expect_silence(seconds=1)


@pytest.mark.checklist("amqp", 84)
@pytest.mark.instance("no_memory")
def test_first_publish_blocks_the_connection(broker):
    """During an alarm, the broker answers the first publish with connection.blocked."""
    channel = broker.channel()
    channel.publish()
    assert channel.connection.expect("connection.blocked").reason == "low on memory"


@pytest.mark.instance("no_disk")
def test_low_disk_space_blocks_with_its_reason(broker):
    """When disk space is low, connection.blocked has the reason `low on disk`."""
    channel = broker.channel()
    channel.publish()
    assert channel.connection.expect("connection.blocked").reason == "low on disk"


@pytest.mark.instance("no_memory")
def test_client_without_the_capability_is_blocked_silently(broker):
    """A client without the capability connection.blocked is blocked without notice."""
    channel = broker.channel(capabilities={})
    channel.publish()
    channel.send("basic.qos")
    channel.connection.expect_silence(seconds=1)
    channel.expect_silence(0.1)


@pytest.mark.checklist("amqp", 85)
@pytest.mark.instance("no_memory")
def test_declare_waits_on_a_blocked_connection(broker):
    """The broker does not answer queue.declare on a blocked connection."""
    channel, _ = blocked_channel(broker)
    channel.send("queue.declare")
    channel.expect_silence(1)


@pytest.mark.instance("no_memory")
def test_message_during_an_alarm_does_not_reach_its_queue(broker):
    """A message that is published during an alarm does not reach its queue."""
    _, queue = blocked_channel(broker)
    publisher = broker.channel()
    publisher.publish(queue)
    publisher.connection.expect("connection.blocked")
    assert broker.channel().get(queue) is None


@pytest.mark.checklist("amqp", 87)
@pytest.mark.instance("no_memory")
def test_connection_that_does_not_publish_works(broker):
    """During an alarm, a connection that does not publish works normally."""
    channel = broker.channel()
    queue = channel.queue()
    channel.consume(queue)
    assert channel.get(queue) is None
    channel.call("queue.delete", queue=queue)
    channel.expect("basic.cancel")


STEP = 256 * 1024
STEPS = 400


def holding_channel(broker):
    """Returns a channel for messages that fill the memory.

    The broker does not read from a blocked connection, so only a missing heartbeat shows that the client has closed it.
    """
    return broker.channel(heartbeat=1)


def fill_until_blocked(channel, queue, holder):
    """Publishes more than the memory limit in a transaction of `holder`, and empty messages on `channel` until the
    alarm blocks it. Queues would page messages out, but messages that wait for tx.commit stay in memory."""
    holder.call("tx.select")
    for _ in range(STEPS):
        if publish_is_blocked(channel, queue, b""):
            return
        holder.publish(queue, b"x" * STEP)
    wait_for(lambda: publish_is_blocked(channel, queue, b""))


def stays_blocked(channel):
    """The alarm measures the process, so it ends by itself if free memory has raised it."""
    try:
        channel.expect_silence(0.5)
    except Failure:
        channel.connection.expect("connection.unblocked")
        return False
    return True


def publish_is_blocked(channel, queue, body):
    """Publishes and declares passively. Returns whether connection.blocked arrives instead of declare-ok."""
    connection = channel.connection
    channel.publish(queue, body)
    channel.send("queue.declare", queue=queue, passive=True)
    while not connection.inbox[0] and not connection.inbox[1]:
        connection.sort_frame(connection.read_frame())
    if connection.inbox[0]:
        connection.expect("connection.blocked")
        return True
    channel.expect("queue.declare-ok")
    return False


@pytest.mark.instance("little_memory")
@pytest.mark.frees_memory
def test_blocked_connection_receives_deliveries(broker):
    """A blocked connection still receives deliveries."""
    channel, other = broker.channel(), broker.channel()
    queue, target = channel.queue(), channel.queue()
    channel.publish(target)
    wait_for(lambda: other.get(target, no_ack=False) is not None)
    channel.consume(target, no_ack=True)
    fill_until_blocked(channel, queue, holding_channel(broker))
    other.send("basic.nack", delivery_tag=1, requeue=True)
    channel.expect("basic.deliver")


@pytest.mark.checklist("amqp", 85, 86)
@pytest.mark.instance("little_memory")
@pytest.mark.frees_memory
def test_unblocked_comes_before_the_waiting_reply(broker):
    """When the alarm clears, the broker sends connection.unblocked first, then the reply to the waiting declare."""
    channel, holder = broker.channel(), holding_channel(broker)
    queue = channel.queue()
    fill_until_blocked(channel, queue, holder)
    for _ in range(20):
        if stays_blocked(channel):
            break
        fill_until_blocked(channel, queue, holder)
    else:
        pytest.fail("the alarm does not last")
    holder.connection.close_socket()
    frames = [channel.connection.read_frame(waiting_for="connection.unblocked") for _ in range(2)]
    assert [methods.decode(frame.payload).name for frame in frames] == ["connection.unblocked", "queue.declare-ok"]
