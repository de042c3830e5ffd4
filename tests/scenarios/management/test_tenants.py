"""Settings and limits with which operators keep users and vhosts apart, and the events that show their clients."""

from tests.support.amqp.connection import Connection
from tests.support.amqp.frames import plain_response
from tests.support.api import Api
from tests.support.operated import operated, request

DELAYED = {"type": "x-delayed-message", "durable": True, "arguments": {"x-delayed-type": "fanout"}}


def configured(cluster, *settings):
    return operated(cluster, ("a",), "".join(f"{line}\n" for line in settings))[0]


def test_new_vhosts_get_the_default_limits_and_policies(cluster):
    """Every way to create a vhost applies the defaults that match its name, and an import overrides them."""
    node = configured(
        cluster,
        "default_limits.vhosts.small.pattern = ^t",
        "default_limits.vhosts.small.max_queues = 2",
        "default_policies.operator.short.vhost_pattern = ^t",
        "default_policies.operator.short.max_length = 7",
        "default_policies.operator.long.vhost_pattern = ^never$",
        "default_policies.operator.long.message_ttl = 1h30m",
        "default_policies.operator.long.max_length_bytes = 1GB",
    )
    for name in "t1", "other":
        node.ctl("add_vhost", name)
    assert request(node.http_port, "vhosts/t2", method="PUT", body={})[0] == 201
    own = {"vhost": "t3", "component": "vhost-limits", "name": "limits", "value": {"max-queues": 5}}
    request(node.http_port, "definitions", method="POST", body={"vhosts": [{"name": "t3"}], "parameters": [own]})
    limits = {row["vhost"]: row["value"]["max-queues"] for row in request(node.http_port, "vhost-limits")[1]}
    assert limits == {"t1": 2, "t2": 2, "t3": 5}
    policies = request(node.http_port, "operator-policies")[1]
    assert {row["vhost"]: row["definition"] for row in policies} == dict.fromkeys(limits, {"max-length": 7})


def test_new_passwords_must_meet_the_rule(cluster):
    """The commands, the HTTP API and an import refuse a password that is too short."""
    backend = "credential_validator.validation_backend = rabbit_credential_validator_min_password_length"
    node = configured(cluster, backend, "credential_validator.min_length = 8")
    for command in ("add_user", "ann"), ("change_password", "guest"):
        node.ctl(*command, "short", exit_code=65, output="password length is 8")
    user = {"name": "ann", "password": "short", "tags": ""}
    assert request(node.http_port, "users/ann", method="PUT", body=user)[0] == 400
    assert request(node.http_port, "definitions", method="POST", body={"users": [user]})[0] == 400
    node.ctl("add_user", "ann", "long enough")


def test_restrictions_apply_to_the_http_api(cluster):
    """Operator policies can then be changed only by warrenctl, also under their name as parameters."""
    node = configured(cluster, "management.restrictions.operator_policy_changes.disabled = true")
    node.ctl("add_vhost", "v")
    policy = {"pattern": ".", "definition": {"max-length": 1}}
    assert request(node.http_port, "operator-policies/v/p", method="PUT", body=policy)[0] == 405
    assert request(node.http_port, "parameters/operator_policy/v/p", method="PUT", body={"value": policy})[0] == 405
    node.ctl("set_operator_policy", "-p", "v", "p", ".", '{"max-length": 1}')


def test_consumers_have_the_default_prefetch(cluster):
    """A channel without basic.qos has the prefetch of the settings."""
    node = configured(cluster, "default_consumer_prefetch = 2")
    channel = node.connect().channel()
    channel.consume(channel.queue())
    assert [row["prefetch_count"] for row in node.rows("list_consumers")] == [2]


def test_a_protected_vhost_is_not_deleted(cluster):
    """The protection in an export of RabbitMQ 4 is honoured and exported, and a limit that Warren lacks is refused."""
    node = configured(cluster)
    vhost = {"name": "v", "metadata": {"protected_from_deletion": True}}
    assert request(node.http_port, "definitions", method="POST", body={"vhosts": [vhost]})[0] == 204
    assert request(node.http_port, "vhosts/v", method="PUT", body={"description": "changed"})[0] == 204
    assert "protected from deletion" in request(node.http_port, "vhosts/v", method="DELETE")[1]
    assert request(node.http_port, "definitions")[1]["vhosts"][-1]["metadata"]["protected_from_deletion"]
    limit = {"vhost": "v", "component": "vhost-limits", "name": "limits", "value": {"max-other": 1}}
    assert "unknown limit 'max-other'" in request(node.http_port, "definitions", method="POST", body={"parameters": [limit]})[1]
    node.ctl("disable_vhost_protection_from_deletion", "v")
    node.ctl("delete_vhost", "v")


def test_partitions_and_delayed_exchanges_count_as_queues(cluster):
    """No declaration, command or policy takes a vhost beyond its limit of queues."""
    node = configured(cluster)
    node.ctl("set_vhost_limits", '{"max-queues": 5}')
    connection = node.connect()
    connection.channel(1).expect_refusal("queue.declare", 406, queue="q", durable=True, arguments={"x-partitions": 6})
    channel = connection.channel(2)
    channel.call("queue.declare", queue="q", durable=True)
    channel.call("exchange.declare", exchange="x", **DELAYED)
    node.ctl("set_partitions", "q", "5", exit_code=69, output="each partition counts")
    node.ctl("set_policy", "p", "^q$", '{"partitions": 256}')
    assert len(node.rows("list_partitions", "q")) == 4
    channel.expect_refusal("exchange.declare", 406, exchange="y", **DELAYED)


