"""Client code for several scenarios."""

import threading
import time

from tests.support.amqp.expectations import Timeout
from tests.support.speed import check_speed, measured
from tests.support.waiting import wait_for

PERSISTENT = {"delivery_mode": 2}
DOWN = "home node '{}' of durable queue '{}' in vhost '/' is down or inaccessible"


def expect_406_at_once(channel, text, method, **arguments):
    """Expects a channel error 406 with this text, which is promised within a second. Then reopens the channel."""
    with measured(f"refusing {method}", 1.0):
        channel.expect_refusal(method, 406, text, **arguments)


def accepted(channel, method, **arguments):
    """Returns whether the method gets its -ok. After a channel error, reopens the channel."""
    channel.send(method, **arguments)
    reply = channel.next(waiting_for=f"{method}-ok")
    if reply.name == f"{method}-ok":
        return True
    assert reply.name == "channel.close"
    channel.send("channel.close-ok")
    channel.call("channel.open")
    return False


def await_definition_change(node):
    """Waits until the node accepts a change of definitions; the survivor of two disc nodes does so within a second."""
    channel = node.channel()
    wait_for(
        lambda: accepted(channel, "exchange.declare", exchange="probe", type="fanout"),
        what="definitions can be changed",
    )
    channel.call("exchange.delete", exchange="probe")
    channel.connection.close()


def confirming(channel):
    channel.call("confirm.select")
    return channel


class Traffic:
    """A publisher that waits for each confirm, and a consumer, both at one node.

    Measures the longest wait for a confirm.
    """

    def __init__(self, node, queue):
        self.queue = queue
        self.stop = threading.Event()
        self.published, self.consumed, self.longest_gap, self.error = 0, set(), 0.0, None
        work = ((self.publish, confirming(node.channel())), (self.consume, node.channel()))
        self.threads = [threading.Thread(target=self.guard, args=one) for one in work]
        for thread in self.threads:
            thread.start()

    def guard(self, work, channel):
        try:
            work(channel)
        except Exception as error:
            self.error = error

    def publish(self, channel):
        while not self.stop.is_set():
            began = time.monotonic()
            channel.publish_confirmed(self.queue, str(self.published).encode(), mandatory=True, **PERSISTENT)
            self.published += 1
            self.longest_gap = max(self.longest_gap, time.monotonic() - began)
            time.sleep(0.002)

    def consume(self, channel):
        channel.call("basic.qos", prefetch_count=10)
        channel.consume(self.queue)
        while True:
            try:
                message = channel.expect("basic.deliver", within=0.2)
            except Timeout:
                if self.stop.is_set():
                    return
                continue
            self.consumed.add(int(message.body))
            channel.send("basic.ack", delivery_tag=message.delivery_tag)

    def end(self, longest_gap=1.0):
        """Checks that every confirmed message was consumed. `longest_gap`: the promised seconds for a confirm."""
        try:
            wait_for(lambda: self.error or self.published > 10, what="some messages are confirmed")
        finally:
            self.stop.set()
        for thread in self.threads:
            thread.join()
        if self.error:
            raise self.error
        assert len(self.consumed) == self.published, "the number of consumed messages"
        check_speed("the slowest confirm", self.longest_gap, longest_gap)
