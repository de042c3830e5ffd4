"""Quorum queues: what becomes of deliveries and their counts when nodes fail."""

import time

from tests.support.mirrored import declared_quorum, fill, numbered


def test_unacked_messages_stay_with_their_consumer(cluster):
    """After a kill of the owner old tags are valid, an ack that it never read counts, and nothing is redelivered."""
    a, b, c = declared_quorum(cluster.form("disc", "disc", "disc"))
    bodies = numbered(6, "m")
    fill(b, bodies)
    consumer = c.channel()
    consumer.call("basic.qos", prefetch_count=3)
    consumer.consume("m")
    consumer.expect_bodies(*bodies[:3])
    a.freeze()
    consumer.send("basic.ack", delivery_tag=1)
    consumer.call("basic.qos", prefetch_count=3)
    a.kill()
    assert consumer.expect("basic.deliver", within=15).body == bodies[3]
    consumer.expect_silence()
    consumer.send("basic.ack", delivery_tag=3, multiple=True)
    assert [one.redelivered for one in consumer.expect_bodies(*bodies[4:])] == [False, False]


def test_counts_and_consumers_outlast_the_owner(cluster):
    """A delivery count reaches a new member and survives its crash, and a consumer waits for the only member."""
    a, b, c = cluster.form("disc", "disc", "disc")
    declared_quorum([a])
    fill(a, [b"poison"])
    consumer = c.channel()
    for _ in range(2):
        consumer.send("basic.reject", delivery_tag=consumer.get("m", no_ack=False).delivery_tag, requeue=True)
    a.ctl("add_member", "m", b.name)
    b.ctl("delete_member", "m", a.name)
    consumer.consume("m")
    assert consumer.expect("basic.deliver").properties["headers"]["x-delivery-count"] == 2
    b.kill()
    cluster.await_running(a, c)
    assert consumer.ready("m") == 0, "the count of a declaration without an owner"
    b.start()
    assert consumer.expect("basic.deliver", within=15).properties["headers"]["x-delivery-count"] == 2


def test_policy_delays_the_retries_of_an_existing_queue(cluster):
    """The delayed-retry keys of a policy apply to a quorum queue that exists already."""
    (a,) = declared_quorum(cluster.form("disc"))
    a.ctl("set_policy", "retry", "^m$", '{"delayed-retry-type": "all"}', exit_code=69, output="requires delayed-retry-min")
    a.ctl("set_policy", "retry", "^m$", '{"delayed-retry-min": 5}', exit_code=69, output="require delayed-retry-type")
    a.ctl("set_policy", "retry", "^m$", '{"delayed-retry-type": "all", "delayed-retry-min": 1000}')
    fill(a, [b"task"])
    consumer = a.channel()
    consumer.consume("m")
    delivery = consumer.expect("basic.deliver")
    began = time.monotonic()
    consumer.send("basic.reject", delivery_tag=delivery.delivery_tag, requeue=True)
    consumer.expect_bodies(b"task")
    assert time.monotonic() - began >= 0.99
