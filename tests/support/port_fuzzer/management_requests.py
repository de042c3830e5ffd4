"""Valid requests for the management API, the management UI and the metrics port."""

import base64
import functools
import json

from tests.support.api import EVERYTHING
from tests.support.paths import ROOT
from tests.support.port_fuzzer import credentials
from tests.support.port_fuzzer.http_requests import Request, archive, form, multipart, percent_encoded, serialize
from tests.support.port_fuzzer.target import (
    ACCOUNTS,
    CONFIG,
    EXCHANGE,
    GROUP,
    IP,
    QUEUE,
    REFRESH_TOKEN,
    SERVICE,
    SPARE_USER,
    VHOST,
)

# These operations take the node out of service, as they should.
EXCLUDED_PATHS = ("/drain", "/decommission")
NODE = "a@localhost"
PASSWORD = ACCOUNTS["internal"][1]
POLICY = {"pattern": "^orders", "definition": {"max-length": 100}, "priority": 1}
SHOVEL = {"src-uri": f"amqp:///{VHOST}", "src-queue": "source", "dest-uri": f"amqp:///{VHOST}", "dest-queue": QUEUE}
DEFINITIONS = {
    "users": [{"name": SPARE_USER, "password": PASSWORD, "tags": ["management"]}],
    "vhosts": [{"name": VHOST}],
    "permissions": [{"user": SPARE_USER, "vhost": VHOST, **EVERYTHING}],
    "policies": [{"vhost": VHOST, "name": "policy", **POLICY}],
    "queues": [{"vhost": VHOST, "name": "imported", "durable": True, "arguments": {"x-queue-type": "quorum"}}],
    "exchanges": [{"vhost": VHOST, "name": "imported", "type": "headers", "durable": True, "arguments": {}}],
    "bindings": [
        {"vhost": VHOST, "source": EXCHANGE, "destination": QUEUE, "destination_type": "queue", "routing_key": "a.*"}
    ],
}
# Valid values of parameters and JSON members, by name. Others are derived from their schema.
EXAMPLES = {
    **dict.fromkeys(("vhost", "vhost_pattern"), VHOST),
    **dict.fromkeys(("queue", "destination", "queue_pattern"), QUEUE),
    **dict.fromkeys(("exchange", "source"), EXCHANGE),
    **dict.fromkeys(("user", "username"), SPARE_USER),
    **dict.fromkeys(("node", "member"), NODE),
    **dict.fromkeys(("columns", "sort"), "name"),
    **dict.fromkeys(("older_than", "newer_than"), "1s"),
    **{"group": GROUP, "service": SERVICE, "cluster": "DEFAULT", "ip": IP, "port": 80, "entry": 1},
    **{"password": PASSWORD, "users": [SPARE_USER], "tags": ["management"], "limits": {"max-channels": 10}},
    **{"component": "shovel", "properties_key": "%23", "unit": "days", "within": 1, "protocol": "amqp"},
    **{"ackmode": "ack_requeue_true", "encoding": "auto", "payload_encoding": "string", "operation": "list_queues"},
    "arguments": {"x-max-length": 100, "x-dead-letter-exchange": "amq.direct"},
    "headers": {"kind": "a"},
    "properties": {"message_id": "1", "expiration": "60000", "priority": 1, "headers": {"CC": ["a"], "kind": {"a": 1}}},
    "archive": lambda draft: base64.b64encode(archive(draft)),
    **POLICY,
    **EVERYTHING,
}
# Values that depend on the first segment of the path.
EXAMPLES_BY_RESOURCE = {
    "exchanges": {"name": EXCHANGE, "type": "topic"},
    "nodes": {"name": NODE},
    "operations": {"arguments": {"vhost": VHOST}},
    "parameters": {"value": SHOVEL},
    "queues": {"name": QUEUE, "type": "quorum"},
    "registry": {"name": CONFIG, "type": "yaml"},
    "user-limits": {"name": "max-channels"},
    "users": {"name": SPARE_USER},
    "vhost-limits": {"name": "max-queues"},
    "vhosts": {"name": VHOST},
}
EXAMPLES_BY_TYPE = {"integer": 1, "number": 1.5, "boolean": True, "array": ["a"], "object": {}}

