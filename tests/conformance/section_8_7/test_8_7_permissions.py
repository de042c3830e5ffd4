"""Permissions: reference section 6.1. The cases create users and permissions with warrenctl."""

import re

from harness.expectations import eventually, same, unique
from harness.frames import plain_response
from harness.registry import line


class User:
    """A user with permissions, and a channel of that user."""

    def __init__(self, t, configure=".*", write=".*", read=".*"):
        self.t, self.name = t, unique("u")
        t.broker.ctl("add_user", self.name, "secret")
        self.set_permissions(configure, write, read)
        self.channel = t.channel(response=plain_response(self.name, "secret"))

    def set_permissions(self, configure, write, read, vhost="/"):
        self.t.broker.ctl("set_permissions", "-p", vhost, self.name, configure, write, read)

    def expect_denied(self, kind, name, method, **arguments):
        """Expects the method to fail with a 403 that names this queue or exchange. `name` may be a pattern."""
        name = name.pattern if isinstance(name, re.Pattern) else re.escape(name)
        text = re.compile(f"(configure|write|read) access to {kind} '{name}' in vhost '/' refused for user '{re.escape(self.name)}'")
        self.channel.expect_refusal(method, 403, text, **arguments)


@line("8.1/33", "opening a vhost without permission fails with 530", target_only=True)
def vhost_without_permission(t):
    name = unique("u")
    t.broker.ctl("add_user", name, "secret")
    connection = t.raw()
    connection.login(response=plain_response(name, "secret"))
    connection.tune()
    connection.send_method(0, "connection.open", virtual_host="/")
    connection.expect_connection_error(530, f"access to vhost '/' refused for user '{name}'")


@line("8.1/79", "deleting a vhost closes its connections with 320 `vhost 'v2' is deleted`", target_only=True)
def deleted_vhost(t):
    vhost = unique("v")
    t.broker.ctl("add_vhost", vhost)
    t.broker.ctl("set_permissions", "-p", vhost, "guest", ".*", ".*", ".*")
    connection = t.connect(vhost=vhost)
    t.broker.ctl("delete_vhost", vhost)
    connection.expect_connection_error(320, f"vhost '{vhost}' is deleted")


@line("8.1/80", "deleting a user closes the user's connections with 320 `user 'bob' is deleted`", target_only=True)
def deleted_user(t):
    user = User(t)
    t.broker.ctl("delete_user", user.name)
    user.channel.expect_connection_error(320, f"user '{user.name}' is deleted")


@line("8.1/81", "an operator closes a connection with 320 and an explanation", target_only=True)
def closed_by_operator(t):
    user = User(t)
    rows = (row.split("\t") for row in t.broker.ctl("-s", "list_connections", "user", "name").splitlines())
    t.broker.ctl("close_connection", next(row[1] for row in rows if row[0] == user.name), "maintenance")
    user.channel.expect_connection_error(320, "maintenance")


@line("8.4/186", "a user with the tag impersonator may set any user-id property", target_only=True)
def impersonator(t):
    user = User(t)
    queue = user.channel.queue()
    t.broker.ctl("set_user_tags", user.name, "impersonator")
    channel = t.channel(response=plain_response(user.name, "secret"))
    channel.call("confirm.select")
    channel.publish_confirmed(queue, user_id="somebody else")
    same(channel.get(queue).properties["user_id"], "somebody else")


@line("8.7/259", "declaring or deleting a queue or exchange without configure permission fails with 403", target_only=True)
def declare_without_configure(t):
    user = User(t, configure="^mine")
    queue, exchange = unique("yours"), unique("yours")
    user.expect_denied("queue", queue, "queue.declare", queue=queue)
    user.expect_denied("exchange", exchange, "exchange.declare", exchange=exchange, type="fanout")
    t.channel().queue(queue=queue)
    user.expect_denied("queue", queue, "queue.declare", queue=queue)
    user.expect_denied("queue", queue, "queue.delete", queue=queue)
    user.expect_denied("exchange", exchange, "exchange.delete", exchange=exchange)
    user.channel.queue(queue=unique("mine"))


@line(
    "8.7/260",
    "declaring a server-named queue without configure permission fails with 403, and the error text names the queue",
    target_only=True,
)
def server_named_without_configure(t):
    User(t, configure="^mine").expect_denied("queue", re.compile(r"amq\.gen-[^']+"), "queue.declare")


