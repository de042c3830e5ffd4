"""Tags and permissions in the HTTP API."""

import socket

from api import EVERYTHING, Api, names, quote, single
from hosts import HostedNode, Hosts
from nodes import same

POLICY = {"pattern": "a", "definition": {"max-length": 1}}


def connection_path(api):
    """Returns the path of the only connection."""
    (name,) = names(api.get("connections"))
    return f"connections/{quote(name)}"


def line_20_own_connections(cluster):
    """a management user sees only their own connections, channels and consumers"""
    api = single(cluster)
    user = api.user("u", "management")
    api.put("queues/%2F/q")
    api.node.channel().consume("q")
    other = connection_path(api)
    api.node.connect(response="\0u\0u").channel().consume("q")
    for path in ("connections", "channels", "vhosts/%2F/connections", "vhosts/%2F/channels"):
        same([one["user"] for one in user.get(path)], ["u"], path)
    same([one["channel_details"]["user"] for one in user.get("consumers")], ["u"])
    assert user.send("GET", other).status in (401, 404), "the connection of another user is visible"


def line_21_monitoring(cluster):
    """a monitoring user sees all connections, but cannot close those of other users"""
    api = single(cluster)
    user = api.user("u", "monitoring")
    connection = api.node.connect()
    user.delete(connection_path(user), 401)
    connection.channel()


def line_22_reason_of_a_close(cluster):
    """an administrator closes any connection, and X-Reason reaches the client"""
    api = single(cluster)
    connection = api.node.connect()
    api.user("u", "administrator", None).send("DELETE", connection_path(api), status=204, X_Reason="maintenance")
    connection.expect_connection_error(320, "maintenance")


def line_23_nodes(cluster):
    """a management user cannot list nodes"""
    single(cluster).user("u", "management").fails("GET", "nodes", None, 401, "Not monitor user")


def line_24_users(cluster):
    """a management user cannot list users"""
    single(cluster).user("u", "management").fails("GET", "users", None, 401, "Not administrator user")


def line_25_policymaker(cluster):
    """a policymaker sets policies in permitted vhosts, and no operator policies"""
    api = single(cluster)
    api.put("vhosts/v")
    user = api.user("u", "policymaker")
    user.put("policies/%2F/p", POLICY)
    user.put("policies/v/p", POLICY, 401)
    user.put("operator-policies/%2F/p", POLICY, 401)


def line_26_administrator_without_permissions(cluster):
    """an administrator without permissions cannot declare a queue"""
    single(cluster).user("u", "administrator", None).fails("PUT", "queues/%2F/q", {}, 401, "Access refused.")


def line_27_configure_permission(cluster):
    """the configure permission decides which queues a user declares and deletes"""
    api = single(cluster)
    user = api.user("u", "management", {**EVERYTHING, "configure": "^mine"})
    user.put("queues/%2F/mine")
    user.delete("queues/%2F/mine")
    user.put("queues/%2F/other", status=401)
    api.put("queues/%2F/other")
    user.delete("queues/%2F/other", 401)


def line_28_remote_guest(cluster):
    """guest logs in from another host only with loopback_users.guest = false"""
    config = cluster.folder / "remote.conf"
    config.write_text("management.tcp.ip = 0.0.0.0\n")
    node = HostedNode(cluster, Hosts(cluster, ("mq",)), "mq", "--config", str(config))
    cluster.nodes.append(node)
    node.port, node.http_port = 5672, 15672
    api = Api(node.start(), host=node.address)
    api.fails("GET", "whoami", None, 401, "User can only log in via localhost")
    config.write_text("loopback_users.guest = false\n")
    node.restart()
    api.get("whoami")


def line_29_overview(cluster):
    """the overview of a management user has no node, listeners and contexts"""
    api = single(cluster)
    same(api.get("overview").keys() - api.user("u", "management").get("overview").keys(), {"node", "listeners", "contexts"})


def line_30_creator_of_a_vhost(cluster):
    """the creator of a vhost gets all permissions in it"""
    api = single(cluster)
    api.put("vhosts/v")
    same(api.get("vhosts/v/permissions"), [{"user": "guest", "vhost": "v", **EVERYTHING}])


def line_64_closed_connection(cluster):
    """deleting a connection closes it with 320"""
    api = single(cluster)
    connection = api.node.connect()
    api.delete(connection_path(api))
    connection.expect_connection_error(320, "Closed via management plugin")


def loopback_while_guest_is_alone(cluster):
    """the HTTP API listens on loopback only, until a user may log in from another host"""
    api = single(cluster)
    other = Api(api.node, host="127.0.0.2")
    with socket.socket() as client:
        assert client.connect_ex((other.host, api.node.http_port)) != 0, "the API listens on all addresses"
    api.put("users/u", {"tags": ""})
    other.get("whoami")
    api.node.restart()
    other.get("whoami")
