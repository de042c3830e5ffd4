"""Nodes that the scripts of the image start and probe, each on a host of its own, but without a container."""

import re
import subprocess

from tests.support.amqp.frames import plain_response
from tests.support.hosts import HostedNode
from tests.support.paths import BUILD, ROOT
from tests.support.waiting import wait_for

SECRET = "a-secret-of-the-operator"  # stands for the cookie and for the password


class Container(HostedNode):
    """Has the variables of the Dockerfile, with paths in its own directory, and those of the manifest."""

    command = ("rabbitmq-server",)

    def __init__(self, cluster, hosts, name, settings, variables, probe):
        super().__init__(cluster, hosts, name)
        self.port, self.probe = 5672, probe
        (self.directory / "rabbitmq.conf").write_text(settings)
        paths = {
            "HOME": "",
            "WARREN_RUN_DIR": "run",
            "RABBITMQ_CONFIG_FILE": "rabbitmq.conf",
            "RABBITMQ_MNESIA_BASE": "mnesia",
        }
        self.environment |= {key: str(self.directory / path) for key, path in paths.items()}
        programs = f"{BUILD}:{ROOT / 'etc/container'}:{self.environment['PATH']}"
        self.environment |= {"PATH": programs, "RABBITMQ_NODENAME": "rabbit", **variables}
        cluster.nodes.append(self)

    def launch(self):
        return self.spawn([*self.prefix, *self.command])

    def execute(self, *command):
        """Runs a command as `docker exec` does, and returns the completed process."""
        return subprocess.run(
            [*self.prefix, *command], env=self.environment, capture_output=True, text=True, timeout=60, check=False
        )

    def is_ready(self):
        return self.execute(*self.probe).returncode == 0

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
    assert len(first.rows("list_members", "orders")) == 3, "the replicas of a queue without a type"
    first.kill()
    channel = others[0].channel()
    wait_for(
        lambda: ("orders", 1) in others[0].queues("--online", columns=("name", "messages")),
        what="the queue has a new owner",
    )
    channel.consume("orders")
    assert channel.expect("basic.deliver").body == b"kept", "the message after the loss of its owner"
    wait_for(lambda: all(node.is_ready() for node in others), what="two of three nodes stay ready")
