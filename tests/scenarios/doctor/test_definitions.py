"""Broken queues and definitions, and their repair by the advice of doctor."""

import json
import urllib.request

from tests.support.api import metric
from tests.support.backlogs import dead_letters, depth
from tests.support.clients import confirming
from tests.support.doctor import find, follow, healthy, repair
from tests.support.mirrored import await_mirrors, drained, fill, numbered
from tests.support.operated import operated
from tests.support.waiting import wait_for

AWKWARD = "-it's $(reboot) \\ \u202e.*"
AUTOMATIC = {"ha-sync-mode": "automatic"}


def set_policy(node, definition, pattern="^q"):
    node.ctl("set_policy", "p", pattern, json.dumps(definition))


def expect_dead_letter(node, queue):
    confirming(node.channel()).publish_confirmed("q", b"x", expiration="0")
    wait_for(lambda: depth(node, queue) == 1, what="the dead letter")


def await_removed(node, reason, count):
    def metrics():
        with urllib.request.urlopen(f"http://127.0.0.1:{node.metrics_port}/metrics") as response:
            return response.read().decode()

    wait_for(
        lambda: f'rabbitmq_messages_removed_total{{reason="{reason}"}} {count}\n' in metrics(),
        what=f"{count} are {reason}",
    )


def test_dead_letter_cycle_is_reported(cluster):
    """The metric, the log and doctor report a dead letter that a cycle has dropped, also after its queue is deleted."""
    (a,) = operated(cluster, ("rabbit",))
    a.declare(queue="q", durable=True, arguments={"x-message-ttl": 0, "x-dead-letter-exchange": ""})
    fill(a, [b"x"], "q")
    await_removed(a, "dead_letter_cycle", 1)
    a.ctl("delete_queue", "q")
    await_removed(a, "dead_letter_cycle", 1)
    text = "queue 'q' in vhost '/' has lost 1 message"
    assert text in find(a, "dead_letter_cycle")[0]["text"]
    wait_for(lambda: f"dead_letter_cycle: {text}" in a.log(), what="the log line")


def test_dead_letters_for_a_missing_queue_are_kept(cluster):
    """A node that has lost its only peer keeps the dead letters for a missing queue until that is declared."""
    a, b = healthy(cluster, "disc", "disc")
    a.declare(
        queue="q",
        durable=True,
        arguments={"x-message-ttl": 0, "x-dead-letter-exchange": "", "x-dead-letter-routing-key": "dead"},
    )
    b.kill()
    wait_for(lambda: find(a, "node_down"))
    wait_for(lambda: a.ctl_code("declare_queue", "other") == 0, what="the node continues alone")
    fill(a, [b"x"], "q")
    wait_for(lambda: find(a, "dead_letters_kept"))
    a.declare(queue="dead", durable=True)
    wait_for(lambda: depth(a, "dead") == 1, what="the dead letter")


def test_unsynced_promotion_is_reported(cluster):
    """A mirror that is promoted without the older messages reports their number."""
    a, b, _ = operated(cluster)
    a.declare(queue="q", durable=True)
    fill(a, [b"x", b"y", b"z"], "q")
    set_policy(a, {"ha-mode": "nodes", "ha-params": [a.name, b.name], "ha-promote-on-failure": "always"})
    wait_for(lambda: find(a, "mirror_not_in_sync"))
    a.kill()
    await_removed(b, "unsynced_promotion", 3)
    assert "at least 3 messages" in find(b, "unsynced_promotion")[0]["text"]


def test_mirror_that_is_not_in_sync_takes_over_on_request(cluster):
    """A metric counts the mirror. After the owner's crash, doctor prints the command that lets it take over."""
    a, b, _ = operated(cluster)
    a.declare(queue="q", durable=True)
    fill(a, [b"x"], "q")
    set_policy(a, {"ha-mode": "nodes", "ha-params": [a.name, b.name]})
    wait_for(lambda: metric(a, "rabbitmq_queue_mirrors_unsynchronised") == 1)
    a.kill()
    follow(b, "mirror_not_promoted", remedy=1, loses=True)
    fill(b, [b"new"], "q")
    assert drained(b, "q") == [b"new"]


def test_requested_removals_count_with_their_reasons(cluster):
    """Retention, a purge by filter and the end of an exclusive queue count with their reasons."""
    (a,) = operated(cluster, ("rabbit",))
    a.declare(queue="q", durable=True, arguments={"x-queue-type": "stream", "x-max-length-bytes": 1})
    fill(a, [b"x", b"y", b"z"], "q")
    await_removed(a, "retention", 2)
    a.declare(queue="classic", durable=True)
    fill(a, [b"x", b"y", b"z"], "classic")
    a.ctl("purge_messages", "classic", "--count", "2")
    await_removed(a, "purged", 2)
    connection = a.connect()
    channel = confirming(connection.channel())
    channel.call("queue.declare", queue="own", exclusive=True)
    channel.publish_confirmed("own", b"x")
    connection.close()
    await_removed(a, "queue_auto_deleted", 1)


