"""Permissions. The cases create users and permissions with warrenctl."""

import re

import pytest

from tests.support.amqp.expectations import check_error, unique
from tests.support.amqp.frames import plain_response
from tests.support.waiting import wait_for


class User:
    """A user with permissions, and a channel of that user."""

    def __init__(self, broker, configure=".*", write=".*", read=".*"):
        self.t, self.name = broker, unique("u")
        broker.ctl("add_user", self.name, "secret")
        self.set_permissions(configure, write, read)
        self.channel = broker.channel(response=plain_response(self.name, "secret"))

    def set_permissions(self, configure, write, read, vhost="/"):
        self.t.broker.ctl("set_permissions", "-p", vhost, self.name, configure, write, read)

    def expect_denied(self, kind, name, method, **arguments):
        """Expects the method to fail with a 403 that names this queue or exchange. `name` may be a pattern."""
        name = name.pattern if isinstance(name, re.Pattern) else re.escape(name)
        text = re.compile(
            f"(configure|write|read) access to {kind} '{name}' in vhost '/' refused for user '{re.escape(self.name)}'"
        )
        self.channel.expect_refusal(method, 403, text, **arguments)


@pytest.mark.checklist("amqp", 33)
@pytest.mark.target_only
def test_vhost_needs_a_permission(broker):
    """Opening a vhost without permission fails with 530."""
    name = unique("u")
    broker.ctl("add_user", name, "secret")
    connection = broker.raw()
    connection.login(response=plain_response(name, "secret"))
    connection.tune()
    connection.send_method(0, "connection.open", virtual_host="/")
    connection.expect_connection_error(530, f"access to vhost '/' refused for user '{name}'")


@pytest.mark.checklist("amqp", 79)
@pytest.mark.target_only
def test_deleting_a_vhost_closes_its_connections(broker):
    """Deleting a vhost closes its connections with 320 `vhost 'v2' is deleted`."""
    vhost = unique("v")
    broker.ctl("add_vhost", vhost)
    broker.ctl("set_permissions", "-p", vhost, "guest", ".*", ".*", ".*")
    connection = broker.connect(vhost=vhost)
    broker.ctl("delete_vhost", vhost)
    connection.expect_connection_error(320, f"vhost '{vhost}' is deleted")


@pytest.mark.checklist("amqp", 80)
@pytest.mark.target_only
def test_deleting_a_user_closes_its_connections(broker):
    """Deleting a user closes the user's connections with 320 `user 'bob' is deleted`."""
    user = User(broker)
    broker.ctl("delete_user", user.name)
    user.channel.expect_connection_error(320, f"user '{user.name}' is deleted")


@pytest.mark.checklist("amqp", 81)
@pytest.mark.target_only
def test_operator_closes_a_connection(broker):
    """An operator closes a connection with 320 and an explanation."""
    user = User(broker)
    rows = (row.split("\t") for row in broker.ctl("-s", "list_connections", "user", "name").splitlines())
    broker.ctl("close_connection", next(row[1] for row in rows if row[0] == user.name), "maintenance")
    user.channel.expect_connection_error(320, "maintenance")


@pytest.mark.checklist("amqp", 186)
@pytest.mark.target_only
def test_impersonator_may_set_any_user_id(broker):
    """A user with the tag impersonator may set any user-id property."""
    user = User(broker)
    queue = user.channel.queue()
    broker.ctl("set_user_tags", user.name, "impersonator")
    channel = broker.channel(response=plain_response(user.name, "secret"))
    channel.call("confirm.select")
    channel.publish_confirmed(queue, user_id="somebody else")
    assert channel.get(queue).properties["user_id"] == "somebody else"


