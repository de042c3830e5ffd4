"""Dead messages that wait for their turn or their target still become dead letters."""

import pathlib
import re
import time

import pytest

from tests.support.api import metric, single
from tests.support.doctor import find
from tests.support.tenant.products import MB, PATIENCE_S, call, confirming, count_of, publish
from tests.support.unhealthy_disk import UnhealthyDisks
from tests.support.waiting import wait_for

COUNT, BODY = 500, bytes(100_000)  # many times what one step publishes
TO_DEAD = {"x-dead-letter-exchange": "", "x-dead-letter-routing-key": "dead"}


@pytest.mark.parametrize("fsync_ms", [0, 20, 50, 80])
def test_dead_letters_outlive_their_exclusive_queue(cluster, fsync_ms):
    """On a slow disk, the queue's tail may still be being paged out when it is delivered."""
    disks = UnhealthyDisks(cluster.directory)
    cluster.environment |= disks.environment
    node = cluster.node("a").start()
    node.declare(queue="dead", durable=True)
    channel = node.channel()
    call(channel, "queue.declare", queue="source", exclusive=True, arguments=TO_DEAD)
    disks.set(node.process.pid, fsync_ms)
    for _ in range(COUNT):
        channel.publish("source", BODY)
    call(channel, "basic.consume", queue="source")
    for _ in range(COUNT):
        channel.expect("basic.deliver")
    disks.set(node.process.pid, 0)
    time.sleep(4 * fsync_ms / 1000)
    # The node reads both methods at once.
    node.freeze()
    channel.send("basic.nack", delivery_tag=COUNT, multiple=True, requeue=False)
    channel.connection.send_method(0, "connection.close", reply_code=200, reply_text="bye")
    node.thaw()
    observer = confirming(node, {})
    wait_for(lambda: count_of(observer, "dead") == COUNT, what="all dead letters have arrived")


def reject_backlog(cluster, dead_arguments, **declaration):
    """Returns a node, and a channel that has just rejected far more messages than the node keeps in memory."""
    node = cluster.node("a", *cluster.configured("vm_memory_high_watermark.absolute = 100MB")).start()
    node.declare(queue="dead", durable=True, arguments=dead_arguments)
    channel = confirming(node, {})
    call(channel, "queue.declare", queue="source", **declaration)
    for _ in range(COUNT):
        publish(channel, BODY, "source")
    call(channel, "basic.consume", queue="source")
    for _ in range(COUNT):
        channel.expect("basic.deliver")
    channel.send("basic.nack", delivery_tag=COUNT, multiple=True, requeue=False)
    return node, channel


@pytest.mark.parametrize("kind", ["classic", "quorum", "exclusive", "partitioned", "warrenctl"])
def test_a_deletion_waits_for_dead_letters_on_disk(cluster, kind):
    if kind == "exclusive":
        node, channel = reject_backlog(cluster, {}, exclusive=True, arguments=TO_DEAD)
        channel.connection.close()
    elif kind == "warrenctl":
        node, channel = reject_backlog(cluster, {}, durable=True, arguments=TO_DEAD)
        call(channel, "queue.declare", queue="source", passive=True)
        node.ctl("delete_queue", "source")
    else:
        more = {"x-partitions": 3} if kind == "partitioned" else {"x-queue-type": kind}
        node, channel = reject_backlog(cluster, {}, durable=True, arguments=TO_DEAD | more)
        channel.send("queue.delete", queue="source")
    observer = confirming(node, {})
    wait_for(lambda: count_of(observer, "dead") == COUNT, what="all dead letters have arrived")
    wait_for(lambda: node.queues() == ["dead"], what="the queue is deleted")


def test_a_deletion_waits_for_a_paused_target(cluster):
    a, _, c = cluster.form("disc", "disc", "disc", options=cluster.configured("vm_memory_high_watermark.absolute = 100MB"))
    c.declare(queue="dead", durable=True)
    channel = confirming(a, {})
    call(channel, "queue.declare", queue="source", durable=True, arguments=TO_DEAD | {"x-max-length": 1})
    c.freeze()
    for _ in range(COUNT + 1):
        publish(channel, BODY, "source")
    channel.send("queue.delete", queue="source")
    time.sleep(5)  # longer than a deletion waits for a full target
    c.thaw()
    channel.expect("queue.delete-ok", PATIENCE_S)
    wait_for(lambda: count_of(channel, "dead") == COUNT, what="all dead letters have arrived")


