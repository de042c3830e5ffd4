"""Real nodes with the command, variables, files and probes that the chart gives to its pods."""

import json
import re
import shlex
import shutil
import socket
import ssl
import urllib.request

import pika

from tests.scenarios.helm.chart import GUIDE, Pod, guide_values, host_names, render
from tests.support.certificates import Authority
from tests.support.containers import SECRET, check_copies
from tests.support.hosts import Hosts
from tests.support.operated import request
from tests.support.waiting import wait_for

DEFINITIONS = {
    "vhosts": [{"name": "/"}],
    "users": [{"name": "shop", "password": SECRET, "tags": ["administrator"]}],
    "permissions": [{"user": "shop", "vhost": "/", "configure": ".*", "write": ".*", "read": ".*"}],
    "queues": [{"name": "orders", "vhost": "/", "durable": True, "arguments": {"x-queue-type": "quorum"}}],
}


def pods_of(cluster, objects):
    hosts = Hosts(cluster, host_names(objects))
    return [Pod(cluster, hosts, host, objects) for host in hosts.numbers]


def start(*pods):
    for pod in pods:
        pod.launch()
    wait_for(lambda: all(pod.is_ready() for pod in pods), within=60, what="all pods are ready")


def members(pod, queue):
    return sorted(row["node"] for row in pod.rows("list_members", queue))


def listens(pod, port):
    with socket.socket() as probe:
        return probe.connect_ex((pod.address, port)) == 0


def test_default_pods_keep_three_copies(cluster):
    """The pods are ready when all have joined, and a queue without a type survives the loss of its owner."""
    check_copies(*pods_of(cluster, render()))


def test_pod_that_waits_for_its_peers_is_alive_but_not_ready(cluster):
    """Kubernetes would restart it for ever if the probes for start and liveness failed."""
    first, second, third = pods_of(cluster, render())
    second.launch()
    wait_for(lambda: second.passes("startupProbe"), what="a new pod has started")
    assert second.passes("livenessProbe") and not second.is_ready()
    start(first, third)
    wait_for(second.is_ready, within=60, what="the pod is ready with its peers")
    first.kill(), third.kill()
    wait_for(lambda: not second.is_ready(), what="a pod without a majority is not ready")
    assert second.passes("livenessProbe") and not first.passes("livenessProbe")


def test_single_pod_is_ready_and_stops_without_waiting(cluster):
    """A cluster may have one node. A drained pod gets no clients."""
    (pod,) = pods_of(cluster, render(replicas=1))
    start(pod)
    pod.channel().queue(queue="orders", durable=True)
    pod.ctl("drain")
    assert not pod.is_ready()
    assert pod.delete().stderr == ""


def test_pods_use_tls_definitions_and_zones(cluster):
    """All values of the guide work together, and the cluster serves through a rolling restart."""
    values = guide_values() | {"replicas": 3}
    values["extraSettings"] += "\nquorum_queue.continuous_membership_reconciliation.trigger_interval = 200"
    objects, authority = render(**values), Authority(cluster)
    files = dict(zip(("tls.crt", "tls.key", "ca.crt"), (*authority.certify("warren"), authority.certificate)))
    secrets = {
        "warren-tls": {key: path.read_text() for key, path in files.items()},
        "warren-definitions": {"definitions.json": json.dumps(DEFINITIONS)},
    }
    hosts = Hosts(cluster, host_names(objects))
    pods = [Pod(cluster, hosts, host, objects, secrets, f"zone-{number}") for host, number in hosts.numbers.items()]
    start(*pods)
    first = pods[0]
    wait_for(lambda: len(members(first, "orders")) == 3, what="the queue of the definitions has three members")
    assert sorted(re.findall(r"zone-\d", first.ctl("placement_status"))) == ["zone-1", "zone-2", "zone-3"]
    assert "setting_without_effect" not in first.execute("warrenctl", "doctor", "--formatter", "json").stdout
    assert not listens(first, 5672) and not listens(first, 15672)

    context = ssl.create_default_context(cafile=authority.certificate)
    context.check_hostname = False
    login = pika.PlainCredentials("shop", SECRET)
    amqps = pika.ConnectionParameters(first.address, first.port, "/", login, ssl_options=pika.SSLOptions(context))
    with pika.BlockingConnection(amqps) as connection:
        channel = connection.channel()
        channel.confirm_delivery()
        channel.basic_publish("", "orders", b"kept", pika.BasicProperties(delivery_mode=2))
    status, users = request(first.ports_by_name["http"], "users", f"shop:{SECRET}", host=first.address, context=context)
    assert (status, [user["name"] for user in users]) == (200, ["shop"])
    with urllib.request.urlopen(f"http://{first.address}:{first.ports_by_name['metrics']}/metrics") as response:
        assert 'certificate_expiry_timestamp_seconds{protocol="clustering"' in response.read().decode()

    for pod in reversed(pods):
        assert pod.delete().stderr == "", "preStop"
        start(pod)
    wait_for(lambda: first.queues(columns=("name", "messages")) == [("orders", 1)], what="the message is there")


def test_steps_of_the_guide_scale_down_without_loss(cluster):
    """Five pods become three. A pod that returns with a new volume joins again."""
    pods = pods_of(cluster, render(replicas=5))
    kept, removed = pods[:3], pods[3:]
    start(*pods)
    for pod in removed:
        channel = pod.channel()
        channel.call("confirm.select")
        for kind in ("classic", "quorum"):
            channel.queue(queue=f"{kind} of {pod.short}", durable=True, arguments={"x-queue-type": kind})
            channel.publish_confirmed(f"{kind} of {pod.short}", b"kept")
    before = kept[0].queues(columns=("name", "messages"))

    steps = GUIDE.partition("## Scale down")[2].partition("\n## ")[0]
    commands = re.findall(r"kubectl exec warren-0 -- (warrenctl decommission .*)", steps)
    assert len(commands) == len(removed)
    for command in commands:
        done = kept[0].execute(*shlex.split(command))
        assert done.returncode == 0, done.stderr
    for pod in removed:
        wait_for(lambda pod=pod: not pod.is_ready(), what="a decommissioned pod gets no clients")
        assert pod.passes("livenessProbe")
    removed[0].kill()
    removed[0].launch()
    wait_for(lambda: removed[0].passes("startupProbe"), what="a decommissioned pod that is restarted responds")
    assert not removed[0].is_ready()
    for pod in removed:
        pod.delete()

    assert kept[0].queues(columns=("name", "messages")) == before == [(name, 1) for name, _ in before]
    assert members(kept[0], f"quorum of {removed[0].short}") == [pod.name for pod in kept]
    assert sorted(kept[0].status()["disk_nodes"]) == [pod.name for pod in kept]
    wait_for(lambda: kept[0].execute("warrenctl", "doctor").returncode == 0, what="doctor finds no problem")

    shutil.rmtree(removed[0].data)
    removed[0].data.mkdir()
    start(removed[0])
    assert removed[0].name in kept[0].status()["running_nodes"]
