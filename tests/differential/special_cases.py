"""Requests that cannot be derived from the examples: what particular clients send, and particular mistakes."""

import base64
import hashlib

from tests.differential.case import Case
from tests.differential.examples import (
    GET_MESSAGES,
    IMPORT,
    PUBLISH,
    PUT_EXCHANGE,
    PUT_POLICY,
    PUT_QUEUE,
    PUT_USER,
    PUT_VHOST,
)
from tests.differential.fixture import EVERYTHING, NODE, binding, exchange, in_v, queue

QUERIES = """
    queues/v?columns=name,messages_details queues/v/busy?columns=name,messages_ready_details.rate
    queues/v/busy?columns=message_stats.publish_details.rate,message_stats.publish queues/v/busy?columns=name,unknown
    queues/v/busy?columns=consumer_details.consumer_tag queues/v/busy?columns=arguments.unknown,name queues/v/busy?columns=
    queues/v?columns=name&sort=messages_details.rate queues/v?columns=name&sort=name&sort_reverse=true
    queues/v?columns=name&sort_reverse=true queues/v?columns=name&sort=unknown
    queues/v?disable_stats=true queues/v?disable_stats=true&enable_queue_totals=true queues/v/busy?disable_stats=true
    queues/v/busy?lengths_age=60&lengths_incr=5&columns=messages_details queues/v/busy?lengths_age=a&lengths_incr=5&columns=name
    queues/v/busy?lengths_age=60&columns=name queues/v/busy?lengths_age=6000&lengths_incr=1&columns=name
    queues/v?columns=name&page=1&page_size=2 queues/v?columns=name&page=2&page_size=3 queues/v?page=9 queues/v?page=0 queues/v?page=a
    queues/v?columns=name&page=1&page_size=501 queues/v?columns=name&page=1&name=BUS queues/v?columns=name&page=1&name=nothing
    queues/v?columns=name&page=1&name=%5Eq&use_regex=true queues/v?columns=name&page=1&name=(&use_regex=true
    queues/v?columns=name&page=1&name=&use_regex=false&pagination=true queues/v?columns=name&name=bus queues/v?columns=name&page=
    queues/v?columns=name&page_size=1 queues/v?columns=name&page=2&name=nothing queues/spare?page=1
    exchanges/v?columns=name&page=1&page_size=2 exchanges/v/x?columns=message_stats.publish_in_details.rate
    vhosts?columns=name&page=1 vhosts/v?columns=name,messages_details.rate users?columns=name&page=1 users/u?columns=name
    connections?columns=user,recv_oct_details.rate&page=1 connections/CONNECTION?columns=user channels?columns=number&page=1
    channels/CHANNEL?columns=number consumers?columns=consumer_tag&page=1 bindings/v?columns=vhost&page=1
    policies?columns=name&page=1 permissions?columns=user&page=1 vhosts/v/connections?columns=user&page=1
    overview?columns=cluster_name,queue_totals nodes?columns=name,mem_used_details.rate whoami?columns=name
    overview?columns=queue_totals&lengths_age=60&lengths_incr=5 vhosts/v/channels?columns=number&page=1
    exchanges/v/amq.default exchanges/v/amq.default/bindings/source bindings/v/e/amq.default/q/q bindings/v/e/amq.default/q/q/q
    bindings/v/e/x/q/q/~ bindings/v/e/x/q/q/%7E queues/v/private queues/v/dead topic-permissions/v/manager user-limits/manager
    vhost-limits/spare users/root/permissions permissions/v/root global-parameters/cluster_name parameters/vhost-limits
    parameters/operator_policy/v/p health/checks/port-listener/1 health/checks/protocol-listener/mqtt
    health/checks/protocol-listener/AMQP health/checks/protocol-listener/http whoami/ queues/v/ vhosts/%2f?columns=name unknown
""".split()

PROPERTIES = {
    **dict.fromkeys(
        ("content_type", "content_encoding", "correlation_id", "reply_to", "message_id", "type", "app_id"), "text"
    ),
    "expiration": "600000",
    "user_id": "guest",
    "priority": 1,
    "timestamp": 1,
    "headers": {"text": "a", "number": 1, "fraction": 1.5, "flag": True, "list": [1, "a"], "table": {"a": 1}},
}


