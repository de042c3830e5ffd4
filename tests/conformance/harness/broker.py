"""Brokers under test: Warren processes that the tests start, or a running RabbitMQ."""

import contextlib
import fcntl
import os
import pathlib
import random
import shutil
import signal
import socket
import subprocess
import tempfile
import threading

from harness.instances import INSTANCES
from harness.process import NodeProcess

STOP_WITHIN = 10.0


class Running:
    """A running broker that the tests did not start."""

    host = "127.0.0.1"

    def __init__(self, port):
        self.port = port

    def memory(self):
        """Returns the resident bytes, or None if they are unknown."""

    def ctl(self, *words):
        """Runs warrenctl with these arguments, which must succeed, and returns its output."""
        raise NotImplementedError("only a broker that the tests started has warrenctl")

    def ask_to_stop(self):
        """Asks the process to stop, if the tests started it."""

    def stop(self):
        """Waits for the end of the process. Returns an error if it ended early or badly, else None."""


class Warren(NodeProcess, Running):
    """A Warren process that the tests start, with a new data directory unless one is given."""

    def __init__(self, binary, name, settings, shards, data=None):
        folder = pathlib.Path(tempfile.mkdtemp(prefix=f"warren-{name}-"))
        # A separate run directory keeps warrenctl from finding other brokers on this machine.
        super().__init__(f"{name}@localhost", folder, free_port(), {**os.environ, "WARREN_RUN_DIR": str(folder)})
        self.data = data or self.folder / "data"
        config = self.folder / "warren.conf"
        config.write_text("".join(f"{key} = {value}\n" for key, value in settings.items()))
        self.command = [binary, "--name", self.name, "--data-dir", str(self.data)]
        # The default cluster port, 20000 above the AMQP port, may be in use by an outgoing connection.
        self.command += ["--amqp-port", str(self.port), "--cluster-port", str(free_port())]
        self.command += ["--config", str(config)]
        self.command += ["--shards", str(shards)] if shards else []
        self.start()

    def launch(self):
        return self.spawn(self.command)

    def start(self):
        self.launch().await_serving()

    def ctl(self, *words):
        done = self.run_ctl(pathlib.Path(self.command[0]).parent, words)
        if done.returncode != 0:
            raise RuntimeError(f"warrenctl {' '.join(words)} ended with {done.returncode}: {done.stderr}{done.stdout}")
        return done.stdout

    def ask_to_stop(self):
        self.ended_early = self.process.poll() is not None
        self.process.send_signal(signal.SIGTERM)

    def stop(self):
        error = self.wait_for_end()
        if error:
            return f"{error}; log in {self.folder}: {self.last_words()}"
        shutil.rmtree(self.folder)
        return None

    def wait_for_end(self):
        try:
            code = self.process.wait(STOP_WITHIN)
        except subprocess.TimeoutExpired:
            self.kill()
            return f"still running {STOP_WITHIN} s after SIGTERM"
        if self.ended_early:
            return f"ended during the tests with {code}"
        return None if code in (0, -signal.SIGTERM) else f"ended with {code} after SIGTERM"


# Below the range for outgoing connections, which could take a port before the broker listens.
PORTS = range(20000, 32000)
_reserved = set()
_reserving = threading.Lock()
# Byte N of this file is locked while port N belongs to a running test program.
_port_locks = os.open(pathlib.Path(tempfile.gettempdir()) / f"warren-test-ports-{os.getuid()}", os.O_CREAT | os.O_RDWR, 0o600)


def free_port(offset=0):
    """Returns a port without a listener. No test program gets it, or the one `offset` above it, again before this process ends."""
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


class Brokers:
    """The named instances; each starts on first use."""

    def __init__(self, start):
        self.start = start
        self.locks = {name: threading.Lock() for name in INSTANCES}
        self.instances = {}

    def get(self, name):
        """Returns the instance, or None if this run has none of that name. Does not retry a failed start."""
        with self.locks[name]:
            if name not in self.instances:
                self.instances[name] = self.try_to_start(name)
        if isinstance(self.instances[name], Exception):
            raise self.instances[name]
        return self.instances[name]

    def try_to_start(self, name):
        try:
            return self.start(name)
        except (OSError, RuntimeError) as error:
            return error

    def stop(self):
        """Stops all instances. Returns (name, error) of each that ended early or badly."""
        running = {name: broker for name, broker in self.instances.items() if isinstance(broker, Running)}
        for broker in running.values():
            broker.ask_to_stop()
        results = [(name, broker.stop()) for name, broker in running.items()]
        return [(name, error) for name, error in results if error]


def started(binary, shards, settings):
    """`settings` apply to all instances."""
    return Brokers(lambda name: Warren(binary, name, INSTANCES[name] | settings, shards))


def running(ports):
    return Brokers(lambda name: Running(ports[name]) if name in ports else None)
