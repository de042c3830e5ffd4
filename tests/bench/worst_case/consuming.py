"""Acks, consumers, transactions, and closing a channel or connection that has them."""

import struct

from tests.bench.worst_case.cases import case
from tests.bench.worst_case.client import method, publish

MANY = 300_000


def fill(client, queue="q", count=MANY, arguments=None):
    client.run(method("queue.declare", queue=queue, exclusive=True, nowait=True, arguments=arguments or {}))
    for _ in range(0, count, 10_000):
        client.run(publish("", queue) * 10_000)


def consume_unacked(client, count=MANY, arguments=None):
    """Leaves that many deliveries unacked at the client."""
    fill(client, "q", count, arguments)
    # send() may drop deliveries, which take() must count.
    client.socket.sendall(method("basic.consume", queue="q", consumer_tag="c", nowait=True))
    client.take(count)


def ack(tag, multiple=True):
    return b"\x01\x00\x01\x00\x00\x00\x0d\x00\x3c\x00\x50" + struct.pack(">QB", tag, multiple) + b"\xce"


@case("basic.ack", "all 300,000 deliveries, acknowledged 10,000 times in one transaction")
def ack_in_transaction(client):
    consume_unacked(client)
    client.run(method("tx.select"))
    return ack(0) * 10_000


@case("basic.ack", "every other one of 300,000 deliveries, then the rest")
def ack_singly(client):
    consume_unacked(client)
    return b"".join(ack(tag, False) for tag in range(2, MANY, 2)) + ack(0)


@case("basic.nack", "300,000 deliveries at once, requeued")
def nack(client):
    consume_unacked(client)
    return method("basic.cancel", consumer_tag="c", nowait=True) + method("basic.nack", multiple=True, requeue=True)


@case("basic.nack", "100,000 deliveries at once, dead-lettered")
def nack_dead(client):
    consume_unacked(client, 100_000, {"x-dead-letter-exchange": "amq.fanout"})
    return method("basic.nack", multiple=True, requeue=False)


@case("basic.recover", "300,000 deliveries")
def recover(client):
    consume_unacked(client)
    return method("basic.cancel", consumer_tag="c", nowait=True) + method("basic.recover", requeue=True)


@case("channel.close", "with 300,000 unacknowledged deliveries")
def close_channel(client):
    client.send(method("channel.open", 2))
    consume_unacked(client)
    return method("channel.close") + method("channel.open")


@case("connection.close", "socket closed with 300,000 unacknowledged deliveries", drops=True)
def drop_connection(client):
    consume_unacked(client)
    return b""


@case("tx.commit", "200,000 messages")
def commit(client):
    # run() declares a queue on channel 1, which a channel with a transaction could not do before its commit.
    client.send(method("channel.open", 2))
    client.run(method("queue.declare", queue="q", exclusive=True, nowait=True))
    client.send(method("tx.select", 2) + publish("", "q", channel=2) * 200_000)
    client.run(b"")
    return method("tx.commit", 2)


@case("tx.rollback", "1,000 rollbacks, each after acknowledging all 300,000 deliveries")
def rollback(client):
    consume_unacked(client)
    client.run(method("tx.select"))
    return (ack(0) + method("tx.rollback")) * 1000


@case("tx.rollback", "1,000,000 messages")
def rollback_publishes(client):
    client.send(method("channel.open", 2))
    client.run(method("queue.declare", queue="q", exclusive=True, nowait=True))
    client.send(method("tx.select", 2))
    for _ in range(10):
        client.send(publish("", "q", channel=2) * 100_000)
    client.run(b"")
    return method("tx.rollback", 2)


@case("basic.consume", "10,000 consumers on one queue, each with a different priority")
def consume(client):
    client.run(method("queue.declare", queue="q", exclusive=True))
    return b"".join(
        method("basic.consume", queue="q", consumer_tag=f"c{i}", nowait=True, arguments={"x-priority": i})
        for i in range(10_000)
    )


@case("basic.cancel", "10,000 consumers of a queue with a single active consumer")
def cancel(client):
    client.run(method("queue.declare", queue="q", exclusive=True, arguments={"x-single-active-consumer": True}))
    for first in range(0, 10_000, 1000):
        client.run(
            b"".join(
                method("basic.consume", queue="q", consumer_tag=f"c{i}", nowait=True)
                for i in range(first, first + 1000)
            )
        )
    return b"".join(method("basic.cancel", consumer_tag=f"c{i}", nowait=True) for i in range(10_000))


@case("basic.get", "20,000 requests")
def get(client):
    fill(client, count=20_000)
    return method("basic.get", queue="q", no_ack=True) * 20_000


@case("queue.purge", "1,000,000 messages")
def purge(client):
    fill(client, count=1_000_000)
    return method("queue.purge", queue="q")


@case("queue.delete", "with 1,000,000 messages")
def delete(client):
    fill(client, count=1_000_000)
    return method("queue.delete", queue="q")
