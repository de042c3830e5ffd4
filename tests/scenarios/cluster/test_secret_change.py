"""The cluster secret changes while the cluster serves."""

import signal

from tests.support.api import Api
from tests.support.doctor import find, problems
from tests.support.load import Consumer, History, Publisher
from tests.support.mirrored import declared_quorum
from tests.support.ports import free_port
from tests.support.registry.http_client import SERVICES, Http
from tests.support.registry.nodes import STEADY, RegistryNode, start_all
from tests.support.waiting import wait_for

OLD, NEW = "the old secret of the cluster", "the new secret of the cluster"


def write_secrets(node, *secrets):
    path = node.directory / "secret"
    path.write_text("".join(f"{secret}\n" for secret in secrets))
    path.chmod(0o600)


def node_with_secrets(cluster, name, *secrets):
    http_port = free_port()
    node = RegistryNode(cluster, name, f"{STEADY}management.tcp.port = {http_port}\n")
    node.http_port = http_port
    node.options += ["--cluster-secret-file", str(node.directory / "secret")]
    write_secrets(node, *secrets)
    return node


def listed(node):
    """Returns the different states of the members."""
    return {(row["first"], row["second"], row["file"]) for row in node.rows("list_cluster_secrets")}


def log_in(node):
    """Returns a function that gives the statuses of requests with a new cookie and a new token of the registry."""
    cookie = Api(node).send("POST", "web-login", {}).headers["Set-Cookie"].split(";")[0]
    token = Http(node, None).login("guest", "guest")
    return lambda: (
        Api(node, None).send("GET", "whoami", Cookie=cookie, X_Warren_Login="1").status,
        Http(node, token).call("GET", SERVICES, None, pageNo=1, pageSize=1).status,
    )


def test_secret_changes_under_load(cluster):
    """Three steps change the cluster secret without a nack or a node that is down, also while a node restarts or
    joins; afterwards the old secret opens no connection, cookie or token."""
    a, b, c = members = start_all(cluster, [node_with_secrets(cluster, name, OLD) for name in "abc"])
    declared_quorum(members)
    history = History()
    publisher, consumer = Publisher(history, [b], "m", 0, rate=100.0), Consumer(history, [a], "m")
    publisher.start()
    consumer.start()
    ((old, _, _),) = listed(a)
    old_login = log_in(a)

    write_secrets(b, NEW)
    b.ctl("reload_cluster_secret", exit_code=65, output="none of the secrets that the node currently uses")
    assert listed(a) == {(old, "", "loaded"), (old, "", "changed")}
    assert len(find(a, "secret_not_reloaded")) == 1

    for node in members:
        write_secrets(node, OLD, NEW)
        node.ctl("reload_cluster_secret", output="two secrets")
    ((_, new, _),) = listed(a)
    assert len(find(a, "secret_change_unfinished")) == 3
    c.stop()
    assert listed(a) == {(old, new, "loaded"), ("", "", "unknown")}
    d = node_with_secrets(cluster, "d", OLD, NEW)
    members = cluster.await_running(a, b, c.start(), d.start("--join", f"localhost:{a.cluster_port}"))
    logged_before = [len(node.log()) for node in members]

    for node in members:
        write_secrets(node, NEW, OLD)
        node.process.send_signal(signal.SIGHUP)
    wait_for(lambda: listed(a) == {(new, old, "loaded")}, what="all nodes have swapped their secrets")
    new_login = log_in(a)
    assert old_login() == (200, 200)

    for node in members:
        write_secrets(node, NEW)
        node.ctl("reload_cluster_secret", output="one secret")
    assert listed(a) == {(new, "", "loaded")}
    assert (old_login(), new_login()) == ((401, 403), (200, 200))
    outsider = node_with_secrets(cluster, "x", OLD).start()
    outsider.ctl("join_cluster", a.name, exit_code=69, output="the cluster secrets differ")

    count = len(history.confirmed)
    wait_for(lambda: len(history.confirmed) > count + 20, what="messages still flow")
    publisher.finish()
    wait_for(lambda: not history.lost(), what="all confirmed messages are consumed")
    consumer.finish()
    history.check(least=20)
    assert (history.nacked, history.reconnects) == (0, 0), history.summary()
    for node, start in zip(members, logged_before):
        assert "unreachable" not in node.log()[start:] and " down" not in node.log()[start:], node.log()[start:]
        assert OLD not in node.log() and NEW not in node.log()
    assert [problem for problem in problems(a) if problem["severity"] != "notice"] == []
