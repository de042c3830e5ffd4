"""The memory alarm follows the process, and neither a backlog nor incomplete messages hold it."""

import concurrent.futures

from clients import PERSISTENT, confirming
from harness.frames import BODY, frame_bytes, header_bytes, method_bytes
from nodes import PATIENCE, same, wait_for

MIB = 1 << 20


def with_room(cluster, room):
    """Starts a node whose watermark is this many bytes above what it uses when idle. Returns both."""
    node = cluster.node("a").start()
    node.declare(queue="q", durable=True)
    watermark = node.memory() + room
    node.ctl("set_vm_memory_high_watermark", "absolute", watermark)
    return node, watermark


def has_alarm(node):
    return node.ctl_code("check_alarms") != 0


def alarm_without_messages(cluster):
    """the memory of channels raises the alarm, and it clears when they are closed"""
    node, _ = with_room(cluster, 6 * MIB)
    connections = []
    while not has_alarm(node):
        assert len(connections) < 50, "no alarm"
        connections.append(connection := node.connect())
        connection.send(b"".join(method_bytes(number, "channel.open") for number in range(1, 2001)))
        for _ in range(2000):
            connection.read_frame()
    for connection in connections:
        connection.close_socket()
    wait_for(lambda: not has_alarm(node), what="the alarm clears")


def backlog_stays_below_the_watermark(cluster):
    """a backlog of five times the free memory is paged out without an alarm"""
    node, watermark = with_room(cluster, 40 * MIB)
    channel = confirming(node.channel())
    for _ in range(100):
        for _ in range(20):
            channel.publish("q", b"x" * 100_000, **PERSISTENT)
        same(channel.outcomes(20), [True] * 20, "the confirms")
    assert node.memory() < watermark and "alarm set" not in node.log(), node.log()


def large_messages_take_turns(cluster):
    """messages that together exceed the watermark are all confirmed, and their memory returns"""
    node, watermark = with_room(cluster, 30 * MIB)

    def publish(channel):
        channel.connection.socket.settimeout(60 * PATIENCE)
        channel.publish("q", b"x" * (20 * MIB), **PERSISTENT)
        channel.expect("basic.ack", within=60 * PATIENCE)

    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        list(pool.map(publish, [confirming(node.channel()) for _ in range(4)]))
    wait_for(lambda: node.memory() < watermark and not has_alarm(node), what="the memory returns")


def incomplete_message_does_not_hold_the_alarm(cluster):
    """the connection whose body has raised the alarm and never ends is closed, and other publishers continue"""
    node, _ = with_room(cluster, 20 * MIB)
    idle = node.channel()
    part = frame_bytes(BODY, idle.number, b"x" * (MIB // 16))
    idle.connection.send(method_bytes(idle.number, "basic.publish", routing_key="q") + header_bytes(idle.number, 40 * MIB))
    for _ in range(30 * 16):
        idle.connection.send(part)
    wait_for(lambda: "RESOURCE_ERROR" in node.log().upper(), 20, "the connection is closed")
    other = confirming(node.channel())
    other.publish("q", b"x")
    other.expect("basic.ack", within=10 * PATIENCE)
