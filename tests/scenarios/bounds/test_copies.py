"""A small command that copies something for each of many objects stays within the limits of its vhost."""

import json
import pathlib
import re

from tests.support.tenant.products import MB, PATIENCE_S, call, confirming, publish
from tests.support.waiting import wait_for


def limited(cluster, setting):
    return cluster.node("a", "--shards", "1", *cluster.configured(setting)).start()


def test_partitions_of_a_policy_stay_within_the_limit_of_definitions(cluster):
    node = limited(cluster, "vhost_definitions_max = 1MB")
    node.ctl("set_policy", "many", "^q", '{"partitions": 100}')
    node.ctl("set_policy", "shield", "^q", '{"max-length": 1}', "--priority", "9")
    channel = node.channel()
    for number in range(100):
        channel.call("queue.declare", queue=f"q{number}")
    node.ctl("clear_policy", "shield")
    assert 1 <= [count for _, count in node.queues(columns=("name", "partitions"))].count(100) <= 10


def test_federation_links_fail_before_their_copies_of_bindings_fill_the_memory(cluster):
    node = limited(cluster, "vhost_definitions_max = 4MB")
    channel = node.channel()
    channel.call("queue.declare", queue="q")
    for number in range(10):
        channel.call("queue.bind", queue="q", exchange="amq.direct", routing_key=str(number), arguments={"a": "x" * 100_000})
    for number in range(5):
        node.ctl("add_vhost", f"up{number}")
        node.ctl("set_parameter", "federation-upstream", f"u{number}", json.dumps({"uri": f"amqp:///up{number}"}))
    node.ctl("set_policy", "federated", "^amq.direct$", '{"federation-upstream-set": "all"}')
    wait_for(lambda: "bindings tracked by this vhost" in node.ctl("federation_status"), what="a link fails")
    wait_for(lambda: "running" in node.ctl("federation_status"), what="the link that fits runs")


def test_unread_direct_replies_do_not_hold_the_memory_alarm(cluster):
    node = limited(cluster, "vm_memory_high_watermark.absolute = 80MB")
    client, server = node.channel(), confirming(node, {})
    call(server, "queue.declare", queue="requests")
    call(server, "basic.consume", queue="requests", no_ack=True)
    call(client, "basic.consume", queue="amq.rabbitmq.reply-to", no_ack=True)
    client.publish("requests", b"request", reply_to="amq.rabbitmq.reply-to")
    address = server.expect("basic.deliver", PATIENCE_S).properties["reply_to"]
    for _ in range(1000):
        publish(server, bytes(MB // 10), address)
    wait_for(lambda: "unread direct replies on this connection" in node.log(), what="the client is closed")


def test_a_backlog_of_long_headers_is_read_in_parts(cluster):
    node = limited(cluster, "vm_memory_high_watermark.absolute = 100MB")
    channel = confirming(node, {})
    call(channel, "queue.declare", queue="q")
    for _ in range(2000):
        channel.publish("q", b"", headers={"long": "x" * 100_000})
        channel.expect("basic.ack", PATIENCE_S)
    call(channel, "basic.consume", queue="q", no_ack=True)
    for _ in range(2000):
        channel.expect("basic.deliver", PATIENCE_S)
    status = pathlib.Path(f"/proc/{node.process.pid}/status").read_text()
    assert int(re.search(r"VmHWM:\s*(\d+) kB", status)[1]) * 1024 < 100 * MB, "the peak of the memory"
