"""The files in etc/ that describe three nodes.

The start script of the image runs each node on a host of its own, without a container.
"""

import re
import subprocess

import yaml

from tests.support.amqp.frames import plain_response
from tests.support.hosts import HostedNode, Hosts
from tests.support.paths import BUILD, ROOT
from tests.support.waiting import wait_for

SECRET = "a-secret-of-the-operator"  # stands for the cookie and for the password


class Container(HostedNode):
    """Has the variables of the Dockerfile, with paths in its own folder, and those of the manifest."""

    def __init__(self, cluster, hosts, name, settings, variables, probe):
        super().__init__(cluster, hosts, name)
        self.port, self.probe = 5672, probe
        (self.folder / "rabbitmq.conf").write_text(settings)
        paths = {
            "HOME": "",
            "WARREN_RUN_DIR": "run",
            "RABBITMQ_CONFIG_FILE": "rabbitmq.conf",
            "RABBITMQ_MNESIA_BASE": "mnesia",
        }
        self.environment |= {key: str(self.folder / path) for key, path in paths.items()}
        self.environment |= {"PATH": f"{BUILD}:{self.environment['PATH']}", "RABBITMQ_NODENAME": "rabbit", **variables}
        cluster.nodes.append(self)

    def launch(self):
        return self.spawn([*self.prefix, ROOT / "etc/container/rabbitmq-server"])

    def is_ready(self):
        done = subprocess.run([*self.prefix, *self.probe], env=self.environment, capture_output=True, check=False)
        return done.returncode == 0

    def channel(self):
        return self.connect(response=plain_response("admin", SECRET)).channel()


def check_image(image):
    version = re.search(r"version: '([\d.]+)'", (ROOT / "meson.build").read_text())[1]
    assert image == f"warren:{version}", "the image"


def check_copies(first, *others):
    first.launch().await_serving(60)
    assert not first.is_ready(), "a node that is still alone is ready"
    for node in others:
        node.launch()
    wait_for(lambda: all(node.is_ready() for node in (first, *others)), within=60, what="all nodes are ready")
    channel = first.channel()
    channel.queue(queue="orders", durable=True)
    channel.queue(queue="urgent", durable=True, arguments={"x-queue-type": "classic", "x-max-priority": 5})
    channel.call("confirm.select")
    channel.publish_confirmed("orders", b"kept")
    assert len(first.rows("list_members", "orders")) == 3, "the copies of a queue without a type"
    first.kill()
    channel = others[0].channel()
    wait_for(
        lambda: ("orders", 1) in others[0].queues("--online", columns=("name", "messages")),
        what="the queue has a new owner",
    )
    channel.consume("orders")
    assert channel.expect("basic.deliver").body == b"kept", "the message after the loss of its owner"
    wait_for(lambda: all(node.is_ready() for node in others), what="two of three nodes stay ready")


def test_compose_file_keeps_three_copies(cluster):
    """The nodes of compose.yaml are ready when all have joined, and a queue without a type survives the loss of its
    owner."""
    variables = {"WARREN_COOKIE": SECRET, "WARREN_USER": "admin", "WARREN_PASSWORD": SECRET, "WARREN_ADDRESS": "::1"}
    text = re.sub(r"\$\{(\w+):-.*?\}", lambda found: variables[found[1]], (ROOT / "compose.yaml").read_text())
    file = yaml.safe_load(text)
    health_check = re.search(r'^HEALTHCHECK .* CMD \["(.*)"\]$', (ROOT / "Dockerfile").read_text(), re.MULTILINE)[1]
    probe = [ROOT / "etc/container" / health_check]
    hosts, members = Hosts(cluster, [service["hostname"] for service in file["services"].values()]), []
    for service in file["services"].values():
        check_image(service["image"])
        settings = file["configs"][service["configs"][0]["source"]]["content"]
        members.append(Container(cluster, hosts, service["hostname"], settings, service["environment"], probe))
    check_copies(*members)


def test_kubernetes_manifests_keep_three_copies(cluster):
    """The pods of etc/kubernetes.yaml are ready when all have joined, and a queue without a type survives the loss
    of its owner."""
    kinds = {one["kind"]: one for one in yaml.safe_load_all((ROOT / "etc/kubernetes.yaml").read_text())}
    settings, spec = kinds["ConfigMap"]["data"]["rabbitmq.conf"], kinds["StatefulSet"]["spec"]
    container = spec["template"]["spec"]["containers"][0]
    check_image(container["image"])
    pods = [f"{kinds['StatefulSet']['metadata']['name']}-{ordinal}" for ordinal in range(spec["replicas"])]
    hosts, members = Hosts(cluster, [f"{pod}.{spec['serviceName']}" for pod in pods]), []
    for pod, host in zip(pods, hosts.numbers):
        variables = {one["name"]: one.get("value", SECRET).replace("$(POD)", pod) for one in container["env"]}
        members.append(
            Container(cluster, hosts, host, settings, variables, container["readinessProbe"]["exec"]["command"])
        )
    check_copies(*members)
