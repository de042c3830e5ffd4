"""Shovels and links between nodes of Warren."""

import json
import signal
import ssl
import urllib.request

from tests.support.certificates import Authority
from tests.support.federation import tls_settings
from tests.support.migration.pilot import run_pilot
from tests.support.operated import operated, request
from tests.support.ports import free_port
from tests.support.shovels import LOCAL, await_state, fill, keys, receive, shovel, uri
from tests.support.waiting import wait_for

QUORUM = {"x-queue-type": "quorum"}


def test_another_node_takes_over(cluster):
    """Kill -9 of a shovel's node loses nothing, repeats at most the prefetch, and leaves one instance; a deleted one
    stays deleted."""
    members, far = cluster.form("disc", "disc", "disc"), cluster.node("far").start()
    fill(members[0], "in", 0, **QUORUM)
    shovel(members[0], "s", src_queue="in", dest_uri=uri(far), dest_queue="out", src_prefetch_count=10)
    name = await_state(members[1], "s", "running")["node"]
    runner, other, _ = sorted(members, key=lambda node: node.name != name)
    far.freeze()
    bodies = fill(other, "in", 200, **QUORUM)
    wait_for(lambda: await_state(other, "s", "running")["pending"] == 10)
    runner.kill()
    far.process.send_signal(signal.SIGCONT)
    wait_for(lambda: other.rows("list_queues", "messages", "consumers") == [{"messages": 0, "consumers": 1}])
    got = receive(far, "out", 200)
    assert set(got) == set(bodies) and len(got) <= 210, got
    other.ctl("delete_shovel", "s")
    runner.start()
    assert runner.rows("shovel_status") == []
    wait_for(lambda: other.rows("list_queues", "consumers") == [{"consumers": 0}])


def test_a_source_exchange_is_copied_through_a_failover(cluster):
    """The queue behind src-exchange keeps what is published while the shovel moves to another node, and is deleted
    with the shovel."""
    members, far = cluster.form("disc", "disc", "disc"), cluster.node("far").start()
    shovel(members[0], "s", src_exchange="amq.fanout", dest_uri=uri(far), dest_queue="out")
    name = await_state(members[1], "s", "running")["node"]
    runner, other, _ = sorted(members, key=lambda node: node.name != name)
    channel = other.channel()
    channel.call("confirm.select")
    runner.kill()
    channel.publish_confirmed("", b"meanwhile", exchange="amq.fanout", delivery_mode=2)
    assert receive(far, "out", 1) == [b"meanwhile"]
    other.ctl("delete_shovel", "s")
    wait_for(lambda: other.queues() == [], what="the shovel's queue is deleted")


def test_the_count_survives_a_restart(cluster):
    """A shovel with delete-after continues its count in the next process."""
    node = cluster.node("a").start()
    fill(node, "in", 3)
    shovel(node, "s", src_queue="in", dest_queue="out", src_delete_after=5)
    wait_for(lambda: await_state(node, "s", "running")["forwarded"] == 3)
    node.ctl("restart_shovel", "s")  # a disconnect saves the count
    await_state(node, "s", "running")
    node.ctl("add_vhost", "committed later")
    node.kill()
    fill(node.start(), "in", 4)
    wait_for(lambda: node.rows("list_parameters") == [])
    assert (len(receive(node, "out", 5)), receive(node, "in", 2)) == (5, [b"2", b"3"])


