"""The clients of one queue. Each has a thread and a connection, and records what it sees.

Publishers keep their rate while the broker is unresponsive, and never send a message twice. So every repeated message comes
from the broker.
"""

import collections
import contextlib
import itertools
import math
import random
import threading
import time

from tests.support.amqp.channel import Channel
from tests.support.amqp.connection import Connection
from tests.support.amqp.expectations import Failure, Timeout

RATE = 4  # requests of a client per second
DELAY_MS = 100  # in a delayed exchange
IN_FLIGHT_S = 1  # without confirms, a node that stops may drop what it has been sent since this long before
OVERTAKEN_BY = 5 * RATE  # a request is abandoned when this many later ones have succeeded
REPLY_TO = "amq.rabbitmq.reply-to"


class ChannelClosed(Exception):
    """The broker closed the channel with this text."""


class Client(threading.Thread):
    """Opens a closed channel again, and connects to the next node when it has lost its connection."""

    def __init__(self, flow, node_number):
        super().__init__(daemon=True)
        self.flow, self.node_number = flow, node_number
        self.channel = None
        self.is_ending = False
        self.counts, self.errors = collections.Counter(), set()

    def on_open(self):
        """Prepares a new channel."""

    def on_tick(self):
        """Sends the next request."""

    def on_method(self, method):
        """Handles a method that is not the reply to a call."""

    def on_node_stopped(self, since):
        """Excuses the requests that were in flight when the client's own node stopped."""

    def run(self):
        nodes = self.flow.trial.client_nodes
        while not self.is_ending:
            node = nodes[self.node_number % len(nodes)]
            # A node that is away refuses the connection. That only adds to the wait.
            with contextlib.suppress(OSError, Failure):
                connection = Connection((node.address, node.port))
                with connection.socket:
                    self.use_connection(connection.open(), node)
            self.node_number += 1
            time.sleep(1 / RATE)

    def use_connection(self, connection, node):
        try:
            while not self.is_ending:
                self.use_channel(Channel(connection, 1))
        except (OSError, Failure) as error:
            if stopped_at := self.flow.trial.stopping.get(node):
                self.on_node_stopped(stopped_at - IN_FLIGHT_S)
            elif not self.is_ending:
                self.count_closed(error)

    def use_channel(self, channel):
        self.channel = channel
        try:
            self.call("channel.open")
            self.on_open()
            # The clients take turns, so that some of them meet even a short gap in the service.
            due = time.monotonic() + random.random() / RATE
            while not self.is_ending:
                if time.monotonic() >= due:
                    due = time.monotonic() + 1 / RATE
                    self.on_tick()
                if method := self.receive(due - time.monotonic()):
                    self.on_method(method)
        except ChannelClosed as error:
            self.count_closed(error)
            channel.send("channel.close-ok")
            time.sleep(1 / RATE)

    def count_closed(self, error):
        self.counts["closed"] += 1
        self.errors.add(f"{type(self).__name__}: {str(error).replace(self.flow.queue, 'Q'):.200}")

    def receive(self, within):
        try:
            method = self.channel.next(within)
        except Timeout:
            return None
        if method.name == "channel.close":
            raise ChannelClosed(method.reply_text)
        if method.name == "basic.cancel":
            self.counts["cancelled"] += 1
        return method

    def call(self, name, **arguments):
        """Waits for the reply as long as the client runs, as client libraries do."""
        self.channel.send(name, **arguments)
        while not self.is_ending:
            if method := self.receive(1 / RATE):
                if method.name == f"{name}-ok":
                    return
                self.on_method(method)
        raise Timeout(f"no reply to {name}")


class Requester(Client):
    """A client whose requests have names, and either succeed or not."""

    def __init__(self, flow, node_number):
        super().__init__(flow, node_number)
        self.sent, self.succeeded = {}, {}  # times, by request
        self.excused = set()  # requests that need not succeed

    def begin_request(self):
        request = f"{type(self).__name__} {len(self.sent)}".encode()
        self.sent[request] = time.monotonic()
        return request

    def publish(self, **properties):
        body = self.begin_request()
        headers = {"x-delay": DELAY_MS, "x-partition-key": str(len(self.sent) % 8)}  # other queue types ignore them
        self.channel.publish(self.flow.queue, body, self.flow.exchange, delivery_mode=2, headers=headers, **properties)
        return body

    def sent_between(self, start, end=math.inf):
        return {request for request, at in self.sent.copy().items() if start <= at < end}

    def success_times(self):
        return self.succeeded.copy()

    def successes_since(self, start):
        return len(self.sent_between(start).intersection(self.success_times()))

    def outstanding(self, end):
        """Returns the requests from before `end` that should have succeeded, and have not."""
        return self.sent_between(0, end).difference(self.success_times(), self.excused)

    def is_settled(self, end):
        return not self.outstanding(end) or self.successes_since(end) >= OVERTAKEN_BY

    def longest_wait_s(self):
        """Returns the longest time that a request took, or that passed between two successes."""
        times = {request: at for request, at in self.success_times().items() if request in self.sent}
        gaps = [later - earlier for earlier, later in itertools.pairwise(sorted(times.values()))]
        return max([0, *gaps, *(at - self.sent[request] for request, at in times.items())])


