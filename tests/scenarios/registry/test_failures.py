"""Nodes that are killed, stopped, partitioned and restarted."""

import concurrent.futures
import contextlib
import time

from tests.support.network import cut, three_nodes
from tests.support.registry.grpc_client import Grpc, is_unavailable
from tests.support.registry.http_client import (
    BEAT,
    CONFIGS,
    INSTANCE,
    INSTANCES,
    LIVENESS,
    LOGIN,
    READINESS,
    SHORT_LIFE,
    Beats,
    Http,
    changed_keys,
    md5,
)
from tests.support.registry.nodes import RegistryNode, formed, leader_first
from tests.support.registry.payloads import GROUP, IP, instance
from tests.support.waiting import wait_for

GRACE_MS = 4000
LOST = 999  # the port of a provider that does not register again


def providers_move(victim, survivor, end, count):
    """Returns the former connections of the providers."""
    ports = list(range(1, count + 1))
    former, spare = [Grpc(victim).register("s", port) for port in (*ports, LOST)], [Grpc(survivor) for _ in ports]
    subscriber = Grpc(survivor).subscribe("s")
    subscriber.await_list("s", [*ports, LOST])
    began = time.monotonic()
    end()
    with concurrent.futures.ThreadPoolExecutor(count) as pool:
        list(pool.map(lambda client, port: client.register("s", port), spare, ports))
    subscriber.await_list("s", ports)
    assert time.monotonic() - began > GRACE_MS / 1000, "an instance went before the end of the grace period"
    subscriber.check_always_listed("s", *ports)
    return former


def test_providers_of_a_killed_node_stay_listed(cluster):
    """No subscriber misses a provider that moves from the killed leader to another node; one that died with it goes
    after the grace period."""
    leader, follower, _ = leader_first(formed(cluster, grace_period=GRACE_MS))
    providers_move(leader, follower, leader.kill, 30)


def test_a_stopping_node_sends_its_clients_away(cluster):
    """A node that stops asks its clients to reconnect, and their instances get the grace period."""
    leader, follower, _ = leader_first(formed(cluster, grace_period=GRACE_MS))
    for client in providers_move(follower, leader, follower.stop, 3):
        client.await_close()
        assert client.pushed("ConnectResetRequest"), client.pushes


def test_a_draining_node_sends_its_clients_away(cluster):
    """A node that is drained asks its clients to reconnect, their instances get the grace period, and it is ready
    again when revived."""
    a, b, _ = formed(cluster, grace_period=GRACE_MS)
    for client in providers_move(b, a, lambda: b.ctl("drain"), 3):
        client.await_close()
        assert client.pushed("ConnectResetRequest"), client.pushes
    assert Http(b, None).once("GET", READINESS).status == 503
    b.ctl("revive")
    assert Http(b).ports("s") == [1, 2, 3]


def test_providers_of_a_paused_node_stay_listed(cluster):
    """A node that was marked down and thaws within the grace period may close its providers, but their instances
    stay."""
    members = a, b, c = leader_first(formed(cluster, settings="cluster_down_after = 1000\n", grace_period=600_000))
    Grpc(c).register("s", 1)
    subscriber = Grpc(a).subscribe("s")
    c.freeze()
    cluster.await_running(a, b)
    c.thaw_and_rejoin()
    cluster.await_running(*members)
    Http(c).register("s", 2)
    subscriber.await_list("s", [1, 2])
    subscriber.check_always_listed("s", 1)


def fill(node):
    client = Http(node)
    for text in ("old", "new"):
        client.publish("v", text)
    client.register("p", 1, ephemeral=False)
    client.instance("PUT", "p", 1, weight=7, ephemeral=False)


def check_filled(node, token):
    client = Http(node, token)
    assert client.value("v") == "new", f"the value at {node.short}"
    assert client.history("v") == [("U", "old"), ("I", "old")], f"the value at {node.short}"
    assert [(host["port"], host["weight"]) for host in client.query("p")["hosts"]] == [(1, 7)], (
        f"the persistent instance at {node.short}"
    )


