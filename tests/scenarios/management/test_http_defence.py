"""What one user, or a stranger, cannot do to others through the HTTP API (docs/guides/security.md)."""

import base64
import contextlib
import json
import socket
import stat

from tests.support.api import EMPTY_EXPORT, EVERYTHING, Api, metric, quote, single
from tests.support.waiting import wait_for

PBKDF2 = "warren_password_hashing_pbkdf2_sha256"


def unfinished_put(api, length):
    """Returns a connection whose request stays in progress, because its body does not come."""
    client = socket.create_connection((api.host, api.node.http_port))
    login = base64.b64encode(api.login.encode()).decode()
    client.sendall(
        f"PUT /api/queues/%2F/q HTTP/1.1\r\nHost: h\r\nAuthorization: Basic {login}\r\nContent-Length: {length}\r\n\r\n".encode()
    )
    return client


def test_slow_requests_of_a_tenant_shut_out_no_other_user(cluster):
    """The slow requests of one user shut out neither another user, nor an administrator, nor warrenctl."""
    api = single(cluster)
    eve, bob = api.user("eve", "management"), api.user("bob", "management")
    with contextlib.ExitStack() as held:
        for length in [20_000_000] * 10 + [100] * 90:
            held.enter_context(unfinished_put(eve, length))
        bob.put("queues/%2F/b", b"{}" + b" " * 100_000)
        wait_for(lambda: metric(api.node, "rabbitmq_http_requests_rejected_total") > 0, what="requests are rejected")
        assert metric(api.node, "rabbitmq_http_requests_waiting") > 0
        api.post("definitions", EMPTY_EXPORT + b" " * 100_000, 204)
        api.node.ctl("delete_user", "eve")


def test_guesses_are_throttled_without_a_lockout(cluster):
    """Many wrong passwords get status 429, and the right one still gets in."""
    api = single(cluster)
    guesser = Api(api.node, "guest:wrong")
    wait_for(lambda: any(guesser.send("GET", "whoami").status == 429 for _ in range(20)), what="status 429")
    api.get("whoami")
    assert metric(api.node, "rabbitmq_http_logins_failed_total") >= 20


def test_pages_of_other_sites_are_refused(cluster):
    """A page of another site can neither post a form, nor log in as guest through its own name."""
    api = single(cluster)
    definitions = {"users": [{"name": "evil", "password": "x", "tags": "administrator"}]}
    api.send("POST", "definitions", definitions, 401, Origin="http://evil.example")
    api.send("POST", "definitions", definitions, 401, Origin="http://evil.example", Host="evil.example")
    api.get("users/evil", 404)
    api.user("u", "administrator").send("POST", "definitions", EMPTY_EXPORT, 204, Origin="https://mq.example", Host="mq.example")


def test_allowing_all_origins_does_not_expose_stored_credentials(cluster):
    """With allow_origins = *, scripts can send their own credentials, but forms and cookies are still refused."""
    api = single(cluster, "management.cors.allow_origins.1 = *\n")
    foreign = {"Origin": "http://evil.example"}
    for method in ("GET", "OPTIONS"):
        headers = api.send(method, "overview", status=200, **foreign).headers
        assert (headers["Access-Control-Allow-Origin"], headers["Access-Control-Allow-Credentials"]) == ("*", None)
    definitions = {"users": [{"name": "evil", "password": "x", "tags": "administrator"}]}
    for kind in ("text/plain", "text/plain; application/json", "application/x-www-form-urlencoded"):
        api.send("POST", "definitions", definitions, 401, **foreign, **{"Content-Type": kind})
    cookie = api.send("POST", "web-login", {}, 204).headers["Set-Cookie"].split(";")[0]
    stored = {"Cookie": cookie, "X-Warren-Login": "1"}
    Api(api.node, None).send("PUT", "vhosts/own", {}, 201, **stored)
    Api(api.node, None).send("PUT", "vhosts/evil", {}, 401, **stored, **foreign)
    api.get("users/evil", 404)
    api.send("POST", "definitions", EMPTY_EXPORT, 204, **foreign, **{"Content-Type": "application/json"})
    api.send("PUT", "vhosts/shop", {}, 201, **foreign)


def test_only_allowed_hosts_are_served(cluster):
    """With management.allowed_hosts, other names are refused for every user."""
    api = single(cluster, "management.allowed_hosts.1 = mq.example\n")
    api.send("GET", "whoami", status=200, Host="mq.example:80")
    api.user("u", "management").send("GET", "whoami", status=400, Host="evil.example")


def test_overview_covers_only_the_tenant(cluster):
    """The totals of the overview cover only the user's vhosts and connections."""
    api = single(cluster)
    eve = api.user("eve", "management", None)
    api.put("vhosts/v")
    api.put("permissions/v/eve", EVERYTHING)
    for path in ("%2F/q", "%2F/idle", "v/q"):
        api.put(f"queues/{path}")
    api.node.channel().consume("idle")
    api.publish("q")
    api.publish("q")
    eve.post(
        "exchanges/v/amq.default/publish",
        {"properties": {}, "routing_key": "q", "payload": "", "payload_encoding": "string"},
    )
    found = eve.get("overview")
    assert found["object_totals"] == {
        "channels": 0,
        "connections": 0,
        "consumers": 0,
        "exchanges": len(eve.get("exchanges")),
        "queues": 1,
    }
    assert (found["queue_totals"]["messages"], found["message_stats"]["publish"], found["churn_rates"]) == (1, 1, {})
    assert api.user("watcher", "monitoring", None).get("overview")["queue_totals"]["messages"] == 3


