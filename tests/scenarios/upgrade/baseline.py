"""Writes the data that every later version must open: the directories of three nodes, and a backup.

    python3 -m tests.scenarios.upgrade.baseline

Run it only to release a version. An archive of a released version is never written again.
"""

import pathlib
import subprocess
import tarfile

from tests.support.backlogs import PAGED, backlog
from tests.support.clients import confirming
from tests.support.cluster import Cluster
from tests.support.mirrored import await_members, declared, fill, numbered, serves
from tests.support.paths import BUILD
from tests.support.ports import free_port
from tests.support.waiting import wait_for

ARCHIVES = pathlib.Path(__file__).parent / "baselines"
# A node stores the ports of its peers, so they must be the same in every run. free_port() never returns these.
CLUSTER_PORTS = {"a": 19001, "b": 19002, "c": 19003}
QUEUES = {
    "classic": {},
    "priorities": {"x-max-priority": 5},
    "quorum": {"x-queue-type": "quorum"},
    "stream": {"x-queue-type": "stream"},
    "partitioned": {"x-partitions": 3},
    "partitioned-quorum": {"x-queue-type": "quorum", "x-partitions": 2},
}
# Since 0.6.0. The window is a number of keys, so that they do not expire in the archive.
DEDUPLICATING = {"x-queue-type": "quorum", "x-message-deduplication": True, "x-cache-size": 100}
BODIES = numbered(20)
ACKED = 5  # of the bodies in "classic", "quorum", "mirrored" and "deduplicating"
PAGED_COUNT = 2000
DELAY_MS = 20_000  # longer than the rest of write()


def nodes_of(cluster, fixed_ports=True):
    """Returns the nodes a, b and c, not started."""
    nodes = []
    for name, port in CLUSTER_PORTS.items():
        settings = cluster.configured(PAGED, f"registry.tcp.port = {free_port(offset=1000)}")
        node = cluster.node(name, "--shards", "2", *settings)
        if fixed_ports:
            node.cluster_port = port
            node.ports[-1] = str(port)
        nodes.append(node)
    return nodes


def define(node):
    node.ctl("add_vhost", "shop", "--description", "the shop")
    node.ctl("add_user", "alice", "secret")
    node.ctl("set_user_tags", "alice", "monitoring")
    node.ctl("set_permissions", "-p", "shop", "alice", "^own", ".*", ".*")
    node.ctl("set_topic_permissions", "-p", "shop", "alice", "amq.topic", "^order", ".*")
    node.ctl("set_vhost_limits", "-p", "shop", '{"max-queues": 9}')
    node.ctl("set_operator_policy", "-p", "shop", "short", ".*", '{"max-length": 1000}')
    node.ctl("set_config", "app.yaml", "colour: blue")
    for queue in "inbox", "outbox", "due", "paged":
        node.declare(queue=queue, durable=True)
    shovel = '{"src-uri": "amqp://", "src-queue": "inbox", "dest-uri": "amqp://", "dest-queue": "outbox"}'
    node.ctl("set_parameter", "shovel", "forward", shovel)
    channel = node.channel()
    arguments = {"x-delayed-type": "fanout"}
    channel.call("exchange.declare", exchange="later", type="x-delayed-message", durable=True, arguments=arguments)
    channel.bind("due", "later")
    for queue, arguments in QUEUES.items():
        node.declare(queue=queue, durable=True, arguments=arguments)
    node.declare(queue="deduplicating", durable=True, arguments=DEDUPLICATING)


def publish_keys(node, bodies):
    """Publishes each body to the queue "deduplicating", with itself as its key."""
    channel = confirming(node.channel())
    wait_for(lambda: serves(node.channel(), "deduplicating"), what="the deduplicating queue serves")
    for body in bodies:
        channel.publish_confirmed("deduplicating", body, delivery_mode=2, headers={"x-deduplication-header": body.decode()})


def add_messages(node):
    for queue in *QUEUES, "mirrored":
        fill(node, BODIES, queue)
    publish_keys(node, BODIES)
    backlog(node, "paged", PAGED_COUNT, 200)
    channel = node.channel()
    for queue in "classic", "quorum", "mirrored", "deduplicating":
        for _ in range(ACKED):
            channel.send("basic.ack", delivery_tag=channel.call("basic.get", queue=queue).delivery_tag)
    channel.call("confirm.select")
    channel.publish_confirmed("priorities", b"urgent", delivery_mode=2, priority=5)
    channel.publish_confirmed("", b"delayed", "later", delivery_mode=2, headers={"x-delay": DELAY_MS})


def anonymous(entry):
    entry.uid = entry.gid = 0
    entry.uname = entry.gname = ""
    return entry


def write(archive):
    with Cluster() as cluster:
        a, b, c = nodes = nodes_of(cluster)
        a.start()
        b.start("--join", f"localhost:{a.cluster_port}")
        c.start("--join", f"localhost:{a.cluster_port}", "--node-type", "ram")
        cluster.await_running(*nodes)
        declared(nodes, "mirrored")
        define(a)
        for queue in "quorum", "stream", "deduplicating":
            await_members(a, "abc", queue)
        add_messages(a)
        a.ctl("backup", cluster.directory / "backup")
        # One node stops in order and two crash, so a later version must read both kinds of directory.
        c.stop()
        a.kill()
        b.kill()
        with tarfile.open(archive, "w:xz") as tar:
            for path in "backup", *(f"{node.short}/data" for node in nodes):
                tar.add(cluster.directory / path, path, filter=anonymous)


if __name__ == "__main__":
    version = subprocess.check_output([BUILD / "warren", "--version"], text=True).split()[1]
    ARCHIVES.mkdir(exist_ok=True)
    write(ARCHIVES / f"{version}.tar.xz")
