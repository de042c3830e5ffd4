"""Random combinations of a queue's features with large headers, arguments, fanouts and backlogs.

Each is cheap for its sender. The caller checks that the node charges for its work, and serves others meanwhile.
"""

import contextlib
import dataclasses
import itertools
import pathlib
import random
import socket
import string
import threading
import time

from tests.support.amqp.expectations import Failure, Timeout
from tests.support.amqp.frames import header_bytes, method_bytes
from tests.support.api import Api
from tests.support.cluster import Node
from tests.support.tenant import products
from tests.support.tenant.tenant import LOGIN, USER, VHOST
from tests.support.tenant.values import HEADERS, Values

KEY_HEADER = "x-deduplication-header"
EXCHANGES = {"fanout": {}, "direct": {}, "topic": {}, "headers": {}, "x-consistent-hash": {"hash-header": "hash"}}
ENDINGS = ["ack", "requeue", "reject", "disconnect", "purge", "policy", "browse", "list", "delete"]


def short_names(count: int) -> list[str]:
    letters = itertools.product(string.ascii_letters, repeat=3)
    return ["".join(name) for name in itertools.islice(letters, count)]


def large_headers(shape: str, name: str) -> dict[str, object]:
    """Returns about as many values as a frame can contain."""
    if shape == "entries":
        return dict.fromkeys(short_names(25_000))
    if shape == "deaths":
        return {"x-death": [{"queue": queue, "reason": "expired"} for queue in short_names(3000)]}
    values = {"voids": [None] * 125_000, "texts": short_names(15_000), "tables": [{}] * 25_000, "text": "." * 125_000}
    return {name: values[shape]}


@dataclasses.dataclass
class Combination:
    queues: int = 1
    arguments: dict[str, object] = dataclasses.field(default_factory=dict)
    padding: int = 0  # further arguments of each queue
    exchange: str = "fanout"
    backlog: int = 0  # small messages for each queue
    is_dead_backlog: bool = False  # they arrive as dead letters
    has_one_key: bool = True
    delivery_modes: tuple[int, int] = (1, 1)  # of the backlog and of the burst
    has_consumer: bool = False  # which settles nothing before the ending
    burst: int = 1
    burst_headers: tuple[str, str] | None = None  # the arguments of large_headers()
    is_transactional: bool = False
    ending: str = "delete"

    @classmethod
    def draw(cls, chance: random.Random, values: Values) -> "Combination":
        """Two sizes are large at a time, because the work for three would take hours."""
        queues, backlog, burst, has_large_headers = chance.choice(
            [(2000, 0, 1, True), (2000, 50, 20, False), (40, 0, 40, True), (40, 3000, 500, False),
             (1, 150_000, 2000, False), (2, 75_000, 2000, False), (2, 0, 400, True)]
        )  # fmt: skip
        kind = chance.choice(["classic", "classic", "quorum"] + ["stream"] * (queues <= 40))
        arguments = values.keys_of("queue", kind) if values.one_in(3) else {}
        arguments["x-queue-type"] = kind
        if kind != "stream":
            arguments |= chance.choice([{}, {"x-message-deduplication": True}])
            full = {"x-max-length": backlog, "x-overflow": "reject-publish"}
            arguments |= chance.choice([{}, {"x-max-length": 0}, {"x-message-ttl": 300}, full, full])
            arguments |= chance.choice([{}, {}, {"x-dead-letter-exchange": "", "x-dead-letter-routing-key": "dead"}])
        shape = chance.choice(["voids", "voids", "texts", "tables", "text", "entries", "deaths"])
        return cls(
            queues=queues,
            arguments=arguments,
            padding=chance.choice([0, 1000, 25_000] if queues <= 2 else [0, 0, 50]),
            exchange=chance.choice(["fanout", "fanout", *EXCHANGES]),
            backlog=backlog,
            is_dead_backlog=values.one_in(2),
            has_one_key=values.one_in(2),
            delivery_modes=chance.choice([(1, 2), (1, 2), (2, 1), (1, 1), (2, 2)]),
            has_consumer=values.one_in(2),
            burst=burst,
            burst_headers=(shape, chance.choice([*HEADERS, KEY_HEADER])) if has_large_headers else None,
            is_transactional=values.one_in(5),
            ending=chance.choice(ENDINGS),
        )


