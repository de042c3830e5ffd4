"""The shape of the tree: a README per module, tests per component, and numbers of decisions."""

import pathlib
import re

from tests.tidy import modules
from tests.tidy.source import Violation

# Transcripts in tests/scenarios test these directories.
TRANSCRIBED = ("broker/session/", "cluster/raft/")


def check_tree(sources):
    paths = [source.path for source in sources]
    yield from check_directories(paths)
    yield from check_decisions(paths)
    yield from check_tests(paths)


def check_directories(paths):
    directories = set()
    for path in map(pathlib.PurePosixPath, paths):
        directories.update(str(parent) for parent in path.parents if str(parent) != ".")
    for directory in sorted(directories):
        has_readme = directory + "/README.md" in paths
        if needs_readme(directory) and not has_readme:
            yield Violation(directory, "readme", 0, "has no README.md")
        if has_readme and not needs_readme(directory) and modules.module_of(directory.removeprefix("tests/") + "/"):
            yield Violation(directory, "readme", 0, "is described by the README.md of its module")


def check_decisions(paths):
    """A number names one decision."""
    first = {}
    for path in sorted(paths):
        if match := re.fullmatch(r"docs/decisions/(?:\w+/)?(\d+)-.*", path):
            if first.setdefault(match[1], path) != path:
                yield Violation(path, "decision", 0, f"has the number of {first[match[1]]}")


def needs_readme(directory):
    """Top-level directories have one, and directories of tests that do not mirror a module."""
    above, _, name = directory.rpartition("/")
    return not directory.startswith(".") if above == "" else above == "tests" and name not in modules.DIRECTORIES + ["pch"]


def check_tests(paths):
    """A component is a directory. It is tested by unit tests in tests/<its path>, or by transcripts."""
    tested = {path.rpartition("/")[0] for path in paths if path.endswith("_test.cpp")}
    components = {path.rpartition("/")[0] for path in paths if path.endswith(".cpp") and modules.module_of(path)}
    for component in sorted(components):
        if "tests/" + component not in tested and not (component + "/").startswith(TRANSCRIBED):
            yield Violation(component, "test", 0, f"has no test in tests/{component}")
