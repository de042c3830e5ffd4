"""Clients that log in with the tokens of an OpenID provider."""

import concurrent.futures
import json

import pytest

from tests.support import doctor
from tests.support.api import Api, names, quote, single
from tests.support.certificates import Authority
from tests.support.auth.clients import connect, is_accepted, with_token
from tests.support.auth.servers import EVERYTHING, Provider
from tests.support.operated import operated
from tests.support.paths import ROOT
from tests.support.waiting import wait_for

CHAIN = "auth_backends.1 = oauth2\nauth_backends.2 = internal\n"


@pytest.fixture
def provider(cluster):
    return Provider(cluster, Authority(cluster))


@pytest.mark.parametrize("accepts_tokens, limit_kib", [(False, 4), (True, 68)])
def test_frames_before_authentication_have_the_limit_that_the_threat_model_states(cluster, provider, accepts_tokens, limit_kib):
    node = single(cluster, CHAIN + provider.settings if accepts_tokens else "").node
    within, beyond = node.dial(), node.dial()
    within.login(properties={"padding": "x" * (limit_kib * 1024 - 1000)})
    beyond.start()
    beyond.send_start_ok(properties={"padding": "x" * (limit_kib * 1024)})
    beyond.expect_silent_close()
    threat_model = (ROOT / "docs/guides/security.md").read_text().partition("## Threat model")[2]
    assert f" {limit_kib} KiB" in " ".join(threat_model.split())


def test_a_connection_lives_as_long_as_its_tokens(cluster, provider):
    node = single(cluster, CHAIN + provider.settings).node
    connection = connect(node, "", provider.sign(seconds=3, padding="x" * 40_000))
    channel = connection.channel()
    channel.consume(channel.queue())
    connection.send_method(0, "connection.update-secret", new_secret=provider.sign("read:*/*", seconds=4), reason="")
    connection.expect("connection.update-secret-ok")
    connection.channel(2).expect_refusal("queue.declare", 403, queue="new")
    channel.expect("basic.cancel")
    channel.send("basic.get", queue="any")
    assert "whose token has expired" in channel.expect("channel.close").reply_text
    connection.expect_connection_error(530, "the token of user 'app' has expired")


def test_a_refused_token_looks_like_a_wrong_password_and_only_the_log_has_the_reason(cluster, provider):
    node = single(cluster, CHAIN + provider.settings).node
    provider.add_key("unpublished")
    forged = provider.sign().rsplit(".", 1)[0] + "." + provider.sign(key="unpublished").rsplit(".", 1)[1]
    for token, reason in [
        (forged, "the signature does not match"),
        (provider.sign(seconds=-100), "the token expired"),
        (provider.sign(aud="another"), '"another"'),
        (provider.sign(iss="https://elsewhere"), "https://elsewhere"),
    ]:
        assert not is_accepted(node, "app", token)
        assert with_token(node, token).get("whoami", 401) == Api(node, "guest:wrong").get("whoami", 401)
        wait_for(lambda reason=reason: reason in node.log(), what=reason)
        assert token.rsplit(".", 1)[1] not in node.log()
        node.ctl("explain_login", "", token, exit_code=69, output=reason)


def test_known_keys_serve_while_the_provider_is_unresponsive_and_a_new_key_costs_one_download(cluster, provider):
    provider.is_awake.clear()
    node = single(cluster, CHAIN + provider.settings).node
    provider.is_awake.set()
    assert is_accepted(node, "", provider.sign())
    provider.is_awake.clear()
    assert is_accepted(node, "", provider.sign(sub="other"))
    provider.add_key("second")
    tokens = [provider.sign(key="second", sub=f"app-{number}") for number in range(10)]
    provider.is_awake.set()
    with concurrent.futures.ThreadPoolExecutor(len(tokens)) as pool:
        assert all(pool.map(lambda token: is_accepted(node, "", token), tokens))
    assert provider.count("keys") == 2


