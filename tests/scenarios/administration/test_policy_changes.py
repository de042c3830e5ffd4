"""Every accepted policy applies, and a change says what it destroys."""

import json

import pytest

from tests.support.api import Api
from tests.support.clients import confirming
from tests.support.mirrored import await_mirrors, drained, fill, mirrored, numbered
from tests.support.operated import operated
from tests.support.paths import BUILD
from tests.support.waiting import wait_for


def warnings_of(node, *words):
    done = node.run_ctl(BUILD, words, 30)
    assert done.returncode == 0, done.stderr
    return done.stderr


def test_the_last_of_a_thousand_policies_applies(cluster):
    """A queue gets its policy although 999 unanchored patterns come first."""
    (node,) = operated(cluster, "a")
    policies = [
        {"vhost": "/", "name": f"p{n:03}", "pattern": rf".*\.team-{n}\..*", "definition": {"max-length": n}}
        for n in range(1000)
    ]
    Api(node).post("definitions", {"policies": policies}, 204)
    node.declare(queue="production.invoices.team-999.monthly-statements.waiting-for-approval", durable=True)
    assert node.queues(columns=("policy",)) == ["p999"], "the policy"


def test_a_costly_pattern_is_refused(cluster):
    """A pattern is refused if its search cannot finish in an ordinary or existing name, and so is such a new name."""
    (node,) = cluster.standalone("a")
    limit, pattern, name = '{"max-length": 1}', "^.*-.*-.*-[xy]", "-" * 250
    node.ctl("set_policy", "p", "^.*.*.*[!?]{3}", limit, exit_code=69, output="too costly")
    node.declare(queue=name, durable=True)
    node.ctl("set_policy", "p", pattern, limit, exit_code=69, output="too costly to match against the name")
    node.ctl("delete_queue", "--", name)
    node.ctl("set_policy", "p", pattern, limit)
    node.ctl("declare_queue", "--", name, exit_code=69, output="are too costly")


def test_policy_commands_name_the_mirrors_and_messages_that_they_remove(cluster):
    """--dry-run changes nothing and shows the whole effect. The commands succeed, and warn of the harm."""
    a, b = mirrored(cluster, "disc", "disc")
    fill(a, numbered(10))
    (present,) = [row["name"] for row in a.rows("list_policies")]
    ignored = ("set_policy", present, "^m", '{"ha-mode": "all", "delivery-limit": 3}')
    (row,) = [row for row in b.rows(*ignored, "--dry-run") if row["kind"] == "queue"]
    assert (row["change"], row["ignored_key"], row["replicas_lost"]) == ("loses", "delivery-limit", 1), "the preview"
    assert "loses 1 mirror" in b.ctl("clear_policy", present, "--dry-run")
    await_mirrors(a, "a", "b")
    assert "loses 6 of its 10 messages" in warnings_of(b, "set_operator_policy", "short", "^m", '{"max-length": 4}')
    nowhere = '{"ha-mode": "all", "max-length": 1, "dead-letter-exchange": "missing"}'
    assert "because of max-length" in b.ctl("set_policy", present, "^m", nowhere, "--dry-run")
    assert warnings_of(b, "set_policy", "unrelated", "^x", '{"max-length": 1}') == ""
    rival = warnings_of(b, "set_policy", "--priority", "9", "rival", "^m", '{"message-ttl": 600000}')
    assert f"queue 'm' loses 1 mirror: policy 'rival' replaces '{present}'" in rival


def test_a_change_that_ends_the_federation_of_an_exchange_warns(cluster):
    """The queue of a link is deleted with the link, also if another policy only replaces the one that federates."""
    (node,) = cluster.standalone("a")
    node.channel().exchange("fanout", exchange="events", durable=True)
    node.ctl("set_policy", "federated", "^events$", '{"federation-upstream-set": "all"}')
    rival = ("set_policy", "--priority", "9", "rival", "^events$", '{"alternate-exchange": "rest"}')
    assert "exchange 'events' loses its federation links" in warnings_of(node, *rival)


def test_conversion_and_http_api_have_the_same_preview(cluster):
    """convert_queue warns of the replicas that it erases, and the HTTP API predicts that and a policy's effect."""
    a, b = operated(cluster, "ab")
    a.declare(queue="m", durable=True, arguments={"x-queue-type": "quorum"})
    api = Api(a)
    (row,) = api.post("policies/%2F/p/preview", {"pattern": "^m$", "definition": {"ha-mode": "all"}}).json
    assert (row["change"], row["ignored_key"]) == ("ignores", "ha-mode"), "the preview"
    (row,) = api.post("operator-policies/%2F/p/preview", {"pattern": "^m$", "definition": {"max-length": 5}}).json
    assert (row["change"], row["policy_after"], row["harm"]) == ("gains", "p", ""), "the preview"
    assert api.post("queues/%2F/m/convert/preview", {"type": "classic"}).json[0]["replicas_lost"] == 1, "the replicas"
    assert a.rows("list_policies") == a.rows("list_operator_policies") == [], "the policies"
    assert "queue 'm' loses 1 mirror" in warnings_of(b, "convert_queue", "m", "classic")


@pytest.mark.parametrize("is_policy_first", [True, False])
def test_default_quorum_queue_keeps_what_a_classic_queue_would(cluster, is_policy_first):
    """A queue that is a quorum queue by default takes the dead letter exchange of a policy with ha-mode, but not its
    TTL, and keeps the overflow reject-publish-dlx. Both survive a restart."""
    node = cluster.node("a", *cluster.configured("default_queue_type = quorum")).start()
    definition = {"ha-mode": "all", "dead-letter-exchange": "", "dead-letter-routing-key": "dead", "message-ttl": 1}
    steps = [
        lambda: node.ctl("set_policy", "ha", "^m$", json.dumps(definition)),
        lambda: node.declare(queue="m", durable=True, arguments={"x-max-length": 1, "x-overflow": "reject-publish-dlx"}),
    ]
    for step in steps if is_policy_first else reversed(steps):
        step()
    node.declare(queue="dead", durable=True)
    node.restart()
    fill(node, [b"first"])
    channel = confirming(node.channel())
    channel.publish("m", b"second")
    channel.expect("basic.nack")
    channel.send("basic.reject", delivery_tag=channel.get("m", no_ack=False).delivery_tag, requeue=False)
    wait_for(lambda: channel.ready("dead") == 2, what="both messages are dead-lettered")
    assert drained(node, "dead") == [b"second", b"first"], "the dead letters"
