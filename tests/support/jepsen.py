"""Jepsen's RabbitMQ test of 2014: clients publish with confirms at all nodes during repeated partitions.

Then the queues are drained from one node, which must have every confirmed message.
"""

import itertools
import math
import random
import time

from tests.support.amqp.fast import drain
from tests.support.cluster import SHORT_WAIT
from tests.support.load import Consumer, History, PikaPublisher, Publisher
from tests.support.mirrored import declared, declared_quorum
from tests.support.network import cut, namespaced_nodes
from tests.support.waiting import wait_for

MODES = {
    "auto": (),
    "pause_minority": ("cluster_partition_handling = pause_minority", SHORT_WAIT),
}
KEPT, WORKED = "m kept", "m worked"  # the first queue has no consumer until the end
HEALED_WITHIN = 60.0  # seconds


def pairs_between(one, other):
    return list(itertools.product(one, other))


def random_halves(chance, members):
    middle = len(members) // 2
    shuffled = chance.sample(members, len(members))
    return pairs_between(shuffled[:middle], shuffled[middle:]), chance.uniform(5, 12)


def majority_ring(chance, members):
    """Every node reaches a majority, and no two nodes reach the same one. With three nodes, two have no contact."""
    count = len(members)
    if count == 3:
        return [tuple(chance.sample(members, 2))], chance.uniform(5, 12)
    ring, reach = chance.sample(members, count), math.ceil((count // 2) / 2)
    pairs = itertools.combinations(range(count), 2)
    return [(ring[i], ring[j]) for i, j in pairs if min(j - i, count - j + i) > reach], chance.uniform(5, 12)


def single_node(chance, members):
    isolated = chance.choice(members)
    return pairs_between([isolated], [node for node in members if node is not isolated]), chance.choice((10, 10, 30))


def one_way(chance, members):
    """One node either sends or receives no packets."""
    pairs, seconds = single_node(chance, members)
    return pairs if chance.random() < 0.5 else [pair[::-1] for pair in pairs], min(seconds, 10)


KINDS = (random_halves, majority_ring, single_node, one_way)


class Jepsen:
    def __init__(self, cluster, count, mode, seed, pace=1.0, is_quorum=False):
        self.chance, self.pace = random.Random(seed), pace
        self.members = namespaced_nodes(cluster, "abcdefg"[:count], *MODES[mode])
        if is_quorum:
            # With five nodes, a majority of the cluster may be a minority of the second queue, and the other way round.
            declared_quorum(declared_quorum(self.members, KEPT), WORKED, size=3)
        else:
            declared(declared(self.members, KEPT), WORKED)
        self.histories = {KEPT: History(), WORKED: History()}
        self.publishers = []
        for number, node in enumerate(self.members):
            self.publishers.append(Publisher(self.histories[KEPT], [node], KEPT, number, rate=100.0))
            self.publishers.append(PikaPublisher(self.histories[WORKED], [node], WORKED, number))
        self.consumers = [
            Consumer(self.histories[WORKED], [node], WORKED) for node in self.chance.sample(self.members, 2)
        ]
        self.cuts, self.healed_after = [], 0.0

    def run(self, seconds):
        for worker in (*self.publishers, *self.consumers):
            worker.start()
        until = time.monotonic() + seconds
        for kind in itertools.cycle(self.chance.sample(KINDS, len(KINDS))):
            time.sleep(self.pace * self.chance.uniform(1, 4))
            pairs, lasts = kind(self.chance, self.members)
            lasts = min(lasts * self.pace, until - time.monotonic())
            if lasts < 1:
                break
            self.cuts.append(f"{kind.__name__.replace('_', ' ')} for {lasts:.0f} s")
            with cut(*pairs, both_ways=kind is not one_way):
                time.sleep(lasts)
        self.heal()

    def heal(self):
        """Waits until all nodes run and every publish is confirmed, then drains the queues from one node."""
        began = time.monotonic()
        for node in self.members:
            node.await_serving(HEALED_WITHIN)
        names = "".join(node.short for node in self.members)
        for node in self.members:
            wait_for(
                lambda node=node: node.running() == names, HEALED_WITHIN, f"{node.short} lists all nodes as running"
            )
        for worker in self.publishers:
            worker.finish()
        self.healed_after = time.monotonic() - began
        for worker in self.consumers:
            worker.finish()
        node = self.chance.choice(self.members)
        for queue, history in self.histories.items():
            drain(
                node, queue, lambda delivery, history=history: history.add_delivery(delivery.body, delivery.redelivered)
            )

    def check(self):
        for history in self.histories.values():
            history.check(least=10)

    def summary(self):
        lines = [f"{queue.removeprefix('m ')}: {history.summary()}" for queue, history in self.histories.items()]
        lines.append(f"every publish was confirmed {self.healed_after:.1f} s after the last partition")
        return "; ".join([*lines, f"cuts: {', '.join(self.cuts)}"])
