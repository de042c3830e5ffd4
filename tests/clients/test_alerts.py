"""The alert rules for Prometheus: with invented series, and with the metrics of real nodes."""

import collections
import json
import re
import subprocess
import urllib.request

import yaml
from prometheus_client.parser import text_string_to_metric_families

from tests.support.certificates import Authority
from tests.support.operated import operated
from tests.support.paths import CACHE, ROOT
from tests.support.requirements import require_file
from tests.support.waiting import wait_for

RULES_FILE = ROOT / "etc/helm/warren/alerts.yaml"
CASES_FILE = ROOT / "tests/clients/alert_cases.yaml"
RULES = [rule for group in yaml.safe_load(RULES_FILE.read_text())["groups"] for rule in group["rules"]]
GUIDE = (ROOT / "docs/guides/monitoring.md").read_text()
QUORUM = {"x-queue-type": "quorum"}
LATER_THAN_ALL_RULES = 61  # minutes


def promtool(*words):
    command = [require_file(CACHE / "promtool", "tests/clients/install.sh"), *words]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr


def scrape(node):
    """Returns name, labels and value of each series that Prometheus would store."""
    target = {"job": "warren", "instance": node.short}
    if not node.alive():
        return [("up", target, 0)]
    with urllib.request.urlopen(f"http://127.0.0.1:{node.metrics_port}/metrics", timeout=30) as response:
        families = text_string_to_metric_families(response.read().decode())
    samples = [(one.name, one.labels | target, one.value) for family in families for one in family.samples]
    return [("up", target, 1), *samples]


def await_metric(node, name, value):
    wait_for(lambda: (name, value) in [(one[0], one[2]) for one in scrape(node)], what=f"{name} is {value}")


def check_alerts(cluster, *expected):
    """Checks which alerts fire, with their node if they name one, if the present state of the nodes lasts."""
    series = []
    for name, labels, value in (sample for node in cluster.nodes for sample in scrape(node)):
        selector = ",".join(f"{label}={json.dumps(text)}" for label, text in labels.items())
        series.append({"series": f"{name}{{{selector}}}", "values": f"{value:f}x{LATER_THAN_ALL_RULES}"})
    samples = [{"labels": f'{{alert="{alert}:{node}"}}', "value": 1} for alert, node in expected]
    with_node = 'label_join(ALERTS{alertstate="firing"}, "node", "", "instance", "peer")'
    firing = f'label_join({with_node}, "alert", ":", "alertname", "node")'
    check = {"expr": f"count by (alert) ({firing})", "eval_time": f"{LATER_THAN_ALL_RULES}m"}
    case = {"interval": "1m", "input_series": series, "promql_expr_test": [check | {"exp_samples": samples}]}
    file = cluster.directory / "scrapes.json"
    file.write_text(json.dumps({"rule_files": [str(RULES_FILE)], "tests": [case]}))
    promtool("test", "rules", file)


def test_rules_pass_their_unit_tests():
    promtool("check", "rules", "--lint-fatal", RULES_FILE)
    promtool("test", "rules", CASES_FILE)
    assert set(re.findall(r'alertname="(\w+)"', CASES_FILE.read_text())) == {rule["alert"] for rule in RULES}


def test_guide_has_each_rule_with_its_severity_and_its_time():
    documented = {}
    for severity, heading in {"critical": "Critical alerts", "warning": "Warnings"}.items():
        section = GUIDE.partition(f"## {heading}\n")[2].partition("\n## ")[0]
        for alert, after in re.findall(r"^\| `(\w+)` \| .*? \| (.*?) \|", section, re.MULTILINE):
            documented[alert] = (severity, after.replace(" min", "m").replace(" h", "h"))
    assert documented == {rule["alert"]: (rule["labels"]["severity"], rule.get("for", "at once")) for rule in RULES}
    assert all(rule["annotations"].keys() == {"summary", "description"} for rule in RULES)


def test_guide_names_every_critical_finding_of_doctor():
    sources = "".join(path.read_text() for path in ROOT.glob("manage/*/*_rules.cpp"))
    critical = set(re.findall(r'"(\w+)",\s+Severity::critical', sources))
    assert "node_down" in critical
    section = GUIDE.partition("## Critical alerts")[2].partition("## Queue backlogs")[0]
    assert critical - set(re.findall(r"`(\w+)`", section)) == set()


