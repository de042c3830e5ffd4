"""Dead messages that have left their queue and wait for their turn still become dead letters."""

import pathlib
import re

from tests.support.tenant.products import MB, PATIENCE_S, call, confirming, count_of
from tests.support.waiting import wait_for

COUNT, BODY = 500, bytes(100_000)  # many times what one step publishes


def test_letters_outlive_their_exclusive_queue(cluster):
    node = cluster.node("a").start()
    node.declare(queue="dead", durable=True)
    channel = node.channel()
    to_dead = {"x-dead-letter-exchange": "", "x-dead-letter-routing-key": "dead"}
    call(channel, "queue.declare", queue="source", exclusive=True, arguments=to_dead)
    for _ in range(COUNT):
        channel.publish("source", BODY)
    call(channel, "basic.consume", queue="source")
    for _ in range(COUNT):
        channel.expect("basic.deliver")
    # The node reads both methods at once.
    node.freeze()
    channel.send("basic.nack", delivery_tag=COUNT, multiple=True, requeue=False)
    channel.connection.send_method(0, "connection.close", reply_code=200, reply_text="bye")
    node.thaw()
    observer = confirming(node, {})
    wait_for(lambda: count_of(observer, "dead") == COUNT, what="all dead letters have arrived")


def test_letters_with_large_headers_wait_for_their_target(cluster):
    """Each letter has its own headers, so these take 480 MB if they are made faster than their target takes them."""
    node = cluster.node("a", "--shards", "1", *cluster.configured("vm_memory_high_watermark.absolute = 100MB")).start()
    channel = confirming(node, {})
    call(channel, "queue.declare", queue="dead", arguments={"x-max-length": 1})
    to_dead = {"x-max-length": 0, "x-dead-letter-exchange": "", "x-dead-letter-routing-key": "dead"}
    for number in range(200):
        call(channel, "queue.declare", queue=f"q{number}", arguments=to_dead)
        call(channel, "queue.bind", queue=f"q{number}", exchange="amq.fanout")
    for number in range(20):
        channel.publish("", b"%d" % number, exchange="amq.fanout", headers={"large": "x" * 120_000})
    observer = node.channel()
    wait_for(lambda: b"19" in observer.drain("dead"), PATIENCE_S, "the letters of the last message arrive")
    status = pathlib.Path(f"/proc/{node.process.pid}/status").read_text()
    assert int(re.search(r"VmHWM:\s*(\d+) kB", status)[1]) * 1024 < 125 * MB, "the peak of the memory"