def changed(case, note, **fields):
    return case.but(note, body={**case.body, **fields})


def transport():
    yield from (Case(f"GET {query}") for query in QUERIES)
    yield Case(f"GET nodes/{NODE}?memory=true&columns=memory")
    yield from (Case(f"GET {path}") for path in ("/api", "/api/", "/cli", "/cli/rabbitmqadmin"))
    yield from (
        Case(request)
        for request in ("HEAD whoami", "HEAD queues/v/absent", "OPTIONS vhosts/v", "POST vhosts", "PATCH users/u")
    )
    yield Case("GET whoami", note="accepts only HTML", headers={"accept": "text/html"})
    yield Case("GET queues?columns=name", note="selects a vhost", headers={"x-vhost": "spare"})
    yield Case("GET whoami", note="unknown user", user="absent")


def users():
    digest = b"salt" + hashlib.sha256(b"salt1").digest()
    long_digest = b"salt" + hashlib.sha512(b"salt1").digest()
    for tags in (
        "management, administrator",
        " management ",
        "management,,monitoring",
        "management monitoring",
        ["management", "a b"],
    ):
        yield changed(PUT_USER, f"tags {tags!r}", tags=tags)
    yield PUT_USER.but("a hash", body={"password_hash": base64.b64encode(digest).decode(), "tags": "management"})
    yield PUT_USER.but(
        "a hash with a line break", body={"password_hash": base64.encodebytes(digest).decode(), "tags": "management"}
    )
    sha512 = {
        "password_hash": base64.b64encode(long_digest).decode(),
        "hashing_algorithm": "rabbit_password_hashing_sha512",
    }
    yield PUT_USER.but("a hash of SHA-512", body={**sha512, "tags": "management"})
    yield PUT_USER.but("an empty hash", body={"password_hash": "", "tags": "management"})
    yield PUT_USER.but("an invalid hash", body={"password_hash": "!", "tags": "management"})
    yield changed(PUT_USER, "password and hash", password_hash=base64.b64encode(digest).decode())
    yield changed(PUT_USER, "password and empty hash", password_hash="")
    yield changed(PUT_USER, "with permissions", permissions={"v": EVERYTHING})
    yield changed(PUT_USER, "with limits", limits={"max-connections": 3})
    yield changed(PUT_USER, "another name in the body", name="other")
    yield Case("PUT users/u", {"password": "2", "tags": "monitoring"}, "another password", login_afterwards="u:2")
    yield Case("PUT users/u", {"tags": "monitoring"}, "only tags", login_afterwards="u:u")
    yield Case("PUT users/u", {"password": "2"}, "only a password", login_afterwards="u:2")
    yield Case("POST users/bulk-delete", {"users": ["absent"]}, "an unknown user")
    yield Case("PUT permissions/v/u", {**EVERYTHING, "read": "^a"}, "replaces")
    yield Case("PUT permissions/v/u", {**EVERYTHING, "read": "("}, "an invalid pattern")
    yield Case("DELETE permissions/v/root")
    yield Case("DELETE topic-permissions/v/manager")
    yield Case("PUT topic-permissions/v/u", {"exchange": "y", "write": "", "read": ""}, "a second exchange")
    yield Case("PUT user-limits/u/max-channels", {"value": -1}, "no limit")
    yield Case("DELETE user-limits/u/max-connections")


def vhosts():
    yield changed(PUT_VHOST, "tags with spaces", tags="a, b c")
    yield changed(PUT_VHOST, "tags as a list", tags=["a", "b"])
    yield changed(PUT_VHOST, "the type undefined", default_queue_type="undefined")
    yield PUT_VHOST.but("the type as the management UI names it", body={"defaultqueuetype": "classic"})
    yield Case("PUT vhosts/spare", {"description": "other"}, "only a description")
    yield Case("PUT vhosts/spare", note="exists")
    yield Case("PUT vhost-limits/v/max-queues", {"value": -1}, "no limit")
    yield Case("PUT vhost-limits/v/max-queues", {"value": 0}, "zero")
    yield Case("DELETE vhost-limits/spare/max-queues")


