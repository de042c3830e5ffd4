"""The fixture `broker` of conformance tests: opens connections, and closes them when the test ends."""

import socket

import pytest

from tests.support.amqp.connection import Connection


class Context:
    def __init__(self, broker):
        self.broker = broker
        self.connections = []

    def ctl(self, *words):
        return self.broker.ctl(*words)

    def memory(self):
        return self.broker.memory()

    def raw(self, host=None):
        """Returns a TCP connection on which nothing has been sent."""
        connection = Connection((host or self.broker.host, self.broker.port))
        self.connections.append(connection)
        return connection

    def connect(self, **options):
        """Returns a connection after the handshake."""
        return self.raw().open(**options)

    def channel(self, **options):
        """Returns channel 1 of a new connection."""
        return self.connect(**options).channel()

    def outer_address(self):
        """Returns the address at which other machines reach this one. Connecting a UDP socket sends nothing."""
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as probe:
            if probe.connect_ex(("198.51.100.1", 9)) != 0:
                pytest.skip("needs a network beside the loopback interface")
            return probe.getsockname()[0]

    def close(self):
        for connection in self.connections:
            connection.close_socket()