@pytest.mark.checklist("amqp", 259)
@pytest.mark.target_only
def test_declare_and_delete_need_configure(broker):
    """Declaring or deleting a queue or exchange without configure permission fails with 403."""
    user = User(broker, configure="^mine")
    queue, exchange = unique("yours"), unique("yours")
    user.expect_denied("queue", queue, "queue.declare", queue=queue)
    user.expect_denied("exchange", exchange, "exchange.declare", exchange=exchange, type="fanout")
    broker.channel().queue(queue=queue)
    user.expect_denied("queue", queue, "queue.declare", queue=queue)
    user.expect_denied("queue", queue, "queue.delete", queue=queue)
    user.expect_denied("exchange", exchange, "exchange.delete", exchange=exchange)
    user.channel.queue(queue=unique("mine"))


@pytest.mark.checklist("amqp", 260)
@pytest.mark.target_only
def test_server_named_queue_needs_configure(broker):
    """Declaring a server-named queue without configure permission fails with 403, and the error text names the
    queue."""
    User(broker, configure="^mine").expect_denied("queue", re.compile(r"amq\.gen-[^']+"), "queue.declare")


@pytest.mark.checklist("amqp", 261)
@pytest.mark.target_only
def test_passive_declare_needs_any_permission(broker):
    """A passive declare needs one of the three permissions, as in RabbitMQ since 4.2.7, except for `amq.*`."""
    queue, exchange = broker.channel().queue(), unique("x")
    broker.channel().call("exchange.declare", exchange=exchange, type="direct")
    for rights in ((".*", "", ""), ("", ".*", ""), ("", "", ".*")):
        user = User(broker, *rights)
        user.channel.call("queue.declare", queue=queue, passive=True)
        user.channel.call("exchange.declare", exchange=exchange, passive=True)
    for name in (queue, "missing"):
        User(broker, "", "", "").expect_denied("queue", name, "queue.declare", queue=name, passive=True)
    user = User(broker, "", "", "")
    user.channel.call("exchange.declare", exchange="amq.fanout", passive=True)
    user.expect_denied("exchange", exchange, "exchange.declare", exchange=exchange, passive=True)


@pytest.mark.checklist("amqp", 262)
@pytest.mark.target_only
def test_dead_letter_exchange_needs_read_and_write(broker):
    """Setting a dead-letter exchange needs read permission on the queue and write permission on the exchange."""
    user = User(broker, write="^mine")
    queue = unique("mine")
    user.expect_denied(
        "exchange", "amq.fanout", "queue.declare", queue=queue, arguments={"x-dead-letter-exchange": "amq.fanout"}
    )
    user.set_permissions(".*", ".*", "^yours")
    user.expect_denied("queue", queue, "queue.declare", queue=queue, arguments={"x-dead-letter-exchange": "amq.fanout"})
    user.channel.queue(queue=queue)


@pytest.mark.checklist("amqp", 263)
@pytest.mark.target_only
def test_alternate_exchange_needs_read_and_write(broker):
    """Setting an alternate exchange needs read permission on the exchange and write permission on the alternate."""
    user = User(broker, write="^mine")
    arguments = {"alternate-exchange": "amq.fanout"}
    exchange = unique("mine")
    user.expect_denied(
        "exchange", "amq.fanout", "exchange.declare", exchange=exchange, type="fanout", arguments=arguments
    )
    user.set_permissions(".*", ".*", "^yours")
    user.expect_denied("exchange", exchange, "exchange.declare", exchange=exchange, type="fanout", arguments=arguments)
    user.channel.exchange("fanout", exchange=exchange)


@pytest.mark.checklist("amqp", 264)
@pytest.mark.target_only
def test_binding_needs_read_and_write(broker):
    """Binding and unbinding need write permission on the destination and read permission on the source."""
    user = User(broker, write="^mine", read=r"^amq\.direct")
    mine, yours = broker.channel().queue(queue=unique("mine")), broker.channel().queue(queue=unique("yours"))
    user.channel.bind(mine, "amq.direct")
    for method in ("queue.bind", "queue.unbind"):
        user.expect_denied("exchange", "amq.fanout", method, queue=mine, exchange="amq.fanout")
        user.expect_denied("queue", yours, method, queue=yours, exchange="amq.direct")
    user.expect_denied("exchange", "amq.topic", "exchange.bind", destination="amq.topic", source="amq.direct")


