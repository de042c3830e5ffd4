#!/usr/bin/python3
"""Scrapes the metrics for Prometheus with a strict parser, and checks the names that RabbitMQ's dashboards use."""

import gzip
import os
import pathlib
import subprocess
import sys
import urllib.error
import urllib.request

import pika
from checks import HOST, PORT, check, eventually, run_checks, same, unique
from prometheus_client.parser import text_string_to_metric_families

URL = f"http://{HOST}:{os.environ['METRICS_PORT']}/metrics"
PROMTOOL = pathlib.Path(sys.argv[1])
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
BUCKETS = ["100.0", "1000.0", "10000.0", "100000.0", "1e+06", "1e+07", "5e+07", "1e+08", "+Inf"]


def fetch(path="", **headers):
    request = urllib.request.Request(URL + path, headers={key.replace("_", "-"): value for key, value in headers.items()})
    with urllib.request.urlopen(request, timeout=10) as response:
        return response.read(), response.headers


def scrape(path=""):
    """Returns the value of each series: {(name, ((label, value), ...)): value}."""
    text = fetch(path, Accept=PROMETHEUS_ACCEPTS)[0].decode()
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
    same(len(described), len(set(described)))
    same(len(described), len(families))
    return series


def total(series, name, **labels):
    """The sum of the series with this name and these labels. There must be one."""
    found = [value for (other, pairs), value in series.items() if other == name and labels.items() <= dict(pairs).items()]
    assert found, f"no series {name} {labels}"
    return sum(found)


def labels_of(series, name):
    return [dict(labels) for other, labels in series if other == name]


def connect():
    return pika.BlockingConnection(pika.ConnectionParameters(HOST, PORT))


@check("all metrics of the official dashboards exist")
def dashboards():
    names = {name for name, _ in scrape()}
    same([name for name in OVERVIEW + RAFT if f"rabbitmq_{name}" not in names], [])


@check("node and cluster are named once in every registry")
def identity():
    for path, endpoint in {"": "aggregated", "/per-object": "per-object", "/detailed": "detailed"}.items():
        series = scrape(path)
        (node,) = labels_of(series, "rabbitmq_identity_info")
        same(sorted(node), ["rabbitmq_cluster", "rabbitmq_cluster_permanent_id", "rabbitmq_endpoint", "rabbitmq_node"])
        same((node["rabbitmq_endpoint"], all(node.values())), (endpoint, True))
        (build,) = labels_of(series, "rabbitmq_build_info")
        assert {"rabbitmq_version", "prometheus_plugin_version", "prometheus_client_version", "erlang_version"} <= set(build)


@check("messages are counted, and counters never decrease")
def counters():
    before = scrape()
    queue = unique("counted")
    with connect() as connection:
        channel = connection.channel()
        channel.queue_declare(queue)
        channel.confirm_delivery()
        for _ in range(3):
            channel.basic_publish("", queue, b"x" * 500)
        channel.basic_publish("amq.fanout", "nowhere", b"")
        same(channel.basic_get(queue, auto_ack=True)[2], b"x" * 500)
        during = eventually(lambda: has_counted(before) and scrape())
        same(total(during, "rabbitmq_global_publishers", protocol="amqp091") >= 1, True)
        channel.queue_delete(queue)
    after = eventually(lambda: gained(before, scrape(), "rabbitmq_connections_closed_total") >= 1 and scrape())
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
        same((name, gained(before, after, f"rabbitmq_{name}")), (name, wanted))
    decreased = [key for key, value in before.items() if key[0].endswith("_total") and after[key] < value]
    same(decreased, [])
    eventually(lambda: total(scrape(), "rabbitmq_global_publishers") == 0)


def gained(before, after, name):
    return total(after, name) - total(before, name)


def has_counted(before):
    return gained(before, scrape(), "rabbitmq_global_messages_delivered_total") >= 1


