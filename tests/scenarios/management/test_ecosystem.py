"""Tools that use the HTTP API and the metrics, at a node that has joined a cluster of three."""

import sys
import urllib.parse

import pytest

from tests.support.api import EVERYTHING, Api, metric, names, quote
from tests.support.clients import confirming
from tests.support.operated import operated, tool
from tests.support.paths import CACHE
from tests.support.requirements import require_file
from tests.support.waiting import wait_for


def in_use(members):
    """Adds a queue with one ready and one unacked message on the first node. Returns the client of the last node."""
    api = Api(members[-1])
    channel = members[0].channel()
    channel.queue(queue="work", durable=True)
    channel.call("basic.qos", prefetch_count=1)
    channel.consume("work")
    api.publish("work")
    api.publish("work")
    channel.expect("basic.deliver")
    return api


def require(found, **types):
    """Checks that an object, or each object of a list, has the named fields with their types."""
    assert found, "no object"
    for one in found if isinstance(found, list) else [found]:
        wrong = [
            name for kind, fields in types.items() for name in fields.split() if type(one.get(name)).__name__ != kind
        ]
        assert wrong == [], "missing or mistyped fields"


@pytest.mark.checklist("management", 128)
def test_rabbitmqadmin_works(cluster):
    """All subcommands of rabbitmqadmin 1 work, unmodified."""
    program = require_file(CACHE / "rabbitmqadmin", "tests/clients/install.sh")
    api = in_use(operated(cluster))

    def admin(words, *more):
        text = tool(sys.executable, program, "-P", api.node.http_port, "-f", "tsv", *words.split(), *more)
        return [line.split("\t") for line in text.splitlines()[1:]]

    policy = 'pattern=^q definition={"max-length":5} apply-to=queues'
    objects = {
        "vhost name=v": "",
        "user name=u": "password=x tags=monitoring",
        "permission vhost=v user=u": "configure=.* write=.* read=.*",
        "vhost_limit vhost=v name=max-queues": "value=5",
        "exchange name=x": "type=topic",
        "queue name=q": 'arguments={"x-max-length":10}',
        "binding source=x destination=q destination_type=queue": "",
        "policy name=p": policy,
        "operator_policy name=p": policy,
        "parameter component=federation-upstream name=u": 'value={"uri":"amqp://"}',
    }
    for identity, content in objects.items():
        admin(f"declare {identity} {content}")
    lists = (
        "connections channels consumers exchanges queues bindings users vhosts permissions nodes parameters policies"
    )
    assert [name for name in f"{lists} operator_policies vhost_limits".split() if not admin(f"list {name}")] == []
    assert admin("show overview rabbitmq_version")[0][0][:5] == "3.13."
    admin("publish exchange=x routing_key= payload=hello")
    assert admin("get queue=q")[0][3] == "hello"
    admin("purge queue name=q")
    admin("export", cluster.directory / "export.json")
    for identity in reversed(objects):
        admin(f"delete {identity}")
    assert admin("list queues") == [["work", "2"]]
    admin("import", cluster.directory / "export.json")
    assert admin("list queues") == [["q", "0"], ["work", "2"]]
    admin("close connection", f"name={api.get('connections')[0]['name']}")


@pytest.mark.checklist("management", 129)
def test_responses_suit_rabbitmqadmin_2(cluster):
    """Responses have the fields and types that rabbitmqadmin 2 requires (its requests, not the tool)."""
    api = in_use(operated(cluster))
    numbers = "uptime run_queue processors fd_total proc_total mem_limit disk_free_limit"
    flags = "mem_alarm disk_free_alarm being_drained"
    require(api.get("nodes"), str="name os_pid rates_mode", int=numbers, bool=flags, list="enabled_plugins")
    require(api.get("connections"), str="name node protocol user", int="connected_at", dict="client_properties")
    require(
        api.get("queues/detailed"), str="name vhost type state", bool="durable auto_delete exclusive", dict="arguments"
    )
    numbers, maps = "prefetch_count consumer_timeout", "arguments queue channel_details"
    require(api.get("consumers"), str="consumer_tag", bool="active ack_required exclusive", int=numbers, dict=maps)
    require(api.get("users"), str="name password_hash", list="tags")
    require(api.get("vhosts"), str="name", dict="metadata")
    require(api.get("bindings"), str="source destination properties_key")
    require(api.get("definitions"), list="users vhosts permissions parameters policies queues exchanges bindings")
    require(api.get("feature-flags"), str="name desc doc_url state stability provided_by")
    require(api.get("deprecated-features"), str="name desc doc_url deprecation_phase provided_by")
    require(api.get(f"auth/attempts/{api.node.name}"), str="protocol", int="auth_attempts auth_attempts_failed")
    require(
        api.get(f"nodes/{api.node.name}/memory")["memory"], int="queue_procs binary reserved_unallocated", dict="total"
    )


