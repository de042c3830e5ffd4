"""Code for several scenarios with partitioned queues. The queue is named q."""

import binascii
import collections
import itertools

from tests.support.amqp.expectations import QUIET, WITHIN, Timeout
from tests.support.clients import PERSISTENT, confirming
from tests.support.waiting import wait_for

SLOTS = 16384
COLUMNS = ("partition", "slots", "node", "synchronised_mirrors", "state", "messages", "consumer", "waits_for")


def slot(key):
    return binascii.crc_hqx(key.encode(), 0) % SLOTS


def key_in(partition, count, skip=0):
    """Returns a key of this partition of a new queue with `count` partitions."""
    keys = (f"k{number}" for number in itertools.count())
    return next(itertools.islice((key for key in keys if slot(key) * count // SLOTS == partition), skip, None))


def declare(node, count, **arguments):
    """Returns a key of each partition."""
    node.declare(
        queue="q",
        durable=True,
        arguments={"x-partitions": count, **{f"x-{k.replace('_', '-')}": v for k, v in arguments.items()}},
    )
    return [key_in(partition, count) for partition in range(count)]


def alone(cluster, count, **arguments):
    """Returns one node with two shards, and a key of each partition."""
    node = cluster.node("a", "--shards", "2").start()
    return node, declare(node, count, **arguments)


def partitions(node):
    return node.rows("list_partitions", "q", *COLUMNS)


def lengths(node):
    return [row["messages"] for row in partitions(node)]


def await_rest(node):
    """Waits until no partition waits for anything. Returns the rows."""
    return wait_for(
        lambda: (rows := partitions(node)) and not any(row["waits_for"] for row in rows) and rows,
        what="all moves have ended",
    )


def await_shares(node, **shares):
    """Waits until the consumers with these tags have so many partitions. Returns the tag by partition."""

    def found():
        tags = [row["consumer"] for row in partitions(node)]
        return collections.Counter(tags) == shares and tags

    return wait_for(found, what=f"the shares are {shares}")


def publish(channel, key, body, **properties):
    channel.publish(
        "q", body, **{**PERSISTENT, **properties, "headers": {"x-partition-key": key, **properties.get("headers", {})}}
    )


def fill(node, keys, each=1, first=0, **properties):
    """Publishes b'KEY NUMBER' for each key in turn, and checks the confirms."""
    channel = confirming(node.channel())
    for number in range(first, first + each):
        for key in keys:
            publish(channel, key, f"{key} {number}".encode(), **properties)
    assert channel.outcomes(each * len(keys)) == [True] * each * len(keys), "the confirms"
    channel.connection.close()


def consumer(node, tag, prefetch=0, **options):
    channel = node.channel()
    channel.call("basic.qos", prefetch_count=prefetch)
    channel.consume("q", consumer_tag=tag, **options)
    return channel


def ack(channel, message, **options):
    channel.send("basic.ack", delivery_tag=message.delivery_tag, **options)


def take(channel, count, acks=True):
    """Expects exactly this many deliveries, and returns them."""
    messages = []
    while True:
        try:
            messages.append(channel.expect("basic.deliver", within=3 * WITHIN if len(messages) < count else QUIET))
        except Timeout:
            assert len(messages) == count, f"the number of deliveries, {[message.body for message in messages[:20]]}"
            return messages
        if acks:
            ack(channel, messages[-1])


def bodies(messages):
    return [message.body.decode() for message in messages]


def check_order(messages, keys, each):
    """Checks that these are the messages of fill(), in order for each key."""
    for key in keys:
        assert [body for body in bodies(messages) if body.startswith(f"{key} ")] == [
            f"{key} {number}" for number in range(each)
        ], key
