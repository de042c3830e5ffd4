"""The options and the brokers of the crash tests."""

import contextlib
import pathlib
import tempfile

import pytest

from tests.support.crash.image import Damage
from tests.support.crash.reference import Reference
from tests.support.fixtures import running_broker


def pytest_addoption(parser):
    group = parser.getgroup("warren")
    group.addoption("--cycles", type=int, default=10, help="kills under load (default: 10)")
    group.addoption(
        "--load", type=float, nargs=2, default=(0.15, 0.7), metavar=("LEAST", "MOST"), help="seconds before a kill"
    )
    group.addoption(
        "--sample", type=int, default=60, metavar="N", help="N flips and N truncations of files (default: 60; 0: all)"
    )
    group.addoption("--damaged-files", default="", metavar="PATTERN", help="damage the kinds of files that match")
    group.addoption("--damage", type=Damage.parse, metavar="FILE@OFFSET[^BIT]", help="try only this damage")
    group.addoption("--keep-data", type=pathlib.Path, metavar="DIRECTORY", help="copy the undamaged data directory there")
    group.addoption("--rabbitmq", action="store_true", help="kills and restarts: test Debian's rabbitmq-server instead")


@contextlib.contextmanager
def warren_or_rabbitmq(request):
    if not request.config.getoption("rabbitmq"):
        with running_broker(request, "crash") as warren:
            yield warren
        return
    rabbitmq = Reference(tempfile.mkdtemp(prefix="rabbit-"))
    try:
        yield rabbitmq
    finally:
        rabbitmq.end()


@pytest.fixture
def broker(request):
    with warren_or_rabbitmq(request) as running:
        yield running


@pytest.fixture(scope="module")
def module_broker(request):
    with warren_or_rabbitmq(request) as running:
        yield running


@pytest.fixture(params=["kill", "stop"])
def restart(request, broker):
    """A function that restarts the broker. A test that uses it runs twice: with kill -9, and with SIGTERM."""

    def end_and_start():
        if request.param == "kill":
            broker.kill()
        else:
            broker.terminate()
        broker.start()

    return end_and_start
