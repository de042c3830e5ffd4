"""Registrations, queries and subscriptions."""

import time

from tests.support.registry.grpc_client import Grpc
from tests.support.registry.http_client import INSTANCE, SERVICE, SERVICES, Http
from tests.support.registry.nodes import add_vhost, await_earlier_pushes, formed, health, single
from tests.support.registry.payloads import GROUP, IP, instance, ports_of
from tests.support.speed import check_speed
from tests.support.waiting import wait_for


def test_both_protocols_share_instances_on_every_node(cluster):
    """An instance of either protocol is listed at once by its node, and is listed and pushed by every node."""
    members = formed(cluster)
    subscribers, ports = [Grpc(node).subscribe("s") for node in members], []
    for node in members:
        for client in (Grpc(node), Http(node)):
            ports.append(len(ports) + 1)
            client.register("s", ports[-1])
            assert client.ports("s") == ports, "the list after a client's own registration"
            for subscriber in subscribers:
                subscriber.await_list("s", ports)
    Http(members[0]).instance("DELETE", "s", 6)
    client = Grpc(members[1]).register("s", 7).deregister("s", 7)
    assert client.ports("s") == ports[:5]
    for node, subscriber in zip(members, subscribers):
        subscriber.await_list("s", ports[:5])
        assert (Http(node).ports("s"), subscriber.ports("s")) == (ports[:5], ports[:5])


def test_lists_have_the_form_that_clients_key_on(cluster):
    """The name is plain over gRPC and grouped over HTTP, the filter is repeated as sent, and an unknown service is
    an empty list."""
    node = single(cluster)
    grpc, http = Grpc(node), Http(node)
    for found, name in ((grpc.query("s"), "s"), (http.query("s"), f"{GROUP}@@s")):
        assert found["name"] == name
        assert found["groupName"] == GROUP
        assert found["clusters"] == ""
        assert found["hosts"] == []
        assert found["valid"] is True
    assert 1000 <= http.query("s")["cacheMillis"] <= 3000
    metadata = {"zone": '\u4e1c "a"'}
    grpc.register("s", 1, clusterName="", metadata=metadata)
    http.register("s", 2, clusterName="east", weight=0, metadata="a=b,c=d")
    http.register("s", 3, clusterName="west", enable=False)
    listed = instance(
        1, instanceId=f"{IP}#1#DEFAULT#{GROUP}@@s", clusterName="DEFAULT", serviceName=f"{GROUP}@@s", metadata=metadata
    )
    for found in (grpc.query("s"), http.query("s")):
        first, second = sorted(found["hosts"], key=lambda host: host["port"])
        assert {key: first[key] for key in listed} == listed
        assert (second["weight"], second["metadata"]) == (0, {"a": "b", "c": "d"})
    filtered = "west,east,none"
    for found in (
        grpc.query("s", cluster=filtered),
        http.query("s", clusters=filtered),
        grpc.subscribe("s", clusters=filtered).lists("s")[0],
    ):
        assert (found["clusters"], ports_of(found)) == (filtered, [2])
    assert http.instance("GET", "s", 2, clusterName="east").json["instanceId"] == f"{IP}#2#east#{GROUP}@@s"
    http.instance("GET", "s", 2, 404)


def test_groups_and_namespaces_keep_services_apart(cluster):
    """A service is named by namespace, group and name; 'public' is the default namespace; the list of services has
    pages."""
    node = single(cluster)
    add_vhost(node, "v")
    grpc, http = Grpc(node), Http(node)
    for name in ("x", "y", "z"):
        http.register(name, 1, groupName="g")
    http.register("h@@x", 2, groupName="g")
    Grpc(node, namespace="v").register("x", 3)
    Grpc(node, namespace="public").register("x", 4)
    assert [http.ports("g@@x"), grpc.ports("x", groupName="h"), http.ports("x", namespaceId="v"), grpc.ports("x")] == [
        [1],
        [2],
        [3],
        [4],
    ]
    pages = [http.call("GET", SERVICES, groupName="g", pageNo=number, pageSize=2).json for number in (1, 2, 3)]
    assert [page["count"] for page in pages] == [3] * 3
    assert sorted(name for page in pages for name in page["doms"]) == ["x", "y", "z"]
    found = grpc.call("ServiceListRequest", namespace="public", groupName="g", pageNo=1, pageSize=2**31 - 1)
    assert (found["count"], sorted(found["serviceNames"])) == (3, ["x", "y", "z"])
    Grpc(node, namespace="absent").register("x", 1, 403)


