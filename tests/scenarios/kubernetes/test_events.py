"""The everyday events of a release, under a publisher with confirms. The commands come from the guides."""

import json
import ssl
import urllib.request

import pika

from tests.scenarios.kubernetes.release import GUIDE, Publisher
from tests.support.waiting import wait_for

RECOVERY = "docs/guides/kubernetes-recovery.md"
ALL_PODS = ["warren-0", "warren-1", "warren-2"]


def members_in_sync(release, pod=0):
    return sum(row["state"] == "in sync" for row in release.answer("list_members orders", pod))


def fill(release, queue, mebibytes):
    with pika.BlockingConnection(release.client_settings()) as connection:
        channel = connection.channel()
        channel.queue_declare(queue, durable=True)
        channel.confirm_delivery()
        for _ in range(16 * mebibytes):
            channel.basic_publish("", queue, bytes(65536), pika.BasicProperties(delivery_mode=2))


def test_upgrade_replaces_each_pod_and_a_wrong_setting_none(release):
    release.upgrade()
    with Publisher(release) as publisher:
        assert members_in_sync(release) == 3
        first = release.uids()
        release.set_values(extraSettings="heartbeat = often")
        refused = release.attempt("helm upgrade warren etc/helm/warren -f my-values.yaml")
        assert refused.returncode != 0 and "heartbeat" in refused.stdout + refused.stderr
        assert "often" not in release.run("kubectl get configmap warren --output yaml")
        assert release.uids() == first

        release.upgrade(extraSettings="heartbeat = 30")
        assert release.ready() == ALL_PODS and not release.uids() & first
        publisher.await_progress()
    release.await_health()
    assert "Read-only" in release.ctl("backup /var/backups/warren/vanishing").stderr


def test_no_pod_leaves_while_the_first_one_replaces_its_lost_volume(release):
    release.upgrade(stopWaitSeconds=2, extraSettings="mirroring_sync_max_throughput = 1MiB")
    fill(release, "backlog", 50)
    with Publisher(release) as publisher:
        release.follow(RECOVERY, "A pod has lost its volume", only="kubectl delete")
        wait_for(lambda: release.ctl("check_caught_up").returncode == 75, within=120, what="the pod catches up")
        assert release.ready() == ["warren-1", "warren-2"]
        assert "disruption budget" in release.evict("warren-1").stderr

        # A rollout, or an operator, asks no budget.
        leaving = release.pods()["warren-2"]["metadata"]["uid"]
        release.run("kubectl delete pod warren-2 --wait=false")

        def has_caught_up():
            is_there = leaving in release.uids()
            code = release.ctl("check_caught_up").returncode
            assert is_there or code == 0, "a pod has stopped during the catch-up of another one"
            return code == 0

        wait_for(has_caught_up, within=300, what="the first pod has caught up")
        publisher.await_progress()
        release.await_ready(3)
        wait_for(lambda: release.evict("warren-1").returncode == 0, within=60, what="an eviction is allowed again")
        release.await_ready(3)
    release.await_health()
    assert {"name": "backlog", "messages": 800} in release.answer("list_queues name messages")


def test_cluster_scales_to_zero_and_to_five_and_back(release):
    release.upgrade(stopWaitSeconds=5)
    with Publisher(release) as publisher:
        release.follow(RECOVERY, "Stop and start all pods")
        release.await_ready(3)
        publisher.await_progress()

        kept = release.uids()
        release.upgrade(replicas=5)
        for number in range(5):
            fill(release, f"queue-{number}", 1)
        assert release.ctl("rebalance all").returncode == 0
        assert all(share["copies"] != 0 for share in release.answer("placement_status")["shares"])
        release.set_values(replicas=3)
        release.follow(GUIDE, "Scale down", only="decommission|helm|pvc")
        release.await_health()
        assert release.uids() == kept
    assert [row["messages"] for row in release.answer("list_queues name messages") if row["name"] != "orders"] == [16] * 5


def test_guide_restores_the_last_scheduled_backup_once(release):
    release.upgrade(stopWaitSeconds=2, backups={"enabled": True, "intervalSeconds": 5, "keep": 2})
    with Publisher(release) as publisher:
        pass

    def backups():
        return release.run("kubectl exec warren-0 -- sh -c 'ls /var/backups/warren/*/manifest || true'").split()

    # The next backup may have begun before the last message.
    for _ in range(2):
        newest = max(backups(), default="")
        wait_for(lambda newest=newest: max(backups(), default="") > newest, within=60, what="there is a newer backup")
    wait_for(lambda: len(backups()) == 2, what="older backups are deleted")

    assert "only in a new installation" in release.attempt(
        "helm upgrade warren etc/helm/warren -f my-values.yaml --set restore.from=latest"
    ).stderr
    release.follow(RECOVERY, "Restore a backup")
    assert release.messages("orders") >= publisher.confirmed
    release.await_health()
    assert members_in_sync(release) == 3

    with Publisher(release, publisher.sent):
        release.follow(RECOVERY, "A pod has lost its volume", only="kubectl delete")
        release.await_ready(3)
    assert len(release.answer("cluster_status")["running_nodes"]) == 3


def test_pods_use_tls_and_definitions_and_get_remedies_for_kubectl(release):
    definitions = {
        "vhosts": [{"name": "/"}],
        "users": [{"name": "shop", "password": "of-the-shop", "tags": ["administrator"]}],
        "permissions": [{"user": "shop", "vhost": "/", "configure": ".*", "write": ".*", "read": ".*"}],
        "queues": [{"name": "orders", "vhost": "/", "durable": True, "arguments": {"x-queue-type": "quorum"}}],
    }
    (release.directory / "definitions.json").write_text(json.dumps(definitions))
    release.run("openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=warren -keyout tls.key -out tls.crt; cp tls.crt ca.crt")
    release.follow(GUIDE, "Turn on TLS")
    release.follow(GUIDE, "Load users and queues from a file")
    tls = {"secretName": "warren-tls", "clients": True, "http": True, "betweenNodes": True}
    release.upgrade(tls=tls, definitions={"secretName": "warren-definitions"})
    assert members_in_sync(release) == 3

    context = ssl.create_default_context(cafile=release.directory / "ca.crt")
    context.check_hostname = False
    login = pika.PlainCredentials("shop", "of-the-shop")
    amqps = pika.ConnectionParameters(release.address(), 5671, "/", login, ssl_options=pika.SSLOptions(context))
    with pika.BlockingConnection(amqps) as connection:
        connection.channel().queue_declare("orders", durable=True)
    with urllib.request.urlopen(f"https://{release.address()}:15671/", context=context) as response:
        assert response.status == 200

    assert release.ctl("drain", pod=1).returncode == 0
    release.await_ready(2)
    (problem,) = (one for one in release.answer("doctor")["problems"] if one["rule"] == "node_draining")
    release.run("\n".join(problem["remedies"][0]["commands"]))
    release.await_ready(3)
    release.await_health()
