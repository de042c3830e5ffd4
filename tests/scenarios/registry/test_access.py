"""Authentication, tokens and permissions."""

import time
import urllib.error

import pytest

from tests.support.auth.servers import Service
from tests.support.ports import free_port
from tests.support.registry.grpc_client import Grpc
from tests.support.registry.http_client import (
    BEAT,
    CONFIGS,
    HISTORY,
    INSTANCE,
    INSTANCES,
    LISTENER,
    LIVENESS,
    LOGIN,
    NAMESPACES,
    READINESS,
    SERVICE,
    SERVICES,
    Http,
    finish,
    records,
)
from tests.support.registry.nodes import add_user, add_vhost, await_earlier_pushes, formed, single
from tests.support.registry.operated import nacos
from tests.support.registry.payloads import GROUP, IP, instance
from tests.support.waiting import wait_for

OF_INSTANCE = {"serviceName": "s", "ip": IP, "port": 1}
OF_VALUE = {"dataId": "v", "group": GROUP}
PAGE = {"pageNo": 1, "pageSize": 10}
READING_ROUTES = [
    ("GET", INSTANCE, OF_INSTANCE),
    ("GET", INSTANCES, {"serviceName": "s"}),
    ("GET", SERVICE, {"serviceName": "s"}),
    ("GET", SERVICES, PAGE),
    ("GET", CONFIGS, OF_VALUE),
    ("GET", CONFIGS, {"search": "blur", "dataId": "*", "group": "", **PAGE}),
    ("GET", HISTORY, {"search": "accurate", **OF_VALUE, **PAGE}),
    ("POST", LISTENER, {"headers": {"Long-Pulling-Timeout": "30000"}, **records(("v", ""))}),
]
WRITING_ROUTES = [
    ("POST", INSTANCE, OF_INSTANCE | {"port": 2}),
    ("PUT", INSTANCE, OF_INSTANCE | {"weight": 5}),
    ("DELETE", INSTANCE, OF_INSTANCE),
    ("PUT", BEAT, OF_INSTANCE),
    ("PUT", BEAT, {"serviceName": "s", "beat": {"ip": IP, "port": 3, "cluster": "DEFAULT", "serviceName": "s"}}),
    ("POST", SERVICE, {"serviceName": "new"}),
    ("PUT", SERVICE, {"serviceName": "s", "protectThreshold": 1}),
    ("DELETE", SERVICE, {"serviceName": "s"}),
    ("POST", CONFIGS, OF_VALUE | {"content": "changed"}),
    ("DELETE", CONFIGS, OF_VALUE),
]
OF_SERVICE = {"namespace": "", "groupName": GROUP, "serviceName": "s"}
READING_REQUESTS = [
    ("ServiceQueryRequest", OF_SERVICE),
    ("SubscribeServiceRequest", OF_SERVICE | {"subscribe": True}),
    ("ServiceListRequest", OF_SERVICE | PAGE),
    ("ConfigQueryRequest", OF_VALUE),
    ("ConfigBatchListenRequest", {"listen": True, "configListenContexts": [OF_VALUE]}),
]
WRITING_REQUESTS = [
    ("InstanceRequest", OF_SERVICE | {"type": "registerInstance", "instance": instance(4)}),
    ("InstanceRequest", OF_SERVICE | {"type": "deregisterInstance", "instance": instance(1)}),
    ("PersistentInstanceRequest", OF_SERVICE | {"type": "registerInstance", "instance": instance(5, ephemeral=False)}),
    (
        "PersistentInstanceRequest",
        OF_SERVICE | {"type": "deregisterInstance", "instance": instance(1, ephemeral=False)},
    ),
    ("BatchInstanceRequest", OF_SERVICE | {"type": "batchRegisterInstance", "instances": [instance(6)]}),
    ("ConfigPublishRequest", OF_VALUE | {"content": "changed"}),
    ("ConfigRemoveRequest", OF_VALUE),
]


def expect(code, node, token, routes, requests):
    for method, path, parameters in routes:
        Http(node, token).call(method, path, code, **parameters)
    client = Grpc(node, token)
    for kind, body in requests:
        client.call(kind, code, **body)


def filled(node):
    client = Http(node)
    client.register(
        "s", 1, metadata={"preserved.heart.beat.timeout": "600000", "preserved.ip.delete.timeout": "600000"}
    )
    client.publish("v", "secret")
    return client


def check_unchanged(client):
    assert [(host["port"], host["weight"]) for host in client.query("s")["hosts"]] == [(1, 1)]
    assert client.value("v") == "secret"


