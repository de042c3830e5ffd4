"""Consumes all messages of the queues of `content`, right after the start of a broker."""

import socket
import time

from tests.support.amqp.expectations import Failure
from tests.support.amqp.fast import Client, Delivery
from tests.support.amqp.frames import method_bytes, plain_response
from tests.support.crash.content import QUEUES

WITHIN = 15.0  # seconds until all messages are delivered
QUIET = 1.0  # seconds without a delivery after which the remaining messages count as undeliverable
RECOUNT = 0.03  # seconds without a frame after which the messages are counted again


def opening(queues, **consume):
    """Returns all frames of a client from the protocol header to basic.consume, for one write.

    Few messages are unacked.
    """
    data = b"AMQP\x00\x00\x09\x01"
    data += method_bytes(
        0, "connection.start-ok", client_properties={}, mechanism="PLAIN", response=plain_response(), locale="en_US"
    )
    data += method_bytes(0, "connection.tune-ok", channel_max=2047, frame_max=131072, heartbeat=0)
    data += method_bytes(0, "connection.open", virtual_host="/")
    for channel, queue in enumerate(queues, 1):
        data += method_bytes(channel, "channel.open")
        data += count_frame(channel, queue)
        data += method_bytes(channel, "basic.qos", prefetch_count=10)
        data += method_bytes(channel, "basic.consume", queue=queue, **consume)
    return data


def count_frame(channel, queue):
    return method_bytes(channel, "queue.declare", queue=queue, passive=True)


class Drain(Client):
    """Consumes all messages of some queues as fast as possible. A missing queue counts as empty."""

    def __init__(self, broker, queues):
        self.queues = queues
        self.connect(broker)
        self.input, self.at_end, self.frame_max, self.incomplete = b"", False, 131072, {}
        self.counts, self.missing, self.messages = {}, set(), {queue: [] for queue in queues}

    def connect(self, broker):
        deadline = time.monotonic() + WITHIN
        while True:
            try:
                self.socket = socket.create_connection((broker.host, broker.port), timeout=1)
                return
            except OSError:
                if broker.process.poll() is not None or time.monotonic() > deadline:
                    raise
                time.sleep(0.001)

    @staticmethod
    def on_method(method, events):
        events.append(method)

    def process_events(self, within):
        """Processes received frames. Returns whether there were any."""
        events = self.receive(within)
        for event in events:
            if isinstance(event, Delivery):
                self.messages[self.queues[event.channel - 1]].append((event.body, event.redelivered))
            elif event.name == "queue.declare-ok":
                self.counts[event.queue] = len(self.messages[event.queue]) + event.message_count
            elif event.name == "channel.close":
                queue = event.reply_text.split("'")[1]
                self.counts[queue] = 0
                self.missing.add(queue)
            elif event.name == "connection.close":
                raise Failure(f"{event}")
        return bool(events)

    def delivered(self):
        return sum(map(len, self.messages.values()))

    def undelivered(self):
        """Returns the number of counted but undelivered messages, for the queues that have some."""
        more = {queue: count - len(self.messages[queue]) for queue, count in self.counts.items()}
        return {queue: count for queue, count in more.items() if count > 0}

    def is_complete(self):
        return len(self.counts) == len(self.queues) and not self.undelivered()

    def open_channels(self):
        return [(channel, queue) for channel, queue in enumerate(self.queues, 1) if queue not in self.missing]


def serve(broker):
    """Returns the messages of each queue as (body, redelivered), and the numbers of undelivered messages.

    The broker may still be starting. A queue detects damage when it reads a message, so the messages are counted again.
    """
    client = Drain(broker, QUEUES)
    client.send(ALL)
    began = last = time.monotonic()
    while not client.is_complete() and time.monotonic() - last < QUIET:
        before = len(client.counts), client.delivered()
        if not client.process_events(RECOUNT) and client.counts:
            client.send(b"".join(count_frame(channel, queue) for channel, queue in client.open_channels()))
            client.process_events(QUIET)
        if not client.counts or (len(client.counts), client.delivered()) != before:
            last = time.monotonic()
        if time.monotonic() - began > WITHIN:
            raise Failure(f"not all messages delivered within {WITHIN} s, {client.counts}")
    client.close_socket()
    return client.messages, client.undelivered()


def first_delivery(broker, queue):
    """Returns the time of the first delivery from a queue.

    The broker may still be starting. The message stays unacked.
    """
    client, began = Drain(broker, [queue]), time.monotonic()
    client.send(opening([queue]))
    while not client.messages[queue]:
        client.process_events(0.1)
        if time.monotonic() - began > WITHIN:
            raise Failure(f"no delivery within {WITHIN} s, {client.counts}")
    at = time.monotonic()
    client.close_socket()
    return at


ALL = opening(QUEUES, no_ack=True)
