"""Declaring, binding, deleting."""

from tests.bench.worst_case.cases import case
from tests.bench.worst_case.client import method
from tests.bench.worst_case.routing import bind, exchange, queues


def many_arguments(count=9000):
    return {f"a{i}": i for i in range(count)}


@case("queue.declare", "the same queue 20 times, with 9,000 arguments")
def declare_queue(client):
    return method("queue.declare", queue="q", nowait=True, exclusive=True, arguments=many_arguments()) * 20


@case("queue.declare", "20,000 queues")
def declare_queues(client):
    return queues(20_000)


@case("exchange.declare", "the same exchange 20 times, with 9,000 arguments")
def declare_exchange(client):
    return method("exchange.declare", exchange="e", type="topic", nowait=True, arguments=many_arguments()) * 20


@case("exchange.declare", "2,000 declarations with tables nested 60 levels deep")
def deep(client):
    table = {}
    for _ in range(60):
        table = {"": table}
    return method("exchange.declare", exchange="e", type="topic", nowait=True, arguments=table) * 2000


@case("queue.bind", "10,000 bindings that differ in a floating-point argument")
def bind_floats(client):
    client.run(exchange("h", "headers") + queues(1))
    return b"".join(bind("r0", "h", "", {"x": i + 0.5}) for i in range(10_000))


@case("queue.bind", "10,000 queues to a consistent-hash exchange")
def bind_hash(client):
    client.run(exchange("c", "x-consistent-hash") + queues(10_000))
    return b"".join(bind(f"r{i}", "c", "1") for i in range(10_000))


@case("queue.unbind", "10,000 queues from a consistent-hash exchange")
def unbind_hash(client):
    client.run(bind_hash(client))
    return b"".join(method("queue.unbind", queue=f"r{i}", exchange="c", routing_key="1") for i in range(10_000))


@case("exchange.bind", "2,000 bindings between two exchanges")
def bind_exchanges(client):
    client.run(exchange("a", "direct") + exchange("b", "direct"))
    return b"".join(
        method("exchange.bind", destination="a", source="b", routing_key=str(i), nowait=True) for i in range(2000)
    )


@case("exchange.delete", "with 50,000 bindings")
def delete_exchange(client):
    client.run(exchange("t", "topic") + queues(1))
    for first in range(0, 50_000, 5000):
        client.run(b"".join(bind("r0", "t", f"a.b.c{i}.d.*.e") for i in range(first, first + 5000)))
    return method("exchange.delete", exchange="t")


@case("queue.delete", "with 50,000 bindings")
def delete_queue(client):
    delete_exchange(client)
    return method("queue.delete", queue="r0")


@case("connection.close", "socket closed with 50,000 exclusive queues", drops=True)
def drop_queues(client):
    for first in range(0, 50_000, 5000):
        client.run(
            b"".join(
                method("queue.declare", queue=f"x{i}", exclusive=True, nowait=True) + bind(f"x{i}", "amq.direct", "k")
                for i in range(first, first + 5000)
            )
        )
    return b""


@case("channel.open", "2,000 channels opened and closed, 10 times")
def channels(client):
    opened = b"".join(method("channel.open", i) for i in range(2, 2000))
    return (opened + b"".join(method("channel.close", i) for i in range(2, 2000))) * 10