def test_failures_have_reasons_and_no_passwords(cluster):
    """Status, log, doctor and metrics report links that cannot connect, without their passwords."""
    (node,) = operated(cluster, ("a",), host="localhost")
    for name, address, reason in (
        ("login", uri(node, "guest:SECRET"), "ACCESS_REFUSED"),
        ("port", f"amqp://u:SECRET@localhost:{free_port()}", "destination amqp://localhost"),
        ("name", "amqp://u:SECRET@host.invalid?connection_timeout=500", "host.invalid"),
        ("file", f"amqps://u:SECRET@127.0.0.1:{node.port}?cacertfile=/dev/zero&password=SECRET", "/dev/zero"),
    ):
        shovel(node, name, src_queue="in", dest_uri=address, dest_queue="out")
        await_state(node, name, "terminated", reason)
    node.ctl("set_parameter", "federation-upstream", "u", json.dumps(keys(uri=uri(node, "guest:SECRET"))))
    node.ctl("set_policy", "f", "^amq.topic$", '{"federation-upstream-set": "all"}')
    (link,) = wait_for(
        lambda: [one for one in request(node.http_port, "federation-links/state/down")[1] if "error" in one]
    )
    assert link["status"] == "error"
    node.ctl("restart_federation_link", link["id"])
    with urllib.request.urlopen(f"http://localhost:{node.metrics_port}/metrics") as response:
        metrics = response.read().decode()
    assert [line[-1] for line in metrics.splitlines() if line.startswith("rabbitmq_link_up")] == ["0"] * 5
    wait_for(lambda: "Shovel 'file'" in node.log())
    texts = [
        metrics,
        node.log(),
        str(link),
        node.ctl("shovel_status"),
        node.ctl("doctor", exit_code=69, output="ACCESS_REFUSED"),
    ]
    assert [text for text in texts if "SECRET" in text] == []


def test_a_local_end_has_the_rights_of_its_author(cluster):
    """A policymaker's shovel reads only what that user may read, and other users cannot define one."""
    (node,) = operated(cluster, ("a",), host="localhost")
    node.ctl("add_vhost", "v")
    node.ctl("add_user", "u", "p")
    node.ctl("set_permissions", "-p", "v", "u", ".*", ".*", "^own")

    def put(**named):
        value = keys(
            **{
                "src_uri": "amqp://guest@/v",
                "src_queue": "foreign",
                "dest_uri": "amqp:///v",
                "dest_queue": "own",
                **named,
            }
        )
        return request(node.http_port, "parameters/shovel/v/s", "u:p", "PUT", {"value": value})[0]

    node.ctl("set_user_tags", "u", "monitoring")
    assert put() == 401
    node.ctl("set_user_tags", "u", "policymaker")
    assert (put(src_uri=LOCAL), put(src_uri=uri(node), src_protocol="local"), put()) == (400, 400, 201)
    await_state(node, "s", "terminated", "refused for user 'u'")
    exported = request(node.http_port, "definitions")[1]
    node.ctl("delete_shovel", "-p", "v", "s")
    request(node.http_port, "definitions", "guest:guest", "POST", exported)
    await_state(node, "s", "terminated", "refused for user 'u'")
    node.ctl("set_permissions", "-p", "v", "u", ".*", ".*", ".*")
    await_state(node, "s", "running")
    node.ctl("delete_user", "u")
    await_state(node, "s", "terminated")


def test_a_blocked_destination_costs_little_memory(cluster):
    """During an alarm of the destination the shovel holds a few messages, and afterwards all arrive."""
    node, far = cluster.node("a").start(), cluster.node("far").start()
    shovel(node, "s", src_queue="in", dest_uri=uri(far), dest_queue="out")
    await_state(node, "s", "running")
    far.ctl("set_vm_memory_high_watermark", "0")
    wait_for(lambda: far.ctl_code("check_local_alarms") != 0)
    bodies = fill(node, "in", 30, size=1 << 20)
    assert await_state(node, "s", "blocked", "low on memory")["pending"] <= 5
    far.ctl("set_vm_memory_high_watermark", "0.4")
    assert receive(far, "out", 30) == bodies


