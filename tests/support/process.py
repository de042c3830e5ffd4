"""The process of one Warren node. Conformance tests, crash tests and scenarios all start their nodes with it."""

import contextlib
import pathlib
import signal
import socket
import subprocess
import time
import uuid

from tests.support.requirements import require_permission

BOOT_ID = "/proc/sys/kernel/random/boot_id"


class NodeProcess:
    """Can be started again after it has ended. Its output is appended to the file `log` in `directory`."""

    address = "127.0.0.1"  # for clients

    def __init__(self, name, directory, port, environment):
        self.name, self.directory, self.port, self.environment = name, directory, port, environment
        self.process = None
        self.boot_prefix = ()  # the command that shows the node the boot id of its rebooted host

    def spawn(self, command):
        """Starts the process without waiting for it."""
        command = [*self.boot_prefix, *command]
        with open(self.directory / "log", "ab") as log:
            self.process = subprocess.Popen(command, stdout=log, stderr=subprocess.STDOUT, env=self.environment)
        return self

    def serves(self):
        with contextlib.suppress(OSError):
            socket.create_connection((self.address, self.port), timeout=1).close()
            return True
        return False

    def await_serving(self, within=20.0):
        """Raises RuntimeError if the node ends, or does not accept clients in time."""
        deadline = time.monotonic() + within
        while self.alive() and time.monotonic() < deadline:
            if self.serves():
                return self
            time.sleep(0.005)
        what = f"does not serve clients after {within} s" if self.alive() else "ended during its start"
        self.kill()
        raise RuntimeError(f"{self.name} {what}: {self.last_words()}")

    def alive(self):
        return self.process is not None and self.process.poll() is None

    def kill(self):
        self.process.kill()
        self.process.wait()

    def lose_power(self):
        """Kills the node. It sees another boot id from its next start on, but its files keep their unsynced writes."""
        self.change_boot_id()
        self.kill()

    def change_boot_id(self):
        """Makes later starts look like those after a reboot of the host. Needs root."""
        file = self.directory / "boot_id"
        file.write_text(f"{uuid.uuid4()}\n")
        self.boot_prefix = ("unshare", "--mount", "sh", "-c", f'mount --bind "$0" {BOOT_ID} && exec "$@"', str(file))
        require_permission("mount over the boot id", *self.boot_prefix, "cmp", BOOT_ID, file)

    def thaw(self):
        self.process.send_signal(signal.SIGCONT)

    def log(self):
        return (self.directory / "log").read_text(errors="replace")

    def last_words(self):
        return self.log()[-800:].strip()

    def memory(self):
        """Returns the resident bytes."""
        status = pathlib.Path(f"/proc/{self.process.pid}/status").read_text()
        return next(int(row.split()[1]) * 1024 for row in status.splitlines() if row.startswith("VmRSS:"))

    def run_ctl(self, programs, words, within=60):
        """Runs the warrenctl of that directory against this node, and returns the completed process."""
        command = [str(programs / "warrenctl"), "-n", self.name, *map(str, words)]
        return subprocess.run(
            command, env=self.environment, capture_output=True, text=True, timeout=within, check=False
        )
