"""Events about nodes, queue owners and refused definitions (docs/reference/events.md)."""

from tests.support.cluster import NO_DISC
from tests.support.events import Listener
from tests.support.mirrored import declared
from tests.support.waiting import wait_for


def test_events_report_nodes_and_queues(cluster):
    """Events report that a node is unreachable, down or back, its alarm, a queue's new owner, and refused
    definitions."""
    a, b, c = cluster.form("disc", "disc", "ram")
    declared((b, a, c))
    events = Listener(c)
    b.kill()
    seen = events.await_event("node.unreachable", node=b.name)
    assert seen["observer"] in (a.name, c.name), seen
    assert ("node.down", b.name) not in events.received, "node.down came before node.unreachable"
    events.await_event("node.down", node=b.name)
    moved = events.await_event("queue.owner.changed", name="m", vhost="/", previous_node=b.name)
    assert moved["node"] in (a.name, c.name), moved
    short_of_disk = cluster.directory / "b.conf"
    short_of_disk.write_text("disk_free_limit.absolute = 1000TB\n")
    b.start("--config", str(short_of_disk))
    cluster.await_running(a, b, c)
    events.await_event("alarm.set", node=b.name, type="disk")
    for key in ("node.reachable", "node.up"):
        assert (key, b.name) in events.received or events.await_event(key, node=b.name)
    a.kill()
    b.kill()
    c.channel().expect_refusal("queue.declare", 406, NO_DISC, queue="none")
    refused = events.await_event("definition.refused", by="guest", node=c.name, user="guest")
    assert (refused["reason"], refused["more"]) == (NO_DISC, 0), "the reason and the number of further refusals"
    line = f"controller: rejected a definition change by user 'guest': {NO_DISC}"
    wait_for(lambda: line in c.log(), what="the refusal is logged")
