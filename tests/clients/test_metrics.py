"""The metrics for Prometheus pass a strict parser, and have the names that RabbitMQ's dashboards use."""

import contextlib
import gzip
import socket
import subprocess
import urllib.error
import urllib.request

import pika
import pytest
from prometheus_client.parser import text_string_to_metric_families

from tests.support.amqp.expectations import unique
from tests.support.fixtures import running_cluster
from tests.support.operated import operated
from tests.support.paths import CACHE
from tests.support.requirements import require_file
from tests.support.waiting import wait_for

PROMETHEUS_ACCEPTS = (
    "application/openmetrics-text;version=1.0.0;q=0.5,application/openmetrics-text;version=0.0.1;q=0.4,"
    "text/plain;version=0.0.4;q=0.3,*/*;q=0.2"
)

# Of the dashboards RabbitMQ-Overview and RabbitMQ-Quorum-Queues-Raft, for RabbitMQ 3.x and 4.x.
OVERVIEW = """
queue_messages_ready queue_messages_unacked connections channels queues consumers
connections_opened_total connections_closed_total channels_opened_total channels_closed_total
queues_declared_total queues_created_total queues_deleted_total
resident_memory_limit_bytes process_resident_memory_bytes disk_space_available_bytes disk_space_available_limit_bytes
process_max_fds process_open_fds process_max_tcp_sockets process_open_tcp_sockets erlang_uptime_seconds
global_publishers global_consumers
global_messages_received_total global_messages_received_confirm_total global_messages_confirmed_total
global_messages_routed_total global_messages_unroutable_dropped_total global_messages_unroutable_returned_total
global_messages_delivered_total global_messages_delivered_consume_manual_ack_total
global_messages_delivered_consume_auto_ack_total global_messages_delivered_get_manual_ack_total
global_messages_delivered_get_auto_ack_total global_messages_get_empty_total global_messages_redelivered_total
global_messages_acknowledged_total message_size_bytes_bucket message_size_bytes_sum message_size_bytes_count
""".split()
RAFT = """
raft_term_total raft_log_commit_index raft_log_last_written_index raft_log_last_applied_index raft_log_snapshot_index
raft_entry_commit_latency_seconds raft_term raft_commit_index raft_last_written_index raft_last_applied
raft_snapshot_index raft_commit_latency_seconds
""".split()
MEMBERS = ["founder", "second_member", "third_member"]
BUCKETS = ["100.0", "1000.0", "10000.0", "100000.0", "1e+06", "1e+07", "5e+07", "1e+08", "+Inf"]


@pytest.fixture(scope="module")
def members(request):
    with running_cluster(request) as cluster:
        yield operated(cluster)


@pytest.fixture(params=["alone", *MEMBERS])
def node(request):
    """A single broker, and each node of a cluster."""
    if request.param == "alone":
        return request.getfixturevalue("broker")
    return request.getfixturevalue("members")[MEMBERS.index(request.param)]


def fetch(node, path="", **headers):
    request = urllib.request.Request(
        f"http://{node.address}:{node.metrics_port}/metrics{path}",
        headers={key.replace("_", "-"): value for key, value in headers.items()},
    )
    with urllib.request.urlopen(request, timeout=10) as response:
        return response.read(), response.headers


def scrape(node, path=""):
    """Returns the value of each series: {(name, ((label, value), ...)): value}."""
    text = fetch(node, path, Accept=PROMETHEUS_ACCEPTS)[0].decode()
    families, series = [], {}
    for family in text_string_to_metric_families(text):
        families.append(family.name)
        assert family.documentation and family.type, family.name
        for sample in family.samples:
            key = sample.name, tuple(sorted(sample.labels.items()))
            assert key not in series, f"{key} occurs twice"
            series[key] = sample.value
    # A name without "_total" may belong to a counter and a gauge.
    described = [line for line in text.splitlines() if line.startswith("# TYPE ")]
    assert len(described) == len(set(described))
    assert len(described) == len(families)
    return series


def total(series, name, **labels):
    """The sum of the series with this name and these labels. There must be one."""
    found = [
        value for (other, pairs), value in series.items() if other == name and labels.items() <= dict(pairs).items()
    ]
    assert found, f"no series {name} {labels}"
    return sum(found)


def labels_of(series, name):
    return [dict(labels) for other, labels in series if other == name]


def connect(node):
    return pika.BlockingConnection(pika.ConnectionParameters(node.address, node.port))


