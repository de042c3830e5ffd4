"""Placement of new queues, and maintenance mode."""

import collections

import pytest

from tests.support.clients import confirming
from tests.support.waiting import wait_for

LOCATOR = "x-queue-master-locator"
MAINTENANCE = "Node was put into maintenance mode"


def queues_per_node(node, prefix=""):
    """Counts the queues whose names start with the prefix, by the short name of their node."""
    rows = node.queues(columns=("name", "node"))
    return collections.Counter(place.split("@")[0] for name, place in rows if name.startswith(prefix))


def declare(channel, prefix, count, locator=None, **options):
    for number in range(count):
        arguments = {LOCATOR: locator} if locator else {}
        channel.call("queue.declare", queue=f"{prefix}{number}", arguments=arguments, **options)


@pytest.mark.checklist("cluster", 41)
def test_locator_argument_places_a_queue(cluster):
    """client-local, min-masters and random choose the node of a new queue; exclusive queues stay local; all nodes
    can use them."""
    a, b, c = cluster.form("disc", "disc", "disc")
    channel = b.channel()
    declare(channel, "default", 3)
    declare(channel, "local", 3, "client-local")
    assert queues_per_node(a) == {"b": 6}, "the queues per node"
    declare(channel, "least", 6, "min-masters")
    assert queues_per_node(a, "least") == {"a": 3, "c": 3}, "the next six queues per node"
    declare(channel, "any", 30, "random")
    assert set(queues_per_node(a, "any")) == set("abc"), queues_per_node(a, "any")
    declare(channel, "exclusive", 4, "min-masters", exclusive=True)
    assert queues_per_node(a, "exclusive") == {"b": 4}, "the exclusive queues per node"
    arguments = {LOCATOR: "bogus"}
    channel.send("queue.declare", queue="bogus", arguments=arguments)
    assert channel.next().reply_code == 406, "the reply code for an unknown locator"
    channel = confirming(c.channel())
    for number in range(6):
        channel.publish_confirmed(f"least{number}", b"x", mandatory=True)
        assert channel.get(f"least{number}").body == b"x", "the message"


@pytest.mark.checklist("cluster", 42)
def test_locator_of_a_policy_places_a_queue(cluster):
    """The locator of a policy places matching queues without a locator of their own."""
    a, b, c = cluster.form("disc", "disc", "disc")
    a.ctl("set_policy", "--apply-to", "queues", "least", "^least", '{"queue-master-locator":"min-masters"}')
    a.ctl("set_policy", "any", "^any", '{"queue-master-locator":"random"}')
    for node in (a, b, c):
        wait_for(lambda node=node: len(node.rows("list_policies")) == 2, what="both policies are listed")
    channel = b.channel()
    declare(channel, "least", 9)
    assert queues_per_node(a) == {"a": 3, "b": 3, "c": 3}, "the queues per node"
    declare(channel, "any", 30)
    assert set(queues_per_node(a, "any")) == set("abc"), queues_per_node(a, "any")
    declare(channel, "least local", 3, "client-local")
    assert queues_per_node(a, "least local") == {"b": 3}, "the queues with their own locator, per node"
    declare(channel, "other", 3)
    assert queues_per_node(a, "other") == {"b": 3}, "the queues without a policy, per node"
    declare(channel, "least exclusive", 3, exclusive=True)
    assert queues_per_node(a, "least exclusive") == {"b": 3}, "the exclusive queues per node"


@pytest.mark.checklist("cluster", 42)
def test_policies_act_on_every_node(cluster):
    """A policy applies to queues at every node, survives restarts, and ends when it is cleared."""
    a, b = cluster.form("disc", "disc")
    channel = confirming(b.channel())
    channel.call("queue.declare", queue="q", durable=True)
    for number in range(5):
        channel.publish_confirmed("q", str(number).encode(), delivery_mode=2)
    a.ctl("set_policy", "p", "^q$", '{"max-length":2}')
    wait_for(lambda: channel.ready("q") == 2, what="the oldest messages are dropped")
    a.ctl("set_operator_policy", "o", "^q$", '{"max-length":1}')
    wait_for(lambda: channel.ready("q") == 1, what="the operator policy applies")
    columns = ("name", "policy", "operator_policy", "effective_policy_definition")
    row = ("q", "p", "o", {"max-length": 1})
    assert [tuple(one[column] for column in columns) for one in a.rows("list_queues", *columns)] == [row]
    b.restart()
    cluster.await_running(a, b)
    channel = confirming(b.channel())
    for number in range(3):
        channel.publish_confirmed("q", str(number).encode(), delivery_mode=2)
    assert channel.ready("q") == 1, "the ready messages after a restart"
    b.ctl("clear_operator_policy", "o")
    b.ctl("clear_policy", "p")
    b.ctl("clear_policy", "p", exit_code=69, output="Parameter does not exist")
    for number in range(3):
        channel.publish_confirmed("q", str(number).encode(), delivery_mode=2)
    wait_for(lambda: channel.ready("q") == 4, what="the limit is gone")


