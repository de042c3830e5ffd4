"""A node with the registry and the HTTP API, and the few requests of Nacos clients that tests of its operation need."""

import json
import urllib.parse
import urllib.request

from tests.support.api import single
from tests.support.ports import free_port


def with_registry(cluster, settings=""):
    """Starts one node whose registry is on, and returns the client of its administrator."""
    port = free_port(1000)
    api = single(cluster, f"registry.tcp.port = {port}\n{settings}")
    api.node.registry_port = port
    return api


def nacos(node, method, path, **form):
    """Sends a request of a Nacos client, and returns the body."""
    query = urllib.parse.urlencode({"username": "guest", "password": "guest", **form})
    request = urllib.request.Request(f"http://127.0.0.1:{node.registry_port}/nacos/v1/{path}?{query}", method=method)
    with urllib.request.urlopen(request, timeout=30) as response:
        return response.read().decode()


def register(node, port, service="shop", **form):
    nacos(node, "POST", "ns/instance", serviceName=service, ip="10.0.0.1", port=port, **form)


def listed_weights(node, service="shop"):
    """Returns what clients see, by port."""
    return {
        host["port"]: host["weight"]
        for host in json.loads(nacos(node, "GET", "ns/instance/list", serviceName=service))["hosts"]
    }
