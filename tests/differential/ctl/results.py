"""Reads the sequences, stores each broker's observations, and compares them."""

import collections
import json
import pathlib
import re

from tests.differential.compare import unexplained
from tests.support.paths import ROOT

RESULTS = ROOT / "build/command-sequences"


def read_sequences(text):
    """Returns the lines of each sequence by its name."""
    parts = re.split(r"^\[(.+)\]$", text, flags=re.MULTILINE)[1:]
    return {
        name: [line for line in body.splitlines() if line and not line.startswith("#")]
        for name, body in zip(parts[::2], parts[1::2])
    }


SEQUENCES = read_sequences(pathlib.Path(__file__).with_name("sequences.txt").read_text())


def record(directory, broker, name, observations):
    directory.mkdir(parents=True, exist_ok=True)
    (directory / f"{broker}-{name}.json").write_text(json.dumps({"lines": SEQUENCES[name], "seen": observations}, indent=1))


def load(directory, broker, name):
    """Returns the recorded observations, or None if there are none for the current lines of the sequence."""
    path = directory / f"{broker}-{name}.json"
    recorded = json.loads(path.read_text()) if path.exists() else {}
    return recorded["seen"] if recorded.get("lines") == SEQUENCES[name] else None


def contrasts(path, theirs, ours):
    if isinstance(theirs, dict) and isinstance(ours, dict):
        for name in sorted(theirs | ours):
            if name in theirs and name in ours:
                yield from contrasts(f"{path}.{name}", theirs[name], ours[name])
            else:
                yield f"{path}.{name} is {'missing' if name in theirs else 'extra'}"
    elif is_table(theirs) and is_table(ours):
        yield from contrasts(path, by_name(theirs), by_name(ours))
    elif theirs != ours:
        yield f"{path} is {json.dumps(ours)}, not {json.dumps(theirs)}"


def is_table(value):
    return isinstance(value, list) and all(isinstance(row, dict) and "name" in row for row in value)


def by_name(rows):
    return {row["name"]: row for row in rows}


def compare(theirs, ours):
    """Returns what Warren printed for each difference, such as 'b: reset (2): exit code is 70, not 0'.

    The number tells apart the occurrences of a line that the sequence repeats.
    """
    found, occurrences = {}, collections.Counter()
    for their, our in zip(theirs, ours):
        line = their["line"]
        occurrences[line] += 1
        label = line if occurrences[line] == 1 else f"{line} ({occurrences[line]})"
        if "failure" in their or "failure" in our:
            broker, failed = ("RabbitMQ", their) if "failure" in their else ("Warren", our)
            found[f"{label}: fails on {broker}"] = failed["failure"]
            continue
        field = "output" if their.get("exit code") == our.get("exit code") else "exit code"
        for contrast in contrasts(field, their.get(field), our.get(field)):
            found[f"{label}: {contrast}"] = our["printed"] if field == "exit code" else ""
    return found


def problems(name, found, deliberate):
    """Returns the differences that are not documented for this sequence, and the documented ones that do not occur."""
    rows = [row for row in deliberate if name in row.cases]
    new = [f"{difference}\n{found[difference]}".strip() for difference in unexplained(name, found, rows)]
    gone = [pattern for row in rows for pattern in row.differences if pattern not in row.used]
    return new + [f"documented, but no longer occurs: {pattern}" for pattern in gone]
