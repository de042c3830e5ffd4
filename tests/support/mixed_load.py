"""Queues of every type, and one client that uses them all and records what happens to each message."""

import collections
import itertools
import threading
import time

from tests.support.amqp.fast import PERSISTENT, Client, Confirm, Delivery
from tests.support.mirrored import policy
from tests.support.waiting import wait_for

QUORUM = {"x-queue-type": "quorum"}
# The name of a queue begins with its kind.
KINDS = {
    "plain": {},
    "mirrored": {},
    "quorum": QUORUM,
    "stream": {"x-queue-type": "stream"},
    "plain-partitions": {"x-partitions": 3},
    "mirrored-partitions": {"x-partitions": 3},
    "quorum-partitions": {"x-partitions": 3, **QUORUM},
    "delayed": QUORUM,  # it gets its messages through a delayed exchange of the same name
}
KEYS = 4
WINDOW = 200  # publishes in flight
RATE = 500  # publishes per second


def declare_mixed(nodes, count):
    """Declares this many queues at these nodes in turn; an eighth of them are of the last four kinds. Returns their names."""
    policy(nodes[0], "exactly", 2, pattern="^mirrored", ha_sync_mode="automatic")
    kinds = itertools.cycle([*list(KINDS)[4:], *list(KINDS)[:4] * 7])
    channels = itertools.cycle([node.channel() for node in nodes])
    names = []
    for number, kind, channel in zip(range(count), kinds, channels):
        name = f"{kind}.{number}"
        channel.queue(queue=name, durable=True, arguments=KINDS[kind])
        if kind == "delayed":
            channel.exchange("x-delayed-message", exchange=name, durable=True, arguments={"x-delayed-type": "fanout"})
            channel.bind(name, name, "")
        names.append(name)
    return names


class MixedLoad(threading.Thread):
    """Publishes b'QUEUE KEY NUMBER' to all queues in turn, and consumes every third one; the rest build a backlog.

    Its node must stay up.
    """

    def __init__(self, node, queues):
        super().__init__(daemon=True)
        self.client = Client(node)
        self.queues = list(queues)
        self.lost_queues = set()  # queues that were lost with their only node
        self.waiting = {}  # bodies by publish tag
        self.confirmed, self.nacked = set(), set()
        self.delivered = {}  # bodies as keys, in the order of their first delivery
        self.consumed = set()  # queues that have a consumer
        self.wanted = set(self.queues[::3])  # and those that shall have one
        self.publishes, self.is_ending, self.error = True, False, None
        node.cluster.cleanup.callback(self.end)

    def run(self):
        try:
            self.work()
        except Exception as error:
            self.error = error

    def work(self):
        self.client.channel(1).call("confirm.select")
        self.client.channel(2).call("basic.qos", prefetch_count=100)
        tag, began = 0, time.monotonic()
        while not self.is_ending:
            for queue in self.wanted - self.consumed - self.lost_queues:
                self.consume(queue)
            while self.publishes and len(self.waiting) < WINDOW and tag < (time.monotonic() - began) * RATE:
                tag += 1
                self.publish(tag)
            for event in self.client.receive(0.02):
                self.on_event(event)

    def consume(self, queue):
        self.consumed.add(queue)
        arguments = {"x-stream-offset": "first"} if queue.startswith("stream") else {}
        self.client.send_method(2, "basic.consume", queue=queue, consumer_tag=queue, arguments=arguments)

    def publish(self, tag):
        turn, index = divmod(tag, len(self.queues))
        queue, key = self.queues[index], f"k{turn % KEYS}"
        self.waiting[tag] = body = f"{queue} {key} {tag}".encode()
        exchange = queue if queue.startswith("delayed") else ""
        properties = {**PERSISTENT, "headers": {"x-partition-key": key, "x-delay": 2000}}
        self.client.send(self.client.content(1, exchange, queue, body, properties))

    def on_event(self, event):
        if isinstance(event, Delivery):
            self.delivered.setdefault(event.body)
            self.client.send_method(2, "basic.ack", delivery_tag=event.tag)
        elif isinstance(event, Confirm):
            for tag in [tag for tag in self.waiting if tag <= event.tag] if event.multiple else [event.tag]:
                (self.confirmed if event.ok else self.nacked).add(self.waiting.pop(tag))
        elif event.name == "basic.cancel":
            self.consumed.discard(event.consumer_tag)
            # Its node may be down, and basic.consume would then close the channel.
            if self.publishes:
                self.wanted.discard(event.consumer_tag)

    def await_condition(self, condition, what):
        wait_for(lambda: self.error or condition(), 60, what)
        assert not self.error, f"the client has failed: {self.error!r}"

    def await_progress(self):
        """Waits for about two confirms per queue."""
        least = len(self.confirmed) + 2 * len(self.queues)
        self.await_condition(lambda: len(self.confirmed) > least, "publishes are confirmed")

    def lost(self):
        missing = self.confirmed.copy() - self.delivered.copy().keys()
        return sorted(body for body in missing if body.split()[0].decode() not in self.lost_queues)

    def check(self):
        """Consumes everything. Checks that each confirmed message arrives, and those of one key in their order."""
        self.publishes = False
        self.await_condition(lambda: not self.waiting, "every publish has its outcome")
        self.wanted = set(self.queues)
        try:
            self.await_condition(lambda: not self.lost(), "every confirmed message is delivered")
        finally:
            self.end()
            assert not self.lost(), f"{len(self.lost())} of {len(self.confirmed)} are lost: {self.lost()[:10]}"
        numbers = collections.defaultdict(list)
        for body in self.delivered:
            queue, key, number = body.decode().split()
            # A delayed exchange promises no order.
            if body in self.confirmed and not queue.startswith("delayed"):
                numbers[queue, key].append(int(number))
        for key, arrived in numbers.items():
            assert arrived == sorted(arrived), f"the order of {key}"

    def end(self):
        self.is_ending = True
        self.join()
        self.client.close_socket()
