"""Users and permissions from an HTTP service."""

import time

import pytest

from tests.support import doctor, speed
from tests.support.api import Api, metric, names, single
from tests.support.certificates import Authority
from tests.support.auth.clients import begin_login, connect, is_accepted
from tests.support.auth.servers import Service, scripted_server
from tests.support.operated import operated
from tests.support.waiting import wait_for

CHAIN = "auth_backends.1 = http\nauth_backends.2 = internal\n"
PASSWORD = Service.PASSWORD


@pytest.fixture
def service(cluster):
    return Service(cluster)


def test_the_service_decides_each_access_of_a_client(cluster, service):
    admin = single(cluster, CHAIN + service.settings)
    node = admin.node
    admin.put("vhosts/secret")
    assert not any(is_accepted(node, *login) for login in (("ann", "wrong"), ("moved", PASSWORD)))
    assert service.count("vhost") == 0, "a redirect is not followed"
    connection = begin_login(node, "ann", PASSWORD)
    connection.expect("connection.tune")
    connection.tune()
    connection.send_method(0, "connection.open", virtual_host="secret")
    connection.expect_connection_error(530)
    channel = connect(node, "ann", PASSWORD).channel()
    queue = channel.queue()
    channel.bind(queue, "amq.topic", "#")
    keys = [b"a", b"b", b"c"] * 20
    for key in keys:
        channel.publish(key.decode(), key, "amq.topic")
    assert channel.drain(queue) == keys
    assert service.count("topic") == 4
    channel.publish("secret", b"", "amq.topic")
    channel.expect_channel_error(403)
    words = ("explain_login", "ann", PASSWORD, "--queue", "secret", "--permission", "read")
    node.ctl(*words, exit_code=69, output=f"POST {service.url}/resource: status 200")
    assert "canary" not in node.log()


def test_the_service_is_asked_for_every_key_in_cc_and_bcc(cluster, service):
    node = single(cluster, CHAIN + service.settings).node
    observer = node.channel()
    queue = observer.queue()
    observer.bind(queue, "amq.topic", "#")
    channel = connect(node, "ann", PASSWORD).channel()
    # More keys than the connection remembers grants for.
    copies = [f"copy{number}" for number in range(300)]
    channel.publish("key", b"allowed", "amq.topic", headers={"CC": copies})
    channel.publish("key", b"refused", "amq.topic", headers={"CC": ["other"], "BCC": ["secret"]})
    channel.expect_channel_error(403)
    assert service.count("topic") >= len(copies)
    wait_for(lambda: observer.ready(queue) == 1)
    assert observer.drain(queue) == [b"allowed"]


def test_a_script_that_publishes_and_exits_loses_nothing(cluster, service):
    node = single(cluster, CHAIN + service.settings).node
    local = node.channel()
    queue = local.queue()
    channel = connect(node, "ann", PASSWORD).channel()
    service.is_awake.clear()
    channel.publish(queue, b"last words")
    channel.connection.close_socket()
    wait_for(lambda: service.count("resource"))
    service.is_awake.set()
    wait_for(lambda: local.ready(queue) == 1)


def test_the_service_decides_what_a_user_of_the_http_api_sees_and_does(cluster, service):
    a, b = operated(cluster, ("a", "b"), CHAIN + service.settings)
    admin = Api(b)
    admin.put("vhosts/secret")
    for queue in ("%2F/open", "%2F/secret", "secret/hidden"):
        admin.put(f"queues/{queue}", {"durable": True})
    admin.publish("open")
    service.tags["ann"] = "management"
    ann = Api(a, f"ann:{PASSWORD}")
    assert names(ann.get("vhosts")) == ["/"]
    assert names(ann.get("queues")) == ["open", "secret"]
    assert ann.get("overview")["queue_totals"]["messages"] == 1
    ann.get("queues/secret", 401)
    ann.delete("queues/%2F/secret", 401)
    assert ann.get("rights/%2F/secret") == {"configure": False, "write": False, "read": False}
    ann.post("queues/%2F/secret/purge", {"count": 1}, 401)
    ann.post("queues/%2F/open/purge", {"count": 1}, None)
    wait_for(lambda: b.channel().ready("open") == 0, what="the job runs on the other node")


def test_the_cookie_of_an_external_user_works_on_every_node_until_the_service_refuses(cluster, service):
    a, b = operated(cluster, ("a", "b"), f"{CHAIN}{service.settings}auth_cache.cache_ttl = 2000\n")
    service.tags["ann"] = "management"
    cookie = Api(a, f"ann:{PASSWORD}").post("web-login", {}, 204).headers["set-cookie"].split(";")[0]
    assert "canary" not in cookie

    def status_at(node):
        own = cookie.replace(str(a.http_port), str(node.http_port), 1)
        return Api(node, None).send("GET", "whoami", cookie=own, x_warren_login="cookie").status

    assert [status_at(b) for _ in range(10)] == [200] * 10
    assert service.count("user") < 10
    service.PASSWORD = "changed"
    wait_for(lambda: status_at(b) == 401)


