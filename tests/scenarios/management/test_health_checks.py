"""Health checks over HTTP."""

import time

import pytest

from tests.support.api import Api, metric, single
from tests.support.certificates import Authority
from tests.support.operated import operated
from tests.support.ports import free_port
from tests.support.waiting import wait_for

OK = {"status": "ok"}


@pytest.mark.checklist("management", 77)
def test_memory_alarm_appears_everywhere(cluster):
    """A memory alarm appears in the health check, the states of connections, the node, the metric and the command."""
    api = single(cluster)
    node = api.node
    publisher = node.channel()
    node.connect()
    node.ctl("set_vm_memory_high_watermark", "0")
    wait_for(lambda: api.send("GET", "health/checks/alarms").status == 503, what="the alarm")
    assert api.get("health/checks/alarms", 503)["alarms"] == [{"node": node.name, "resource": "memory"}]
    publisher.publish("q")
    publisher.connection.expect("connection.blocked")
    assert sorted(one["state"] for one in api.get("connections")) == ["blocked", "blocking"]
    assert {one.get("blocked_reason") for one in api.get("connections")} == {"low on memory", None}
    assert api.get("nodes")[0]["mem_alarm"] is True
    assert metric(node, "rabbitmq_alarms_memory_used_watermark") == 1
    node.ctl("check_alarms", exit_code=69, output="Memory alarm")


@pytest.mark.checklist("management", 78)
def test_port_without_a_listener_gets_503(cluster):
    """The check of a port without a listener gets 503 with the open ports."""
    api = single(cluster)
    assert api.get(f"health/checks/port-listener/{api.node.port}") == {**OK, "port": api.node.port}
    found = api.get("health/checks/port-listener/1", 503)
    assert found["reason"] == "No active listener"
    assert found["missing"] == 1
    assert api.node.port in found["ports"]
    api.get("health/checks/port-listener/x", 400)


@pytest.mark.checklist("management", 79)
def test_protocol_without_a_listener_gets_503(cluster):
    """The check of a protocol without a listener gets 503 with the offered protocols."""
    api = single(cluster)
    assert api.get("health/checks/protocol-listener/amqp") == {**OK, "protocol": "amqp"}
    found = api.get("health/checks/protocol-listener/mqtt", 503)
    assert (found["missing"], set(found["protocols"])) == ("mqtt", {"amqp", "clustering", "http", "http/prometheus"})


@pytest.mark.checklist("management", 80)
def test_critical_nodes_are_named(cluster):
    """Each of two members of a quorum queue is quorum-critical; the owner of a queue without an in-sync mirror is
    critical."""
    rabbit, b = operated(cluster, ("rabbit", "b"))
    api = Api(rabbit)
    api.put("queues/%2F/q", {"durable": True})
    api.publish("q")
    api.put("policies/%2F/p", {"pattern": "q", "definition": {"ha-mode": "all", "ha-sync-mode": "manual"}})
    assert api.get("health/checks/node-is-quorum-critical")["status"] == "ok"
    api.put("queues/%2F/two", {"durable": True, "arguments": {"x-queue-type": "quorum"}})
    assert [queue["name"] for queue in api.get("health/checks/node-is-quorum-critical", 503)["queues"]] == ["two"]
    b.stop()
    wait_for(
        lambda: api.send("GET", "health/checks/node-is-mirror-sync-critical").status == 503, what="a critical node"
    )


@pytest.mark.checklist("management", 81)
def test_certificate_check_takes_all_units(cluster):
    """The check of certificates takes days, weeks, months and years."""
    certificate, key = Authority(cluster).certify("server")
    api = single(
        cluster, f"listeners.ssl.1 = {free_port()}\nssl_options.certfile = {certificate}\nssl_options.keyfile = {key}"
    )
    for unit in ("days", "weeks", "months", "years"):
        assert api.get(f"health/checks/certificate-expiration/0/{unit}") == OK
        assert api.get(f"health/checks/certificate-expiration/400/{unit}", 503)["expired"][0]["certfile"] == str(
            certificate
        )
    api.get("health/checks/certificate-expiration/1/hours", 400)


@pytest.mark.checklist("management", 82)
def test_healthy_node_passes_all_checks(cluster):
    """The aliveness test and the other checks pass on a healthy node."""
    api = single(cluster)
    checks = (
        "alarms",
        "local-alarms",
        "virtual-hosts",
        "is-in-service",
        "below-node-connection-limit",
        "metadata-store/initialized",
    )
    for path in ("aliveness-test/%2F", "healthchecks/node", *(f"health/checks/{name}" for name in checks)):
        assert api.get(path)["status"] == "ok", path


@pytest.mark.checklist("management", 83)
def test_drained_node_is_not_ready(cluster):
    """A drained node is not ready to serve clients."""
    api = single(cluster)
    for command, status in (("drain", 503), ("revive", 200)):
        api.node.ctl(command)
        api.get("health/checks/ready-to-serve-clients", status)


@pytest.mark.checklist("management", 84)
def test_stopped_member_is_listed(cluster):
    """A stopped node is listed as not running, and its durable queue as down."""
    rabbit, b, _ = operated(cluster)
    api = Api(rabbit)
    api.put("queues/%2F/q", {"durable": True, "node": b.name})
    assert api.get("queues/%2F/q")["node"] == b.name
    b.stop()
    wait_for(lambda: not api.get(f"nodes/{b.name}")["running"], what="the node is not running")
    assert (api.get("queues")[0]["state"], api.get("queues/%2F/q")["state"]) == ("down", "down")


def test_certificates_of_all_listeners_are_checked(cluster):
    """The certificates for clients, HTTP and other nodes appear in the check, the command and the metric."""
    authority = Authority(cluster)
    certificate, key = authority.certify("server")
    settings = (
        authority.settings("rabbit").read_text()
        + f"listeners.ssl.1 = {free_port()}\nmanagement.ssl.port = {free_port()}\n"
    )
    settings += "".join(
        f"{part}.certfile = {certificate}\n{part}.keyfile = {key}\n" for part in ("ssl_options", "management.ssl")
    )
    api = single(cluster, settings)
    expiring = api.get("health/checks/certificate-expiration/1/years", 503)["expired"]
    assert {one["protocol"] for one in expiring} == {"amqp/ssl", "https", "clustering"}
    api.node.ctl("certificates", output=str(certificate))
    series = f'rabbitmq_certificate_expiry_timestamp_seconds{{protocol="https",file="{certificate}"}}'
    assert round((metric(api.node, series) - time.time()) / 86_400) == 30, "the days until the certificate expires"


def test_metrics_show_a_broken_link(cluster):
    """The series that the cluster operator's alerts read show a node that is down."""
    a, b, *_ = operated(cluster)
    link = f'erlang_vm_dist_node_state{{peer="{b.name}"}}'
    wait_for(lambda: metric(a, link) == 3, what="the link is up")
    b.kill()
    wait_for(lambda: b.name not in a.status()["running_nodes"], what="b is marked as down")
    assert [metric(a, link), metric(a, "rabbitmq_unreachable_cluster_peers_count")] == [1, 1]