def test_policy_without_effect_is_replaced(cluster):
    """A policy with keys of two types of queues is replaced."""
    (a,) = healthy(cluster)
    set_policy(a, {"ha-mode": "all", "delivery-limit": 3})
    repair(a, "policy_without_effect", by_hand=lambda: set_policy(a, {"delivery-limit": 3}))


def test_mirror_out_of_sync_is_synchronised(cluster):
    """The mirror gets the old messages."""
    a, _ = healthy(cluster, "disc", "disc")
    a.declare(queue="q", durable=True)
    fill(a, [b"x"], "q")
    set_policy(a, {"ha-mode": "all"})
    repair(a, "mirror_not_in_sync")
    await_mirrors(a, "a", "b", queue="q")


def test_unmirrored_queue_gets_a_mirror(cluster):
    """A queue with an awkward name gets a mirror, and keeps the settings of its policy."""
    a, _ = healthy(cluster, "disc", "disc")
    a.declare(queue=AWKWARD, durable=True)
    set_policy(a, {"max-length": 1}, "^-")
    fill(a, [b"old"], AWKWARD)
    repair(a, "queue_not_mirrored")
    await_mirrors(a, "a", "b", queue=AWKWARD)
    fill(a, [b"new"], AWKWARD)
    assert drained(a, AWKWARD) == [b"new"]


def test_partitioned_queue_needs_one_policy(cluster):
    """All partitions without a mirror get the same advice."""
    a, _ = healthy(cluster, "disc", "disc")
    a.declare(queue="parts", durable=True, arguments={"x-partitions": 4})
    fill(a, [b"x"] * 40, "parts")
    commands = {problem["remedies"][0]["commands"][0] for problem in find(a, "queue_not_mirrored") if "'parts'" in problem["text"]}
    assert len(commands) == 1


def test_policy_with_an_unknown_node_is_repaired(cluster):
    """The queue gets its mirror."""
    a, _ = healthy(cluster, "disc", "disc")
    a.declare(queue="q", durable=True)
    set_policy(a, {"ha-mode": "nodes", "ha-params": [a.name, "rabbit@old"], **AUTOMATIC})
    repair(a, "policy_names_unknown_node")
    await_mirrors(a, "a", "b", queue="q")


def test_policy_with_too_few_nodes_is_repaired(cluster):
    """The queue keeps its mirror."""
    a, _ = healthy(cluster, "disc", "disc")
    a.declare(queue="q", durable=True)
    set_policy(a, {"ha-mode": "exactly", "ha-params": 3, **AUTOMATIC})
    repair(a, "too_few_nodes_for_policy")
    await_mirrors(a, "a", "b", queue="q")


def test_unsafe_promotion_is_turned_off(cluster):
    """The policy promotes only in-sync mirrors."""
    (a,) = healthy(cluster)
    set_policy(a, {"ha-mode": "all", "ha-promote-on-failure": "always"})
    repair(a, "unsafe_promotion")
    a.ctl("list_policies", output="when-synced")


def test_unbalanced_owners_are_moved(cluster):
    """Queues move to the other node."""
    a, _ = healthy(cluster, "disc", "disc")
    set_policy(a, {"ha-mode": "all"})
    for number in range(24):
        a.declare(queue=f"q{number}", durable=True)
    repair(a, "shares_uneven")


def test_missing_dead_letter_exchange_is_repaired(cluster):
    """Dead letters reach a queue."""
    (a,) = healthy(cluster)
    a.declare(queue="q", durable=True)
    set_policy(a, {"dead-letter-exchange": AWKWARD})
    repair(a, "dead_letter_exchange_missing")
    expect_dead_letter(a, f"from.{AWKWARD}")


def test_unbound_dead_letter_exchange_is_repaired(cluster):
    """Dead letters reach a queue."""
    (a,) = healthy(cluster)
    a.declare(queue="q", durable=True)
    set_policy(a, {"dead-letter-exchange": "amq.topic"})
    repair(a, "dead_letter_exchange_unbound")
    expect_dead_letter(a, "from.amq.topic")


def test_missing_dead_letter_queue_is_repaired(cluster):
    """Dead letters reach their queue."""
    (a,) = healthy(cluster)
    a.declare(queue="q", durable=True)
    set_policy(a, {"dead-letter-exchange": "", "dead-letter-routing-key": "dead"})
    repair(a, "dead_letter_queue_missing")
    expect_dead_letter(a, "dead")


def test_waiting_dead_letters_return(cluster):
    """The dead letters return."""
    (a,) = healthy(cluster)
    dead_letters(a, 5)
    repair(a, "dead_letters_waiting")
    assert drained(a, "orders") == numbered(5)


def test_missing_alternate_exchange_is_repaired(cluster):
    """Unroutable messages reach a queue."""
    (a,) = healthy(cluster)
    channel = confirming(a.channel())
    exchange = channel.exchange("direct", arguments={"alternate-exchange": "lost"})
    repair(a, "alternate_exchange_missing")
    channel.publish_confirmed("key", b"x", exchange)
    assert drained(a, "from.lost") == [b"x"]


