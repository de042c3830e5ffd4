"""Limits the CPU time of a process, with either version of cgroups. Needs root."""

import contextlib
import pathlib

_ROOT = pathlib.Path("/sys/fs/cgroup")
_IS_V2 = (_ROOT / "cgroup.controllers").exists()
CPU_GROUPS = _ROOT if _IS_V2 else _ROOT / "cpu"


def group_of(pid):
    """Returns the directory of the cgroup that controls the CPU time of the process."""
    for line in pathlib.Path(f"/proc/{pid}/cgroup").read_text().splitlines():
        _, controllers, path = line.split(":", 2)
        group = CPU_GROUPS / path.lstrip("/")
        if ("" if _IS_V2 else "cpu") in controllers.split(",") and group.exists():
            return group
    return CPU_GROUPS  # a container may have its own group mounted there


@contextlib.contextmanager
def limited_to(pid, share, period_us):
    """Moves the process into a new cgroup, which gets this share of one core in each period."""
    quota_us = int(share * period_us)
    limits = (
        {"cpu.max": f"{quota_us} {period_us}"}
        if _IS_V2
        else {"cpu.cfs_period_us": period_us, "cpu.cfs_quota_us": quota_us}
    )
    previous, group = group_of(pid), CPU_GROUPS / f"warren-test-{pid}"
    group.mkdir()
    try:
        for name, value in (limits | {"cgroup.procs": pid}).items():
            (group / name).write_text(str(value))
        yield
    finally:
        for member in (group / "cgroup.procs").read_text().split():
            with contextlib.suppress(ProcessLookupError):
                (previous / "cgroup.procs").write_text(member)
        group.rmdir()
