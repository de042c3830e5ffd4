"""Writes the data directories that a released version leaves behind in the middle of a failure.

    WARREN_BUILD=DIRECTORY python3 -m tests.scenarios.upgrade.incident

DIRECTORY must contain the binaries of a release. Only the missing archives are written, so an existing one never changes.
The archives are not in baselines/, because run.sh takes the last commit in that directory for the latest release.
"""

import contextlib
import pathlib
import subprocess
import tarfile

from tests.scenarios.cluster.test_proxies import PROXY_HOST, Proxy
from tests.scenarios.upgrade.baseline import anonymous
from tests.support.backlogs import depth
from tests.support.cluster import SHORT_WAIT, Cluster, Node
from tests.support.mirrored import await_equal_replicas, await_mirrors, await_owner, fill, numbered, policy
from tests.support.paths import BUILD
from tests.support.waiting import wait_for

ARCHIVES = pathlib.Path(__file__).parent / "incidents"
# A node stores the ports of its peers, so they must be the same in every run. free_port() never returns these.
CLUSTER_PORTS = {
    "lagging-node": (19011, 19012, 19013),
    "stopped-node": (19021, 19022, 19023),
    "divergent-messages": (19031, 19032),
    "split-disc-disc": (19041, 19042),
    "split-disc-ram": (19051, 19052),
}
QUORUM = {"x-queue-type": "quorum"}

# Three nodes. EARLY is confirmed before node c goes down, and LATE afterwards.
EARLY, LATE = numbered(10, "early"), numbered(10, "late")
# The names end in the node that declares the queue. The queues of c fail over when it goes down.
EARLY_QUEUES = {"mirrored-a": {}, "mirrored-c": {}, "quorum-a": QUORUM, "quorum-c": QUORUM, "plain-b": {}}
LATE_QUEUES = {"mirrored-late": {}, "quorum-late": QUORUM, "plain-late": {}}
ACKED = 3  # of EARLY in each of EARLY_QUEUES, while c is down

# Pairs. BEFORE is confirmed before the split, and AT_A and AT_B by one side each.
BEFORE, AT_A, AT_B = numbered(5, "before"), numbered(20, "at a"), numbered(20, "at b")
REPUBLISHED = 5  # of AT_B, before the queue of "divergent-messages" is full


class ArchivedNode(Node):
    """Its name contains a second loopback address. A proxy can listen there, so a split needs no network namespaces."""

    host = PROXY_HOST

    def __init__(self, cluster, name, cluster_port):
        super().__init__(cluster, name, ["--shards", "2"])
        self.cluster_port = cluster_port
        self.ports[-1] = str(cluster_port)


def nodes_of(cluster, incident):
    """Returns the nodes a, b and, if the incident has three, c. They are not started."""
    nodes = [ArchivedNode(cluster, name, port) for name, port in zip("abc", CLUSTER_PORTS[incident])]
    cluster.nodes += nodes
    return nodes


def form(nodes, kind="disc"):
    """Starts a cluster that mirrors the queues whose names begin with 'm'. `kind` is the type of all but the first node."""
    first, *others = nodes
    first.start()
    for node in others:
        node.start("--join", f"{first.host}:{first.cluster_port}", "--node-type", kind)
    first.cluster.await_running(*nodes)
    policy(first, ha_sync_mode="automatic")
    return nodes


def kill_together(*nodes):
    """Kills the nodes so that none of them notices the end of another one."""
    for node in nodes:
        node.freeze()
    for node in nodes:
        node.kill()


def leave_c_behind(nodes, end):
    """Ends node c with `end`. The other nodes then take over its queues, and change messages and definitions."""
    a, b, c = form(nodes)
    for queue, arguments in EARLY_QUEUES.items():
        nodes["abc".index(queue[-1])].declare(queue=queue, durable=True, arguments=arguments)
        fill(a, EARLY, queue)
        if not queue.startswith("plain"):
            await_equal_replicas(a, 3, queue)
    for queue in "mirrored-c", "quorum-c":
        await_owner(a, c, queue=queue)
    end(c)
    a.cluster.await_running(a, b)
    for queue in "mirrored-c", "quorum-c":
        await_owner(a, a, b, queue=queue)
    a.ctl("add_user", "alice", "secret")
    for queue, arguments in LATE_QUEUES.items():
        a.declare(queue=queue, durable=True, arguments=arguments)
    channel = a.channel()
    for queue in EARLY_QUEUES:
        for _ in range(ACKED):
            channel.send("basic.ack", delivery_tag=channel.get(queue, no_ack=False).delivery_tag)
    channel.connection.close()
    # A confirm implies that the earlier acks of its queue are on disk too.
    for queue in *EARLY_QUEUES, *LATE_QUEUES:
        fill(a, LATE, queue)


