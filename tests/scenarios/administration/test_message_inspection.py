"""Browsing, redriving, moving and purging messages."""

import collections
import os
import pathlib
import statistics
import threading
import time

from tests.support.amqp.fast import Client
from tests.support.api import Api, single
from tests.support.backlogs import PAGED, backlog, dead_letters, depth
from tests.support.clients import confirming
from tests.support.mirrored import await_owner, declared, drained, fill, numbered
from tests.support.operated import operated
from tests.support.speed import check_speed
from tests.support.waiting import wait_for


def test_browsing_pages_through_a_remote_queue(cluster):
    """Cursors lead through requeued and paged-out messages of another node, in the order of their later delivery."""
    a, b = operated(cluster, "ab", PAGED, options=("--shards", "2"))
    a.declare(queue="q", durable=True)
    backlog(a, "q", 5000, 200)
    channel = a.channel()
    channel.get("q", no_ack=False)
    channel.close()
    wait_for(lambda: Api(a).get("queues/%2F/q")["messages_ram"] < 2000, what="paging")
    seen, page = [], {"next": None}
    while not seen or page["next"]:
        page = Api(b).post("queues/%2F/q/browse", {"count": 999, "after": page["next"]}).json
        seen += page["messages"]
    assert [message["redelivered"] for message in seen[:2]] == [True, False]
    b.ctl("browse_queue", "q", "--headers", "id=0002500", "--body", "25", "--routing-key", "q", output="0002500")
    assert [message["payload"].encode() for message in seen] == drained(a, "q")


