"""A production configuration of RabbitMQ 3.13 on three hosts."""

import json
import pathlib
import shutil
import ssl
import urllib.request

from tests.support.amqp.connection import Connection
from tests.support.amqp.frames import plain_response
from tests.support.certificates import Authority
from tests.support.hosts import HostedNode, Hosts
from tests.support.migration.definitions import EVERYTHING, PASSWORD, password_hash
from tests.support.operated import request
from tests.support.waiting import wait_for

HOSTS = ("mq1", "mq2", "mq3")
OPERATOR = "operator", "nmP8-long.password"
DEFINITIONS = {
    "users": [
        {"name": "operator", "password": OPERATOR[1], "tags": "administrator"},
        {
            "name": "till",
            "password_hash": password_hash("sha512"),
            "hashing_algorithm": "rabbit_password_hashing_sha512",
            "tags": "",
        },
    ],
    "vhosts": [{"name": "shop"}],
    "permissions": [{"user": user, "vhost": "shop", **EVERYTHING} for user in ("operator", "till")],
    "policies": [{"vhost": "shop", "name": "mirrored", "pattern": "^orders", "definition": {"ha-mode": "all"}}],
    "queues": [{"vhost": "shop", "name": "orders", "durable": True, "auto_delete": False, "arguments": {}}],
}


def install(cluster):
    """Puts the configuration with certificates and definitions into directories of the cluster.

    Returns the file and the authority.
    """
    etc, log = cluster.directory / "etc", cluster.directory / "log"
    (etc / "tls").mkdir(parents=True)
    authority = Authority(cluster)
    shutil.copy(authority.certificate, etc / "tls/ca.pem")
    for file, place in zip(authority.certify("server"), ("server.pem", "server.key")):
        shutil.copy(file, etc / "tls" / place)
    (etc / "definitions.json").write_text(json.dumps(DEFINITIONS))
    for host in HOSTS:
        text = (
            (pathlib.Path(__file__).with_name("production.conf"))
            .read_text()
            .replace("/etc/rabbitmq", str(etc))
            .replace("/var/log/rabbitmq", f"{log}/{host}")
        )
        (etc / f"{host}.conf").write_text(text)
        (log / host).mkdir(parents=True)
    return etc, authority


def started(cluster):
    """Starts the nodes with no other option than their names and directories.

    Returns them and a TLS context for clients.
    """
    network = Hosts(cluster, HOSTS)
    etc, authority = install(cluster)
    hosts = [HostedNode(cluster, network, name, "--config", str(etc / f"{name}.conf")) for name in HOSTS]
    cluster.nodes += hosts
    for node in hosts:
        node.port = 5671
        node.launch()
    for node in hosts:
        node.await_serving(60)
    context = ssl.create_default_context(cafile=authority.certificate)
    context.check_hostname = False
    return hosts, context


def client(node, context, user, password):
    connection = Connection((node.address, 5671))
    connection.socket = context.wrap_socket(connection.socket)
    node.cluster.sockets.append(connection.socket)
    return connection.open(
        "shop", channel_max=128, frame_max=65536, heartbeat=30, response=plain_response(user, password)
    )


def test_production_configuration_takes_effect(cluster):
    """A production configuration for RabbitMQ 3.13 starts a cluster of three nodes, and its settings have their
    effects."""
    hosts, context = started(cluster)
    wait_for(lambda: all(len(node.status()["running_nodes"]) == 3 for node in hosts), what="one cluster of three nodes")
    assert [row["name"] for row in hosts[2].rows("list_vhosts")] == ["shop"]
    assert hosts[1].status()["cluster_name"] == "shop", "the name of the cluster"
    clients_are_limited(hosts, context)
    management_has_tls(hosts[0], context)
    for number, node in enumerate(hosts):
        with urllib.request.urlopen(f"http://{node.address}:15692/metrics", timeout=20) as response:
            assert b"rabbitmq_identity_info" in response.read(), f"node {number + 1} has no metrics"
        log = cluster.directory / "log" / node.short / "rabbit.log"
        text = log.read_text()
        assert text and "accepting AMQP connection" not in text, f"the log {log}"


def clients_are_limited(hosts, context):
    """Checks the listeners, users and limits of AMQP clients."""
    for node in hosts:
        try:
            Connection((node.address, 5672)).close_socket()
            raise AssertionError("there is a listener without TLS")
        except ConnectionRefusedError:
            pass
    raw = Connection((hosts[2].address, 5671))
    raw.socket = context.wrap_socket(raw.socket)
    tune = raw.login(response=plain_response(*OPERATOR))
    assert (tune.channel_max, tune.frame_max, tune.heartbeat) == (128, 65536, 30), "the limits of a connection"
    raw.close_socket()
    channel = client(hosts[2], context, "till", PASSWORD).channel()
    channel.call("confirm.select")
    channel.publish_confirmed("orders", b"x" * 1_000_000)
    channel.publish("orders", b"x" * 1_000_001)
    closed = channel.next(waiting_for="channel.close")
    assert (closed.name, closed.reply_code) == ("channel.close", 406), "the reply to a message above the limit"


def management_has_tls(node, context):
    """Checks the HTTPS port, the definitions and the limits that it lists."""
    _, found = request(15671, "nodes/rabbit@mq2", ":".join(OPERATOR), host=node.address, context=context)
    assert found["disk_free_limit"] == 200_000_000, "the limit of free disk space"
    _, queue = request(15671, "queues/shop/orders", ":".join(OPERATOR), host=node.address, context=context)
    assert queue["policy"] == "mirrored", "the policy of the queue"
    try:
        request(15672, "overview", host=node.address)
        raise AssertionError("there is a management listener without TLS")
    except OSError:
        pass