def restart_all(cluster, end):
    members = a, b, c = formed(cluster, grace_period=GRACE_MS + 2000)
    fill(a)
    for node, port in ((a, 1), (c, 2), (c, LOST)):
        Grpc(node).register("s", port)
    Beats(members, "s", 3)
    end(members)
    for node in members:
        node.launch()
    subscriber = Grpc(b.await_serving(), a.token).subscribe("s")
    for port in (1, 2):
        Grpc(b, a.token).register("s", port)
    for node in members:
        check_filled(node.await_serving(), a.token)
    subscriber.await_list("s", [1, 2, 3])
    subscriber.check_always_listed("s", 1, 2, 3)


def test_a_crash_of_all_nodes_loses_nothing(cluster):
    """After all nodes were killed, values, history, persistent instances and tokens are there, and no list lacks an
    ephemeral instance."""

    def kill(members):
        for step in (RegistryNode.freeze, RegistryNode.kill):
            for node in members:
                step(node)

    restart_all(cluster, kill)


def test_a_restart_of_all_nodes_loses_nothing(cluster):
    """After all nodes were stopped, values, history, persistent instances and tokens are there, and no list lacks an
    ephemeral instance."""
    restart_all(cluster, lambda members: [node.stop() for node in members])


def status_of(client, path, **parameters):
    with contextlib.suppress(ConnectionRefusedError):
        return client.once("GET", path, **parameters).status
    return None


def test_a_starting_node_is_unavailable_until_it_has_caught_up(cluster):
    """A node that waits for its cluster is alive but not ready, and refuses requests; its first answer has the
    changes that it missed."""
    a, b, c = formed(cluster)
    client, key = Http(c), {"dataId": "v", "group": GROUP}
    c.stop()
    fill(a)
    b.stop()
    a.stop()
    c.launch()
    assert wait_for(lambda: status_of(client, LIVENESS), what="the port is open") == 200
    assert [
        status_of(client, READINESS),
        status_of(client, CONFIGS, **key),
        status_of(client, INSTANCES, serviceName="p"),
    ] == [503] * 3
    assert Http(c, None).once("POST", LOGIN, username="guest", password="guest").status == 503
    response = Grpc(c, set_up=False).once("ServerCheckRequest")
    assert is_unavailable(response), response
    a.launch()
    b.launch()
    assert client.value("v") == "new"
    client.call("GET", READINESS)
    check_filled(c, True)


def test_a_node_catches_up_from_a_snapshot(cluster):
    """A disc node whose log was replaced while it was away, and a new ram node, get the registry from a snapshot,
    also after a restart."""
    a, b = formed(cluster, ("disc", "disc"))
    Http(b).publish("removed", "x")
    # The survivor of two disc nodes begins a new generation, whose log has no entries for the other node.
    b.kill()
    # A write that is refused before then may be committed nevertheless, and its repetition would be in the history.
    cluster.await_running(a)
    fill(a)
    Http(a).remove("removed")
    provider = Grpc(a).register("s", 1)
    members = [
        b.start(),
        RegistryNode(cluster, "c").start("--join", f"localhost:{a.cluster_port}", "--node-type", "ram"),
    ]
    for node in members:
        cluster.await_running(a, *members)
        check_filled(node, a.token)
        node.restart()
    subscribers = [Grpc(node).subscribe("s") for node in members]
    for node in members:
        check_filled(node, a.token)
        assert (Http(node).value("removed"), Http(node).ports("s")) == (None, [1])
    provider.close()
    for subscriber in subscribers:
        subscriber.await_list("s", [])


def test_a_snapshot_replaces_a_compacted_log(cluster):
    """A node that thaws after the log was compacted gets a snapshot, and its clients learn of the changes or are
    closed."""
    a, b, c = leader_first(formed(cluster, settings="cluster_down_after = 1500\n", history_size_max=10_000))
    client = Grpc(c).subscribe("p")
    client.listen("v")
    c.freeze()
    cluster.await_running(a, b)
    fill(a)
    for number in range(9):  # the log is compacted after 16 MiB
        Http(a).publish("long", str(number) * 2_000_000)
    Http(a).publish("last", "x")
    c.thaw()
    with contextlib.suppress(ConnectionError):  # a client that is closed subscribes again
        client.await_list("p", [1])
        client.await_notice("v")
    Http(c).await_value("last", "x")
    assert (Http(c).value("long"), Http(c).value("v"), Http(c).ports("p")) == ("8" * 2_000_000, "new", [1])


