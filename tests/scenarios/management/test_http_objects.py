"""Queues, exchanges, bindings, messages, vhosts, policies and users in the HTTP API."""

import urllib.parse

import pytest

from tests.support.api import GUEST_HASH, Api, names, quote, single
from tests.support.waiting import wait_for

QUEUE = "queues/%2F/q"
BETWEEN = "bindings/%2F/e/amq.topic/q/q"


def with_queue(api, **arguments):
    api.put(QUEUE, {"arguments": {name.replace("_", "-"): value for name, value in arguments.items()}})
    return api


@pytest.mark.checklist("management", 41)
def test_queue_is_declared_and_redeclared(cluster):
    """Declaring a queue gets 201, then 204, and 400 with other arguments."""
    api = with_queue(single(cluster), x_max_length=1)
    api.put(QUEUE, {"arguments": {"x-max-length": 1}}, 204)
    api.fails("PUT", QUEUE, {}, 400, "inequivalent arg 'x-max-length' for queue 'q' in vhost '/'")


@pytest.mark.checklist("management", 42)
def test_queue_needs_no_body(cluster):
    """A queue is declared without a body."""
    api = single(cluster)
    api.put(QUEUE)
    assert api.get(QUEUE)["state"] == "running"


@pytest.mark.checklist("management", 43)
def test_conditions_prevent_a_delete(cluster):
    """if-empty and if-unused keep a queue with messages or consumers."""
    api = with_queue(single(cluster))
    api.publish("q")
    api.fails("DELETE", f"{QUEUE}?if-empty=true", None, 400, "not empty")
    api.node.channel().consume("q")
    api.fails("DELETE", f"{QUEUE}?if-unused=true", None, 400, "in use")
    api.delete(QUEUE)
    api.delete(QUEUE, 404)


@pytest.mark.checklist("management", 44)
def test_reserved_names_are_refused(cluster):
    """Names that begin with amq. cannot be declared or deleted."""
    api = single(cluster)
    for method, path in (
        ("PUT", "queues/%2F/amq.q"),
        ("PUT", "exchanges/%2F/amq.x"),
        ("DELETE", "exchanges/%2F/amq.topic"),
    ):
        api.fails(method, path, None, 401, "Access refused.")


@pytest.mark.checklist("management", 45)
def test_exchange_type_defaults_to_direct(cluster):
    """An exchange without a type is direct, and an unknown type gets 400."""
    api = single(cluster)
    api.put("exchanges/%2F/x")
    assert api.get("exchanges/%2F/x")["type"] == "direct"
    api.fails("PUT", "exchanges/%2F/y", {"type": "bogus"}, 400, "exchange type 'bogus'")


@pytest.mark.checklist("management", 46)
def test_default_exchange_has_a_name(cluster):
    """amq.default names the default exchange."""
    api = with_queue(single(cluster))
    assert api.get("exchanges/%2F/amq.default")["name"] == ""
    assert [one["destination"] for one in api.get("exchanges/%2F/amq.default/bindings/source")] == ["q"]


@pytest.mark.checklist("management", 47)
def test_new_binding_has_a_location(cluster):
    """The location of a new binding ends with its encoded properties_key."""
    api = with_queue(single(cluster))
    location = api.post(BETWEEN, {"routing_key": "a/b c", "arguments": {"k": "v"}}, 201).headers["Location"]
    assert [one["properties_key"] for one in api.get(BETWEEN)] == [urllib.parse.unquote(location.split("/")[-1])]


@pytest.mark.checklist("management", 48)
def test_properties_key_finds_a_binding(cluster):
    """properties_key encodes routing key and arguments, and finds the binding when it is encoded once or twice."""
    api = with_queue(single(cluster))
    keys = {
        "": "~",
        "a.b": "a.b",
        "a/b": "a%2Fb",
        "e~x": "e%7Ex",
        "a b+c=d&e#*é~(x)": "a+b%2Bc%3Dd%26e%23%2A%C3%A9%7E%28x%29",
    }
    for routing_key, key in keys.items():
        api.post(BETWEEN, {"routing_key": routing_key}, 201)
        assert api.get(f"{BETWEEN}/{quote(key)}")["routing_key"] == routing_key
    api.post(BETWEEN, {"routing_key": "a/b", "arguments": {"k": "v"}}, 201)
    (key,) = {one["properties_key"] for one in api.get(BETWEEN)} - set(keys.values())
    assert key[:6] == "a%2Fb~"
    for form in (key, quote(key)):
        assert api.get(f"{BETWEEN}/{form}")["arguments"] == {"k": "v"}
    api.delete(f"{BETWEEN}/{key}")


