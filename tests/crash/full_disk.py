#!/usr/bin/python3
"""Fills the disk of a broker completely. The broker must serve consumers, lose nothing, and recover when space is freed."""

import contextlib
import errno
import os
import pathlib
import subprocess
import sys
import tempfile
import time

import bodies
from fast import PERSISTENT, Client, Confirm, Delivery, drain
from harness.expectations import Failure
from history import History, View
from nodes import Node, Tally, parser, watched

QUEUE, SIZE, WINDOW = "full", 4096, 50
SETTINGS = {"disk_free_limit.absolute": "1MB"}
MIB = 1 << 20
RESERVE = 20 * MIB  # allocated first, freed later
STALLED = 5.0  # seconds without a confirm that count as blocked
RESUMES_WITHIN = 5.0  # seconds after space was freed
CONSUMED = 200  # messages, while the disk is full
ROUNDS, PER_ROUND = 25, 2000  # far more than the disk holds at once


def arguments():
    options = parser(__doc__)
    options.add_argument("--mb", type=int, default=64, help="size of the disk")
    options.add_argument("--kinds", nargs="+", default=["ext4", "tmpfs"], choices=["ext4", "tmpfs"])
    return options.parse_args()


class MountError(Exception):
    """This machine or user cannot mount a filesystem."""


def command(*words):
    try:
        done = subprocess.run(words, capture_output=True, text=True)
    except OSError as error:
        raise MountError(str(error)) from None
    if done.returncode:
        raise MountError(f"{words[0]}: {done.stderr.strip() or done.returncode}")


@contextlib.contextmanager
def mounted(kind, mb):
    """Mounts a small filesystem for the duration of a `with`, or raises MountError."""
    folder = pathlib.Path(tempfile.mkdtemp(prefix=f"warren-{kind}-"))
    point = folder / "disk"
    point.mkdir()
    try:
        if kind == "ext4":
            image = folder / "image"
            with open(image, "wb") as file:
                file.truncate(mb * MIB)
            command("mkfs.ext4", "-q", "-F", "-m", "0", str(image))
            command("mount", "-o", "loop", str(image), str(point))
        else:
            command("mount", "-t", "tmpfs", "-o", f"size={mb}m", "tmpfs", str(point))
        try:
            yield point
        finally:
            command("umount", str(point))
    finally:
        subprocess.run(["rm", "-rf", "--one-file-system", str(folder)], check=False)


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
        self.client.send(self.client.content(1, "", QUEUE, bodies.make(*identity, self.history.size_of(*identity)), PERSISTENT))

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
        """Publishes until the broker blocks the connection or stops confirming. Fails after more than `limit` confirms."""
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
    """The checks on one small disk."""

    def __init__(self, tally, kind, point, broker, capacity, size=SIZE):
        self.tally, self.kind, self.point, self.broker, self.capacity = tally, kind, point, broker, capacity
        self.history = History(lambda publisher, number: size)
        self.declare()

    def check(self, name, function, *arguments):
        """Runs one check. An exception fails the check, and the run continues."""
        try:
            error = function(*arguments)
        except (AssertionError, OSError, RuntimeError) as raised:
            error = f"{type(raised).__name__}: {raised}"
        if self.broker.process.poll() is not None:
            error = f"the broker has exited: {self.broker.last_words()}"
        self.tally.check(f"{self.kind}: {name}", error)

    def declare(self):
        client = Client(self.broker)
        client.channel(1).call("queue.declare", queue=QUEUE, durable=True)
        client.close()

    def fill_and_block(self, number):
        self.publisher = Publisher(self.broker, self.history, number)
        fill(self.point / "reserve", RESERVE)
        self.publisher.publish_until_blocked(self.capacity // SIZE)
        if number == 1 and self.publisher.confirms == 0:
            return "no message was confirmed"
        if self.publisher.reason and self.publisher.reason != "low on disk":
            return f"blocked with {self.publisher.reason!r}"
        fill(self.point / "filler")
        return None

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
        if len(got) < CONSUMED:
            return f"{len(got)} of {CONSUMED} messages were delivered"
        client.send_method(1, "basic.cancel", consumer_tag=got[0].consumer.decode())
        for delivery in got[:CONSUMED]:
            self.history.ack(QUEUE, self.history.deliver(view, delivery.body, delivery.redelivered))
            client.send_method(1, "basic.ack", delivery_tag=delivery.tag)
        client.close()
        other = Client(self.broker)
        after = other.channel(1).ready(QUEUE)
        other.close()
        return None if after <= before - CONSUMED + WINDOW else f"{after} messages are left of {before}"

    def check_contents(self):
        """All confirmed messages without an ack are in the queue. They stay there, because this consumer acks nothing."""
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
        return f"{len(missing)} of {len(self.history.confirmed)} are missing, {count} counted" if missing else None

    def free_space_and_resume(self, count=500):
        """A blocked publisher can continue soon after space is freed."""
        was_blocked = self.publisher.reason is not None
        for name in ("filler", "reserve"):
            (self.point / name).unlink(missing_ok=True)
        first = self.publisher.resume(count)
        if first > RESUMES_WITHIN:
            return f"after {first:.1f} s"
        return "no connection.unblocked" if was_blocked and not self.publisher.unblocked else None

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
        return "; ".join(
            f"{kind} {violations}" for kind in ("lost", "wrong body", "never published", "redelivered without the flag")
            if (violations := self.history.describe(kind))
        )  # fmt: skip

    def run(self):
        self.check("a publisher is blocked when the disk is nearly full", self.fill_and_block, 1)
        self.check("messages are delivered and acked on a full disk", self.consume_some)
        self.check("the publisher continues when space is freed", self.free_space_and_resume)
        self.check("a publisher is blocked again", self.fill_and_block, 2)
        self.check("after kill -9 the broker starts on the full disk and blocks publishers", self.restart_on_full_disk)
        self.check("all confirmed messages are in the queue on the full disk", self.check_contents)
        self.check("messages are delivered and acked on the full disk after the restart", self.consume_some)
        self.check("a publisher of the restarted broker continues when space is freed", self.free_space_and_resume)
        self.check("more data than the disk holds passes through the queue", self.pass_through)
        self.check("no confirmed message is lost", self.check_losses)


def run(tally, kind, options):
    try:
        with mounted(kind, options.mb) as point:

            def make():
                return Node(options.bin, f"full-{kind}", SETTINGS, options.shards, data=point / "data")

            with watched(tally, kind, make) as broker:
                Disk(tally, kind, point, broker, options.mb * MIB).run()
    except MountError as error:
        tally.skip(f"{kind}: a small disk", str(error))


def main():
    options = arguments()
    tally = Tally()
    for kind in options.kinds:
        run(tally, kind, options)
    return tally.close()


if __name__ == "__main__":
    sys.exit(main())