@line("8.7/261", "a passive declare needs one of the three permissions, as in RabbitMQ since 4.2.7, except for `amq.*`", target_only=True)
def passive_declare(t):
    queue, exchange = t.channel().queue(), unique("x")
    t.channel().call("exchange.declare", exchange=exchange, type="direct")
    for rights in ((".*", "", ""), ("", ".*", ""), ("", "", ".*")):
        user = User(t, *rights)
        user.channel.call("queue.declare", queue=queue, passive=True)
        user.channel.call("exchange.declare", exchange=exchange, passive=True)
    for name in (queue, "missing"):
        User(t, "", "", "").expect_denied("queue", name, "queue.declare", queue=name, passive=True)
    user = User(t, "", "", "")
    user.channel.call("exchange.declare", exchange="amq.fanout", passive=True)
    user.expect_denied("exchange", exchange, "exchange.declare", exchange=exchange, passive=True)


@line(
    "8.7/262",
    "setting a dead-letter exchange needs read permission on the queue and write permission on the exchange",
    target_only=True,
)
def dead_letter_exchange(t):
    user = User(t, write="^mine")
    queue = unique("mine")
    user.expect_denied(
        "exchange", "amq.fanout", "queue.declare", queue=queue, arguments={"x-dead-letter-exchange": "amq.fanout"}
    )
    user.set_permissions(".*", ".*", "^yours")
    user.expect_denied("queue", queue, "queue.declare", queue=queue, arguments={"x-dead-letter-exchange": "amq.fanout"})
    user.channel.queue(queue=queue)


@line(
    "8.7/263",
    "setting an alternate exchange needs read permission on the exchange and write permission on the alternate",
    target_only=True,
)
def alternate_exchange(t):
    user = User(t, write="^mine")
    arguments = {"alternate-exchange": "amq.fanout"}
    exchange = unique("mine")
    user.expect_denied(
        "exchange", "amq.fanout", "exchange.declare", exchange=exchange, type="fanout", arguments=arguments
    )
    user.set_permissions(".*", ".*", "^yours")
    user.expect_denied("exchange", exchange, "exchange.declare", exchange=exchange, type="fanout", arguments=arguments)
    user.channel.exchange("fanout", exchange=exchange)


@line(
    "8.7/264",
    "binding and unbinding need write permission on the destination and read permission on the source",
    target_only=True,
)
def binding(t):
    user = User(t, write="^mine", read=r"^amq\.direct")
    mine, yours = t.channel().queue(queue=unique("mine")), t.channel().queue(queue=unique("yours"))
    user.channel.bind(mine, "amq.direct")
    for method in ("queue.bind", "queue.unbind"):
        user.expect_denied("exchange", "amq.fanout", method, queue=mine, exchange="amq.fanout")
        user.expect_denied("queue", yours, method, queue=yours, exchange="amq.direct")
    user.expect_denied("exchange", "amq.topic", "exchange.bind", destination="amq.topic", source="amq.direct")


@line("8.7/265", "publishing to the default exchange needs write permission on `amq.default`", target_only=True)
def default_exchange(t):
    channel = t.channel()
    queue = channel.queue()
    user = User(t, write=r"^amq\.default$")
    user.channel.publish(queue, b"in")
    eventually(lambda: channel.drain(queue) == [b"in"])
    user.set_permissions(".*", "^other", ".*")
    user.channel.publish(queue, b"out")
    user.channel.expect_channel_error(
        403, re.compile("write access to exchange '.*' in vhost '/' refused for user .*"), of=(60, 40)
    )


@line("8.7/266", "without permission, using a missing queue or exchange fails with 403, not 404", target_only=True)
def missing_without_permission(t):
    user = User(t, "^mine", "^mine", "^mine")
    missing = unique("missing")
    for method in ("basic.consume", "basic.get", "queue.purge", "queue.delete"):
        user.expect_denied("queue", missing, method, queue=missing)
    user.channel.publish("key", exchange=missing)
    user.channel.expect_channel_error(
        403, f"write access to exchange '{missing}' in vhost '/' refused for user '{user.name}'", of=(60, 40)
    )


@line("8.7/267", "an empty permission pattern denies everything", target_only=True)
def empty_patterns(t):
    user = User(t, "", "", "")
    queue = t.channel().queue()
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


