"""Hosts lose power. Ram nodes and witnesses then distrust their logs and votes. Needs root."""

import pytest

from tests.support.clients import await_definition_change
from tests.support.cluster import lose_power
from tests.support.mirrored import await_mirrors, await_owner, drained, fill, mirrored, numbered, policy
from tests.support.waiting import wait_for

BEFORE, AFTER = numbered(20, "before"), numbered(5, "after")


@pytest.mark.parametrize(
    "kinds, rebooted",
    [("disc,ram,ram", "abc"), ("disc,ram,ram", "bc"), ("disc,ram,witness", "abc"), ("disc,ram,witness", "bc"), ("disc,ram", "ab")],
)
def test_cluster_serves_after_reboots_without_an_operator(cluster, kinds, rebooted):
    """When all nodes run again after a power loss, the cluster serves without force_boot and has every confirmed
    message, even if all its ram nodes and witnesses have rebooted."""
    kinds = kinds.split(",")
    nodes = cluster.form(*kinds)
    a, *others = hosts = [node for node, kind in zip(nodes, kinds) if kind != "witness"]
    policy(a, ha_sync_mode="automatic")
    a.ctl("add_user", "kept", "secret")
    for node in hosts:
        node.declare(queue=node.short, durable=True)
    a.declare(queue="m", durable=True)
    await_mirrors(a, "a", "".join(node.short for node in others))
    queues = ["m", *(node.short for node in hosts)]
    for queue in queues:
        fill(a, BEFORE, queue)

    victims = [node for node in nodes if node.short in rebooted]
    lose_power(*victims)
    for node in victims:
        node.launch()
    for node in hosts:
        await_definition_change(node.await_serving())
    cluster.await_running(*nodes)

    for queue in queues:
        fill(others[0], AFTER, queue)
        assert drained(a, queue) == BEFORE + AFTER, f"the messages of {queue}"
    others[0].ctl("authenticate_user", "kept", "secret")


def test_republished_replicas_push_nothing_out_of_a_full_queue(cluster):
    """The ram nodes fail after the disc node, so they republish their whole replicas. These duplicates wait for room
    instead of displacing confirmed messages."""
    a, b, c = mirrored(cluster, "disc", "ram", "ram", max_length=1000)
    bodies = numbered(900)
    fill(a, bodies)
    a.lose_power()
    await_owner(b, b, c)
    lose_power(b, c)
    for node in (a, b, c):
        node.launch()
    for node in (a, b, c):
        await_definition_change(node.await_serving())
    channel = a.channel()
    wait_for(lambda: channel.ready("m") == 1000, what="the duplicates fill the queue")
    assert drained(a)[:900] == bodies