def cpu_seconds(node):
    """Unlike the time of day, this does not depend on other load of the machine."""
    fields = pathlib.Path(f"/proc/{node.process.pid}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def test_browsing_finds_one_of_a_million(cluster):
    """The last of 1,000,000 messages is found by a header within 300 ms of CPU time, and an active consumer gets all
    in order, unflagged."""
    api = single(cluster)
    api.node.declare(queue="q", durable=True)
    backlog(api.node, "q", 1_100_000, 100)
    client, received, done = Client(api.node), [], threading.Event()
    client.channel(1).call("basic.qos", prefetch_count=20)
    client.send_method(1, "basic.consume", queue="q")

    def consume():
        while not done.wait(0.002):
            for delivery in (event for event in client.receive(0.1) if hasattr(event, "tag")):
                received.append((int(delivery.body), delivery.redelivered, time.monotonic()))
                client.send_method(1, "basic.ack", delivery_tag=delivery.tag)

    consumer, times = threading.Thread(target=consume, daemon=True), []
    consumer.start()
    for _ in range(5):
        began = cpu_seconds(api.node)
        found = api.post("queues/%2F/q/browse", {"headers": {"id": "1099999"}}).json
        times.append(cpu_seconds(api.node) - began)
        assert [int(message["payload"]) for message in found["messages"]] == [1099999]
        assert found["scanned"] >= 1_000_000, found["scanned"]
    done.set()
    consumer.join()
    assert [one[:2] for one in received] == [(number, 0) for number in range(max(len(received), 100))], "the deliveries"
    pause = max(later[2] - earlier[2] for earlier, later in zip(received, received[1:]))
    print(f"search: {statistics.median(times) * 1000:.0f} ms; longest pause of the consumer: {pause * 1000:.0f} ms")
    check_speed("the search", statistics.median(times), 0.3)
    check_speed("the longest pause of the consumer", pause, 0.1)


def test_purge_by_filter_reaches_mirrors_and_disk(cluster):
    """Messages that are purged from the middle of a paged-out queue stay away after a failover and a restart."""
    a, b = declared(operated(cluster, "ab", PAGED))
    bodies = [body.ljust(300) for body in numbered(3000)]
    fill(a, bodies)
    kept = [body for body in bodies if b"7" not in body]
    b.ctl("purge_messages", "m", "--body", "7", "--dry-run", output=f"{3000 - len(kept)} messages would be purged")
    assert depth(a, "m") == 3000
    b.ctl("purge_messages", "m", "--body", "7", output=f"{3000 - len(kept)} messages purged")
    a.ctl("verify_queue", "m")
    a.kill()
    await_owner(b, b)
    assert drained(b.restart()) == kept


def test_redrive_returns_dead_letters_to_their_queue_only(cluster):
    """Dead letters return with their exchange and key; other bound queues get no copy, and other messages stay."""
    (node,) = cluster.form("disc")
    dead_letters(node, 30)
    channel = confirming(node.channel())
    channel.publish_confirmed("dead", b"never died", headers={"x-death": [{"queue": "orders", "reason": "forged"}]})
    channel.bind(other := channel.queue(), "amq.topic", "#")
    node.ctl("redrive", "dead", "--older-than", "1h", output=" 0 messages redriven")
    node.ctl("redrive", "dead", "--newer-than", "1h", "--count", "10", output=" 10 messages redriven")
    node.ctl("redrive", "dead", output="1 skipped")
    first = channel.get("orders")
    assert (first.exchange, first.routing_key) == ("amq.topic", "order.new")
    assert [first.body, *drained(node, "orders")] == numbered(30)
    assert drained(node, "dead") == [b"never died"]
    assert channel.ready(other) == 0


def test_redrive_survives_kills(cluster):
    """Kill -9 of either node during a redrive loses nothing, and the same command continues."""
    a, b, c = operated(cluster, "abc", PAGED)
    b.declare(queue="dead", durable=True)
    dead_letters(a, 6000)
    for victim in (b, a, b, a):
        before = depth(c, "dead")
        c.ctl("redrive", "dead", "--rate", "1000", "--no-wait")
        wait_for(lambda before=before: depth(c, "dead") < before - 200, what="progress")
        victim.kill()
        wait_for(
            lambda: all(job["state"] == "failed" for job in c.rows("list_message_jobs")), what="the end of the job"
        )
        victim.start()
        cluster.await_running(a, b, c)
    c.ctl("redrive", "dead")
    arrived = collections.Counter(drained(c, "orders"))
    assert (set(arrived), depth(c, "dead")) == (set(numbered(6000)), 0)
    assert arrived.total() <= 6000 + 4 * 100, arrived.total()


def test_move_stops_at_a_full_queue(cluster):
    """Messages that the destination rejects stay in their queue, in order."""
    (node,) = cluster.form("disc")
    node.declare(queue="m", durable=True)
    node.declare(queue="small", durable=True, arguments={"x-max-length": 3, "x-overflow": "reject-publish"})
    fill(node, numbered(10))
    node.ctl("move_messages", "m", "small", exit_code=69, output="did not accept")
    assert (drained(node, "small"), drained(node)) == (numbered(3), numbered(10)[3:])


def test_inspection_needs_permissions_and_known_arguments(cluster):
    """Browsing needs the read permission, moving also the write permission, and a mistyped filter is refused."""
    api = single(cluster)
    dead_letters(api.node, 3)
    reader = api.user("reader", "management", {"configure": "", "write": "", "read": "^dead$"})
    reader.post("queues/%2F/dead/browse")
    for path in ("orders/browse", "orders/purge", "dead/redrive"):
        reader.post(f"queues/%2F/{path}", {"count": 1}, 401)
    api.fails("POST", "queues/%2F/dead/redrive", {"header": "a=b"}, 400, "unknown argument 'header'")
    api.fails("POST", "queues/%2F/dead/redrive?body=x", {}, 400, "unknown argument")
    for empty in ({"routing_key": None}, {"headers": {}}, {"body": ""}):
        api.post("queues/%2F/dead/redrive", empty, 400)
    api.send("POST", "queues/%2F/dead/redrive", status=401, Origin="http://other.example", Sec_Fetch_Site="cross-site")
    api.node.ctl(
        "purge_messages", "dead", "--body", "nothing", "--body", "x", exit_code=64, output="--body was given twice"
    )
    api.post("operations", {"operation": "backup", "arguments": {"directory": str(cluster.directory / "x")}}, 401)
    assert depth(api.node, "dead") == 3


def test_explained_routes_are_the_real_ones(cluster):
    """explain_route names the queues that a published message reaches, through cycles and alternate exchanges."""
    (node,) = cluster.form("disc")
    channel = confirming(node.channel())
    start = channel.exchange("topic", arguments={"alternate-exchange": "amq.fanout"})
    for source, destination, key in ((start, "amq.direct", "a.#"), ("amq.direct", start, "a.b")):
        channel.call("exchange.bind", source=source, destination=destination, routing_key=key)
    queues = [channel.queue() for _ in range(3)]
    for queue, (exchange, key) in zip(queues, ((start, "*.b"), ("amq.direct", "a.b"), ("amq.fanout", ""))):
        channel.bind(queue, exchange, key)
    for key in ("a.b", "a.c", "x.b", "x", ""):
        channel.publish_confirmed(key, b"", start)
        assert node.rows("explain_route", start, key)["queues"] == [
            queue for queue in queues if channel.drain(queue)
        ], key
