"""The memory limit for deduplication keys, as listings, metrics and doctor show it."""

import subprocess

from tests.support.api import metric, single
from tests.support.clients import confirming
from tests.support.doctor import find
from tests.support.paths import BUILD

WINDOW = {"x-message-deduplication": True, "x-deduplication-property": "message-id", "x-cache-ttl": 3_600_000}


def test_large_queue_gives_way_at_the_memory_limit_and_doctor_reports_it(cluster):
    api = single(cluster, "vm_memory_high_watermark.absolute = 128MB\n")
    node = api.node
    for queue in ("large.0", "small"):
        node.declare(queue=queue, durable=True, arguments=WINDOW)
    channel = confirming(node.channel())
    for _ in range(2):
        channel.publish_confirmed("small", message_id="x")
    arguments = "--prefix large --keep --no-declare --count 700000 --message-ids --confirms 1000 --backlog 5000"
    subprocess.run([BUILD / "warren-perf", "--quiet", "--port", str(node.port), *arguments.split()], check=True)
    large, small = (api.get(f"queues/%2F/{queue}") for queue in ("large.0", "small"))
    assert large["deduplication_keys"] + large["deduplication_keys_evicted"] == 700_000
    assert large["deduplication_keys_evicted"] > 0
    assert (small["deduplication_keys"], small["duplicates_dropped"]) == (1, 1)
    node.declare(queue="forgetful", arguments={"x-cache-ttl": 1000})
    assert "'forgetful'" in find(node, "deduplication_without_effect")[0]["text"]
    assert metric(node, "rabbitmq_queue_deduplication_keys") == large["deduplication_keys"] + 1
    assert metric(node, "rabbitmq_queue_duplicates_dropped_total") == 1
    assert metric(node, "rabbitmq_queue_deduplication_keys_evicted_total") == large["deduplication_keys_evicted"]
    (problem,) = find(node, "deduplication_window_shortened")
    assert "Queue 'large.0'" in problem["text"]
