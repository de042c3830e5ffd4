"""Delayed exchanges: their commands, routes, metrics and advice, and a failover."""

import time
import urllib.request

from tests.support.api import single
from tests.support.cluster import PROMPT_REPAIR
from tests.support.doctor import find, follow
from tests.support.waiting import wait_for

HOUR_MS = 3_600_000


def declared(node):
    """Returns a channel with confirms, after declaring the exchange x and its queue, which has the same name."""
    channel = node.channel()
    channel.exchange("x-delayed-message", exchange="x", durable=True, arguments={"x-delayed-type": "direct"})
    channel.bind(channel.queue(queue="x", durable=True, arguments={"x-queue-type": "quorum"}), "x", "k")
    channel.call("confirm.select")
    return channel


def hold(channel, body, delay_ms, key="k"):
    """Returns whether the message is confirmed."""
    channel.publish(key, body, "x", headers={"x-delay": delay_ms})
    return channel.next().name == "basic.ack"


def test_held_messages_are_counted_browsed_limited_and_purged(cluster):
    """Operators see the messages of a delayed exchange there, and not among those of queues."""
    api = single(cluster)
    node, channel = api.node, declared(api.node)
    assert hold(channel, b"unroutable", 1, "other")
    wait_for(lambda: find(node, "delayed_unroutable"))
    node.ctl("set_policy", "--apply-to", "exchanges", "few", "^x$", '{"max-delayed-messages": 3}')
    message = {
        "routing_key": "k",
        "payload": "a",
        "payload_encoding": "string",
        "properties": {"headers": {"x-delay": HOUR_MS}},
    }
    assert api.post("exchanges/%2F/x/publish", message).json == {"routed": True}
    assert [hold(channel, body, HOUR_MS) for body in (b"b", b"c", b"d")] == [True, True, False]
    assert (api.get("exchanges/%2F/x")["messages_delayed"], api.get("overview")["queue_totals"]["messages"]) == (3, 0)
    assert (len(api.get("queues")), node.rows("list_queues", "messages")) == (1, [{"messages": 0}])
    with urllib.request.urlopen(f"http://127.0.0.1:{node.metrics_port}/metrics") as response:
        lines = response.read().decode().splitlines()
    assert {'rabbitmq_exchange_messages_delayed{vhost="/",exchange="x"} 3', "rabbitmq_queues 1"} - set(lines) == set()
    (found,) = api.post("delayed/%2F/x/browse", {"body": "b"}).json["messages"]
    assert abs(found["due_at_ms"] - time.time() * 1000 - HOUR_MS) < 60_000, found
    subscriber = api.user("subscriber", "management", {"configure": "^$", "write": ".*", "read": ".*"})
    assert subscriber.send("POST", "delayed/%2F/x/purge", {}).status in (401, 403)
    node.ctl("purge_delayed", "x", "--body", "b", output="1 message purged")
    assert hold(channel, b"e", HOUR_MS)
    follow(node, "delayed_limit_reached", 1, loses=True)
    assert [(row["messages_delayed"], row["limit"]) for row in api.get("delayed/%2F")] == [(0, 3)]
    definitions = api.get("definitions")
    assert len(definitions["queues"]) == 1
    channel.call("exchange.delete", exchange="x")
    api.post("definitions", definitions, 204)
    assert hold(channel, b"imported", 1)
    wait_for(lambda: channel.get("x"))


def test_held_messages_outlive_their_first_node(cluster):
    """An exchange of a single node gains members as nodes join, and these deliver its messages when that node dies."""
    a, b, c = (cluster.node(name, *cluster.configured(PROMPT_REPAIR)).start() for name in "abc")
    assert hold(declared(a), b"far", HOUR_MS)
    for node in (b, c):
        node.join(a)
    wait_for(lambda: len(b.rows("list_delayed")[0]["members"]) == 3)
    channel = b.channel()
    channel.bind(channel.queue(queue="near"), "x", "near")
    channel.call("confirm.select")
    began = time.monotonic()
    assert hold(channel, b"soon", 1000, "near")
    a.kill()
    wait_for(lambda: channel.get("near"))
    assert time.monotonic() - began >= 1
    wait_for(lambda: b.rows("list_delayed")[0]["messages_delayed"] == 1)