@pytest.mark.checklist("management", 49)
def test_binding_is_deleted_once(cluster):
    """Deleting a binding gets 204, then 404."""
    api = with_queue(single(cluster))
    api.post(BETWEEN, status=201)
    api.delete(f"{BETWEEN}/~")
    api.delete(f"{BETWEEN}/~", 404)


@pytest.mark.checklist("management", 50)
def test_publish_reports_routing_and_errors(cluster):
    """A publish says whether it was routed, decodes base64, and gets 400 for a missing key or an unknown encoding."""
    api = with_queue(single(cluster))
    assert (api.publish("q", "aGk=", "base64"), api.publish("nowhere")) == (True, False)
    assert api.node.channel().drain("q") == [b"hi"]
    path, message = "exchanges/%2F/amq.default/publish", {"properties": {}, "routing_key": "q", "payload": ""}
    api.fails("POST", path, message, 400, "key_missing,payload_encoding")
    api.fails("POST", path, {**message, "payload_encoding": "zzz"}, 400, "unsupported_encoding")


@pytest.mark.checklist("management", 51)
def test_all_properties_are_returned(cluster):
    """All 14 properties of a message are returned as they were published."""
    api = with_queue(single(cluster))
    texts = "content_type content_encoding correlation_id reply_to message_id type app_id cluster_id".split()
    properties = {name: name for name in texts}
    properties.update(delivery_mode=2, priority=3, timestamp=1_700_000_000, expiration="60000", user_id="guest")
    properties["headers"] = {"a": {"b": [1, "c", True, 1.5]}}
    api.publish("q", **properties)
    assert api.messages("q")[0]["properties"] == properties


@pytest.mark.checklist("management", 52)
def test_get_acks_truncates_and_encodes(cluster):
    """get requeues, acks or rejects, truncates, and encodes binary bodies as base64."""
    api = with_queue(single(cluster), x_dead_letter_exchange="", x_dead_letter_routing_key="dead")
    api.put("queues/%2F/dead")
    api.publish("q", "hello")
    api.publish("q", "/w==", "base64")
    for mode, again in (("ack_requeue_true", False), ("reject_requeue_true", True), ("reject_requeue_false", True)):
        fields = ("payload", "payload_encoding", "payload_bytes", "redelivered")
        found = [tuple(one[field] for field in fields) for one in api.messages("q", mode, truncate=2)]
        assert found == [("he", "string", 5, again), ("/w==", "base64", 1, again)], mode
    wait_for(lambda: api.get("queues/%2F/dead")["messages"] == 2, what="two dead letters")
    assert (api.messages("q"), len(api.messages("dead")), api.messages("dead")) == ([], 2, [])


@pytest.mark.checklist("management", 53)
def test_unknown_ackmode_gets_400(cluster):
    """get with an unknown ackmode gets 400."""
    with_queue(single(cluster)).fails(
        "POST", f"{QUEUE}/get", {"count": 1, "ackmode": "x", "encoding": "auto"}, 400, "ackmode"
    )


@pytest.mark.checklist("management", 54)
def test_purge_empties_a_queue_but_no_stream(cluster):
    """A purge empties the queue; that of a stream gets 400."""
    api = with_queue(single(cluster))
    api.publish("q")
    api.delete(f"{QUEUE}/contents")
    assert api.messages("q") == []
    api.put("queues/%2F/s", {"durable": True, "arguments": {"x-queue-type": "stream"}})
    api.fails("DELETE", "queues/%2F/s/contents", None, 400, "stream")


@pytest.mark.checklist("management", 55)
def test_vhost_tags_are_a_string_or_an_array(cluster):
    """The tags of a vhost are a string or an array."""
    api = single(cluster)
    for name, tags in (("v", "a,b"), ("w", ["a", "b"])):
        api.put(f"vhosts/{name}", {"tags": tags})
        assert api.get(f"vhosts/{name}")["tags"] == ["a", "b"]


