"""Runs clang-tidy with the checks of .clang-tidy on the sources of the programs, as the build compiles them."""

import argparse
import concurrent.futures
import dataclasses
import json
import math
import os
import pathlib
import re
import resource
import shlex
import shutil
import signal
import subprocess
import sys

from tests.support.paths import BUILD, ROOT
from tests.tidy.modules import DIRECTORIES

VERSIONS = ("clang-tidy-16", "clang-tidy-19", "clang-tidy-18")  # as in install.sh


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
    flags: list
    sources: list  # paths in the tree


def compilations():
    """Yields those of the build that have sources of a module."""
    for entry in json.loads((BUILD / "compile_commands.json").read_text()):
        file = pathlib.Path(entry["directory"], entry["file"]).resolve()
        is_unity = "-unity" in file.name
        names = re.findall(r"#include ?<(.*)>", file.read_text()) if is_unity else [file]
        paths = [pathlib.Path(os.path.relpath(BUILD / name, ROOT)) for name in names]
        if sources := [str(path) for path in paths if path.parts[0] in DIRECTORIES and path.suffix == ".cpp"]:
            yield Compilation(file, clang_flags(entry["command"]), sources)


def changed_files():
    """Returns what the last commit and the working tree have changed. A header stands for the source of its name."""
    done = subprocess.run(
        ["git", "diff", "--name-only", "HEAD~"], cwd=ROOT, capture_output=True, text=True, check=False
    )
    if done.returncode != 0:
        print("git knows no previous commit, so no source counts as changed")
    return {name.replace(".hpp", ".cpp") for name in done.stdout.splitlines()}


def is_clean(path, flags, cpu_seconds=None):
    """Prints the findings. Returns None if the CPU time was too short."""
    program = next(filter(shutil.which, VERSIONS), "clang-tidy")
    limit = ["prlimit", f"--cpu={math.ceil(cpu_seconds)}"] if cpu_seconds else []
    command = [*limit, program, "--quiet", f"--config-file={ROOT}/.clang-tidy", ROOT / path, "--", *flags]
    done = subprocess.run(command, cwd=BUILD, capture_output=True, text=True, check=False)
    if cpu_seconds and done.returncode == -signal.SIGKILL:
        return None
    if done.returncode != 0:
        reason = next((line for line in done.stdout.splitlines() if "error: " in line), f"exit code {done.returncode}")
        print(f"FAIL {path}: {reason}\n{done.stdout}{done.stderr}", flush=True)
    return done.returncode == 0


def check_within(files, cpu_seconds):
    """Checks one file after the other, until the CPU time is used up."""
    for path, flags in files.items():
        usage = resource.getrusage(resource.RUSAGE_CHILDREN)
        left = cpu_seconds - usage.ru_utime - usage.ru_stime
        if left <= 0 or (result := is_clean(path, flags, left)) is None:
            return
        yield result


def main():
    parser = argparse.ArgumentParser(prog="python3 -m tests.tidy.clang_tidy", description=__doc__)
    parser.add_argument("files", nargs="*", help="paths in the tree (default: all sources)")
    parser.add_argument("--changed", action="store_true", help="the files of the last commit and the working tree")
    parser.add_argument("--cpu-seconds", type=int, help="leave out the files that remain after this CPU time")
    options = parser.parse_args()
    compiled = list(compilations())
    sources = {path: compilation.flags for compilation in compiled for path in compilation.sources}
    if not sources:
        parser.error(f"{BUILD} compiles no source of {ROOT}")
    if unknown := set(options.files) - sources.keys():
        parser.error(f"{BUILD} does not compile {', '.join(sorted(unknown))}")
    if options.files or options.changed:
        chosen = options.files or changed_files()
        files = {path: flags for path, flags in sources.items() if path in chosen}
    else:
        files = {compilation.file: compilation.flags for compilation in compiled}  # parses the headers less often
    if options.cpu_seconds:
        results = list(check_within(files, options.cpu_seconds))
    else:
        with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
            results = list(pool.map(is_clean, files, files.values()))
    print(f"clang-tidy has checked {len(results)} of {len(files)} files")
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
