"""A node with default settings gives strangers and other tenants nothing (docs/guides/security.md)."""

import contextlib
import json
import os
import pathlib
import resource
import socket
import ssl
import struct
import subprocess
import time

import pytest

from tests.support.amqp.connection import PROTOCOL_HEADER
from tests.support.amqp.expectations import Timeout
from tests.support.amqp.frames import frame_bytes, method_bytes, plain_response
from tests.support.api import EVERYTHING, Api, single
from tests.support.certificates import Authority
from tests.support.clients import confirming
from tests.support.operated import operated
from tests.support.paths import BUILD
from tests.support.ports import free_port
from tests.support.tenant.bystander import heap_bytes
from tests.support.waiting import wait_for


def tenant(admin, name, tags="policymaker"):
    """Adds a user with a vhost of the same name. Returns the user's HTTP client and a channel."""
    admin.put(f"vhosts/{name}")
    api = admin.user(name, tags, permissions=None)
    admin.put(f"permissions/{name}/{name}", EVERYTHING)
    return api, admin.node.connect(vhost=name, response=plain_response(name, name)).channel()


def with_payments(admin):
    channel = confirming(admin.node.channel())
    channel.queue(queue="payments", durable=True)
    channel.publish_confirmed("payments", b"private")
    return channel


def nested(depth):
    return {"n": nested(depth - 1)} if depth > 1 else {}


@pytest.mark.parametrize("header", ["X-Forwarded-For", "Forwarded", "X-Real-IP", "Via", "X-Original-Forwarded-For"])
def test_forwarded_request_is_not_local(cluster, header):
    """guest cannot log in through a proxy on the node's host, although other users can."""
    admin = single(cluster)
    admin.send("GET", "whoami", status=401, **{header: "127.0.0.1"})
    admin.user("ann", "management").send("GET", "whoami", status=200, **{header: "192.0.2.1"})


def test_shovel_of_a_policymaker_is_not_local(cluster):
    """A policymaker's shovel cannot log in as guest, although an administrator's can."""
    admin = single(cluster)
    owner = with_payments(admin)
    api, channel = tenant(admin, "team")
    channel.queue(queue="mine")
    source = {"src-uri": f"amqp://localhost:{admin.node.port}", "src-queue": "payments"}
    api.put("parameters/shovel/team/s", {"value": source | {"dest-uri": "amqp:///team", "dest-queue": "mine"}})
    wait_for(lambda: "a non-administrator's link" in admin.node.log(), what="the login is refused")
    assert owner.ready("payments") == 1
    admin.put("parameters/shovel/%2F/s", {"value": source | {"dest-uri": "amqp://", "dest-queue": "moved"}})
    wait_for(lambda: owner.ready("payments") == 0, what="the administrator's shovel runs")


@pytest.mark.parametrize("host", ["", "localhost:{port}"])
def test_upstream_does_not_lend_its_permissions(cluster, host):
    """A policymaker's policy cannot read another vhost through an administrator's upstream, even after an export and
    import. An administrator's policy can."""
    admin = single(cluster)
    owner = with_payments(admin)
    api, channel = tenant(admin, "team")
    admin.send("PUT", "permissions/team/guest", EVERYTHING)
    channel.queue(queue="payments")
    channel.consume("payments", no_ack=True)
    policy = {"pattern": "^payments$", "definition": {"federation-upstream-set": "all"}}
    api.put("policies/team/p", policy)
    (exported,) = admin.get("definitions")["policies"]
    assert exported["author"] == "team"
    admin.delete("policies/team/p")
    admin.send("POST", "definitions", {"policies": [exported]})
    uri = f"amqp://{host.format(port=admin.node.port)}/%2F"
    admin.put("parameters/federation-upstream/team/up", {"value": {"uri": uri}})
    wait_for(lambda: "error" in [link["status"] for link in admin.get("federation-links")], what="the link is refused")
    assert owner.ready("payments") == 1
    admin.put("policies/team/p", policy, status=204)
    channel.expect_bodies(b"private")


