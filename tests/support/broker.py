"""Single brokers under test: a Warren process that the tests start, or a running RabbitMQ."""

import os
import pathlib
import signal
import tempfile

from tests.support.paths import BUILD
from tests.support.ports import free_port
from tests.support.process import NodeProcess

STOP_WITHIN = 10.0


class Running:
    """A running broker that the tests did not start."""

    host = address = "127.0.0.1"

    def __init__(self, port):
        self.port = port

    def memory(self):
        """Returns the resident bytes, or None if they are unknown."""

    def ctl(self, *words):
        """Runs warrenctl with these arguments, which must succeed, and returns its output."""
        raise NotImplementedError("only a broker that the tests started has warrenctl")


class Warren(NodeProcess, Running):
    """A Warren process that the tests start, with a new data directory unless one is given."""

    def __init__(self, name, settings, shards, data=None):
        directory = pathlib.Path(tempfile.mkdtemp(prefix=f"warren-{name}-"))
        # A separate run directory keeps warrenctl from finding other brokers on this machine.
        super().__init__(f"{name}@localhost", directory, free_port(), {**os.environ, "WARREN_RUN_DIR": str(directory)})
        self.data = data or self.directory / "data"
        config = self.directory / "warren.conf"
        config.write_text("".join(f"{key} = {value}\n" for key, value in settings.items()))
        self.command = [str(BUILD / "warren"), "--name", self.name, "--data-dir", str(self.data)]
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
        done = self.run_ctl(BUILD, words)
        if done.returncode != 0:
            raise RuntimeError(f"warrenctl {' '.join(words)} ended with {done.returncode}: {done.stderr}{done.stdout}")
        return done.stdout

    def set_shards(self, shards):
        """Changes the number of shards. Takes effect at the next start."""
        if "--shards" in self.command:
            del self.command[self.command.index("--shards") :]
        self.command += ["--shards", str(shards)]

    def terminate(self):
        """Stops the process with SIGTERM. Fails if it has ended before, or does not end cleanly."""
        log = self.directory / "log"
        assert self.alive(), f"the broker has ended with {self.process.returncode}; {log}: {self.last_words()}"
        self.process.terminate()
        try:
            code = self.process.wait(STOP_WITHIN)
        finally:
            self.kill()
        assert code in (0, -signal.SIGTERM), f"the broker ended with {code} after SIGTERM; {log}: {self.last_words()}"