def test_links_start_from_a_definitions_file(cluster):
    """A new node runs the shovels, upstreams and sets of its definitions, and an invalid one is refused."""
    parameters = {
        "shovel": keys(src_uri=LOCAL, src_queue="in", dest_uri="amqp:///far", dest_exchange="amq.fanout"),
        "federation-upstream": keys(uri="amqp:///far"),
        "federation-upstream-set": [{"upstream": "p", "exchange": "amq.fanout"}],
    }
    definitions = {
        "users": [{"name": "guest", "password": "guest"}],
        "vhosts": [{"name": "/"}, {"name": "far"}],
        "permissions": [{"user": "guest", "vhost": "/", "configure": ".*", "write": ".*", "read": ".*"}],
        "parameters": [
            {"vhost": "/", "component": component, "name": "p", "value": value}
            for component, value in parameters.items()
        ],
        "policies": [{"vhost": "/", "name": "f", "pattern": "^later$", "definition": {"federation-upstream-set": "p"}}],
        "exchanges": [
            {"vhost": "/", "name": "later", "type": "x-delayed-message", "arguments": {"x-delayed-type": "fanout"}}
        ],
        "queues": [{"vhost": "/", "name": "out"}],
        "bindings": [{"vhost": "/", "source": "later", "destination": "out"}],
    }
    file = cluster.directory / "definitions.json"
    file.write_text(json.dumps(definitions))
    (node,) = operated(cluster, ("a",), f"load_definitions = {file}\n", host="localhost")
    wait_for(lambda: node.rows("federation_status", "status") == [{"status": "running"}])
    assert fill(node, "in", 3) == receive(node, "out", 3)
    parameters["shovel"]["dest-protocol"] = "amqp10"
    file.write_text(json.dumps(definitions))
    rows = json.loads(node.ctl("check_definitions", file, "--formatter", "json", exit_code=65))
    assert [(row["list"], row["index"]) for row in rows] == [("parameters", 0)]
    node.ctl("import_definitions", file, exit_code=65, output="amqp10 is not supported")


def test_a_migration_waits_for_the_queues_of_a_node_that_is_down(cluster):
    """A bad address prevents the start, an unavailable queue prevents the end, and --force says what it leaves behind."""
    first, second, _ = operated(cluster, ("a", "b", "c"), host="localhost")
    new = cluster.node("new").start()
    fill(second, "q", 1)
    second.kill()
    wait_for(lambda: first.running() == "ac")
    command = "migrate", "--from", f"http://guest:guest@localhost:{first.http_port}"
    new.ctl(*command, "--amqp", "localhost", exit_code=69, output="Nothing was changed")
    assert new.queues() == []
    new.ctl(*command, "--check", exit_code=65, output="cannot be counted or moved: 'q'")
    new.ctl(*command, "--no-wait", output="its length is unknown")
    command += "--finish", "--timeout", "1"
    new.ctl(*command, exit_code=69, output="Unfinished queues: 1")
    assert "can be stopped" not in new.ctl(*command, "--force", output="Nodes that are down: 1")


def test_a_migration_starts_and_ends_only_when_that_is_safe(cluster):
    """Queues that differ prevent the start, delayed messages prevent the end, and --cancel includes vhosts without
    queues."""
    (node,), (far,) = (operated(cluster, (name,), host="localhost") for name in ("a", "far"))
    url = f"http://guest:guest@localhost:{far.http_port}"
    fill(far, "q", 1, **QUORUM)
    fill(node, "q", 0)
    node.ctl("migrate", "--from", url, exit_code=69, output="nothing was changed")
    node.ctl("delete_queue", "q")
    channel = node.connect().channel()
    channel.call(
        "exchange.declare", exchange="x", type="x-delayed-message", durable=True, arguments={"x-delayed-type": "fanout"}
    )
    channel.call("confirm.select")
    channel.publish("", b"later", exchange="x", headers={"x-delay": 600_000})
    assert all(channel.outcomes(1))
    channel.connection.close()
    node.ctl("migrate", "--to", url, "--no-wait")
    node.ctl("migrate", "--to", url, "--finish", "--timeout", "2", exit_code=69, output="Unfinished queues: 1")
    assert len(node.rows("list_migrations")) == 1
    node.ctl("migrate", "--cancel")
    assert node.rows("list_migrations") == []


def test_a_migration_reports_a_paused_source_queue(cluster):
    """migration_status names the likely cause while the source delivers nothing, and the messages move after resume_queue."""
    (far,), new = operated(cluster, ("far",), host="localhost"), cluster.node("new").start()
    bodies = fill(far, "q", 3)
    far.ctl("pause_queue", "q")
    new.ctl("migrate", "--from", f"http://guest:guest@localhost:{far.http_port}", "--no-wait")

    def status():
        return [(row["state"], "resume_queue" in row["reason"]) for row in new.rows("migration_status")]

    wait_for(lambda: status() == [("waiting", True)], 30, "the status reports the paused queue")
    far.ctl("resume_queue", "q")
    wait_for(lambda: status() == [("empty", False)], what="the messages have moved, and the reason is cleared")
    new.ctl("resume_queue", "q")  # the migration has copied the pause with the definitions
    assert receive(new, "q", 3) == bodies