@pytest.mark.checklist("amqp", 265)
@pytest.mark.target_only
def test_default_exchange_needs_write(broker):
    """Publishing to the default exchange needs write permission on `amq.default`."""
    channel = broker.channel()
    queue = channel.queue()
    user = User(broker, write=r"^amq\.default$")
    user.channel.publish(queue, b"in")
    wait_for(lambda: channel.drain(queue) == [b"in"])
    user.set_permissions(".*", "^other", ".*")
    user.channel.publish(queue, b"out")
    user.channel.expect_channel_error(
        403, re.compile("write access to exchange '.*' in vhost '/' refused for user .*"), of=(60, 40)
    )


@pytest.mark.checklist("amqp", 266)
@pytest.mark.target_only
def test_permission_is_checked_before_existence(broker):
    """Without permission, using a missing queue or exchange fails with 403, not 404."""
    user = User(broker, "^mine", "^mine", "^mine")
    missing = unique("missing")
    for method in ("basic.consume", "basic.get", "queue.purge", "queue.delete"):
        user.expect_denied("queue", missing, method, queue=missing)
    user.channel.publish("key", exchange=missing)
    user.channel.expect_channel_error(
        403, f"write access to exchange '{missing}' in vhost '/' refused for user '{user.name}'", of=(60, 40)
    )


@pytest.mark.checklist("amqp", 267)
@pytest.mark.target_only
def test_empty_pattern_denies_everything(broker):
    """An empty permission pattern denies everything."""
    user = User(broker, "", "", "")
    queue = broker.channel().queue()
    user.expect_denied("queue", queue, "queue.declare", queue=queue)
    user.expect_denied("queue", re.compile(r"amq\.gen-[^']+"), "queue.declare")
    user.expect_denied("queue", queue, "queue.purge", queue=queue)
    user.expect_denied("queue", queue, "queue.bind", queue=queue, exchange="amq.direct")
    user.channel.publish(queue)
    user.channel.expect_channel_error(403, None, of=(60, 40))


def expect_topic_denied(user, key, exchange="amq.topic"):
    """Expects the last method to fail with a 403 that names the routing key."""
    text = f"access to topic '{key}' in exchange '{exchange}' in vhost '/' refused for user '{user.name}'"
    user.channel.expect_channel_error(403, re.compile("(write|read) " + re.escape(text)))


@pytest.mark.checklist("amqp", 268)
@pytest.mark.target_only
def test_topic_permissions_restrict_routing_keys(broker):
    """Topic permissions restrict the routing keys of publishes and bindings, and may contain `{username}`."""
    user = User(broker)
    broker.ctl("set_topic_permissions", user.name, "amq.topic", "^{username}[.]", "^mine")
    queue = user.channel.queue()
    user.channel.bind(queue, "amq.topic", "mine")
    broker.channel().bind(queue, "amq.topic", f"{user.name}.key")
    user.channel.publish(f"{user.name}.key", b"in", exchange="amq.topic")
    user.channel.publish("other", exchange="amq.direct")
    wait_for(lambda: user.channel.drain(queue) == [b"in"])
    user.channel.publish("other", exchange="amq.topic")
    expect_topic_denied(user, "other")
    user.channel.send("queue.bind", queue=queue, exchange="amq.topic", routing_key="yours")
    expect_topic_denied(user, "yours")
    broker.ctl("clear_topic_permissions", user.name)
    user.channel.bind(queue, "amq.topic", "yours")


