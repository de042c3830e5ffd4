#!/usr/bin/env python3
"""Checks that the seeds of the mix `overload` still reach the code that runs only under overload.

A change to a threshold or a workload can silently stop seeds from overloading a node, and they would all still pass. This check
runs the simulator in gdb, with a temporary breakpoint on each function below. It needs no special build, unlike coverage.py.
The last line is 'N passed, N failed, N skipped'; a function is a test.
"""

import argparse
import pathlib
import re
import subprocess
import sys
import tempfile

import seeds

# A breakpoint misses calls that the optimiser has inlined. If a function fails for that reason, coverage.py shows it as reached.
FUNCTIONS = (
    "SessionHost::pause_publisher",
    "SessionHost::use_own_credit",
    "Replicator::leave_overloaded_behind",
    "dead_letters::DeadLetterPublisher::park",
    "dead_letters::Turns::continue_route",
    "InternalPublisher::publish_waiting",
    "IncompleteMessages::next_for_turn",
    "divide_memory",
    "MessageJob::step",
    "MessageInspector::cancel_job",
    "Verification::run",
    "Verification::record_difference",
    "QueueExport::next_piece",
)


def symbols_of(program):
    """Returns {function: its symbols}. The compiler may emit several specialised copies of a function."""
    listings = (subprocess.run(["nm", "--no-sort", *option, program], capture_output=True, text=True, check=True) for option in ([], ["-C"]))
    found = {function: [] for function in FUNCTIONS}
    for raw, readable in zip(*(listing.stdout.splitlines() for listing in listings), strict=True):
        name = re.fullmatch(r"\w+ [tTW] warren::\w+::([\w:]+)(\[abi:\w+\])?\([^{]*", readable)
        if name and name[1] in found and ".cold" not in raw:
            found[name[1]].append(raw.split()[-1])
    return found


def entered(command, symbols):
    """Runs the command until it has entered all functions, or until it ends. Returns those that it has entered."""
    lines = ["set $missing = " + str(len(symbols))]
    for number, (function, copies) in enumerate(symbols.items()):
        lines += [f"set $seen{number} = 0"]
        for symbol in copies:
            lines += [f"tbreak *'{symbol}'", "commands", "silent", f"echo entered {function}\\n"]
            lines += [f"set $missing -= !$seen{number}++", "if $missing", "continue", "end", "end"]
    with tempfile.NamedTemporaryFile("w") as script:
        script.write("\n".join([*lines, "run", ""]))
        script.flush()
        done = subprocess.run(["gdb", "-nx", "-batch", "-x", script.name, "--args", *command], capture_output=True, text=True, check=False)
    print(done.stderr, end="", file=sys.stderr)
    return set(re.findall(r"^entered (\S+)$", done.stdout, re.MULTILINE))


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("directory", type=pathlib.Path, help="of the build")
    command = seeds.command(parser.parse_args().directory, "overload", 1, seeds.USUAL_COUNTS["overload"])
    missed = set(FUNCTIONS) - entered(command, symbols_of(command[0]))
    for function in sorted(missed):
        print(f"FAIL {function} -- not entered by {' '.join(command)}")
    print(f"{len(FUNCTIONS) - len(missed)} passed, {len(missed)} failed, 0 skipped")
    return 1 if missed else 0


if __name__ == "__main__":
    sys.exit(main())
