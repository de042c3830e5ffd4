"""TLS between nodes, with certificates that openssl makes."""

import signal

from tests.support.certificates import Authority, certified, configuration
from tests.support.clients import confirming
from tests.support.waiting import wait_for

PEER_WITHOUT_TLS = "it does not use TLS, which this node requires"
PEER_REQUIRES_TLS = "it requires TLS, which this node does not use"


def expect_join_failure(node, other, error, other_error):
    """Checks that the node cannot join the other one, that both report the reason, and that the members stay the
    same."""
    before = node.members("disk_nodes"), other.members("disk_nodes")
    node.ctl("stop_app")
    node.ctl("join_cluster", other.name, exit_code=69, output=error)
    node.ctl("start_app")
    node.await_serving()
    wait_for(lambda: other_error in other.log(), what=f"{other.name} logs the reason")
    assert (node.members("disk_nodes"), other.members("disk_nodes")) == before, "the members"


def test_nodes_form_a_cluster_over_tls(cluster):
    """Three nodes with certificates form a cluster over TLS and use each other's queues, also after a restart."""
    a, b, c = certified(cluster, Authority(cluster), "abc")
    a.start()
    for node in (b, c):
        node.start("--join", f"localhost:{a.cluster_port}")
    cluster.await_running(a, b, c)
    a.declare(queue="q", durable=True)
    channel = confirming(b.channel())
    bodies = [bytes([number]) * 50_000 for number in range(100)]
    for body in bodies:
        channel.publish_confirmed("q", body, delivery_mode=2)
    assert c.channel().drain("q") == bodies, "the messages"
    b.restart()
    cluster.await_running(a, b, c)
    confirming(b.channel()).publish_confirmed("q", b"again", delivery_mode=2)
    assert c.channel().drain("q") == [b"again"], "the message after the restart"


def test_nodes_with_and_without_tls_cannot_join(cluster):
    """A node with TLS and one without it cannot join each other, and both report the reason."""
    (a,) = certified(cluster, Authority(cluster), "a")
    a.start()
    b = cluster.node("b").start()
    expect_join_failure(b, a, PEER_REQUIRES_TLS, PEER_WITHOUT_TLS)
    expect_join_failure(a, b, PEER_WITHOUT_TLS, PEER_REQUIRES_TLS)
    c = cluster.node("c").launch("--join", f"localhost:{a.cluster_port}")
    wait_for(lambda: PEER_REQUIRES_TLS in c.log(), what="the new node logs why it waits")
    c.kill()
    cluster.await_running(a)
    cluster.await_running(b)


def test_certificate_of_another_authority_is_rejected(cluster):
    """A node with a certificate of another authority cannot join, and both nodes report the reason."""
    authority = Authority(cluster)
    (a,) = certified(cluster, authority, "a")
    a.start()
    b = cluster.node("b", "--config", str(Authority(cluster, "other").settings("b", authority))).start()
    expect_join_failure(b, a, "it sent a TLS alert", "its certificate was rejected")


def test_added_authority_is_accepted_after_sighup(cluster):
    """After a second authority was added to its file and SIGHUP, a node accepts nodes with certificates of that
    authority."""
    authority, other = Authority(cluster), Authority(cluster, "other")
    a = certified(cluster, authority, "a")[0].start()
    b = cluster.node("b", "--config", str(other.settings("b", authority))).start()
    authority.certificate.write_text(authority.certificate.read_text() + other.certificate.read_text())
    a.process.send_signal(signal.SIGHUP)
    wait_for(lambda: "cluster.ssl_options: files reloaded" in a.log(), what="the files are read again")
    cluster.await_running(a, b.join(a))


def test_invalid_tls_files_prevent_the_start(cluster):
    """A missing or invalid TLS file makes the start fail with an error that names the setting."""
    authority = Authority(cluster)
    half = configuration(cluster.directory / "half.conf", cacertfile=authority.certificate)
    swapped = configuration(
        cluster.directory / "swapped.conf",
        cacertfile=authority.certificate,
        certfile=authority.key,
        keyfile=authority.key,
    )
    for path, code, words in (
        (half, 64, "also requires cluster.ssl_options.certfile"),
        (swapped, 69, "(cluster.ssl_options.certfile): "),
    ):
        node = cluster.node(path.stem, "--config", str(path)).launch()
        assert node.process.wait(10) == code, f"the exit code with {path.name}"
        assert words in node.log(), node.log()
        assert not (node.directory / "data").exists(), "the data directory exists"


def test_a_system_wide_protocol_limit_keeps_no_node_out(cluster):
    """Nodes encrypt their connections with TLS 1.3, even if OpenSSL's configuration allows at most TLS 1.2."""
    configuration = cluster.directory / "openssl.cnf"
    configuration.write_text("openssl_conf = i\n[i]\nssl_conf = s\n[s]\nsystem_default = d\n[d]\nMaxProtocol = TLSv1.2\n")
    cluster.environment["OPENSSL_CONF"] = str(configuration)
    a, _ = cluster.form("disc", "disc")
    assert a.running() == "ab"