def parameters():
    for value in ("text", "123", '{"a":1}', 1, 1.5, True, [1, "a"], {}):
        yield Case("PUT global-parameters/new", {"name": "new", "value": value}, f"the value {value!r}")
    yield Case("PUT global-parameters/g", {"value": 2}, "replaces")
    yield Case("PUT global-parameters/cluster_name", {"value": "new"})
    yield Case("PUT parameters/federation-upstream/v/new", {"value": '{"uri":"amqp://a"}'}, "JSON in a text")
    yield Case("PUT parameters/federation-upstream-set/v/new", {"value": [{"upstream": "p"}]})
    yield Case("PUT parameters/vhost-limits/v/limits", {"value": {"max-queues": 1}})
    yield Case("DELETE parameters/vhost-limits/v/limits")
    yield Case("PUT parameters/operator_policy/v/new", {"value": PUT_POLICY.body})
    yield Case("PUT parameters/operator_policy/v/new", {"value": PUT_POLICY.body}, "as policymaker", "policymaker")
    yield Case("DELETE parameters/operator_policy/v/p")
    yield Case("DELETE parameters/vhost-limits/v/limits", note="as policymaker", user="policymaker")
    yield Case("PUT policies/v/p", PUT_POLICY.body, "replaces")
    yield changed(PUT_POLICY, "an invalid pattern", pattern="(")
    yield changed(PUT_POLICY, "a negative priority", priority=-1)
    for definition in (
        {},
        {"unknown": 1},
        {"max-length": "5"},
        {"max-length": -1},
        {"ha-mode": "all"},
        {"queue-mode": "lazy"},
    ):
        yield changed(PUT_POLICY, f"the definition {definition}", definition=definition)


def topology():
    for arguments in (
        {"x-max-length": "5"},
        {"x-queue-type": "classic"},
        {"x-message-ttl": 1.0},
        {"a": None},
        {"a": {"b": [1]}},
    ):
        yield changed(PUT_QUEUE, f"the arguments {arguments}", arguments=arguments)
    yield changed(PUT_QUEUE, "a quorum queue", arguments={"x-queue-type": "quorum"}, auto_delete=False)
    yield changed(PUT_QUEUE, "an unknown node", node="absent@localhost")
    yield changed(PUT_QUEUE, "names in the body", name="other", vhost="spare")
    yield changed(PUT_QUEUE, "a capital letter", durable="True")
    yield changed(PUT_EXCHANGE, "an unknown type", type="unknown")
    yield Case("PUT queues/v/dead", {"durable": True}, "exists")
    yield Case("PUT queues/v/dead", {"durable": False}, "differs")
    yield Case("PUT queues/v/dead", {}, "exists, and the body is empty")
    yield Case("PUT queues/v/private", {}, "belongs to a connection")
    yield Case("PUT exchanges/v/x", {"type": "topic", "durable": True}, "exists")
    yield Case("PUT exchanges/v/x", {"type": "topic"}, "exists, and durable is missing")
    yield Case("PUT exchanges/v/x", {"type": "direct", "durable": True}, "differs")
    yield Case("PUT exchanges/v/amq.direct", {"type": "direct", "durable": True})
    for path in (
        "queues/v/amq.new",
        "exchanges/v/amq.new",
        "exchanges/v/amq.default",
        "queues/v/a+b%20c%2F%25%C3%A9",
        "queues/spare/new",
    ):
        yield Case(f"PUT {path}", {"type": "direct", "durable": True})
    for path in (
        "queues/v/q?if-empty=true",
        "queues/v/q?if-empty=false",
        "queues/v/q?if-empty=1",
        "queues/v/q?if-unused=true",
    ):
        yield Case(f"DELETE {path}", uses_messages=True)
    for path in (
        "queues/v/busy?if-unused=true",
        "exchanges/v/x?if-unused=true",
        "exchanges/v/amq.direct",
        "exchanges/v/amq.default",
    ):
        yield Case(f"DELETE {path}")
    yield Case("DELETE queues/v/private/contents")
    yield Case("POST queues/v/q/actions", {"action": "cancel_sync"}, "cancels")


