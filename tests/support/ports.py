"""Reserves ports, so that tests in several processes can start nodes at the same time."""

import contextlib
import fcntl
import os
import pathlib
import random
import socket
import tempfile
import threading

# Below the range for outgoing connections, which could take a port before the broker listens.
PORTS = range(20000, 32000)
_reserved = set()
_reserving = threading.Lock()
# Byte N of this file is locked while port N belongs to a running test program.
_port_locks = os.open(
    pathlib.Path(tempfile.gettempdir()) / f"warren-test-ports-{os.getuid()}", os.O_CREAT | os.O_RDWR, 0o600
)


def free_port(offset=0):
    """Returns a port without a listener.

    No test program gets it, or the one `offset` above it, again before this process ends.
    The listener must set SO_REUSEADDR, because connections of an earlier test may still be in TIME_WAIT on the port.
    A server inside the test process needs no reservation, and binds port 0 instead.
    """
    with _reserving:
        for port in random.SystemRandom().sample(PORTS[: len(PORTS) - offset], 100):
            if all(_reserve(one) for one in {port, port + offset}):
                return port
    raise RuntimeError("no free port")


def _reserve(port):
    with socket.socket() as probe, contextlib.suppress(BlockingIOError):
        fcntl.lockf(_port_locks, fcntl.LOCK_EX | fcntl.LOCK_NB, 1, port)
        if port not in _reserved and probe.connect_ex(("127.0.0.1", port)) != 0:
            _reserved.add(port)
            return True
    return False
