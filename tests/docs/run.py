#!/usr/bin/python3
"""Runs the commands of the README and the guides as they are written, and checks the links and paths of all pages."""

import argparse
import concurrent.futures
import pathlib
import re
import subprocess
import sys
import tempfile

import links
import pages
import reader

ROOT = reader.ROOT
UNSHARE = ["unshare", "--map-root-user", "--net", "--uts", "--mount", "--pid", "--mount-proc", "--kill-child"]
# Pages that describe the past may name files that no longer exist.
HISTORY = ("CHANGELOG.md",)


def guides():
    return [*sorted(ROOT.glob("*.md")), *sorted(ROOT.glob("docs/*.md"))]


def all_pages():
    folders = [folder for folder in ROOT.iterdir() if folder.is_dir() and folder.name not in ("build", "var") and folder.name[0] != "."]
    found = [*ROOT.glob("*.md"), *(page for folder in folders for page in folder.rglob("*.md"))]
    return sorted(page for page in found if "node_modules" not in page.parts and page.name not in HISTORY)


def follow(page, programs):
    """Returns the number of blocks that passed, and the failure that ended the page, if any."""
    name = str(page.relative_to(ROOT))
    try:
        blocks = [block for block in pages.blocks(page.read_text()) if block.language not in pages.NOT_COMMANDS]
    except ValueError as error:
        return 0, f"FAIL {name}: {error}"
    for block in blocks:
        reason = block.marks.get("not run")
        if reason == "" or not all((ROOT / test).exists() for test in re.findall(r"\btests/[\w/.]*\w", reason or "")):
            return 0, f"FAIL {name}:{block.line}: 'not run' needs a reason, and a test that it names must exist"
    if all("not run" in block.marks for block in blocks):
        return 0, None
    with tempfile.TemporaryDirectory(prefix="warren-docs-") as folder:
        command = [*UNSHARE, sys.executable, "-B", reader.__file__, name, programs, folder]
        limit = ["timeout", "--signal=KILL", str(12 * reader.PATIENCE_S)]
        done = subprocess.run(limit + command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    passed = re.findall(r"^ok .*\n", done.stdout, re.MULTILINE)
    rest = done.stdout.removeprefix("".join(passed))
    if done.returncode != 0 and not rest.startswith("FAIL"):
        rest = f"FAIL {name}: not finished (exit code {done.returncode}) after {len(passed)} blocks\n{rest}"
    return len(passed), rest if done.returncode != 0 else None


def check_links():
    found = [f"FAIL {page.relative_to(ROOT)}: {path} does not exist" for page in all_pages() for path in links.broken(ROOT, page)]
    return (0, "\n".join(found)) if found else (1, None)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--bin", type=pathlib.Path, default=ROOT / "build/release", help="the folder with warren and warrenctl")
    parser.add_argument("--only", default="", help="a part of the name of a page, or 'links'")
    options = parser.parse_args()
    chosen = [page for page in guides() if options.only in str(page.relative_to(ROOT))]
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        results = list(pool.map(lambda page: follow(page, options.bin.resolve()), chosen))
    if options.only in ("", "links"):
        results.append(check_links())
    passed, failures = sum(count for count, _ in results), [failure for _, failure in results if failure]
    print(*failures, f"{passed} passed, {len(failures)} failed, 0 skipped", sep="\n")
    return 1 if failures or not passed else 0


if __name__ == "__main__":
    sys.exit(main())