@pytest.mark.checklist("management", 119, 135)
def test_metrics_of_the_dashboards_exist(node):
    """All metrics that the official dashboards query exist from the start (their names, not Grafana)."""
    names = {name for name, _ in scrape(node)}
    assert [name for name in OVERVIEW + RAFT if f"rabbitmq_{name}" not in names] == []


@pytest.mark.checklist("management", 118)
def test_every_registry_names_node_and_cluster(node):
    """Node and cluster are named once in every registry."""
    for path, endpoint in {"": "aggregated", "/per-object": "per-object", "/detailed": "detailed"}.items():
        series = scrape(node, path)
        (identity,) = labels_of(series, "rabbitmq_identity_info")
        assert sorted(identity) == [
            "rabbitmq_cluster",
            "rabbitmq_cluster_permanent_id",
            "rabbitmq_endpoint",
            "rabbitmq_node",
        ]
        assert (identity["rabbitmq_endpoint"], all(identity.values())) == (endpoint, True)
        (build,) = labels_of(series, "rabbitmq_build_info")
        assert {"rabbitmq_version", "prometheus_plugin_version", "prometheus_client_version", "erlang_version"} <= set(
            build
        )


@pytest.mark.checklist("management", 123)
def test_counters_count_and_never_decrease(node):
    """Messages are counted, and counters never decrease."""
    before = scrape(node)
    queue = unique("counted")
    with connect(node) as connection:
        channel = connection.channel()
        channel.queue_declare(queue)
        channel.confirm_delivery()
        for _ in range(3):
            channel.basic_publish("", queue, b"x" * 500)
        channel.basic_publish("amq.fanout", "nowhere", b"")
        assert channel.basic_get(queue, auto_ack=True)[2] == b"x" * 500
        during = wait_for(lambda: has_counted(node, before) and scrape(node))
        assert total(during, "rabbitmq_global_publishers", protocol="amqp091") >= 1
        channel.queue_delete(queue)
    after = wait_for(lambda: gained(before, scrape(node), "rabbitmq_connections_closed_total") >= 1 and scrape(node))
    for name, wanted in {
        "global_messages_received_total": 4,
        "global_messages_confirmed_total": 4,
        "global_messages_routed_total": 3,
        "global_messages_unroutable_dropped_total": 1,
        "global_messages_delivered_get_auto_ack_total": 1,
        "message_size_bytes_count": 4,
        "message_size_bytes_sum": 1500,
        "queues_created_total": 1,
        "queues_deleted_total": 1,
        "auth_attempts_succeeded_total": 1,
    }.items():
        assert (name, gained(before, after, f"rabbitmq_{name}")) == (name, wanted)
    decreased = [key for key, value in before.items() if key[0].endswith("_total") and after[key] < value]
    assert decreased == []
    wait_for(lambda: total(scrape(node), "rabbitmq_global_publishers") == 0)


def gained(before, after, name):
    return total(after, name) - total(before, name)


def has_counted(node, before):
    return gained(before, scrape(node), "rabbitmq_global_messages_delivered_total") >= 1


@pytest.mark.checklist("management", 124)
def test_sizes_have_the_buckets_of_the_dashboards(node):
    """Sizes of messages have the buckets that the dashboards select."""
    text = fetch(node)[0].decode()
    lines = [line for line in text.splitlines() if line.startswith("rabbitmq_message_size_bytes_bucket")]
    assert [line.split('le="')[1].split('"')[0] for line in lines] == BUCKETS


@pytest.mark.checklist("management", 120)
def test_objects_have_their_own_series(node):
    """Queues, connections and channels have their own series."""
    queue = unique('a"\\b')
    with connect(node) as connection:
        channel = connection.channel()
        channel.queue_declare(queue)
        channel.basic_publish("", queue, b"x")
        channel.basic_consume(unique_queue(channel), lambda *_: None)

        def ready():
            return total(scrape(node, "/per-object"), "rabbitmq_queue_messages_ready", queue=queue, vhost="/") == 1

        wait_for(ready)
        series = scrape(node, "/per-object")
        assert total(series, "rabbitmq_channel_consumers") == 1
        assert all("connection" in labels for labels in labels_of(series, "rabbitmq_connection_channels"))
        channel.queue_delete(queue)


def unique_queue(channel):
    return channel.queue_declare("", exclusive=True).method.queue