def test_a_full_target_does_not_prevent_a_deletion(cluster):
    node, channel = reject_backlog(cluster, {"x-max-length": 1, "x-overflow": "reject-publish"}, durable=True, arguments=TO_DEAD)
    channel.send("queue.delete", queue="source")
    channel.expect("queue.delete-ok", 10)
    assert "the deletion no longer waits for the dead letter target" in node.log()


@pytest.mark.parametrize("is_declared_again", [False, True])
def test_an_auto_delete_queue_outlasts_the_messages_that_its_consumer_has_rejected(cluster, is_declared_again):
    node = cluster.node("a", *cluster.configured("vm_memory_high_watermark.absolute = 100MB")).start()
    node.declare(queue="dead", durable=True)
    channel = confirming(node, {})
    call(channel, "queue.declare", queue="source", durable=True, auto_delete=True, arguments=TO_DEAD)
    for _ in range(COUNT):
        publish(channel, BODY, "source")
    call(channel, "basic.consume", queue="source", consumer_tag="last")
    for _ in range(COUNT):
        channel.expect("basic.deliver")
    channel.send("basic.nack", delivery_tag=COUNT, multiple=True, requeue=False)
    call(channel, "basic.cancel", consumer_tag="last")
    if is_declared_again:
        call(channel, "queue.declare", queue="source", durable=True, auto_delete=True, arguments=TO_DEAD)
        call(channel, "queue.declare", queue="timer", arguments={"x-expires": 4000})  # beyond the next check for a deletion
    wait_for(lambda: count_of(channel, "dead") == COUNT, what="all dead letters have arrived")
    wait_for(lambda: sorted(node.queues()) == ["dead"] + ["source"] * is_declared_again, what="the unused queue is deleted")


def test_dead_letters_with_large_headers_wait_for_their_target(cluster):
    """Each dead letter has its own headers, so these take 480 MB if they are created faster than their target accepts
    them."""
    node = cluster.node("a", "--shards", "1", *cluster.configured("vm_memory_high_watermark.absolute = 100MB")).start()
    channel = confirming(node, {})
    call(channel, "queue.declare", queue="dead", arguments={"x-max-length": 1})
    to_dead = {"x-max-length": 0, "x-dead-letter-exchange": "", "x-dead-letter-routing-key": "dead"}
    for number in range(200):
        call(channel, "queue.declare", queue=f"q{number}", arguments=to_dead)
        call(channel, "queue.bind", queue=f"q{number}", exchange="amq.fanout")
    for number in range(20):
        channel.publish("", b"%d" % number, exchange="amq.fanout", headers={"large": "x" * 120_000})
    observer = node.channel()
    wait_for(lambda: b"19" in observer.drain("dead"), PATIENCE_S, "the letters of the last message arrive")
    status = pathlib.Path(f"/proc/{node.process.pid}/status").read_text()
    assert int(re.search(r"VmHWM:\s*(\d+) kB", status)[1]) * 1024 < 125 * MB, "the peak of the memory"


def declare_dying(channel, queue, target):
    """Declares a durable queue that passes each message on as a dead letter."""
    arguments = {"x-message-ttl": 0, "x-dead-letter-exchange": "", "x-dead-letter-routing-key": target}
    call(channel, "queue.declare", queue=queue, durable=True, arguments=arguments)


def test_dead_letters_wait_only_for_the_node_of_their_own_target(cluster):
    """The dead letters for the frozen node exceed what memory may hold, and raise no alarm."""
    options = ("--shards", "1", *cluster.configured("vm_memory_high_watermark.absolute = 200MB"))
    a, b, _ = cluster.form("disc", "disc", "disc", options=options)
    b.declare(queue="far", durable=True)
    a.declare(queue="near", durable=True)
    channel = confirming(a, {})
    for target in ("far", "near"):
        declare_dying(channel, f"to-{target}", target)
    b.freeze()
    for _ in range(250):
        publish(channel, bytes(MB), "to-far", delivery_mode=1)
    wait_for(lambda: a.running() == "ac", what="the frozen node is marked down")
    publish(channel, BODY, "to-near", delivery_mode=1)
    wait_for(lambda: count_of(channel, "near") == 1, what="the letter for this node arrives")
    b.thaw()
    wait_for(lambda: count_of(channel, "far") == 250, PATIENCE_S, "the other letters arrive")


