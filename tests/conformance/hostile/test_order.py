"""Methods in a wrong state, and the precedence of errors."""

from tests.support.amqp.expectations import unique
from tests.support.amqp.frames import header_bytes, method_bytes


def test_late_handshake_method_closes_the_connection(broker):
    """A handshake method after the handshake closes the connection with 504."""
    for name in ("connection.start-ok", "connection.secure-ok", "connection.tune-ok", "connection.open"):
        connection = broker.connect()
        connection.send_method(0, name)
        connection.expect_connection_error(504, "unexpected method in connection state running")


def test_unexpected_close_ok_closes_the_connection(broker):
    """An unexpected connection.close-ok closes the connection with 504."""
    connection = broker.connect()
    connection.send_method(0, "connection.close-ok")
    connection.expect_connection_error(504, "unexpected method in connection state running", of=(10, 51))


def test_unexpected_channel_reply_closes_the_connection(broker):
    """An unexpected channel.close-ok or channel.flow-ok closes the connection with 503."""
    for name in ("channel.close-ok", "channel.flow-ok"):
        channel = broker.channel()
        channel.send(name)
        channel.expect_connection_error(503, "unimplemented method")


def test_input_after_close_ok_is_ignored(broker):
    """After connection.close-ok, the broker ignores everything that the client sends."""
    connection = broker.channel().connection
    connection.send_method(0, "connection.close")
    connection.expect("connection.close-ok")
    connection.send_method(1, "queue.declare")
    connection.send_method(0, "connection.tune-ok")
    connection.expect_silence()


def test_close_within_a_body_is_answered(broker):
    """The broker answers connection.close in the middle of a message body."""
    connection = broker.channel().connection
    connection.send(method_bytes(1, "basic.publish") + header_bytes(1, 100))
    connection.close()


def test_reserved_name_is_reported_before_invalid_arguments(broker):
    """Declaring a queue reports a reserved name before invalid arguments."""
    text = "queue name 'amq.foo' contains reserved prefix 'amq.*'"
    broker.channel().expect_refusal("queue.declare", 403, text, queue="amq.foo", arguments={"x-message-ttl": "x"})


def test_queue_redeclare_compares_the_exclusive_flag_first(broker):
    """Redeclaring a queue compares the exclusive flag first, then durable, auto-delete and the arguments."""
    channel = broker.channel()
    queue = channel.queue()
    bad = {"x-message-ttl": 1}
    channel.expect_refusal(
        "queue.declare", 405, queue=queue, exclusive=True, durable=True, auto_delete=True, arguments=bad
    )
    for arguments, what in (
        ({"durable": True, "auto_delete": True, "arguments": bad}, "durable"),
        ({"auto_delete": True, "arguments": bad}, "auto_delete"),
    ):
        text = f"inequivalent arg '{what}' for queue '{queue}' in vhost '/': received 'true' but current is 'false'"
        channel.expect_refusal("queue.declare", 406, text, queue=queue, **arguments)


def test_exchange_redeclare_compares_the_type_first(broker):
    """Redeclaring an exchange compares the type first, then the flags durable, auto-delete and internal."""
    channel = broker.channel()
    name = channel.exchange("direct")
    flags = {"durable": True, "auto_delete": True, "internal": True}
    for what, type, received, current in (
        ("type", "fanout", "fanout", "direct"),
        ("durable", "direct", "true", "false"),
        ("auto_delete", "direct", "true", "false"),
        ("internal", "direct", "true", "false"),
    ):
        text = f"inequivalent arg '{what}' for exchange '{name}' in vhost '/': received '{received}' but current is '{current}'"
        channel.expect_refusal("exchange.declare", 406, text, exchange=name, type=type, **flags)
        flags.pop(what, None)


def test_default_exchange_is_reported_before_a_missing_queue(broker):
    """Binding a missing queue to the default exchange fails with 403, not 404."""
    text = "operation not permitted on the default exchange"
    broker.channel().expect_refusal("queue.bind", 403, text, queue=unique("q"), exchange="")


def test_reused_tag_is_reported_before_a_missing_queue(broker):
    """basic.consume reports a reused consumer tag before a missing queue."""
    channel = broker.channel()
    channel.consume(channel.queue(), consumer_tag="a")
    channel.send("basic.consume", queue=unique("q"), consumer_tag="a")
    channel.expect_connection_error(530)


def test_invalid_user_id_is_reported_before_other_properties(broker):
    """Publishing reports an invalid user-id before an invalid expiration, and that before an invalid CC header."""
    channel = broker.channel()
    channel.publish("", user_id="bob", expiration="x", headers={"CC": 1})
    channel.expect_channel_error(406, "user_id property set to 'bob' but authenticated user was 'guest'")
    channel.publish("", expiration="x", headers={"CC": 1})
    channel.expect_channel_error(406, "invalid expiration 'x': no_integer")


def test_publishes_after_a_failed_one_are_ignored(broker):
    """After a failed publish, the broker ignores the publishes that follow it on the channel."""
    channel = broker.channel()
    queue = channel.queue()
    failing = method_bytes(1, "basic.publish", exchange=unique("x")) + header_bytes(1, 0)
    good = method_bytes(1, "basic.publish", routing_key=queue) + header_bytes(1, 0)
    channel.connection.send(good + failing + good * 10)
    channel.expect_channel_error(404)
    assert len(channel.drain(queue)) == 1