def test_lost_read_permission_cancels_consumers(cluster):
    """Narrowing or clearing a read permission cancels the user's consumers on every node, and no others."""
    a, b = operated(cluster, ("a", "b"), options=("--shards", "2"))
    Api(a).user("ann", "")
    channel, bystander = b.connect(response=plain_response("ann", "ann")).channel(), b.channel()
    for queue in ("kept", "lost"):
        channel.queue(queue=queue)
        channel.consume(queue, consumer_tag=queue)
    bystander.consume("lost")
    a.ctl("set_permissions", "ann", ".*", ".*", "^kept$")
    assert channel.expect("basic.cancel").consumer_tag == "lost"
    channel.expect_silence()
    a.ctl("clear_permissions", "ann")
    assert channel.expect("basic.cancel").consumer_tag == "kept"
    a.channel().publish("lost", b"served")
    bystander.expect_bodies(b"served")


def test_limits_do_not_reveal_users(cluster):
    """A user who is not an administrator sees only its own limits, and cannot tell whether another user exists."""
    admin = single(cluster)
    ann = admin.user("ann", "management")
    for user in ("ann", "guest"):
        admin.put(f"user-limits/{user}/max-channels", {"value": 9}, status=204)
    assert [row["user"] for row in ann.get("user-limits")] == ["ann"]
    assert [row["user"] for row in ann.get("user-limits/ann")] == ["ann"]
    assert [ann.send("GET", f"user-limits/{user}").status for user in ("guest", "nobody")] == [404, 404]
    assert len(admin.get("user-limits")) == 2


def test_topic_permissions_cover_forwarding(cluster):
    """A dead letter exchange, an alternate exchange, an exchange binding or a policy cannot bypass topic permissions."""
    admin = single(cluster)
    api = admin.user("ann", "policymaker")
    admin.put("exchanges/%2F/later", {"type": "topic"})
    for exchange in ("amq.topic", "later"):
        admin.node.ctl("set_topic_permissions", "ann", exchange, "^ann", "^ann")
    admin.delete("exchanges/%2F/later")
    connection = admin.node.connect(response=plain_response("ann", "ann"))
    dead = {"x-dead-letter-exchange": "amq.topic"}
    refused = [
        ("queue.declare", {"queue": "q", "arguments": dead}),
        ("queue.declare", {"queue": "q", "arguments": dead | {"x-dead-letter-routing-key": "bob"}}),
        ("queue.declare", {"queue": "q", "arguments": {"x-dead-letter-exchange": "later"}}),
        ("exchange.declare", {"exchange": "x", "type": "direct", "arguments": {"alternate-exchange": "amq.topic"}}),
        ("exchange.declare", {"exchange": "later", "type": "topic", "arguments": {"alternate-exchange": "amq.fanout"}}),
        ("exchange.bind", {"source": "amq.fanout", "destination": "amq.topic", "routing_key": "ann"}),
    ]
    for number, (method, arguments) in enumerate(refused, 1):
        connection.channel(number).expect_refusal(method, 403, **arguments)
    for definition in (
        {"dead-letter-exchange": "amq.topic"},
        {"dead-letter-routing-key": "bob"},
        {"alternate-exchange": "amq.fanout"},
        {"federation-upstream-set": "all"},
    ):
        api.put("policies/%2F/p", {"pattern": ".", "definition": definition}, status=401)
    api.put("policies/%2F/p", {"pattern": "^other$", "definition": {"dead-letter-exchange": "amq.fanout"}})
    channel = connection.channel(99)
    channel.queue(queue="q", arguments=dead | {"x-dead-letter-routing-key": "ann.dead"})
    channel.call("exchange.bind", source="amq.topic", destination="amq.fanout", routing_key="ann.#")


def test_logout_outlasts_an_outage(cluster):
    """A logout during an outage ends copies of the cookie on that node at once, and on the others afterwards."""
    a, b, c = operated(cluster)
    cookie = Api(a).send("POST", "web-login", {}, Host="localhost").headers["set-cookie"].split(";")[0]

    def status_at(node, method="GET", path="whoami"):
        return Api(node, login=None).send(method, path, Host="localhost", Cookie=cookie, X_Warren_Login="1").status

    assert status_at(b) == 200
    for node in (b, c):
        node.kill()
    wait_for(lambda: a.ctl_code("add_vhost", "v") != 0, what="definitions cannot change")
    assert (status_at(a, "DELETE", "web-login"), status_at(a)) == (204, 401)
    b.start()
    wait_for(lambda: status_at(b) == 401, what="the other node has learned of the logout")


