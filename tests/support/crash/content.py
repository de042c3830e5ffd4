"""Publishes known messages, and checks which of them a broker serves after its files were damaged."""

import collections
import pathlib
import random

from tests.support.amqp.expectations import Timeout
from tests.support.amqp.fast import PERSISTENT, Client, drain
from tests.support.crash import bodies
from tests.support.waiting import wait_for

QUEUES = ["a", "b", "c", "copy.1", "copy.2"]
COPIES = ("copy.1", "copy.2")
BATCHES, MAX_BATCH = 150, 12
TAKEN = 12  # messages of each queue that are delivered before the kill; every other one is acked
MIN_BODY = 24  # bytes, enough to find a body in a file
MAX_CHUNK = 80 * 1024  # bytes of bodies in one chunk of the store
BALLAST_BYTES, BALLAST_BATCH = 100 * 1024, 20


def await_confirms(client, unconfirmed):
    """Waits until all publishes in `unconfirmed` are confirmed."""
    while unconfirmed:
        events = client.receive(10.0)
        if not events:
            raise Timeout(f"{len(unconfirmed)} confirms are missing")
        for event in events:
            unconfirmed -= {tag for tag in unconfirmed if tag <= event.tag} if event.multiple else {event.tag}


def await_definitions(channel, directory):
    """Waits until the store has all definitions. Before, one damaged record of the WAL can lose them."""
    channel.call("queue.declare", queue="last", durable=True)
    files = [pathlib.Path(directory) / "store" / f"index-{copy}.mdb" for copy in (0, 1)]
    wait_for(lambda: all(file.exists() and b"last" in file.read_bytes() for file in files))


def size_of(batch, number):
    """Returns a small size, so that the loss of one damaged record is visible."""
    value = (number * 2654435761 + batch * 40503) >> 4
    return MIN_BODY + (value % 150 if value % 3 else value % 1500)


