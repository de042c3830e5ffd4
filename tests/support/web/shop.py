"""A cluster with the queues and clients of a small shop."""

import json
import subprocess

from tests.support.clients import confirming
from tests.support.mirrored import policy
from tests.support.operated import operated
from tests.support.paths import BUILD
from tests.support.requirements import require_file

BINDINGS = {"orders.billing": "order.*.paid", "orders.shipping": "order.eu.#", "audit": "#", "mail": "customer.#"}


def shop(cluster):
    """Returns three nodes under load. The queue orders.dead has 12 dead letters of orders.billing."""
    a, b, c = members = operated(cluster, ("w1", "w2", "w3"), host="localhost")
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
    program = require_file(BUILD / "warren-perf", "tools/build release warren-perf")
    generator = subprocess.Popen([program, *load.split()], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    cluster.cleanup.enter_context(generator)
    cluster.cleanup.callback(generator.kill)
    return members