def test_definitions_need_a_disc_node(cluster):
    """Without a disc node, ram nodes refuse values and persistent instances, and still serve reads and ephemeral
    instances."""
    a, b, c = formed(cluster, ("disc", "ram", "ram"))
    fill(b)
    subscriber = Grpc(c).subscribe("s")
    a.kill()
    cluster.await_running(b, c)
    grpc, http = Grpc(b).register("s", 1), Http(b)
    http.register("s", 2)
    subscriber.await_list("s", [1, 2])
    check_refuses_definitions(grpc, http)
    check_filled(c, True)
    a.start()
    cluster.await_running(a, b, c)
    check_filled(a, True)
    http.publish("v", "accepted")
    Http(a).await_ports("s", [1, 2])


def check_refuses_definitions(grpc, http):
    persistent = grpc.service("p", type="registerInstance", instance=instance(2, ephemeral=False))
    value = grpc.key("v", content="x")
    for kind, body in (
        ("ConfigPublishRequest", value),
        ("ConfigRemoveRequest", value),
        ("PersistentInstanceRequest", persistent),
    ):
        assert is_unavailable(response := grpc.once(kind, **body)), response
    assert http.once("POST", CONFIGS, **value).status == 503
    assert http.once("POST", INSTANCE, serviceName="p", ip=IP, port=2, ephemeral=False).status == 503


def separable(cluster, *settings):
    registry = (
        "registry.tcp.port = 8848",
        "registry.tcp.ip = 0.0.0.0",
        "registry.idle_timeout = 600000",
        "registry.probes = false",
    )
    members = three_nodes(cluster, *registry, "shard_poll_time = 0", "cluster_down_after = 1500", *settings)
    for node in members:
        node.registry_port = 8848
        node.token = Http(node, None).login("guest", "guest")
    return members


def test_a_minority_serves_what_it_knows(cluster):
    """A partitioned node serves reads, refuses changes and beats, expires nothing and calls no value absent;
    afterwards all nodes agree."""
    members = a, b, c = leader_first(separable(cluster))
    fill(a)
    Http(a).register("s", 1, metadata=SHORT_LIFE | {"preserved.ip.delete.timeout": "5000"})
    grpc, http = Grpc(a).subscribe("s"), Http(a)
    grpc.listen("later")
    with cut((a, b), (a, c)):
        wait_for(
            lambda: status_of(http, CONFIGS, **grpc.key("later")) == 503,
            what="the minority knows that it has no leader",
        )
        cluster.await_running(b, c)
        Http(b).publish("later", "x")
        majority = Grpc(c).register("s", 2).subscribe("s")
        majority.await_list("s", [2])
        check_filled(a, True)
        assert (grpc.value("v"), http.ports("s"), grpc.ports("s")) == ("new", [1], [1])
        check_refuses_definitions(grpc, http)
        assert http.once("PUT", BEAT, serviceName="s", ip=IP, port=1).status == 503
        assert status_of(http, CONFIGS, **grpc.key("later")) == 503
        assert is_unavailable(response := grpc.once("ConfigQueryRequest", **grpc.key("later"))), response
        assert changed_keys(http.poll(("later", md5("x")), holds=False)) == []
    cluster.await_running(*members)
    with contextlib.suppress(ConnectionError):  # a client that is closed subscribes again
        grpc.await_list("s", [2])
        grpc.await_notice("later")
    for node in members:
        Http(node).await_value("later", "x")
        check_filled(node, True)
        assert Http(node).query("s")["hosts"] == majority.query("s")["hosts"]


def test_a_provider_in_a_minority_is_made_to_register_again(cluster):
    """When a partition has outlasted the grace period, the node closes the providers whose instances the majority
    removed."""
    a, b, c = separable(cluster, "registry.grace_period = 500")
    provider, subscriber = Grpc(a).register("s", 1), Grpc(b).subscribe("s")
    subscriber.await_list("s", [1])
    with cut((a, b), (a, c)):
        subscriber.await_list("s", [])
    provider.await_close()
    cluster.await_running(a, b, c)
    Grpc(a).register("s", 1)
    subscriber.await_list("s", [1])