@line(
    "8.7/268",
    "topic permissions restrict the routing keys of publishes and bindings, and may contain `{username}`",
    target_only=True,
)
def topic_permissions(t):
    user = User(t)
    t.broker.ctl("set_topic_permissions", user.name, "amq.topic", "^{username}[.]", "^mine")
    queue = user.channel.queue()
    user.channel.bind(queue, "amq.topic", "mine")
    t.channel().bind(queue, "amq.topic", f"{user.name}.key")
    user.channel.publish(f"{user.name}.key", b"in", exchange="amq.topic")
    user.channel.publish("other", exchange="amq.direct")
    eventually(lambda: user.channel.drain(queue) == [b"in"])
    user.channel.publish("other", exchange="amq.topic")
    expect_topic_denied(user, "other")
    user.channel.send("queue.bind", queue=queue, exchange="amq.topic", routing_key="yours")
    expect_topic_denied(user, "yours")
    t.broker.ctl("clear_topic_permissions", user.name)
    user.channel.bind(queue, "amq.topic", "yours")


@line("8.7/269", "topic permissions do not apply to CC keys, as in RabbitMQ before 4.0")
def topic_permission_of_copies(t):
    user = User(t)
    t.broker.ctl("set_topic_permissions", user.name, "amq.topic", "^mine", ".*")
    queue = user.channel.queue()
    user.channel.bind(queue, "amq.topic", "yours")
    user.channel.publish("mine.only", b"copy", exchange="amq.topic", headers={"CC": ["mine.too", "yours"]})
    same(user.channel.get(queue).body, b"copy")


@line("8.1/34", "opening a vhost with a limit of 0 connections fails with 530", target_only=True)
def connection_limit(t):
    vhost = unique("v")
    t.broker.ctl("add_vhost", vhost)
    t.broker.ctl("set_permissions", "-p", vhost, "guest", ".*", ".*", ".*")
    t.broker.ctl("set_vhost_limits", "-p", vhost, '{"max-connections":0}')
    connection = t.raw()
    connection.login()
    connection.tune()
    connection.send_method(0, "connection.open", virtual_host=vhost)
    text = f"access to vhost '{vhost}' refused for user 'guest': connection limit (0) is reached"
    connection.expect_connection_error(530, text, of=(10, 40))
    t.broker.ctl("clear_vhost_limits", "-p", vhost)
    t.connect(vhost=vhost)


@line("8.1/35", "connecting fails with 530 if the user has reached its connection limit", target_only=True)
def user_connection_limit(t):
    user = User(t)
    t.broker.ctl("set_user_limits", user.name, '{"max-connections":1}')
    connection = t.raw()
    connection.login(response=plain_response(user.name, "secret"))
    connection.tune()
    connection.send_method(0, "connection.open", virtual_host="/")
    text = f"connection refused for user '{user.name}': user connection limit (1) is reached"
    connection.expect_connection_error(530, text, of=(10, 40))
    t.broker.ctl("clear_user_limits", user.name, "max-connections")
    t.connect(response=plain_response(user.name, "secret"))


@line("8.1/39", "opening a channel fails with 530 if the user has reached its channel limit", target_only=True)
def user_channel_limit(t):
    user = User(t)
    t.broker.ctl("set_user_limits", user.name, '{"max-channels":2}')
    connection = user.channel.connection
    connection.channel(2).call("channel.close")
    connection.channel(3)
    connection.send_method(4, "channel.open")
    text = f"number of channels opened for user '{user.name}' has reached the maximum allowed user limit of (2)"
    connection.expect_connection_error(530, text, of=(0, 0))


@line(
    "8.3/175",
    "declaring a new queue fails with 406 if its vhost has reached its queue limit, but redeclaring a queue succeeds",
    target_only=True,
)
def queue_limit(t):
    vhost = unique("v")
    t.broker.ctl("add_vhost", vhost)
    t.broker.ctl("set_permissions", "-p", vhost, "guest", ".*", ".*", ".*")
    t.broker.ctl("set_vhost_limits", "-p", vhost, '{"max-queues":1}')
    channel = t.channel(vhost=vhost)
    channel.queue(queue="a")
    text = f"cannot declare queue 'b': queue limit in vhost '{vhost}' (1) is reached"
    channel.expect_refusal("queue.declare", 406, text, queue="b")
    channel.queue(queue="a")
    t.broker.ctl("clear_vhost_limits", "-p", vhost)
    channel.queue(queue="b")
