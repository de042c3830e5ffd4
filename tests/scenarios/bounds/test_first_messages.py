"""The first messages of all queues together cannot hold the memory alarm."""

import pytest

from tests.support.tenant.products import MB, PATIENCE_S, call, confirming, get_body, publish

QUEUES = 60
BODY = bytes(2 * MB)


@pytest.mark.parametrize("reason", ["ttl", "limit", "consumer", "requeued"])
def test_first_messages_leave_memory(cluster, reason):
    """Each reason makes a queue keep its first message in memory while there is room. Together they are twice the watermark."""
    node = cluster.node("a", "--shards", "1", *cluster.configured("vm_memory_high_watermark.absolute = 60MB")).start()
    channel, reader = confirming(node, {}), confirming(node, {})
    call(reader, "basic.qos", prefetch_count=1)
    arguments = {"ttl": {"x-message-ttl": 3_600_000}, "limit": {"x-max-length": 10}}.get(reason, {})
    names = [f"q{number}" for number in range(QUEUES)]
    for name in names:
        call(channel, "queue.declare", queue=name, arguments=arguments)
        if reason == "consumer":
            publish(channel, b"unacked", name)
            call(reader, "basic.consume", queue=name)
            reader.expect("basic.deliver")
        publish(channel, BODY, name)
        if reason == "requeued":
            reader.send("basic.get", queue=name)
            reader.send("basic.reject", delivery_tag=reader.expect("basic.get-ok", PATIENCE_S).delivery_tag, requeue=True)
    assert all(get_body(channel, name) == BODY for name in names)