def test_invalid_instances_are_refused(cluster):
    """A missing or invalid field, and an instance of the other kind than its service, are refused with 400."""
    node = single(cluster)
    grpc, http = Grpc(node), Http(node)
    too_much = {"metadata": {"k": "v" * (16 << 10)}}, {"metadata": {str(key): "" for key in range(257)}}
    for wrong in ({"weight": 10001}, {"weight": -1}, {"clusterName": "a b"}, {"ip": ""}, *too_much):
        http.instance("POST", "s", 1, 400, **wrong)
        grpc.register("s", 1, 400, **wrong)
    for name, port in (("s", 65536), ("s", -1), ("", 1), ("a b", 1), ("@s", 1), ("\u4e1c", 1), ("s" * 513, 1)):
        http.instance("POST", name, port, 400)
        grpc.register(name, port, 400)
    http.service("POST", INSTANCE, "s", 400, ip=IP)
    assert http.ports("s") == []
    grpc.register("ephemeral", 1).register("ephemeral", 2, 400, ephemeral=False)
    grpc.register("persistent", 1, ephemeral=False).register("persistent", 2, 400)
    http.instance("POST", "persistent", 2, 400)


def test_a_connection_has_one_registration_per_service(cluster):
    """A registration or a batch replaces the former one, a deregistration removes it whatever it names, and HTTP
    cannot remove it."""
    node = single(cluster)
    client = Grpc(node).register("other", 9)
    assert client.register("s", 1).register("s", 2).ports("s") == [2]
    assert client.batch("s", (3, 4, 5)).ports("s") == [3, 4, 5]
    assert client.batch("s", (3, 5)).ports("s") == [3, 5]
    assert (Http(node).instance("DELETE", "s", 3).text, client.ports("s")) == ("ok", [3, 5])
    assert Grpc(node).deregister("s", 3).ports("s") == [3, 5]
    assert client.deregister("s", 77).deregister("s", 77).ports("s") == []
    assert client.ports("other") == [9]


def test_an_address_stays_until_its_last_connection_ends(cluster):
    """An address that two connections have registered, at one node or at two, is listed once and survives the end of
    either."""
    a, b, c = formed(cluster)
    subscriber = Grpc(c)
    for name, members, closed in (("w", (a, a), 0), ("x", (a, a), 1), ("y", (a, b), 0), ("z", (a, b), 1)):
        clients = [Grpc(node).batch(name, (1, port)) for port, node in enumerate(members, 10)]
        subscriber.subscribe(name).await_list(name, [1, 10, 11])
        clients.pop(closed).close()
        subscriber.await_list(name, [1, 11 - closed])
        subscriber.check_always_listed(name, 1)
        clients[0].close()
        subscriber.await_list(name, [])


def test_a_persistent_instance_outlives_its_client(cluster):
    """A persistent instance stays when its connection ends, until any client deregisters it."""
    node = single(cluster)
    client, subscriber = (
        Grpc(node).register("p", 1, ephemeral=False).register("p", 2, ephemeral=False).register("s", 1),
        Grpc(node),
    )
    client.close()
    subscriber.subscribe("s").await_list("s", [])
    assert [host["ephemeral"] for host in subscriber.query("p")["hosts"]] == [False, False]
    Http(node).instance("DELETE", "p", 1, ephemeral=False)
    assert subscriber.ports("p") == [2]
    assert subscriber.deregister("p", 2, ephemeral=False).ports("p") == []


def test_a_subscription_is_followed_by_a_push(cluster):
    """Each subscription gets a push, also a repeated one; pushes have unique ids and rising times, and end with the
    subscription."""
    node = single(cluster)
    client = Grpc(node).subscribe("s").subscribe("s").register("s", 1)
    client.await_list("s", [1])
    client.call("SubscribeServiceRequest", **client.service("s", subscribe=False))
    client.register("s", 2)
    await_earlier_pushes(client, node)
    assert [ports_of(one) for one in client.lists("s")] == [[], [], [1]]
    pushes = client.pushed("NotifySubscriberRequest")
    assert all(push["headers"] == {} and isinstance(push["requestId"], str) for push in pushes), pushes
    assert len({push["requestId"] for push in pushes}) == 3, "the number of ids"
    assert pushes[1]["serviceInfo"]["lastRefTime"] < pushes[2]["serviceInfo"]["lastRefTime"], pushes


def test_subscribers_end_with_the_last_list(cluster):
    """Subscriptions that race with a burst of changes at all nodes end with the last list, and never go back."""
    members = formed(cluster)
    providers, subscribers, streams = [Grpc(node) for node in members], [Grpc(node) for node in members * 5], []
    for step, subscriber in enumerate(subscribers * 2, 1):
        for number, client in enumerate(providers):
            body = client.service("s", type="registerInstance", instance=instance(100 * number + step))
            streams.append((client, client.send("InstanceRequest", **body)))
        if step <= len(subscribers):
            streams.append(
                (subscriber, subscriber.send("SubscribeServiceRequest", **subscriber.service("s", subscribe=True)))
            )
    assert {client.response(stream).code for client, stream in streams} == {200}
    for subscriber in subscribers:
        subscriber.await_list("s", [step, 100 + step, 200 + step])
        lists = subscriber.lists("s")
        for earlier, later in zip(lists, lists[1:]):
            assert earlier["hosts"] == later["hosts"] or earlier["lastRefTime"] < later["lastRefTime"], (earlier, later)
            assert sum(ports_of(earlier)) <= sum(ports_of(later)), (earlier, later)