def test_stranger_cannot_stop_a_waiting_node(cluster):
    """The rejection for a clone has no effect before its sender has proven the secret, and is logged as unverified."""
    a, b, c = cluster.form("disc", "disc", "disc")
    for node in (a, b, c):
        node.kill()
    a.launch().await_operators()

    def accepts_peers():  # the control socket opens first
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", a.cluster_port)) == 0

    wait_for(accepts_peers)

    def record(number, value):
        return struct.pack(">BI", number, len(value)) + value

    def frame(kind, payload):
        return struct.pack(">IB", len(payload), kind) + payload

    hello = frame(1, record(1, b"\1") + record(2, b.name.encode()) + record(3, bytes(32)))
    rejection = frame(3, b"a node of this name is already connected from another host")
    # A real rejection stops the node after five seconds.
    for _ in range(32):
        with socket.create_connection(("127.0.0.1", a.cluster_port)) as stranger:
            stranger.sendall(b"WARREN\0\7" + hello + rejection)
            time.sleep(0.25)
    assert a.alive() and "from another host (unverified)" in a.log()
    assert "another host" not in json.dumps(a.status())


@pytest.mark.parametrize("port", ["port", "cluster_port"])
def test_idle_sockets_keep_nobody_out(cluster, port):
    """A client that has begun to connect is not evicted by more idle sockets than the node has descriptors."""
    node = cluster.node("a")
    node.prefix = ("prlimit", "--nofile=400:400")
    node.start()
    address = ("127.0.0.1", getattr(node, port))
    with contextlib.ExitStack() as sockets:
        early = sockets.enter_context(socket.create_connection(address))
        for _ in range(min(600, resource.getrlimit(resource.RLIMIT_NOFILE)[0] - 100)):
            sockets.enter_context(socket.create_connection(address, source_address=("127.0.0.9", 0)))
        node.channel().queue(queue="served")
        early.settimeout(5)
        early.sendall(PROTOCOL_HEADER)
        assert early.recv(100), "the node answers"


@pytest.mark.parametrize("kind", ["listeners.ssl.default", "prometheus.tcp.port", "management.tcp.port"])
def test_idle_sockets_keep_nobody_out_of_other_ports(cluster, kind):
    """A new client is served at once, although another address has more idle sockets than the node has descriptors."""
    port, (certificate, key) = free_port(), Authority(cluster).certify("server")
    settings = (f"{kind} = {port}", f"ssl_options.certfile = {certificate}", f"ssl_options.keyfile = {key}")
    node = cluster.node("a", *cluster.configured(*settings))
    node.prefix = ("prlimit", "--nofile=400:400")
    node.start()
    with contextlib.ExitStack() as sockets:
        for _ in range(500):
            sockets.enter_context(socket.create_connection(("127.0.0.1", port), source_address=("127.0.0.9", 0)))
        client = sockets.enter_context(socket.create_connection(("127.0.0.1", port), timeout=5))
        if "ssl" in kind:
            context = ssl.create_default_context()
            context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
            client = sockets.enter_context(context.wrap_socket(client))
        client.sendall(PROTOCOL_HEADER if "ssl" in kind else b"GET / HTTP/1.1\r\nHost: localhost\r\n\r\n")
        assert client.recv(100), "the node answers"


def test_clients_that_reconnect_together_are_not_evicted(cluster):
    """With a low limit of descriptors, half of them may be in their handshakes at once."""
    node = cluster.node("a")
    node.prefix = ("prlimit", "--nofile=1024:1024")
    node.start()
    with contextlib.ExitStack() as sockets:
        clients = [sockets.enter_context(socket.create_connection(("127.0.0.1", node.port), 5)) for _ in range(450)]
        for client in clients:
            client.sendall(PROTOCOL_HEADER)
        assert all(client.recv(100) for client in clients)


def test_http_headers_are_limited_to_16_kib(cluster):
    admin = single(cluster)
    admin.send("GET", "whoami", status=200, padding="x" * (16 * 1024 - 500))
    admin.send("GET", "whoami", status=431, padding="x" * (16 * 1024))


def test_connections_of_another_name_are_refused_even_if_there_are_none(cluster):
    """The status does not tell a management user who is connected."""
    api = single(cluster).user("ann", "management")
    api.get("connections/username/nobody", 401)
    assert api.get("connections/username/ann") == []


def test_data_and_backups_are_closed_to_other_unix_users(cluster):
    node = cluster.node("a").start()
    node.ctl("backup", str(cluster.directory / "backup"))
    assert {path.stat().st_mode & 0o027 for path in (node.directory / "data").rglob("*")} == {0}
    assert (cluster.directory / "backup").stat().st_mode & 0o077 == 0


