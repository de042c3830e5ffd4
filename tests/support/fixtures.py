"""The life of brokers and clusters in fixtures of any scope.

After a failure their files stay, and their logs are shown.
"""

import contextlib
import shutil

from tests.support.broker import Running, Warren
from tests.support.cluster import Cluster
from tests.support.ports import free_port

SHOWN_LOG_LINES = 30


def show_log(path):
    """pytest adds the output of a teardown to the report of its failed test."""
    print(f"---- the end of {path}", *path.read_text(errors="replace").splitlines()[-SHOWN_LOG_LINES:], sep="\n")


@contextlib.contextmanager
def running_cluster(request):
    failures_before = request.session.testsfailed
    cluster = Cluster()
    try:
        yield cluster
    finally:
        cluster.end()
    if request.session.testsfailed == failures_before:
        shutil.rmtree(cluster.directory)
        return
    print(f"logs and data are in {cluster.directory}")
    for log in sorted(cluster.directory.glob("*/log")):
        show_log(log)


@contextlib.contextmanager
def running_broker(request, name, settings=None, data=None):
    """Starts a single node with the options of the command line. It must still run at the end, and stop cleanly."""
    failures_before = request.session.testsfailed
    affinity = {"shard_affinity": "false"} if request.config.getoption("no_affinity") else {}
    broker = Warren(name, (settings or {}) | affinity, request.config.getoption("shards"), data)
    try:
        yield broker
    finally:
        broker.terminate()
    if request.session.testsfailed == failures_before:
        shutil.rmtree(broker.directory)
    else:
        show_log(broker.directory / "log")


@contextlib.contextmanager
def broker_with_http(request):
    """A single broker that has an `http_port` and a `metrics_port`, or the RabbitMQ that --reference names."""
    if port := request.config.getoption("reference"):
        rabbitmq = Running(port)
        rabbitmq.http_port, rabbitmq.metrics_port = 15672, 15692
        yield rabbitmq
        return
    http_port, metrics_port = free_port(), free_port()
    settings = {"management.tcp.port": http_port, "prometheus.tcp.port": metrics_port}
    with running_broker(request, "clients", settings) as warren:
        warren.http_port, warren.metrics_port = http_port, metrics_port
        yield warren
