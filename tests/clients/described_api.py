"""Calls a node by the ids in docs/reference/openapi.json, and gives it objects of all kinds."""

import json
import re

import jsonschema

from tests.support.api import EVERYTHING, quote
from tests.support.paths import ROOT
from tests.support.registry.operated import register, with_registry
from tests.support.waiting import wait_for

FILE = ROOT / "docs/reference/openapi.json"
SPEC = json.loads(FILE.read_text())
ROUTES = {
    route["operationId"]: (method.upper(), path, route)
    for path, item in SPEC["paths"].items()
    for method, route in item.items()
}
MESSAGE = {"properties": {}, "routing_key": "x", "payload": "text", "payload_encoding": "string"}
POLICY = {"pattern": "^other$", "definition": {"max-length": 5}}
FEDERATED = {"pattern": "^x$", "definition": {"federation-upstream": "x"}}
DELAYED = {"type": "x-delayed-message", "durable": True, "arguments": {"x-delayed-type": "fanout"}}
NOWHERE = "amqp://127.0.0.1:1"
MIGRATION = {"direction": "from", "uri": NOWHERE, "queues": "^migrated$"}
SHOVEL = {"src-uri": NOWHERE, "src-queue": "x", "dest-uri": "amqp://", "dest-exchange": "x"}

# The id of a route, its body, and the names in its path, except those of vhost and node. Most objects have the name "x".
CREATIONS = [
    ("put_vhost", {"description": "a test"}),
    ("put_user", {"password": "x", "tags": ["management"]}),
    ("put_user", {"password": "y", "tags": ["management"]}),
    ("set_permissions", EVERYTHING),
    ("set_topic_permissions", {"exchange": "x", "write": ".*", "read": ".*"}),
    ("set_vhost_limit", {"value": 100}, "max-queues"),
    ("set_user_limit", {"value": 100}, "x", "max-channels"),
    ("set_policy", POLICY | {"apply_to": "queues"}),
    ("set_operator_policy", POLICY),
    ("set_global_parameter", {"value": 1}),
    ("set_cluster_name", {"name": "x"}),
    ("declare_exchange", {"type": "direct", "durable": True}),
    ("declare_queue", {"durable": True}),
    ("declare_queue", {"durable": True}, "other"),
    ("declare_binding", {"routing_key": "x"}),
    ("declare_queue", {"durable": True, "arguments": {"x-queue-type": "stream"}}, "stream"),
    ("declare_queue", {"durable": True, "arguments": {"x-partitions": 2}}, "parts"),
    ("declare_exchange", DELAYED, "later"),
    ("declare_binding_between_exchanges", {"routing_key": "x"}),
    ("convert_queue", {"type": "quorum"}),
    ("update_queue", {"changes": {"x-delivery-rate": 1000.5}}),
    ("update_matching_queues", {"pattern": "^other$", "changes": {"x-delivery-limit": 5}}),
    ("pause_queue", None),
    ("resume_queue", None),
    ("publish_message", MESSAGE),
    ("explain_route", {"routing_key": "x"}),
    ("browse_queue", {"count": 1}),
    ("get_messages", {"count": 1, "ackmode": "ack_requeue_true", "encoding": "auto"}),
    ("move_messages", {"destination": "other", "dry_run": True}),
    ("rebalance", {"dry_run": True}),
    ("rebalance", {}),
    ("preview_policy", {"pattern": ".*", "definition": {"max-length": 1}, "priority": 9}, "previewed"),
    ("set_config", {"content": "a"}),
    ("set_config", {"content": "b"}),
    ("import_definitions", {"queues": [{"vhost": "/", "name": "imported", "durable": True}]}),
    ("enable_feature_flag", {}, "all"),
    ("set_parameter", {"value": SHOVEL}, "shovel"),
    ("set_parameter", {"value": {"uri": NOWHERE}}, "federation-upstream"),
    ("set_policy", FEDERATED | {"apply_to": "exchanges"}, "federated"),
    ("declare_queue", {"durable": True}, "migrated"),
    ("run_command", {"operation": "set_migration", "arguments": {"name": "x", "value": json.dumps(MIGRATION)}}),
    ("log_in", None),
    ("run_command", {"operation": "list_users"}),
]


def resolved(part):
    if "$ref" not in part:
        return part
    _, _, section, name = part["$ref"].split("/")
    return SPEC["components"][section][name]


def check_content(described, value):
    schema = described["content"]["application/json"]["schema"]
    jsonschema.Draft202012Validator(schema | {"components": SPEC["components"]}).validate(value)


def call(api, route_id, body=None, *names, query="", is_allowed=True):
    """Sends a request, and checks that the file describes the response. Returns the response.

    With `is_allowed`, it first checks that the file allows the body.
    """
    method, pattern, route = ROUTES[route_id]
    usual = {"vhost": "/", "node": api.node.name, "member": api.node.name, "port": "1", "within": "1", "unit": "days"}
    given = iter(names)

    def value_of(found):
        return quote(usual[found[1]] if found[1] in usual else next(given, "x"))

    if body is not None and is_allowed:
        check_content(route["requestBody"], body)
        schema = route["requestBody"]["content"]["application/json"]["schema"]
        assert body.keys() <= schema.get("properties", body).keys(), f"the arguments of {route_id}"
    response = api.send(method, re.sub(r"\{(.*?)\}", value_of, pattern) + query, body)
    assert str(response.status) in route["responses"], f"the status of {route_id}, with {response.body[:200]}"
    described = resolved(route["responses"][str(response.status)])
    assert bool(response.body) == ("content" in described), f"the body of {route_id}"
    if response.body:
        check_content(described, response.json)
    return response


def succeeds(api, route_id, *request):
    response = call(api, route_id, *request)
    assert response.status < 300, f"{route_id}: {response.body[:200]}"


def populated(cluster):
    """Starts a node that has an object of each kind. Returns the client of its administrator."""
    backups = cluster.directory / "backups"
    api = with_registry(cluster, f"backup.directory = {backups}")
    api.node.ctl("backup", backups / "first")
    for request in CREATIONS:
        succeeds(api, *request)
    register(api.node, 1, "x", groupName="x")
    channel = api.node.channel()
    channel.call("queue.declare", queue="own", exclusive=True)
    for queue in ("other", "parts"):
        channel.consume(queue)
    api.publish("other")
    for listing in ("shovel_status", "federation_status", "migration_status"):
        wait_for(lambda listing=listing: call(api, listing).json, what=f"{listing} has a row")
    return api
