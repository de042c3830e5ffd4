"""The three nodes of compose.yaml. The start script of the image runs each on a host of its own, without a container."""

import re

import yaml

from tests.support.containers import SECRET, Container, check_copies, check_image
from tests.support.hosts import Hosts
from tests.support.paths import ROOT


def test_compose_file_keeps_three_copies(cluster):
    """The nodes of compose.yaml are ready when all have joined, and a queue without a type survives the loss of its
    owner."""
    variables = {"WARREN_COOKIE": SECRET, "WARREN_USER": "admin", "WARREN_PASSWORD": SECRET, "WARREN_ADDRESS": "::1"}
    variables["WARREN_HOST"] = "broker.example.com"
    text = re.sub(r"\$\{(\w+):-.*?\}", lambda found: variables[found[1]], (ROOT / "compose.yaml").read_text())
    file = yaml.safe_load(text)
    health_check = re.search(r'^HEALTHCHECK .* CMD \["(.*)"\]$', (ROOT / "Dockerfile").read_text(), re.MULTILINE)[1]
    probe = [health_check]
    hosts, members = Hosts(cluster, [service["hostname"] for service in file["services"].values()]), []
    for service in file["services"].values():
        check_image(service["image"])
        settings = file["configs"][service["configs"][0]["source"]]["content"]
        members.append(Container(cluster, hosts, service["hostname"], settings, service["environment"], probe))
    check_copies(*members)
