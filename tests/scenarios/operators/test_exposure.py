"""What other hosts can reach on a node with its standard ports."""

import socket

import pytest

from tests.support.amqp.expectations import Failure
from tests.support.containers import Container
from tests.support.hosts import Hosts

IMAGE = {"WARREN_PLATFORM": "container"}
IMAGE_SETTINGS = "loopback_users.guest = false\n"
PUBLIC_ADDRESS = "192.0.2.1"


def start(cluster, settings="", variables=None):
    return Container(cluster, Hosts(cluster, ["a"]), "a", settings, variables or {}, ()).launch().await_serving(60)


@pytest.mark.parametrize(
    ("settings", "variables", "is_open"),
    [
        ("", {}, False),
        ("prometheus.tcp.port = 15692", {}, True),
        ("", {"RABBITMQ_ENABLED_PLUGINS": "rabbitmq_prometheus"}, True),
        ("", IMAGE, True),
    ],
)
def test_metrics_are_local_by_default(cluster, settings, variables, is_open):
    """Other hosts reach the metrics only if they are configured, their plugin is enabled, or the node runs in the image."""
    node = start(cluster, settings, variables)
    assert node.execute("curl", "-sf", "--noproxy", "*", "http://localhost:15692/metrics").returncode == 0
    with socket.socket() as scraper:
        assert (scraper.connect_ex((node.address, 15692)) == 0) == is_open


def http_status(node, source, login="guest:guest"):
    command = ("curl", "-so", "/dev/null", "-w", "%{http_code}", "--noproxy", "*", "--interface", source, "-u", login)
    return node.execute(*command, f"http://{source}:15672/api/whoami").stdout


def test_image_accepts_guest_only_from_private_addresses(cluster):
    """guest with its default password works from Compose's network, but not from the internet."""
    node = start(cluster, IMAGE_SETTINGS, IMAGE | {"RABBITMQ_DEFAULT_PASS": "guest"})
    node.execute("ip", "addr", "add", f"{PUBLIC_ADDRESS}/32", "dev", "lo")
    node.connect()
    assert [http_status(node, source) for source in (node.address, PUBLIC_ADDRESS)] == ["200", "401"]
    node.execute("warrenctl", "change_password", "guest", "another")
    assert http_status(node, PUBLIC_ADDRESS, "guest:another") == "200"


def test_ignored_password_variable_keeps_guest_local(cluster):
    """If the operator has set a password that the image ignores, guest works only from localhost."""
    node = start(cluster, IMAGE_SETTINGS, IMAGE | {"RABBITMQ_PASSWORD": "ignored"})
    with pytest.raises(Failure):
        node.connect()
    assert http_status(node, "127.0.0.1") == "200"
