"""A cluster with the queues and clients of a small shop."""

import json
import subprocess

import nodes
from clients import confirming
from mirrored import policy
from operated import operated

BINDINGS = {"orders.billing": "order.*.paid", "orders.shipping": "order.eu.#", "audit": "#", "mail": "customer.#"}


def shop(empty_cluster):
    """Returns three nodes under load. The queue orders.dead has 12 dead letters of orders.billing."""
    a, b, c = members = operated(empty_cluster, ("w1", "w2", "w3"), host="localhost")
    policy(a, pattern="^orders\\.", ha_sync_mode="automatic")
    channel = confirming(a.connect(properties={"connection_name": "checkout"}).channel())
    channel.call("exchange.declare", exchange="shop", type="topic", durable=True)
    b.declare(queue="orders.dead", durable=True)
    to_dead = {"x-dead-letter-exchange": "", "x-dead-letter-routing-key": "orders.dead"}
    for node, (queue, key) in zip((a, c, c, b), BINDINGS.items()):
        node.declare(queue=queue, durable=True, arguments=to_dead if queue == "orders.billing" else {})
        channel.bind(queue, "shop", key)
    for number in range(12):
        body = json.dumps({"order": 7000 + number, "total": 19 + 7 * number, "currency": "USD"}).encode()
        headers = {"tenant": ("acme", "globex", "initech")[number % 3]}
        channel.publish_confirmed("order.us.paid", body, "shop", delivery_mode=2, expiration="0", headers=headers)
    b.connect(properties={"connection_name": "mailer"}).channel().consume("mail")
    load = f"--port {a.port} --prefix orders.events --durable --persistent --confirms 50 --acks 10 --rate 500 --duration 600 --quiet"
    generator = subprocess.Popen([nodes.programs / "warren-perf", *load.split()], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    empty_cluster.cleanup.enter_context(generator)
    empty_cluster.cleanup.callback(generator.kill)
    return members
