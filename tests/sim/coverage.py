#!/usr/bin/env python3
"""Reports which functions of the message core the usual seeds of the simulators reach.

Each function in DIRECTORIES must be reached, or be listed in unreached.toml with a reason. Lambdas count as parts of their functions.
The last line is 'N passed, N failed, N skipped'; a function is a test.
"""

import argparse
import collections
import dataclasses
import fnmatch
import json
import os
import pathlib
import re
import subprocess
import sys
import tomllib

HERE = pathlib.Path(__file__).resolve().parent
DIRECTORIES = ("shard/", "mirror/", "cluster/", "broker/queue/")
PROGRAMS = ("cluster-sim", "warren-sim", "tests/cluster/raft/sim/raft-sim")


@dataclasses.dataclass
class Function:
    path: str  # relative to the top of the sources
    name: str  # without namespaces of the project, template arguments and parameters
    is_reached: bool = False


def output_of(*words, text=None):
    return subprocess.run(list(map(str, words)), input=text, stdout=subprocess.PIPE, text=True, check=True).stdout


def llvm_tool(directory, name):
    """Returns the tool that belongs to the compiler of this build. Each version of LLVM reads only its own raw profiles."""
    command = json.loads((directory / "compile_commands.json").read_text())[0]["command"]
    return name + re.search(r"clang\+\+(-\d+|)", command)[1]


def run_seeds(directory, profile):
    """Runs the seeds of tools/test, and merges their counters into `profile`."""
    raw = directory / "raw-profiles"
    for old in raw.glob("*"):
        old.unlink()
    seeds = [sys.executable, directory.parents[1] / "tests/sim/seeds.py", "run", directory, "--chosen"]
    subprocess.run(seeds, env=os.environ | {"LLVM_PROFILE_FILE": f"{raw}/%m.profraw"}, stdout=sys.stderr, check=True)
    output_of(llvm_tool(directory, "llvm-profdata"), "merge", "-o", profile, *raw.glob("*"))


def short_name(demangled):
    """Turns 'void warren::shard::Host::on<int>(Tick&) const' into 'Host::on'."""
    name = demangled.replace("(anonymous namespace)::", "").replace("[abi:cxx11]", "")
    name, operator, symbol = re.fullmatch(r"(.*?)(?:(operator)\b(\(\)|[^(]*).*)?", name).groups("")
    while (shorter := re.sub(r"<[^<>]*>", "", name)) != name:
        name = shorter
    name = name.split("(")[0].split(" ")[-1] + operator + symbol
    return re.sub(r"^([a-z_]+::)+", "", name)


def read_functions(directory, profile):
    """Returns each function in DIRECTORIES once. A template is reached if any of its instances is."""
    first, *others = (directory / program for program in PROGRAMS)
    export = [llvm_tool(directory, "llvm-cov"), "export", "-skip-expansions", "-instr-profile", profile, first]
    records = json.loads(output_of(*export, *(f"-object={other}" for other in others)))["data"][0]["functions"]
    # The symbol of a function with internal linkage is prefixed with the name of its file.
    names = output_of("c++filt", "--no-recurse-limit", text="\n".join(re.split("[:;]", record["name"])[-1] for record in records)).splitlines()
    functions = {}
    for record, name in zip(records, names, strict=True):
        path = os.path.relpath(directory / record["filenames"][0], directory.parents[1])
        if not path.startswith(DIRECTORIES) or is_lambda(name):
            continue
        line, column = record["regions"][0][:2]
        functions.setdefault((path, line, column), Function(path, short_name(name))).is_reached |= record["count"] > 0
    return [functions[place] for place in sorted(functions)]


def is_lambda(demangled):
    while (shorter := re.sub(r"<[^<>]*>|\([^()]*\)", "", demangled)) != demangled:
        demangled = shorter
    return re.search(r"(\{lambda#\d+\}|\$_\d+)::(operator|__invoke)", demangled) is not None


def reason_for(function, groups):
    """Returns the name of the first group in unreached.toml that lists the function, or None."""
    for group, row in groups.items():
        for path, names in row["functions"].items():
            if fnmatch.fnmatchcase(function.path, path) and (names == "*" or function.name in names.split()):
                return group
    return None


def unlinked_sources(directory, functions):
    """Returns a Function for each source file that is in no simulator, and therefore has no counters."""
    root = directory.parents[1]
    sources = {str(path.relative_to(root)) for name in DIRECTORIES for path in (root / name).rglob("*.cpp")}
    return [Function(path, "*") for path in sorted(sources - {function.path for function in functions})]


def print_table(functions):
    print(f"{'directory':14} functions reached")
    for prefix in (*DIRECTORIES, DIRECTORIES):
        inside = [function for function in functions if function.path.startswith(prefix)]
        reached = sum(function.is_reached for function in inside)
        print(f"{'all' if prefix == DIRECTORIES else prefix:14} {len(inside):9} {reached:7} {reached / len(inside):6.1%}")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("directory", type=pathlib.Path, help="of the build that `tools/build coverage` has made")
    parser.add_argument("--reuse", action="store_true", help="report on the counters of the last run, without running seeds")
    options = parser.parse_args()
    directory = options.directory.resolve()
    profile = directory / "seeds.profdata"
    if not options.reuse:
        run_seeds(directory, profile)
    functions = read_functions(directory, profile)
    print_table(functions)

    functions += unlinked_sources(directory, functions)
    groups = tomllib.loads((HERE / "unreached.toml").read_text())
    unreached = [(reason_for(function, groups), function) for function in functions if not function.is_reached]
    counts = collections.Counter(group for group, _ in unreached)
    for group, row in groups.items():
        print(f"{counts[group]:5} not reached: {row['reason']}")
    for group, function in unreached:
        if group is None:
            print(f"FAIL {function.path}: {function.name} -- no seed reaches it, and unreached.toml gives no reason")
    print(f"{len(functions) - counts[None]} passed, {counts[None]} failed, 0 skipped")
    return 1 if counts[None] else 0


if __name__ == "__main__":
    sys.exit(main())
