"""The options and fixtures that all tests share."""

import fcntl
import os
import signal
import tempfile
import threading

import pytest

# Before the imports, so that a failed assertion in the support code shows its values, too.
pytest.register_assert_rewrite("tests.support")

from tests.support import speed
from tests.support.fixtures import running_cluster
from tests.support.requirements import ModuleWithOptionalImports


def pytest_addoption(parser):
    group = parser.getgroup("warren", "Warren (WARREN_BUILD names the directory of the programs; default: build/release)")
    group.addoption("--speed", action="store_true", help="also check the promised times; needs an idle machine")
    group.addoption("--shards", type=int, help="number of shards of a single broker")
    group.addoption("--no-affinity", action="store_true", help="connections of a single broker stay on their shard")
    group.addoption("--seed", type=int, default=1, help="seed of crashes and partitions; timing still differs")
    group.addoption(
        "--reference", type=int, metavar="PORT", help="conformance and clients: test this running RabbitMQ instead"
    )


def pytest_configure(config):
    speed.is_checked = config.getoption("speed")
    if threading.current_thread() is threading.main_thread():
        # Like Ctrl-C, SIGTERM then ends the fixtures, which remove their nodes, namespaces and mounts.
        signal.signal(signal.SIGTERM, signal.default_int_handler)


def pytest_pycollect_makemodule(module_path, parent):
    if module_path.name.startswith("test_"):
        return ModuleWithOptionalImports.from_parent(parent, path=module_path)
    return None


@pytest.fixture
def default_ports():
    """Keeps other tests from the default ports, which `--port auto` tries first. Must precede the fixture `cluster`."""
    directory = os.open(tempfile.gettempdir(), os.O_RDONLY)
    fcntl.flock(directory, fcntl.LOCK_EX)
    yield
    os.close(directory)


@pytest.fixture
def cluster(request):
    """A cluster without nodes. Those that the test starts are killed after it."""
    with running_cluster(request) as empty:
        yield empty
