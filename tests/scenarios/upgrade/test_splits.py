"""Splits and kills in a pair that runs the latest release on one node and the next version on the other. run.sh builds
the two versions. Splits need root and `ip`."""

import contextlib

import pytest

from tests.scenarios.upgrade.outcome import await_latest_level, check_contains, feature_level
from tests.scenarios.upgrade.versions import NEXT, needs_versions, starts_with_baseline
from tests.support.cluster import SHORT_WAIT
from tests.support.mirrored import await_equal_replicas, await_owner, declared, fill, numbered
from tests.support.network import cut, namespaced_nodes

pytestmark = [needs_versions, starts_with_baseline]

BEFORE, AFTER = numbered(5, "before"), numbered(5, "after")
AT_WINNER, AT_LOSER = numbered(20, "at the winner"), numbered(20, "at the loser")


class MixedPair:
    """Two nodes with the mirrored queue m, of which one is upgraded.

    `winner` wins a split in which clients use both sides: by its name against a disc node, and despite its name against
    a ram node."""

    def __init__(self, cluster, loser_type, upgraded):
        self.cluster, self.has_ram_node = cluster, loser_type == "ram"
        names, ram = ("ba", "a") if self.has_ram_node else ("ab", "")
        self.winner, self.loser = self.nodes = declared(namespaced_nodes(cluster, names, SHORT_WAIT, ram=ram))
        self.new, self.old = self.nodes if upgraded == "winner" else reversed(self.nodes)
        self.expected = {}  # the confirmed bodies by queue
        self.publish(self.winner, BEFORE)
        self.level, _ = feature_level(self.old)
        self.upgrade(self.new)
        assert feature_level(self.new) == (self.level, self.old.short)

    def publish(self, node, bodies, queue="m"):
        fill(node, bodies, queue)
        self.expected.setdefault(queue, []).extend(bodies)

    def await_healed(self):
        self.cluster.await_running(*(node.await_serving() for node in self.nodes))
        await_equal_replicas(self.winner, 2)

    def upgrade(self, node):
        node.ctl("await_online_synchronized_mirror")
        node.version = NEXT
        node.restart()
        self.await_healed()

    def await_alone(self, node):
        self.cluster.await_running(node)
        await_owner(node, node)

    @contextlib.contextmanager
    def split(self):
        with cut(self.nodes):
            for node in self.nodes:
                self.await_alone(node)
            yield
        self.await_healed()

    def use_both_sides(self):
        """Publishes on both sides of a split, and declares an exchange that shows afterwards which side has won."""
        self.winner.channel().exchange("fanout", exchange="of-winner", durable=True)
        self.publish(self.winner, AT_WINNER)
        self.publish(self.loser, AT_LOSER)
        if not self.has_ram_node:  # a ram node accepts no declarations while it is alone
            self.loser.channel().exchange("fanout", exchange="of-loser", durable=True)
            self.loser.declare(queue="only-loser", durable=True)
            self.publish(self.loser, AT_LOSER, "only-loser")

    def surviving_exchanges(self):
        """Returns those of use_both_sides() that exist. Both nodes must agree on them."""
        one, other = (
            [name for name in ("of-winner", "of-loser") if node.channel().exists("exchange", name)] for node in self.nodes
        )
        assert one == other, "the nodes have different definitions"
        return one

    def check_messages(self):
        check_contains(self.winner, self.expected)
        self.expected = {}

    def finish(self):
        """Completes the upgrade, and checks that no confirmed message is lost."""
        self.publish(self.loser, AFTER)
        if self.old.version != NEXT:
            assert feature_level(self.new) == (self.level, self.old.short)
            self.upgrade(self.old)
        await_latest_level(self.old, above=self.level)
        self.check_messages()


@pytest.fixture(
    params=[(loser_type, upgraded) for loser_type in ("disc", "ram") for upgraded in ("winner", "loser")],
    ids=lambda param: f"disc+{param[0]}, new {param[1]}",
)
def pair(cluster, request):
    return MixedPair(cluster, *request.param)


def test_a_split_loses_nothing(pair):
    """Both versions choose the same winner, and the loser republishes its messages while the versions are still mixed.
    A loser with the new version closes its client connections."""
    with pair.split():
        pair.use_both_sides()
        clients = {node: node.channel() for node in pair.nodes}
    assert pair.surviving_exchanges() == ["of-winner"]
    assert clients[pair.winner].exists("queue", "m")
    if pair.loser is pair.new:
        clients[pair.loser].connection.expect_connection_error(320)
    pair.check_messages()
    pair.finish()


@pytest.mark.parametrize("killed", ["winner", "loser"])
def test_a_kill_during_a_split_loses_nothing(pair, killed):
    """The messages of both sides survive if a node crashes and restarts before the split ends."""
    node = getattr(pair, killed)
    with pair.split():
        pair.use_both_sides()
        node.kill()
        node.launch().await_operators()  # a ram node does not serve without its disc node
    assert pair.surviving_exchanges() == ["of-winner"]
    pair.finish()


def test_a_kill_of_each_node_loses_nothing(pair):
    """Each version continues alone when the other one crashes, and is followed by it when it returns."""
    for killed, survivor in (pair.new, pair.old), (pair.old, pair.new):
        killed.kill()
        pair.await_alone(survivor)
        pair.publish(survivor, numbered(20, f"without {killed.short} "))
        killed.start()
        pair.await_healed()
    pair.finish()


def test_an_upgrade_that_ends_during_a_split_loses_nothing(pair):
    """The side of the last upgraded node can commit the new feature level alone. The two sides then have different
    levels, and must still agree on a winner."""
    with pair.split():
        pair.use_both_sides()
        pair.old.stop()
        pair.old.version = NEXT
        pair.old.launch().await_operators()
    assert len(pair.surviving_exchanges()) == 1
    pair.finish()


def test_a_queue_that_the_winner_deletes_as_empty_comes_back(pair):
    """A queue deleted with if-empty during a split is declared again for the messages of the losing side."""
    pair.winner.declare(queue="m-deleted", durable=True)
    await_equal_replicas(pair.winner, 2, "m-deleted")
    with pair.split():
        for node in pair.nodes:
            await_owner(node, node, queue="m-deleted")
        pair.publish(pair.loser, AT_LOSER, "m-deleted")
        pair.winner.channel().call("queue.delete", queue="m-deleted", if_empty=True)
    pair.check_messages()
    pair.finish()
