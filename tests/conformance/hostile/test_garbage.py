"""Invalid data: the broker may reject it with any error, but must keep serving other connections."""

import random

from tests.support.amqp.connection import PROTOCOL_HEADER
from tests.support.amqp.expectations import WITHIN, Closed, Timeout
from tests.support.amqp.frames import BODY, frame_bytes, header_bytes, method_bytes

SEEDS = 150


def await_close(connection, within=WITHIN):
    while connection.next_on(0, within).name != "connection.close":
        pass


def end(connection):
    """Reads until the broker closes the connection or waits for more data, then resets the connection."""
    try:
        await_close(connection, within=0.05)
    except (Closed, Timeout):
        pass
    connection.reset()


def well_formed(queue):
    return (
        method_bytes(1, "channel.open")
        + method_bytes(1, "queue.declare", queue=queue, arguments={"x-max-length": 5, "x": [1, {"y": "z"}]})
        + method_bytes(1, "queue.bind", queue=queue, exchange="amq.topic", routing_key="a.b.*")
        + method_bytes(1, "basic.consume", queue=queue, consumer_tag="c")
        + method_bytes(1, "basic.publish", exchange="amq.topic", routing_key="a.b.c")
        + header_bytes(1, 5, {"headers": {"h": 1}, "priority": 1, "expiration": "1000", "message_id": "m"})
        + frame_bytes(BODY, 1, b"hello")
        + method_bytes(1, "basic.ack", delivery_tag=1, multiple=True)
        + method_bytes(1, "queue.delete", queue=queue)
        + method_bytes(1, "channel.close")
    )


def mutate(data, rng):
    """Changes a few octets, and sometimes removes or repeats a range of them."""
    changed = bytearray(data)
    for _ in range(rng.randint(1, 4)):
        changed[rng.randrange(len(changed))] = rng.choice((0, 1, 0x7F, 0x80, 0xCE, 0xFF, rng.randrange(256)))
    start = rng.randrange(len(changed))
    part = changed[start : start + rng.randrange(20)]
    if rng.random() < 0.3:
        del changed[start : start + len(part)]
    elif rng.random() < 0.3:
        changed[start:start] = part
    return bytes(changed)


def test_corrupted_traffic_affects_no_other_connection(broker):
    """Corrupted traffic on one connection does not affect other connections."""
    other = broker.channel()
    queue = other.queue()
    for seed in range(SEEDS):
        connection = broker.connect()
        connection.send(mutate(well_formed(f"garbage.{seed}"), random.Random(seed)))
        end(connection)
        if seed % 10 == 0:
            other.publish(queue, b"%d" % seed)
            assert other.get(queue).body == b"%d" % seed


def test_corrupted_handshake_affects_no_other_connection(broker):
    """A corrupted handshake does not affect other connections."""
    good = (
        PROTOCOL_HEADER
        + method_bytes(
            0,
            "connection.start-ok",
            mechanism="PLAIN",
            response="\0guest\0guest",
            locale="en_US",
            client_properties={"capabilities": {"basic.nack": True}},
        )
        + method_bytes(0, "connection.tune-ok", channel_max=10, frame_max=131072)
        + method_bytes(0, "connection.open", virtual_host="/")
    )
    for seed in range(SEEDS):
        connection = broker.raw()
        connection.send(mutate(good, random.Random(seed)))
        end(connection)
    broker.channel().queue()


def test_random_frames_close_the_connection(broker):
    """Random frames after login close the connection."""
    for seed in range(50):
        rng = random.Random(seed)
        connection = broker.connect()
        for _ in range(20):
            kind, number = rng.randrange(12), rng.randrange(3)
            connection.send_frame(kind, number, rng.randbytes(rng.randrange(1, 40)))
        try:
            await_close(connection)
        except Closed:
            continue
        except Timeout:
            raise AssertionError(f"the random frames of seed {seed} caused no error") from None
    broker.channel().queue()
