"""Commands, routes, metrics and advice for partitioned queues."""

import json
import urllib.request

from tests.support.api import Api, single
from tests.support.clients import confirming
from tests.support.doctor import find
from tests.support.operated import operated
from tests.support.partitioned import alone, await_rest, consumer, declare, fill, key_in, lengths, slot, take
from tests.support.waiting import wait_for


def test_routes_show_and_change_partitions(cluster):
    """The HTTP API lists the queue once, and has the commands; changes need the tag policymaker and the permission."""
    a, b = operated(cluster, ("a", "b"))
    keys, api = declare(a, 4), Api(b)
    fill(a, keys, 2)
    (listed,) = api.get("queues")
    assert [
        (one["messages"], one["partitions"], one["message_stats"]["publish"])
        for one in (listed, api.get("queues/%2F/q"))
    ] == [(8, 4, 8)] * 2
    assert (api.get("overview")["object_totals"]["queues"], api.get("key-slot/foo")) == (1, {"slot": 12182})
    for user in (
        api.user("reader", "management"),
        api.user("stranger", "policymaker", {"configure": "^$", "write": ".*", "read": ".*"}),
    ):
        assert user.send("PUT", "queues/%2F/q/partitions", {"count": 2}).status in (401, 403)
    api.fails("PUT", "queues/%2F/q/partitions", {"count": 257}, 400, "partitions must be between 1 and 256")
    api.fails("POST", "queues/%2F/q/slots", {"slots": "5-4", "partition": 1}, 400, "FIRST-LAST")
    api.fails("POST", "queues/%2F/q/slots", {"slots": "5", "partition": 4}, 400, "only partitions 0 to 3")
    api.get("queues/%2F/none/partitions", 404)
    api.put("queues/%2F/q/partitions", {"count": 2}, 204)
    api.post("queues/%2F/q/slots", {"slots": "0-9", "partition": 1}, 204)
    assert [row["state"] for row in api.get("queues/%2F/q/partitions")] == ["running", "running", "retired", "retired"]
    assert len(api.messages("q")) == 8
    assert [row["slots"] for row in await_rest(a)] == ["10-4095,8192-12287", "0-9,4096-8191,12288-16383"]


def test_metrics_name_the_partition(cluster):
    """The series of a queue have a label for each partition, and the queue counts once."""
    node = single(cluster).node
    fill(node, declare(node, 2)[1:], 3)
    with urllib.request.urlopen(f"http://127.0.0.1:{node.metrics_port}/metrics/per-object") as response:
        lines = response.read().decode().splitlines()
    wanted = [
        f'rabbitmq_queue_messages{{vhost="/",queue="q",partition="{number}"}} {3 * number}' for number in range(2)
    ]
    assert [line for line in (*wanted, "rabbitmq_queues 1") if line not in lines] == [], "the missing series"


def test_definitions_keep_the_number_of_partitions(cluster):
    """An export has the queue once, and its import has the present number of partitions."""
    node, _ = alone(cluster, 2)
    node.ctl("set_partitions", "q", "5")
    node.ctl("export_definitions", cluster.directory / "d.json")
    assert [queue["partitions"] for queue in json.loads((cluster.directory / "d.json").read_text())["queues"]] == [5]
    other = cluster.node("b").start()
    other.ctl("import_definitions", cluster.directory / "d.json")
    declare(other, 2)
    assert lengths(other) == [0] * 5


def test_browsing_and_jobs_cover_all_partitions(cluster):
    """browse_queue pages through all partitions; moved and redriven messages go to the partition of their key."""
    a, b = cluster.form("disc", "disc")
    a.declare(queue="dead", durable=True, arguments={"x-partitions": 3})
    keys = declare(a, 4, dead_letter_exchange="", dead_letter_routing_key="dead")
    fill(a, keys, 3)
    seen, after = [], []
    while after is not None:
        page = b.rows("browse_queue", "q", "--count", "5", *after)
        seen += [message["payload"] for message in page["messages"]]
        after = page["next"] and ["--after", page["next"]]
    assert seen == [f"{key} {number}" for key in keys for number in range(3)]
    reader = consumer(a, "x")
    reader.send("basic.nack", delivery_tag=take(reader, 12, acks=False)[-1].delivery_tag, multiple=True, requeue=False)
    reader.close()
    wait_for(lambda: ("dead", 12) in a.queues(columns=("name", "messages")))
    b.ctl("redrive", "dead", output="finished: 12 messages")
    assert lengths(a) == [3] * 4
    b.ctl("purge_messages", "q", "--count", "1", exit_code=65, output="requires 'partition'")
    b.ctl("purge_messages", "q", "--count", "1", "--partition", "2")
    b.ctl("move_messages", "q", "dead", output="finished: 11 messages")


def test_doctor_names_hot_keys_and_skew(cluster):
    """doctor reports a hot key, which nothing moves by itself, uneven slots and nodes, and a policy without effect."""
    (a,) = cluster.form("disc")
    declare(a, 4)
    fill(a, [key_in(1, 4)], 1000)
    (problem,) = find(a, "hot_key")
    assert "Partition 1 of queue 'q'" in problem["text"] and f"slot {slot(key_in(1, 4))}." in problem["text"], problem
    a.ctl("move_slots", "q", "8192-16383", "0")
    assert len(find(a, "partitions_skewed")) == 1
    cluster.await_running(a, cluster.node("b").start("--join", f"localhost:{a.cluster_port}"))
    assert len(find(a, "partitions_skewed")) == 2
    a.declare(queue="temporary", auto_delete=True)
    a.ctl("set_policy", "p", "^temporary$", '{"partitions": 2}')
    assert len(find(a, "partition_policy_without_effect")) == 1


def test_deletion_if_empty_removes_no_message(cluster):
    """A deletion with if-empty removes no message of a publish that races with it through another node."""
    members = operated(cluster)
    publisher = confirming(members[1].channel())
    for attempt in range(90):
        deleter = members[0].channel()
        queue = deleter.queue(durable=True, arguments={"x-partitions": 6})
        publisher.call("queue.declare", queue=queue, passive=True)
        deleter.send("queue.delete", queue=queue, if_empty=True)
        # These round trips let the publish meet each step of the deletion in some attempt.
        for _ in range(attempt % 30):
            publisher.call("basic.qos")
        publisher.publish_confirmed(queue, b"m", delivery_mode=2)
        if deleter.next().name == "channel.close":
            assert publisher.ready(queue) == 1, "the messages of a queue whose deletion was refused"
    for node in members:
        with urllib.request.urlopen(f"http://127.0.0.1:{node.metrics_port}/metrics") as response:
            assert 'rabbitmq_messages_removed_total{reason="queue_deleted"} 0\n' in response.read().decode()
