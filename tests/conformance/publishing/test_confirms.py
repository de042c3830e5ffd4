"""Publisher confirms."""

import pytest

from tests.support.amqp.expectations import unique
from tests.support.speed import measured


def confirming(broker):
    channel = broker.channel()
    channel.call("confirm.select")
    return channel


@pytest.mark.checklist("amqp", 189)
def test_confirms_and_transactions_exclude_each_other(broker):
    """A channel in confirm mode cannot start transactions, nor the reverse, but both modes may be selected
    repeatedly."""
    channel = confirming(broker)
    channel.call("confirm.select")
    channel.expect_refusal("tx.select", 406, "cannot switch from confirm to tx mode")
    channel.call("tx.select")
    channel.call("tx.select")
    channel.expect_refusal("confirm.select", 406, "cannot switch from tx to confirm mode")


def test_numbers_begin_at_confirm_select(broker):
    """The first publish after confirm.select has confirm number 1."""
    channel = broker.channel()
    queue = channel.queue()
    channel.publish(queue)
    channel.call("confirm.select")
    channel.publish(queue)
    assert channel.expect("basic.ack").delivery_tag == 1
    assert channel.ready(queue) == 2


@pytest.mark.checklist("amqp", 190)
def test_each_message_is_confirmed_once(broker):
    """Durable and transient queues confirm each persistent and transient message once."""
    for durable in (False, True):
        channel = confirming(broker)
        queue = channel.queue(durable=durable)
        for number in range(500):
            channel.publish(queue, b"m", delivery_mode=1 + number % 2)
        assert channel.outcomes(500) == [True] * 500
        channel.expect_silence()
        assert channel.call("queue.delete", queue=queue).message_count == 500


def test_last_message_is_confirmed(broker):
    """A persistent message is confirmed without a long delay even if no other message follows."""
    channel = confirming(broker)
    queue = channel.queue(durable=True)
    for number in range(1, 11):
        channel.publish(queue, b"m", delivery_mode=2)
        with measured("the confirm", 2):
            assert channel.expect("basic.ack").delivery_tag == number
    channel.call("queue.delete", queue=queue)


def test_message_for_several_queues_is_confirmed_once(broker):
    """A message for several queues is confirmed once, after all queues have it."""
    channel = confirming(broker)
    exchange, queues = channel.exchange("fanout"), [channel.queue(durable=n % 2 == 0) for n in range(4)]
    for queue in queues:
        channel.bind(queue, exchange)
    for _ in range(50):
        channel.publish(exchange=exchange, delivery_mode=2)
    assert channel.outcomes(50) == [True] * 50
    assert [channel.call("queue.delete", queue=queue).message_count for queue in queues] == [50] * 4


REJECT = {"x-max-length": 3, "x-overflow": "reject-publish"}


@pytest.mark.checklist("amqp", 191)
def test_reject_publish_nacks_above_the_limit(broker):
    """A queue with overflow reject-publish acks messages up to its limit and nacks the rest."""
    channel = confirming(broker)
    queue = channel.queue(arguments=REJECT)
    for number in range(6):
        channel.publish(queue, b"%d" % number)
    assert channel.outcomes(6) == [True] * 3 + [False] * 3
    assert channel.drain(queue) == [b"0", b"1", b"2"]


def test_nack_has_the_requeue_flag(broker):
    """A nack to a publisher has the requeue flag set."""
    channel = confirming(broker)
    channel.publish(channel.queue(arguments={"x-max-length": 0, "x-overflow": "reject-publish"}))
    assert channel.expect("basic.nack").requeue is True


@pytest.mark.checklist("amqp", 192)
def test_one_rejecting_queue_causes_a_nack(broker):
    """If one of two queues rejects a message, the broker nacks it and the other queue keeps it."""
    channel = confirming(broker)
    exchange, full, other = channel.exchange("fanout"), channel.queue(arguments=REJECT), channel.queue()
    for queue in (full, other):
        channel.bind(queue, exchange)
    for _ in range(5):
        channel.publish(exchange=exchange)
    assert channel.outcomes(5) == [True] * 3 + [False] * 2
    channel.expect_silence()
    assert (channel.ready(full), channel.ready(other)) == (3, 5)


@pytest.mark.checklist("amqp", 193)
def test_drop_head_acks_dropped_messages(broker):
    """Messages that overflow drop-head drops are confirmed with an ack, also with x-max-length 0."""
    for limit in (0, 2):
        channel = confirming(broker)
        queue = channel.queue(arguments={"x-max-length": limit})
        for _ in range(5):
            channel.publish(queue)
        assert channel.outcomes(5) == [True] * 5
        assert channel.ready(queue) == limit


@pytest.mark.checklist("amqp", 194)
def test_rejected_mandatory_message_is_not_returned(broker):
    """A mandatory message that a full queue rejects is nacked, not returned."""
    channel = confirming(broker)
    queue = channel.queue(arguments={"x-max-length": 0, "x-overflow": "reject-publish"})
    channel.publish(queue, mandatory=True)
    assert channel.outcomes(1) == [False]


def test_rejection_without_confirms_is_silent(broker):
    """Without confirm mode, a message that a full queue rejects is dropped without notice."""
    channel = broker.channel()
    queue = channel.queue(arguments=REJECT)
    for _ in range(5):
        channel.publish(queue, mandatory=True)
    channel.expect_silence()
    assert len(channel.drain(queue)) == 3


def test_direct_deliveries_are_confirmed(broker):
    """Messages that go directly to a consumer are confirmed."""
    channel = confirming(broker)
    queue = channel.queue(durable=True)
    channel.connection.channel(2).consume(queue, no_ack=True)
    for _ in range(100):
        channel.publish(queue, delivery_mode=2)
    assert channel.outcomes(100) == [True] * 100
    channel.call("queue.delete", queue=queue)


def test_messages_for_a_deleted_queue_are_confirmed(broker):
    """Messages for a queue that is deleted at the same time are all confirmed."""
    channel = confirming(broker)
    queue = channel.queue(durable=True)
    for number in range(300):
        channel.publish(queue, b"x" * 1000, delivery_mode=2)
        if number == 150:
            channel.connection.channel(2).send("queue.delete", queue=queue)
    assert channel.outcomes(300) == [True] * 300


def test_numbers_restart_on_a_reopened_channel(broker):
    """After a channel error, confirms on the reopened channel start at 1."""
    channel = confirming(broker)
    channel.publish(exchange=unique("x"))
    channel.expect_channel_error(404)
    channel.call("confirm.select")
    channel.publish(unique("q"))
    assert channel.expect("basic.ack").delivery_tag == 1


def test_mixed_outcomes_are_confirmed_once(broker):
    """Every publish is confirmed exactly once, also if some publishes are nacked or unroutable."""
    channel = confirming(broker)
    accepting, rejecting = channel.queue(), channel.queue(arguments={"x-max-length": 0, "x-overflow": "reject-publish"})
    targets = [accepting, rejecting, unique("none")]
    for number in range(300):
        channel.publish(targets[number % 3])
    outcomes = channel.outcomes(300)
    assert outcomes == [True, False, True] * 100, f"acks at {[number for number, ack in enumerate(outcomes) if ack]}"
    channel.expect_silence()