def test_input_behind_a_delayed_login_is_bounded(cluster):
    """A connection whose login waits holds only a few KiB of what its client has sent."""
    node = cluster.node("a").start()
    start_ok = {"client_properties": {}, "mechanism": "PLAIN", "response": plain_response("x", "y"), "locale": "en_US"}
    opening = PROTOCOL_HEADER + method_bytes(0, "connection.start-ok", **start_ok)
    for _ in range(25):
        with socket.create_connection(("127.0.0.1", node.port)) as guess:
            guess.sendall(opening)
            guess.recv(1000)
    wait_for(lambda: "further attempts are delayed" in node.log())
    before = heap_bytes(node)
    with contextlib.ExitStack() as sockets:
        for _ in range(400):
            client = sockets.enter_context(socket.create_connection(("127.0.0.1", node.port), timeout=5))
            client.sendall(opening + frame_bytes(1, 0, bytes(4000)) * 25)
        client.recv(1000)
        assert heap_bytes(node) - before < 400 * 40_000


def test_limits_name_themselves(cluster):
    """Too many arguments, and headers or arguments that are nested too deeply, get an error that names the limit."""
    admin = single(cluster)
    connection = admin.node.connect()
    connection.channel(99).queue(queue="q", arguments={str(number): 0 for number in range(1024)})
    many = {str(number): 0 for number in range(1025)}
    methods = {
        "queue.declare": {"queue": "other"},
        "exchange.declare": {"exchange": "x", "type": "direct"},
        "queue.bind": {"queue": "q", "exchange": "amq.headers"},
        "exchange.bind": {"source": "amq.headers", "destination": "amq.fanout"},
        "basic.consume": {"queue": "q"},
    }
    too_many = "too many arguments: 1025, but the limit is 1024"
    for number, (method, arguments) in enumerate(methods.items(), 1):
        connection.channel(number).expect_refusal(method, 406, too_many, arguments=many, **arguments)
    admin.fails("PUT", "queues/%2F/other", {"arguments": many}, 400, "the limit is 1024")
    too_deep = "{} are nested deeper than the limit of 64 levels"
    connection.channel(10).expect_refusal("queue.declare", 406, too_deep.format("arguments"), arguments=nested(65))
    channel = connection.channel(11)
    channel.publish("q", headers=nested(65))
    channel.expect_channel_error(406, too_deep.format("headers"))


@pytest.mark.parametrize("formatter", ["table", "csv", "json", "erlang"])
def test_names_do_not_control_the_terminal(cluster, formatter):
    """warrenctl escapes control characters in names, including U+009B, in listings and errors."""
    (node,) = operated(cluster, ("rabbit",))
    node.declare(queue="a\u009b2J\x1bb")
    for words in (("list_queues",), ("purge_queue", "absent\u009b2J\x1b")):
        command = [BUILD / "warrenctl", "-n", node.name, "--formatter", formatter, *words]
        printed = subprocess.run(command, env=node.environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT).stdout
        assert b"2J" in printed and b"\xc2\x9b" not in printed and b"\x1b" not in printed


def test_password_leaves_the_process_list(cluster):
    """The password in the URL of a running migrate command is overwritten."""
    (node,) = operated(cluster, ("rabbit",))
    with socket.create_server(("127.0.0.1", 0)) as silent:
        url = f"http://operator:a-private-password@127.0.0.1:{silent.getsockname()[1]}"
        command = [BUILD / "warrenctl", "-n", node.name, "migrate", "--from", url]
        with subprocess.Popen(command, env=node.environment) as process, silent.accept()[0]:
            listed = pathlib.Path(f"/proc/{process.pid}/cmdline").read_bytes()
            process.kill()
    assert b"migrate" in listed and b"private" not in listed


def test_migration_deletes_guest_first(cluster):
    """If the old broker has no guest, Warren's is deleted before a message moves, unless a client uses it."""
    (old,), (new,) = operated(cluster, ("old",)), operated(cluster, ("new",))
    with_payments(Api(old))
    Api(old).user("operator", "administrator")
    old.ctl("delete_user", "guest")
    command = ("migrate", "--no-wait", "--from", f"http://operator:operator@localhost:{old.http_port}")
    application = new.connect()
    new.ctl(*command, exit_code=69, output="guest is in use")
    assert new.queues() == []
    application.close()
    new.ctl(*command)
    assert [row["user"] for row in new.rows("list_users")] == ["operator"]