def write_lagging_node(nodes):
    """Node c crashes early, and the other nodes crash later."""
    leave_c_behind(nodes, lambda c: c.kill())
    kill_together(*nodes[:2])


def write_stopped_node(nodes):
    """Node c is stopped early, and the other nodes are stopped later."""
    leave_c_behind(nodes, lambda c: c.stop())
    for node in nodes[:2]:
        node.stop()


def declare_mirrored(a, *queues):
    for queue in queues:
        a.declare(queue=queue, durable=True)
        await_mirrors(a, "a", "b", queue=queue)


def add_proxies(nodes):
    """Makes nodes that have not started yet reach each other through proxies, and returns those."""
    proxies = []
    for node in nodes:
        node.options += node.cluster.configured("distribution.listener.interface = 127.0.0.1", SHORT_WAIT)
        proxies.append(Proxy(node.cluster_port))
        node.cluster.cleanup.callback(proxies[-1].stop)
    return proxies


@contextlib.contextmanager
def split(nodes, proxies, *queues):
    """Separates the nodes of a pair, and waits until each has continued alone and owns these queues."""
    for proxy in proxies:
        proxy.stop()
    for node in nodes:
        node.cluster.await_running(node)
        for queue in queues:
            await_owner(node, node, queue=queue)
    yield
    for proxy in proxies:
        proxy.start()


def write_divergent_messages(nodes):
    """Node b has lost a split, and cannot republish all its messages, because the queue is full."""
    proxies = add_proxies(nodes)
    a, b = form(nodes)
    limit = len(BEFORE + AT_A) + REPUBLISHED
    policy(a, ha_sync_mode="automatic", max_length=limit, overflow="reject-publish")
    declare_mirrored(a, "m")
    fill(a, BEFORE)
    with split(nodes, proxies, "m"):
        fill(a, AT_A)
        fill(b, AT_B)
    a.cluster.await_running(a, b)
    await_divergent(a, len(AT_B) - REPUBLISHED)
    assert depth(a, "m") == limit
    await_equal_replicas(a, 2)
    b.stop()
    a.stop()


def await_divergent(node, count):
    """Waits until doctor reports this number of divergent messages for the queue m."""
    text = f"has {count} messages for queue 'm'"
    wait_for(lambda: text in node.run_ctl(BUILD, ["doctor"]).stdout, what=f"doctor reports {count} divergent messages")


def write_split(nodes, kind):
    """Both nodes end during a split, and have not met since. Node a has deleted a queue that has messages on b."""
    proxies = add_proxies(nodes)
    a, b = form(nodes, kind)
    declare_mirrored(a, "m", "m-deleted")
    b.declare(queue="plain-b", durable=True)
    fill(a, BEFORE)
    with split(nodes, proxies, "m", "m-deleted"):
        a.channel().call("queue.delete", queue="m-deleted", if_empty=True)
        a.declare(queue="only-a", durable=True)
        for queue in "m", "only-a":
            fill(a, AT_A, queue)
        for queue in "m", "m-deleted", "plain-b":
            fill(b, AT_B, queue)
        if kind == "disc":  # a ram node accepts no declarations while it is alone
            b.declare(queue="only-b", durable=True)
            fill(b, AT_B, "only-b")
        a.kill()
        b.stop()


WRITERS = {
    "lagging-node": write_lagging_node,
    "stopped-node": write_stopped_node,
    "divergent-messages": write_divergent_messages,
    "split-disc-disc": lambda nodes: write_split(nodes, "disc"),
    "split-disc-ram": lambda nodes: write_split(nodes, "ram"),
}


def write(incident, archive):
    with Cluster() as cluster:
        nodes = nodes_of(cluster, incident)
        WRITERS[incident](nodes)
        with tarfile.open(archive, "x:xz") as tar:
            for node in nodes:
                tar.add(node.directory / "data", f"{node.short}/data", filter=anonymous)


def write_missing():
    version = subprocess.check_output([BUILD / "warren", "--version"], text=True).split()[1]
    (ARCHIVES / version).mkdir(parents=True, exist_ok=True)
    for incident in WRITERS:
        archive = ARCHIVES / version / f"{incident}.tar.xz"
        if not archive.exists():
            write(incident, archive)
            print(f"wrote {archive}")


if __name__ == "__main__":
    write_missing()
