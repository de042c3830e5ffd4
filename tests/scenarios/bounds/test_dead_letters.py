"""Dead messages that have left their queue and wait for their turn still become dead letters."""

from tests.support.tenant.products import call, confirming, count_of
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