class Run:
    """Carries out one combination in the tenant's vhost, which the caller deletes afterwards."""

    def __init__(self, node: Node, combination: Combination) -> None:
        self.node, self.combination = node, combination
        self.names = [f"q{number}" for number in range(combination.queues)]
        self.channel = self.connect()
        self.consumer = self.connect()

    def connect(self):
        channel = self.node.connect(**LOGIN).channel()
        self.node.cluster.sockets.remove(channel.connection.socket)
        channel.connection.send_within = products.PATIENCE_S
        return channel

    def run(self) -> bool:
        """Returns whether the broker has accepted all of it."""
        try:
            self.declare()
            if self.combination.has_consumer:
                self.consume()
            self.publish_backlog()
            self.publish_burst()
            self.end()
            return True
        except Timeout:
            raise
        except (Failure, ConnectionError):
            return False
        finally:
            for channel in (self.channel, self.consumer):
                with contextlib.suppress(OSError):  # the ending may have closed it
                    channel.connection.reset()

    def await_broker(self) -> None:
        """Waits until the queues have taken what was sent."""
        for name in ("source", self.names[-1]):
            products.count_of(self.channel, name)

    def declare(self) -> None:
        kind = self.combination.exchange
        products.call(self.channel, "exchange.declare", exchange="x", type=kind, arguments=EXCHANGES[kind])
        products.call(self.channel, "queue.declare", queue="dead")
        expiring = {"x-message-ttl": 0, "x-dead-letter-exchange": "x", "x-dead-letter-routing-key": "1"}
        products.call(self.channel, "queue.declare", queue="source", durable=True, arguments=expiring)
        arguments = dict.fromkeys(short_names(self.combination.padding)) | self.combination.arguments
        # Many channels, so that one fsync covers many declarations.
        channels = [self.channel.connection.channel(2 + number) for number in range(min(len(self.names), 100))]
        for first in range(0, len(self.names), len(channels)):
            batch = list(zip(channels, self.names[first:], strict=False))
            for channel, name in batch:
                channel.send("queue.declare", queue=name, durable=True, arguments=arguments)
                channel.send("queue.bind", queue=name, exchange="x", routing_key="1")
            for channel, _ in batch:
                channel.expect("queue.declare-ok", products.PATIENCE_S)
                channel.expect("queue.bind-ok", products.PATIENCE_S)

    def consume(self) -> None:
        # The short limit of an idle consumer makes the node check all deliveries of the connection often.
        products.call(self.consumer, "queue.declare", queue="idle")
        products.call(self.consumer, "basic.consume", queue="idle", arguments={"x-consumer-timeout": 1000})
        if self.combination.arguments["x-queue-type"] == "stream":
            products.call(self.consumer, "basic.qos", prefetch_count=1000)
        for name in self.names:
            self.consumer.send("basic.consume", queue=name, nowait=True)
        products.count_of(self.consumer, "idle")
        threading.Thread(target=self.discard_deliveries, daemon=True).start()

    def discard_deliveries(self) -> None:
        with contextlib.suppress(OSError):
            while self.consumer.connection.socket.recv(1 << 20):
                pass

    def publish_backlog(self) -> None:
        wanted = self.combination
        exchange, key = ("", "source") if wanted.is_dead_backlog else ("x", "1")
        properties = {"headers": {KEY_HEADER: "########"}, "delivery_mode": wanted.delivery_modes[0]}
        one = method_bytes(1, "basic.publish", exchange=exchange, routing_key=key) + header_bytes(1, 0, properties)
        keys = (b"%08d" % (0 if wanted.has_one_key else number) for number in range(wanted.backlog))
        self.channel.connection.send(b"".join(one.replace(b"########", key) for key in keys))
        self.await_broker()
        settled = None
        while wanted.is_dead_backlog and settled != (settled := products.count_of(self.channel, self.names[-1])):
            time.sleep(0.1)

    def publish_burst(self) -> None:
        wanted = self.combination
        headers = {KEY_HEADER: "00000000"} | (large_headers(*wanted.burst_headers) if wanted.burst_headers else {})
        properties = {"headers": headers, "delivery_mode": wanted.delivery_modes[1]}
        one = method_bytes(1, "basic.publish", exchange="x", routing_key="1") + header_bytes(1, 0, properties)
        if wanted.is_transactional:
            products.call(self.channel, "tx.select")
        self.channel.connection.send(one * wanted.burst)
        if wanted.is_transactional:
            products.call(self.channel, "tx.commit")
        self.await_broker()
        if wanted.has_consumer:
            time.sleep(0.6)  # for a check of consumer timeouts

    def end(self) -> None:
        api, ending, first = Api(self.node, f"{USER}:{USER}"), self.combination.ending, self.names[0]
        if ending == "ack":
            self.consumer.send("basic.ack", delivery_tag=0, multiple=True)
        elif ending in ("requeue", "reject"):
            self.consumer.send("basic.nack", delivery_tag=0, multiple=True, requeue=ending == "requeue")
        elif ending == "disconnect":
            self.consumer.connection.socket.shutdown(socket.SHUT_RDWR)
        elif ending == "policy":
            definition = {"max-length": 1, "dead-letter-exchange": "", "dead-letter-routing-key": "dead"}
            api.send("PUT", f"policies/{VHOST}/p", {"pattern": "^q", "definition": definition})
        elif ending == "browse":
            options = {"count": 100, "ackmode": "ack_requeue_true", "encoding": "auto"}
            api.send("POST", f"queues/{VHOST}/{first}/get", options)
        elif ending == "list":
            for kind in ("queues", "consumers", "bindings"):
                api.send("GET", f"{kind}/{VHOST}")
        else:
            products.call(self.channel, f"queue.{ending}", queue=first)
        products.count_of(self.channel, "source")


class Neighbour(threading.Thread):
    """A client of another vhost. Measures its waits in the CPU time of the node's only shard, which a busy machine does
    not stretch."""

    def __init__(self, node: Node) -> None:
        super().__init__(daemon=True)
        threads = pathlib.Path(f"/proc/{node.process.pid}/task").iterdir()
        self.statistics = next(one for one in threads if (one / "comm").read_text() == "shard-0\n") / "schedstat"
        self.channel = node.channel()
        self.channel.queue(queue="neighbour")
        self.longest_s = 0.0
        self.failure: Exception | None = None

    def cpu_s(self) -> float:
        return int(self.statistics.read_text().split()[0]) / 1e9

    def run(self) -> None:
        try:
            while True:
                before = self.cpu_s()
                products.count_of(self.channel, "neighbour")
                self.longest_s = max(self.longest_s, self.cpu_s() - before)
                time.sleep(0.02)
        except (Failure, OSError, ValueError) as error:
            self.failure = error