@pytest.mark.checklist("cluster", 43)
def test_configured_locator_places_a_queue(cluster):
    """queue_master_locator places queues without a locator of their own."""
    config = cluster.directory / "locator.conf"
    config.write_text("queue_master_locator = min-masters\n")
    a, b = cluster.form("disc", "disc", options=("--config", str(config)))
    channel = a.channel()
    declare(channel, "q", 8)
    assert queues_per_node(b) == {"a": 4, "b": 4}, "the queues per node"
    declare(channel, "local", 3, "client-local")
    assert queues_per_node(b, "local") == {"a": 3}, "the queues with their own locator, per node"


@pytest.mark.checklist("cluster", 44)
def test_policy_with_an_invalid_locator_is_refused(cluster):
    """A policy with an unknown locator or another invalid setting is refused."""
    (a,) = cluster.standalone("a")
    for definition, output in (
        ('{"queue-master-locator":"bogus"}', '"bogus" invalid queue-master-locator value'),
        ('{"foo":1}', '{"foo": 1} are not recognised policy settings'),
        ('{"max-length":-1}', "-1 is not a valid maximum length"),
        ('{"ha-mode":"bogus"}', '"bogus" is not a valid ha-mode value'),
    ):
        a.ctl("set_policy", "p", ".*", definition, exit_code=69, output=f"Error:\nValidation failed\n\n{output}")
    a.ctl("set_policy", "p", ".*", "{", exit_code=69, output="JSON decoding error")
    assert a.rows("list_policies") == [], "the policies"


@pytest.mark.checklist("cluster", 45)
def test_min_masters_spreads_queues_with_bindings(cluster):
    """min-masters distributes queues with bindings evenly, whichever node declares them."""
    a, b, c = cluster.form("disc", "disc", "disc")
    declare(a.channel(), "first", 10)
    declare(b.channel(), "second", 4)
    channels = [node.channel() for node in (a, b, c)]
    for number in range(16):
        channel = channels[number % 3]
        channel.call("queue.declare", queue=f"q{number}", arguments={LOCATOR: "min-masters"})
        channel.bind(f"q{number}", "amq.topic", f"{number}.*")
    assert queues_per_node(a) == {"a": 10, "b": 10, "c": 10}, "the queues per node"
    assert queues_per_node(b) == queues_per_node(c), "the queues per node, as b and c list them"


@pytest.mark.checklist("cluster", 46)
def test_node_in_maintenance_gets_no_queues(cluster):
    """A node in maintenance gets no new queues; if all other nodes are in maintenance, new queues stay local."""
    a, b, c = cluster.form("disc", "disc", "disc")
    channel = a.channel()
    b.ctl("drain")
    declare(channel, "q", 6, "min-masters")
    assert queues_per_node(a) == {"a": 3, "c": 3}, "the queues per node"
    declare(channel, "any", 20, "random")
    assert queues_per_node(a, "any")["b"] == 0, "the queues of the drained node"
    c.ctl("drain")
    declare(channel, "more", 3, "min-masters")
    assert queues_per_node(a, "more") == {"a": 3}, "the queues per node"


@pytest.mark.checklist("cluster", 47)
def test_drain_closes_clients_until_revive(cluster):
    """drain closes client connections with 320, closes the listener and marks the node; revive undoes this."""
    a, b, _ = cluster.form("disc", "disc", "disc")
    connection = b.connect()
    b.ctl("drain")
    connection.expect_connection_error(320, MAINTENANCE)
    wait_for(lambda: not b.serves(), what="the port is closed")
    for node in (a, b):
        wait_for(
            lambda node=node: "maintenance" in node.status()["maintenance_status"][b.name], what="the node is marked"
        )
        assert node.status()["maintenance_status"][a.name] == "not under maintenance", "the mark of a"
        assert node.running() == "abc", "the running nodes"
    b.ctl("drain")
    b.ctl("revive")
    b.await_serving()
    b.connect().close()
    wait_for(lambda: a.status()["maintenance_status"][b.name] == "not under maintenance", what="the mark is gone")
    b.ctl("revive")


@pytest.mark.checklist("cluster", 47)
def test_maintenance_ends_with_a_restart(cluster):
    """Maintenance mode ends when the broker restarts."""
    a, b = cluster.form("disc", "disc")
    b.ctl("drain")
    b.restart()
    cluster.await_running(a, b)
    assert a.status()["maintenance_status"][b.name] == "not under maintenance", "the mark"


@pytest.mark.checklist("cluster", 48)
def test_single_node_can_be_drained(cluster):
    """A single node can be drained and revived."""
    (a,) = cluster.standalone("a")
    channel = confirming(a.channel())
    channel.call("queue.declare", queue="q", durable=True)
    channel.publish_confirmed("q", b"kept", delivery_mode=2)
    a.ctl("drain")
    channel.connection.expect_connection_error(320, MAINTENANCE)
    wait_for(lambda: not a.serves(), what="the port is closed")
    a.ctl("revive")
    a.await_serving()
    assert a.channel().drain("q") == [b"kept"], "the messages"
