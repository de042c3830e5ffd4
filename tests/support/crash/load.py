"""Clients that use the broker while it is killed. Each is a thread that runs until its connection breaks."""

import random
import threading
import time

import pika
from pika.exceptions import AMQPConnectionError

from tests.support.amqp.expectations import Closed
from tests.support.amqp.fast import PERSISTENT, Client, Confirm
from tests.support.crash import bodies
from tests.support.crash.history import View

DISCONNECTED = (Closed, OSError, AMQPConnectionError)
WINDOW = 200  # unconfirmed publishes
PREFETCH = 60
FULL = 20000  # messages in all queues; publishers pause above
HEADERS = {"kind": "load", "n": 1}


class Worker(threading.Thread):
    """One client. `killed` is set before the broker is killed; a disconnect without it is a violation."""

    def __init__(self, broker, history, seed, killed):
        super().__init__(daemon=True)
        self.broker, self.history, self.killed = broker, history, killed
        self.random = random.Random(seed)

    def run(self):
        try:
            self.work()
        except DISCONNECTED as error:
            if not self.killed.wait(1.0):
                self.history.add_violation("disconnected", f"{type(self).__name__}: {type(error).__name__} {error}")
        except Exception as error:
            self.history.add_violation("disconnected", f"{type(self).__name__}: {type(error).__name__} {error}")

    def pause_when_full(self):
        while self.history.backlog() > FULL and not self.killed.is_set():
            time.sleep(0.01)


class Publisher(Worker):
    """Publishes with its own number, and continues to count after a restart, so that each publish has a unique
    identity."""

    def __init__(self, *arguments, number, start, targets):
        super().__init__(*arguments)
        self.number, self.next, self.targets = number, start, targets

    def next_publish(self):
        """Returns (identity, exchange, routing key, body) of the next publish."""
        identity = (self.number, self.next)
        self.next += 1
        exchange, key, queues = self.random.choice(self.targets)
        body = bodies.make(*identity, self.history.size_of(*identity))
        self.history.publish(identity, queues)
        return identity, exchange, key, body


class FastPublisher(Publisher):
    def work(self):
        client, unconfirmed, sent, confirmed_to = Client(self.broker), {}, 0, 0
        client.channel(1).call("confirm.select")
        while not self.killed.is_set():
            self.pause_when_full()
            batch = []
            for _ in range(self.random.randint(1, max(1, WINDOW - len(unconfirmed)))):
                identity, exchange, key, body = self.next_publish()
                sent += 1
                unconfirmed[sent] = identity
                batch.append(client.content(1, exchange, key, body, PERSISTENT))
            client.send(b"".join(batch))
            while len(unconfirmed) > WINDOW // 2:
                for event in client.receive(1.0):
                    confirmed_to = self.on_confirm(event, unconfirmed, confirmed_to)

    def on_confirm(self, event, unconfirmed, confirmed_to):
        if not isinstance(event, Confirm):
            raise RuntimeError(f"a publisher received {event!r}")
        for tag in range(confirmed_to + 1, event.tag + 1) if event.multiple else (event.tag,):
            identity = unconfirmed.pop(tag, None)
            if identity and event.ok:
                self.history.confirm(identity)
            elif identity:
                self.history.counts["nacked"] += 1
        return max(confirmed_to, event.tag) if event.multiple else confirmed_to


class PikaPublisher(Publisher):
    def work(self):
        channel = pika.BlockingConnection(pika.ConnectionParameters(self.broker.host, self.broker.port)).channel()
        channel.confirm_delivery()
        while not self.killed.is_set():
            self.pause_when_full()
            identity, exchange, key, body = self.next_publish()
            properties = pika.BasicProperties(delivery_mode=2, headers=HEADERS)
            channel.basic_publish(exchange, key, body, properties, mandatory=True)
            self.history.confirm(identity)


class Consumer(Worker):
    """Acks most messages, requeues some, and keeps some unacked."""

    def __init__(self, *arguments, queue):
        super().__init__(*arguments)
        self.queue, self.view = queue, View(queue)

    def choose_action(self, body, redelivered):
        """Records a delivery. Returns what to do with it: ack, nack, reject or keep."""
        identity = self.history.deliver(self.view, body, redelivered, in_order=False)
        action = self.random.choices(("ack", "nack", "reject", "keep"), (86, 6, 4, 4))[0]
        if action == "ack" and identity:
            self.history.ack(self.queue, identity)
        return action


class FastConsumer(Consumer):
    def work(self):
        client = Client(self.broker)
        client.channel(1).call("basic.qos", prefetch_count=PREFETCH)
        client.send_method(1, "basic.consume", queue=self.queue)
        kept = []
        while not self.killed.is_set():
            for event in client.receive(0.5):
                if hasattr(event, "body"):
                    self.on_delivery(client, event, kept)

    def on_delivery(self, client, event, kept):
        action = self.choose_action(event.body, event.redelivered)
        if action == "ack":
            client.send_method(1, "basic.ack", delivery_tag=event.tag)
        elif action == "nack":
            client.send_method(1, "basic.nack", delivery_tag=event.tag, requeue=True)
        elif action == "reject":
            client.send_method(1, "basic.reject", delivery_tag=event.tag, requeue=True)
        else:
            kept.append(event.tag)
            if len(kept) > PREFETCH // 2:
                client.send_method(1, "basic.nack", delivery_tag=kept.pop(0), requeue=True)


class PikaConsumer(Consumer):
    def work(self):
        channel = pika.BlockingConnection(pika.ConnectionParameters(self.broker.host, self.broker.port)).channel()
        channel.basic_qos(prefetch_count=PREFETCH)
        kept = []
        for method, _, body in channel.consume(self.queue, inactivity_timeout=0.3):
            if self.killed.is_set():
                return
            if method is None:
                continue
            action, tag = self.choose_action(body, method.redelivered), method.delivery_tag
            if action == "ack":
                channel.basic_ack(tag)
            elif action == "nack":
                channel.basic_nack(tag, requeue=True)
            elif action == "reject":
                channel.basic_reject(tag, requeue=True)
            else:
                kept.append(tag)
                if len(kept) > PREFETCH // 2:
                    channel.basic_nack(kept.pop(0), requeue=True)
