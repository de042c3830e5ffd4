"""Builds the site, and checks it and the words of the pages for users."""

import html
import json
import re
import subprocess
import sys

import pytest

from tests.docs.links import CODE_BLOCK
from tests.support.paths import ROOT
from tests.support.requirements import require_programs

# Words of the implementation, by their anchors in the glossary.
INTERNAL_WORDS = {
    "catalog": "catalogs?",
    "chunk": "chunks?",
    "controller": "controller",
    "epoch": "epochs?",
    "generation": "generations?",
    "lane": "lanes?",
    "scrub": "scrub",
    "shard": "shards?",
    "wal": "WAL",
}
# Python-Markdown is stricter than the viewers of repositories: it leaves a list or table without a blank line as text.
UNCONVERTED = re.compile(r"<(?:p|li)>(?:(?!</?(?:p|li|pre|ul|ol)\b).)*?\n *(?:```|- |1\. |\| ---).{0,60}", re.DOTALL)


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    require_programs("mkdocs")
    directory = tmp_path_factory.mktemp("site")
    command = [sys.executable, "-m", "mkdocs", "build", "--strict", "--site-dir", directory]
    done = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr
    return directory


def pages_for_users():
    return sorted([*ROOT.glob("docs/tutorials/*.md"), *ROOT.glob("docs/guides/*.md")])


def test_search_finds_the_sections_of_all_four_parts(site):
    index = json.loads((site / "search/search_index.json").read_text())
    parts = {entry["location"].partition("/")[0] for entry in index["docs"] if "#" in entry["location"]}
    assert parts >= {"tutorials", "guides", "reference", "internals"}


def test_search_leaves_out_decision_records_and_test_pages(site):
    index = json.loads((site / "search/search_index.json").read_text())
    hidden = ("decisions/", "reference/conformance/", "repository/tests/")
    assert [entry["location"] for entry in index["docs"] if entry["location"].startswith(hidden)] == []


def test_navigation_leads_to_every_page(site):
    home = (site / "index.html").read_text()
    pages = [page.relative_to(ROOT / "docs") for page in ROOT.glob("docs/**/*.md") if page.name != "README.md"]
    directories = {str(page.with_suffix("")) for page in pages} - {"home"} | {"contents"}  # "contents" is docs/README.md
    assert [directory for directory in sorted(directories) if f'href="{directory}/"' not in home] == []


def test_home_page_has_the_figures_of_the_readme(site):
    figures = re.findall(r"\| ([\d,.]+ ×) \|", (ROOT / "README.md").read_text())
    home = (site / "index.html").read_text()
    assert figures and [figure for figure in figures if f">{figure}</td>" not in home] == []


def test_lists_tables_and_code_blocks_are_converted(site):
    left = {
        str(page.relative_to(site)): html.unescape(found[0][-100:])
        for page in site.rglob("*.html")
        if (found := UNCONVERTED.search(page.read_text()))
    }
    assert left == {}


def test_pages_for_users_link_internal_words_to_the_glossary():
    unexplained = []
    for page in pages_for_users():
        text = page.read_text()
        prose = re.sub(r"<!--.*?-->|`[^`]*`|\]\([^)]*\)", "", CODE_BLOCK.sub("", text), flags=re.DOTALL)
        for anchor, word in INTERNAL_WORDS.items():
            if re.search(rf"\b{word}\b", prose, re.IGNORECASE) and f"glossary.md#{anchor})" not in text:
                unexplained.append(f"{page.name}: {anchor}")
        unexplained += [f"{page.name}: {number}" for number in re.findall(r"[Dd]ecisions? \d+", prose)]
    assert unexplained == []
