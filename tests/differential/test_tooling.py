"""What deployment tools, monitoring and frameworks rely on, compared with RabbitMQ 3.13."""

import concurrent.futures
import fnmatch
import json
import re
import shlex
import urllib.request

import pika
import pytest

from tests.differential.commands import rabbitmqctl
from tests.differential.reference import Reference
from tests.support.fixtures import running_cluster
from tests.support.operated import operated
from tests.support.paths import ROOT
from tests.support.ports import free_port
from tests.support.waiting import wait_for

pytestmark = [pytest.mark.xdist_group("tooling"), pytest.mark.timeout(900)]

# PID stands for a connection that has been closed. Nothing else that these commands name exists.
ON_GONE_OBJECTS = """
close_connection PID maintenance
close_all_connections -p gone maintenance
close_all_user_connections gone maintenance
delete_queue gone
purge_queue gone
sync_queue gone
cancel_sync_queue gone
delete_user gone
change_password gone secret
clear_password gone
set_user_tags gone management
set_user_limits gone {"max-channels":1}
clear_user_limits gone all
list_user_permissions gone
list_user_topic_permissions gone
set_permissions gone a b c
set_permissions_globally gone a b c
clear_permissions gone
clear_permissions -p gone guest
set_topic_permissions gone amq.topic a b
clear_topic_permissions gone
clear_topic_permissions guest gone
delete_vhost gone
update_vhost_metadata gone --description text
restart_vhost -p gone
trace_off -p gone
clear_vhost_limits -p gone
clear_policy gone
clear_operator_policy gone
clear_parameter shovel gone
clear_parameter federation-upstream gone
clear_global_parameter gone
delete_shovel gone
restart_shovel gone
restart_federation_link gone
list_queues -p gone
list_policies -p gone
list_operator_policies -p gone
list_parameters -p gone
list_permissions -p gone
list_topic_permissions -p gone
""".strip().splitlines()

# A setter, the command that lists what it has set, and the command that clears that.
SETTERS = [
    (
        """set_policy --priority 2 --apply-to queues p '^a\\.' '{"max-length":5,"dead-letter-exchange":"x"}'""",
        "list_policies",
        "clear_policy p",
    ),
    ("""set_policy p '' '{"ha-mode":"exactly","ha-params":2}'""", "list_policies", "clear_policy p"),
    ("""set_operator_policy p . '{"message-ttl":1000}'""", "list_operator_policies", "clear_operator_policy p"),
    (
        """set_parameter federation-upstream u '{"uri":"amqp://","expires":3600000,"ack-mode":"on-confirm"}'""",
        "list_parameters",
        "clear_parameter federation-upstream u",
    ),
    (
        """set_parameter federation-upstream-set s '[{"upstream":"u"}]'""",
        "list_parameters",
        "clear_parameter federation-upstream-set s",
    ),
    (
        """set_parameter shovel s '{"src-uri":"amqp://","src-queue":"a","dest-uri":["amqp://"],"dest-queue":"b"}'""",
        "list_parameters",
        "clear_parameter shovel s",
    ),
    ("""set_vhost_limits '{"max-queues":5,"max-connections":7}'""", "list_vhost_limits", "clear_vhost_limits"),
    pytest.param(
        """set_vhost_limits '{"max-queues":5,"max-connections":-1}'""",
        "list_vhost_limits",
        "clear_vhost_limits",
        marks=pytest.mark.xfail(reason="listed in docs/known-issues.md", strict=True),
    ),
    ("""set_vhost_limits '{"max-queues":0}'""", "list_parameters", "clear_parameter vhost-limits limits"),
    ("""set_user_limits ann '{"max-channels":3}'""", "list_user_limits --user ann", "clear_user_limits ann all"),
    ("""set_global_parameter g '{"a":[1,"b",1.5]}'""", "list_global_parameters", "clear_global_parameter g"),
    ("""set_global_parameter g '"text"'""", "list_global_parameters", "clear_global_parameter g"),
    ("set_cluster_name shop", "list_global_parameters", "clear_global_parameter cluster_name"),
    ("set_user_tags ann monitoring custom management", "list_users", "set_user_tags ann"),
    ("set_permissions ann '^a' '' '.*'", "list_user_permissions ann", "clear_permissions ann"),
    ("set_topic_permissions ann amq.topic '^a' ''", "list_user_topic_permissions ann", "clear_topic_permissions ann"),
    (
        "add_vhost v --description 'a text' --tags b,a --default-queue-type quorum",
        "list_vhosts name description tags default_queue_type",
        "delete_vhost v",
    ),
    ("trace_on", "list_vhosts name tracing", "trace_off"),
]

# Frameworks that read their settings from files send numbers and flags as strings.
NUMBERS = "expires message-ttl max-length max-length-bytes max-priority delivery-limit quorum-initial-group-size".split()
NUMBERS += "initial-cluster-size stream-max-segment-size-bytes queue-version consumer-timeout".split()
NUMBERS += ["max-in-memory-length", "max-in-memory-bytes", "quorum-target-group-size"]
QUEUE_ARGUMENTS = [{f"x-{name}": "2"} for name in NUMBERS] + [{"x-single-active-consumer": "true"}]
QUEUE_ARGUMENTS += [{"x-ha-policy": "all"}, {"x-message-deduplication": "false"}]
# Streams do not support deduplication.
DEDUPLICATING = {"x-message-deduplication": "true", "x-cache-ttl": "5000", "x-cache-size": "100"}
QUEUE_ARGUMENTS += [DEDUPLICATING]
CONSUMER_ARGUMENTS = [{"x-priority": "2"}, {"x-cancel-on-ha-failover": "true"}, {"x-stream-offset": "2"}]
CONSUMER_ARGUMENTS += [{"x-stream-match-unfiltered": "true"}, {"x-consumer-timeout": "60000"}]