REDIRECT = {"redirect_uri": "http://localhost/js/oidc-oauth/login-callback.html"}
# The method, path, query and JSON body of the requests with which a browser logs in and out.
SESSION_REQUESTS = [
    *((method, "/api/web-login", {}, None) for method in ("GET", "POST", "DELETE")),
    ("GET", "/sign-on", {}, None),
    ("POST", "/sign-on/start", {}, REDIRECT),
    ("POST", "/sign-on/token", {}, {"code": "1", "verifier": "a", **REDIRECT}),
    ("POST", "/sign-on/token", {}, {"refresh_token": REFRESH_TOKEN}),
    ("GET", "/js/oidc-oauth/login-callback.html", {"code": "1", "state": "a"}, None),
]
PAGES = ["", "/", "/api", "/api/index.html", "/cli", "/cli/index.html", "/cli/rabbitmqadmin"]


@functools.cache
def api_operations():
    """Returns the method, path, parameters and body schema of each operation in the OpenAPI description."""
    description = json.loads((ROOT / "docs/reference/openapi.json").read_text())
    shared = description["components"]["parameters"]
    found = []
    for path, methods in description["paths"].items():
        for method, operation in methods.items():
            parameters = [
                shared[one["$ref"].rsplit("/")[-1]] if "$ref" in one else one for one in operation.get("parameters", [])
            ]
            schema = (
                operation["requestBody"]["content"]["application/json"]["schema"]
                if "requestBody" in operation
                else None
            )
            found.append((method.upper(), path, parameters, schema))
    return [one for one in found if not one[1].endswith(EXCLUDED_PATHS)]


def example(draft, path, name, schema):
    if "enum" in schema:
        return draft.random.choice(schema["enum"])
    known = EXAMPLES | EXAMPLES_BY_RESOURCE.get(path.split("/")[2], {})
    return known.get(name, EXAMPLES_BY_TYPE.get(schema.get("type"), "a"))


def api_content(draft, path, schema):
    if "properties" in schema:
        members = [
            (name, one)
            for name, one in schema["properties"].items()
            if name in schema.get("required", ()) or draft.chance(0.4)
        ]
        return "application/json", draft.json("body", {name: example(draft, path, name, one) for name, one in members})
    text = draft.json("definitions", DEFINITIONS)
    return multipart(draft, "file", text) if draft.chance(0.3) else ("application/json", text)


def management_request(draft, target, method, operation, path, query, content):
    backend = credentials.choose_backend(draft)
    headers = credentials.management_headers(draft, target, backend)
    path = target.variant.path_prefix.encode() + path
    data = serialize(draft, target.node.http_port, method, path or b"/", form(draft, query), headers, content)
    return Request("management", f"{method} {operation}", backend, data)


def api(draft, target):
    # Operations with a body have more fields to explore.
    operations = api_operations()
    ((method, template, parameters, schema),) = draft.random.choices(
        operations, [3 if one[3] else 1 for one in operations]
    )
    path, query = template.encode(), {}
    for parameter in parameters:
        name = parameter["name"]
        value = example(draft, template, name, parameter["schema"])
        if parameter["in"] == "path":
            path = path.replace(b"{%b}" % name.encode(), draft.text(f"path {name}", value, percent_encoded))
        elif parameter["in"] == "query" and draft.chance(0.4):
            query[name] = value
    content = api_content(draft, template, schema) if schema else None
    return management_request(draft, target, method, template, path, query, content)


def session(draft, target):
    method, path, query, body = draft.random.choice(SESSION_REQUESTS)
    content = ("application/json", draft.json("body", body)) if body else None
    return management_request(draft, target, method, path, path.encode(), query, content)


def page(draft, target):
    path = draft.random.choice(PAGES + target.assets)
    return management_request(draft, target, "GET", path, draft.text("path", path), {}, None)


def metrics(draft, target):
    backend = credentials.choose_backend(draft) if target.variant.authenticates_metrics else credentials.ANONYMOUS
    headers = credentials.management_headers(draft, target, backend)
    registry = draft.random.choice(("", "per-object", "detailed", "memory-breakdown"))
    path = b"/metrics/" + draft.text("path registry", registry, percent_encoded)
    query = form(draft, {"family": "queue_coarse_metrics", "vhost": VHOST} if registry == "detailed" else {})
    data = serialize(
        draft, target.node.http_port, "GET", path, query, headers | {"Accept": draft.text("Accept", "text/plain")}
    )
    return Request("prometheus", f"GET /metrics/{registry}", backend, data)
