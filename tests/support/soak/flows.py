"""Numbered messages through each type of queue and link, at a steady rate."""

import contextlib
import dataclasses
import json
import time

from tests.support.amqp.connection import Connection
from tests.support.amqp.expectations import Timeout
from tests.support.load import History, Worker
from tests.support.shovels import LOCAL, keys, shovel
from tests.support.waiting import WITHIN, wait_for

BODY_BYTES = 32 << 10  # large, so that a small rate fills the segments of the WAL
RATE = 3  # messages per second and flow
CONNECTION_LIFE_S = 20
BACKLOG_PERIOD_S = 120  # the consumer of a backlog is absent for the first half


@dataclasses.dataclass
class Flow:
    """Messages are published to the queue or exchange `name`, and arrive in `queue`."""

    name: str
    queue: str = ""
    is_exchange: bool = False
    vhost: str = "/"  # of the consumer
    delivery_mode: int = 2
    history: History = dataclasses.field(default_factory=History)
    last_confirm: float = 0.0
    longest_gap_s: float = 0.0


def define(first, second, third):
    """Declares everything that the flows need. Each node begins as the owner of some queues."""
    first.ctl("add_vhost", "branch")
    first.ctl("set_permissions", "-p", "branch", "guest", ".*", ".*", ".*")
    mirrors = {"ha-mode": "all", "ha-sync-mode": "automatic"}
    first.ctl("set_policy", "mirrors", "^(mirrored|backlog|partitioned)$", json.dumps(mirrors))
    quorum = {"x-queue-type": "quorum"}
    for node, queue, arguments in (
        (third, "classic", {}),
        (second, "mirrored", {}),
        (first, "backlog", {}),
        (third, "quorum", quorum),
        (first, "partitioned", {"x-partitions": 4}),
        (second, "stream", {"x-queue-type": "stream", "x-max-length-bytes": 16 << 20}),
        (first, "due", {}),
        (
            second,
            "expiring",
            {"x-message-ttl": 2000, "x-dead-letter-exchange": "", "x-dead-letter-routing-key": "dead"},
        ),
        (third, "dead", quorum),
        (third, "shovel", {}),
        (second, "shovelled", {}),
    ):
        node.declare(queue=queue, durable=True, arguments=arguments)
    first.declare(queue="transient")  # it would end with its owner, and the first node keeps running
    channel = first.channel()
    channel.exchange("x-delayed-message", exchange="delayed", durable=True, arguments={"x-delayed-type": "fanout"})
    channel.bind("due", "delayed")
    shovel(first, "soak", src_queue="shovel", dest_queue="shovelled")
    federate(first, second)


def new_flows():
    return [
        *(Flow(name, name) for name in ("classic", "mirrored", "backlog", "quorum", "partitioned", "stream")),
        Flow("transient", "transient", delivery_mode=1),
        Flow("delayed", "due", is_exchange=True),
        Flow("expiring", "dead"),
        Flow("shovel", "shovelled"),
        Flow("federated", "news", is_exchange=True, vhost="branch"),
    ]


def federate(first, second):
    first.channel().exchange("fanout", exchange="federated", durable=True)
    channel = second.connect(vhost="branch").channel()
    channel.exchange("fanout", exchange="federated", durable=True)
    channel.bind(channel.queue(queue="news", durable=True), "federated")
    first.ctl("set_parameter", "-p", "branch", "federation-upstream", "main", json.dumps(keys(uri=f"{LOCAL}/%2F")))
    first.ctl(
        "set_policy",
        "-p",
        "branch",
        "--apply-to",
        "exchanges",
        "news",
        "^federated$",
        '{"federation-upstream": "main"}',
    )
    wait_for(
        lambda: (
            "federation: " in first.ctl("list_bindings", "source_name", "destination_name").partition("federated\t")[2]
        ),
        what="the link",
    )


@contextlib.contextmanager
def opened(node, vhost="/"):
    """Yields a channel. Its connection ends without a handshake, as when a client crashes."""
    connection = Connection((node.address, node.port))
    try:
        yield connection.open(vhost=vhost).channel()
    finally:
        connection.close_socket()


class Roaming(Worker):
    """Moves to the next node when its connection fails or is old."""

    def __init__(self, flow, nodes):
        super().__init__(flow.history, nodes, pause=0.5)
        self.flow, self.leaves_at = flow, 0.0

    def done(self):
        return self.ending.is_set()

    def stays(self):
        return not self.done() and time.monotonic() < self.leaves_at

    def work(self, node):
        self.leaves_at = time.monotonic() + CONNECTION_LIFE_S
        self.visit(node)
        self.nodes.append(self.nodes.pop(0))


class Publisher(Roaming):
    """Waits for each confirm, and publishes the message again if it gets none."""

    def visit(self, node):
        flow = self.flow
        with opened(node) as channel:
            channel.call("confirm.select")
            while self.stays():
                number = len(self.history.confirmed)
                self.history.add_publish(number)
                headers = {"x-partition-key": number % 100, "x-delay": 1000 + number % 10 * 1000}
                exchange = flow.name if flow.is_exchange else ""
                channel.publish(
                    flow.name,
                    body_of(number),
                    exchange,
                    mandatory=True,
                    delivery_mode=flow.delivery_mode,
                    headers=headers,
                )
                channel.expect("basic.ack", WITHIN)
                self.history.add_confirm(number)
                now = time.monotonic()
                flow.longest_gap_s, flow.last_confirm = max(flow.longest_gap_s, now - (flow.last_confirm or now)), now
                self.ending.wait(1 / RATE)


def body_of(number):
    return b"%015d " % number * (BODY_BYTES // 16)


class Consumer(Roaming):
    """Checks and acks each delivery. In a stream it continues behind the last one."""

    offset = 0

    def visit(self, node):
        if self.flow.name == "backlog":
            self.ending.wait(max(0, BACKLOG_PERIOD_S / 2 - time.monotonic() % BACKLOG_PERIOD_S))
        is_stream = self.flow.name == "stream"
        with opened(node, self.flow.vhost) as channel:
            channel.call("basic.qos", prefetch_count=20)
            channel.consume(self.flow.queue, arguments={"x-stream-offset": self.offset} if is_stream else {})
            while self.stays():
                with contextlib.suppress(Timeout):
                    message = channel.expect("basic.deliver", within=1)
                    number = int(message.body[:15])
                    if message.body != body_of(number):
                        raise ValueError(f"message {number} of {self.flow.name} is damaged")
                    self.history.add_delivery(number, message.redelivered)
                    if is_stream:
                        self.offset = message.properties["headers"]["x-stream-offset"] + 1
                    channel.send("basic.ack", delivery_tag=message.delivery_tag)
