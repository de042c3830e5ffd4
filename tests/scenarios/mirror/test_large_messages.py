"""Bodies that travel in parts, that bypass the WAL, or that its records share."""

import hashlib
import random

from tests.support.clients import PERSISTENT, confirming
from tests.support.mirrored import SOON, declared_quorum, drained

KIB = 1 << 10
# Around the sizes from which a body is shared, is written from its own memory, travels in parts, and bypasses the WAL.
SIZES = [10, 4 * KIB, 64 * KIB, 256 * KIB - 1, 256 * KIB, 1024 * KIB - 1, 1024 * KIB, 10, 3000 * KIB + 1, 64 * KIB]


def digests(bodies):
    return [hashlib.sha256(body).hexdigest()[:8] for body in bodies]


def test_fanout_of_large_messages_survives_a_crash_of_all_nodes(cluster):
    """Each node owns one of the queues, so it gets each body from the publisher's node and from two other owners."""
    a, b, c = nodes = cluster.form("disc", "disc", "disc")
    queues = ["ma", "mb", "mc"]
    channel = confirming(a.channel())
    for first, queue in enumerate(queues):
        declared_quorum(nodes[first:] + nodes[:first], queue)
        channel.bind(queue, "amq.fanout", "")
    bodies = [random.Random(number).randbytes(size) for number, size in enumerate(SIZES)]
    for body in bodies:
        channel.publish("", body, exchange="amq.fanout", **PERSISTENT)
    assert channel.outcomes(len(bodies), SOON) == [True] * len(bodies), "the confirms"
    for node in nodes:
        node.kill()
    for node in [node.launch() for node in (b, c)]:
        node.await_serving()
    for queue in queues:
        assert digests(drained(b, queue)) == digests(bodies), f"the messages of {queue}"
