"""What Helm makes of the chart."""

import pytest
import yaml

from tests.scenarios.helm.chart import CHART, guide_values, helm, render
from tests.support.containers import check_image


def pod_of(objects, release="warren"):
    return objects["StatefulSet", release]["spec"]["template"]


@pytest.mark.parametrize("values", [{}, guide_values()], ids=["defaults", "guide"])
def test_chart_passes_the_linter(values):
    done = helm("lint", "--strict", values=values)
    assert done.returncode == 0, done.stdout + done.stderr


def test_chart_has_the_version_of_the_sources():
    check_image(pod_of(render())["spec"]["containers"][0]["image"])
    check_image("warren:" + yaml.safe_load((CHART / "Chart.yaml").read_text())["version"])


@pytest.mark.parametrize(
    ("values", "error"),
    [
        ({"replica": 5}, "'replica' not allowed"),
        ({"replicas": 0}, "/replicas"),
        ({"storage": {"size": "10GB"}}, "/storage/size"),
        ({"tls": {"client": True}}, "'client' not allowed"),
        ({"tls": {"http": True}}, "tls.secretName must name a Secret"),
        ({"tls": {"secretName": "certificate"}}, "tls.secretName has no effect"),
        ({"monitoring": {"alerts": True}}, "monitoring.alerts requires monitoring.podMonitor"),
        ({"restore": {"from": "latest"}}, "restore.from requires backups.enabled"),
        ({"backups": {"existingClaim": "shared"}}, "backups.existingClaim has no effect"),
        ({"networkPolicy": {"enabled": False, "clientsFrom": [{"podSelector": {}}]}}, "have no effect"),
    ],
)
def test_wrong_value_is_named(values, error):
    done = helm("template", values=values)
    assert done.returncode != 0 and error in done.stderr


def test_selectors_and_ports_match_the_pods_of_their_own_release():
    objects = render("mq", **guide_values())
    pod, other = pod_of(objects, "mq"), pod_of(render())
    ports = {port["name"]: port["containerPort"] for port in pod["spec"]["containers"][0]["ports"]}
    services = [objects["Service", name]["spec"] for name in ("mq", "mq-nodes")]
    selectors = [service["selector"] for service in services]
    for kind in ("StatefulSet", "PodDisruptionBudget", "PodMonitor"):
        selectors.append(objects[kind, "mq"]["spec"]["selector"]["matchLabels"])
    selectors += [spread["labelSelector"]["matchLabels"] for spread in pod["spec"]["topologySpreadConstraints"]]
    for selector in selectors:
        assert selector.items() <= pod["metadata"]["labels"].items()
        assert not selector.items() <= other["metadata"]["labels"].items()
    assert [port["port"] for service in services for port in service["ports"]] == [5671, 15671, 25672]
    assert ports == {"amqp": 5671, "http": 15671, "metrics": 15692, "cluster": 25672}
    assert objects["PodMonitor", "mq"]["spec"]["podMetricsEndpoints"][0]["port"] == "metrics"


def test_network_policy_opens_the_cluster_port_only_to_the_own_pods():
    clients = [{"namespaceSelector": {"matchLabels": {"team": "shop"}}}]
    objects = render(networkPolicy={"clientsFrom": clients, "extraPorts": [8848]})
    policy, selector = objects["NetworkPolicy", "warren"]["spec"], objects["StatefulSet", "warren"]["spec"]["selector"]
    assert policy["podSelector"] == selector
    assert policy["ingress"] == [
        {"from": [{"podSelector": selector}]},
        {"from": clients, "ports": [{"port": 5672}, {"port": 15672}, {"port": 8848}]},
        {"ports": [{"port": 15692}]},
    ]
    check = objects["Job", "warren-check"]["spec"]["template"]["metadata"]["labels"]
    assert not selector["matchLabels"].items() <= check.items()


def test_shared_claim_replaces_the_backup_volumes_of_the_pods():
    objects = render(backups={"enabled": True, "existingClaim": "shared"})
    assert {"name": "backups", "persistentVolumeClaim": {"claimName": "shared"}} in pod_of(objects)["spec"]["volumes"]
    assert len(objects["StatefulSet", "warren"]["spec"]["volumeClaimTemplates"]) == 1


def test_alerts_are_those_of_the_file_for_the_job_of_the_release():
    objects = render(monitoring={"podMonitor": True, "alerts": True, "labels": {"release": "prometheus"}})
    monitor, rule = objects["PodMonitor", "warren"], objects["PrometheusRule", "warren"]
    job = monitor["spec"]["podMetricsEndpoints"][0]["relabelings"][0]
    assert (job["targetLabel"], job["replacement"]) == ("job", "shop/warren")
    text = (CHART / "alerts.yaml").read_text()
    assert rule["spec"] == yaml.safe_load(text.replace('job="warren"', 'job="shop/warren"'))
    assert monitor["metadata"]["labels"]["release"] == rule["metadata"]["labels"]["release"] == "prometheus"


def test_pods_restart_for_new_settings_but_not_for_more_replicas():
    assert pod_of(render(replicas=5)) == pod_of(render())
    assert pod_of(render(extraSettings="heartbeat = 30")) != pod_of(render())
    assert pod_of(render(defaultQueueType="classic")) != pod_of(render())
    assert pod_of(render(advancedConfig="[{rabbit, []}].")) != pod_of(render(advancedConfig="[]."))


def test_extra_entries_reach_the_pod():
    variable, mount = {"name": "TZ", "value": "UTC"}, {"name": "extra", "mountPath": "/extra"}
    volume = {"name": "extra", "emptyDir": {}}
    spec = pod_of(render(extraEnv=[variable], extraVolumes=[volume], extraVolumeMounts=[mount]))["spec"]
    assert variable in spec["containers"][0]["env"]
    assert mount in spec["containers"][0]["volumeMounts"]
    assert volume in spec["volumes"]


def test_values_for_storage_and_scheduling_reach_the_pod():
    given = {
        "nodeSelector": {"disk": "ssd"},
        "tolerations": [{"key": "broker", "operator": "Exists"}],
        "affinity": {"nodeAffinity": {}},
        "priorityClassName": "high",
    }
    objects = render(storage={"size": "1Ti", "className": "fast"}, image={"pullSecrets": ["login"]}, **given)
    spec = pod_of(objects)["spec"]
    assert {name: spec[name] for name in given} == given
    assert spec["imagePullSecrets"] == [{"name": "login"}]
    claim = objects["StatefulSet", "warren"]["spec"]["volumeClaimTemplates"][0]["spec"]
    assert (claim["storageClassName"], claim["resources"]["requests"]["storage"]) == ("fast", "1Ti")


def test_secrets_and_terms_for_authentication_reach_the_nodes_and_the_check():
    objects = render(logins={"secretName": "company"}, advancedConfig="[].")
    files = objects["ConfigMap", "warren"]["data"]
    assert "include /etc/rabbitmq-logins/*.conf" in files["rabbitmq.conf"]
    assert files["advanced.config"] == "[]."
    for pod in (pod_of(objects), objects["Job", "warren-check"]["spec"]["template"]):
        volumes = {volume["name"]: volume for volume in pod["spec"]["volumes"]}
        assert volumes["logins"]["secret"]["secretName"] == "company"
        assert {"key": "advanced.config", "path": "advanced.config"} in volumes["settings"]["configMap"]["items"]
        mounts = pod["spec"]["containers"][0]["volumeMounts"]
        assert {"name": "logins", "mountPath": "/etc/rabbitmq-logins", "readOnly": True} in mounts
