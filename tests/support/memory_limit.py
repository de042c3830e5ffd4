"""Limits the memory of a process from its start on, as a container does, with either version of cgroups. Needs root."""

import contextlib
import pathlib

_ROOT = pathlib.Path("/sys/fs/cgroup")
_IS_V2 = (_ROOT / "cgroup.controllers").exists()
MEMORY_GROUPS = _ROOT if _IS_V2 else _ROOT / "memory"


@contextlib.contextmanager
def memory_group(name, limit_bytes):
    """Yields the prefix of a command that runs in a new cgroup without swap. Its processes must end before this does."""
    group = MEMORY_GROUPS / f"warren-test-{name}"
    group.mkdir()
    try:
        (group / ("memory.max" if _IS_V2 else "memory.limit_in_bytes")).write_text(str(limit_bytes))
        with contextlib.suppress(OSError):  # the kernel may have no swap
            (group / ("memory.swap.max" if _IS_V2 else "memory.swappiness")).write_text("0")
        yield ("sh", "-c", f'echo $$ > {group}/cgroup.procs && exec "$@"', "sh")
    finally:
        group.rmdir()
