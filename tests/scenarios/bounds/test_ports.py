"""Mutated requests to the HTTP and gRPC ports of one node; see README.md."""

import time

import pytest

from tests.support.port_fuzzer.credentials import BACKENDS
from tests.support.port_fuzzer.fuzzer import Fuzzer
from tests.support.port_fuzzer.target import VARIANTS, Target

pytestmark = pytest.mark.timeout(0)

REQUESTS_PER_ROUND = 400
# A slow machine gets more time, so that the check of the successful requests does not depend on its speed.
REQUESTS_MIN = 2000


@pytest.mark.parametrize("variant", VARIANTS, ids=lambda variant: variant.name)
def test_mutated_requests_neither_harm_the_node_nor_are_amplified(request, cluster, variant):
    """The node keeps serving other clients and logs no exception, and its responses stay well-formed and bounded."""
    seed = request.config.getoption("seed")
    target = Target(cluster, variant)
    fuzzer = Fuzzer(target, seed)
    end = time.monotonic() + request.config.getoption("fuzz_seconds") / len(VARIANTS)
    try:
        while time.monotonic() < end or fuzzer.count < REQUESTS_MIN:
            for _ in range(REQUESTS_PER_ROUND):
                fuzzer.step()
            target.restore()
        # Stopping flushes the log, and a sanitizer reports leaks through the exit code.
        target.node.stop()
        fuzzer.health.check_log()
    except BaseException:
        print("The last requests:", *fuzzer.history, sep="\n")
        raise
    finally:
        print(f"--seed {seed}: {fuzzer.count} requests; successful: {dict(fuzzer.successes)}")
        for violation, attempt in fuzzer.findings.items():
            print(f"Finding: {violation}\n  {attempt}")
    assert not list(fuzzer.findings)
    expected = {("management", backend) for backend in BACKENDS} | {("registry", "internal"), ("grpc", "internal")}
    assert expected <= set(fuzzer.successes), "the requests still pass authentication"
    assert any(site == "prometheus" for site, _ in fuzzer.successes), "the requests still reach the metrics"