def test_a_pilot_leaves_other_applications_alone(cluster):
    """One queue and then its vhost move and come back, while applications with retry queues keep working."""
    run_pilot(cluster, *operated(cluster, ("far",), host="localhost"))


def test_only_administrators_use_the_keys_of_the_node(cluster):
    """A policymaker cannot name a private key in a URI, and the report shows no password of a link."""
    (node,) = operated(cluster, ("a",))
    node.ctl("add_user", "maker", "maker")
    node.ctl("set_user_tags", "maker", "policymaker")
    node.ctl("set_permissions", "maker", ".*", ".*", ".*")

    def define(user, options):
        source = f"amqps://u:hush@localhost:1/?{options}"
        value = {"src-uri": source, "src-queue": "a", "dest-uri": LOCAL, "dest-queue": "b"}
        body = {"value": value}
        return request(node.http_port, "parameters/shovel/v/s", f"{user}:{user}", "PUT", body)

    node.ctl("add_vhost", "v")
    for user in "guest", "maker":
        node.ctl("set_permissions", "-p", "v", user, ".*", ".*", ".*")
    status, reason = define("maker", "certfile=/a.pem")
    assert status == 400 and "only an administrator" in reason
    assert define("maker", "versions=tlsv1.3")[0] == 201
    assert define("guest", "certfile=/a.pem&password=hush")[0] == 204
    report = node.ctl("report")
    assert "amqps://localhost:1" in report and "hush" not in report
    node.ctl("set_user_tags", "guest", "policymaker")
    wait_for(lambda: "only an administrator" in node.ctl("shovel_status"), what="the link of a former administrator stops")


def test_links_and_https_inherit_their_tls_options(cluster):
    """A URI without options trusts the authority of amqp_client.ssl_options, and HTTPS has the certificate of AMQP."""
    authority, amqps, https = Authority(cluster), free_port(), free_port()
    settings = f"management.ssl.port = {https}\namqp_client.ssl_options.cacertfile = {authority.certificate}\n"
    (node,) = operated(cluster, ("a",), tls_settings(authority, amqps) + settings)
    shovel(node, "s", src_queue="in", dest_uri=f"amqps://guest:guest@localhost:{amqps}", dest_queue="out")
    await_state(node, "s", "running")
    trust = ssl.create_default_context(cafile=authority.certificate)
    with urllib.request.urlopen(f"https://localhost:{https}/", context=trust) as page:
        assert page.status == 200


def test_one_vhost_cannot_take_all_sockets_of_links(cluster):
    """A vhost with more shovels than the node has room for leaves room for those of another vhost."""
    node = cluster.node("a")
    node.prefix = ("prlimit", "--nofile=256")  # a quarter is for links, and a shovel needs two
    node.start().ctl("add_vhost", "small")
    for number in range(33):
        shovel(node, f"s{number}", src_queue="in", dest_queue="out")
    await_state(node, "s32", "terminated", "links in this vhost")
    value = keys(src_uri="amqp:///small", src_queue="in", dest_uri="amqp:///small", dest_queue="out")
    node.ctl("set_parameter", "-p", "small", "shovel", "other", json.dumps(value))
    await_state(node, "other", "running")


def test_a_source_queue_is_deleted_without_the_node_of_its_shovel(cluster):
    """The queue behind src-exchange is deleted with a shovel whose node freezes before the deletion, and never
    learns of it."""
    members, far = cluster.form("disc", "disc", "disc"), cluster.node("far").start()
    shovel(members[0], "s", src_exchange="amq.fanout", dest_uri=uri(far), dest_queue="out")
    name = await_state(members[1], "s", "running")["node"]
    runner, other, _ = sorted(members, key=lambda node: node.name != name)
    runner.freeze()
    other.ctl("clear_parameter", "shovel", "s")
    runner.kill()
    wait_for(lambda: other.queues() == [], 30, "the shovel's queue is deleted")