def test_no_long_field_ends_the_node(cluster, service):
    """A cookie has the password, and the service chooses the trailer of its answer."""
    service.PASSWORD = "x" * 4000
    service.tags["ann"] = "management"
    trailer = b"5\r\nallow\r\n0\r\nname: " + b"x" * 70_000 + b"\r\n\r\n"
    with scripted_server(b"HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\n" + trailer) as port:
        node = single(cluster, f"{CHAIN}{service.settings}auth_http.vhost_path = http://localhost:{port}/\n").node
        Api(node, f"ann:{service.PASSWORD}").post("web-login", {}, 400)
        node.ctl("explain_login", "ann", service.PASSWORD, "--vhost", "/", exit_code=69, output="buffer overflow")


def test_tls_to_the_service_checks_its_host(cluster):
    authority = Authority(cluster)
    service = Service(cluster, authority)
    settings = f"{CHAIN}{service.settings}auth_http.ssl_options.cacertfile = {authority.certificate}\n"
    settings += f"auth_http.resource_path = {service.url.replace('localhost', '127.0.0.1')}/resource\n"
    node = single(cluster, settings).node
    connect(node, "ann", PASSWORD).channel().expect_refusal("queue.declare", 403, queue="q")
    assert service.count("resource") == 0
    assert is_accepted(node, "ann", PASSWORD)
    assert doctor.find(node, "auth_backend_down"), "a login does not show that permissions can be checked"


def test_the_systems_authorities_include_the_bundle_file(cluster):
    authority = Authority(cluster)
    service = Service(cluster, authority)
    cluster.environment["SSL_CERT_FILE"] = str(authority.certificate)
    assert is_accepted(single(cluster, CHAIN + service.settings).node, "ann", PASSWORD)


def test_an_interim_response_is_not_the_answer(cluster, service):
    response = b"HTTP/1.1 103 Early Hints\r\n\r\nHTTP/1.1 200 OK\r\ncontent-length: 5\r\n\r\nallow"
    with scripted_server(response) as port:
        node = single(cluster, f"{CHAIN}{service.settings}auth_http.user_path = http://localhost:{port}/\n").node
        assert is_accepted(node, "ann", PASSWORD)


def test_an_unresponsive_service_delays_no_client_and_locks_no_local_user_out(cluster, service):
    node = single(cluster, f"{CHAIN}{service.settings}auth_http.request_timeout = 4000\n").node
    channel = node.channel()
    service.is_awake.clear()
    longest, waiting = 0, []
    for number in range(300):
        waiting.append(begin_login(node, f"user-{number}", PASSWORD))
        began = time.monotonic()
        channel.call("basic.qos")
        longest = max(longest, time.monotonic() - began)
    assert not speed.is_checked or longest < 0.05
    node.connect()
    for connection in waiting:
        connection.expect_connection_error(403)
    assert "no response after" in doctor.find(node, "auth_backend_down")[0]["text"]
    assert metric(node, 'rabbitmq_auth_backend_up{backend="http"}') == 0
    service.is_awake.set()
    assert is_accepted(node, "ann", PASSWORD), "an outage is no guess, and the service is tried at once"
    assert not doctor.find(node, "auth_backend_down")


def test_a_close_waits_for_all_publishes_that_need_an_answer(cluster, service):
    """The answers together take longer than the heartbeat, which limits the wait of a close."""
    node = single(cluster, CHAIN + service.settings).node
    observer = node.channel()
    queue = observer.queue()
    observer.bind(queue, "amq.topic", "#")
    service.topic = lambda _: time.sleep(0.05) or "allow"
    channel = connect(node, "ann", PASSWORD, heartbeat=2).channel()
    for number in range(60):
        channel.publish(f"key{number}", b"m", exchange="amq.topic")
    channel.connection.send_method(0, "connection.close", reply_code=200, reply_text="bye")
    wait_for(lambda: observer.call("queue.declare", queue=queue, passive=True).message_count == 60, 30)


def test_a_user_sees_only_its_own_channels_and_consumers_whatever_its_name_is(cluster, service):
    admin = single(cluster, CHAIN + service.settings)
    admin.put("users/ann", {"password": "local", "tags": "management"})
    service.tags["ann"] = "management"
    channel = connect(admin.node, "ann", PASSWORD).channel()
    channel.consume(channel.queue())
    for path in "channels", "consumers":
        assert len(Api(admin.node, f"ann:{PASSWORD}").get(path)) == 1
        assert Api(admin.node, "ann:local").get(path) == []


def test_an_error_for_one_login_lets_no_other_one_skip_the_service(cluster, service):
    admin = single(cluster, CHAIN + service.settings)
    admin.put("users/ann", {"password": PASSWORD, "tags": "administrator"})
    service.tags["ann"] = "management"
    assert not is_accepted(admin.node, "moved", PASSWORD)
    assert Api(admin.node, f"ann:{PASSWORD}").get("whoami")["tags"] == ["management"]