def test_audit_log_names_object_and_author(cluster):
    """Closing a connection, removing messages and a refused request are logged with object and author."""
    api = single(cluster)
    api.put("queues/%2F/q")
    api.node.connect()
    name = api.get("connections")[0]["name"]
    api.delete(f"connections/{quote(name)}")
    api.messages("q")
    api.user("eve", "management").delete("users/guest", 401)
    for line in (
        "HTTP access denied: user 'eve' from 127.0.0.1 may not run delete_user: username 'guest'",
        f"admin: close_connection: name '{name}': done by user 'guest'",
        "admin: get_messages: queue 'q', count 9, ackmode 'ack_requeue_false', vhost '/': done by user 'guest'",
    ):
        wait_for(lambda line=line: line in api.node.log(), what=line)


def test_exports_are_private(cluster):
    """Only the owner can read exported definitions, also in a file that existed."""
    node = single(cluster).node
    old, new = cluster.directory / "old.json", cluster.directory / "new.json"
    old.write_text(" x" * 100_000)
    old.chmod(0o644)
    for file in (old, new):
        node.ctl("export_definitions", str(file))
        assert stat.S_IMODE(file.stat().st_mode) == 0o600
        assert json.loads(file.read_text())["users"][0]["name"] == "guest"


def test_slow_password_hashes_work_everywhere(cluster):
    """With the slow hash, every way to set a password stores one, and every way to log in accepts it."""
    api = single(cluster, f"password_hashing_module = {PBKDF2}\nmanagement.tcp.ip = 127.0.0.1\n")
    api.node.ctl("add_user", "a", "a")
    api.post(
        "definitions",
        {"users": [{"name": "b", "password_hash": api.get("auth/hash_password/b")["ok"], "tags": ""}]},
        204,
    )
    assert [user["hashing_algorithm"] for user in api.get("users")] == [PBKDF2] * 3
    api.node.ctl("authenticate_user", "b", "b")
    api.node.ctl("authenticate_user", "b", "a", exit_code=65)
    api.put("permissions/%2F/a", EVERYTHING)
    api.node.connect(response="\0a\0a").channel()
    api.node.ctl("change_password", "guest", "new")
    api.get("whoami", 401)
    assert Api(api.node, "guest:new").get("users/guest")["hashing_algorithm"] == PBKDF2


def test_metrics_show_logins_that_wait_for_a_slow_hash(cluster):
    api = single(cluster, f"password_hashing_module = {PBKDF2}\n")
    api.node.ctl("add_user", "a", "a")
    with contextlib.ExitStack() as sockets:
        for number in range(15):
            login = base64.b64encode(f"a:guess{number}".encode()).decode()
            client = sockets.enter_context(socket.create_connection((api.host, api.node.http_port)))
            client.sendall(f"GET /api/whoami HTTP/1.1\r\nHost: h\r\nAuthorization: Basic {login}\r\n\r\n".encode())
        wait_for(lambda: metric(api.node, "rabbitmq_password_hashes_waiting") > 0)


def test_too_many_or_too_long_tags_are_refused(cluster):
    api = single(cluster)
    for tags in ["management"] * 65, ["t" * 256]:
        api.send("PUT", "users/ann", {"password": "secret", "tags": tags}, 400)
        api.send("PUT", "vhosts/shop", {"tags": tags}, 400)
    assert [user["name"] for user in api.get("users")] == ["guest"]


def test_a_policymaker_cannot_rename_the_cluster(cluster):
    """The federation links of other vhosts depend on that name."""
    admin = single(cluster)
    admin.put("users/tenant", {"password": "secret", "tags": "policymaker"})
    tenant = Api(admin.node, "tenant:secret")
    tenant.send("PUT", "global-parameters/own", {"value": "x"}, 201)
    tenant.send("PUT", "global-parameters/cluster_name", {"value": "x"}, 401)
    tenant.send("DELETE", "global-parameters/internal_cluster_id", None, 401)


def test_a_client_does_not_decide_the_length_of_a_listed_consumer(cluster):
    """Long arguments are left out, because each request holds the rows of all consumers."""
    admin = single(cluster)
    channel = admin.node.channel()
    for value in "short", "x" * 2000:
        channel.call("basic.consume", queue=channel.queue(), arguments={"note": value})
    assert sorted(list(consumer["arguments"]) for consumer in admin.get("consumers")) == [["note"], ["omitted_bytes"]]


def test_no_dead_letter_key_keeps_the_definitions_from_being_imported(cluster):
    """JSON needs three bytes for each one that is not UTF-8, and a routing key has at most 255."""
    admin = single(cluster)
    admin.node.declare(queue="q", durable=True, arguments={"x-dead-letter-exchange": "", "x-dead-letter-routing-key": b"\xff" * 200})
    exported = admin.get("definitions")
    admin.send("DELETE", "queues/%2F/q", None, 204)
    admin.send("POST", "definitions", exported, 204)
