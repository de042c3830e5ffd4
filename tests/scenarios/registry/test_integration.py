"""The registry as a part of the broker: settings, TLS, limits, alarms, vhosts, events and the broker's own service."""

import contextlib
import pathlib
import socket
import ssl
from http.client import HTTPException

from tests.support.amqp.connection import Connection
from tests.support.certificates import Authority
from tests.support.events import Listener
from tests.support.network import NamespacedNode, Network
from tests.support.ports import free_port
from tests.support.registry.grpc_client import OFFSET, Grpc, is_unavailable
from tests.support.registry.http_client import CONFIGS, INSTANCE, LOGIN, SERVICE, SHORT_LIFE, Http, changed_keys
from tests.support.registry.nodes import RegistryNode, add_user, add_vhost, formed, single, start_all
from tests.support.registry.payloads import GROUP, IP
from tests.support.waiting import WITHIN, wait_for

OURS = ("instance.", "service.", "config.")  # begin the routing keys of the registry's events


def is_open(host, port):
    with socket.socket() as probe:
        return probe.connect_ex((host, port)) == 0


def test_the_registry_is_off_without_a_port(cluster):
    """A node without the setting opens no port of the registry, and still replicates it for its peers."""
    a, b, c = members = [RegistryNode(cluster, name) for name in "abc"]
    settings = a.config.read_text()
    a.config.write_text(settings.replace("registry.tcp.port", "# registry.tcp.port"))
    start_all(cluster, members)
    sockets = set()
    for descriptor in pathlib.Path(f"/proc/{a.process.pid}/fd").iterdir():
        with contextlib.suppress(FileNotFoundError):  # it was closed just now, so it is no listener
            sockets.add(descriptor.readlink().name)
    rows = [
        row.split() for table in ("tcp", "tcp6") for row in pathlib.Path(f"/proc/net/{table}").read_text().splitlines()
    ]
    ports = {int(row[1].split(":")[1], 16) for row in rows if row[3] == "0A" and f"socket:[{row[9]}]" in sockets}
    assert ports == {a.port, a.cluster_port}, "the ports on which the node listens"
    c.kill()
    Http(b).publish("v", "x")
    Http(b).register("s", 1, metadata=SHORT_LIFE)
    Grpc(b).subscribe("s").await_list("s", [])
    c.start()
    a.config.write_text(settings)
    assert Http(a.restart()).value("v") == "x"


def test_the_ports_have_the_configured_address(cluster):
    """With registry.tcp.ip both ports listen only on that address."""
    node = single(cluster, **{"tcp.ip": "127.0.0.2"})
    for port in (node.registry_port, node.registry_port + OFFSET):
        wait_for(lambda port=port: is_open("127.0.0.2", port), what="the port is open")
        assert not is_open("127.0.0.1", port)


def test_guest_logs_in_only_from_this_host(cluster):
    """From another host guest gets no token and cannot use a password, while another user can."""
    network, config = Network(cluster, 1), cluster.directory / "far.conf"
    config.write_text("registry.tcp.port = 8848\nregistry.tcp.ip = 0.0.0.0\n")
    node = NamespacedNode(cluster, "a", ["--config", str(config)], network, 1)
    node.registry_port = 8848
    cluster.nodes.append(node)
    Grpc(node, add_user(node.start(), "u")).publish("v", "x")
    Http(node, None).call("POST", LOGIN, 403, username="guest", password="guest")
    Http(node, None).config("GET", CONFIGS, "v", 403, username="guest", password="guest")


