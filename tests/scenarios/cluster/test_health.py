"""Alarms, versions, listeners and connection limits across the nodes of a cluster."""

import pytest

from tests.support.clients import confirming
from tests.support.ports import free_port
from tests.support.speed import measured
from tests.support.waiting import wait_for

BLOCKED_WITHIN = 1.0  # seconds
LIMIT_REACHED = "NOT_ALLOWED - access to vhost '/' refused for user 'guest': connection limit (2) is reached"


def alarms(node):
    return sorted((alarm["node"], alarm["resource"]) for alarm in node.status()["alarms"])


def await_alarms(wanted, *nodes):
    for node in nodes:
        wait_for(lambda node=node: alarms(node) == wanted, what=f"{node.name} lists the alarms {wanted}")


def set_memory_alarm(node):
    node.ctl("set_vm_memory_high_watermark", 0)


def clear_memory_alarm(node):
    node.ctl("set_vm_memory_high_watermark", "absolute", "100GB")


@pytest.mark.checklist("cluster", 32)
def test_every_node_lists_all_alarms(cluster):
    """Every node lists the memory and disk alarms of all nodes, and its check_alarms fails."""
    a, b = cluster.form("disc", "disc")
    for node in (a, b):
        node.ctl("check_alarms", output=f"Node {node.name} reported no alarms, local or clusterwide")
    set_memory_alarm(a)
    b.ctl("set_disk_free_limit", "1000000TB")
    both = [(a.name, "memory"), (b.name, "disk")]
    await_alarms(both, a, b)
    for node in (a, b):
        text = node.ctl("cluster_status")
        wanted = f"Alarms\n\nMemory alarm on node {a.name}\nFree disk space alarm on node {b.name}\n"
        assert wanted in text, text
        node.ctl("check_alarms", exit_code=69, output=f"Error:\nMemory alarm on node {a.name}\nFree disk space alarm")
    a.ctl("check_local_alarms", exit_code=69, output=f"Error:\nMemory alarm on node {a.name}\n")
    assert [alarm["resource"] for alarm in b.rows("status")["alarms"]] == ["disk"], "the alarms of b"
    clear_memory_alarm(a)
    b.ctl("set_disk_free_limit", "1MB")
    await_alarms([], a, b)
    b.ctl("check_local_alarms", output=f"Node {b.name} reported no local alarms")
    assert f"memory resource limit alarm cleared on node {a.name}" in b.log(), b.log()


@pytest.mark.checklist("cluster", 117)
def test_alarm_blocks_everywhere(cluster):
    """A memory alarm of one node blocks publishers at every node from their next publish until it clears; consumers
    continue."""
    a, b, c = cluster.form("disc", "disc", "disc")
    publisher = a.connect(capabilities={"connection.blocked": True})
    channel = confirming(publisher.channel())
    channel.call("queue.declare", queue="q", durable=True)
    consumer = b.channel()
    channel.publish_confirmed("q", b"one")
    set_memory_alarm(c)
    await_alarms([(c.name, "memory")], a)
    publisher.expect_silence()
    channel.publish("q", b"two")
    assert publisher.expect("connection.blocked").reason == "low on memory", "the reason"
    consumer.consume("q", no_ack=True)
    assert consumer.expect("basic.deliver").body == b"one", "the message at the consumer"
    consumer.call("queue.declare", queue="other")
    publisher.expect_silence()
    clear_memory_alarm(c)
    with measured("clearing the alarm", BLOCKED_WITHIN):
        publisher.expect("connection.unblocked")
    channel.expect("basic.ack")
    assert consumer.expect("basic.deliver").body == b"two", "the next delivery"


def test_alarm_clears_when_its_node_dies(cluster):
    """The alarm of a node that dies is cleared, and publishers at other nodes continue."""
    a, b, c = cluster.form("disc", "disc", "disc")
    channel = confirming(a.channel())
    channel.call("queue.declare", queue="q")
    set_memory_alarm(c)
    await_alarms([(c.name, "memory")], a, b)
    channel.publish("q", b"one")
    channel.expect_silence()
    c.kill()
    channel.expect("basic.ack", within=5)
    await_alarms([], a, b)
    c.start()
    cluster.await_running(a, b, c)
    await_alarms([], a, b, c)


def count_listeners(node):
    return [len(listeners) for listeners in node.status()["listeners"].values()]


def test_every_node_lists_versions_and_listeners(cluster):
    """Every node lists the versions and listeners of all running nodes, as text and as JSON."""
    a, b = cluster.form("disc", "ram")
    version = a.ctl("version").strip()
    for node in (a, b):
        # A node opens its AMQP listener after it has joined, so the other nodes list that listener later.
        wait_for(
            lambda node=node: count_listeners(node) == [2, 2], what=f"{node.name} lists the listeners of both nodes"
        )
        status = node.status()
        for member in (a, b):
            assert status["versions"][member.name]["rabbitmq_version"] == version, "the version"
            ports = {listener["protocol"]: listener["port"] for listener in status["listeners"][member.name]}
            assert ports == {"amqp": member.port, "clustering": member.cluster_port}, "the listeners"
        text = node.ctl("cluster_status")
        for member in (a, b):
            assert f"{member.name}: Warren {version}" in text, text
            assert f"Node: {member.name}, interface: [::], port: {member.port}, protocol: amqp" in text, text
    b.kill()
    wait_for(lambda: list(a.status()["versions"]) == [a.name], what="a lists only its own version")
    assert list(a.status()["listeners"]) == [a.name], "the listeners"