def test_an_operator_policy_limits_delayed_messages(cluster):
    """The user's own higher limit does not count."""
    node = configured(cluster)
    node.ctl("set_operator_policy", "p", ".", '{"max-delayed-messages": 1}', "--apply-to", "all")
    node.ctl("set_policy", "p", ".", '{"max-delayed-messages": 9}', "--apply-to", "exchanges")
    channel = node.connect().channel()
    channel.call("exchange.declare", exchange="x", **DELAYED)
    channel.call("confirm.select")
    for _ in range(2):
        channel.publish("", b"", "x", headers={"x-delay": 600_000})
    assert sorted(channel.outcomes(2)) == [False, True]


def test_a_connection_has_a_limit_of_consumers_times_partitions(cluster):
    """The limit covers all channels, and the end of a channel makes room again."""
    node = configured(cluster)
    connection = node.connect()
    first, second = connection.channel(1), connection.channel(2)
    first.call("queue.declare", queue="q", durable=True, arguments={"x-partitions": 256})
    for _ in range(128):
        first.consume("q")
    second.expect_refusal("basic.consume", 406, queue="q")
    first.close()
    connection.channel(3).consume("q")


def test_more_partitions_cancel_the_consumers_beyond_that_limit(cluster):
    """A queue that grows does not take a connection beyond its limit."""
    node = configured(cluster)
    channel = node.connect().channel()
    channel.call("queue.declare", queue="q", durable=True, arguments={"x-partitions": 2})
    for _ in range(129):
        channel.consume("q")
    node.ctl("set_partitions", "q", "256")
    channel.expect("basic.cancel")


def test_a_cookie_ends_with_its_logout(cluster):
    """A copy of the cookie is refused after the logout, and a new login works at once."""
    api = Api(configured(cluster))

    def log_in():
        return api.send("POST", "web-login", {}).headers["Set-Cookie"].split(";")[0]

    def status(method, cookie):
        return Api(api.node, None).send(method, "web-login", Cookie=cookie, X_Warren_Login="1").status

    cookie = log_in()
    assert [status(method, cookie) for method in ("GET", "DELETE", "GET")] == [200, 204, 401]
    assert status("GET", log_in()) == 200
    assert status("GET", cookie) == 401


def test_clients_cause_events(cluster):
    """Logins, connections, channels and consumers are reported in their order, also when the socket just closes."""
    node = configured(cluster)
    listener = node.connect().channel()
    queue = listener.queue()
    listener.call("queue.declare", queue="q", durable=True, arguments={"x-partitions": 3})
    listener.bind(queue, "amq.rabbitmq.event", "#")
    listener.consume(queue, no_ack=True)
    assert [listener.expect("basic.deliver").routing_key for _ in range(2)] == ["binding.created", "consumer.created"]

    channel = node.connect().channel()
    channel.consume("q")
    channel.connection.close_socket()
    keys = "user.authentication.success connection.created channel.created consumer.created"
    keys += " consumer.deleted channel.closed connection.closed"
    events = [listener.expect("basic.deliver") for _ in keys.split()]
    assert [event.routing_key for event in events] == keys.split()
    assert events[4].properties["headers"]["queue"] == "q"

    # The queue refuses this consumer, so it has never existed.
    refused = node.connect().channel()
    refused.expect_refusal("basic.consume", 403, queue=queue, exclusive=True)
    keys = "user.authentication.success connection.created channel.created channel.closed"
    keys += " channel.created"  # expect_refusal() opens the channel again
    assert [listener.expect("basic.deliver").routing_key for _ in keys.split()] == keys.split()

    stranger = Connection((node.address, node.port))
    cluster.sockets.append(stranger.socket)
    stranger.start()
    stranger.send_start_ok(response=plain_response("guest", "wrong"))
    failure = listener.expect("basic.deliver")
    assert (failure.routing_key, failure.properties["headers"]["name"]) == ("user.authentication.failure", "guest")


def test_settings_give_quorum_queues_the_defaults_of_rabbitmq_4(cluster):
    """A queue has priorities and a delivery limit, keeps both over a restart, and a policy replaces the limit. A declaration cannot."""
    node = configured(cluster, "quorum_queue.default_delivery_limit = 1", "quorum_queue.max_priority = 9")
    declaration = {"queue": "q", "durable": True, "arguments": {"x-queue-type": "quorum"}}
    channel = node.connect().channel()
    channel.call("confirm.select")
    channel.call("queue.declare", **declaration)
    for priority in 0, 9, 5:
        channel.publish_confirmed("q", b"%d" % priority, priority=priority)
    node.stop()
    channel = node.start().connect().channel()
    channel.call("queue.declare", **declaration)
    for _ in range(2):
        urgent = channel.call("basic.get", queue="q")
        assert urgent.body == b"9"
        channel.send("basic.reject", delivery_tag=urgent.delivery_tag, requeue=True)
    assert channel.drain("q") == [b"5", b"0"]
    node.ctl("set_policy", "p", "^q$", '{"delivery-limit": 7}')
    assert node.rows("list_queues", "delivery_limit") == [{"delivery_limit": 7}]
    other = {"x-queue-type": "quorum", "x-quorum-max-priority": 3}
    channel.send("queue.declare", queue="q", durable=True, arguments=other)
    assert "inequivalent arg 'x-quorum-max-priority'" in channel.expect("channel.close").reply_text
