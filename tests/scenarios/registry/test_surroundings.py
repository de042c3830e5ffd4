"""What scripts and compose files do around a Nacos application, and what keeps namespaces apart."""

import contextlib
import os
import socket

from tests.support.registry.http_client import CONFIGS, NAMESPACES, Http
from tests.support.registry.nodes import RegistryNode, add_user, add_vhost, single
from tests.support.registry.payloads import GROUP
from tests.support.waiting import wait_for


def test_health_checks_need_no_login(cluster):
    """The paths that compose files ask for answer GET and HEAD."""
    stranger = Http(single(cluster), None)
    for path in "", "/", "/actuator/health", "/v3/admin/core/state/readiness":
        for method in "GET", "HEAD":
            stranger.call(method, path)


def test_idle_sockets_keep_nobody_out(cluster):
    """A client is served although another address has more idle sockets than the node has descriptors."""
    node = RegistryNode(cluster, "a")
    node.prefix = ("prlimit", "--nofile=400:400")
    node.start()
    with contextlib.ExitStack() as sockets:
        for _ in range(500):
            address = ("127.0.0.1", node.registry_port)
            sockets.enter_context(socket.create_connection(address, source_address=("127.0.0.9", 0)))
        Http(node).publish("served", "text")


def test_an_administrator_changes_namespaces(cluster):
    """A namespace is created once, renamed, and deleted only while it is empty."""
    node = single(cluster)
    admin, wanted = Http(node), {"customNamespaceId": "staging", "namespaceName": "Staging", "namespaceDesc": "a test"}
    Http(node, add_user(node, "ann")).call("POST", NAMESPACES, 403, **wanted)
    admin.call("POST", NAMESPACES, 400, **wanted | {"customNamespaceId": "a/b"})
    assert [admin.call("POST", NAMESPACES, **wanted).text for _ in range(2)] == ["true", "false"]
    admin.call("PUT", NAMESPACES, namespace="staging", namespaceShowName="Trial", namespaceDesc="of: all")
    user = Http(node, namespace="staging")
    user.publish("v", "text")
    listed = admin.call("GET", NAMESPACES).json["data"][-1]
    assert (listed["namespaceShowName"], listed["namespaceDesc"], listed["configCount"]) == ("Trial", "of: all", 1)
    admin.call("DELETE", NAMESPACES, 400, namespaceId="staging")
    user.remove("v")
    assert admin.call("DELETE", NAMESPACES, namespaceId="staging").text == "true"
    assert [row["name"] for row in node.rows("list_vhosts")] == ["/"]


def test_metadata_has_room_for_many_methods(cluster):
    """The methods of a large Dubbo service fit by default."""
    methods = {"methods": ",".join(f"findCustomerOrdersByCriterion{number}" for number in range(100))}
    Http(single(cluster)).register("s", 1, metadata=methods)


def test_one_vhost_cannot_fill_the_registry(cluster):
    """The last fifth of a limit stays for vhosts that use little."""
    node = single(cluster, values_max=10)
    add_vhost(node, "other")
    greedy = Http(node)
    for number in range(8):
        greedy.publish(f"v{number}", "text")
    greedy.publish("more", "text", status=400)
    Http(node, namespace="other").publish("v", "text")


def test_slow_names_of_one_vhost_do_not_delay_the_probes_of_another(cluster):
    """An instance becomes healthy while the lookups of many names of another vhost hang."""
    # The resolver reads this file before it asks a name server for a name without dots, and so waits for ever.
    os.mkfifo(aliases := cluster.directory / "aliases")
    cluster.environment["HOSTALIASES"] = str(aliases)
    node = single(cluster, probes="true")
    add_vhost(node, "other")
    threads = len(list(node.thread_states()))
    for number in range(80):
        Http(node, namespace="other").register("slow", 1, ip=f"gone{number}", ephemeral=False)
    wait_for(lambda: len(list(node.thread_states())) >= threads + 4, what="several lookups hang")
    with socket.create_server(("127.0.0.1", 0)) as server:
        client = Http(node)
        client.register("db", server.getsockname()[1], ip="localhost", ephemeral=False, healthy=False)
        wait_for(lambda: client.query("db")["hosts"][0]["healthy"], what="the instance is healthy")


def test_a_web_page_is_not_the_anonymous_user(cluster):
    """A request from this host is refused under a name that a stranger may have pointed at it."""
    client = Http(single(cluster, anonymous_user="guest"), None)
    client.publish("v", "secret")
    for host, status in ("page.example.test", 403), ("localhost", 200):
        client.call("GET", CONFIGS, status, headers={"Host": host}, dataId="v", group=GROUP)