def test_every_route_and_request_needs_a_valid_token(cluster):
    """No token, a forged one, one of a deleted user or a changed password, and rights in another namespace are all
    refused with 403."""
    node = single(cluster)
    client = filled(node)
    entry = client.config("GET", HISTORY, "v", search="accurate", **PAGE).json["pageItems"][0]
    routes = [*READING_ROUTES, ("GET", HISTORY, OF_VALUE | {"nid": entry["id"]})]
    add_vhost(node, "other")
    deleted, changed, foreign = (
        add_user(node, "deleted"),
        add_user(node, "changed"),
        add_user(node, "foreign", vhost="other"),
    )
    for token in (deleted, changed):
        expect(200, node, token, routes, READING_REQUESTS)
    node.ctl("delete_user", "deleted")
    node.ctl("change_password", "changed", "new")
    forged = node.token[:-1] + ("1" if node.token.endswith("0") else "0")
    for token in (None, "x", "..", forged, node.token[:-8], deleted, changed, foreign):
        expect(403, node, token, routes + WRITING_ROUTES, READING_REQUESTS + WRITING_REQUESTS)
        Http(node, token).call("GET", NAMESPACES, 200 if token == foreign else 403)
    assert [one["namespace"] for one in Http(node, foreign).call("GET", NAMESPACES).json["data"]] == ["other"]
    Http(node, None).call("GET", CONFIGS, 403, headers={"User-Agent": "Nacos-Server"}, **OF_VALUE)
    check_unchanged(client)


def test_permissions_match_the_names_of_services_and_values(cluster):
    """Reading needs the read permission and changing the write permission; lists leave out what the user may not
    read."""
    node = single(cluster)
    client = filled(node)
    reader = add_user(node, "reader", write="^$")
    expect(200, node, reader, READING_ROUTES, READING_REQUESTS)
    expect(403, node, reader, WRITING_ROUTES, WRITING_REQUESTS)
    check_unchanged(client)
    pattern = f"^(service:{GROUP}:mine|config:{GROUP}:own)$"
    narrow = Http(node, add_user(node, "narrow", pattern, pattern))
    narrow.register("mine", 1)
    narrow.publish("own", "x")
    narrow.instance("POST", "own", 1, 403)
    narrow.instance("POST", "mine", 1, 403, groupName="other")
    narrow.instance("POST", "other@@mine", 1, 403, groupName=GROUP)
    narrow.publish("mine", "x", 403)
    narrow.config("GET", CONFIGS, "v", 403)
    assert narrow.call("GET", SERVICES, **PAGE).json == {"count": 1, "doms": ["mine"]}
    assert [row["dataId"] for row in narrow.config("GET", CONFIGS, "", search="blur", **PAGE).json["pageItems"]] == [
        "own"
    ]
    entry = client.config("GET", HISTORY, "v", search="accurate", **PAGE).json["pageItems"][0]
    narrow.config("GET", HISTORY, "own", 404, nid=entry["id"])


def test_each_record_of_a_listener_is_checked(cluster):
    """One record without the right refuses a listen request or a long poll, and no change of it is pushed."""
    node = single(cluster)
    add_vhost(node, "other")
    token = add_user(node, "u", read=":(own|marker)$")
    client = Grpc(node, token)
    for name, tenant in (("secret", ""), ("own", "other")):
        contexts = [client.key("own"), client.key(name, tenant=tenant), client.key("own")]
        client.call("ConfigBatchListenRequest", 403, listen=True, configListenContexts=contexts)
        assert finish(Http(node, token).poll(("own", ""), (name, "", tenant), ("own", ""))).status == 403
        Http(node, namespace=tenant).publish(name, "x")
    await_earlier_pushes(client, node)
    assert client.notices("secret") + client.notices("own") == []


def test_pushes_stop_when_a_right_is_withdrawn(cluster):
    """A subscriber or listener whose read permission or user has gone gets no push of the next change, and is sent
    away."""
    node = single(cluster)
    writer = Http(node)
    for port, (name, *words) in enumerate((("u", "set_permissions", "u", "^$", "^$", "^$"), ("w", "delete_user", "w"))):
        token = add_user(node, name)
        subscriber, listener = Grpc(node, token).subscribe("s"), Grpc(node, token)
        listener.listen(name)
        writer.publish(name, "1")
        listener.await_notice(name)
        node.ctl(*words)
        writer.register("s", port)
        writer.publish(name, "2")
        for client in (subscriber, listener):
            client.await_close()
        assert (len(subscriber.lists("s")), len(listener.notices(name))) == (1, 1), "the numbers of pushes"


def test_a_login_gives_a_token_for_all_nodes(cluster):
    """Each login route gives a token that holds on every node, as a parameter or a header; a password in a request
    works too."""
    a, b, c = formed(cluster)
    add_user(a, "u")
    filled(b)
    for path in (LOGIN, "/v1/auth/login", "/v3/auth/user/login"):
        answer = Http(a, None).call("POST", f"{path}?username=u", password="u").json
        assert answer | {"accessToken": ""} == {
            "accessToken": "",
            "tokenTtl": 18000,
            "globalAdmin": False,
            "username": "u",
        }
    token = answer["accessToken"]
    for node in (a, b, c):
        Http(node, token).await_value("v", "secret")
        for headers in ({"accessToken": token}, {"Authorization": f"Bearer {token}"}):
            Http(node, None).config("GET", CONFIGS, "v", headers=headers)
        Http(node, None).config("GET", CONFIGS, "v", username="u", password="u")
        Http(node, None).config("GET", CONFIGS, "v", 403, username="u", password="wrong")
        Grpc(node, None).call("ConfigQueryRequest", headers={"accessToken": token}, **OF_VALUE)
        assert token not in node.log(), "the log has a token"
    refusals = [
        Http(a, None).call("POST", LOGIN, 403, username=user, password="wrong").text for user in ("u", "unknown")
    ]
    assert refusals[0] == refusals[1], "the refusal of a wrong password, beside that of an unknown user"