def test_both_protocols_work_over_tls(cluster):
    """registry.ssl.port serves HTTPS, and gRPC with ALPN h2 on the port 1000 above; plain text gets nothing there."""
    authority, port = Authority(cluster), free_port(OFFSET)
    certificate, key = authority.certify("server")
    node = single(
        cluster,
        **{"ssl.port": port, "ssl.certfile": certificate, "ssl.keyfile": key, "ssl.cacertfile": authority.certificate},
    )
    node.tls_port, contexts = port, {}
    for protocol in ("h2", "http/1.1"):
        contexts[protocol] = ssl.create_default_context(cafile=authority.certificate)
        contexts[protocol].check_hostname = False
        contexts[protocol].set_alpn_protocols([protocol])
    token = Http(node, None, tls=contexts["http/1.1"]).login("guest", "guest")
    http, grpc = Http(node, token, tls=contexts["http/1.1"]), Grpc(node, token, tls=contexts["h2"]).subscribe("s")
    assert grpc.socket.selected_alpn_protocol() == "h2"
    http.register("s", 1)
    Grpc(node).register("s", 2)
    grpc.await_list("s", [1, 2])
    poll, text = http.poll(("v", "")), "x" * 300_000
    grpc.publish("v", text)
    assert (changed_keys(poll), http.value("v"), grpc.value("v")) == ([("v", GROUP)], text, text)
    node.registry_port = port
    for use in (lambda: Grpc(node), lambda: Http(node).value("v")):
        with contextlib.suppress(ConnectionError, HTTPException):
            raise AssertionError(f"the port for TLS serves plain text: {use()!s:.50}")


def test_counts_and_sizes_have_limits(cluster):
    """A change beyond a limit gets 400 with the name of the setting; replacing and removing still work."""
    node = single(cluster, instances_max=3, values_max=3, value_size_max=30_000, size_max=50_000)
    http, grpc = Http(node), Grpc(node).batch("s", (1, 2))
    http.register("t", 1)
    assert "registry.instances_max" in http.instance("POST", "t", 2, 400).text
    grpc.batch("s", (1, 2, 3), 400).batch("s", (4, 5)).register("s", 6)
    http.register("t", 2)
    assert "registry.value_size_max" in http.publish("a", "x" * 30_001, 400).text
    assert "registry.value_size_max" in grpc.publish("a", "x" * 30_001, 400)["message"]
    http.publish("a", "x" * 30_000)
    assert "registry.size_max" in http.publish("b", "x" * 30_000, 400).text
    http.publish("a", "y" * 30_000)
    for name in "bc":
        http.publish(name, "x")
    assert "registry.values_max" in grpc.publish("d", "x", 400)["message"]
    http.remove("a")
    http.publish("d", "x" * 30_000)


def test_history_drops_its_oldest_entries(cluster):
    """History keeps the newest entries within its limits per value and in all."""
    http = Http(single(cluster, history_entries_max=3, history_size_max=50_000))
    for text in "12345":
        http.publish("v", text)
    assert http.history("v") == [("U", "4"), ("U", "3"), ("U", "2")]
    for name in "abc":
        http.publish(name, "x" * 20_000)
    assert [len(http.history(name)) for name in "vabc"] == [0, 0, 1, 1]
    assert http.value("v") == "5"


def test_connections_have_a_limit(cluster):
    """A client beyond registry.connections_max is refused until another one has gone; those without a login take no
    place."""
    node = single(cluster, connections_max=5)
    token, clients = node.token, []
    for _ in range(5):
        Grpc(node, None)

    def connects():
        with contextlib.suppress(ConnectionError):
            clients.append(Grpc(node, token).subscribe("s"))
            return True
        return False

    wait_for(lambda: connects() and len(clients) == 5, what="five clients are connected")
    assert not connects(), "a sixth client is connected"
    assert [client.ports("s") for client in clients] == [[]] * 5
    clients[0].close()
    wait_for(connects, what="a new client is connected")


def test_an_alarm_refuses_only_what_needs_memory(cluster):
    """During the memory alarm of any node, additions are refused; reads, beats and removals work."""
    a, b, _ = formed(cluster)
    http, grpc = Http(a), Grpc(a).register("s", 1)
    http.register("s", 2)
    http.publish("v", "x")
    b.ctl("set_vm_memory_high_watermark", "0")
    wait_for(
        lambda: http.once("POST", CONFIGS, **grpc.key("probe", content="x")).status == 503, what="a publish is refused"
    )
    assert http.once("POST", INSTANCE, serviceName="s", ip=IP, port=3).status == 503
    assert is_unavailable(response := grpc.once("ConfigPublishRequest", **grpc.key("v", content="y"))), response
    for client in (http, Http(b)):
        assert (client.beat("s", 2)["code"], client.value("v"), client.ports("s")) == (10200, "x", [1, 2])
    http.remove("v")
    assert grpc.deregister("s", 1).ports("s") == [2]
    b.ctl("set_vm_memory_high_watermark", "0.6")
    http.publish("v", "y")