def is_at_connection_limit(node):
    connection = node.dial()
    connection.login()
    connection.tune()
    connection.send_method(0, "connection.open", virtual_host="/")
    answer = connection.next_on(0)
    if answer.name == "connection.open-ok":
        connection.close()
        return False
    assert (answer.reply_code, answer.reply_text) == (530, LIMIT_REACHED), "the reply"
    return True


@pytest.mark.checklist("cluster", 96)
def test_connection_limit_counts_all_nodes(cluster):
    """The connection limit of a vhost counts the connections to all running nodes."""
    a, b, c = cluster.form("disc", "disc", "disc")
    a.ctl("set_vhost_limits", '{"max-connections":2}')
    b.connect()
    c.connect()
    for node in (a, b, c):
        wait_for(lambda node=node: is_at_connection_limit(node), what=f"{node.name} refuses a third connection")
    c.freeze()
    wait_for(lambda: not is_at_connection_limit(a), what="the connection to c no longer counts")
    c.thaw()
    cluster.await_running(a, b, c)
    wait_for(lambda: is_at_connection_limit(a), what="the connection to c counts again")
    c.kill()
    wait_for(lambda: not is_at_connection_limit(b), what="the connection to c no longer counts")
    b.ctl("clear_vhost_limits")
    for node in (a, b):
        for _ in range(3):
            node.connect()


def test_user_limit_counts_all_nodes(cluster):
    """The channels of a user on all nodes count for the user's limit."""
    a, b = cluster.form("disc", "disc")
    a.ctl("set_user_limits", "guest", '{"max-channels":2}')
    a.channel()
    b.channel()

    def is_refused():
        other = b.connect()
        try:
            other.channel()
        except AssertionError as refusal:
            assert "maximum allowed user limit of (2)" in str(refusal), refusal
            return True
        other.close()
        return False

    wait_for(is_refused, what="b refuses a third channel")
    a.kill()
    wait_for(lambda: not is_refused(), what="the channel at a no longer counts")


def test_tracing_copies_messages_of_all_nodes(cluster):
    """trace_on copies the messages that clients of any node publish, also after a restart, until trace_off."""
    a, b = cluster.form("disc", "disc")
    a.ctl("trace_on", output="Trace enabled for vhost /")
    channel = a.channel()
    copies, queue = channel.queue(durable=True), channel.queue(durable=True)
    channel.bind(copies, "amq.rabbitmq.trace", "publish.#")
    b.channel().publish(queue, b"one")
    copy = wait_for(lambda: channel.get(copies), what="a copy")
    assert (copy.routing_key, copy.body) == ("publish.", b"one"), "the copy"
    assert copy.properties["headers"]["node"] == b.name, "the node"
    b.restart()
    cluster.await_running(a, b)
    b.channel().publish(queue, b"two")
    assert wait_for(lambda: channel.get(copies), what="a copy").body == b"two", "the copy"
    b.ctl("trace_off", output="Trace disabled for vhost /")
    b.channel().publish(queue, b"three")
    wait_for(lambda: b.queues(columns=("name", "messages")) == sorted([(copies, 0), (queue, 3)]), what="no copy")


@pytest.mark.checklist("cluster", 33)
def test_unknown_files_do_not_prevent_a_start(cluster):
    """Unknown files in the data directory do not prevent a node from starting."""
    node = cluster.node("a")
    data = node.directory / "data"
    data.mkdir()
    (data / "schema.BAK").write_bytes(b"\x00bad schema")
    (data / "rabbitmq.schema").write_text('{mapping, "bad')
    node.start()
    node.declare(queue="q", durable=True)
    node.restart()
    assert node.queues() == ["q"], "the queues"


def test_warrenctl_works_over_http(cluster):
    """warrenctl over HTTP gives the same output as on the node's host, and only to administrators."""
    port, config = free_port(), cluster.directory / "a.conf"
    config.write_text(f"management.tcp.port = {port}\n")
    a = cluster.node("a", "--config", str(config)).start()
    a.declare(queue="q", durable=True)

    def at(user, **expected):
        return lambda *words: a.ctl("--url", f"http://{user}@127.0.0.1:{port}", *words, **expected)

    guest = at("guest:guest")
    assert guest("list_queues", "name", "-q", "--no-table-headers") == "q\n", "the queues"
    assert guest("cluster_status", "--formatter", "json") == a.ctl("cluster_status", "--formatter", "json")
    guest("add_user", "bob", "secret")
    assert at("bob:secret", exit_code=69)("list_queues").count("administrator") == 1
    guest("set_user_tags", "bob", "administrator")
    at("bob:secret")("add_vhost", "of bob")
    at("bob:guess", exit_code=69, output="wrong username or password")("list_queues")
    at("bob:secret", exit_code=65, output="Virtual host 'nowhere' does not exist")("delete_vhost", "nowhere")
    assert sorted(a.ctl("list_vhosts", "-q", "--no-table-headers").split("\n"))[1:] == ["/", "of bob"], "the vhosts"
