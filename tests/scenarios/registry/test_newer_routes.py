"""The HTTP APIs v2 and v3 of Nacos."""

import pytest

from tests.support.registry.http_client import Http
from tests.support.registry.nodes import single


def data_of(client):
    """Returns a function that calls a route, and returns the data of its result."""

    def call(method, path, **parameters):
        reply = client.call(method, path, **parameters).json
        assert (reply["code"], reply["message"]) == (0, "success")
        return reply["data"]

    return call


@pytest.mark.parametrize("naming", ["/v2/ns", "/v3/admin/ns"])
def test_services_and_instances(cluster, naming):
    """A service and its instance are created, changed, listed and removed."""
    call, service = data_of(Http(single(cluster))), {"serviceName": "s"}
    instance = {**service, "ip": "10.0.0.1", "port": 80}
    assert call("POST", f"{naming}/service", **service, ephemeral=True) == "ok"
    call("PUT", f"{naming}/service", **service, protectThreshold=0.5)
    call("POST", f"{naming}/instance", **instance)
    call("PUT", f"{naming}/instance", **instance, weight=3)
    assert call("GET", f"{naming}/instance", **instance)["weight"] == 3
    shown = call("GET", f"{naming}/service", **service)
    assert (shown["serviceName"], shown["protectThreshold"], list(shown["clusterMap"])) == ("s", 0.5, ["DEFAULT"])
    hosts, services = call("GET", f"{naming}/instance/list", **service), call("GET", f"{naming}/service/list")
    if naming.startswith("/v2"):
        assert (hosts["hosts"][0]["port"], "s" in services["services"]) == (80, True)
    else:
        assert (hosts[0]["port"], "s" in [one["name"] for one in services["pageItems"]]) == (80, True)
    call("DELETE", f"{naming}/instance", **instance)
    call("DELETE", f"{naming}/service", **service)


def test_a_beat_of_v3_says_whether_its_instance_is_known(cluster):
    """The client must register again after the code 21003."""
    client, instance = Http(single(cluster)), {"serviceName": "s", "ip": "10.0.0.1", "port": 80}
    codes = [client.call("POST", "/v3/client/ns/instance", **instance, heartBeat=beat) for beat in (True, False, True)]
    assert [one.json["code"] for one in codes] == [21003, 0, 0]


def test_values_and_namespaces(cluster):
    """Both versions see the same value in a namespace, and errors have a code too."""
    client = Http(single(cluster))
    call, old = data_of(client), {"namespaceId": "dev", "dataId": "v", "group": "G"}
    new = {"namespaceId": "dev", "dataId": "v", "groupName": "G"}
    assert call("POST", "/v2/console/namespace", namespaceId="dev", namespaceName="Dev") is True
    call("PUT", "/v3/admin/core/namespace", namespaceId="dev", namespaceName="Trial")
    assert call("GET", "/v3/admin/core/namespace/list")[-1]["namespaceShowName"] == "Trial"
    assert call("POST", "/v2/cs/config", **old, content='"1"') is True
    assert call("GET", "/v3/client/cs/config", **new)["content"] == '"1"'
    call("POST", "/v3/admin/cs/config", **new, content="2")
    assert call("GET", "/v2/cs/config", **old) == "2"
    assert call("GET", "/v3/admin/cs/config/list", namespaceId="dev")["pageItems"][0]["groupName"] == "G"
    entry = call("GET", "/v2/cs/history/list", **old)["pageItems"][0]["id"]
    assert call("GET", "/v3/admin/cs/history", **new, nid=entry)["content"] == '"1"'
    call("DELETE", "/v3/admin/cs/config", **new)
    assert client.call("GET", "/v2/cs/config", 404, **old).json["code"] == 20004
    assert client.call("GET", "/v2/cs/config", 400).json["data"].startswith("Param")
    assert Http(client.node, None).call("GET", "/v2/cs/config", 403, **old).json["code"] == 10001
