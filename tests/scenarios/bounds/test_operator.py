"""What an operator sees and can do when a limit or an abort is reached."""

import signal

from tests.support import partitioned
from tests.support.clients import confirming
from tests.support.doctor import find
from tests.support.mirrored import declared_quorum, fill
from tests.support.waiting import wait_for


def test_abort_logs_a_stack_trace(cluster):
    node = cluster.node("a").start()
    node.process.send_signal(signal.SIGABRT)
    assert node.process.wait(15) == -signal.SIGABRT
    assert "warren: aborted: stack trace of version" in node.log()
    assert "warren(+0x" in node.log()


def test_suspended_queue_rests_until_it_is_deleted(cluster):
    node = cluster.node("a").start()
    node.declare(queue="poison", durable=True, arguments={"x-message-ttl": 1000})
    node.declare(queue="other", durable=True)
    confirming(node.channel()).publish_confirmed("poison", b"kept", delivery_mode=2)
    node.kill()
    node.start("--suspend-queue", "1")  # the first queue of a cluster

    channel = confirming(node.channel())
    channel.publish_confirmed("other", b"served", delivery_mode=2, expiration="1500")
    channel.publish("poison", b"refused", delivery_mode=2)
    channel.expect("basic.nack")
    channel.expect_refusal("basic.get", 404, queue="poison")
    wait_for(lambda: channel.ready("other") == 0, what="a later message with a longer TTL has expired")
    assert ("poison", "suspended", 1) in node.queues(columns=("name", "state", "messages"))
    assert "kept" in node.ctl("browse_queue", "poison")
    assert len(find(node, "queue_suspended")) == 1

    node.ctl("delete_queue", "poison")
    assert node.queues() == ["other"]
    assert not find(node, "queue_suspended")


def test_quorum_queue_that_is_suspended_everywhere_ends_its_election(cluster):
    a, *_ = nodes = declared_quorum(cluster.form("disc", "disc", "disc"))
    fill(a, [b"kept"])
    for node in nodes:
        node.kill()
    for node in nodes:
        node.launch("--suspend-queue", "1")
    cluster.await_running(*(node.await_serving() for node in nodes))
    wait_for(lambda: a.queues(columns=("state", "messages")) == [("suspended", 1)], what="the queue rests")


def test_definitions_of_a_vhost_are_limited_by_default(cluster):
    node = cluster.node("a", "--shards", "1", *cluster.configured("vm_memory_high_watermark.absolute = 100MB")).start()
    channel = node.channel()
    queue = channel.queue()
    for number in range(1000):
        channel.send("queue.bind", queue=queue, exchange="amq.headers", arguments={str(number): "x" * 100_000})
        if (reply := channel.next()).name != "queue.bind-ok":
            break
    assert "the definitions of vhost '/' would exceed their limit of 25000000 bytes" in reply.reply_text
    assert len(find(node, "vhost_definitions_limit")) == 1
    node.ctl("check_alarms")
    node.ctl("add_vhost", "other")
    node.ctl("declare_queue", "-p", "other", "q")

    node.ctl("set_vm_memory_high_watermark", "absolute", "10MB")
    (holder,) = wait_for(lambda: find(node, "memory_holder"), what="doctor names who holds the memory")
    assert "Vhost '/' uses 24 MB" in str(holder)


def test_doctor_warns_of_a_short_cluster_secret(cluster):
    secret = cluster.directory / "secret"
    secret.touch(mode=0o600)
    secret.write_text("short\n")
    assert len(find(cluster.node("a", "--cluster-secret-file", str(secret)).start(), "secret_short")) == 1
    assert not find(cluster.node("b").start(), "secret_short")


def test_consumers_of_a_vhost_are_limited_in_bytes(cluster):
    node = cluster.node("a", "--shards", "1", *cluster.configured("vm_memory_high_watermark.absolute = 100MB")).start()
    node.declare(queue="q")
    large = {"note": "x" * 100_000}
    channel = node.channel()
    for _ in range(200):
        channel.call("basic.cancel", consumer_tag=channel.consume("q", arguments=large))
    for _ in range(100):
        channel.consume("q", arguments=large)

    greedy = node.channel()
    for _ in range(100):
        greedy.send("basic.consume", queue="q", arguments=large)
        if (reply := greedy.next()).name != "basic.consume-ok":
            break
    assert reply.name == "channel.close" and "their share of the memory watermark" in reply.reply_text, reply

    channel.connection.close()
    successor = node.channel()
    for _ in range(100):
        successor.consume("q", arguments=large)


def test_more_partitions_cancel_the_consumers_that_do_not_fit(cluster):
    node = cluster.node("a", "--shards", "1", *cluster.configured("vm_memory_high_watermark.absolute = 100MB")).start()
    partitioned.declare(node, 2)
    channels = [node.channel() for _ in range(4)]
    for channel in channels:
        for number in range(60):
            channel.consume("q", consumer_tag=str(number).ljust(200, "."))
    node.ctl("set_partitions", "q", 256)
    wait_for(lambda: 0 < sum(row["consumer_count"] for row in node.rows("list_channels", "consumer_count")) < 120)