class Content:
    def __init__(self, seed, ballast_mb=0):
        self.random = random.Random(seed)
        self.ballast_mb = ballast_mb
        self.queues_of = {}  # identity (batch, number) to queues
        self.delivered = collections.defaultdict(set)
        self.acked = collections.defaultdict(set)
        self.offsets = {}

    def publish(self, broker):
        self.client = Client(broker)
        channel = self.client.channel(1)
        channel.call("confirm.select")
        channel.call("exchange.declare", exchange="copies", type="fanout", durable=True)
        for queue in QUEUES:
            channel.call("queue.declare", queue=queue, durable=True)
        for queue in COPIES:
            channel.bind(queue, "copies")
        await_definitions(channel, broker.data)
        number = 0
        for batch in range(BATCHES):
            number = self.publish_batch(batch, number)
            if batch == BATCHES // 3:
                self.ack_some(broker)
                self.pass_ballast(broker)
        self.expected = {
            (queue, identity)
            for identity, queues in self.queues_of.items()
            for queue in queues
            if identity not in self.acked[queue]
        }

    def publish_batch(self, batch, first):
        """Publishes with one write and waits for all confirms. Returns the next number."""
        exchange, key, queues = self.random.choice(
            [("", "a", ("a",)), ("", "b", ("b",)), ("", "c", ("c",)), ("copies", "", COPIES)]
        )
        data = b""
        for number in range(first, first + self.random.randint(1, MAX_BATCH)):
            body = bodies.make(batch, number, size_of(batch, number))
            data += self.client.content(1, exchange, key, body, PERSISTENT)
            self.queues_of[batch, number] = queues
        self.client.send(data)
        await_confirms(self.client, set(range(first + 1, number + 2)))
        return number + 1

    def ack_some(self, broker):
        """Gets the first messages of each queue, acks every other one, and keeps the rest unacked until the kill."""
        self.consumer = Client(broker)
        channel = self.consumer.channel(1)
        for queue in QUEUES:
            for turn in range(TAKEN):
                message = channel.get(queue, no_ack=False)
                if message is None:
                    break
                identity = bodies.identify(message.body, size_of)
                self.delivered[queue].add(identity)
                if turn % 2:
                    self.acked[queue].add(identity)
                    channel.send("basic.ack", delivery_tag=message.delivery_tag)
        channel.ready(QUEUES[0])

    def pass_ballast(self, broker):
        """Passes much data through the broker, so that older messages move from the WAL to the store."""
        if not self.ballast_mb:
            return
        client = Client(broker)
        client.channel(1).call("queue.declare", queue="ballast", durable=True)
        client.channel(2).call("confirm.select")
        publish = client.content(2, "", "ballast", bodies.make(0xFFFF, 0, BALLAST_BYTES), PERSISTENT)
        for batch in range(self.ballast_mb * 10 // BALLAST_BATCH):
            client.send(publish * BALLAST_BATCH)
            await_confirms(client, set(range(batch * BALLAST_BATCH + 1, (batch + 1) * BALLAST_BATCH + 1)))
            drain(broker, "ballast", lambda delivery: None, quiet=0.01)
        client.close()

    def batch_offsets(self, image, name):
        """Returns (offset of the first body, batch) of the batches in a file, by offset."""
        if name not in self.offsets:
            found = {}
            for batch, number in self.queues_of:
                body = bodies.make(batch, number, size_of(batch, number))
                for offset in image.find(name, body):
                    found[batch] = min(offset, found.get(batch, offset))
            self.offsets[name] = sorted((offset, batch) for batch, offset in found.items())
        return self.offsets[name]

    def newest_wal_file(self, image):
        """Returns the file with the newest batch, None if no file has a batch."""
        last = {name: self.batch_offsets(image, name) for name in image.files}
        return max((name for name in last if last[name]), key=lambda name: last[name][-1][1], default=None)

    def find_violations(self, served, damage, image):
        """Returns counts, and (kind, text) of each violation."""
        counts, violations, present = collections.Counter(), [], set()
        for queue, messages in served.items():
            last = -1
            for body, redelivered in messages:
                identity = bodies.identify(body, size_of)
                if queue not in self.queues_of.get(identity, ()) or (queue, identity) in present:
                    violations.append(("wrong", f"{body[:30]!r}, {identity} on {queue}"))
                    continue
                present.add((queue, identity))
                counts["acked"] += identity in self.acked[queue]
                if identity in self.delivered[queue] and not redelivered:
                    violations.append(("repeat", f"{identity} on {queue}"))
                if identity[1] <= last:
                    violations.append(("order", f"{identity} after number {last} on {queue}"))
                last = identity[1]
        missing = self.expected - present
        counts["missing"] = len(missing)
        if missing and damage:
            allowed = self.may_lose(damage, image, missing)
            if not allowed:
                batches = collections.Counter(identity[0] for _, identity in missing)
                violations.append(("bound", f"{len(missing)} missing, of batches {dict(batches)}"))
        return counts, violations

    def may_lose(self, damage, image, missing):
        """Returns whether this damage can explain the loss of these (queue, identity)."""
        if damage.name.startswith("store/index"):
            return False  # the other file of the index has everything
        batches = {identity[0] for _, identity in missing}
        offsets = self.batch_offsets(image, damage.name)
        if damage.bit is not None:
            return len(batches) == 1 or (damage.name == "store/bodies" and self.fits_one_chunk(missing))
        ends = {batch: end for (_, batch), (end, _) in zip(offsets, offsets[1:])}
        in_file = {batch for _, batch in offsets}
        return all(batch in in_file and ends.get(batch, 1 << 62) > damage.offset for batch in batches)

    def fits_one_chunk(self, missing):
        """Returns whether these messages can be one chunk: a run of one queue, of limited size."""
        queues = {queue for queue, _ in missing}
        numbers = {number for _, (_, number) in missing}
        between = {
            (queue, identity)
            for queue, identity in self.expected
            if queue in queues and min(numbers) <= identity[1] <= max(numbers)
        }
        size = sum(size_of(*identity) for _, identity in missing)
        return len(queues) == 1 and between == missing and size <= MAX_CHUNK
