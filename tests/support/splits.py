"""Split brain in a two-node cluster. Needs root and `ip`."""

import contextlib

from tests.support.cluster import SHORT_WAIT
from tests.support.mirrored import declared, serves
from tests.support.network import cut, namespaced_nodes
from tests.support.waiting import wait_for

ENDED = "partition: the split brain has ended"


def pair(cluster, ram=""):
    """Starts nodes a and b, which soon continue alone. Node a owns the queue m, and all queues named m... are mirrored."""
    return declared(namespaced_nodes(cluster, "ab", SHORT_WAIT, "net_ticktime = 2", ram=ram))


def await_situation(situation, *nodes):
    for node in nodes:
        wait_for(lambda node=node: node.status()["situation"] == situation, what=f"{node.short} is in the situation {situation}")


@contextlib.contextmanager
def split(a, b):
    """Both nodes continue alone during the block, and are one cluster again after it."""
    with cut((a, b)):
        await_situation("pair_survivor", a, b)
        yield
    await_situation("majority", a, b)
    a.cluster.await_running(a, b)


@contextlib.contextmanager
def split_won_by(winner, loser):
    """Like split(). Checks that only the loser closes its client connections."""
    kept, closed = winner.connect(), loser.connect()
    with split(winner, loser):
        yield
    closed.expect_connection_error(320)
    kept.channel()
    loser.await_serving()


def messages_of(node, queue, count):
    """Waits until the queue exists and contains this many messages, then removes and returns all of its messages."""
    channel = node.channel()
    wait_for(lambda: serves(channel, queue) and channel.ready(queue) >= count, what=f"{queue} contains {count} messages")
    return list(iter(lambda: channel.get(queue), None))


def bodies_of(node, queue, count):
    return [message.body for message in messages_of(node, queue, count)]