@check("sizes of messages have the buckets that the dashboards select")
def sizes():
    text = fetch()[0].decode()
    lines = [line for line in text.splitlines() if line.startswith("rabbitmq_message_size_bytes_bucket")]
    same([line.split('le="')[1].split('"')[0] for line in lines], BUCKETS)


@check("queues, connections and channels have their own series")
def objects():
    queue = unique('a"\\b')
    with connect() as connection:
        channel = connection.channel()
        channel.queue_declare(queue)
        channel.basic_publish("", queue, b"x")
        channel.basic_consume(unique_queue(channel), lambda *_: None)

        def ready():
            return total(scrape("/per-object"), "rabbitmq_queue_messages_ready", queue=queue, vhost="/") == 1

        eventually(ready)
        series = scrape("/per-object")
        same(total(series, "rabbitmq_channel_consumers"), 1)
        assert all("connection" in labels for labels in labels_of(series, "rabbitmq_connection_channels"))
        channel.queue_delete(queue)


def unique_queue(channel):
    return channel.queue_declare("", exclusive=True).method.queue


@check("the detailed registry has the requested families of the requested vhosts")
def detailed():
    queue = unique("detailed")
    with connect() as connection:
        connection.channel().queue_declare(queue)
        path = "/detailed?family=queue_coarse_metrics&family=vhost_status&family=exchange_names&vhost="
        series = scrape(path + "%2F")
        same(total(series, "rabbitmq_detailed_queue_messages", queue=queue), 0)
        same(total(series, "rabbitmq_cluster_vhost_status"), 1)
        assert any(labels["exchange"] == "amq.topic" for labels in labels_of(series, "rabbitmq_cluster_exchange_name"))
        same({name for name, _ in scrape(path + "other")}, {"rabbitmq_identity_info", "rabbitmq_build_info"})
        same({name for name, _ in scrape("/detailed")}, {"rabbitmq_identity_info", "rabbitmq_build_info"})
        connection.channel().queue_delete(queue)


@check("Prometheus 2 and 3 get the text format")
def accepted():
    third = "application/openmetrics-text;version=1.0.0;escaping=allow-utf-8;q=0.6,text/plain;version=1.0.0;q=0.4,*/*;q=0.2"
    for header in (PROMETHEUS_ACCEPTS, third):
        same(fetch(Accept=header)[1]["Content-Type"].split("; ")[:2], ["text/plain", "version=0.0.4"])


@check("long responses are sent in pieces, and compressed on request")
def transfer():
    with connect() as connection:
        channel = connection.channel()
        queues = [unique_queue(channel) for _ in range(400)]
        plain, headers = fetch("/per-object", Accept_Encoding="identity")
        same((headers["Transfer-Encoding"], headers["Content-Type"].split(";")[0]), ("chunked", "text/plain"))
        assert all(f'queue="{queue}"'.encode() in plain for queue in queues)
        packed, headers = fetch("/per-object", Accept_Encoding="gzip")
        same(headers["Content-Encoding"], "gzip")
        same(gzip.decompress(packed).count(b"\n"), plain.count(b"\n"))


@check("an unknown registry is not found")
def unknown():
    try:
        fetch("/unknown")
        raise AssertionError("it was found")
    except urllib.error.HTTPError as error:
        same((error.code, error.read()), (404, b"Unknown Registry"))
    same(fetch("/")[1]["Content-Type"].split(";")[0], "text/plain")


@check("promtool accepts the metrics")
def lint():
    for path in ("", "/per-object", "/detailed?family=queue_metrics&family=channel_metrics"):
        done = subprocess.run([PROMTOOL, "check", "metrics"], input=fetch(path)[0], capture_output=True, check=False)
        # RabbitMQ's name for the number of unreachable nodes ends like that of a histogram.
        found = [line for line in done.stderr.decode().splitlines() if "unreachable_cluster_peers_count" not in line]
        same(found, [])


run_checks()
