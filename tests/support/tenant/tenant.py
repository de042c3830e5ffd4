"""A tenant that sends random, well-formed requests over AMQP and HTTP. The broker may refuse any of them."""

import collections
import contextlib
import json

from tests.support.amqp.expectations import Failure
from tests.support.amqp.frames import plain_response
from tests.support.api import Api, quote

VHOST = USER = "tenant"
LOGIN = {"vhost": VHOST, "response": plain_response(USER, USER)}


class _Client:
    """One channel on a connection of its own. Any error ends both."""

    def __init__(self, node):
        self.connection = node.connect(**LOGIN)
        node.cluster.sockets.remove(self.connection.socket)  # there are too many to keep
        self.channel = self.connection.channel()
        self.unacked = []
        self.consumers = []

    def call(self, name, **arguments):
        """Returns the reply, and keeps the tags of the deliveries that come before it."""
        self.channel.send(name, **arguments)
        while True:
            method = self.channel.next(waiting_for=f"the reply to {name}")
            if method.name == "channel.close":
                raise Failure(str(method))
            if method.name in ("basic.deliver", "basic.get-ok"):
                self.unacked.append(method.delivery_tag)
            if method.name.startswith(f"{name}-"):
                return method


class Tenant:
    def __init__(self, nodes, values):
        self.nodes, self.values, self.random = nodes, values, values.random
        self.clients = {}
        self.accepted = collections.Counter()  # by action
        self.history = collections.deque(maxlen=40)  # the last requests, for the report of a failure
        self.actions = {
            self.declare_queue: 8, self.declare_exchange: 3, self.bind: 8, self.publish: 30, self.get: 5,
            self.consume: 3, self.settle: 8, self.remove: 3, self.change_channel: 3, self.set_policy: 3,
            self.declare_over_http: 2, self.use_queue_over_http: 3, self.read_over_http: 1,
        }  # fmt: skip

    def act(self):
        (action,) = self.random.choices(list(self.actions), self.actions.values())
        self.node = self.random.choice(self.nodes)
        try:
            action()
            self.accepted[action.__name__] += 1
        except (Failure, ConnectionError):
            self.disconnect(self.node)

    def disconnect(self, *nodes):
        for node in nodes or self.nodes:
            with contextlib.suppress(KeyError):
                self.clients.pop(node).connection.close_socket()

    @property
    def client(self):
        if self.node not in self.clients:
            self.clients[self.node] = _Client(self.node)
        return self.clients[self.node]

    def call(self, name, **arguments):
        self.history.append(f"{self.node.short} {name} {arguments!r:.600}")
        return self.client.call(name, **arguments)

    def request(self, method, path, body=None):
        self.history.append(f"{self.node.short} {method} {path:.300} {json.dumps(body):.600}")
        response = Api(self.node, f"{USER}:{USER}").send(method, path, body)
        if response.status >= 400:
            raise Failure(str(response.status))

    # AMQP

    def declare_queue(self):
        arguments = self.values.queue_arguments()
        is_classic = arguments["x-queue-type"] == "classic"
        flags = {flag: is_classic and self.values.one_in(8) for flag in ("exclusive", "auto_delete")}
        durable = not (is_classic and self.values.one_in(4))
        self.call("queue.declare", queue=self.values.queue(), durable=durable, arguments=arguments, **flags)

    def declare_exchange(self):
        kind, arguments = self.values.exchange_declaration()
        self.call("exchange.declare", exchange=self.values.exchange(), type=kind, durable=True, arguments=arguments)

    def bind(self):
        values = self.values
        binding = {"routing_key": values.key(), "arguments": values.headers() if values.one_in(3) else {}}
        if values.one_in(4):
            self.call("exchange.bind", source=values.exchange(), destination=values.exchange(), **binding)
        else:
            method = "queue.unbind" if values.one_in(8) else "queue.bind"
            self.call(method, queue=values.queue(), exchange=values.exchange(), **binding)

    def publish(self):
        values = self.values
        exchange, key = ("", values.queue()) if values.one_in(2) else (values.exchange(), values.key())
        properties, body = values.properties(), values.body()
        self.history.append(f"{self.node.short} publish {exchange!r} {key!r} {len(body)} bytes {properties!r:.600}")
        for _ in range(self.random.choice((1, 1, 3, 20))):
            self.client.channel.publish(key, body, exchange, mandatory=values.one_in(4), **properties)
        self.client.call("basic.qos", prefetch_count=self.random.choice((1, 10, 65_535)))

    def get(self):
        self.call("basic.get", queue=self.values.queue(), no_ack=self.values.one_in(3))

    def consume(self):
        values, consumers = self.values, self.client.consumers
        if consumers and values.one_in(2):
            self.call("basic.cancel", consumer_tag=consumers.pop())
            return
        flags = {flag: values.one_in(5) for flag in ("no_ack", "exclusive")}
        reply = self.call("basic.consume", queue=values.queue(), arguments=values.consumer_arguments(), **flags)
        consumers.append(reply.consumer_tag)

    def settle(self):
        unacked = self.client.unacked
        if not unacked:
            return
        tag = unacked.pop(self.random.randrange(len(unacked)))
        if self.values.one_in(3):
            self.client.channel.send("basic.ack", delivery_tag=tag)
        else:
            self.client.channel.send("basic.nack", delivery_tag=tag, requeue=self.values.one_in(2))

    def remove(self):
        values = self.values
        if values.one_in(4):
            self.call("exchange.delete", exchange=values.exchange(), if_unused=values.one_in(3))
        elif values.one_in(3):
            self.call("queue.purge", queue=values.queue())
        else:
            self.call("queue.delete", queue=values.queue(), if_empty=values.one_in(4), if_unused=values.one_in(4))

    def change_channel(self):
        method = self.random.choice(["confirm.select", "tx.select", "tx.commit", "tx.rollback", "basic.recover"])
        self.call(method, **({"requeue": True} if method == "basic.recover" else {}))

    # HTTP

    def set_policy(self):
        values = self.values
        path = f"policies/{VHOST}/p{self.random.randrange(3)}"
        if values.one_in(4):
            self.request("DELETE", path)
            return
        mirrors = {"ha-mode": "all", "ha-sync-mode": "automatic"} if values.one_in(3) else {}
        policy = {
            "pattern": self.random.choice([".*", f"^{values.queue()}$", values.text()]),
            "priority": values.integer(),
            "definition": values.keys_of("policies") | mirrors,
        }
        self.request("PUT", path, policy)

    def declare_over_http(self):
        """Here a name or key is not limited by its encoding."""
        values = self.values
        name = quote(values.text() if values.one_in(4) else values.queue())[:2000]
        if values.one_in(3):
            binding = {"routing_key": values.text(), "arguments": values.headers()}
            self.request("POST", f"bindings/{VHOST}/e/{values.exchange() or 'x0'}/q/{name}", binding)
        elif values.one_in(3):
            kind, arguments = values.exchange_declaration()
            self.request("PUT", f"exchanges/{VHOST}/{name}", {"type": kind, "arguments": arguments})
        else:
            self.request("PUT", f"queues/{VHOST}/{name}", {"durable": True, "arguments": values.queue_arguments()})

    def use_queue_over_http(self):
        values = self.values
        if values.one_in(2):
            mode = self.random.choice(["ack_requeue_true", "ack_requeue_false", "reject_requeue_false"])
            options = {"count": values.integer(), "ackmode": mode, "encoding": "auto", "truncate": values.integer()}
            self.request("POST", f"queues/{VHOST}/{values.queue()}/get", options)
            return
        message = {
            "properties": values.properties() | ({"type": values.text()} if values.one_in(3) else {}),
            "routing_key": values.text(),
            "payload": values.text(),
            "payload_encoding": "string",
        }
        self.request("POST", f"exchanges/{VHOST}/{values.exchange() or 'amq.default'}/publish", message)

    def read_over_http(self):
        values = self.values
        paths = [f"{kind}/{VHOST}" for kind in ("queues", "exchanges", "bindings", "consumers", "policies")]
        paths.append(f"queues/{VHOST}/{values.queue()}")
        names = self.random.sample(["page", "page_size", "lengths_age", "lengths_incr", "msg_rates_age"], 2)
        self.request("GET", self.random.choice(paths) + "?" + "&".join(f"{name}={values.integer()}" for name in names))