def test_full_queue_is_purged(cluster):
    """A purge makes room, and its loss is announced."""
    (a,) = healthy(cluster)
    a.declare(queue="q", durable=True)
    set_policy(a, {"max-length": 2, "overflow": "reject-publish"})
    fill(a, numbered(2), "q")
    repair(a, "queue_full", 2, loses=True)
    fill(a, [b"x"], "q")


def test_backlog_without_consumers_is_reported(cluster):
    """A consumer gets the backlog."""
    (a,) = healthy(cluster)
    a.declare(queue="q", durable=True)
    fill(a, numbered(1000), "q")

    def consume():
        assert drained(a, "q") == numbered(1000)

    repair(a, "no_consumers", by_hand=consume)


def test_stalled_consumer_is_closed(cluster):
    """The messages of the hanging consumer return."""
    (a,) = healthy(cluster)
    a.declare(queue="q", durable=True)
    fill(a, numbered(3), "q")
    channel = a.channel()
    channel.call("basic.qos", prefetch_count=1)
    channel.consume("q")
    repair(a, "consumers_stalled", by_hand=channel.connection.close_socket, within=50)
    assert drained(a, "q") == numbered(3)


def test_closed_vhost_is_opened(cluster):
    """Clients connect again, and the other limit stays."""
    (a,) = healthy(cluster)
    a.ctl("set_vhost_limits", '{"max-connections": 0, "max-queues": 77}')
    repair(a, "vhost_closed")
    a.ctl("list_vhost_limits", output="77")


def test_reached_queue_limit_is_raised(cluster):
    """Queues can be declared again."""
    (a,) = healthy(cluster)
    a.ctl("set_vhost_limits", '{"max-queues": 1}')
    repair(a, "vhost_queue_limit")


def test_stream_without_retention_gets_a_limit(cluster):
    """The stream gets an age limit, and keeps its messages."""
    (a,) = healthy(cluster)
    a.declare(queue="q", durable=True, arguments={"x-queue-type": "stream"})
    fill(a, [b"x", b"y"], "q")
    repair(a, "stream_without_retention", loses=True)
    found = json.loads(a.ctl("browse_queue", "q", "--offset", "1", "--since", "1h", "--formatter", "json"))
    assert [(one["offset"], one["payload"]) for one in found["messages"]] == [(1, "y")]


def test_forgotten_tracing_is_ended(cluster):
    """Tracing ends."""
    (a,) = healthy(cluster)
    a.ctl("trace_on")
    repair(a, "tracing_on")


def test_stopped_shovel_is_restarted(cluster):
    """A shovel that has stopped retrying runs again."""
    (a,) = healthy(cluster)
    a.ctl(
        "set_parameter",
        "shovel",
        "s",
        '{"src-uri": "amqp://", "src-exchange": "x", "dest-uri": "amqp://", "reconnect-delay": 0}',
    )
    repair(a, "forwarding_down", by_hand=lambda: a.ctl("declare_exchange", "x"))
    wait_for(lambda: a.rows("shovel_status", "state") == [{"state": "running"}])


def test_refused_shovel_gets_its_queue(cluster):
    """The message that a shovel holds reaches a new queue."""
    (a,) = healthy(cluster)
    a.declare(queue="a")
    a.channel().publish("a", b"held")
    keys = (
        '"src-uri": "amqp://", "src-queue": "a", "dest-uri": "amqp://", "dest-exchange-key": "b", "reconnect-delay": 1'
    )
    a.ctl("set_parameter", "shovel", "s", f"{{{keys}}}")
    repair(a, "forwarding_refused", by_hand=lambda: a.declare(queue="b"))
    assert a.channel().drain("b") == [b"held"]


def test_federation_without_an_upstream_is_removed(cluster):
    """The keys of federation are removed, and this is announced."""
    (a,) = healthy(cluster)
    a.ctl("set_policy", "only", "^only", '{"federation-upstream-set": "all"}')
    a.ctl("set_policy", "also", "^also", '{"federation-upstream": "u", "max-length": 7}')
    repair(a, "upstream_missing", loses=True)
    assert {row["name"] for row in a.rows("list_policies")} & {"only", "also"} == {"also"}


def test_vhost_without_users_gets_one(cluster):
    """A user connects to the vhost."""
    (a,) = healthy(cluster)
    a.ctl("add_vhost", "new one")
    repair(a, "vhost_without_users")
    a.connect(vhost="new one")


def test_user_without_permissions_gets_them(cluster):
    """The user connects."""
    (a,) = healthy(cluster)
    a.ctl("add_user", "app", "secret")
    repair(a, "user_without_permissions")
    a.connect(response=b"\0app\0secret")


def test_locked_out_user_connects_again(cluster):
    """The user connects again."""
    (a,) = healthy(cluster)
    a.ctl("set_user_limits", "guest", '{"max-connections": 0}')
    repair(a, "user_locked_out")


def test_missing_administrator_is_appointed(cluster):
    """A user becomes the administrator."""
    (a,) = healthy(cluster)
    a.ctl("set_user_tags", "guest")
    repair(a, "no_administrator")
