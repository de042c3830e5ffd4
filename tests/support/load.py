"""Clients that record their publishes, confirms and deliveries."""

import collections
import threading
import time

import pika
from pika.exceptions import AMQPError, NackError

from tests.support.amqp.expectations import Failure
from tests.support.amqp.fast import PERSISTENT, Client, Confirm
from tests.support.cluster import Node

CONNECTION_ERRORS = (Failure, OSError, AMQPError)
FINISH_WITHIN = 40.0  # seconds for the last confirms after all nodes run again


class History:
    """Bodies are b'publisher number'. A retry publishes the same body again."""

    def __init__(self):
        self.lock = threading.Lock()
        self.attempts, self.delivered, self.unflagged = (collections.Counter() for _ in range(3))
        self.published_at, self.confirmed = {}, {}  # times by body
        self.nacked, self.reconnects, self.errors = 0, 0, []

    def add_publish(self, body):
        with self.lock:
            self.attempts[body] += 1
            self.published_at.setdefault(body, time.monotonic())

    def add_confirm(self, body):
        with self.lock:
            self.confirmed.setdefault(body, time.monotonic())

    def add_delivery(self, body, redelivered=False):
        with self.lock:
            self.delivered[body] += 1
            self.unflagged[body] += not redelivered

    def lost(self):
        return sorted(body for body in list(self.confirmed) if body not in self.delivered)

    def unexpected(self):
        return sorted(body for body in list(self.delivered) if body not in self.attempts)

    def duplicates(self):
        return [body for body, count in list(self.delivered.items()) if count > 1]

    def unexplained_duplicates(self):
        """Returns the bodies that were delivered more often without the redelivered flag than they were published."""
        return [body for body, count in list(self.unflagged.items()) if count > self.attempts[body] > 0]

    def first_confirm(self, since):
        """Returns the time of the first confirm of a message that was published after `since`, or None."""
        return min(
            (at for body, at in reversed(list(self.confirmed.items())) if self.published_at[body] > since), default=None
        )

    def summary(self):
        return (
            f"{len(self.attempts)} published, {len(self.confirmed)} confirmed, {self.nacked} nacked, "
            f"{len(self.lost())} lost, {len(self.unexpected())} unexpected, {len(self.duplicates())} duplicates, "
            f"{len(self.unexplained_duplicates())} of them neither flagged nor published twice, {self.reconnects} reconnects"
        )

    def check(self, least=100, may_repeat=False):
        """Checks that no message is lost, unexpected or duplicated without a reason, and that no client failed.

        may_repeat: the broker itself passes the messages on, at least once.
        """
        summary = self.summary()
        assert not self.errors, f"{self.errors[:3]}; {summary}"
        assert not self.lost(), f"lost {self.lost()[:5]}; {summary}"
        assert not self.unexpected(), f"unexpected {self.unexpected()[:5]}; {summary}"
        assert may_repeat or not self.unexplained_duplicates(), (
            f"duplicates without the flag {self.unexplained_duplicates()[:5]}; {summary}"
        )
        assert len(self.confirmed) > least, f"too few messages were confirmed; {summary}"


class Worker(threading.Thread):
    """A client of one node, or of the next one after the connection fails."""

    def __init__(self, history, nodes, pause=0.1):
        super().__init__(daemon=True)
        self.history, self.nodes, self.pause = history, list(nodes), pause
        self.ending = threading.Event()
        self.deadline = None
        if isinstance(self.nodes[0], Node):  # benchmarks have nodes of their own
            self.nodes[0].cluster.cleanup.callback(self.abandon)

    def run(self):
        while not self.done():
            try:
                self.work(self.nodes[0])
            except CONNECTION_ERRORS:
                self.history.reconnects += 1
                self.nodes.append(self.nodes.pop(0))
                time.sleep(self.pause)
            except Exception as error:
                self.history.errors.append(f"{type(self).__name__}: {type(error).__name__} {error}")
                return

    def late(self):
        return self.deadline is not None and time.monotonic() > self.deadline

    def abandon(self):
        """Ends the thread without its last confirms, so that it does not outlive a test that has failed."""
        self.deadline = time.monotonic()
        self.ending.set()

    def finish(self):
        self.deadline = time.monotonic() + FINISH_WITHIN
        self.ending.set()
        self.join(FINISH_WITHIN + 15)
        if self.is_alive():
            self.history.errors.append(f"{type(self).__name__} at {self.nodes[0].short} does not stop")


