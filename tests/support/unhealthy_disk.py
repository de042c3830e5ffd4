"""Makes the syncs of running brokers slow, hang or fail, and their reads fail."""

import pathlib
import subprocess

HANGS = 10**9
FAILS = -1


class UnhealthyDisks:
    """Works for brokers that start with `environment`. Keeps its files in `folder`."""

    def __init__(self, folder):
        self.folder = pathlib.Path(folder)
        library = self.folder / "unhealthy_disk.so"
        source = pathlib.Path(__file__).with_suffix(".cpp")
        subprocess.run(["g++", "-shared", "-fPIC", "-o", library, source], check=True)
        self.environment = {"LD_PRELOAD": str(library), "WARREN_UNHEALTHY_DISKS": str(folder)}

    def set(self, pid, delay_ms):
        """`delay_ms` may be HANGS or FAILS. With 0 the disk is well again."""
        draft = self.folder / "next_delay"
        draft.write_text(str(delay_ms))
        draft.replace(self.folder / str(pid))

    def delay_next_write_of_a_shard(self):
        """It takes a second."""
        (self.folder / "slow_write").touch()

    def break_sector(self, path, offset):
        """Reads of this byte fail from now on."""
        (self.folder / "bad_sector").write_text(f"{path.stat().st_ino} {offset}")

    def heal_sector(self):
        (self.folder / "bad_sector").unlink()

    def start_audit(self):
        (self.folder / "audit").write_text("")

    def audited(self):
        """Returns the syncs, allocations and removals since start_audit(), as a set of (thread, function)."""
        return {tuple(line.split()) for line in (self.folder / "audit").read_text().splitlines()}