def test_dead_letters_for_a_frozen_node_outlive_their_exclusive_queue(cluster):
    a, b, _ = cluster.form("disc", "disc", "disc", options=("--shards", "1"))
    b.declare(queue="far", durable=True)
    channel = confirming(a, {})
    arguments = {"x-message-ttl": 0, "x-dead-letter-exchange": "", "x-dead-letter-routing-key": "far"}
    call(channel, "queue.declare", queue="source", exclusive=True, arguments=arguments)
    b.freeze()
    for _ in range(60):
        publish(channel, bytes(MB), "source", delivery_mode=1)
    channel.connection.close()
    b.thaw()
    observer = confirming(a, {})
    wait_for(lambda: count_of(observer, "far") == 60, PATIENCE_S, "all dead letters have arrived")


def test_dead_letters_that_were_held_do_not_wait_for_a_full_target(cluster):
    """A transient message is dead-lettered at most once, also after a pause. Otherwise its queue would grow for ever."""
    a, b, _ = cluster.form("disc", "disc", "disc", options=("--shards", "1"))
    b.declare(queue="far", durable=True, arguments={"x-max-length": 10, "x-overflow": "reject-publish"})
    channel = confirming(a, {})
    declare_dying(channel, "source", "far")
    b.freeze()
    for _ in range(70):
        publish(channel, bytes(MB), "source", delivery_mode=1)
    b.thaw()
    is_empty = {"name": "source", "messages": 0}
    wait_for(lambda: is_empty in a.rows("list_queues", "name", "messages"), PATIENCE_S, "the source is empty")


def test_held_dead_letters_leave_when_their_policy_is_cleared(cluster):
    a, b, _ = cluster.form("disc", "disc", "disc", options=("--shards", "1"))
    b.declare(queue="far", durable=True)
    a.ctl("set_policy", "dead", "^source$", '{"dead-letter-exchange": "", "dead-letter-routing-key": "far"}')
    channel = confirming(a, {})
    call(channel, "queue.declare", queue="source", durable=True, arguments={"x-message-ttl": 0})
    b.freeze()
    for _ in range(70):
        publish(channel, bytes(MB), "source", delivery_mode=1)
    a.ctl("clear_policy", "dead")
    b.thaw()
    is_empty = {"name": "source", "messages": 0}
    wait_for(lambda: is_empty in a.rows("list_queues", "name", "messages"), PATIENCE_S, "the source is empty")


def test_an_auto_delete_queue_that_waits_for_its_dead_letters_is_not_found(cluster):
    """A client that found it would publish to a queue that is about to be deleted."""
    node = cluster.node("a").start()
    node.declare(queue="dead", durable=True, arguments={"x-max-length": 0, "x-overflow": "reject-publish"})
    channel = confirming(node, {})
    to_dead = {"x-dead-letter-exchange": "", "x-dead-letter-routing-key": "dead"}
    call(channel, "queue.declare", queue="source", durable=True, auto_delete=True, arguments=to_dead)
    for _ in range(60):
        publish(channel, BODY, "source", delivery_mode=2)
    call(channel, "basic.consume", queue="source", consumer_tag="last")
    for _ in range(60):
        channel.expect("basic.deliver")
    channel.send("basic.nack", delivery_tag=60, multiple=True, requeue=False)
    call(channel, "basic.cancel", consumer_tag="last")
    channel.send("queue.declare", queue="source", passive=True)
    assert channel.expect("channel.close").reply_code == 404
    assert "source" in node.queues()


