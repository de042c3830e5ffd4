"""More mirrored queues than one catalog command changes."""

import json

from tests.support.mirrored import SOON, await_mirrors, drained, fill, numbered, policy
from tests.support.waiting import PATIENCE, wait_for

QUEUES = [f"m{number}" for number in range(1200)]


def test_mirrored_queues_fail_over_in_parts(cluster):
    """More than a thousand mirrored queues keep their messages when their owner dies, and when the next one stops."""
    a, b, c = cluster.form("disc", "disc", "disc")
    policy(a, ha_sync_mode="automatic")
    file = cluster.directory / "definitions.json"
    file.write_text(json.dumps({"queues": [{"name": name} for name in QUEUES]}))
    a.ctl("import_definitions", "-p", "/", file)
    checked = (QUEUES[0], QUEUES[600], QUEUES[-1])
    for queue in checked:
        fill(c, numbered(3), queue)
        await_mirrors(c, "a", "bc", queue=queue)
    a.kill()
    cluster.await_running(b, c)
    assert set(c.queues(columns=("node",))) - {b.name, c.name} == set(), "other owners"
    a.start()
    in_sync = ("synchronised_slave_pids",)
    wait_for(
        lambda: all(a.name in str(row) for row in c.queues(columns=in_sync)),
        3 * SOON * PATIENCE,
        "a mirrors all queues",
    )
    b.stop()
    cluster.await_running(a, c)
    assert set(c.queues(columns=("node",))) - {a.name, c.name} == set(), "other owners"
    for queue in checked:
        assert drained(a, queue) == numbered(3), f"the messages of {queue}"
