"""Runs the commands of the README and the guides as they are written, and checks the links and paths of all pages."""

import re

import pytest

from tests.docs import links, pages
from tests.docs.running import follow
from tests.support.paths import ROOT

# test_sequels.py runs these pages, which need large downloads.
SLOW = ("docs/guides/spring.md",)
# Pages that describe the past may name files that no longer exist.
HISTORY = ("CHANGELOG.md",)
# The directories of docs whose pages are for users.
PARTS = ("", "tutorials/", "guides/", "reference/")


def guides():
    return [*sorted(ROOT.glob("*.md")), *sorted(page for part in PARTS for page in ROOT.glob(f"docs/{part}*.md"))]


def all_pages():
    directories = [
        directory
        for directory in ROOT.iterdir()
        if directory.is_dir() and directory.name not in ("build", "var") and directory.name[0] != "."
    ]
    found = [*ROOT.glob("*.md"), *(page for directory in directories for page in directory.rglob("*.md"))]
    return sorted(page for page in found if "node_modules" not in page.parts and page.name not in HISTORY)


def name_of(page):
    return str(page.relative_to(ROOT))


@pytest.mark.parametrize("page", guides(), ids=name_of)
def test_commands_work_as_written(page):
    blocks = [block for block in pages.blocks(page.read_text()) if block.is_command]
    for block in blocks:
        reason = block.marks.get("not run")
        assert reason != "", f"line {block.line}: 'not run' needs a reason"
        for test in re.findall(r"\btests/[\w/.]*\w", reason or ""):
            assert (ROOT / test).exists(), f"line {block.line} names a test that does not exist"
    if name_of(page) not in SLOW and any("not run" not in block.marks for block in blocks):
        follow(name_of(page))


def test_links_and_paths_exist():
    assert [f"{name_of(page)}: {path}" for page in all_pages() for path in links.broken(ROOT, page)] == []
