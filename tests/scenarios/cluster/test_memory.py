"""The memory alarm follows the process, and neither a backlog nor incomplete messages hold it."""

import concurrent.futures

from tests.support.amqp.frames import BODY, frame_bytes, header_bytes, method_bytes
from tests.support.clients import PERSISTENT, confirming
from tests.support.waiting import PATIENCE, wait_for

MIB = 1 << 20


def with_room(cluster, room, *settings):
    """Starts a node whose watermark is this many bytes above what it uses when idle. Returns both."""
    node = cluster.node("a", *cluster.configured(*settings)).start()
    node.declare(queue="q", durable=True)
    watermark = node.memory() + room
    node.ctl("set_vm_memory_high_watermark", "absolute", watermark)
    return node, watermark


def has_alarm(node):
    return node.ctl_code("check_alarms") != 0


def send_message(channel, size, sent):
    """Publishes a persistent message of this size, of whose body it sends only the first bytes."""
    channel.connection.send(
        method_bytes(channel.number, "basic.publish", routing_key="q") + header_bytes(channel.number, size, PERSISTENT)
    )
    part = frame_bytes(BODY, channel.number, b"x" * (MIB // 16))
    for _ in range(sent * 16 // MIB):
        channel.connection.send(part)


def test_channels_raise_the_alarm(cluster):
    """The memory of channels raises the alarm, and it clears when they are closed."""
    node, _ = with_room(cluster, 6 * MIB)
    connections = []
    # More channels would exceed the limit of their vhost.
    while len(connections) < 8 and not has_alarm(node):
        connections.append(connection := node.connect())
        connection.send(b"".join(method_bytes(number, "channel.open") for number in range(1, 2001)))
        for _ in range(2000):
            connection.read_frame()
    # The node measures its memory from time to time, so all connections may be open before it has noticed.
    wait_for(lambda: has_alarm(node), what="the alarm is raised")
    for connection in connections:
        connection.close_socket()
    wait_for(lambda: not has_alarm(node), what="the alarm clears")


def test_backlog_stays_below_the_watermark(cluster):
    """A backlog of five times the free memory is paged out without an alarm."""
    node, watermark = with_room(cluster, 40 * MIB)
    channel = confirming(node.channel())
    for _ in range(2000):
        channel.publish("q", b"x" * 100_000, **PERSISTENT)
    assert channel.outcomes(2000) == [True] * 2000, "the confirms"
    assert node.memory() < watermark and "alarm set" not in node.log(), node.log()


def test_consumers_do_not_load_the_backlog(cluster):
    """Many consumers of a connection that does not read leave the backlog on the disk, and get all of it later."""
    node, watermark = with_room(cluster, 50 * MIB, "tcp_listen_options.send_timeout = 0")
    consumer = node.channel()
    consumer.connection.send(method_bytes(consumer.number, "basic.consume", queue="q", no_ack=True, nowait=True) * 499)
    consumer.consume("q", no_ack=True)
    channel = confirming(node.channel())
    for _ in range(500):
        channel.publish("q", b"x" * 200_000, **PERSISTENT)
    assert channel.outcomes(500) == [True] * 500, "the confirms"
    assert channel.ready("q") > 300 and node.memory() < watermark
    for _ in range(500):
        consumer.expect("basic.deliver", within=10 * PATIENCE)


def test_large_messages_take_turns(cluster):
    """Messages that together exceed the watermark are all confirmed, and their memory returns."""
    node, watermark = with_room(cluster, 30 * MIB)

    def publish(channel):
        channel.connection.send_within = 60 * PATIENCE
        send_message(channel, 20 * MIB, 20 * MIB)
        channel.expect("basic.ack", within=60 * PATIENCE)

    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        list(pool.map(publish, [confirming(node.channel()) for _ in range(4)]))
    wait_for(lambda: node.memory() < watermark and not has_alarm(node), what="the memory returns")


def test_large_messages_at_the_heads_of_queues_are_paged_out(cluster):
    """The first messages of several queues, which together exceed the watermark, do not hold the alarm."""
    node, _ = with_room(cluster, 30 * MIB)
    channel = confirming(node.channel())
    for queue in "abcde":
        node.declare(queue=queue, durable=True)
        channel.publish_confirmed(queue, queue.encode() * 8 * MIB, delivery_mode=2)
    wait_for(lambda: not has_alarm(node), what="the alarm clears")
    assert all(channel.get(queue).body == queue.encode() * 8 * MIB for queue in "abcde")


def test_incomplete_message_does_not_hold_the_alarm(cluster):
    """The connection whose body has raised the alarm and never ends is closed, and other publishers continue."""
    node, _ = with_room(cluster, 20 * MIB)
    send_message(node.channel(), 40 * MIB, 30 * MIB)
    wait_for(lambda: "RESOURCE_ERROR" in node.log().upper(), 20, "the connection is closed")
    other = confirming(node.channel())
    other.publish("q", b"x")
    other.expect("basic.ack", within=10 * PATIENCE)
