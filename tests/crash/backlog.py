#!/usr/bin/python3
"""Kills a broker and fills its disk while it writes a backlog to the store directly (decision 59). No confirmed message may be lost."""

import concurrent.futures
import pathlib
import random
import subprocess
import sys
import threading

from full_disk import MIB, SETTINGS, Disk, MountError, Publisher, fill, mounted
from nodes import Node, Tally, parser, watched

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
            records = subprocess.run([logdump, "--quote", "0", self.broker.data], capture_output=True, check=False).stdout
            has_bypassed_wal |= b"written to the store" in records
            self.broker.start()
            if error := self.check_contents():
                return error
            self.empty()
        return None if has_bypassed_wal else "no message has bypassed the WAL"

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


def main():
    options, tally = parser(__doc__).parse_args(), Tally()
    settings = {**SETTINGS, "queue_hot_memory.absolute": "256KiB"}
    try:
        with mounted("ext4", DISK_MB) as point:
            with watched(tally, "backlog", lambda: Node(options.bin, "backlog", settings, options.shards, point / "data")) as broker:
                disk = Backlog(tally, "backlog", point, broker, DISK_MB * MIB, SIZE)
                logdump = pathlib.Path(options.bin).with_name("warren-logdump")
                disk.check("all confirmed messages survive kill -9", disk.kill_while_publishing, logdump, random.Random(options.seed))
                disk.check("the publisher is blocked when the disk fills up", disk.fill_while_publishing)
                disk.check("the publisher continues when space is freed", disk.free_space_and_resume, RESUMED)
                disk.check("no confirmed message is lost", disk.check_losses)
    except MountError as error:
        tally.skip("a small disk", str(error))
    return tally.close()


if __name__ == "__main__":
    sys.exit(main())
