"""Records what clients published, received and acked, and finds violations."""

import collections
import threading

from tests.support.crash import bodies

EXAMPLES = 5  # kept of each kind of violation


class View:
    """The last number that one consumer received from each publisher. It must grow."""

    def __init__(self, queue):
        self.queue = queue
        self.last = {}


class History:
    def __init__(self, size_of):
        self.size_of = size_of
        self.lock = threading.Lock()
        self.queues_of = {}  # by identity, from before the publish is sent
        self.confirmed = set()
        self.deliveries = collections.defaultdict(collections.Counter)
        self.acked = collections.defaultdict(set)
        self.counts = collections.Counter()
        self.violations = collections.defaultdict(list)

    def add_violation(self, kind, text):
        self.counts[kind] += 1
        if len(self.violations[kind]) < EXAMPLES:
            self.violations[kind].append(text)

    def describe(self, kind):
        """Returns the number and examples of violations of one kind, None if there are none."""
        return f"{self.counts[kind]}: {'; '.join(self.violations[kind])}" if self.counts[kind] else None

    def publish(self, identity, queues):
        self.queues_of[identity] = queues
        self.counts["published"] += len(queues)

    def confirm(self, identity):
        self.confirmed.add(identity)

    def backlog(self):
        return self.counts["published"] - self.counts["acked"]

    def deliver(self, view, body, redelivered, in_order=True):
        """Records a delivery.

        Returns its identity, None for an unknown body. `in_order`: check the order of redeliveries, too.
        """
        with self.lock:
            identity = bodies.identify(body, self.size_of)
            if identity is None:
                self.add_violation("wrong body", f"{len(body)} bytes {body[:24]!r} on {view.queue}")
            elif view.queue not in self.queues_of.get(identity, ()):
                self.add_violation("never published", f"{identity} on {view.queue}")
            else:
                self.check_delivery(view, identity, redelivered, in_order)
            return identity

    def check_delivery(self, view, identity, redelivered, in_order):
        deliveries = self.deliveries[view.queue]
        deliveries[identity] += 1
        if deliveries[identity] > 1:
            self.counts["redelivered"] += 1
            if not redelivered:
                self.add_violation("redelivered without the flag", f"{identity} on {view.queue}")
        elif redelivered:
            self.counts["flagged at the first delivery"] += 1
        if identity in self.acked[view.queue]:
            self.counts["redelivered after ack"] += 1
        if in_order or not redelivered:
            publisher, number = identity
            if number <= view.last.get(publisher, -1):
                self.add_violation("out of order", f"{identity} after {view.last[publisher]} on {view.queue}")
            view.last[publisher] = number

    def ack(self, queue, identity):
        with self.lock:
            self.acked[queue].add(identity)
            self.counts["acked"] += 1

    def find_lost(self):
        """Finds confirmed messages that were never delivered. Requires that all queues were drained."""
        for identity in self.confirmed:
            for queue in self.queues_of[identity]:
                if identity not in self.deliveries[queue]:
                    self.add_violation("lost", f"{identity} of {self.size_of(*identity)} bytes on {queue}")
