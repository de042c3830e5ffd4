"""Policies, operator policies and queue arguments."""

import contextlib
import json

import pytest

from tests.support.waiting import wait_for


@contextlib.contextmanager
def policy(broker, queue, kind="policy", **definition):
    """Applies a policy to the queue inside the `with` block. Its keys are written with '_' for '-'."""
    keys = {key.replace("_", "-"): value for key, value in definition.items()}

    def is_applied():
        rows = json.loads(broker.ctl("list_queues", "--formatter", "json", "name", kind))
        return next(row[kind] for row in rows if row["name"] == queue) == queue

    broker.ctl(f"set_{kind}", "--apply-to", "queues", queue, f"^{queue}$", json.dumps(keys))
    try:
        wait_for(is_applied)
        yield
    finally:
        broker.ctl(f"clear_{kind}", queue)
        wait_for(lambda: not is_applied())


def publish(channel, queue, count):
    for number in range(count):
        channel.publish_confirmed(queue, str(number).encode())


@pytest.mark.checklist("amqp", 245)
@pytest.mark.target_only
def test_lower_limit_of_policy_and_argument_applies(broker):
    """The lower length limit of policy and queue argument applies, also to existing queues."""
    channel = broker.channel()
    channel.call("confirm.select")
    for argument, in_policy, kept in ((2, 4, 2), (4, 2, 2)):
        queue = channel.queue(arguments={"x-max-length": argument})
        publish(channel, queue, 4)
        with policy(broker, queue, max_length=in_policy):
            assert channel.ready(queue) == kept
            publish(channel, queue, 3)
            assert channel.ready(queue) == kept
        publish(channel, queue, 6)
        assert channel.ready(queue) == argument


@pytest.mark.checklist("amqp", 245)
@pytest.mark.target_only
def test_overflow_argument_overrides_the_policy(broker):
    """The x-overflow argument of a queue overrides the overflow setting of a policy."""
    for arguments, bodies in (({"x-overflow": "drop-head"}, [b"1"]), ({}, [b"0"])):
        channel = broker.channel()
        channel.call("confirm.select")
        queue = channel.queue(arguments={"x-max-length": 1, **arguments})
        with policy(broker, queue, overflow="reject-publish"):
            for number in range(2):
                channel.publish(queue, str(number).encode())
            channel.outcomes(2)
            assert channel.drain(queue) == bodies


@pytest.mark.checklist("amqp", 246)
@pytest.mark.target_only
def test_lower_limit_of_policy_and_operator_policy_applies(broker):
    """The lower length limit of policy and operator policy applies."""
    channel = broker.channel()
    channel.call("confirm.select")
    for in_policy, in_operator_policy in ((3, 2), (2, 3)):
        queue = channel.queue()
        publish(channel, queue, 5)
        with (
            policy(broker, queue, max_length=in_policy),
            policy(broker, queue, "operator_policy", max_length=in_operator_policy),
        ):
            assert channel.ready(queue) == 2
            publish(channel, queue, 3)
            assert channel.ready(queue) == 2
