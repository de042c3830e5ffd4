"""Headers count towards the limits in bytes, like bodies."""

import pytest

from tests.support.amqp.expectations import Failure
from tests.support.tenant.bystander import heap_bytes
from tests.support.tenant.products import MB, PATIENCE_S, QUORUM, call, confirming, count_of

COUNT, HEADERS = 1000, {"long": "x" * 120_000}


def test_a_consumer_that_does_not_read_gets_few_messages(cluster):
    a, b = cluster.form("disc", "disc")
    channel = confirming(a, {})
    call(channel, "queue.declare", queue="q")
    consumer = b.channel()
    consumer.consume("q", no_ack=True)
    for _ in range(COUNT):
        channel.publish("q", b"", headers=HEADERS)
        channel.expect("basic.ack", PATIENCE_S)
    assert count_of(channel, "q") > COUNT / 2
    for _ in range(COUNT):
        consumer.expect("basic.deliver", PATIENCE_S)


def test_a_publisher_waits_for_a_queue_without_a_majority(cluster):
    a, b, c = cluster.form("disc", "disc", "disc")
    channel = confirming(a, {})
    call(channel, "queue.declare", queue="q", durable=True, arguments=QUORUM)
    for node in b, c:
        node.kill()
    channel.connection.send_within = 3
    with pytest.raises((Failure, TimeoutError)):
        for _ in range(3 * COUNT):
            channel.publish("q", b"", headers=HEADERS)
    assert heap_bytes(a) < 200 * MB