def test_real_node_exports_every_metric_and_label_of_the_rules(cluster):
    settings = f"backup.directory = {cluster.directory}/backups\n" + Authority(cluster).settings("node").read_text()
    settings += "\nauth_backends.1 = internal\nauth_backends.2 = http\n"
    node, _ = operated(cluster, ("a", "b"), settings)
    node.declare(queue="full", durable=True, arguments={"x-max-length": 1, "x-overflow": "reject-publish"})
    node.ctl("publish_message", "amq.default", "{}", "full", "only", "string")
    node.declare(queue="orders", durable=True, arguments=QUORUM)
    node.channel().call(
        "exchange.declare", exchange="later", type="x-delayed-message", arguments={"x-delayed-type": "direct"}
    )
    shovel = {"src-uri": "amqp://", "src-queue": "orders", "dest-uri": "amqp://", "dest-queue": "copies"}
    node.ctl("set_parameter", "shovel", "copy", json.dumps(shovel))

    def labels_by_metric():
        found = collections.defaultdict(lambda: collections.defaultdict(set))
        for name, labels, _ in (sample for member in cluster.nodes for sample in scrape(member)):
            for label, value in labels.items():
                found[name][label].add(value)
        return found

    wait_for(lambda: "rabbitmq_link_up" in labels_by_metric(), what="the shovel runs")
    exported = labels_by_metric()
    for rule in RULES:
        selectors = re.findall(r"(\w+)\{(.*?)\}", rule["expr"])
        assert len(selectors) == len(re.findall(r"\b(?:up|rabbitmq_\w+|erlang_\w+)\b", rule["expr"])), rule["alert"]
        groups = [set(group.split(", ")) for group in re.findall(r"by \((.*?)\)", rule["expr"])]
        shown = set(re.findall(r"\$labels\.(\w+)", str(rule["annotations"])))
        assert all(shown <= group for group in groups), f"{rule['alert']} drops a label that its text shows"
        for name, matchers in selectors:
            assert shown.union(*groups, ["job"]) <= exported[name].keys(), f"{rule['alert']}: the labels of {name}"
            assert 'job="warren"' in matchers, "the chart replaces this text"
            for label, values in re.findall(r'(\w+)=~?"(.*?)"', matchers):
                assert set(values.split("|")) <= exported[name][label], f"{rule['alert']}: {label} of {name}"


def test_rules_fire_when_real_nodes_die(cluster):
    a, b, c = operated(cluster, ("a", "b", "c"))
    a.declare(queue="orders", durable=True, arguments=QUORUM)
    for node in (a, b, c):
        await_metric(node, "rabbitmq_queue_members_in_sync", 3)
    check_alerts(cluster)

    c.kill()
    for node in (a, b):
        await_metric(node, "rabbitmq_unreachable_cluster_peers_count", 1)
    await_metric(a, "rabbitmq_queue_members_in_sync", 2)
    one_dead = [("WarrenNodeUnreachable", c.name), ("WarrenScrapeFailed", "c"), ("WarrenMemberNotInSync", "")]
    check_alerts(cluster, *one_dead)

    b.kill()
    await_metric(a, "rabbitmq_unreachable_cluster_peers_count", 2)
    check_alerts(
        cluster, *one_dead, ("WarrenNodeUnreachable", b.name), ("WarrenScrapeFailed", "b"), ("WarrenNoMajority", "a")
    )


def test_rules_fire_for_real_alarms_and_a_stopped_broker(cluster):
    (node,) = operated(cluster, ("a",))
    node.ctl("set_vm_memory_high_watermark", "absolute", "1MB")
    node.ctl("set_disk_free_limit", "1000000GB")
    node.ctl("drain")
    await_metric(node, "rabbitmq_alarms_memory_used_watermark", 1)
    await_metric(node, "rabbitmq_alarms_free_disk_space_watermark", 1)
    check_alerts(cluster, ("WarrenMemoryAlarm", "a"), ("WarrenDiskAlarm", "a"), ("WarrenNodeDraining", "a"))

    node.ctl("revive")
    node.restart()
    node.ctl("stop_app")
    check_alerts(cluster, ("WarrenNodeNotRunning", "a"))
