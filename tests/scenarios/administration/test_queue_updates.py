"""update_queue changes the arguments of queues that are in use."""

import json

import pytest

from tests.support.api import Api, single
from tests.support.backlogs import depth
from tests.support.backups import restore
from tests.support.mirrored import drained, fill, numbered
from tests.support.waiting import wait_for

REFUSED = 65
WOULD_LOSE = 69


def update(node, *words, exit_code=0, output=""):
    *others, changes = words
    return node.ctl("update_queue", *others, json.dumps(changes), exit_code=exit_code, output=output)


def arguments_of(node, queue="q"):
    return Api(node).get(f"queues/%2F/{queue}")["arguments"]


@pytest.mark.parametrize("kind", ["classic", "quorum"])
def test_an_update_keeps_messages_and_consumers_and_both_declarations(cluster, kind):
    a, b = cluster.form("disc", "ram")
    old = {"x-queue-type": kind, "x-max-length": 2, "x-overflow": "reject-publish", "x-message-ttl": 600_000}
    new = {"x-queue-type": kind, "x-max-length": 50, "x-overflow": "reject-publish"}
    b.declare(queue="q", durable=True, arguments=old)
    consumer = a.channel()
    consumer.call("basic.qos", prefetch_count=1)
    consumer.consume("q")
    fill(a, numbered(2), "q")
    update(a, "q", {"x-max-length": 50, "x-message-ttl": None}, output="keep their deadlines")
    fill(a, numbered(20, "more"), "q")
    for body in numbered(2) + numbered(20, "more"):
        consumer.send("basic.ack", delivery_tag=consumer.expect_bodies(body)[0].delivery_tag)
    b.restart()
    for arguments in (old, new):
        b.declare(queue="q", durable=True, arguments=arguments)
    assert a.queues(columns=("arguments",)) == b.queues(columns=("arguments",))
    fill(b, numbered(20), "q")
    a.channel().expect_refusal("queue.declare", 406, queue="q", durable=True, arguments=new | {"x-max-length": 3})


def test_a_loss_must_be_accepted(cluster):
    a = single(cluster).node
    a.declare(queue="q", durable=True)
    fill(a, numbered(10), "q")
    update(a, "q", "--dry-run", {"x-max-length": 3}, output="loses 7 of its 10 messages")
    update(a, "q", {"x-max-length": 3}, exit_code=WOULD_LOSE, output="loses 7 of its 10 messages")
    update(a, "q", {"x-max-length-bytes": 10}, exit_code=WOULD_LOSE, output="loses about 5 of its 10 messages")
    update(a, "q", {"x-expires": 1}, exit_code=WOULD_LOSE, output="is deleted with its 10 messages")
    Api(a).fails("POST", "queues/%2F/q/update", {"changes": {"x-max-length": 3}}, 400, "loses 7 of its 10 messages")
    channel = a.channel()
    for _ in range(3):
        channel.send("basic.reject", delivery_tag=channel.get("q", no_ack=False).delivery_tag, requeue=True)
        update(a, "q", {"x-delivery-limit": 10})
    update(a, "q", {"x-delivery-limit": 1}, exit_code=WOULD_LOSE, output="loses 1 message that exceeded")
    assert (arguments_of(a), depth(a, "q")) == ({"x-delivery-limit": 10}, 10)
    update(a, "q", "--accept-loss", {"x-max-length": 3}, output="loses 7")
    assert drained(a, "q") == numbered(10)[7:]
    audit_line = """admin: update_queue: queue 'q', changes '{"x-max-length": 3}', accept_loss true"""
    wait_for(lambda: audit_line in a.log(), what="the log has the change")


def test_messages_that_are_not_ready_count_as_lost_too(cluster):
    api = single(cluster)
    a, channel = api.node, api.node.channel()
    keeps = {"x-dead-letter-exchange": "missing", "x-dead-letter-strategy": "at-least-once", "x-overflow": "reject-publish"}
    channel.queue(queue="q", durable=True, arguments=keeps)
    channel.queue(queue="log", durable=True, arguments={"x-queue-type": "stream"})
    for queue in ("q", "log"):
        fill(a, numbered(5), queue)
    tags = [channel.get("q", no_ack=False).delivery_tag for _ in range(5)]
    channel.send("basic.nack", delivery_tag=tags[1], multiple=True, requeue=False)
    wait_for(lambda: api.get("queues/%2F/q")["messages_dlx"] == 2, what="the dead letters wait")
    update(a, "q", {"x-dead-letter-strategy": "at-most-once"}, exit_code=WOULD_LOSE, output="2 waiting dead letters")
    update(a, "q", {"x-expires": 1000}, exit_code=WOULD_LOSE, output="is deleted with its 3 messages")
    update(a, "q", {"x-max-length": 1, "x-overflow": None}, exit_code=WOULD_LOSE, output="up to 2 of its 3 messages")
    update(a, "q", {"x-dead-letter-exchange": None}, exit_code=WOULD_LOSE, output="3 messages if they expire")
    update(a, "log", {"x-max-length-bytes": 100}, exit_code=WOULD_LOSE, output="of its 5 messages")


