"""Commands that move or remove messages destroy nothing but what was asked for."""

import time

import pytest

from tests.support.api import Api
from tests.support.clients import confirming
from tests.support.mirrored import drained, fill, numbered
from tests.support.operated import operated
from tests.support.waiting import wait_for

BODIES = numbered(100)


@pytest.mark.parametrize("queue_type", ["classic", "quorum"])
def test_move_stops_at_a_full_destination(cluster, queue_type):
    """A move fills a queue with drop-head on another node up to its limit, displaces nothing, and counts truly."""
    a, b = cluster.form("disc", "disc")
    a.declare(queue="parked", durable=True)
    b.declare(queue="work", durable=True, arguments={"x-max-length": 10, "x-queue-type": queue_type})
    fill(a, BODIES, "parked")
    fill(b, [b"own"], "work")
    a.ctl("move_messages", "parked", "work", exit_code=69, output="9 messages moved")
    assert drained(a, "work") + drained(a, "parked") == [b"own", *BODIES], "the messages"


def test_redrive_stops_at_a_full_origin(cluster):
    """Redriving the dead letters of a length limit does not push out the messages that are in the queue."""
    (node,) = cluster.standalone("a")
    node.declare(queue="dead", durable=True)
    limited = {"x-max-length": 10, "x-dead-letter-exchange": "", "x-dead-letter-routing-key": "dead"}
    node.declare(queue="m", durable=True, arguments=limited)
    fill(node, BODIES)
    wait_for(lambda: node.channel().ready("dead") == 90, what="the dead letters arrive")
    node.ctl("redrive", "dead", exit_code=69, output="0 messages redriven")
    assert drained(node, "dead") + drained(node) == BODIES, "the messages"


def test_restore_counts_what_a_full_queue_has_accepted(cluster):
    """A restore into a queue with a length limit fails, and reports the messages that it did add."""
    (node,) = cluster.standalone("a")
    node.declare(queue="m", durable=True)
    node.declare(queue="short", durable=True, arguments={"x-max-length": 10})
    fill(node, BODIES)
    node.ctl("backup", cluster.directory / "backup")
    node.ctl("restore_queue", cluster.directory / "backup", "m", "--to-queue", "short", exit_code=65, output="append\t10")
    assert drained(node, "short") == BODIES[:10], "the messages"


@pytest.mark.parametrize("queue_type", ["classic", "quorum"])
def test_age_is_that_of_the_arrival(cluster, queue_type):
    """A message that has just arrived is not old, whatever its timestamp says."""
    (node,) = cluster.standalone("a")
    node.declare(queue="m", durable=True, arguments={"x-queue-type": queue_type})
    confirming(node.channel()).publish_confirmed("m", b"fresh", timestamp=int(time.time()) - 7200)
    assert "fresh" not in node.ctl("browse_queue", "m", "--older-than", "1h")
    assert "fresh" in node.ctl("browse_queue", "m", "--newer-than", "1h")
    node.ctl("purge_messages", "m", "--older-than", "1h", output="0 messages purged")
    node.declare(queue="stream", durable=True, arguments={"x-queue-type": "stream"})
    node.ctl("browse_queue", "stream", "--newer-than", "1h", exit_code=65, output="use 'since'")


def test_conditions_of_a_deletion_are_never_ignored(cluster):
    """The HTTP API accepts if_empty in both spellings, and refuses a dry run that a route does not have. delete_queue
    does not call a queue missing whose node is down."""
    a, b = operated(cluster, "ab")
    b.declare(queue="m", durable=True)
    fill(b, BODIES)
    for target in ("m?if_empty=true", "m?if-empty=true", "m/contents?dry-run=true"):
        Api(a).delete(f"queues/%2F/{target}", 400)
    assert a.channel().ready("m") == len(BODIES), "the messages"
    b.stop()
    a.ctl("delete_queue", "m", "--if-empty", exit_code=69, output="is down or inaccessible")


def test_move_refuses_a_destination_that_expires_messages_at_once(cluster):
    """A queue with a TTL of 0 is a valid destination only if it dead-letters its messages."""
    (node,) = cluster.standalone("a")
    for queue in ("m", "dead"):
        node.declare(queue=queue, durable=True)
    node.declare(queue="instant", durable=True, arguments={"x-message-ttl": 0})
    fill(node, BODIES)
    node.ctl("move_messages", "m", "instant", exit_code=65, output="TTL of 0")
    node.ctl("set_policy", "dead", "^instant$", '{"dead-letter-exchange": "missing"}')
    node.ctl("move_messages", "m", "instant", exit_code=65, output="TTL of 0")
    node.ctl("set_policy", "dead", "^instant$", '{"dead-letter-exchange": "", "dead-letter-routing-key": "dead"}')
    node.ctl("move_messages", "m", "instant", output="100 messages moved")
    wait_for(lambda: node.channel().ready("dead") == len(BODIES), what="the dead letters arrive")


def test_a_delayed_exchange_with_messages_is_in_use(cluster):
    """delete_exchange --if-unused keeps an unbound delayed exchange unless it is known to be empty."""
    nodes = operated(cluster, "abc")
    channel = confirming(nodes[0].channel())
    arguments = {"x-delayed-type": "fanout", "x-quorum-initial-group-size": 1}
    channel.exchange("x-delayed-message", exchange="later", durable=True, arguments=arguments)
    channel.publish_confirmed("", b"waits", "later", headers={"x-delay": 3_600_000})
    members = nodes[0].rows("list_delayed")[0]["members"]
    leader = next(node for node in nodes if node.name in members)
    other = next(node for node in nodes if node is not leader)
    other.ctl("delete_exchange", "later", "--if-unused", exit_code=69, output="holds delayed messages (1)")
    Api(other).send("DELETE", "exchanges/%2F/later?if-unused=true", status=400)
    leader.kill()
    other.ctl("delete_exchange", "later", "--if-unused", exit_code=75, output="may hold delayed messages")
    leader.start()
    wait_for(lambda: other.ctl_code("purge_delayed", "later") == 0, what="the exchange is purged")
    other.ctl("delete_exchange", "later", "--if-unused")
