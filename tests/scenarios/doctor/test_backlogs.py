"""The age of the oldest message, and what doctor says about consumers that fall behind."""

import contextlib
import time

import pytest

from tests.support.doctor import find, problems
from tests.support.mirrored import fill, numbered, policy
from tests.support.waiting import wait_for

TYPES = {"classic": {}, "quorum": {"x-queue-type": "quorum"}}


def age(node, queue):
    with contextlib.suppress(AssertionError, KeyError):
        return dict(node.queues("--online", columns=("name", "oldest_message_age_s")))[queue] or 0
    return 0


@pytest.mark.parametrize("kind", TYPES)
def test_age_survives_a_move_a_failover_and_a_restart(cluster, kind):
    a, b, c = cluster.form("disc", "disc", "disc")
    a.declare(queue="q", durable=True, arguments=TYPES[kind])
    before = time.time()
    fill(a, numbered(3), "q")
    after = time.time()

    def check_age(node):
        wait_for(lambda: age(node, "q"), what="the queue is online")
        earliest = time.time() - after
        assert earliest - 2 <= age(node, "q") <= time.time() - before + 2

    wait_for(lambda: age(a, "q") >= 4, what="the messages are four seconds old")
    a.ctl("transfer_queue", "q", b.name)
    check_age(c)
    if kind == "classic":
        policy(a, pattern="^q$", ha_sync_mode="automatic")
        wait_for(lambda: len(c.rows("list_queues", "synchronised_slave_pids")[0]["synchronised_slave_pids"]) == 2)
    b.kill()
    wait_for(lambda: c.queues("--online", columns=("node",)) in ([a.name], [c.name]), what="another node owns the queue")
    check_age(c)
    a.kill(), c.kill()
    for node in (a, b, c):
        node.launch()
    check_age(a.await_serving(60))


def test_doctor_reports_backlogs_but_no_retry_queue_or_stream(cluster):
    a, b = cluster.form("disc", "disc")
    retry = {"x-message-ttl": 600_000, "x-dead-letter-exchange": "amq.fanout"}
    queues = {"growing": {}, "unread": {}, "hung": TYPES["quorum"], "retry": retry, "log": {"x-queue-type": "stream"}}
    publisher = a.channel()
    for name, arguments in queues.items():
        publisher.queue(queue=name, durable=True, arguments=arguments)
        fill(a, numbered(3), name)
    hung = b.connect(properties={"connection_name": "billing"}).channel()
    hung.call("basic.qos", prefetch_count=1)
    hung.consume("hung")

    def findings():
        for name in ("growing", "retry", "log"):
            for _ in range(3):
                publisher.publish(name, b"more")
        publisher.get("growing")
        rules = ("queue_growing", "no_consumers", "consumers_stalled", "consumer_not_acking")
        found = sorted((one["rule"], one["text"].split("'")[1]) for one in problems(a) if one["rule"] in rules)
        return found if len(found) >= 3 else None

    expected = [("consumers_stalled", "hung"), ("no_consumers", "unread"), ("queue_growing", "growing")]
    assert wait_for(findings, within=60, what="doctor has three findings") == expected
    wait_for(lambda: "Connection 'billing'" in find(a, "consumers_stalled")[0]["text"], what="the connection is named")
    assert [one["type"] for one in find(a, "consumers_stalled")[0]["objects"]] == ["queue", "connection"]
    assert len(b.rows("browse_queue", "unread", "--older-than", "5s")["messages"]) == 3, "the filter uses the times of arrival"
    assert b.rows("browse_queue", "unread", "--newer-than", "5s")["messages"] == []
