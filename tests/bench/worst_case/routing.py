"""basic.publish with expensive routing."""

import random

from tests.bench.worst_case.cases import case
from tests.bench.worst_case.client import method, publish

FRAME = 120_000  # bytes of headers that fit into one frame


def queues(count, prefix="r"):
    return b"".join(method("queue.declare", queue=f"{prefix}{i}", exclusive=True, nowait=True) for i in range(count))


def bind(queue, exchange, key="", arguments=None):
    return method("queue.bind", queue=queue, exchange=exchange, routing_key=key, nowait=True, arguments=arguments or {})


def exchange(name, kind, **more):
    return method("exchange.declare", exchange=name, type=kind, auto_delete=False, nowait=True, **more)


@case("basic.publish", "500 routing keys in CC, 2,000 topic patterns made of * and #")
def wildcards(client):
    patterns = [".".join("*#"[i >> bit & 1] for bit in range(11)) for i in range(2000)]
    client.run(exchange("t", "topic") + queues(1) + b"".join(bind("r0", "t", (p + ".") * 5 + "#") for p in patterns))
    keys = ["a." * 100 + str(i) for i in range(500)]
    return publish("t", "x", b"x", {"headers": {"CC": keys}})


@case("basic.publish", "450 routing keys in CC, 2,000 topic patterns with # between words")
def words_between(client):
    chance = random.Random(1)
    patterns = ["#." + ".#.".join(chance.choice("ab") for _ in range(60)) for _ in range(2000)]
    client.run(exchange("t", "topic") + queues(20))
    client.run(b"".join(bind(f"r{i % 20}", "t", p) for i, p in enumerate(patterns)))
    keys = [".".join(chance.choice("ab") for _ in range(125)) for _ in range(450)]
    return publish("t", "x", b"x", {"headers": {"CC": keys}})


@case("basic.publish", "5,000 headers, 10,000 bindings with 10 arguments each")
def headers(client):
    client.run(exchange("h", "headers") + queues(1))
    for first in range(0, 10000, 1000):
        arguments = [{f"k{j}": 1 if j < 9 else i for j in range(10)} for i in range(first, first + 1000)]
        client.run(b"".join(bind("r0", "h", "", a) for a in arguments))
    return publish("h", "x", b"x", {"headers": {f"k{i}": 1 for i in range(5000)}})


@case("basic.publish", "fanout to 100,000 queues, 10 messages")
def fanout(client):
    client.run(exchange("f", "fanout"))
    for first in range(0, 100_000, 10_000):
        names = [f"f{i}" for i in range(first, first + 10_000)]
        client.run(
            b"".join(method("queue.declare", queue=q, exclusive=True, nowait=True) + bind(q, "f") for q in names)
        )
    return publish("f", "", b"x") * 10


@case("basic.publish", "300 exchanges bound to each other, 100 keys")
def graph(client):
    names = [f"e{i}" for i in range(300)]
    client.run(b"".join(exchange(name, "topic") for name in names))
    for source in names:
        client.run(
            b"".join(
                method("exchange.bind", destination=to, source=source, routing_key="#", nowait=True) for to in names
            )
        )
    return b"".join(publish("e0", f"k{i}", b"x") for i in range(100))


@case("basic.publish", "a chain of 1,000 queues with TTL 0, each dead-lettering to the next")
def chain(client):
    links = [(f"c{i}", f"c{i + 1}") for i in range(1000)]
    dead = [{"x-message-ttl": 0, "x-dead-letter-exchange": "", "x-dead-letter-routing-key": to} for _, to in links]
    client.run(
        b"".join(
            method("queue.declare", queue=name, exclusive=True, nowait=True, arguments=d)
            for (name, _), d in zip(links, dead)
        )
        + method("queue.declare", queue="c1000", exclusive=True)
    )
    return publish("", "c0", b"x")