@pytest.mark.checklist("management", 121, 122)
def test_detailed_registry_has_what_is_requested(node):
    """The detailed registry has the requested families of the requested vhosts."""
    queue = unique("detailed")
    with connect(node) as connection:
        connection.channel().queue_declare(queue)
        path = "/detailed?family=queue_coarse_metrics&family=vhost_status&family=exchange_names&vhost="
        series = scrape(node, path + "%2F")
        assert total(series, "rabbitmq_detailed_queue_messages", queue=queue) == 0
        assert total(series, "rabbitmq_cluster_vhost_status") == 1
        assert any(labels["exchange"] == "amq.topic" for labels in labels_of(series, "rabbitmq_cluster_exchange_name"))
        assert {name for name, _ in scrape(node, path + "other")} == {"rabbitmq_identity_info", "rabbitmq_build_info"}
        assert {name for name, _ in scrape(node, "/detailed")} == {"rabbitmq_identity_info", "rabbitmq_build_info"}
        connection.channel().queue_delete(queue)


@pytest.mark.checklist("management", 126)
def test_prometheus_gets_the_text_format(node):
    """Prometheus 2 and 3 get the text format."""
    third = (
        "application/openmetrics-text;version=1.0.0;escaping=allow-utf-8;q=0.6,text/plain;version=1.0.0;q=0.4,*/*;q=0.2"
    )
    for header in (PROMETHEUS_ACCEPTS, third):
        assert fetch(node, Accept=header)[1]["Content-Type"].split("; ")[:2] == ["text/plain", "version=0.0.4"]


def test_long_responses_are_chunked_and_compressed(node):
    """Long responses are sent in pieces, and compressed on request."""
    with connect(node) as connection:
        channel = connection.channel()
        queues = [unique_queue(channel) for _ in range(400)]
        plain, headers = fetch(node, "/per-object", Accept_Encoding="identity")
        assert (headers["Transfer-Encoding"], headers["Content-Type"].split(";")[0]) == ("chunked", "text/plain")
        assert all(f'queue="{queue}"'.encode() in plain for queue in queues)
        packed, headers = fetch(node, "/per-object", Accept_Encoding="gzip")
        assert headers["Content-Encoding"] == "gzip"
        assert gzip.decompress(packed).count(b"\n") == plain.count(b"\n")


@pytest.mark.checklist("management", 125)
def test_unknown_registry_is_not_found(node):
    """An unknown registry is not found."""
    with pytest.raises(urllib.error.HTTPError) as raised:
        fetch(node, "/unknown")
    assert (raised.value.code, raised.value.read()) == (404, b"Unknown Registry")
    assert fetch(node, "/")[1]["Content-Type"].split(";")[0] == "text/plain"


@pytest.mark.checklist("management", 127)
def test_promtool_accepts_the_metrics(node):
    """promtool accepts all metrics, except RabbitMQ's name unreachable_cluster_peers_count."""
    promtool = require_file(CACHE / "promtool", "tests/clients/install.sh")
    for path in ("", "/per-object", "/detailed?family=queue_metrics&family=channel_metrics"):
        done = subprocess.run(
            [promtool, "check", "metrics"], input=fetch(node, path)[0], capture_output=True, check=False
        )
        # RabbitMQ's name for the number of unreachable nodes ends like that of a histogram.
        found = [line for line in done.stderr.decode().splitlines() if "unreachable_cluster_peers_count" not in line]
        assert found == []


def test_one_address_cannot_keep_others_from_scraping(cluster):
    """The other address occupies its scrapes by never reading, and then opens more connections than the port allows."""
    (node,) = operated(cluster, ("a",))
    channel = node.channel()
    for number in range(1000):
        channel.queue(queue=f"q{number}")
    request = b"GET /metrics/per-object HTTP/1.1\r\nHost: localhost\r\n\r\n"
    with contextlib.ExitStack() as sockets:

        def connect(source):
            return sockets.enter_context(socket.create_connection(("127.0.0.1", node.metrics_port), 30, (source, 0)))

        def status_of(connection):
            connection.sendall(request)
            return connection.recv(12).split()[1]

        for _ in range(8):
            connect("127.0.0.2").sendall(request * 20)
        wait_for(lambda: status_of(connect("127.0.0.2")) == b"503", what="the other address has used up its scrapes")
        scraper = connect("127.0.0.1")
        for _ in range(100):
            last = connect("127.0.0.2")
        status_of(last)  # the node has now accepted all these connections
        assert status_of(scraper) == b"200"