@pytest.mark.checklist("management", 131)
def test_responses_suit_terraform(cluster):
    """Terraform's resources are read as they were written, and are not found after a destroy (its requests, not the
    tool)."""
    api = Api(operated(cluster)[-1])
    policy = {"pattern": "q", "priority": 1, "apply-to": "queues", "definition": {"max-length": 5}}
    resources = {
        "vhosts/v": {"description": "d", "tracing": False},
        "users/u": {"tags": ["management"]},
        "permissions/v/u": EVERYTHING,
        "exchanges/v/x": {"type": "fanout", "durable": False, "auto_delete": False, "arguments": {"a": "b"}},
        "queues/v/q": {"durable": True, "auto_delete": False, "arguments": {"x-message-ttl": 5_000_000_000}},
        "policies/v/p": policy,
        "operator-policies/v/p": policy,
    }
    for path, state in resources.items():
        api.put(path, state)
    binding = {"routing_key": "#", "arguments": {"a": 1}}
    key = urllib.parse.unquote(api.post("bindings/v/e/x/q/q", binding, 201).headers["Location"].split("/")[-1])
    resources[f"bindings/v/e/x/q/q/{quote(key)}"] = binding
    for path, state in reversed(resources.items()):
        found = api.get(path)
        assert {name: found.get(name) for name in state} == state, path
        api.delete(path)
        require(api.get(path, 404), str="error reason")


@pytest.mark.checklist("management", 132)
def test_responses_suit_keda(cluster):
    """KEDA finds length and rate of a queue by name and by pattern (its requests, not the tool)."""
    api = in_use(operated(cluster))
    page = api.get("queues/%2F?page=1&use_regex=true&pagination=false&name=%5Ewo.%2A&page_size=100")
    assert (page["page_count"], names(page["items"])) == (1, ["work"])
    for queue in (page["items"][0], api.get("queues/%2F/work")):
        assert (queue["messages"], queue["messages_ready"], queue["messages_unacknowledged"]) == (2, 1, 1)
        assert queue["message_stats"]["publish_details"]["rate"] >= 0


@pytest.mark.checklist("management", 133)
def test_responses_suit_telegraf_and_datadog(cluster):
    """An idle cluster has the fields that Telegraf and Datadog require (their requests, not the tools)."""
    api = Api(operated(cluster)[-1])
    require(
        api.get("overview"), dict="message_stats object_totals queue_totals", str="rabbitmq_version", list="listeners"
    )
    numbers = "disk_free fd_used mem_used proc_used run_queue sockets_used sockets_total uptime"
    require(api.get("nodes"), int=numbers, list="partitions", bool="running mem_alarm")
    for name in names(api.get("nodes")):
        require(api.get(f"nodes/{name}/memory"), dict="memory")
    require([one["message_stats"] for one in api.get("exchanges")], int="publish_in publish_out")
    assert [api.get(path) for path in ("queues", "connections", "federation-links")] == [[], [], []]


@pytest.mark.checklist("management", 134)
def test_responses_suit_flower(cluster):
    """The queues of a vhost have the columns of Flower's table (its request, not the tool)."""
    require(
        in_use(operated(cluster)).get("queues/%2F"),
        str="name",
        int="messages messages_ready messages_unacknowledged consumers",
    )


@pytest.mark.checklist("management", 136)
def test_helm_probes_follow_the_health(cluster):
    """The probes of the Helm chart pass on a healthy node, and readiness fails during an alarm."""
    node = operated(cluster)[0]
    shell = ("env", *(f"{name}={node.environment[name]}" for name in ("PATH", "WARREN_RUN_DIR", "HOME")), "sh", "-c")
    readiness = "rabbitmq-diagnostics -q check_running && rabbitmq-diagnostics -q check_local_alarms"
    tool(*shell, f"rabbitmq-diagnostics -q ping && rabbitmq-diagnostics -q check_port_connectivity && {readiness}")
    node.ctl("set_vm_memory_high_watermark", "0")
    wait_for(lambda: "memory" in node.ctl("alarms").lower(), what="the alarm")
    tool(*shell, readiness, exit_code=69)


def test_metrics_break_down_the_messages_of_a_queue(cluster):
    """The metrics for message sizes, persistence and the head's timestamp count a ready and an unacked message."""
    (node,) = operated(cluster, ("rabbit",))
    channel = confirming(node.channel())
    channel.queue(queue="q", durable=True)
    channel.publish_confirmed("q", bytes(10), timestamp=1000)
    channel.publish_confirmed("q", bytes(10), timestamp=2000, delivery_mode=2)
    channel.get("q", no_ack=False)
    expected = {"ready_ram": 1, "unacked_ram": 1, "ram": 2, "persistent": 1, "paged_out": 0, "paged_out_bytes": 0}
    expected |= {"bytes": 20, "unacked_bytes": 10, "ram_bytes": 20, "persistent_bytes": 10}
    assert {name: metric(node, f"rabbitmq_queue_messages_{name}") for name in expected} == expected
    assert metric(node, "rabbitmq_queue_head_message_timestamp") == 2000
