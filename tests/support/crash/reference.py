"""Debian's installed rabbitmq-server in place of Warren, to verify the crash tests themselves."""

import os
import pathlib
import signal
import subprocess
import time

from tests.support.broker import Running
from tests.support.ports import free_port

REFERENCE_STARTS_WITHIN = 90.0  # seconds


class Reference(Running):
    """A node with its own data and ports."""

    def __init__(self, directory):
        super().__init__(free_port())
        self.directory = pathlib.Path(directory)
        self.directory.mkdir(parents=True, exist_ok=True)
        os.chmod(self.directory, 0o777)
        config = self.directory / "rabbitmq.conf"
        config.write_text("vm_memory_high_watermark.relative = 0.6\n")
        self.environment = {
            **os.environ,
            "HOME": str(self.directory),
            "RABBITMQ_NODENAME": f"crash{self.port}@localhost",
            "RABBITMQ_NODE_PORT": str(self.port),
            "RABBITMQ_DIST_PORT": str(free_port()),
            "ERL_EPMD_PORT": str(free_port()),
            "RABBITMQ_MNESIA_BASE": str(self.directory / "data"),
            "RABBITMQ_LOG_BASE": str(self.directory / "log"),
            "RABBITMQ_CONFIG_FILE": str(config),
            "RABBITMQ_PID_FILE": str(self.directory / "pid"),
        }
        self.start()

    def launch(self):
        with open(self.directory / "out", "ab") as out:
            self.process = subprocess.Popen(
                "/usr/lib/rabbitmq/bin/rabbitmq-server", env=self.environment, stdout=out, stderr=out
            )

    def start(self):
        self.launch()
        deadline = time.monotonic() + REFERENCE_STARTS_WITHIN
        ready = b"Starting broker... completed"
        before = (self.directory / "out").read_bytes().count(ready)
        while (self.directory / "out").read_bytes().count(ready) == before:
            if time.monotonic() > deadline or self.process.poll() is not None:
                raise RuntimeError(f"rabbitmq-server does not start; see {self.directory}/out")
            time.sleep(0.05)

    def pid(self):
        return int((self.directory / "pid").read_text())

    def kill(self):
        os.kill(self.pid(), signal.SIGKILL)
        self.process.wait()

    def terminate(self):
        os.kill(self.pid(), signal.SIGTERM)
        self.process.wait()

    def end(self):
        self.kill()
        subprocess.run(["epmd", "-kill"], env=self.environment, capture_output=True, check=False)