class Publisher(Requester):
    """Publishes without confirms. A publish succeeds when it is delivered."""

    def on_tick(self):
        self.publish()

    def on_node_stopped(self, since):
        self.excused |= self.sent_between(since)

    def success_times(self):
        return self.flow.consumer.delivered.copy()


class ConfirmingPublisher(Requester):
    """A publish succeeds when it is both confirmed and delivered."""

    def __init__(self, flow, node_number):
        super().__init__(flow, node_number)
        self.confirmed = {}  # times, by body
        self.unconfirmed, self.last_tag = {}, 0  # bodies, by delivery tag

    def on_open(self):
        # The client knows that the publishes on a closed channel are in doubt.
        self.excused.update(self.unconfirmed.values())
        self.unconfirmed, self.last_tag = {}, 0
        self.call("confirm.select")

    def on_tick(self):
        self.last_tag += 1
        self.unconfirmed[self.last_tag] = self.publish()

    def on_method(self, method):
        first = 1 if method.multiple else method.delivery_tag
        for tag in [tag for tag in self.unconfirmed if first <= tag <= method.delivery_tag]:
            body = self.unconfirmed.pop(tag)
            if method.name == "basic.ack":
                self.confirmed[body] = time.monotonic()
            else:
                self.counts["nacks"] += 1
                self.excused.add(body)

    def success_times(self):
        delivered = self.flow.consumer.delivered
        return {body: max(at, delivered[body]) for body, at in self.confirmed.copy().items() if body in delivered}


class Caller(Requester):
    """Sends RPC requests to the queue. The consumer answers them by direct reply-to."""

    def on_open(self):
        self.call("basic.consume", queue=REPLY_TO, no_ack=True)

    def on_tick(self):
        self.publish(reply_to=REPLY_TO)

    def on_node_stopped(self, since):
        self.excused |= self.sent_between(since)

    def on_method(self, method):
        if method.name == "basic.deliver":
            self.succeeded.setdefault(method.body, time.monotonic())


class Declarer(Requester):
    """Declares the existing queue again and again, as many applications do before each publish."""

    def on_tick(self):
        request = self.begin_request()
        self.excused.add(request)  # a refusal counts as a closed channel
        self.call("queue.declare", **self.flow.declaration)
        self.succeeded[request] = time.monotonic()


class Consumer(Client):
    """Acks each message, answers RPC requests, and subscribes again after a cancel."""

    def __init__(self, flow, node_number):
        super().__init__(flow, node_number)
        self.delivered, self.replied = {}, {}  # times, by body
        self.offset = "first"

    def on_open(self):
        self.call("basic.qos", prefetch_count=100)
        self.subscribe()

    def subscribe(self):
        arguments = {"x-stream-offset": self.offset} if self.flow.kind.name == "stream" else {}
        self.call("basic.consume", queue=self.flow.queue, arguments=arguments)

    def on_method(self, method):
        if method.name == "basic.cancel":
            self.subscribe()
        elif method.name == "basic.deliver":
            self.on_delivery(method)

    def on_delivery(self, message):
        if message.body in self.delivered:
            self.counts["redelivered" if message.redelivered else "repeated"] += 1
        self.delivered.setdefault(message.body, time.monotonic())
        if self.flow.kind.name == "stream":
            self.offset = message.properties["headers"]["x-stream-offset"] + 1
        if reply_to := message.properties.get("reply_to"):
            self.channel.publish(reply_to, message.body)
            self.replied[message.body] = time.monotonic()
        self.channel.send("basic.ack", delivery_tag=message.delivery_tag)

    def on_node_stopped(self, since):
        self.flow.caller.excused |= {body for body, at in self.replied.items() if at >= since}