@pytest.mark.checklist("amqp", 269)
@pytest.mark.target_only
@pytest.mark.parametrize("header", ["CC", "BCC"])
def test_topic_permissions_apply_to_copies(broker, header):
    """Topic permissions apply to every key in CC and BCC, as in RabbitMQ 4."""
    user = User(broker)
    broker.ctl("set_topic_permissions", user.name, "amq.topic", "^m", ".*")
    owner = broker.channel()
    queue = owner.queue()
    for key in "mine", "yours":
        owner.bind(queue, "amq.topic", key)
    # So many keys take more than one step of the shard to check.
    allowed = [f"m{number}" for number in range(11_000)]
    user.channel.publish("m", b"allowed", exchange="amq.topic", headers={header: allowed + ["mine"]})
    user.channel.publish("mine", b"next", exchange="amq.topic")
    user.channel.publish("m", b"refused", exchange="amq.topic", headers={header: allowed + ["yours"]})
    expect_topic_denied(user, "yours")
    wait_for(lambda: owner.ready(queue) == 2)
    assert owner.drain(queue) == [b"allowed", b"next"]


@pytest.mark.checklist("amqp", 34)
@pytest.mark.target_only
def test_vhost_limits_connections(broker):
    """Opening a vhost with a limit of 0 connections fails with 530."""
    vhost = unique("v")
    broker.ctl("add_vhost", vhost)
    broker.ctl("set_permissions", "-p", vhost, "guest", ".*", ".*", ".*")
    broker.ctl("set_vhost_limits", "-p", vhost, '{"max-connections":0}')
    connection = broker.raw()
    connection.login()
    connection.tune()
    connection.send_method(0, "connection.open", virtual_host=vhost)
    text = f"access to vhost '{vhost}' refused for user 'guest': connection limit (0) is reached"
    connection.expect_connection_error(530, text, of=(10, 40))
    broker.ctl("clear_vhost_limits", "-p", vhost)
    broker.connect(vhost=vhost)


@pytest.mark.checklist("amqp", 35)
@pytest.mark.target_only
def test_user_limits_connections(broker):
    """Connecting fails with 530 if the user has reached its connection limit."""
    user = User(broker)
    broker.ctl("set_user_limits", user.name, '{"max-connections":1}')

    def refusal():
        """The shards share their counts with a short delay (docs/known-issues.md, entry 132)."""
        connection = broker.raw()
        connection.login(response=plain_response(user.name, "secret"))
        connection.tune()
        connection.send_method(0, "connection.open", virtual_host="/")
        reply = connection.next_on(0)
        if reply.name == "connection.close":
            return reply
        connection.close()
        return None

    text = f"connection refused for user '{user.name}': user connection limit (1) is reached"
    check_error(wait_for(refusal), "connection.close", 530, text, (10, 40))
    broker.ctl("clear_user_limits", user.name, "max-connections")
    broker.connect(response=plain_response(user.name, "secret"))


@pytest.mark.checklist("amqp", 39)
@pytest.mark.target_only
def test_user_limits_channels(broker):
    """Opening a channel fails with 530 if the user has reached its channel limit."""
    user = User(broker)
    broker.ctl("set_user_limits", user.name, '{"max-channels":2}')
    connection = user.channel.connection
    connection.channel(2).call("channel.close")
    connection.channel(3)
    connection.send_method(4, "channel.open")
    text = f"number of channels opened for user '{user.name}' has reached the maximum allowed user limit of (2)"
    connection.expect_connection_error(530, text, of=(0, 0))


@pytest.mark.checklist("amqp", 175)
@pytest.mark.target_only
def test_vhost_limits_queues(broker):
    """Declaring a new queue fails with 406 if its vhost has reached its queue limit, but redeclaring a queue
    succeeds."""
    vhost = unique("v")
    broker.ctl("add_vhost", vhost)
    broker.ctl("set_permissions", "-p", vhost, "guest", ".*", ".*", ".*")
    broker.ctl("set_vhost_limits", "-p", vhost, '{"max-queues":1}')
    channel = broker.channel(vhost=vhost)
    channel.queue(queue="a")
    text = f"cannot declare queue 'b': queue limit in vhost '{vhost}' (1) is reached"
    channel.expect_refusal("queue.declare", 406, text, queue="b")
    channel.queue(queue="a")
    broker.ctl("clear_vhost_limits", "-p", vhost)
    channel.queue(queue="b")
