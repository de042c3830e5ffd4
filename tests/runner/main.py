"""Builds Warren and tests it. The last line is 'N passed, N failed, N skipped'; build/test-logs has the output of each step."""

import argparse
import pathlib
import re
import signal
import sys

from tests.runner import steps
from tests.runner.schedule import Schedule, with_prerequisites


def main():
    parser = argparse.ArgumentParser(prog="tools/test", description=__doc__)
    parser.add_argument(
        "--ci", action="store_true", help="add ASan, UBSan, all clients, crashes and the browser; a skip fails"
    )
    parser.add_argument(
        "--all", action="store_true", help="add to --ci: fresh seeds, TSan, mutants, package and upgrade"
    )
    parser.add_argument(
        "--only", metavar="PATTERN", help="run the steps whose whole name matches, of any level, and what they need"
    )
    parser.add_argument("--list", action="store_true", help="print the steps with their commands, and exit")
    options = parser.parse_args()
    is_complete = options.ci or options.all
    chosen = steps.basic(has_units=options.all or not options.ci)
    chosen += steps.continuous() if is_complete or options.only else []
    chosen += steps.remaining() if options.all or options.only else []
    if options.only:
        chosen = with_prerequisites(chosen, [step.name for step in chosen if re.fullmatch(options.only, step.name)])
        if not chosen:
            parser.error(f"no step is called '{options.only}'; see tools/test --all --list")
    if options.list:
        print("\n".join(f"{step.name:24} {step.command}" for step in chosen))
        return 0
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    print("Each step prints a line when it ends. The first build takes some minutes.")
    total = Schedule(chosen, steps.LANES, pathlib.Path("build/test-logs"), allows_skips=not is_complete).run()
    print(f"{total.passed} passed, {total.failed} failed, {total.skipped} skipped")
    return 1 if total.failed else 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except KeyboardInterrupt:
        sys.exit(130)
