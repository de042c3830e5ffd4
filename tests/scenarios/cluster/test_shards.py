"""Connections that move to the shard of their queue."""

import signal

from tests.support.waiting import WITHIN


def test_a_moved_connection_keeps_its_state(cluster):
    """A connection that moves to another shard keeps its pid, its channels and their confirms, and can be closed by
    its pid."""
    (node,) = cluster.form("disc", options=("--shards", "2"))
    consumer = node.channel()
    consumer.call("queue.declare", queue="q")
    consumer.consume("q")
    (consumer_pid,) = (row["pid"] for row in node.rows("list_connections", "pid"))
    # Shards get new connections in turn.
    connection = node.connect()
    first, second = connection.channel(1), connection.channel(2)
    second.call("confirm.select")
    before = sorted(row["pid"] for row in node.rows("list_connections", "pid"))
    first.publish("q", b"1")
    second.publish("q", b"2")
    second.expect("basic.ack")
    consumer.expect_bodies(b"1", b"2")
    assert sorted(row["pid"] for row in node.rows("list_connections", "pid")) == before, "the pids"
    node.ctl("close_connection", next(pid for pid in before if pid != consumer_pid), "bye")
    connection.expect_connection_error(320, "bye")


def test_moving_connections_are_closed_in_order(cluster):
    """A client whose connection moves while the node stops gets connection.close."""
    (node,) = cluster.form("disc", options=("--shards", "3"))
    for _ in range(8):
        node.declare(queue="q")
        channels = [node.channel() for _ in range(30)]
        # Only one shard keeps clients, so the others end at once.
        for channel in channels[1::3] + channels[2::3]:
            channel.connection.close()
        node.freeze()
        for channel in channels[::3]:
            channel.publish("q", b"hello")
        node.process.send_signal(signal.SIGTERM)
        node.thaw()
        for channel in channels[::3]:
            channel.expect_connection_error(320)
        assert node.process.wait(WITHIN) == 0, "the exit code"
        node.start()
