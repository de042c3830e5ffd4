"""Runs clang-tidy with the checks of .clang-tidy, and with the flags that the build uses."""

import argparse
import concurrent.futures
import dataclasses
import json
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import sys
import tempfile

from tests.support.paths import BUILD, ROOT
from tests.tidy.modules import DIRECTORIES

VERSIONS = ("clang-tidy-16", "clang-tidy-19", "clang-tidy-18")  # as in install.sh
LAST_RELEASE = "6dee233f"  # the commit of version 0.6.0


def clang_flags(command):
    """Keeps the flags that say what the code means.

    Clang can use neither the warnings nor the precompiled headers of g++.
    """
    words = shlex.split(command)
    flags = ["-w"]
    for word, following in zip(words, [*words[1:], ""]):
        if word == "-isystem":
            flags += [word, following]
        elif word.startswith(("-I", "-isystem", "-D", "-U", "-std=")):
            flags.append(word)
    return flags


@dataclasses.dataclass
class Compilation:
    file: pathlib.Path  # a source, or a generated file of a unity build that includes several
    target: str  # the library or program that it belongs to
    flags: list
    sources: list  # paths in the tree


def compilations():
    for entry in json.loads((BUILD / "compile_commands.json").read_text()):
        file = pathlib.Path(entry["directory"], entry["file"]).resolve()
        is_unity = "-unity" in file.name
        names = re.findall(r"#include ?<(.*)>", file.read_text()) if is_unity else [file]
        paths = [pathlib.Path(os.path.relpath(BUILD / name, ROOT)) for name in names]
        if sources := [str(path) for path in paths if path.parts[0] in (*DIRECTORIES, "tests") and path.suffix == ".cpp"]:
            yield Compilation(file, os.path.dirname(entry["output"]), clang_flags(entry["command"]), sources)


def new_files():
    """Returns the C++ files that the last release did not have under any name, including uncommitted ones."""
    commands = (["diff", "--name-only", "--diff-filter=A", "-M", "-l0", LAST_RELEASE], ["ls-files", "--others", "--exclude-standard"])
    listed = [subprocess.check_output(["git", *command, "--", "*.[ch]pp"], cwd=ROOT, text=True) for command in commands]
    return "".join(listed).splitlines()


def by_target(paths, compiled):
    """Returns, for each target, one of its compilations and those of the paths that can be compiled like it.

    A file that the build does not compile, such as a header, goes with the source whose path is most similar.
    """
    sources = {source: compilation for compilation in compiled for source in compilation.sources}
    groups = {}
    for path in paths:
        nearest = path if path in sources else max(sources, key=lambda source: len(os.path.commonprefix([source, path])))
        groups.setdefault(sources[nearest].target, (sources[nearest], []))[1].append(path)
    return groups.values()


def is_clean(file, flags):
    """Prints the findings."""
    program = next(filter(shutil.which, VERSIONS), "clang-tidy")
    command = [program, "--quiet", f"--config-file={ROOT}/.clang-tidy", file, "--", *flags]
    done = subprocess.run(command, cwd=BUILD, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        reason = next((line for line in done.stdout.splitlines() if "error: " in line), f"exit code {done.returncode}")
        print(f"FAIL {file.name}: {reason}\n{done.stdout}{done.stderr}", flush=True)
    return done.returncode == 0


def are_clean(files):
    """Checks the keys of `files`, whose values are their flags."""
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        return all(list(pool.map(is_clean, files, files.values())))


def check_paths(paths, compiled):
    """Checks the files of each target together, because parsing the headers takes most of the time."""
    with tempfile.TemporaryDirectory() as directory:
        files = {}
        for compilation, members in by_target(paths, compiled):
            file = pathlib.Path(directory, compilation.target.replace("/", "-") + ".cpp")
            file.write_text("".join(f"#include <{ROOT / path}>\n" for path in members))
            files[file] = compilation.flags
        return are_clean(files)


def main():
    parser = argparse.ArgumentParser(prog="python3 -m tests.tidy.clang_tidy", description=__doc__)
    parser.add_argument("files", nargs="*", help="paths in the tree (default: all sources of the programs)")
    parser.add_argument("--new", action="store_true", help="the files that are new since the last release, tests included")
    options = parser.parse_args()
    compiled = list(compilations())
    if not compiled:
        parser.error(f"{BUILD} compiles no source of {ROOT}")
    if options.files or options.new:
        paths = options.files or new_files()
        is_passed = check_paths(paths, compiled)
    else:
        programs = [one for one in compiled if not one.sources[0].startswith("tests/")]
        paths = [source for one in programs for source in one.sources]
        is_passed = are_clean({one.file: one.flags for one in programs})
    print(f"clang-tidy has checked {len(paths)} files")
    return 0 if is_passed else 1


if __name__ == "__main__":
    sys.exit(main())