def bindings():
    yield Case("POST bindings/v/e/amq.default/q/q", {"routing_key": "k"})
    yield Case("POST bindings/v/e/x/e/amq.default", {"routing_key": "k"})
    for key in ("k", "a b/c~d%e+f.#*é", "".join(map(chr, range(33, 127)))):
        yield Case("POST bindings/v/e/x/q/dead", {"routing_key": key}, f"a key of {len(key)} characters")
    for key in ("~", "a%2520b%252Fc%257Ed%2525e%252Bf.%2523%252A%25C3%25A9", "a%20b%2Fc%7Ed%25e%2Bf.%23*%C3%A9"):
        yield Case(f"DELETE bindings/v/e/x/q/q/{key}")
    yield Case("DELETE bindings/v/e/amq.default/q/q/q")


def messages():
    wrapped = base64.encodebytes(bytes(range(200))).decode()
    for note, payload in (
        ("wrapped", wrapped),
        ("with CR LF", wrapped.replace("\n", "\r\n")),
        ("unpadded", "YQ"),
        ("invalid", "!"),
    ):
        yield changed(PUBLISH, f"base64 {note}", payload=payload, payload_encoding="base64")
    yield changed(PUBLISH, "unroutable", routing_key="nowhere")
    yield changed(PUBLISH, "all properties", properties=PROPERTIES)
    for properties in (
        *({"headers": headers} for headers in ([], {}, None, {"a": None})),
        *({"delivery_mode": mode} for mode in ("2", None)),
        {"expiration": 600000},
        {"message_id": 1},
        {"content_type": None},
        {"user_id": "u"},
        {"unknown": 1},
    ):
        yield changed(PUBLISH, f"the properties {properties}", properties=properties)
    yield Case("POST exchanges/v/amq.default/publish", {**PUBLISH.body, "routing_key": "q"}, uses_messages=True)
    yield Case("POST exchanges/v//publish", {**PUBLISH.body, "routing_key": "q"}, uses_messages=True)
    yield Case("POST exchanges/v/amq.rabbitmq.trace/publish", PUBLISH.body)
    for mode in ("ack_requeue_true", "reject_requeue_true", "reject_requeue_false"):
        yield changed(GET_MESSAGES, mode, ackmode=mode)
    for count in (0, 10, 100_000):
        yield changed(GET_MESSAGES, f"{count} messages", count=count)
    yield changed(GET_MESSAGES, "as base64", encoding="base64")
    yield Case(
        "POST queues/v/q/get",
        {"count": 1, "requeue": True, "encoding": "auto"},
        "as in RabbitMQ 3.6",
        uses_messages=True,
    )
    yield Case(
        "POST queues/v/dead/get", {**GET_MESSAGES.body, "ackmode": "reject_requeue_false"}, "empty", uses_messages=True
    )
    yield Case(
        "DELETE connections/NEW_CONNECTION", note="with a reason", headers={"x-reason": "why"}, uses_connection=True
    )


def files():
    user = {"name": "new", "password": "1"}
    for note, file in {
        "a queue with only a name": {"queues": in_v({"name": "new"})},
        "an exchange with only a type": {"exchanges": in_v({"name": "new", "type": "direct"})},
        "arguments as lists": {
            "queues": [{**queue("new"), "arguments": []}],
            "exchanges": in_v({**exchange("new", "topic"), "arguments": []}),
        },
        "booleans in quotes": {"queues": [{**queue("new"), "durable": "true", "auto_delete": "false"}]},
        "a queue that differs": {"queues": [{**queue("dead"), "durable": False}]},
        "an unknown vhost": {"queues": [queue("new", "absent")]},
        "a binding to an unknown queue": {"bindings": in_v(binding("x", "absent", "k"))},
        "tags with spaces": {"users": [{**user, "tags": "management, monitoring"}]},
        "a user without tags": {"users": [user]},
        "a password as a number": {"users": [{**user, "password": 1, "tags": ""}]},
        "a topic permission for the default exchange": {
            "topic_permissions": in_v({"user": "u", "exchange": "", "write": "", "read": ""})
        },
        "a parameter as a text": {"global_parameters": [{"name": "new", "value": "123"}]},
        "a policy without options": {
            "policies": in_v({"name": "new", "pattern": "^none$", "definition": {"max-length": 1}})
        },
        "a vhost with outer metadata": {"vhosts": [{"name": "new", "description": "text", "tags": ["a"]}]},
    }.items():
        yield IMPORT.but(note, body=file)


SPECIAL_CASES = [
    case for group in (transport, users, vhosts, parameters, topology, bindings, messages, files) for case in group()
]
