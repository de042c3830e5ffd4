"""The three nodes of compose.yaml. The start script of the image runs each on a host of its own, without a container."""

import re

import yaml

from tests.support.containers import SECRET, Container, check_copies, check_image
from tests.support.hosts import Hosts
from tests.support.paths import ROOT


def read_compose_file(variables):
    """Replaces the variables as Compose does."""
    text = (ROOT / "compose.yaml").read_text()
    return yaml.safe_load(re.sub(r"\$\{(\w+):-(.*?)\}", lambda found: variables.get(found[1], found[2]), text))


def environment_of(service, cluster):
    """The shared volume is a directory of the test."""
    variables = {name: value or "" for name, value in service["environment"].items()}
    assert f"secret:{variables['WARREN_SECRET_FILE'].rpartition('/')[0]}" in service["volumes"]
    return variables | {"WARREN_SECRET_FILE": str(cluster.directory / "shared-cookie")}


def test_compose_file_needs_a_password_to_leave_localhost(cluster):
    """With a public address and the default password, the nodes of compose.yaml do not start."""
    service = read_compose_file({"WARREN_ADDRESS": "0.0.0.0"})["services"]["warren1"]
    node = Container(cluster, Hosts(cluster, ["warren1"]), "warren1", "", environment_of(service, cluster), ())
    result = node.execute("rabbitmq-server")
    assert result.returncode == 78 and "set WARREN_PASSWORD" in result.stderr


def test_compose_file_keeps_three_replicas(cluster):
    """The nodes of compose.yaml share a secret that is not published, and are ready when all have joined. A queue
    without a type survives the loss of its owner."""
    variables = {"WARREN_USER": "admin", "WARREN_PASSWORD": SECRET, "WARREN_ADDRESS": "0.0.0.0"}
    file = read_compose_file(variables | {"WARREN_HOST": "broker.example.com"})
    health_check = re.search(r'^HEALTHCHECK .* CMD \["(.*)"\]$', (ROOT / "Dockerfile").read_text(), re.MULTILINE)[1]
    probe = [health_check]
    hosts, members = Hosts(cluster, [service["hostname"] for service in file["services"].values()]), []
    for service in file["services"].values():
        check_image(service["image"])
        settings = file["configs"][service["configs"][0]["source"]]["content"]
        environment = environment_of(service, cluster)
        assert environment["RABBITMQ_ERLANG_COOKIE"] == "", "the default cookie"
        members.append(Container(cluster, hosts, service["hostname"], settings, environment, probe))
    check_copies(*members)
