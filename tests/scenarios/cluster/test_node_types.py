"""Disc nodes, ram nodes and witnesses."""

import json

import pytest

from tests.support.clients import accepted, await_definition_change, confirming
from tests.support.waiting import wait_for

NOT_CLUSTERED = "Non-clustered nodes can only be disc nodes. (not_clustered)"


def change_type(node, kind, *options, **expected):
    node.ctl("stop_app")
    node.ctl("change_cluster_node_type", *options, kind, **expected)
    node.ctl("start_app")
    node.await_serving()


def check_types(nodes, disc, ram):
    for node in nodes:
        assert node.members("disk_nodes") == disc, f"the disc and ram nodes that {node.name} lists"
        assert node.members("ram_nodes") == ram, f"the disc and ram nodes that {node.name} lists"


@pytest.mark.checklist("cluster", 20)
def test_node_changes_its_type(cluster):
    """change_cluster_node_type changes a node to ram and back, but refuses a single node and the only disc node."""
    a, b = cluster.form("disc", "disc")
    lone = cluster.node("z").start()
    change_type(lone, "ram", exit_code=69, output=NOT_CLUSTERED)
    b.ctl("change_cluster_node_type", "ram", exit_code=64, output="app to be stopped")
    change_type(b, "moon", exit_code=65, output="The node type must be either disc or ram.")
    change_type(b, "ram")
    check_types(cluster.await_running(a, b), "a", "b")
    change_type(a, "ram", exit_code=69, output="(resetting_only_disc_node)")
    change_type(b, "disc")
    check_types(cluster.await_running(a, b), "ab", "")
    change_type(a, "ram")
    check_types(cluster.await_running(a, b), "b", "a")


@pytest.mark.checklist("cluster", 21)
@pytest.mark.checklist("mirroring", 14)
def test_type_change_that_deletes_queues_needs_accept_loss(cluster):
    """A change of node type that would delete durable queues needs --accept-loss."""
    a, b, c = cluster.form("disc", "disc", "disc")
    channel = confirming(b.channel())
    channel.call("queue.declare", queue="q", durable=True)
    channel.publish_confirmed("q", b"kept", delivery_mode=2)
    change_type(b, "ram", exit_code=69, output="this would destroy 1 durable queue(s)")
    cluster.await_running(a, b, c)
    wait_for(lambda: b.channel().ready("q") == 1, what="the message is ready")
    change_type(b, "ram", "--accept-loss")
    check_types(cluster.await_running(a, b, c), "ac", "b")
    assert a.queues() == [], "the queues"


def test_ram_node_keeps_messages(cluster):
    """A ram node keeps persistent messages on disk and gets its definitions back from the other nodes."""
    a, b, c = cluster.form("disc", "disc", "ram")
    channel = confirming(c.channel())
    channel.call("queue.declare", queue="q", durable=True)
    for number in range(20):
        channel.publish_confirmed("q", str(number).encode(), delivery_mode=2)
    c.kill()
    wait_for(lambda: a.running() == "ab", what="the ram node is marked down")
    a.declare(queue="declared meanwhile", durable=True)
    c.start()
    cluster.await_running(a, b, c)
    assert c.queues() == ["declared meanwhile", "q"], "the queues that the ram node lists"
    assert a.channel().drain("q") == [str(number).encode() for number in range(20)], "the messages"


def check_disk_lacks(node, words):
    files = [path for path in (node.directory / "data").rglob("*") if path.is_file()]
    contents = {str(path.relative_to(node.directory)): path.read_bytes() for path in files}
    assert [(name, word) for name, data in contents.items() for word in words if word.encode() in data] == [], (
        f"what {node.name} stores"
    )
    return b"".join(contents.values())


def define_secrets(node, word):
    """Defines an object of each kind with this word in its name. Returns the texts that only disc nodes may store."""
    node.ctl("add_user", f"{word}-user", "password")
    node.ctl("set_permissions", f"{word}-user", f"{word}-permission", ".*", ".*")
    node.ctl("add_vhost", f"{word}-vhost")
    node.ctl("set_policy", f"{word}-policy", "^unmatched$", '{"max-length": 1}')
    node.ctl("set_global_parameter", f"{word}-parameter", "1")
    channel = node.channel()
    channel.call("exchange.declare", exchange=f"{word}-exchange", type="fanout", durable=True)
    channel.call("queue.declare", queue=f"{word}-queue", durable=True)
    channel.call("queue.bind", queue=f"{word}-queue", exchange=f"{word}-exchange", routing_key=f"{word}-key")
    users = json.loads(node.ctl("export_definitions", "-"))["users"]
    return [word, "guest", "administrator", "amq.direct", *(user["password_hash"] for user in users)]