def test_a_pattern_updates_all_matching_queues_or_none(cluster):
    api = single(cluster)
    a, channel = api.node, api.node.channel()
    names = [f"job{number}" for number in range(150)]
    for name in [*names, "other"]:
        channel.queue(queue=name)
    channel.queue(queue="job.log", durable=True, arguments={"x-queue-type": "stream"})
    update(a, "--pattern", "^job", {"x-message-ttl": 5000}, exit_code=REFUSED, output="queue 'job.log'")
    assert all("x-message-ttl" not in queue["arguments"] for queue in api.get("queues"))
    update(a, "--pattern", r"^job\d", {"x-message-ttl": 5000}, output="and 130 more queues")
    assert {queue["name"] for queue in api.get("queues") if "x-message-ttl" in queue["arguments"]} == set(names)
    update(a, "--pattern", "^none", {"x-message-ttl": 1}, exit_code=69, output="no queue")
    report = api.post("queues/%2F", {"pattern": "^other$", "changes": {"x-max-length": 5}}).json
    assert report["queues"] == [{"name": "other", "changes": {"x-max-length": {"from": None, "to": 5}}, "loss": ""}]


def test_an_update_warns_of_a_policy_that_overrides_it(cluster):
    api = single(cluster)
    api.node.declare(queue="q", arguments={"x-max-length": 5})
    api.node.ctl("set_policy", "short", "^q$", '{"max-length": 10}')
    assert api.post("queues/%2F/q/update", {"changes": {"x-max-length": 8}}).json["warnings"] == []
    report = api.post("queues/%2F/q/update", {"changes": {"x-max-length": 20}}).json
    assert report["warnings"] == ["queue 'q' uses max-length 10 from its policy"]


@pytest.mark.parametrize(
    ("changes", "warning"),
    [
        ({"x-delivery-limit": 1}, "drops its dead letters after 2 attempts"),
        ({"x-delivery-limit": 1, "x-dead-letter-exchange": ""}, "no x-dead-letter-routing-key"),
        ({"x-dead-letter-exchange": "missing"}, "no other queue receives them"),
        ({"x-delayed-retry-min": 1000}, "until you also set x-delayed-retry-type"),
    ],
)
def test_an_update_warns_of_incomplete_settings(cluster, changes, warning):
    api = single(cluster)
    api.node.declare(queue="q")
    (found,) = api.post("queues/%2F/q/update", {"changes": changes}).json["warnings"]
    assert warning in found


def test_the_controls_need_the_permissions_of_a_declaration(cluster):
    api = single(cluster)
    for name in ("mine", "theirs"):
        api.node.declare(queue=name)
    user = api.user("user", "management", {"configure": "^mine$", "write": "^allowed$", "read": ".*"})
    for action in ("pause", "resume"):
        user.put(f"queues/%2F/mine/{action}", status=204)
        user.put(f"queues/%2F/theirs/{action}", status=401)
        api.put(f"queues/%2F/missing/{action}", status=404)
    user.post("queues/%2F/theirs/update", {"changes": {"x-max-length": 1}}, status=401)
    user.post("queues/%2F", {"pattern": ".", "changes": {"x-max-length": 1}}, status=401)
    user.post("queues/%2F/mine/update", {"changes": {"x-dead-letter-exchange": "amq.fanout"}}, status=401)
    user.post("queues/%2F/mine/update", {"changes": {"x-dead-letter-exchange": "allowed"}})
    api.put("topic-permissions/%2F/user", {"exchange": "allowed", "write": "^ok$", "read": ".*"})
    user.post("queues/%2F/mine/update", {"changes": {"x-dead-letter-routing-key": "other"}}, status=401)
    user.post("queues/%2F/mine/update", {"changes": {"x-dead-letter-routing-key": "ok"}})
    user.post("queues/%2F/mine/update", {"changes": {"x-dead-letter-routing-key": None}}, status=401)
    api.fails("POST", "queues/%2F/mine/update", {"changes": {"x-max-length": 1}, "dryrun": True}, 400, "dryrun")


def test_exports_and_backups_keep_the_controls(cluster):
    a = single(cluster).node
    a.declare(queue="q", durable=True, arguments={"x-max-length": 5})
    update(a, "q", {"x-max-length": None, "x-delivery-rate": 0.5, "x-delivery-limit": 3})
    a.ctl("pause_queue", "q")
    columns = ("state", "paused_since", "delivery_rate", "delivery_limit")
    (before,) = a.queues(columns=columns)
    assert (before[0], *before[2:]) == ("paused", 0.5, 3)

    def check():
        assert a.queues(columns=columns) == [before]
        a.declare(queue="q", durable=True, arguments={"x-max-length": 5})

    a.ctl("export_definitions", cluster.directory / "definitions.json")
    a.ctl("backup", cluster.directory / "backup")
    a.ctl("delete_queue", "q")
    a.ctl("import_definitions", cluster.directory / "definitions.json")
    check()
    restore(a, cluster.directory / "backup").start()
    check()


def test_an_update_warns_if_the_owner_is_unreachable(cluster):
    a, _, c = cluster.form("disc", "disc", "disc")
    c.declare(queue="q", durable=True)
    c.kill()
    wait_for(lambda: a.running() == "ab", what="the owner is marked down")
    (warning,) = json.loads(update(a, "--formatter", "json", "q", {"x-delivery-rate": 5}))["warnings"]
    assert "keeps its former arguments on an unreachable node" in warning
