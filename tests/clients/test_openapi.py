"""docs/reference/openapi.json is valid, and a real node behaves as it says."""

import json
import re
import subprocess
import sys

import jsonschema
import pytest

from tests.support.api import EVERYTHING, Api, quote, single
from tests.support.paths import CACHE, ROOT
from tests.support.ports import free_port
from tests.support.requirements import require_file

FILE = ROOT / "docs/reference/openapi.json"
SPEC = json.loads(FILE.read_text())
ROUTES = {
    route["operationId"]: (method.upper(), path, route)
    for path, item in SPEC["paths"].items()
    for method, route in item.items()
    if method != "parameters"
}
MESSAGE = {"properties": {}, "routing_key": "x", "payload": "text", "payload_encoding": "string"}
POLICY = {"pattern": "^none$", "definition": {"max-length": 5}}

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
    ("convert_queue", {"type": "quorum"}),
    ("publish_message", MESSAGE),
    ("explain_route", {"routing_key": "x"}),
    ("browse_queue", {"count": 1}),
    ("get_messages", {"count": 1, "ackmode": "ack_requeue_true", "encoding": "auto"}),
    ("move_messages", {"destination": "other", "dry_run": True}),
    ("rebalance", {"dry_run": True}),
    ("rebalance", {}),
    ("set_config", {"content": "a"}),
    ("set_config", {"content": "b"}),
    ("import_definitions", {"queues": []}),
    ("enable_feature_flag", {}, "all"),
    ("change_login", None),
    ("run_command", {"operation": "list_users"}),
]
REMOVALS = """purge_queue delete_binding delete_queue delete_exchange clear_config clear_policy clear_operator_policy
clear_global_parameter close_user_connections clear_topic_permissions clear_permissions delete_user
delete_vhost reset_statistics cancel_rebalance""".split()


def resolved(part):
    if "$ref" not in part:
        return part
    _, _, section, name = part["$ref"].split("/")
    return SPEC["components"][section][name]


def check_content(described, value):
    schema = described["content"]["application/json"]["schema"]
    jsonschema.Draft202012Validator(schema | {"components": SPEC["components"]}).validate(value)


def call(api, route_id, body=None, *names, query=""):
    """Sends a request that the file allows, and checks that the file describes the response. Returns the response."""
    method, pattern, route = ROUTES[route_id]
    usual = {"vhost": "/", "node": api.node.name, "member": api.node.name, "port": "1", "within": "1", "unit": "days"}
    given = iter(names)

    def value_of(found):
        return quote(usual[found[1]] if found[1] in usual else next(given, "x"))

    if body is not None:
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


@pytest.fixture
def api(cluster):
    """The administrator of a node that has an object of most kinds."""
    administrator = single(cluster, f"registry.tcp.port = {free_port()}\n")
    for request in CREATIONS:
        succeeds(administrator, *request)
    administrator.node.channel().consume("other")
    return administrator


def test_validator_accepts_the_file():
    folder = require_file(CACHE / "openapi-validator", "tests/clients/install.sh")
    command = [sys.executable, "-S", "-m", "openapi_spec_validator", FILE]
    done = subprocess.run(command, env={"PYTHONPATH": folder}, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr


def test_file_has_the_routes_and_tags_that_a_node_lists(cluster):
    page = single(cluster).send("GET", "index.html", status=200).body.decode()
    listed = re.findall(r"<tr><td>(.*?)</td><td>(.*?)</td><td>(.*?)</td>", re.sub(r"\{.*?\}", "{}", page))
    described = [(verb, re.sub(r"\{.*?\}", "{}", path), one["x-required-tag"]) for verb, path, one in ROUTES.values()]
    assert sorted(described) == sorted(listed)


def test_responses_have_the_described_status_and_form(api):
    reads = [route_id for route_id, (method, _, _) in ROUTES.items() if method == "GET"]
    statuses = [call(api, route_id).status for route_id in reads]
    assert statuses.count(200) > len(reads) * 2 / 3, "most paths name an object that exists"
    succeeds(api, "import_configs", {"archive": call(api, "export_configs").json["archive"]})
    succeeds(api, "rollback_config", None, "x", "x", str(call(api, "config_history").json[0]["entry"]))
    for route_id in REMOVALS:
        succeeds(api, route_id)
    assert call(api, "delete_queue").status == 404
    assert call(Api(api.node, "guest:wrong"), "list_users").status == 401


def test_lists_have_the_described_pages_and_fields(api):
    for route_id, (_, _, route) in ROUTES.items():
        names = {resolved(parameter)["name"] for parameter in route.get("parameters", [])}
        if "page" in names and (response := call(api, route_id, query="?page=1&page_size=7")).status != 404:
            assert response.json["page_size"] == 7, route_id
        if "sort" in names and (response := call(api, route_id, query="?columns=no_such_field")).status == 200:
            assert not any(response.json), route_id
    for name in ("list_users", "list_policies", "list_permissions", "list_bindings", "list_configs"):
        assert call(api, name).json[0].keys() == SPEC["components"]["schemas"][name]["properties"].keys(), name
