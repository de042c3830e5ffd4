"""TLS between nodes, with certificates that openssl makes."""

import shutil
import signal
import subprocess

from clients import confirming
from nodes import Unsupported, same, wait_for

PEER_WITHOUT_TLS = "it does not use TLS, which this node requires"
PEER_REQUIRES_TLS = "it requires TLS, which this node does not use"


def openssl(*words):
    subprocess.run(["openssl", *map(str, words)], check=True, capture_output=True)


class Authority:
    """A certificate authority for the nodes."""

    def __init__(self, cluster, name="ca"):
        if not shutil.which("openssl"):
            raise Unsupported("certificates need the program openssl")
        self.folder, self.name = cluster.folder, name
        self.certificate, self.key = self.folder / f"{name}.pem", self.folder / f"{name}.key"
        self.request("-x509", "-out", self.certificate, key=self.key, subject=name)

    @staticmethod
    def request(*words, key, subject):
        curve = ("-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes")
        openssl("req", *curve, "-keyout", key, "-subj", f"/CN={subject}", *words)

    def certify(self, name):
        """Returns the files of a new certificate for this name, and of its key."""
        key, request, certificate = (self.folder / f"{name}-{self.name}.{end}" for end in ("key", "csr", "pem"))
        self.request("-out", request, key=key, subject=name)
        signer = ("-CA", self.certificate, "-CAkey", self.key, "-CAcreateserial")
        openssl("x509", "-req", "-in", request, *signer, "-out", certificate)
        return certificate, key

    def settings(self, name, trusted=None):
        """Writes a configuration file with a new certificate for this node. Returns its path."""
        certificate, key = self.certify(name)
        return configuration(
            self.folder / f"{name}-{self.name}.conf",
            cacertfile=(trusted or self).certificate, certfile=certificate, keyfile=key,
        )  # fmt: skip


def configuration(path, **files):
    path.write_text("".join(f"cluster.ssl_options.{key} = {file}\n" for key, file in files.items()))
    return path


def certified(cluster, authority, names):
    return [cluster.node(name, "--config", str(authority.settings(name))) for name in names]


def expect_join_failure(node, other, error, other_error):
    """Checks that the node cannot join the other one, that both report the reason, and that the members stay the same."""
    before = node.members("disk_nodes"), other.members("disk_nodes")
    node.ctl("stop_app")
    node.ctl("join_cluster", other.name, exit_code=69, output=error)
    node.ctl("start_app")
    node.await_serving()
    wait_for(lambda: other_error in other.log(), what=f"{other.name} logs the reason")
    same((node.members("disk_nodes"), other.members("disk_nodes")), before, "the members")


def tls_between_nodes(cluster):
    """three nodes with certificates form a cluster over TLS and use each other's queues, also after a restart"""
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
    same(c.channel().drain("q"), bodies, "the messages")
    b.restart()
    cluster.await_running(a, b, c)
    confirming(b.channel()).publish_confirmed("q", b"again", delivery_mode=2)
    same(c.channel().drain("q"), [b"again"], "the message after the restart")


def tls_and_nodes_without_it(cluster):
    """a node with TLS and one without it cannot join each other, and both report the reason"""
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


def tls_certificate_of_another_ca(cluster):
    """a node with a certificate of another authority cannot join, and both nodes report the reason"""
    authority = Authority(cluster)
    (a,) = certified(cluster, authority, "a")
    a.start()
    b = cluster.node("b", "--config", str(Authority(cluster, "other").settings("b", authority))).start()
    expect_join_failure(b, a, "it sent a TLS alert", "its certificate was rejected")


def tls_authority_added(cluster):
    """after a second authority was added to its file and SIGHUP, a node accepts nodes with certificates of that authority"""
    authority, other = Authority(cluster), Authority(cluster, "other")
    a = certified(cluster, authority, "a")[0].start()
    b = cluster.node("b", "--config", str(other.settings("b", authority))).start()
    authority.certificate.write_text(authority.certificate.read_text() + other.certificate.read_text())
    a.process.send_signal(signal.SIGHUP)
    wait_for(lambda: "cluster.ssl_options: files reloaded" in a.log(), what="the files are read again")
    cluster.await_running(a, b.join(a))


def tls_invalid_files(cluster):
    """a missing or invalid TLS file makes the start fail with an error that names the setting"""
    authority = Authority(cluster)
    half = configuration(cluster.folder / "half.conf", cacertfile=authority.certificate)
    swapped = configuration(
        cluster.folder / "swapped.conf",
        cacertfile=authority.certificate, certfile=authority.key, keyfile=authority.key,
    )  # fmt: skip
    for path, code, words in ((half, 64, "also needs cluster.ssl_options.certfile"), (swapped, 69, "ssl_options.certfile: ")):
        node = cluster.node(path.stem, "--config", str(path)).launch()
        same(node.process.wait(10), code, f"the exit code with {path.name}")
        assert words in node.log(), node.log()
        assert not (node.folder / "data").exists(), "the data directory exists"
