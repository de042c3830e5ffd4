"""Makes the fsyncs of running brokers slow, hang or fail, and their reads fail."""

import pathlib
import subprocess

HANGS = 10**9
FAILS = -1


class UnhealthyDisks:
    """Works for brokers that start with `environment`. Keeps its files in `directory`."""

    def __init__(self, directory):
        self.directory = pathlib.Path(directory)
        library = self.directory / "unhealthy_disk.so"
        source = pathlib.Path(__file__).with_suffix(".cpp")
        subprocess.run(["g++", "-shared", "-fPIC", "-o", library, source], check=True)
        self.environment = {"LD_PRELOAD": str(library), "WARREN_UNHEALTHY_DISKS": str(directory)}

    def set(self, pid, delay_ms):
        """`delay_ms` may be HANGS or FAILS. With 0 the disk is well again."""
        draft = self.directory / "next_delay"
        draft.write_text(str(delay_ms))
        draft.replace(self.directory / str(pid))

    def delay_next_write_of_a_shard(self):
        """It takes a second."""
        (self.directory / "slow_write").touch()

    def break_sector(self, path, offset):
        """Reads of this byte fail from now on."""
        (self.directory / "bad_sector").write_text(f"{path.stat().st_ino} {offset}")

    def heal_sector(self):
        (self.directory / "bad_sector").unlink()

    def start_audit(self):
        (self.directory / "audit").write_text("")

    def audited(self):
        """Returns the fsyncs, allocations and removals since start_audit(), as a set of (thread, function)."""
        return {tuple(line.split()) for line in (self.directory / "audit").read_text().splitlines()}
