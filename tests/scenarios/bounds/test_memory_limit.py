"""Three nodes with default settings, each in a cgroup of 512 MiB."""

import random

import pytest

from tests.support.memory_limit import MEMORY_GROUPS, memory_group
from tests.support.requirements import require_permission
from tests.support.tenant import products
from tests.support.tenant.bystander import Bystander
from tests.support.tenant.products import MB
from tests.support.waiting import wait_for

LIMIT_BYTES = 512 << 20


@pytest.mark.timeout(1800)
@pytest.mark.parametrize("shards", [1, 8])
def test_nodes_stay_within_their_memory_limit(cluster, shards):
    require_permission("create cgroups", "test", "-w", MEMORY_GROUPS)
    nodes = [cluster.node(name, "--shards", str(shards)) for name in "abc"]
    for node in nodes:
        node.prefix = cluster.cleanup.enter_context(memory_group(f"{cluster.directory.name}-{node.short}", LIMIT_BYTES))
        node.start(*(["--join", f"localhost:{nodes[0].cluster_port}"] if node is not nodes[0] else []))
    cluster.await_running(*nodes)
    bystander = cluster.cleanup.enter_context(Bystander(nodes))
    generator = random.Random(shards)
    phases = {
        "fanout": lambda: products.fan_out(nodes, {}, generator.randbytes(10 * MB), queues=200),
        "expiry": lambda: products.expire_into_one(nodes, {}, generator.randbytes(10 * MB), queues=200),
        "return": lambda: products.return_to_backlog(nodes, {}, generator, queues=500, total_bytes=2000 * MB),
    }
    for name, phase in phases.items():
        phase()
        print(f"{name}: {bystander.summary()}")
        bystander.check(LIMIT_BYTES)
        wait_for(lambda: nodes[0].ctl_code("check_alarms") == 0, products.PATIENCE_S, "every alarm has ended")
