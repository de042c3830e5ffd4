"""Samples what a node uses, and decides whether it has levelled off."""

import contextlib
import os
import statistics

MIB = 1 << 20
SHARDS, SEGMENT_BYTES = 2, 32 * MIB
# For each measure: what stands for a third of the run, and by which share and amount the last third may exceed the
# second one.
# Files keep their largest size, whereas memory has short peaks. A shard may need one more segment at any time.
RULES = {
    "memory": (statistics.median, 0.05, 2 * MIB),
    "wal": (max, 0, SHARDS * SEGMENT_BYTES),
    "store": (max, 0.1, 4 * MIB),
    "descriptors": (statistics.median, 0, 10),
}


def file_bytes(paths):
    total = 0
    for path in paths:
        with contextlib.suppress(FileNotFoundError):
            total += path.stat().st_size if path.is_file() else 0
    return total


def sample(node):
    """`store` is all of the data directory except the WAL."""
    paths, wal = (set((node.directory / directory).rglob("*")) for directory in ("data", "data/journal"))
    return {
        "memory": node.memory(),
        "wal": file_bytes(wal),
        "store": file_bytes(path for path in paths if "journal" not in path.parts),
        "descriptors": len(os.listdir(f"/proc/{node.process.pid}/fd")),
    }


def text(measure, value):
    return f"{value:.0f}" if measure == "descriptors" else f"{value / MIB:.1f} MiB"


def thirds(measure, samples):
    """Returns a value for each third of the run. The first one fills the WAL, the stream and the caches."""
    summary, _, _ = RULES[measure]
    values, count = [one[measure] for one in samples], len(samples)
    return [summary(values[count * part // 3 : count * (part + 1) // 3]) for part in range(3)]


def limit_after(measure, second_third):
    """Returns the highest value that the last third may have."""
    _, share, amount = RULES[measure]
    return second_third * (1 + share) + amount
