"""Runs one event on one broker, with a queue of each type in each placement."""

import collections
import concurrent.futures
import contextlib
import time

from tests.differential.everyday.clients import RATE, Caller, ConfirmingPublisher, Consumer, Declarer, Publisher
from tests.differential.everyday.table import PLACEMENTS, Outcome
from tests.support.amqp.expectations import unique
from tests.support.waiting import wait_for

RECOVERY_S = 90  # more than net_ticktime, after which both brokers consider an unresponsive node failed


class Flow:
    """A durable queue and its clients."""

    def __init__(self, trial, kind, placement):
        self.trial, self.kind, self.placement = trial, kind, placement
        self.queue = unique(kind.name)
        self.exchange = self.queue if kind.name == "delayed" else ""
        self.declaration = {"queue": self.queue, "durable": True, "arguments": kind.arguments}
        near, owner = PLACEMENTS[placement]
        self.owner = trial.nodes[owner]
        self.consumer = Consumer(self, near)
        self.publisher, self.confirming = Publisher(self, near), ConfirmingPublisher(self, near)
        self.caller = Caller(self, owner)  # so replies pass between the same nodes as publishes
        self.requesters = [self.publisher, self.confirming, self.caller, Declarer(self, near)]
        self.clients = [self.consumer, *self.requesters]

    def call_owner(self, name, **arguments):
        channel = self.owner.connect().channel()
        channel.send(name, **arguments)
        channel.expect(f"{name}-ok", RECOVERY_S)
        channel.connection.close()

    def declare(self):
        """By default, both brokers put a queue on the node of the client that declares it."""
        self.call_owner("queue.declare", **self.declaration)
        if self.exchange:
            delayed = {"type": "x-delayed-message", "arguments": {"x-delayed-type": "fanout"}}
            self.call_owner("exchange.declare", exchange=self.exchange, durable=True, **delayed)
            self.call_owner("queue.bind", queue=self.queue, exchange=self.exchange)

    def begin(self):
        self.declare()
        for client in self.clients:
            client.start()

    def delete(self):
        if self.exchange:
            self.call_owner("exchange.delete", exchange=self.exchange)
        self.call_owner("queue.delete", queue=self.queue)

    def outcome(self, event_end, count_end):
        counts = sum((client.counts for client in self.clients), collections.Counter())
        outstanding = self.confirming.outstanding(count_end)
        counts["lost"] = len(outstanding.intersection(self.confirming.confirmed))
        counts["missing"] = len(self.publisher.outstanding(count_end))
        counts["unanswered"] = len(outstanding) - counts["lost"] + len(self.caller.outstanding(count_end))
        counts["stuck"] = sum(not client.successes_since(event_end) for client in self.requesters)
        holders = self.trial.nodes if self.kind.name == "partitioned" else [self.owner]
        has_lost_holder = not self.kind.is_replicated and any(node in self.trial.restarted for node in holders)
        return Outcome(
            self.kind.name,
            self.placement,
            was_away=has_lost_holder or self.trial.was_all_down,
            counts=dict(+counts),
            published=sum(len(one.sent_between(0, count_end)) for one in (self.publisher, self.confirming, self.caller)),
            longest_waits_s={type(client).__name__: round(client.longest_wait_s(), 2) for client in self.requesters},
            errors=sorted(error for client in self.clients for error in client.errors),
        )


class Trial:
    def __init__(self, broker, event):
        self.broker, self.event = broker, event
        self.await_cluster()
        broker.choose_affected()
        self.nodes = sorted(broker.nodes, key=lambda node: node.name) if event.has_idle_node else broker.nodes
        self.client_nodes = self.nodes[1:] if event.has_idle_node else self.nodes
        self.affected = self.nodes[0]
        self.stopping = {}  # for a node that stops or is away: when it got the signal
        self.restarted = set()
        self.was_all_down = False
        self.beginnings = []  # the futures of begin_flows()
        placements = [name for name, (near, _) in PLACEMENTS.items() if self.nodes[near] in self.client_nodes]
        self.flows = [Flow(self, kind, placement) for kind in broker.queue_types for placement in placements]
        self.requesters = [client for flow in self.flows for client in flow.requesters]

    def run(self):
        """Returns an outcome for each queue."""
        with self.ending_clients():
            if not self.event.declares_queues:
                for flow in self.flows:
                    flow.begin()
                self.await_replicas(self.affected)
                assert self.await_service(), "not all clients work before the event"
            self.event.happen(self)
            event_end = time.monotonic()
            for beginning in self.beginnings:
                beginning.result()
            self.await_cluster()
            self.await_service()
            # Later messages are not counted. They only show that an earlier one is missing, and not merely late.
            count_end = time.monotonic()
            self.await_each(lambda client: client.is_settled(count_end))
        return [flow.outcome(event_end, count_end) for flow in self.flows]

    def delete_queues(self):
        for flow in self.flows:
            flow.delete()

    def begin_flows(self):
        """Declares the queues and starts their clients in the background, because a declaration may have to wait."""
        threads = concurrent.futures.ThreadPoolExecutor(len(self.flows))
        self.beginnings = [threads.submit(flow.begin) for flow in self.flows]
        threads.shutdown(wait=False)

    @contextlib.contextmanager
    def ending_clients(self):
        clients = [client for flow in self.flows for client in flow.clients]
        try:
            yield
        finally:
            for client in clients:
                client.is_ending = True
            for client in clients:
                if client.is_alive():
                    client.join()

    def await_cluster(self):
        wait_for(self.broker.is_complete, RECOVERY_S, "each node lists all nodes as running")

    def await_replicas(self, node):
        wait_for(lambda: self.broker.may_stop(node), RECOVERY_S, f"no replicated queue depends on {node.name}")

    def await_service(self):
        """Waits until each client has had a second's worth of new requests served. Returns whether all have."""
        start = time.monotonic()
        return self.await_each(lambda client: client.successes_since(start) >= RATE)

    def await_each(self, condition):
        """Returns False after the deadline, because a client that stays behind is a result."""
        with contextlib.suppress(AssertionError):
            return wait_for(lambda: all(map(condition, self.requesters)), RECOVERY_S)
        return False
