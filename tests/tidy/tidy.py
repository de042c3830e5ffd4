"""Checks the sources against the project's rules. exceptions.txt lists the exceptions."""

import fnmatch
import pathlib
import sys

from tests.tidy import modules, predictability, prose, shape, words
from tests.tidy.source import Violation, read_tree

HERE = pathlib.Path(__file__).resolve().parent
DIRECTORIES = modules.DIRECTORIES + ["docs", "etc", "examples", "tests"]


def violations(sources):
    sources = list(sources)
    for source in sources:
        yield from modules.check(source)
        yield from words.check(source)
        yield from predictability.check(source)
    yield from prose.check_tree(sources)
    yield from prose.check_citations(sources)
    yield from shape.check_tree(sources)
    yield from words.check_tree(sources)


def read_exceptions(text):
    """{(path, rule): line number}; a line is 'path: rule: reason', the path may be a pattern."""
    exceptions = {}
    for number, line in enumerate(text.splitlines(), 1):
        if not line.strip() or line.startswith("#"):
            continue
        path, rule, reason = (part.strip() for part in (line.split(":", 2) + ["", ""])[:3])
        if not rule or not reason:
            raise SystemExit(f"FAIL exceptions.txt:{number}: expected 'path: rule: reason'")
        exceptions[path, rule] = number
    return exceptions


def check(sources, exceptions):
    """Yields violations without an exception, and exceptions without a violation."""
    used = set()
    for violation in violations(sources):
        matching = {key for key in exceptions if key[1] == violation.rule and fnmatch.fnmatch(violation.path, key[0])}
        used |= matching
        if not matching:
            yield violation
    for (path, rule), number in exceptions.items():
        if (path, rule) not in used:
            yield Violation("tests/tidy/exceptions.txt", "unused", number, f"nothing needs '{path}: {rule}'")


def main():
    root = HERE.parents[1]
    exceptions = read_exceptions((HERE / "exceptions.txt").read_text())
    found = list(check(read_tree(root, DIRECTORIES), exceptions))
    for violation in found:
        print(violation)
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
