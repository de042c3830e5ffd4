"""Operations that take several steps or catalog commands, and those that obey the memory alarm."""

from tests.support.api import single
from tests.support.waiting import wait_for

QUEUES = 2100  # more than one command deletes


def test_large_vhost_is_listed_and_deleted(cluster):
    """Long lists are complete and sorted, and delete_vhost returns after the last part of a large vhost."""
    api = single(cluster)
    api.put("vhosts/v")
    queues = sorted(f"q{number}" for number in range(QUEUES))
    bindings = [{"source": "amq.direct", "destination": "q0", "routing_key": name} for name in queues]
    api.post(
        "definitions/v", {"queues": [{"name": name, "durable": False} for name in queues], "bindings": bindings}, 204
    )
    assert [row["name"] for row in api.node.rows("list_queues", "-p", "v", "name")] == queues
    assert [one["routing_key"] for one in api.get("exchanges/v/amq.direct/bindings/source")] == queues
    assert len(api.get("bindings/v")) == 2 * QUEUES
    api.delete("vhosts/v")
    assert [vhost["name"] for vhost in api.get("vhosts")] == ["/"]
    assert api.node.restart().rows("list_vhosts") == [{"name": "/"}]


def test_set_policy_waits_for_many_mirrors(cluster):
    """set_policy returns when all queues have their mirror, and the leader gives them to a node that returns."""
    a, b = cluster.form("disc", "ram")
    channel = a.channel()
    for number in range(600):
        channel.call("queue.declare", queue=f"q{number}")

    def mirrored():
        return sum(len(row["slave_pids"] or []) for row in a.rows("list_queues", "slave_pids"))

    a.ctl("set_policy", "ha", "", '{"ha-mode":"all"}')
    assert mirrored() == 600
    b.restart()
    wait_for(lambda: mirrored() == 600, what="all queues have their mirror again")


def test_memory_alarm_refuses_publish_and_import(cluster):
    """During a memory alarm a publish and an import fail at once, and get works."""
    api = single(cluster)
    api.put("queues/%2F/q", {})
    api.publish("q")
    api.node.ctl("set_vm_memory_high_watermark", "0")
    wait_for(lambda: api.send("GET", "health/checks/alarms").status == 503, what="the alarm")
    message = {"routing_key": "q", "payload": "x", "payload_encoding": "string", "properties": {}}
    api.post("exchanges/%2F/amq.default/publish", message, 503)
    api.post("definitions", {"vhosts": [{"name": "v"}]}, 503)
    assert len(api.messages("q")) == 1