class Publisher(Worker):
    """Keeps several publishes in flight.

    Publishes again what was nacked, or had no confirm when the connection failed.
    """

    exchange = ""
    headers = None
    has_message_ids = False  # the body is also the message_id

    def __init__(self, history, nodes, queue, number, window=20, rate=400.0):
        super().__init__(history, nodes)
        self.queue, self.number, self.window, self.rate = queue, number, window, rate
        self.next, self.unconfirmed = 0, {}  # unconfirmed bodies in order, with the time of their first publish
        self.slowest = 0.0

    def done(self):
        return self.ending.is_set() and (not self.unconfirmed or self.too_late())

    def too_late(self):
        if self.late() and self.unconfirmed:
            self.history.errors.append(
                f"publisher {self.number}: {len(self.unconfirmed)} publishes were never confirmed"
            )
        return self.late()

    def work(self, node):
        client, waiting, tag = Client(node), {}, 0
        client.channel(1).call("confirm.select")
        properties = PERSISTENT if self.headers is None else {**PERSISTENT, "headers": self.headers}
        retries, began = collections.deque(self.unconfirmed), time.monotonic()
        while not self.done():
            while len(waiting) < self.window and self.due(tag, began) and (retries or not self.ending.is_set()):
                body = retries.popleft() if retries else self.new_body()
                tag += 1
                waiting[tag] = body
                self.history.add_publish(body)
                key = {"message_id": body.decode()} if self.has_message_ids else {}
                client.send(client.content(1, self.exchange, self.queue, body, properties | key))
            for event in client.receive(0.02):
                self.on_confirm(event, waiting, retries)
        client.close_socket()

    def due(self, tag, began):
        return tag < (time.monotonic() - began) * self.rate

    def new_body(self):
        body = b"%d %d" % (self.number, self.next)
        self.next += 1
        self.unconfirmed[body] = time.monotonic()
        return body

    def on_confirm(self, event, waiting, retries):
        if not isinstance(event, Confirm):
            raise RuntimeError(f"a publisher received {event!r}")
        tags = [tag for tag in waiting if tag <= event.tag] if event.multiple else [event.tag]
        for body in [waiting.pop(tag) for tag in tags]:
            if event.ok:
                self.history.add_confirm(body)
                began = self.unconfirmed.pop(body, None)
                self.slowest = max(self.slowest, time.monotonic() - began if began else 0.0)
            else:
                self.history.nacked += 1
                retries.append(body)


class PikaPublisher(Worker):
    """Publishes with pika and waits for each confirm."""

    def __init__(self, history, nodes, queue, number):
        super().__init__(history, nodes)
        self.queue, self.number, self.next, self.unconfirmed = queue, number, 0, None

    def done(self):
        return self.ending.is_set() and (self.unconfirmed is None or self.late())

    def work(self, node):
        parameters = pika.ConnectionParameters(node.address, node.port, socket_timeout=5, heartbeat=0)
        connection = pika.BlockingConnection(parameters)
        channel = connection.channel()
        channel.confirm_delivery()
        while not self.done():
            if self.unconfirmed is None:
                self.unconfirmed, self.next = b"%d %d" % (self.number, self.next), self.next + 1
            self.history.add_publish(self.unconfirmed)
            try:
                channel.basic_publish("", self.queue, self.unconfirmed, pika.BasicProperties(**PERSISTENT))
            except NackError:
                self.history.nacked += 1
                connection.sleep(0.05)
                continue
            self.history.add_confirm(self.unconfirmed)
            self.unconfirmed = None
            connection.sleep(0.005)
        connection.close()


class Consumer(Worker):
    """Acks every delivery, and consumes again after basic.cancel."""

    def __init__(self, history, nodes, queue, prefetch=50):
        super().__init__(history, nodes)
        self.queue, self.prefetch = queue, prefetch
        self.arguments = {}
        self.cancels = 0

    def done(self):
        return self.ending.is_set()

    def work(self, node):
        client = Client(node)
        client.channel(1).call("basic.qos", prefetch_count=self.prefetch)
        client.send_method(1, "basic.consume", queue=self.queue, arguments=self.arguments)
        while not self.done():
            for event in client.receive(0.2):
                if hasattr(event, "body"):
                    self.history.add_delivery(event.body, event.redelivered)
                    client.send_method(1, "basic.ack", delivery_tag=event.tag)
                elif event.name == "basic.cancel":
                    self.cancels += 1
                    client.send_method(1, "basic.consume", queue=self.queue, arguments=self.arguments)
        client.close_socket()
