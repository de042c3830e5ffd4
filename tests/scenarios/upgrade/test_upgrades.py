"""Clusters of the latest release and of the next version (run.sh)."""

import collections
import random
import re

from tests.scenarios.upgrade.outcome import unavailable_features
from tests.scenarios.upgrade.versions import BASELINE, NEXT, needs_versions
from tests.support.backlogs import PAGED, backlog
from tests.support.doctor import KEPT, repair, with_messages
from tests.support.load import Consumer, History, Publisher
from tests.support.mirrored import declared, drained, queue_nodes
from tests.support.paths import BUILD
from tests.support.speed import check_speed
from tests.support.tenant import products
from tests.support.waiting import wait_for

pytestmark = needs_versions


def baseline_cluster(cluster):
    config = cluster.directory / "paged.conf"
    config.write_text(PAGED)
    first, *others = [cluster.node(name, "--config", str(config)) for name in "abc"]
    for node in first, *others:
        node.version = BASELINE
    return cluster.await_running(
        first.start(), *(node.start("--join", f"localhost:{first.cluster_port}") for node in others)
    )


def replace(node, version, queue):
    """The steps of docs/guides/upgrading.md."""
    node.ctl("await_online_synchronized_mirror")
    node.version = version
    node.restart().cluster.await_running(*node.cluster.nodes)
    wait_for(lambda: len(queue_nodes(node, queue)[2]) == 2, what="all mirrors are in sync")


def test_upgrade_and_downgrade_under_load_lose_nothing(cluster):
    """Two of three nodes are upgraded and downgraded, then all are upgraded; nothing is lost, and no publisher waits
    for a second."""
    a, b, c = members = declared(baseline_cluster(cluster))
    a.declare(queue="paged", durable=True)
    backlog(a, "paged", 5000, 200)
    history = History()
    turned = [members[turn:] + members[:turn] for turn in range(3)]
    publishers = [Publisher(history, nodes, "m", number) for number, nodes in enumerate(turned)]
    consumers = [Consumer(history, nodes, "m") for nodes in turned]
    for worker in publishers + consumers:
        worker.start()
    # The way back is open until all members have the new version.
    for step, (version, node) in enumerate(
        [(NEXT, a), (NEXT, b), (BASELINE, a), (BASELINE, b), (NEXT, c), (NEXT, a), (NEXT, b)]
    ):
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
    assert [len(node.queues()) for node in members] == [23] * 3, "the queues"
    assert [int(body) for body in drained(c, "paged")] == [number for number in range(5000) if "7" not in str(number)]
    times = [
        sorted(at for body, at in history.confirmed.items() if body.startswith(b"%d " % number)) for number in range(3)
    ]
    pause = max(later - earlier for one in times for earlier, later in zip(one, one[1:]))
    slowest = max(publisher.slowest for publisher in publishers)
    print(f"{history.summary()}; longest pause {pause:.2f} s, slowest confirm {slowest:.2f} s")
    check_speed("the longest wait of a publisher", max(pause, slowest), 1.0)


def test_large_bodies_pass_between_versions(cluster):
    """Fanouts and their dead letters are shared only in forms that each version reads, from the network and the disk."""
    a, b, c = members = with_messages(baseline_cluster(cluster))
    channel = products.confirming(c, {})
    products.call(channel, "queue.declare", queue="dead", durable=True, arguments=products.QUORUM)
    expiring = {"x-message-ttl": 0, "x-dead-letter-exchange": "", "x-dead-letter-routing-key": "dead"}
    sources = products.declare_many(members, {}, 6, products.QUORUM | expiring)
    expected = []
    for version, node in [(NEXT, a), (NEXT, b), (BASELINE, a), (BASELINE, b), (NEXT, c), (NEXT, a), (NEXT, b), (NEXT, c)]:
        replace(node, version, "kept")
        for member in members:
            body = random.randbytes(300_000)
            channel = products.confirming(member, {})
            products.publish(channel, body, exchange="amq.fanout")
            expected += [body] * len(sources)
        wait_for(lambda channel=channel: products.count_of(channel, "dead") >= len(expected), what="the letters arrive")
    # A dead letter arrives twice if its source queue moves before the ack.
    arrived = collections.Counter(drained(a, "dead"))
    assert arrived.keys() == set(expected) and min(arrived.values()) >= len(sources), sorted(arrived.values())


def test_features_wait_for_all_members(cluster):
    """A new feature is unavailable until all members have it, and then no member can be downgraded."""
    a, b, c = with_messages(baseline_cluster(cluster))
    for node in (a, b):
        replace(node, NEXT, "kept")
    feature, *_ = unavailable_features(a)
    refusal = f"the feature '{feature}' needs the support of all members; upgrade or remove {c.name}"
    assert refusal in a.run_ctl(BUILD, ("enable_feature_flag", feature), 60).stderr
    replace(c, NEXT, "kept")
    wait_for(lambda: c.ctl_code("enable_feature_flag", feature) == 0, what="the feature is active")
    c.stop()
    c.version = BASELINE
    c.launch()
    wait_for(lambda: not c.alive(), what="the older version ends")
    # It reads its WAL before it knows the feature level, so a record of a new feature can stop it first.
    assert re.search("a downgrade is no longer possible|a newer version of Warren wrote it", c.log())
    c.version = NEXT
    assert drained(c.start(), "kept") == KEPT


def test_unfinished_upgrade_is_reported(cluster):
    """doctor reports mixed versions until all nodes are upgraded."""
    a, b, c = with_messages(baseline_cluster(cluster))
    replace(a, NEXT, "kept")
    repair(a, "mixed_versions", by_hand=lambda: [replace(node, NEXT, "kept") for node in (b, c)])