def test_only_health_routes_are_open(cluster):
    """Health routes need no login; unknown routes are 404, and those of later versions 501."""
    node = single(cluster)
    client = Http(node, None)
    assert client.call("GET", "/v1/ns/operator/metrics").json["status"] == "UP"
    assert [client.call("GET", path).text for path in (READINESS, LIVENESS)] == ["OK", "OK"]
    for path, status in (("/v1/cs/ops/derby", 404), ("/v2/core/cluster/node/list", 501), ("/v3/admin/ai/mcp", 501)):
        Http(node).call("GET", path, status)
    filled(node)
    for path in (
        f"{CONFIGS}/",
        f"/{CONFIGS}",
        f"{READINESS}/../../../cs/configs",
        f"{LOGIN}/%2e%2e/%2e%2e/%2e%2e/cs/configs",
    ):
        assert client.call("GET", path, None, **OF_VALUE).status in (400, 403, 404), path


def test_guesses_of_passwords_are_throttled(cluster):
    """After many wrong passwords each guess takes about a second, and the right password still gets in."""
    client = Http(single(cluster), None)

    def is_delayed():
        began = time.monotonic()
        client.call("POST", LOGIN, 403, username="guest", password="wrong")
        return time.monotonic() - began > 0.9

    wait_for(lambda: is_delayed() and is_delayed(), 30, "two guesses in a row are delayed")
    client.login("guest", "guest")


def test_clients_without_a_login_are_the_anonymous_user(cluster):
    """With registry.anonymous_user, clients without a login or with an unknown name have that user's rights through
    each node."""
    members = formed(cluster, anonymous_user="visitor")
    Http(members[0], None).config("GET", CONFIGS, "open", 403)
    add_user(members[0], "visitor", ":open$", ":open$")
    for number, node in enumerate(members):
        client = Grpc(node, None).register("open", number)
        client.publish("open", node.short)
        assert number in Http(node, None).ports("open")
        assert Http(node, None).value("open") == node.short
        client.publish("closed", "x", 403)
        stranger = Http(node, Http(node, None).login("nacos", "nacos"))
        stranger.publish("open", "x")
        stranger.publish("closed", "x", 403)
        Http(node).publish("closed", "x")
    Http(members[0], None).call("POST", LOGIN, 403, username="guest", password="wrong")


def restart_with(node, lines):
    node.stop()
    node.config.write_text(node.config.read_text() + lines)
    node.start()


def test_local_passwords_and_their_tokens_need_the_internal_backend(cluster):
    """Once auth_backends omits internal, neither port accepts them. An external user is told why it is refused."""
    node = single(cluster)
    filled(node)
    restart_with(node, "auth_backends.1 = http\n" + Service(cluster).settings)
    assert "no user can log in to the registry" in node.log()
    expect(403, node, node.token, READING_ROUTES + WRITING_ROUTES, READING_REQUESTS + WRITING_REQUESTS)
    Http(node).call("POST", NAMESPACES, 403, customNamespaceId="new", namespaceName="new")
    client = Http(node, None)
    client.call("POST", LOGIN, 403, username="guest", password="guest")
    client.config("GET", CONFIGS, "v", 403, username="guest", password="guest")
    refusal = client.call("POST", LOGIN, 403, username="guest", password=Service.PASSWORD)
    assert "authorized by the http backend" in refusal.text


def test_unreachable_backend_is_not_reported_as_a_wrong_password(cluster):
    """While the authentication backend is down, a login gets 503."""
    node = single(cluster)
    service = Service(cluster)
    restart_with(node, "auth_backends.1 = http\n" + service.settings.replace(service.url, f"http://127.0.0.1:{free_port()}"))
    with pytest.raises(urllib.error.HTTPError) as refusal:
        nacos(node, "POST", "auth/login")
    assert refusal.value.code == 503 and b"backend is unavailable" in refusal.value.read()


def test_another_backend_can_authenticate_a_local_user(cluster):
    """With authn = http and authz = internal, the service's password counts, and the local one does not."""
    node = single(cluster)
    filled(node)
    former_token = add_user(node, "reader", write="^$")
    restart_with(node, "auth_backends.1.authn = http\nauth_backends.1.authz = internal\n" + Service(cluster).settings)
    client = Http(node, None)
    client.call("POST", LOGIN, 403, username="reader", password="reader")
    client.call("POST", LOGIN, 403, username="stranger", password=Service.PASSWORD)
    expect(403, node, former_token, READING_ROUTES, READING_REQUESTS)
    token = client.login("reader", Service.PASSWORD)
    expect(200, node, token, READING_ROUTES, READING_REQUESTS)
    expect(403, node, token, WRITING_ROUTES, WRITING_REQUESTS)
