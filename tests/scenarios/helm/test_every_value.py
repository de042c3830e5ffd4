"""Every value of the chart has an effect, and changes the pods if the nodes or containers must see it."""

import copy
import functools

import pytest
import yaml

from tests.scenarios.helm.chart import CHART, render

TLS = {"tls.secretName": "certificate", "tls.betweenNodes": True}
BACKUPS = {"backups.enabled": True}
MONITORED = {"monitoring.podMonitor": True}
PEERS = [{"podSelector": {"matchLabels": {"app": "shop"}}}]
PROBES = [
    f"probes.{probe}.{field}"
    for probe in ("startup", "liveness", "readiness")
    for field in ("periodSeconds", "timeoutSeconds", "failureThreshold")
]
# By path: another value than the default, and the values that it requires.
OF_PODS = {
    "image.repository": ("registry.example.org/warren", {}),
    "image.tag": ("other", {}),
    "image.pullPolicy": ("Always", {}),
    "image.pullSecrets": (["login"], {}),
    "auth.secretName": ("other", {}),
    "auth.user": ("other", {}),
    "shards": (2, {}),
    "resources.requests.cpu": ("2", {}),
    "resources.requests.memory": ("512Mi", {}),
    "resources.limits.memory": ("2Gi", {}),
    "backups.enabled": (True, {}),
    "backups.intervalSeconds": (3600, BACKUPS),
    "backups.keep": (3, BACKUPS),
    "backups.existingClaim": ("shared", BACKUPS),
    "restore.from": ("latest", BACKUPS),
    "defaultQueueType": ("classic", {}),
    "tls.secretName": ("other", TLS),
    "tls.clients": (True, TLS),
    "tls.http": (True, TLS),
    "tls.betweenNodes": (True, {"tls.secretName": "certificate", "tls.clients": True}),
    "definitions.secretName": ("definitions", {}),
    "logins.secretName": ("logins", {}),
    "zones.spread": (True, {}),
    "zones.fromPodLabel": (True, {}),
    **dict.fromkeys(PROBES, (17, {})),
    "stopWaitSeconds": (17, {}),
    "catchUpWaitSeconds": (17, {}),
    "advancedConfig": ("[].", {}),
    "extraSettings": ("heartbeat = 30", {}),
    "extraEnv": ([{"name": "TZ", "value": "UTC"}], {}),
    "extraVolumes": ([{"name": "extra", "emptyDir": {}}], {}),
    "extraVolumeMounts": ([{"name": "extra", "mountPath": "/extra"}], {}),
    "podAnnotations": ({"team": "shop"}, {}),
    "nodeSelector": ({"disk": "ssd"}, {}),
    "tolerations": ([{"key": "broker", "operator": "Exists"}], {}),
    "affinity": ({"nodeAffinity": {}}, {}),
    "priorityClassName": ("high", {}),
}
OF_OTHER_OBJECTS = {
    "replicas": (5, {}),
    "storage.size": ("1Ti", {}),
    "storage.className": ("fast", {}),
    "backups.size": ("1Ti", BACKUPS),
    "backups.className": ("slow", BACKUPS),
    "service.type": ("LoadBalancer", {}),
    "service.annotations": ({"team": "shop"}, {}),
    "checkBeforeUpgrade": (False, {}),
    "networkPolicy.enabled": (False, {}),
    "networkPolicy.clientsFrom": (PEERS, {}),
    "networkPolicy.metricsFrom": (PEERS, {}),
    "networkPolicy.extraPorts": ([8848], {}),
    "disruptionBudget.enabled": (False, {}),
    "disruptionBudget.maxUnavailable": (2, {}),
    "monitoring.podMonitor": (True, {}),
    "monitoring.alerts": (True, MONITORED),
    "monitoring.interval": ("1m", MONITORED),
    "monitoring.labels": ({"release": "prometheus"}, MONITORED),
}


def paths_in(values, prefix=""):
    for name, value in values.items():
        if isinstance(value, dict) and value:
            yield from paths_in(value, f"{prefix}{name}.")
        else:
            yield prefix + name


def render_paths(by_path):
    """Leaves out the Secrets, whose generated contents differ each time."""
    values = {}
    for path, value in by_path.items():
        *parents, name = path.split(".")
        functools.reduce(lambda table, key: table.setdefault(key, {}), parents, values)[name] = copy.deepcopy(value)
    return {key: one for key, one in render(**values).items() if one["kind"] != "Secret"}


def test_every_value_is_listed():
    defaults = yaml.safe_load((CHART / "values.yaml").read_text())
    assert sorted(paths_in(defaults)) == sorted([*OF_PODS, *OF_OTHER_OBJECTS])


@pytest.mark.parametrize("path", [*OF_PODS, *OF_OTHER_OBJECTS])
def test_value_takes_effect(path):
    value, required = (OF_PODS | OF_OTHER_OBJECTS)[path]
    before, after = render_paths(required), render_paths(required | {path: value})
    assert before != after
    pods = [objects["StatefulSet", "warren"]["spec"]["template"] for objects in (before, after)]
    assert (pods[0] != pods[1]) == (path in OF_PODS), "whether the pods restart"
