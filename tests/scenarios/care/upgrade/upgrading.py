"""Clusters of this version and the previous one."""

import os
import pathlib

import nodes
from advice import KEPT, repair, with_messages
from inspecting import PAGED, backlog
from load import Consumer, History, Publisher
from mirrored import declared, drained, queue_nodes
from nodes import PATIENCE, same, wait_for

PREVIOUS = pathlib.Path(os.environ["WARREN_PREVIOUS"]).resolve()


def previous_cluster(empty_cluster):
    config = empty_cluster.folder / "paged.conf"
    config.write_text(PAGED)
    first, *others = members = [empty_cluster.node(name, "--config", str(config)) for name in "abc"]
    for node in members:
        node.version = PREVIOUS
    return empty_cluster.await_running(first.start(), *(node.start("--join", f"localhost:{first.cluster_port}") for node in others))


def replace(node, version, queue):
    """The steps of docs/upgrading.md."""
    node.ctl("await_online_synchronized_mirror")
    node.version = version
    node.restart().cluster.await_running(*node.cluster.nodes)
    wait_for(lambda: len(queue_nodes(node, queue)[2]) == 2, what="all mirrors are in sync")


def upgrade_and_downgrade_under_load(cluster):
    """two of three nodes are upgraded and downgraded, then all are upgraded; nothing is lost, and no publisher waits for a second"""
    a, b, c = members = declared(previous_cluster(cluster))
    a.declare(queue="paged", durable=True)
    backlog(a, "paged", 5000, 200)
    history = History()
    turned = [members[turn:] + members[:turn] for turn in range(3)]
    publishers = [Publisher(history, nodes, "m", number) for number, nodes in enumerate(turned)]
    consumers = [Consumer(history, nodes, "m") for nodes in turned]
    for worker in publishers + consumers:
        worker.start()
    # The way back is open until all members have the new version.
    for step, (version, node) in enumerate([(None, a), (None, b), (PREVIOUS, a), (PREVIOUS, b), (None, c), (None, a), (None, b)]):
        count = len(history.confirmed)
        wait_for(lambda count=count: len(history.confirmed) > count + 1500, what="messages flow")
        replace(node, version, "m")
        for member in members:
            member.declare(queue=f"step {step} of {member.short}", durable=True)
    wait_for(lambda: a.ctl_code("enable_feature_flag", "all") == 0, what="the features are active")
    c.ctl("purge_messages", "paged", "--body", "7")
    for publisher in publishers:
        publisher.finish()
    wait_for(lambda: not history.lost(), what="all confirmed messages are consumed")
    for consumer in consumers:
        consumer.finish()
    history.check()
    same([len(node.queues()) for node in members], [23] * 3, "the queues")
    same([int(body) for body in drained(c, "paged")], [number for number in range(5000) if "7" not in str(number)])
    times = [sorted(at for body, at in history.confirmed.items() if body.startswith(b"%d " % number)) for number in range(3)]
    pause = max(later - earlier for one in times for earlier, later in zip(one, one[1:]))
    slowest = max(publisher.slowest for publisher in publishers)
    print(f"{history.summary()}; longest pause {pause:.2f} s, slowest confirm {slowest:.2f} s")
    assert max(pause, slowest) < 1.0 * PATIENCE


def partitions_wait_for_all_members(cluster):
    """partitioned queues are refused until all members have them, and then an old queue can be partitioned"""
    a, b, c = with_messages(previous_cluster(cluster))
    for node in (a, b):
        replace(node, None, "kept")
    refusal = f"the feature 'partitioned_queues' needs the support of all members; upgrade or remove {c.name}"
    a.channel().expect_refusal("queue.declare", 406, refusal, queue="q", arguments={"x-partitions": 2})
    for words in (("set_partitions", "kept", "3"), ("set_policy", "p", "^q$", '{"partitions": 2}')):
        assert "partitioned_queues" in a.run_ctl(nodes.programs, words, 60).stderr
    replace(c, None, "kept")
    wait_for(lambda: a.ctl_code("set_partitions", "kept", "3") == 0, what="the feature is active")
    same((len(b.rows("list_partitions", "kept")), drained(c, "kept")), (3, KEPT))


def unfinished_upgrade(cluster):
    """doctor reports mixed versions until all nodes are upgraded"""
    a, b, c = with_messages(previous_cluster(cluster))
    replace(a, None, "kept")
    repair(a, "mixed_versions", by_hand=lambda: [replace(node, None, "kept") for node in (b, c)])