def test_a_deleted_vhost_takes_its_namespace_along(cluster):
    """Deleting a vhost removes its instances, values and history on every node, also after a restart."""
    a, b, c = formed(cluster)
    add_vhost(a, "t")
    Grpc(b, namespace="t").register("s", 1)
    http = Http(b, namespace="t")
    http.register("p", 1, ephemeral=False)
    for tenant in ("t", ""):
        http.publish("v", "x", tenant=tenant)
    b.ctl("delete_vhost", "t")
    http.publish("v", "x", 403)
    add_vhost(a, "t")
    for node in (a, b, c.restart()):
        client = Http(node, namespace="t")
        assert client.ports("s") == []
        assert client.ports("p") == []
        assert client.value("v") is None
        assert client.history("v") == []
        assert Http(node).value("v") == "x"


def test_a_deleted_vhost_closes_its_providers(cluster):
    """A provider whose vhost is deleted is closed, so that it registers again when the vhost returns."""
    node = single(cluster)
    add_vhost(node, "t")
    provider, other = Grpc(node, namespace="t").register("s", 1), Grpc(node).register("s", 2)
    node.ctl("delete_vhost", "t")
    provider.await_close()
    assert other.ports("s") == [2]


def test_the_running_nodes_are_a_service(cluster):
    """warren-amqp lists the running nodes with their AMQP ports, follows a kill and a return, and cannot be changed."""
    members = a, b, c = formed(cluster)

    def shown(found):
        return {host["metadata"]["node"]: host["port"] for host in found["hosts"]}

    subscriber = Grpc(a).subscribe("warren-amqp")
    subscriber.await_list("warren-amqp", {node.name: node.port for node in members}, shown)
    for host in Http(b).query("warren-amqp")["hosts"]:
        Connection((host["ip"], host["port"])).open().close()
    c.kill()
    subscriber.await_list("warren-amqp", {a.name: a.port, b.name: b.port}, shown)
    c.start()
    subscriber.await_list("warren-amqp", {node.name: node.port for node in members}, shown)
    subscriber.register("warren-amqp", 1, 400)
    assert "warren-amqp" in subscriber.call("ServiceListRequest", groupName=GROUP, pageNo=1, pageSize=9)["serviceNames"]


def test_changes_are_events(cluster):
    """Each change of an instance, a service or a value is one event on amq.rabbitmq.event, whichever node made it."""
    a, b, c = formed(cluster)
    events, http = Listener(c).channel, Http(b)

    def expect(key, name, **headers):
        message = wait_for(
            lambda: (one := events.expect("basic.deliver", within=WITHIN)).routing_key.startswith(OURS) and one
        )
        wanted, got = {"vhost": "/", "group": GROUP, "name": name, **headers}, message.properties["headers"]
        assert (message.routing_key, {header: got.get(header) for header in wanted}) == (key, wanted)

    address = {"ip": IP, "port": 1, "cluster": "DEFAULT"}
    http.register(
        "s", 1, metadata=SHORT_LIFE | {"preserved.heart.beat.timeout": "200", "preserved.ip.delete.timeout": "600000"}
    )
    expect("instance.registered", "s", **address)
    expect("instance.unhealthy", "s", **address)
    # The event comes from the leader. A beat heals only an instance that its own node knows as unhealthy.
    wait_for(lambda: not http.instance("GET", "s", 1).json["healthy"])
    http.beat("s", 1)
    expect("instance.healthy", "s", **address)
    expect("instance.unhealthy", "s", **address)
    http.instance("PUT", "s", 1, weight=2)
    expect("instance.overridden", "s", **address)
    Grpc(a).register("t", 1).close()
    expect("instance.registered", "t", **address)
    expect("instance.deregistered", "t", **address)
    for method, key in (("POST", "service.set"), ("DELETE", "service.deleted")):
        http.service(method, SERVICE, "u")
        expect(key, "u")
    http.publish("v", "x")
    expect("config.set", "v", user_who_performed_action="guest")
    Http(a).remove("v")
    expect("config.removed", "v", user_who_performed_action="guest")
