"""Nodes that find their seed nodes by DNS, or by the names of the pods of a StatefulSet."""

from tests.support.ports import free_port
from tests.support.requirements import require_permission
from tests.support.waiting import wait_for

WITH_HOSTS = ("unshare", "--mount", "sh", "-c", 'mount --bind "$0" /etc/hosts && exec "$@"')


def pods(cluster, settings):
    """Returns the nodes a, b and c of the hosts mq-0 to mq-2. They have addresses of their own, and one cluster
    port."""
    hosts = cluster.directory / "hosts"
    hosts.write_text(
        "127.0.0.1 localhost\n" + "".join(f"127.0.1.{9 + i} mq-{i}.nodes\n127.0.1.{9 + i} nodes\n" for i in range(3))
    )
    require_permission("create mount namespaces", *WITH_HOSTS, hosts, "true")
    port, members = free_port(), []
    for ordinal, short in enumerate("abc"):
        config = cluster.directory / f"{short}.conf"
        config.write_text("\n".join([*settings, f"distribution.listener.interface = 127.0.1.{9 + ordinal}\n"]))
        node = cluster.node(short, "--config", str(config))
        node.name, node.prefix = f"rabbit@mq-{ordinal}.nodes", (*WITH_HOSTS, str(hosts))
        node.ports = ["--amqp-port", str(node.port), "--cluster-port", str(port)]
        members.append(node)
    return members


def await_one_cluster(members):
    names = [node.name for node in members]
    for node in members:
        node.await_serving()
        wait_for(lambda node=node: sorted(node.status()["running_nodes"]) == names, what=f"{node.name} lists all nodes")


def test_pods_form_one_cluster(cluster):
    """Pods wait for the pod with ordinal 0, which forms the cluster; a name without an ordinal is an error."""
    backend = "cluster_formation.peer_discovery_backend = rabbit_peer_discovery_k8s"
    a, b, c = members = pods(cluster, [backend, "cluster_formation.k8s.host = kubernetes.default"])
    c.launch().await_operators()
    wait_for(
        lambda: f"{a.name}, which bootstraps" in c.rows("status")["waits_for"], what="the last pod names the first"
    )
    a.start()
    b.start()
    await_one_cluster(members)
    other = cluster.node("z", *a.options).launch()
    assert other.process.wait(20) == 69, "the exit code of a node without an ordinal"
    assert "the hostname of a StatefulSet pod" in other.log(), other.log()


def test_addresses_of_a_host_name_form_one_cluster(cluster):
    """The nodes at the addresses of a host name form one cluster, whose founder has the lowest address."""
    a, b, c = members = pods(
        cluster, ["cluster_formation.peer_discovery_backend = dns", "cluster_formation.dns.hostname = nodes"]
    )
    b.launch()
    a.start()
    c.start()
    await_one_cluster(members)
    assert ["bootstrapping" in node.log() for node in members] == [True, False, False], "which nodes bootstrapped"