def test_overrides_outlast_registrations(cluster):
    """An operator's weight, metadata and switch win over later registrations, also of a new connection at another
    node."""
    a, b, c = formed(cluster)

    def shown(found):
        return [(host["weight"], host["metadata"]) for host in found["hosts"]]

    operator, subscriber = Http(b), Grpc(c).subscribe("s")
    operator.instance("PUT", "s", 1, 400, weight=5)
    client = Grpc(a).register("s", 1, metadata={"own": "1", "both": "client"})
    operator.instance("PUT", "s", 1, weight=5, metadata={"both": "operator"})
    subscriber.await_list("s", [(5, {"own": "1", "both": "operator"})], shown)
    client.register("s", 1, weight=2, metadata={"own": "2", "both": "client"})
    subscriber.await_list("s", [(5, {"own": "2", "both": "operator"})], shown)
    client.close()
    subscriber.await_list("s", [])
    client = Grpc(c).register("s", 1)
    subscriber.await_list("s", [(5, {"both": "operator"})], shown)
    operator.instance("PUT", "s", 1, enabled=False)
    subscriber.await_list("s", [])
    assert client.register("s", 1).ports("s") == [], "the list after the drained instance has registered again"


def test_the_protect_threshold_lists_all_as_healthy(cluster):
    """At and below the threshold all instances are listed as healthy; above it, without settings or with healthyOnly
    they are not."""
    node = single(cluster)
    http, grpc = Http(node), Grpc(node).batch("s", (1,), healthy=False).subscribe("s")

    def shown(found):
        return found["reachProtectionThreshold"], health(found)

    assert shown(http.query("s")) == (False, {1: False}), "the list of a service without settings"
    Grpc(node).register("s", 2)
    for threshold, is_protected in ((0.4, False), (0.5, True), (0.6, True), (0, False)):
        http.service("PUT", SERVICE, "s", protectThreshold=threshold)
        wanted = is_protected, {1: is_protected, 2: True}
        assert [shown(http.query("s")), shown(grpc.query("s"))] == [wanted] * 2, (
            f"the lists with the threshold {threshold}"
        )
        grpc.await_list("s", wanted, shown)
        assert http.ports("s", healthyOnly=True) == [2]


def test_services_have_settings(cluster):
    """A service can be created, read, changed, and deleted while it has no instances."""
    http = Http(single(cluster))
    http.service("GET", SERVICE, "s", 400)
    assert http.service("POST", SERVICE, "s", protectThreshold=0.25, metadata={"a": "b"}).text == "ok"
    http.service("POST", SERVICE, "s", 400)
    http.service("PUT", SERVICE, "s", 400, protectThreshold=2)
    http.instance("POST", "s", 1, 400)
    http.register("s", 1, ephemeral=False, clusterName="east")
    found = http.service("GET", SERVICE, "s").json
    assert found["name"] == "s"
    assert found["groupName"] == GROUP
    assert found["protectThreshold"] == 0.25
    assert found["metadata"] == {"a": "b"}
    assert [one["name"] for one in found["clusters"]] == ["east"]
    http.service("DELETE", SERVICE, "s", 400)
    http.instance("DELETE", "s", 1, ephemeral=False, clusterName="east")
    http.service("DELETE", SERVICE, "s")
    http.service("GET", SERVICE, "s", 400)


def test_many_instances_cost_little_at_rest(cluster):
    """5,000 instances and 100 subscribers take at most 30 MB and 3 % of a core per node, and a change reaches all
    within a second."""
    members = formed(cluster)
    before = [node.memory() for node in members]
    for number in range(50):
        Grpc(members[number % 3]).batch(f"service{number}", range(100))
    subscribers = [Grpc(members[number % 3]).subscribe("s") for number in range(100)]
    began = time.monotonic()
    Http(members[0]).register("s", 1)
    for subscriber in subscribers:
        subscriber.await_list("s", [1])
    check_speed("the last push", time.monotonic() - began, 1.0)
    for node, memory in zip(members, before):
        assert node.memory() - memory < 30 << 20, f"{node.name} has grown by {(node.memory() - memory) >> 20} MB"

    def are_resting():
        used = [node.cpu_s() for node in members]
        time.sleep(1)  # the time of the measurement
        return all(node.cpu_s() - former < 0.03 for node, former in zip(members, used))

    wait_for(are_resting, what="each node uses less than 3 % of a core")