def test_a_provider_with_an_untrusted_certificate_gives_no_keys(cluster, provider):
    stranger = Authority(cluster, "stranger").certificate
    node = single(cluster, f"{CHAIN}{provider.settings}auth_oauth2.https.cacertfile = {stranger}\n").node
    [problem] = wait_for(lambda: doctor.find(node, "auth_backend_down"))
    assert "certificate" in problem["text"]
    assert provider.requests == []


def operations():
    """Returns each method and path of the HTTP API, with the names of existing objects."""
    paths = json.loads((ROOT / "docs/reference/openapi.json").read_text())["paths"]
    for pattern, methods in paths.items():
        parts = [quote("/") if part == "{vhost}" else "guest" if "{" in part else part for part in pattern.split("/")]
        yield from ((method.upper(), "/".join(parts)) for method in methods if method in ("get", "put", "post", "delete"))


@pytest.mark.parametrize("name", ["guest", ""])
def test_the_name_in_a_token_gives_no_access_to_any_operation(cluster, provider, name):
    """The local user guest is an administrator with all permissions, and the operator has no name. Every response must
    have the status that a user of an unused name gets."""
    admin = single(cluster, CHAIN + provider.settings)
    admin.put("queues/%2F/guest", {"durable": True})
    admin.put("exchanges/%2F/guest", {"type": "fanout"})
    admin.publish("guest", "private")
    local = admin.node.channel()
    local.consume(local.queue())
    before = admin.get("definitions")
    for scopes in ("tag:management", "tag:policymaker read:*/nothing"):
        named, stranger = (with_token(admin.node, provider.sign(scopes, sub=one)) for one in (name, "stranger"))
        for method, path in operations():
            body = None if method in ("GET", "DELETE") else {"password": "x", "count": 1, "ackmode": "ack_requeue_false", "encoding": "auto"}
            response = named.send(method, path, body)
            assert b"private" not in response.body
            if "/username/" not in path:
                assert response.status == stranger.send(method, path, body).status, f"{method} {path}"
        for listing in ("connections", "channels", "consumers", "connections/username/guest"):
            assert named.send("GET", listing).body in (b"[]", stranger.send("GET", listing).body)
    assert admin.get("definitions") == before
    assert local.ready("guest") == 1


def test_a_local_user_and_a_token_of_the_same_name_do_not_share_connections_or_limits(cluster, provider):
    a, b = operated(cluster, ("a", "b"), CHAIN + provider.settings)
    admin = Api(a)
    local = admin.user("ann", "management")
    a.ctl("set_user_limits", "ann", '{"max-connections": 1}')
    token = provider.sign(f"tag:management {EVERYTHING}", sub="ann")
    external = [connect(b, "", token) for _ in range(2)]
    own = connect(b, "ann", "ann")
    assert [one.get("auth_backend") for one in with_token(a, token).get("connections")] == ["oauth2"] * 2
    assert len(local.get("connections")) == 1
    assert with_token(a, token).get("overview")["object_totals"]["connections"] == 2
    admin.delete("users/ann")
    own.expect_connection_error(320)
    external[0].channel().queue()
    a.ctl("close_all_user_connections", "ann", "leave")
    for connection in external:
        connection.expect_connection_error(320)


def test_only_an_external_administrator_may_run_a_link_in_this_cluster(cluster, provider):
    admin = single(cluster, CHAIN + provider.settings)
    shovel = {"value": {"src-uri": "amqp://", "src-queue": "from", "dest-uri": "amqp://", "dest-queue": "to"}}
    policymaker = with_token(admin.node, provider.sign(f"tag:policymaker {EVERYTHING}", sub="guest"))
    policymaker.fails("PUT", "parameters/shovel/%2F/s", shovel, 400, "only an administrator")
    policymaker.fails("PUT", "parameters/federation-upstream/%2F/u", {"value": {"uri": "amqp://far"}}, 400, "only an administrator")
    with_token(admin.node, provider.sign("tag:administrator")).put("parameters/shovel/%2F/s", shovel)
    wait_for(lambda: names(admin.get("queues")) == ["from", "to"], what="the shovel runs")
