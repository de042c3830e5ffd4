"""Tags and permissions in the HTTP API."""

import socket

import pytest

from tests.support.api import EVERYTHING, Api, names, quote, single
from tests.support.hosts import HostedNode, Hosts

POLICY = {"pattern": "a", "definition": {"max-length": 1}}


def connection_path(api):
    """Returns the path of the only connection."""
    (name,) = names(api.get("connections"))
    return f"connections/{quote(name)}"


@pytest.mark.checklist("management", 20)
def test_management_user_sees_only_own_connections(cluster):
    """A management user sees only their own connections, channels and consumers."""
    api = single(cluster)
    user = api.user("u", "management")
    api.put("queues/%2F/q")
    api.node.channel().consume("q")
    other = connection_path(api)
    api.node.connect(response="\0u\0u").channel().consume("q")
    for path in ("connections", "channels", "vhosts/%2F/connections", "vhosts/%2F/channels"):
        assert [one["user"] for one in user.get(path)] == ["u"], path
    assert [one["channel_details"]["user"] for one in user.get("consumers")] == ["u"]
    assert user.send("GET", other).status in (401, 404), "the connection of another user is visible"


@pytest.mark.checklist("management", 21)
def test_monitoring_user_cannot_close_connections(cluster):
    """A monitoring user sees all connections, but cannot close those of other users."""
    api = single(cluster)
    user = api.user("u", "monitoring")
    connection = api.node.connect()
    user.delete(connection_path(user), 401)
    connection.channel()


@pytest.mark.checklist("management", 22)
def test_reason_of_a_close_reaches_the_client(cluster):
    """An administrator closes any connection, and X-Reason reaches the client."""
    api = single(cluster)
    connection = api.node.connect()
    api.user("u", "administrator", None).send("DELETE", connection_path(api), status=204, X_Reason="maintenance")
    connection.expect_connection_error(320, "maintenance")


@pytest.mark.checklist("management", 23)
def test_management_user_cannot_list_nodes(cluster):
    """A management user cannot list nodes."""
    single(cluster).user("u", "management").fails("GET", "nodes", None, 401, "Not monitor user")


@pytest.mark.checklist("management", 24)
def test_management_user_cannot_list_users(cluster):
    """A management user cannot list users."""
    single(cluster).user("u", "management").fails("GET", "users", None, 401, "Not administrator user")


@pytest.mark.checklist("management", 25)
def test_policymaker_sets_policies_of_permitted_vhosts(cluster):
    """A policymaker sets policies in permitted vhosts, and no operator policies."""
    api = single(cluster)
    api.put("vhosts/v")
    user = api.user("u", "policymaker")
    user.put("policies/%2F/p", POLICY)
    user.put("policies/v/p", POLICY, 401)
    user.put("operator-policies/%2F/p", POLICY, 401)


@pytest.mark.checklist("management", 26)
def test_administrator_needs_permissions(cluster):
    """An administrator without permissions cannot declare a queue."""
    single(cluster).user("u", "administrator", None).fails("PUT", "queues/%2F/q", {}, 401, "Access refused.")


@pytest.mark.checklist("management", 27)
def test_configure_permission_limits_queues(cluster):
    """The configure permission decides which queues a user declares and deletes."""
    api = single(cluster)
    user = api.user("u", "management", {**EVERYTHING, "configure": "^mine"})
    user.put("queues/%2F/mine")
    user.delete("queues/%2F/mine")
    user.put("queues/%2F/other", status=401)
    api.put("queues/%2F/other")
    user.delete("queues/%2F/other", 401)


@pytest.mark.checklist("management", 28)
def test_remote_guest_needs_a_setting(cluster):
    """Guest logs in from another host only with loopback_users.guest = false."""
    config = cluster.directory / "remote.conf"
    config.write_text("management.tcp.ip = 0.0.0.0\n")
    node = HostedNode(cluster, Hosts(cluster, ("mq",)), "mq", "--config", str(config))
    cluster.nodes.append(node)
    node.port, node.http_port = 5672, 15672
    api = Api(node.start(), host=node.address)
    api.fails("GET", "whoami", None, 401, "User can only log in via localhost")
    config.write_text("loopback_users.guest = false\n")
    node.restart()
    api.get("whoami")


@pytest.mark.checklist("management", 29)
def test_overview_hides_nodes_from_a_management_user(cluster):
    """The overview of a management user has no node, listeners and contexts."""
    api = single(cluster)
    assert api.get("overview").keys() - api.user("u", "management").get("overview").keys() == {
        "node",
        "listeners",
        "contexts",
    }


@pytest.mark.checklist("management", 30)
def test_creator_of_a_vhost_gets_permissions(cluster):
    """The creator of a vhost gets all permissions in it."""
    api = single(cluster)
    api.put("vhosts/v")
    assert api.get("vhosts/v/permissions") == [{"user": "guest", "vhost": "v", **EVERYTHING}]


@pytest.mark.checklist("management", 64)
def test_deleted_connection_is_closed(cluster):
    """Deleting a connection closes it with 320."""
    api = single(cluster)
    connection = api.node.connect()
    api.delete(connection_path(api))
    connection.expect_connection_error(320, "Closed via management plugin")


def test_api_listens_on_loopback_while_guest_is_alone(cluster):
    """The HTTP API listens on loopback only, until a user may log in from another host."""
    api = single(cluster)
    other = Api(api.node, host="127.0.0.2")
    with socket.socket() as client:
        assert client.connect_ex((other.host, api.node.http_port)) != 0, "the API listens on all addresses"
    api.put("users/u", {"tags": ""})
    other.get("whoami")
    api.node.restart()
    other.get("whoami")
