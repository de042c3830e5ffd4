"""A broker on a small disk that tests fill completely."""

import contextlib
import errno
import os
import pathlib
import shutil
import subprocess
import tempfile
import time

from tests.support.amqp.expectations import Failure
from tests.support.amqp.fast import PERSISTENT, Client, Confirm, Delivery, drain
from tests.support.crash import bodies
from tests.support.crash.history import History, View
from tests.support.requirements import require_permission, require_programs
from tests.support.speed import check_speed
from tests.support.waiting import wait_for

QUEUE, SIZE, WINDOW = "full", 4096, 50
SETTINGS = {"disk_free_limit.absolute": "1MB"}
MIB = 1 << 20
RESERVE = 20 * MIB  # allocated first, freed later
STALLED = 5.0  # seconds without a confirm that count as blocked
RESUMES_WITHIN = 5.0  # seconds after space was freed; the promised time
CONSUMED = 200  # messages, while the disk is full
ROUNDS, PER_ROUND = 25, 2000  # far more than the disk holds at once


@contextlib.contextmanager
def mounted(kind, mb):
    """Mounts a small ext4 or tmpfs for the duration of a `with`, or skips the test."""
    directory = pathlib.Path(tempfile.mkdtemp(prefix=f"warren-{kind}-"))
    point, image = directory / "disk", directory / "image"
    point.mkdir()
    try:
        if kind == "ext4":
            require_programs("mkfs.ext4")
            with open(image, "wb") as file:
                file.truncate(mb * MIB)
            subprocess.run(["mkfs.ext4", "-q", "-F", "-m", "0", image], check=True)
            require_permission("mount an image", "mount", "-o", "loop", image, point)
        else:
            require_permission("mount a tmpfs", "mount", "-t", "tmpfs", "-o", f"size={mb}m", "tmpfs", point)
        try:
            yield point
        finally:
            subprocess.run(["umount", point], check=True)
    finally:
        subprocess.run(["rm", "-rf", "--one-file-system", directory], check=False)


def fill(path, size=1 << 62):
    """Writes a file of this size, or of all free space if that is less."""
    with open(path, "wb", buffering=0) as file:
        step = MIB
        while size > 0 and step > 0:
            try:
                size -= file.write(b"\xff" * min(step, size))
                os.fdatasync(file.fileno())
            except OSError as error:
                if error.errno != errno.ENOSPC:
                    raise
                step //= 2


class Publisher:
    """Publishes with confirms, and records when the broker blocks the connection."""

    def __init__(self, broker, history, number):
        self.client, self.history, self.number = Client(broker), history, number
        self.client.channel(1).call("confirm.select")
        self.next = self.confirms = 0
        self.unconfirmed, self.reason = {}, None
        self.unblocked = 0

    def send_one(self):
        identity = (self.number, self.next)
        self.next += 1
        self.unconfirmed[self.next] = identity
        self.history.publish(identity, (QUEUE,))
        self.client.send(
            self.client.content(1, "", QUEUE, bodies.make(*identity, self.history.size_of(*identity)), PERSISTENT)
        )

    def process_events(self, within):
        """Processes received methods. Returns whether one of them confirmed a message."""
        confirmed = self.confirms
        for event in self.client.receive(within):
            if isinstance(event, Confirm):
                self.on_confirm(event)
            elif event.name == "connection.blocked":
                self.reason = event.reason
            elif event.name == "connection.unblocked":
                self.reason, self.unblocked = None, self.unblocked + 1
        return self.confirms > confirmed

    def on_confirm(self, event):
        tags = [tag for tag in self.unconfirmed if tag <= event.tag] if event.multiple else [event.tag]
        for tag in tags:
            identity = self.unconfirmed.pop(tag)
            if event.ok:
                self.confirms += 1
                self.history.confirm(identity)

    def publish_until_blocked(self, limit):
        """Publishes until the broker blocks the connection or stops confirming.

        Fails after more than `limit` confirms.
        """
        last_confirm = time.monotonic()
        while not self.reason and time.monotonic() - last_confirm < STALLED:
            if self.confirms > limit:
                raise Failure(f"{limit} messages were confirmed and the connection is not blocked")
            while len(self.unconfirmed) < WINDOW:
                self.send_one()
            if self.process_events(0.2):
                last_confirm = time.monotonic()

    def resume(self, count):
        """Publishes until `count` more messages are confirmed. Returns the seconds until the first confirm."""
        began, first, wanted = time.monotonic(), None, self.confirms + count
        while self.confirms < wanted:
            if time.monotonic() - began > RESUMES_WITHIN + 10:
                raise Failure(f"{wanted - self.confirms} confirms are missing, {self.reason or 'not blocked'}")
            while not self.reason and len(self.unconfirmed) < WINDOW:
                self.send_one()
            if self.process_events(0.1) and first is None:
                first = time.monotonic() - began
        return first


