"""docs/reference/openapi.json is valid, and a real node behaves as it says."""

import re
import subprocess
import sys

import pytest

from tests.clients.described_api import FILE, MESSAGE, POLICY, ROUTES, SPEC, call, populated, resolved, succeeds
from tests.support.api import Api, single
from tests.support.operated import operated
from tests.support.paths import CACHE
from tests.support.requirements import require_file

SCHEMAS = SPEC["components"]["schemas"]
SAMPLES = "?" + "&".join(f"{kind}_age=10&{kind}_incr=5" for kind in ("lengths", "msg_rates", "data_rates", "node_stats"))
# The objects whose names are not "x": the id of a route, and the names in its path.
OTHER_READS = [
    ("get_queue", "other"),
    ("get_queue", "own"),
    ("get_queue", "stream"),
    ("get_queue", "parts"),
    ("get_exchange", "later"),
    ("list_exchange_sources", "amq.direct"),
    ("list_unacked", "other"),
    ("list_partitions", "parts"),
    ("list_members", "x"),
    ("stream_status", "stream"),
]
# Valid requests whose arguments have limits or a choice of words: the id, the body, and the names in the path.
LIMITED = [
    ("publish_message", MESSAGE | {"payload": "AAAA"}),
    ("get_messages", {"count": 0, "ackmode": "ack_requeue_true", "encoding": "auto"}),
    ("browse_queue", {}, "stream"),
    ("set_policy", POLICY | {"definition": {"max-length-bytes": 1000}}, "limited"),
]
REMOVALS = """purge_queue delete_binding delete_queue delete_exchange clear_config clear_policy clear_operator_policy
clear_global_parameter close_user_connections clear_topic_permissions clear_permissions delete_user
delete_vhost reset_statistics cancel_rebalance""".split()


def fields_without_schema(value, schema, path=""):
    """Returns the paths of the fields that a schema with properties does not name."""
    schema = resolved(schema)
    if "oneOf" in schema:
        return fields_without_schema(value, schema["oneOf"][0], path)
    if isinstance(value, list):
        return {field for one in value for field in fields_without_schema(one, schema.get("items", {}), path)}
    if not isinstance(value, dict) or not schema.get("properties") or schema is SCHEMAS["Health"]:
        return set()
    missing = {path + name for name in value.keys() - schema["properties"].keys()}
    for name in value.keys() & schema["properties"].keys():
        missing |= fields_without_schema(value[name], schema["properties"][name], f"{path}{name}.")
    return missing


def values_at_limits(schema):
    """Returns the values at the edge of what a schema allows, and those just outside."""
    inside, outside = list(schema.get("enum", [])), ["other"] if "enum" in schema else []
    for limit, step in (("minimum", -1), ("maximum", 1)):
        if limit in schema:
            inside.append(schema[limit])
            outside.append(schema[limit] + step)
    return inside, outside


@pytest.fixture
def api(cluster):
    return populated(cluster)


def test_validator_accepts_the_file():
    directory = require_file(CACHE / "openapi-validator", "tests/clients/install.sh")
    command = [sys.executable, "-S", "-m", "openapi_spec_validator", FILE]
    done = subprocess.run(command, env={"PYTHONPATH": directory}, capture_output=True, text=True, check=False)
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


def test_every_field_of_an_object_has_its_described_type(api):
    succeeds(api, "declare_queue", {"arguments": {"x-dead-letter-exchange": "amq.direct"}}, "source")
    reads = [(route_id,) for route_id, (method, _, _) in ROUTES.items() if method == "GET"] + OTHER_READS
    reads += [(f"get_{kind}", call(api, f"list_{kind}s").json[0]["name"]) for kind in ("connection", "channel", "node")]
    seen = set()
    for route_id, *names in reads:
        response = call(api, route_id, None, *names, query=SAMPLES)
        assert response.status == 200 or not names, route_id
        if response.status == 200 and response.json:
            schema = ROUTES[route_id][2]["responses"]["200"]["content"]["application/json"]["schema"]
            assert not fields_without_schema(response.json, schema), route_id
            seen.update(re.findall(r"schemas/(\w+)", str(schema)))
    assert SCHEMAS.keys() - seen == {"Error", "Rate", "MessageStats", "Message", "PublishMessageResult", "PreviewPolicy"}


def test_objects_of_a_stopped_node_have_the_described_types(cluster):
    first, second, _ = operated(cluster)
    for queue, arguments in (("x", {}), ("parts", {"x-partitions": 3}), ("quorum", {"x-queue-type": "quorum"})):
        second.declare(queue=queue, durable=True, arguments=arguments)
    second.stop()
    api = Api(first)
    for read in (("list_nodes",), ("list_queues_detailed",), ("list_partitions", "parts"), ("quorum_status", "quorum")):
        succeeds(api, read[0], None, *read[1:])
    assert call(api, "get_queue").json["messages"] is None


def test_node_accepts_the_described_limits_and_words_and_no_others(api):
    for route_id, body, *names in LIMITED:
        arguments = ROUTES[route_id][2]["requestBody"]["content"]["application/json"]["schema"]["properties"]
        for name in arguments.keys() - {"partition"}:
            inside, outside = values_at_limits(arguments[name])
            for value in inside:
                succeeds(api, route_id, body | {name: value}, *names)
            for value in outside:
                response = call(api, route_id, body | {name: value}, *names, is_allowed=False)
                assert response.status == 400, f"{route_id} with {name} = {value}"
