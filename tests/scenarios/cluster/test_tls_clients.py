"""AMQP clients over TLS and behind a proxy, with certificates that openssl makes."""

import shutil
import signal
import ssl

from tests.support.amqp.connection import PROTOCOL_HEADER, Connection
from tests.support.certificates import Authority
from tests.support.ports import free_port
from tests.support.waiting import wait_for

PROXY_HEADER = b"PROXY TCP4 10.1.2.3 10.9.9.9 54321 5671\r\n"


class SecureNode:
    """A node with a second port for TLS, which accepts certificates of its authority."""

    def __init__(self, cluster, **settings):
        self.authority = Authority(cluster)
        self.port = free_port()
        self.certificate, self.key = self.authority.certify("server")
        path = cluster.directory / "clients.conf"
        rows = {
            "listeners.ssl.default": self.port,
            "ssl_options.cacertfile": self.authority.certificate,
            "ssl_options.certfile": self.certificate,
            "ssl_options.keyfile": self.key,
            "ssl_options.verify": "verify_peer",
            "auth_mechanisms.1": "PLAIN",
            "auth_mechanisms.2": "EXTERNAL",
            **settings,
        }
        path.write_text("".join(f"{key} = {value}\n" for key, value in rows.items()))
        self.node = cluster.node("a", "--config", str(path)).start()
        wait_for(lambda: "Server startup complete" in self.node.log(), what="the node has opened all its ports")

    def dial(self):
        """Returns a connection in plain text to the port for TLS."""
        connection = Connection((self.node.address, self.port))
        self.node.cluster.sockets.append(connection.socket)
        return connection

    def secure(self, connection, user=None):
        """Begins TLS, with a certificate for the user if one is given."""
        context = ssl.create_default_context(cafile=self.authority.certificate)
        context.check_hostname = False
        if user:
            context.load_cert_chain(*self.authority.certify(user))
        connection.socket = context.wrap_socket(connection.socket)
        self.node.cluster.sockets.append(connection.socket)
        return connection

    def serial_number(self):
        """Returns the serial number of the certificate that new clients get."""
        with self.secure(self.dial()).socket as client:
            return client.getpeercert()["serialNumber"]


def test_client_logs_in_with_a_password(cluster):
    """A client publishes and consumes over TLS, and list_connections describes its connection."""
    secure = SecureNode(cluster)
    connection = secure.secure(secure.dial())
    assert connection.start().mechanisms == "PLAIN", "the mechanisms without a certificate"
    connection.send_start_ok()
    connection.expect("connection.tune")
    connection.tune()
    connection.send_method(0, "connection.open", virtual_host="/")
    connection.expect("connection.open-ok")
    channel = connection.channel()
    queue = channel.queue()
    body = b"x" * 1_000_000
    channel.publish(queue, body)
    assert channel.get(queue).body == body, "the message"
    columns = ("ssl", "ssl_protocol", "peer_cert_subject", "auth_mechanism")
    (row,) = secure.node.rows("list_connections", *columns)
    assert [row[column] for column in columns] == [True, "tlsv1.3", "", "PLAIN"], "the row of the connection"


def test_client_logs_in_with_a_certificate(cluster):
    """The mechanism EXTERNAL logs in the user whom the client's certificate names, without a password."""
    secure = SecureNode(cluster)
    secure.node.ctl("add_user", "CN=client", "not needed")
    secure.node.ctl("set_permissions", "CN=client", ".*", ".*", ".*")
    connection = secure.secure(secure.dial(), "client").open(mechanism="EXTERNAL", response="")
    connection.channel().queue()
    columns = ("user", "peer_cert_subject", "auth_mechanism")
    (row,) = secure.node.rows("list_connections", *columns)
    assert [row[column] for column in columns] == ["CN=client", "CN=client", "EXTERNAL"], "the row of the connection"
    stranger = secure.secure(secure.dial(), "stranger")
    stranger.start()
    stranger.send_start_ok(mechanism="EXTERNAL", response="")
    stranger.expect_connection_error(403)


def test_clients_at_the_wrong_port_are_disconnected(cluster):
    """A client in plain text at the port for TLS, and a TLS client at the other port, are disconnected with a log
    line."""
    secure = SecureNode(cluster)
    plain = secure.dial()
    plain.send(PROTOCOL_HEADER)
    wait_for(
        lambda: "the client does not use TLS, which this port requires" in secure.node.log(),
        what="the log has the reason",
    )
    try:
        secure.secure(secure.node.dial())
        raise AssertionError("the port without TLS accepted a TLS client")
    except (ssl.SSLError, ConnectionError):
        pass
    wait_for(lambda: "uses TLS, but this is not a TLS port" in secure.node.log(), what="the log has the reason")


def test_renewed_certificate_is_presented(cluster):
    """After its files were replaced and SIGHUP, the node presents the new certificate to new clients and keeps the
    other ones."""
    secure = SecureNode(cluster)
    connection = secure.secure(secure.dial()).open()
    before = secure.serial_number()
    renewed = secure.authority.certify("renewed")
    for new, old in zip(renewed, (secure.certificate, secure.key)):
        shutil.copyfile(new, old)
    secure.node.process.send_signal(signal.SIGHUP)
    wait_for(lambda: secure.serial_number() != before, what="the node uses the new certificate")
    connection.channel().queue()


def test_proxy_header_gives_the_addresses(cluster):
    """With proxy_protocol, a connection has the addresses of its PROXY header, and one without a header is rejected."""
    secure = SecureNode(cluster, proxy_protocol="true")
    secure.node.ctl("add_user", "remote", "secret")
    secure.node.ctl("set_permissions", "remote", ".*", ".*", ".*")
    connection = secure.dial()
    connection.send(PROXY_HEADER)
    secure.secure(connection).open(response="\0remote\0secret")
    (row,) = secure.node.rows("list_connections", "peer_host", "peer_port", "ssl")
    assert row == {"peer_host": "10.1.2.3", "peer_port": 54321, "ssl": True}, "the row of the connection"
    secure.node.dial().send(PROTOCOL_HEADER)
    wait_for(lambda: "it does not begin with a PROXY header" in secure.node.log(), what="the log has the reason")
