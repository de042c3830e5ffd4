"""No request is much cheaper for its sender than its price says; see README.md."""

import itertools
import random
import time

import pytest

from tests.support.api import EVERYTHING, Api
from tests.support.operated import operated
from tests.support.paths import BUILD
from tests.support.tenant.combinations import Combination, Neighbour, Run
from tests.support.tenant.tenant import USER, VHOST
from tests.support.tenant.values import Values

pytestmark = [
    pytest.mark.timeout(0),
    pytest.mark.skipif(BUILD.name in ("asan", "tsan", "debug"), reason="the prices are those of an optimized build"),
]

WAIT_MAX_S = 1.0
DEDUPLICATING = {"x-queue-type": "classic", "x-message-deduplication": True}
FOUND = {
    "large headers for many deduplicating queues": Combination(
        queues=2000, arguments=DEDUPLICATING | {"x-max-length": 0}, burst_headers=("voids", "x-received-from")
    ),
    "many dead letters with one key": Combination(
        arguments=DEDUPLICATING | {"x-max-length": 150_000, "x-overflow": "reject-publish"},
        backlog=150_000,
        is_dead_backlog=True,
        delivery_modes=(1, 2),
        burst=2000,
    ),
    "dead letters for many queues that dead-letter them again": Combination(
        queues=2000,
        arguments=DEDUPLICATING | {"x-max-length": 0, "x-dead-letter-exchange": "", "x-dead-letter-routing-key": "dead"},
        backlog=100,
        is_dead_backlog=True,
        has_one_key=False,
        delivery_modes=(2, 2),
        has_consumer=True,
    ),
    "a transaction with large headers": Combination(
        queues=2,
        arguments=DEDUPLICATING | {"x-max-length": 0, "x-dead-letter-exchange": "", "x-dead-letter-routing-key": "dead"},
        burst=400,
        burst_headers=("texts", "x-received-from"),
        is_transactional=True,
    ),
    "unacked messages from queues with many arguments": Combination(
        queues=2, arguments={"x-queue-type": "classic"}, padding=1000, backlog=75_000, has_consumer=True
    ),
}


class Trial:
    def __init__(self, cluster):
        cluster.environment["WARREN_AUDIT_WORK"] = "1"
        (self.node,) = operated(cluster, ("a",), options=("--shards", "1"))
        self.admin = Api(self.node)
        self.admin.put(f"users/{USER}", {"password": USER, "tags": "policymaker"})
        self.neighbour = Neighbour(self.node)
        self.neighbour.start()

    def run(self, combination):
        """Returns whether the broker has accepted the combination."""
        self.admin.put(f"vhosts/{VHOST}")
        self.admin.put(f"permissions/{VHOST}/{USER}", EVERYTHING)
        is_accepted = Run(self.node, combination).run()
        self.admin.delete(f"vhosts/{VHOST}")
        assert self.node.alive() and self.neighbour.failure is None, combination
        assert [line for line in self.node.log().splitlines() if "uncharged work" in line] == [], combination
        assert self.neighbour.longest_s < WAIT_MAX_S, f"another tenant has waited for {combination}"
        return is_accepted


def test_random_combinations_are_charged(request, cluster):
    trial = Trial(cluster)
    known_keys = trial.admin.get("known-keys")
    end = time.monotonic() + request.config.getoption("fuzz_seconds")
    accepted = 0
    for seed in itertools.count(request.config.getoption("seed")):
        print(f"seed {seed}")
        chance = random.Random(seed)
        accepted += trial.run(Combination.draw(chance, Values(chance, known_keys)))
        if accepted != 0 and time.monotonic() > end:
            break
    print(f"{accepted} accepted; the longest wait took {trial.neighbour.longest_s:.2f} s of CPU time")


@pytest.mark.parametrize("name", FOUND)
def test_former_finding_is_charged(cluster, name):
    assert Trial(cluster).run(FOUND[name]), "the broker has refused a request"
