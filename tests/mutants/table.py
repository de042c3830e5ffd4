"""Reads the table of mutants, and writes a copy of the tree that contains them (README.md).

python3 -m tests.mutants.table --check      verifies that the table fits the sources
python3 -m tests.mutants.table DIRECTORY       writes the copy, and leaves its unchanged files alone
"""

import collections
import dataclasses
import pathlib
import re
import sys
import tomllib

from tests.tidy.modules import DIRECTORIES

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parents[1]
COPIED = [*DIRECTORIES, "docs", "etc", "tests"]


@dataclasses.dataclass(frozen=True)
class Change:
    mutant: str
    file: str
    text: str
    replacement: str


class TableError(Exception):
    """A change does not fit its file."""


def read_changes():
    for path in sorted(HERE.glob("*.toml")):
        for name, row in tomllib.loads(path.read_text()).items():
            yield from (Change(name, **change) for change in row["change"])


def find_text(source, change):
    """Returns the start and the end of the change's text. Any white space matches any other, so formatting is free."""
    found = list(re.finditer(r"\s*".join(map(re.escape, change.text.split())), source))
    if len(found) != 1:
        raise TableError(f"{change.file}: the text of the mutant {change.mutant} occurs {len(found)} times: {change.text}")
    return found[0].span()


def mutate(source, changes):
    """Returns the source with all changes, each behind the switch of its mutant."""
    pieces, done = ['#include "tests/mutants/switch.hpp"\n'], 0
    for (start, end), change in sorted(((find_text(source, one), one) for one in changes), key=lambda pair: pair[0]):
        if start < done:
            raise TableError(f"{change.file}: the text of the mutant {change.mutant} overlaps that of another one")
        if "MUTANT" not in change.replacement:
            raise TableError(f"{change.file}: the replacement of the mutant {change.mutant} lacks the switch MUTANT")
        pieces += [source[done:start], change.replacement.replace("MUTANT", f'WARREN_MUTANT("{change.mutant}")')]
        done = end
    return "".join(pieces) + source[done:]


def mutated_files():
    """Returns {path in the tree: its text with the mutants}, and what is wrong with the table."""
    by_file = collections.defaultdict(list)
    for change in read_changes():
        by_file[change.file].append(change)
    files, errors = {}, []
    for file, changes in by_file.items():
        try:
            files[file] = mutate((ROOT / file).read_text(), changes)
        except (TableError, OSError) as error:
            errors.append(error)
    return files, errors


def write_copy(directory, mutated):
    """A file that has its contents already keeps its time, so that the build does not compile it again."""
    paths = [*ROOT.iterdir(), *(path for top in COPIED for path in (ROOT / top).rglob("*"))]
    for path in (path for path in paths if path.is_file() and "__pycache__" not in path.parts):
        name = str(path.relative_to(ROOT))
        contents = mutated[name].encode() if name in mutated else path.read_bytes()
        target = directory / name
        if not target.exists() or target.read_bytes() != contents:
            target.parent.mkdir(parents=True, exist_ok=True)
            target.write_bytes(contents)
            target.chmod(path.stat().st_mode)


def main(argument):
    mutated, errors = mutated_files()
    for error in errors:
        print(f"FAIL {error}")
    if not errors and argument != "--check":
        write_copy(pathlib.Path(argument), mutated)
    return 1 if errors else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1]) if len(sys.argv) == 2 else __doc__)