def test_refused_dead_letters_hold_up_no_other_vhost(cluster):
    node = cluster.node("a", "--shards", "1").start()
    node.ctl("add_vhost", "other")
    node.ctl("set_permissions", "-p", "other", "guest", ".*", ".*", ".*")
    tenant, bystander = confirming(node, {}), confirming(node, {"vhost": "other"})
    call(tenant, "queue.declare", queue="full", durable=True, arguments={"x-max-length": 0, "x-overflow": "reject-publish"})
    for number in range(20):
        declare_dying(tenant, f"q{number}", "full")
        call(tenant, "queue.bind", queue=f"q{number}", exchange="amq.fanout")
    publish(tenant, bytes(4 * MB), exchange="amq.fanout")
    call(bystander, "queue.declare", queue="dead", durable=True)
    declare_dying(bystander, "source", "dead")
    publish(bystander, b"m", "source")
    wait_for(lambda: count_of(bystander, "dead") == 1, what="the bystander's letter arrives")


@pytest.mark.parametrize("way", ["transient", "durable", "delayed", "history"])
def test_a_long_route_delays_no_other_client(cluster, way):
    """The route has about 200 million steps. Another client gets many replies before the message arrives."""
    node = cluster.node("a", "--shards", "1").start()
    channel = confirming(node, {})
    call(channel, "queue.declare", queue="target", durable=True)
    for number in range(100):
        call(channel, "exchange.declare", exchange=f"x{number}", type="topic")
        call(channel, "exchange.bind", source="amq.fanout", destination=f"x{number}")
        call(channel, "queue.bind", queue="target", exchange=f"x{number}", routing_key=".".join(["#.a"] * 60))
    headers = {"CC": [".".join("a" * 120)] * 200}
    if way == "delayed":
        call(channel, "exchange.declare", exchange="first", type="x-delayed-message", arguments={"x-delayed-type": "fanout"})
        call(channel, "exchange.bind", source="first", destination="amq.fanout")
        channel.publish("", b"m", exchange="first", headers={**headers, "x-delay": 1})
    elif way == "history":
        call(channel, "exchange.declare", exchange="first", type="x-recent-history")
        channel.publish("", b"m", exchange="first", headers=headers)
        channel.send("exchange.bind", source="first", destination="amq.fanout")
    else:
        arguments = {"x-max-length": 0, "x-dead-letter-exchange": "amq.fanout"}
        call(channel, "queue.declare", queue="source", durable=way == "durable", arguments=arguments)
        channel.publish("source", b"m", headers=headers, delivery_mode=2)
    channel.expect("basic.ack", PATIENCE_S)
    observer = node.channel()
    assert [count_of(observer, "target") for _ in range(10)] == [0] * 10
    wait_for(lambda: count_of(observer, "target") == 1, PATIENCE_S, "the message arrives")


def numbered(count):
    return [b"%06d" % number for number in range(count)]


def test_a_length_limit_keeps_all_its_dead_letters_in_order(cluster):
    """They are more than the memory for ready messages holds."""
    node = cluster.node("a", "--shards", "1", *cluster.configured("vm_memory_high_watermark.absolute = 100MB")).start()
    channel = confirming(node, {})
    call(channel, "queue.declare", queue="dead", durable=True)
    node.ctl("set_policy", "full", "^dead$", '{"max-length": 0, "overflow": "reject-publish"}')
    arguments = {"x-max-length": 0, "x-dead-letter-exchange": "", "x-dead-letter-routing-key": "dead"}
    call(channel, "queue.declare", queue="source", durable=True, arguments=arguments)
    bodies = [body + bytes(1000) for body in numbered(20_000)]
    for body in bodies:
        channel.publish("source", body, delivery_mode=2)
    assert all(channel.outcomes(len(bodies), PATIENCE_S))
    assert {"name": "source", "messages_ready": 0, "messages_dlx": len(bodies)} in node.rows("list_queues", "name", "messages_ready", "messages_dlx")
    node.ctl("clear_policy", "full")
    channel.consume("dead")
    channel.expect_bodies(*bodies)