def test_ram_node_stores_no_definitions(cluster):
    """The disk of a ram node stores its own queues with their arguments, and no user, password hash, exchange, policy
    or queue of another node."""
    a, b = cluster.standalone("ab")
    secrets = define_secrets(a, "beforejoin") + define_secrets(b, "formerlife")
    b.join(a, "--ram", "--accept-loss")
    cluster.await_running(a, b)
    secrets += define_secrets(a, "whilerunning")
    channel = confirming(b.channel())
    channel.call("exchange.declare", exchange="own-dead-letters", type="fanout", durable=True)
    channel.bind("beforejoin-queue", "own-dead-letters")
    channel.call("queue.declare", queue="own-queue", durable=True, arguments={"x-dead-letter-exchange": "own-dead-letters"})
    for body in (b"first", b"second"):
        channel.publish_confirmed("own-queue", body, delivery_mode=2)
    stored = check_disk_lacks(b, secrets)
    assert b"own-queue" in stored and b"own-dead-letters" in stored, "whether b stores its queue with its arguments"
    # The disc node continues alone, so the ram node gets a snapshot of another generation with all definitions.
    b.kill()
    await_definition_change(a)
    secrets += define_secrets(a, "whiledown")
    b.start()
    cluster.await_running(a, b)
    channel = b.channel()
    assert channel.get("own-queue", no_ack=False).body == b"first", "the first message"
    channel.send("basic.reject", delivery_tag=1, requeue=False)
    wait_for(lambda: a.channel().ready("beforejoin-queue") == 1, what="the queue has its dead-letter exchange again")
    # The message stays until its dead letter is confirmed, which happens before the confirm of a later publish.
    confirming(b.channel()).publish_confirmed("beforejoin-queue", b"later", delivery_mode=2)
    b.stop()
    check_disk_lacks(b, secrets)
    a.stop()
    b.launch().await_operators()
    b.ctl("force_boot", exit_code=69, output="run force_boot on a disc node")
    assert not b.serves(), "whether the ram node serves without definitions"
    a.start()
    assert b.await_serving().channel().drain("own-queue") == [b"second"], "the messages"
    b.stop()
    check_disk_lacks(b, secrets)
    stored = check_disk_lacks(a, ["formerlife"])
    assert [word for word in ("guest", "whiledown-user", secrets[-1]) if word.encode() not in stored] == []


def test_force_boot_replaces_a_lost_only_disc_node(cluster):
    """force_boot turns a ram node into a disc node only when no disc node runs; the other ram node stays a member."""
    a, b, c = cluster.form("disc", "ram", "ram")
    a.ctl("add_user", "kept", "password")
    for node in (b, c):
        channel = confirming(node.channel())
        channel.call("queue.declare", queue=node.short, durable=True)
        channel.publish_confirmed(node.short, b"kept", delivery_mode=2)
    b.ctl("stop_app")
    b.ctl("force_boot", exit_code=69, output=f"disc node {a.name} is running")
    a.kill()
    wait_for(lambda: c.running() == "c", what="the disc node is marked down")
    wait_for(lambda: b.ctl_code("force_boot") == 0, what="the ram node has the last entry, and becomes a disc node")
    b.ctl("start_app")
    check_types(cluster.await_running(b, c), "ab", "c")
    b.ctl("forget_cluster_node", a.name)
    c.stop()
    b.kill()
    b.start()
    c.start()
    check_types(cluster.await_running(b, c), "b", "c")
    c.ctl("authenticate_user", "kept", "password")
    assert [c.channel().drain(queue) for queue in "bc"] == [[b"kept"]] * 2, "the messages"


def test_former_disc_node_and_witness_store_no_definitions(cluster):
    """A node that was changed to ram, and a witness, have no definitions on their disks."""
    a, b = cluster.form("disc", "disc")
    w = cluster.node("w").launch("--join", f"localhost:{a.cluster_port}", "--node-type", "witness")
    cluster.await_running(a, b, w)
    secrets = define_secrets(a, "classified")
    change_type(b, "ram")
    cluster.await_running(a, b, w)
    for node in (b, w):
        node.stop()
        check_disk_lacks(node, secrets)


def test_witness_votes_and_hosts_no_queue(cluster):
    """With two disc nodes and a witness, either disc node may fail; the witness hosts no queue."""
    a, b = cluster.form("disc", "disc")
    w = cluster.node("w").launch("--join", f"localhost:{a.cluster_port}", "--node-type", "witness")
    wait_for(lambda: a.running() == "abw" == b.running() == w.running(), what="all nodes run")
    assert a.members("witness_nodes") == "w", "the witnesses"
    assert not w.serves(), "whether the witness accepts clients"
    channel = a.channel()
    for number in range(12):
        channel.call("queue.declare", queue=f"q{number}", arguments={"x-queue-master-locator": "min-masters"})
    placed = [place for _, place in a.queues(columns=("name", "node"))]
    assert (placed.count(a.name), placed.count(b.name)) == (6, 6), "the queues per node"
    a.kill()
    wait_for(lambda: b.running() == "bw", what="the first disc node is marked down")
    wait_for(
        lambda: accepted(b.channel(), "queue.declare", queue="again", durable=True), what="definitions can be changed"
    )
    a.start()
    wait_for(lambda: a.running() == "abw", what="the first disc node is back")
    b.kill()
    wait_for(lambda: a.running() == "aw", what="the second disc node is marked down")
    wait_for(
        lambda: accepted(a.channel(), "queue.declare", queue="more", durable=True), what="definitions can be changed"
    )


def test_ram_node_declares_a_lost_queue_with_its_arguments(cluster):
    """If force_boot loses a queue of a restarted ram node, that node declares it again with its arguments and
    republishes its messages."""
    a, b, c = cluster.form("disc", "disc", "ram")
    a.kill()
    cluster.await_running(b, c)
    declaration = {"queue": "q", "durable": True, "arguments": {"x-max-length": 100}}
    channel = confirming(c.channel())
    channel.call("queue.declare", **declaration)
    channel.publish_confirmed("q", b"kept", delivery_mode=2)
    b.kill()
    c.stop()
    a.launch().await_operators()
    a.ctl("force_boot")
    a.await_serving()
    cluster.await_running(a, c.start())
    wait_for(lambda: a.queues(columns=("name", "messages")) == [("q", 1)], what="the message is republished")
    a.channel().expect_refusal("queue.declare", 406, queue="q", durable=True)
    a.declare(**declaration)