class Disk:
    """The steps of a test on one small disk. Each checks its result."""

    def __init__(self, point, broker, capacity, size=SIZE):
        self.point, self.broker, self.capacity = point, broker, capacity
        self.history = History(lambda publisher, number: size)
        self.declare()

    def declare(self):
        client = Client(self.broker)
        client.channel(1).call("queue.declare", queue=QUEUE, durable=True)
        client.close()

    def fill_and_block(self, number):
        self.publisher = Publisher(self.broker, self.history, number)
        fill(self.point / "reserve", RESERVE)
        self.publisher.publish_until_blocked(self.capacity // SIZE)
        if number == 1:
            assert self.publisher.confirms > 0
        assert self.publisher.reason in (None, "low on disk", "a disk is failing or unresponsive")
        fill(self.point / "filler")

    def overfill(self):
        """A backlog takes half of the disk. Then a message arrives that is larger than the free space."""
        self.publisher = Publisher(self.broker, self.history, 1)
        self.publisher.resume(self.capacity // 2 // SIZE)
        client = Client(self.broker)
        channel = client.channel(1)
        channel.call("queue.declare", queue="large", durable=True)
        client.send(client.content(1, "", "large", bytes(shutil.disk_usage(self.point).free + MIB), PERSISTENT))
        wait_for(lambda: "No space left" in self.broker.log(), what="a write fails")
        client.send_method(1, "queue.purge", queue="large")

    def consume_some(self):
        """Messages are delivered and acked while the disk is full."""
        client, view, got = Client(self.broker), View(QUEUE), []
        channel = client.channel(1)
        before = channel.ready(QUEUE)
        channel.call("basic.qos", prefetch_count=CONSUMED)
        client.send_method(1, "basic.consume", queue=QUEUE)
        deadline = time.monotonic() + 10
        while len(got) < CONSUMED and time.monotonic() < deadline:
            got += [event for event in client.receive(0.5) if isinstance(event, Delivery)]
        assert len(got) >= CONSUMED
        client.send_method(1, "basic.cancel", consumer_tag=got[0].consumer.decode())
        for delivery in got[:CONSUMED]:
            self.history.ack(QUEUE, self.history.deliver(view, delivery.body, delivery.redelivered))
            client.send_method(1, "basic.ack", delivery_tag=delivery.tag)
        client.close()
        other = Client(self.broker)
        after = other.channel(1).ready(QUEUE)
        other.close()
        assert after <= before - CONSUMED + WINDOW

    def check_contents(self):
        """All confirmed messages without an ack are in the queue.

        They stay there, because this consumer acks nothing.
        """
        client, view, found = Client(self.broker), View(QUEUE), set()
        count = client.channel(1).ready(QUEUE)
        client.send_method(1, "basic.consume", queue=QUEUE)
        last = time.monotonic()
        while len(found) < count and time.monotonic() - last < 3:
            for event in client.receive(0.5):
                if isinstance(event, Delivery):
                    last = time.monotonic()
                    found.add(self.history.deliver(view, event.body, event.redelivered))
        client.close()
        missing = self.history.confirmed - found - self.history.acked[QUEUE]
        assert not missing, f"{len(missing)} of {len(self.history.confirmed)} are missing, {count} counted"

    def free_space_and_resume(self, count=500):
        """A blocked publisher can continue soon after space is freed."""
        was_blocked = self.publisher.reason is not None
        for name in ("filler", "reserve"):
            (self.point / name).unlink(missing_ok=True)
        first = self.publisher.resume(count)
        check_speed("the first confirm", first, RESUMES_WITHIN)
        if was_blocked:
            assert self.publisher.unblocked, "no connection.unblocked"

    def restart_on_full_disk(self):
        self.broker.kill()
        self.broker.start()
        self.publisher = Publisher(self.broker, self.history, self.publisher.number + 1)
        # Recovery may free a little space.
        self.publisher.publish_until_blocked(self.capacity // SIZE // 20)

    def empty(self):
        view = View(QUEUE)

        def on_delivery(delivery):
            self.history.ack(QUEUE, self.history.deliver(view, delivery.body, delivery.redelivered, in_order=False))

        drain(self.broker, QUEUE, on_delivery, quiet=0.1)

    def pass_through(self):
        """Much more data than the disk holds passes through the queue, because consumed messages free their space."""
        self.empty()
        for _ in range(ROUNDS):
            self.publisher.resume(PER_ROUND)
            self.empty()

    def check_losses(self):
        self.broker.kill()
        self.broker.start()
        self.empty()
        self.history.find_lost()
        for kind in ("lost", "wrong body", "never published", "redelivered without the flag"):
            assert self.history.describe(kind) is None, kind