class WithMetrics(Reference):
    plugins = (*Reference.plugins, "rabbitmq_prometheus")


@pytest.fixture(scope="module", name="brokers")
def running_brokers(request):
    with running_cluster(request) as cluster:
        port = free_port()
        rabbitmq = WithMetrics(cluster, "rabbitmq", f"prometheus.tcp.port = {port}\ncollect_statistics_interval = 500\n")
        rabbitmq.metrics_port = port
        (warren,) = operated(cluster, ("rabbit",), host="localhost")
        rabbitmq.await_serving()
        for node in (rabbitmq, warren):
            assert rabbitmqctl(node, ["add_user", "ann", "secret"]).returncode == 0
        yield rabbitmq, warren


def on_both(brokers, observe):
    """Returns what RabbitMQ and Warren do."""
    with concurrent.futures.ThreadPoolExecutor() as pool:
        return list(pool.map(observe, brokers))


def connect(node):
    return pika.BlockingConnection(pika.ConnectionParameters("127.0.0.1", node.port))


@pytest.mark.parametrize("line", ON_GONE_OBJECTS)
def test_command_on_an_object_that_has_gone(brokers, line):
    """The exit codes of failures are not compared, because they differ between the versions of RabbitMQ too."""

    def succeeds(node):
        pid = ""
        if "PID" in line:
            with connect(node):
                pid = wait_for(lambda: rabbitmqctl(node, ["-s", "list_connections", "pid"]).stdout.strip(), 60)
        return rabbitmqctl(node, line.replace("PID", pid).split()).returncode == 0

    expected, got = on_both(brokers, succeeds)
    assert got == expected


def comparable(cell):
    """The keys of a JSON object have no order."""
    try:
        return json.dumps(json.loads(cell), sort_keys=True)
    except ValueError:
        return cell


@pytest.mark.parametrize(("setter", "lister", "clearer"), SETTERS)
def test_setting_reads_back_and_can_be_cleared(brokers, setter, lister, clearer):
    def rows(node):
        lines = rabbitmqctl(node, ["-s", *shlex.split(lister)]).stdout.splitlines()
        return {tuple(map(comparable, line.split("\t"))) for line in lines}

    def observe(node):
        before = rows(node)
        set_code = rabbitmqctl(node, shlex.split(setter)).returncode
        added = rows(node) - before
        clear_code = rabbitmqctl(node, shlex.split(clearer)).returncode
        return set_code, added, clear_code, added & rows(node)

    expected, got = on_both(brokers, observe)
    assert got == expected


@pytest.mark.parametrize("kind", ["classic", "quorum", "stream"])
def test_strings_are_accepted_where_rabbitmq_accepts_them(brokers, kind):
    def accepted(node):
        found = []
        for number, arguments in enumerate(QUEUE_ARGUMENTS + CONSUMER_ARGUMENTS):
            if kind == "stream" and arguments == DEDUPLICATING:
                continue
            queue, of_queue = f"{kind}{number}", arguments if arguments in QUEUE_ARGUMENTS else {}
            try:
                with connect(node) as connection:
                    channel = connection.channel()
                    channel.queue_declare(queue, durable=True, arguments={"x-queue-type": kind} | of_queue)
                    channel.basic_qos(prefetch_count=1)
                    channel.basic_consume(queue, print, arguments={} if of_queue else arguments)
                    found.append(arguments)
            except pika.exceptions.AMQPError:
                pass
        return found

    expected, got = on_both(brokers, accepted)
    refused = [arguments for arguments in expected if arguments not in got]
    assert not refused, f"Warren refuses {refused}"


def test_every_metric_of_rabbitmq_is_present_or_documented_as_absent(brokers):
    def names(node):
        with connect(node) as connection:
            channel = connection.channel()
            channel.confirm_delivery()
            for kind in ("classic", "quorum"):
                channel.queue_declare(kind, durable=True, arguments={"x-queue-type": kind})
                for _ in range(3):
                    channel.basic_publish("", kind, b"x", pika.BasicProperties(delivery_mode=2, timestamp=1))
                channel.basic_get(kind)

            def declared():
                pages = [f"http://127.0.0.1:{node.metrics_port}/metrics{path}" for path in ("", "/per-object")]
                text = "".join(urllib.request.urlopen(page).read().decode() for page in pages)
                return "queue_head_message_timestamp{" in text and set(re.findall(r"^# TYPE (\w+)", text, re.MULTILINE))

            return wait_for(declared, 30)

    expected, got = on_both(brokers, names)
    section = (ROOT / "docs/reference/metrics.md").read_text().split("## Differences from RabbitMQ")[1].split("\n## ")[0]
    absent = re.findall(r"`([a-z_*]+)`", section)
    missing = sorted(name.removeprefix("rabbitmq_") for name in expected - got)
    undocumented = [name for name in missing if not any(fnmatch.fnmatch(name, pattern) for pattern in absent)]
    assert not undocumented, " ".join(undocumented)
