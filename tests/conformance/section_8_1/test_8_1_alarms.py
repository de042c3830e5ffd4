"""Memory and disk alarms: reference sections 2.6 and 7."""

from harness import methods
from harness.expectations import Failure, eventually, same
from harness.registry import line


def blocked_channel(t):
    """Returns a channel of a connection that an alarm blocks, and an empty queue."""
    channel = t.channel()
    queue = channel.queue()
    channel.publish()
    channel.connection.expect("connection.blocked")
    return channel, queue


@line("8.1/83", "during an alarm, a connection that does not publish receives no connection.blocked", instance="no_memory")
def not_notified(t):
    channel = t.channel()
    channel.queue()
    channel.connection.expect_silence(seconds=1)


@line("8.1/84", "during an alarm, the broker answers the first publish with connection.blocked", instance="no_memory")
def blocked(t):
    channel = t.channel()
    channel.publish()
    same(channel.connection.expect("connection.blocked").reason, "low on memory")


@line("2.6", "when disk space is low, connection.blocked has the reason `low on disk`", instance="no_disk")
def blocked_by_disk(t):
    channel = t.channel()
    channel.publish()
    same(channel.connection.expect("connection.blocked").reason, "low on disk")


@line("2.6", "a client without the capability connection.blocked is blocked without notice", instance="no_memory")
def blocked_without_capability(t):
    channel = t.channel(capabilities={})
    channel.publish()
    channel.send("basic.qos")
    channel.connection.expect_silence(seconds=1)
    channel.expect_silence(0.1)


@line("8.1/85", "the broker does not answer queue.declare on a blocked connection", instance="no_memory")
def declare_waits(t):
    channel, _ = blocked_channel(t)
    channel.send("queue.declare")
    channel.expect_silence(1)


@line("7", "a message that is published during an alarm does not reach its queue", instance="no_memory")
def not_accepted(t):
    _, queue = blocked_channel(t)
    publisher = t.channel()
    publisher.publish(queue)
    publisher.connection.expect("connection.blocked")
    same(t.channel().get(queue), None)


@line("8.1/87", "during an alarm, a connection that does not publish works normally", instance="no_memory")
def idle_connection_works(t):
    channel = t.channel()
    queue = channel.queue()
    channel.consume(queue)
    same(channel.get(queue), None)
    channel.call("queue.delete", queue=queue)
    channel.expect("basic.cancel")


STEP = 256 * 1024
STEPS = 400


def holding_channel(t):
    """Returns a channel for messages that fill the memory. The broker does not read from a blocked connection, so only a
    missing heartbeat shows that the client has closed it. Until then the alarm affects all cases of this instance."""
    return t.channel(heartbeat=1)


def fill_until_blocked(channel, queue, holder):
    """Publishes more than the memory limit in a transaction of `holder`, and empty messages on `channel` until the alarm
    blocks it. Queues would page messages out, but messages that wait for tx.commit stay in memory."""
    holder.call("tx.select")
    for _ in range(STEPS):
        if publish_is_blocked(channel, queue, b""):
            return
        holder.publish(queue, b"x" * STEP)
    eventually(lambda: publish_is_blocked(channel, queue, b""))


def stays_blocked(channel):
    """The alarm measures the process, so it ends by itself if free memory or the holder of another case has raised it."""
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


@line("2.6", "a blocked connection still receives deliveries", instance="little_memory")
def deliveries_while_blocked(t):
    channel, other = t.channel(), t.channel()
    queue, target = channel.queue(), channel.queue()
    channel.publish(target)
    eventually(lambda: other.get(target, no_ack=False) is not None)
    channel.consume(target, no_ack=True)
    fill_until_blocked(channel, queue, holding_channel(t))
    other.send("basic.nack", delivery_tag=1, requeue=True)
    channel.expect("basic.deliver")


@line(
    "8.1/85,86",
    "when the alarm clears, the broker sends connection.unblocked first, then the reply to the waiting declare",
    instance="little_memory",
)
def unblocked(t):
    channel, holder = t.channel(), holding_channel(t)
    queue = channel.queue()
    fill_until_blocked(channel, queue, holder)
    for _ in range(20):
        if stays_blocked(channel):
            break
        fill_until_blocked(channel, queue, holder)
    else:
        raise Failure("the alarm does not last")
    holder.connection.close_socket()
    frames = [channel.connection.read_frame(waiting_for="connection.unblocked") for _ in range(2)]
    same([methods.decode(frame.payload).name for frame in frames], ["connection.unblocked", "queue.declare-ok"])
