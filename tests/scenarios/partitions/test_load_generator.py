"""warren-perf reports no loss where a partitioned queue only makes it wait."""

import json
import subprocess
import time

from tests.support.paths import BUILD
from tests.support.waiting import wait_for

QUEUE = "warren-perf.0"
KEYS = [word for number in range(20) for word in ("--key", f"k{number}")]


def start_load(node, arguments):
    command = [BUILD / "warren-perf", "--quiet", "--port", str(node.port), "--exchange", "fanout", *arguments.split(), *KEYS]
    return subprocess.Popen([*command, "--queue-argument", "x-partitions=2", "--warmup", "0"], stdout=subprocess.PIPE)


def result_of(load):
    return json.loads(load.communicate(timeout=60)[0])


def test_a_pause_of_the_deliveries_is_no_loss(cluster):
    node = cluster.node("a").start()
    assert result_of(start_load(node, "--keep --count 1"))["lost"] == 0
    node.ctl("pause_queue", QUEUE)
    load = start_load(node, "--no-declare --count 100")
    channel = node.channel()
    wait_for(lambda: channel.ready(QUEUE) == 100, what="all messages are published")
    time.sleep(1.5)  # longer than the load generator waits for deliveries that it does not expect
    node.ctl("resume_queue", QUEUE)
    assert result_of(load)["lost"] == 0


def test_an_incomplete_batch_is_acknowledged_when_no_more_messages_arrive(cluster):
    node = cluster.node("a").start()
    assert result_of(start_load(node, "--keep --count 1"))["lost"] == 0
    node.channel().publish(QUEUE, b"x")
    wait_for(lambda: node.rows("list_queues", "messages") == [{"messages": 1}], what="the message is queued")
    load = start_load(node, "--no-declare --publishers 0 --duration 60 --acks 100")
    try:
        wait_for(lambda: node.rows("list_queues", "messages") == [{"messages": 0}], what="the delivery is acked")
        assert load.poll() is None
    finally:
        load.kill()
        load.communicate()