@pytest.mark.checklist("management", 56)
def test_invalid_policies_get_rabbitmqs_texts(cluster):
    """An invalid policy gets RabbitMQ's text."""
    api = single(cluster)
    for change, reason in (
        ({"definition": {}}, "no policy provided"),
        ({"definition": {"bogus": 1}}, "are not recognised policy settings"),
        ({"definition": {"max-length": -1}}, "-1 is not a valid maximum length"),
        ({"apply-to": "bogus"}, "bogus"),
        ({"priority": "high"}, "priority"),
    ):
        api.fails("PUT", "policies/%2F/p", {"pattern": "q", "definition": {"max-length": 1}, **change}, 400, reason)
    assert api.get("policies") == []


@pytest.mark.checklist("management", 57)
def test_operator_policy_lowers_limits(cluster):
    """The effective policy has the lower limits of policy and operator policy."""
    api = with_queue(single(cluster))
    api.put("policies/%2F/p", {"pattern": "q", "definition": {"max-length": 9, "message-ttl": 1}})
    api.put("operator-policies/%2F/o", {"pattern": "q", "definition": {"max-length": 2, "message-ttl": 5}})
    assert api.get(QUEUE)["effective_policy_definition"] == {"max-length": 2, "message-ttl": 1}


@pytest.mark.checklist("management", 58)
def test_limits_are_set_and_checked(cluster):
    """The limit -1 allows any number, and an unknown limit gets 400."""
    api = single(cluster)
    for value, status in ((0, 400), (-1, 201)):
        api.put("vhost-limits/%2F/max-queues", {"value": value}, 204)
        api.put(QUEUE, status=status)
    for path in ("vhost-limits/%2F/bogus", "user-limits/guest/bogus"):
        api.fails("PUT", path, {"value": 1}, 400, "bogus")


@pytest.mark.checklist("management", 59)
def test_unknown_component_has_no_parameters(cluster):
    """An unknown component has no parameters, and setting one gets 400."""
    api = single(cluster)
    api.fails("PUT", "parameters/bogus/%2F/p", {"value": {}}, 400, "component bogus not found")
    assert api.get("parameters/bogus") == []


@pytest.mark.checklist("management", 60)
def test_user_has_a_password_or_a_hash(cluster):
    """A user has a password or a hash; both get 400, and neither clears the password."""
    api = single(cluster)
    api.user("u", "management").get("whoami")
    api.put("users/u", {"tags": "management", "password_hash": GUEST_HASH}, 204)
    api.fails("PUT", "users/u", {"tags": "", "password": "x", "password_hash": GUEST_HASH}, 400, "both_password_and")
    Api(api.node, "u:guest").get("whoami")
    api.put("users/u", {"tags": "management"}, 204)
    assert api.get("users/u")["password_hash"] == ""
    Api(api.node, "u:").get("whoami", 401)


@pytest.mark.checklist("management", 61)
def test_bulk_delete_skips_unknown_users(cluster):
    """bulk-delete deletes the users, and skips unknown ones."""
    api = single(cluster)
    api.user("a", "")
    api.user("b", "")
    api.post("users/bulk-delete", {"users": ["a", "c", "b"]}, 204)
    assert names(api.get("users")) == ["guest"]


@pytest.mark.checklist("management", 62)
def test_topic_permissions_are_an_array(cluster):
    """The topic permissions of a user are an array."""
    api = single(cluster)
    permission = {"exchange": "amq.topic", "write": "a", "read": "b"}
    api.put("topic-permissions/%2F/guest", permission)
    for path in ("topic-permissions/%2F/guest", "topic-permissions/%2F/guest/amq.topic"):
        assert api.get(path) == [{"user": "guest", "vhost": "/", **permission}]


@pytest.mark.checklist("management", 63)
def test_identity_routes_have_rabbitmqs_shapes(cluster):
    """whoami, extensions and cluster-name have RabbitMQ's shapes."""
    api = single(cluster)
    assert api.get("whoami") == {"name": "guest", "tags": ["administrator"], "is_internal_user": True}
    assert type(api.get("extensions")) == list
    api.put("cluster-name", {}, 400)
    api.put("cluster-name", {"name": "shop"}, 204)
    assert api.get("cluster-name") == {"name": "shop"}
