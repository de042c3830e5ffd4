"""One tenant against three nodes; see README.md."""

import random
import time

import pytest

from tests.support.amqp.frames import plain_response
from tests.support.api import EVERYTHING, Api
from tests.support.operated import operated
from tests.support.paths import BUILD
from tests.support.tenant import products
from tests.support.tenant.bystander import Bystander
from tests.support.tenant.products import MB
from tests.support.tenant.tenant import LOGIN, USER, VHOST, Tenant
from tests.support.tenant.values import Values
from tests.support.waiting import wait_for

pytestmark = pytest.mark.timeout(0)

# A sanitizer needs several times the memory, and returns none.
IS_SANITIZED = BUILD.name in ("asan", "tsan")
WATERMARK_BYTES = (3000 if IS_SANITIZED else 100) * MB
ACTIONS_PER_ROUND = 400
SECONDS_BETWEEN_PRODUCTS = 120


class Trial:
    def __init__(self, cluster, seed):
        settings = f"vm_memory_high_watermark.absolute = {WATERMARK_BYTES}\n"
        if not IS_SANITIZED:
            cluster.environment["WARREN_AUDIT_WORK"] = "1"
        self.nodes = operated(cluster, ("a", "b", "c"), settings, options=("--shards", "2"))
        self.random = random.Random(seed)
        self.admin = Api(self.nodes[0])
        self.admin.put(f"users/{USER}", {"password": USER, "tags": "policymaker"})
        self.add_vhost()
        self.bystander = cluster.cleanup.enter_context(Bystander(self.nodes))

    def add_vhost(self):
        self.admin.put(f"vhosts/{VHOST}")
        self.admin.put(f"permissions/{VHOST}/{USER}", EVERYTHING)
        for node in self.nodes:
            wait_for(lambda node=node: Api(node).send("GET", f"permissions/{VHOST}/{USER}").status == 200)

    def renew_vhost(self):
        self.admin.delete(f"vhosts/{VHOST}")
        self.add_vhost()

    def check(self):
        self.bystander.check(2 * WATERMARK_BYTES)

    def large_body(self):
        return self.random.randbytes(self.random.randint(5, 10) * MB)

    def fan_out(self):
        products.fan_out(self.nodes, LOGIN, self.large_body(), queues=self.random.randint(50, 80))

    def expire_into_one(self):
        arguments, delivery_mode = self.random.choice(({}, products.QUORUM)), self.random.choice((1, 2))
        products.expire_into_one(self.nodes, LOGIN, self.large_body(), 50, arguments, delivery_mode)

    def return_to_backlog(self):
        products.return_to_backlog(self.nodes, LOGIN, self.random, queues=70, total_bytes=350 * MB, owners=1)

    def revoke_unseen(self):
        self.admin.put("users/victim", {"password": "victim", "tags": ""})
        self.admin.put(f"permissions/{VHOST}/victim", EVERYTHING)
        wait_for(lambda: Api(self.nodes[-1]).send("GET", f"permissions/{VHOST}/victim").status == 200)
        victim = {"vhost": VHOST, "response": plain_response("victim", "victim")}
        products.revoke_unseen(self.nodes, LOGIN, victim, self.delete_victim)

    def delete_victim(self):
        """The deletion takes effect at once, and the command then waits in vain for the frozen node."""
        self.nodes[0].ctl("--timeout", "2", "delete_user", "victim", exit_code=75)
        wait_for(lambda: self.admin.send("GET", "users/victim").status == 404, what="the user is deleted")


PRODUCTS = [Trial.fan_out, Trial.expire_into_one, Trial.return_to_backlog, Trial.revoke_unseen]


@pytest.fixture
def trial(request, cluster):
    return Trial(cluster, request.config.getoption("seed"))


def test_random_requests_of_a_tenant_harm_nobody(request, trial):
    tenant = Tenant(trial.nodes, Values(trial.random, trial.admin.get("known-keys")))
    end = time.monotonic() + request.config.getoption("fuzz_seconds")
    next_product = time.monotonic() + SECONDS_BETWEEN_PRODUCTS
    try:
        # A slow machine gets more time, so that the last check below does not depend on its speed.
        while time.monotonic() < end or sum(tenant.accepted.values()) < ACTIONS_PER_ROUND:
            for _ in range(ACTIONS_PER_ROUND):
                tenant.act()
                trial.check()
            tenant.disconnect()
            trial.renew_vhost()
            if time.monotonic() > next_product:
                trial.random.choice(PRODUCTS)(trial)
                next_product = time.monotonic() + SECONDS_BETWEEN_PRODUCTS
    except BaseException:
        print("The last requests:", *tenant.history, sep="\n")
        raise
    trial.check()
    assert [line for node in trial.nodes for line in node.log().splitlines() if "uncharged work" in line] == []
    print(f"accepted: {dict(tenant.accepted)}; {trial.bystander.summary()}")
    assert len(tenant.accepted) == len(tenant.actions), "the broker has accepted every kind of request"
    # A sanitizer reports leaks by the exit code.
    trial.bystander.end()
    for node in trial.nodes:
        node.stop()


@pytest.mark.parametrize("product", PRODUCTS, ids=lambda product: product.__name__)
def test_product_of_harmless_requests_harms_nobody(trial, product):
    product(trial)
    trial.check()
    print(trial.bystander.summary())