@pytest.mark.skipif(os.geteuid() != 0, reason="needs root")
@pytest.mark.parametrize("name", ["force_load", "node", "lock"])
@pytest.mark.parametrize("plant", ["hard link", "symlink", "fifo"])
def test_root_uses_no_planted_file(cluster, name, plant):
    """force_boot as root neither changes a file to which the data directory links, nor waits for a FIFO."""
    node = cluster.node("a").start()
    node.stop()
    victim, planted = cluster.directory / "victim", node.directory / "data" / name
    victim.write_text("private")
    victim.chmod(0o600)
    planted.unlink(missing_ok=True)
    {"hard link": planted.hardlink_to, "symlink": planted.symlink_to, "fifo": lambda _: os.mkfifo(planted)}[plant](victim)
    command = [BUILD / "warrenctl", "force_boot", "--data-dir", node.directory / "data"]
    result = subprocess.run(command, env=node.environment, capture_output=True, timeout=20, check=False)
    assert (result.returncode == 0) == (name == "lock"), result.stderr
    assert (victim.read_text(), victim.stat().st_mode & 0o777) == ("private", 0o600)


@pytest.mark.skipif(os.geteuid() != 0, reason="needs root")
@pytest.mark.parametrize("name", ["store", "journal"])
def test_root_reads_no_linked_directory(cluster, name):
    """An offline forget_cluster_node as root does not follow a symlink of the node's user."""
    a, b = cluster.form("disc", "disc")
    b.stop()
    a.stop()
    planted = a.directory / "data" / name
    planted.symlink_to(planted.rename(cluster.directory / "elsewhere"))
    os.lchown(planted, 1, 1)
    command = [BUILD / "warrenctl", "forget_cluster_node", "--offline", "--data-dir", planted.parent, b.name]
    result = subprocess.run(command, env=a.environment, capture_output=True, text=True, timeout=20, check=False)
    assert "is a symbolic link" in result.stderr


@pytest.mark.skipif(os.geteuid() != 0, reason="needs root")
@pytest.mark.parametrize("plant", ["hard link", "symlink", "fifo"])
def test_offline_forget_uses_no_planted_file(cluster, plant):
    """An offline forget_cluster_node as root neither changes a linked file nor waits for a FIFO."""
    a, b = cluster.form("disc", "disc")
    b.stop()
    a.stop()
    victim, planted = cluster.directory / "victim", a.directory / "data" / "force_load"
    victim.write_text("private")
    {"hard link": planted.hardlink_to, "symlink": planted.symlink_to, "fifo": lambda _: os.mkfifo(planted)}[plant](victim)
    command = [BUILD / "warrenctl", "forget_cluster_node", "--offline", "--data-dir", planted.parent, b.name]
    result = subprocess.run(command, env=a.environment, capture_output=True, text=True, timeout=20, check=False)
    assert "cannot write" in result.stderr
    assert victim.read_text() == "private"


def test_password_of_a_new_user_leaves_the_process_list(cluster):
    (node,) = operated(cluster, ("rabbit",))
    node.freeze()
    command = [BUILD / "warrenctl", "-n", node.name, "add_user", "ann", "a-private-password"]
    with subprocess.Popen(command, env=node.environment) as process:
        listed = pathlib.Path(f"/proc/{process.pid}/cmdline")
        wait_for(lambda: b"add_user" in (words := listed.read_bytes()) and b"private" not in words)
        process.kill()


def test_reply_address_of_an_absent_shard_is_not_found(cluster):
    """A passive declaration of a reply address is answered, whichever shard of whichever node it names."""
    a, _ = cluster.form("disc", "disc")
    for node in (1, 2):
        address = f"amq.rabbitmq.reply-to.{node:08x}00c8{1:016x}000100000001.AAAAAAAAAAA="
        a.channel().expect_refusal("queue.declare", 404, queue=address, passive=True)


def test_blind_copies_count_for_deferred_publishes(cluster):
    """Publishes that wait behind a slow method stop the reading of their socket, even if their size is all in BCC."""
    a, b = cluster.form("disc", "disc")
    b.declare(queue="remote", durable=True)
    channel = a.channel()
    channel.connection.send_within = 3
    before = heap_bytes(a)
    b.freeze()
    channel.send("basic.get", queue="remote")
    with contextlib.suppress(Timeout):
        for _ in range(400):
            channel.publish("q", headers={"BCC": ["k" * 250] * 500})
    assert heap_bytes(a) - before < 10_000_000
