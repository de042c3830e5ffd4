"""The disk traffic of an operation grows no faster than the operation."""

import pathlib
import random

from pika import frame, spec

from tests.support.api import Api
from tests.support.backlogs import backlog, depth
from tests.support.clients import confirming
from tests.support.operated import operated
from tests.support.waiting import wait_for


def one_shard(cluster):
    return operated(cluster, ("a",), options=("--shards", "1"))[0]


def transferred_bytes(node, counter):
    """`counter`: rchar or wchar."""
    lines = pathlib.Path(f"/proc/{node.process.pid}/io").read_text().splitlines()
    return int(dict(line.split(": ") for line in lines)[counter])


def test_rejects_out_of_order_read_a_backlog_about_once(cluster):
    count, node = 30_000, one_shard(cluster)
    node.declare(queue="dead", durable=True)
    node.declare(queue="work", durable=True, arguments={"x-dead-letter-exchange": "", "x-dead-letter-routing-key": "dead"})
    backlog(node, "work", count, 3000)
    channel = node.channel()
    channel.consume("work")
    tags = [channel.expect("basic.deliver").delivery_tag for _ in range(count)]
    random.Random(1).shuffle(tags)
    before = transferred_bytes(node, "rchar")
    # All at once, so that the rejects overtake the dead letters.
    channel.connection.send(b"".join(frame.Method(1, spec.Basic.Reject(tag, requeue=False)).marshal() for tag in tags))
    wait_for(lambda: depth(node, "dead") == count, 60, "the dead letters")
    assert transferred_bytes(node, "rchar") - before < 2 * count * 3000


def test_a_backlog_with_many_priorities_is_written_in_whole_chunks(cluster):
    rounds, batch, node = 100, 1000, one_shard(cluster)
    node.declare(queue="q", durable=True, arguments={"x-max-priority": 255})
    body = bytes(2000)
    for _ in range(rounds):
        channel = confirming(node.channel())
        for number in range(batch):
            channel.publish("q", body, delivery_mode=2, priority=number % 256)
        assert all(channel.outcomes(batch))
    # Each message is written to the WAL and to the store. A new WAL file is also filled with zeros if syncs are short.
    files = list((node.directory / "data" / "journal").iterdir())
    zeros_max = max(int(file.suffix[1:]) for file in files) * min(file.stat().st_size for file in files)
    assert transferred_bytes(node, "wchar") - zeros_max < 2.5 * rounds * batch * len(body)


def test_a_policy_reaches_a_small_vhost_among_many_queues(cluster):
    api = Api(one_shard(cluster))
    queues = [{"vhost": "/", "name": f"q{number}", "durable": True, "auto_delete": False} for number in range(100)]
    api.post("definitions", {"queues": queues}, 204)
    api.put("vhosts/small")
    api.put("queues/small/q", {})
    for _ in range(3):
        api.post("exchanges/small/amq.default/publish", {"properties": {}, "routing_key": "q", "payload": "", "payload_encoding": "string"})
    api.put("policies/small/p", {"pattern": "", "definition": {"max-length": 1}})
    wait_for(lambda: api.get("queues/small/q")["messages"] == 1, what="the limit")
