"""The messages and clients of a migration, and the checks of what has arrived."""

import collections
import contextlib
import itertools
import threading

from tests.support.amqp.expectations import Closed, Failure, Timeout
from tests.support.waiting import WITHIN, wait_for

INPUTS = {
    "capped": {"x-max-length": 10},
    "signed": {},
    "first": {},
    "copy": {},
    "dead": {},
    "work": {"x-dead-letter-exchange": "", "x-dead-letter-routing-key": "dead"},
    "log": {"x-queue-type": "stream"},
}
SIGNED = [b"plain"] * 5 + [b"signed"] + [b"behind"] * 5
BACKLOG = 4000


def fill_inputs(old):
    """Fills queues that a shovel would move wrongly.

    Returns a connection that has an exclusive queue, and consumes `capped` slowly.
    """
    channel = old.connect().channel()
    channel.call("confirm.select")
    for queue, arguments in INPUTS.items():
        channel.call("queue.declare", queue=queue, durable=True, arguments=arguments)
    channel.call("queue.declare", queue="", exclusive=True)
    channel.bind("signed", "amq.topic", "#")
    for body in SIGNED:
        channel.publish_confirmed(
            "a.key", body, "amq.topic", delivery_mode=2, **({"user_id": "guest"} if body == b"signed" else {})
        )
    for queue, count, headers in ("capped", 10, {}), ("first", 5, {"CC": ["copy"]}), ("work", 1, {}), ("log", 5, {}):
        for _ in range(count):
            channel.publish_confirmed(queue, b"old", delivery_mode=2, headers=headers)
    channel.send("basic.reject", delivery_tag=channel.get("work", no_ack=False).delivery_tag, requeue=False)
    channel.call("basic.qos", prefetch_count=1)
    channel.consume("capped")
    channel.expect("basic.deliver")
    return channel.connection


def take(channel, queue, count):
    """Returns the messages of the queue. All beyond the count must be flagged."""
    messages = list(iter(lambda: channel.get(queue), None))
    assert sum(not one.redelivered for one in messages) <= count <= len(messages), f"{queue} has {messages}"
    return messages


def check_inputs(machines):
    channel = machines.connect().channel()
    assert [channel.get("capped").body for _ in range(6)] == [b"new"] * 6, "the newest messages of the limited queue"
    wait_for(lambda: channel.ready("capped") == 10, 60, "the old messages follow")
    signed = take(channel, "signed", len(SIGNED))
    assert {(one.exchange, one.routing_key, one.body, one.properties.get("user_id")) for one in signed} == {
        ("amq.topic", "a.key", body, "guest" if body == b"signed" else None) for body in SIGNED
    }
    for queue in ("first", "copy"):
        assert {(one.routing_key, *one.properties["headers"]["CC"]) for one in take(channel, queue, 5)} == {
            ("first", "copy")
        }
    machines.run("new3", "warrenctl redrive dead")
    assert channel.ready("dead") >= 1, "the x-death header of another broker is not trusted"
    machines.run("new3", "warrenctl move_messages dead work --headers x-first-death-queue=work")
    wait_for(lambda: channel.ready("work") >= 1, what="the dead letter is back in its queue")
    count = channel.ready("log")
    channel.call("basic.qos", prefetch_count=100)
    channel.consume("log", arguments={"x-stream-offset": "first"})
    assert {channel.expect("basic.deliver").properties["headers"]["x-source-offset"] for _ in range(count)} == set(
        range(5)
    )
    channel.connection.close()


class Clients(contextlib.AbstractContextManager):
    """A publisher to a mirrored and two quorum queues, and a consumer of the last one. Both reconnect."""

    QUEUES = {
        "mirrored": {},
        "jobs": {"x-queue-type": "quorum", "x-delivery-limit": 5},
        "live": {"x-queue-type": "quorum"},
    }

    def __init__(self, connect):
        self.connect = {self.publish: connect, self.consume: connect}
        self.numbers, self.confirmed, self.received = itertools.count(), set(), []
        self.stopped = threading.Event()
        self.add_backlog()
        self.threads = [threading.Thread(target=self.run, args=(work,)) for work in self.connect]
        for thread in self.threads:
            thread.start()

    def __exit__(self, *_):
        self.stopped.set()
        for thread in self.threads:
            thread.join()

    def add_backlog(self):
        channel = self.connect[self.publish]().channel()
        channel.call("confirm.select")
        for queue, arguments in self.QUEUES.items():
            channel.call("queue.declare", queue=queue, durable=True, arguments=arguments)
        bodies = [self.send(channel, queue) for queue in ("mirrored", "jobs") * BACKLOG]
        self.confirmed.update(itertools.compress(bodies, channel.outcomes(len(bodies))))
        channel.connection.close()

    def send(self, channel, queue):
        body = b"%s %d" % (queue.encode(), next(self.numbers))
        channel.publish(queue, body, delivery_mode=2)
        return body

    def run(self, work):
        while not self.stopped.wait(0.1):
            connect = self.connect[work]
            with contextlib.suppress(OSError, Closed, Failure), contextlib.closing((connection := connect()).socket):
                work(
                    connection.channel(),
                    lambda connect=connect: self.connect[work] == connect and not self.stopped.is_set(),
                )
                connection.close()

    def publish(self, channel, continues):
        channel.call("confirm.select")
        while continues() and not self.stopped.wait(0.02):
            for queue in self.QUEUES:
                body = self.send(channel, queue)
                channel.expect("basic.ack")
                self.confirmed.add(body)

    def consume(self, channel, continues):
        channel.consume("live")
        while continues():
            with contextlib.suppress(Timeout):
                self.received.append(message := channel.expect("basic.deliver", within=0.2))
                channel.send("basic.ack", delivery_tag=message.delivery_tag)

    def move_consumer(self, connect):
        self.connect[self.consume] = connect

    def move_publisher(self, connect):
        before = len(self.confirmed)
        wait_for(lambda: len(self.confirmed) > before + 10, 60, "the old cluster confirms again")
        self.connect[self.publish] = connect

    def check(self):
        self.__exit__()
        channel = self.connect[self.consume]().channel()
        channel.call("confirm.select")
        for queue in self.QUEUES:
            channel.publish_confirmed(queue, b"end")
            channel.consume(queue, no_ack=True)
            self.received += itertools.takewhile(
                lambda one: one.body != b"end", iter(lambda: channel.expect("basic.deliver", WITHIN), None)
            )
        channel.connection.close()
        assert sorted(self.confirmed - {one.body for one in self.received})[:10] == []
        unflagged = collections.Counter(one.body for one in self.received if not one.redelivered)
        assert [body for body, count in unflagged.items() if count > 1][:10] == [], "the duplicates without a flag"