def test_waiting_dead_letters_are_shown_over_http_and_as_a_metric(cluster):
    api = single(cluster)
    api.node.declare(queue="dead", durable=True, arguments={"x-max-length": 0, "x-overflow": "reject-publish"})
    arguments = {"x-message-ttl": 0, "x-dead-letter-exchange": "", "x-dead-letter-routing-key": "dead"}
    api.node.declare(queue="source", durable=True, arguments=arguments)
    for _ in range(3):
        api.publish("source", delivery_mode=2)

    def shown():
        return api.get("queues/%2F/source")["messages_dlx"], metric(api.node, "rabbitmq_queue_dead_letters")

    wait_for(lambda: shown() == (3, 3), what="the dead letters are counted")
    api.node.ctl("update_queue", "dead", '{"x-max-length": null}')
    wait_for(lambda: shown() == (0, 0), what="the dead letters have left")


def test_a_paused_target_delays_no_transient_dead_letters_for_another(cluster):
    a, b, _ = cluster.form("disc", "disc", "disc", options=("--shards", "1"))
    b.declare(queue="far", durable=True)
    channel = confirming(a, {})
    call(channel, "queue.declare", queue="near")
    call(channel, "queue.declare", queue="retries", arguments={"x-message-ttl": 0, "x-dead-letter-exchange": ""})
    call(channel, "queue.bind", queue="retries", exchange="amq.fanout")
    b.freeze()
    for key in ["far"] * 100 + ["near"]:
        channel.publish(key, bytes(MB), "amq.fanout", delivery_mode=1)
    wait_for(lambda: count_of(a.channel(), "near") == 1, PATIENCE_S, "the letter for this node arrives")
    b.thaw()
    wait_for(lambda: count_of(confirming(a, {}), "far") == 100, PATIENCE_S, "the other letters arrive")


def test_due_messages_wait_for_a_full_queue_in_order(cluster):
    node = cluster.node("a", "--shards", "1", *cluster.configured("vm_memory_high_watermark.absolute = 100MB")).start()
    channel = confirming(node, {})
    call(channel, "exchange.declare", exchange="later", type="x-delayed-message", durable=True, arguments={"x-delayed-type": "direct"})
    for queue in ("full", "healthy"):
        call(channel, "queue.declare", queue=queue, durable=True)
        call(channel, "queue.bind", queue=queue, exchange="later", routing_key=queue)
    node.ctl("set_policy", "full", "^full$", '{"max-length": 0, "overflow": "reject-publish"}')
    bodies = [body + bytes(4000) for body in numbered(5000)]
    for key, body in [("full", body) for body in bodies] + [("healthy", b"m")]:
        channel.publish(key, body, "later", delivery_mode=2, headers={"x-delay": 1})
    assert all(channel.outcomes(len(bodies) + 1, PATIENCE_S))
    wait_for(lambda: count_of(channel, "healthy") == 1, what="the message for the healthy queue arrives")
    node.ctl("clear_policy", "full")
    channel.consume("full")
    channel.expect_bodies(*bodies)


def test_operators_see_the_dead_letters_that_a_queue_holds(cluster):
    node = cluster.node("a").start()
    channel = confirming(node, {})
    call(channel, "queue.declare", queue="full", durable=True, arguments={"x-max-length": 1, "x-overflow": "reject-publish"})
    declare_dying(channel, "source", "full")
    for _ in range(4):
        publish(channel, b"m", "source", delivery_mode=2)
    wait_for(lambda: find(node, "dead_letters_blocked"), what="doctor reports the dead letters")
    (problem,) = find(node, "dead_letters_blocked")
    assert re.match(r"Queue 'source' .* holding 3 dead letters .* waits for queue 'full' .* it is full", problem["text"])
    channel.send("queue.delete", queue="source", if_empty=True)
    assert channel.expect("channel.close").reply_code == 406


def test_rejected_publishes_outrun_a_healthy_target_without_loss(cluster):
    a, b = cluster.form("disc", "disc", options=("--shards", "1"))
    b.declare(queue="dead", durable=True)
    channel = a.channel()
    arguments = {"x-max-length": 0, "x-overflow": "reject-publish-dlx", "x-dead-letter-exchange": "", "x-dead-letter-routing-key": "dead"}
    call(channel, "queue.declare", queue="source", durable=True, arguments=arguments)
    for _ in range(4000):
        channel.publish("source", bytes(60_000), delivery_mode=2)
    observer = confirming(b, {})
    wait_for(lambda: count_of(observer, "dead") == 4000, PATIENCE_S, "all dead letters arrive")
