"""Kills a broker and fills its disk while it writes a backlog to the store directly (decision 59)."""

import concurrent.futures
import random
import subprocess
import threading

import pytest

from tests.support.crash.disk import MIB, SETTINGS, Disk, Publisher, fill, mounted
from tests.support.fixtures import running_broker
from tests.support.paths import BUILD
from tests.support.requirements import require_file

SIZE = 300 << 10  # one message keeps the disk busy
DISK_MB = 320
KILLS = 10
# The publisher and the filler race for the rest of the disk, so only this much is certain to be free afterwards.
RESERVE = 128 * MIB
RESUMED = 100  # messages; with the window, they fit the reserve even while they are in both the WAL and the store


class Backlog(Disk):
    def kill_while_publishing(self, logdump, rng):
        has_bypassed_wal = False
        for number in range(KILLS):
            Publisher(self.broker, self.history, number).resume(rng.randint(10, 60))
            self.broker.kill()
            records = subprocess.run(
                [logdump, "--quote", "0", self.broker.data], capture_output=True, check=False
            ).stdout
            has_bypassed_wal |= b"written to the store" in records
            self.broker.start()
            self.check_contents()
            self.empty()
        assert has_bypassed_wal, "no message has bypassed the WAL"

    def fill_while_publishing(self):
        """The disk becomes full sooner than the disk alarm notices, so a commit of the store fails."""
        fill(self.point / "reserve", RESERVE)
        self.publisher = Publisher(self.broker, self.history, KILLS)
        # The window is larger than the buffers of the socket, and a blocked connection is not read.
        sender, socket = concurrent.futures.ThreadPoolExecutor(1), self.publisher.client.socket.dup()
        socket.settimeout(60)
        self.publisher.client.send = lambda data: sender.submit(socket.sendall, data)
        self.publisher.resume(10)
        filler = threading.Thread(target=fill, args=(self.point / "filler",))
        filler.start()
        self.publisher.publish_until_blocked(self.capacity // SIZE)
        filler.join()


@pytest.fixture
def disk(request):
    settings = {**SETTINGS, "queue_hot_memory.absolute": "256KiB"}
    with mounted("ext4", DISK_MB) as point, running_broker(request, "backlog", settings, point / "data") as broker:
        yield Backlog(point, broker, DISK_MB * MIB, SIZE)


def test_backlog_survives_kills_and_a_full_disk(request, disk):
    logdump = require_file(BUILD / "warren-logdump", "tools/build release warren-logdump")
    disk.kill_while_publishing(logdump, random.Random(request.config.getoption("seed")))
    disk.fill_while_publishing()
    disk.free_space_and_resume(RESUMED)
    disk.check_losses()
