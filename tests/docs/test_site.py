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
from tools.manual import is_in_manual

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
# What newcomers search for, and the page that must be among the first three results.
SEARCHES = {
    "differences from RabbitMQ": "reference/differences",
    "lazy queues": "reference/differences",
    "cluster operator": "reference/differences",
    "too many open files": "guides/troubleshooting",
    "reset admin password": "guides/troubleshooting",
    "inequivalent arg": "guides/troubleshooting",
    "Terraform": "guides/definitions",
    "Ansible": "guides/definitions",
    "Testcontainers": "guides/installing",
    "backpressure": "guides/confirms-and-acks",
    "poison message": "guides/retries",
    "rolling upgrade": "guides/upgrading",
    "rotate TLS certificate": "guides/security",
    "high availability": "guides/high-availability",
    "authentication": "guides/logins",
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


@pytest.fixture(scope="module")
def search_results(site):
    """The best location on each page that a query finds, in the order in which the site shows them."""
    require_programs("node")
    command = ["node", ROOT / "tests/docs/search.js", site, *SEARCHES]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr
    return json.loads(done.stdout)


@pytest.mark.parametrize("query", SEARCHES)
def test_search_finds_the_answer_among_the_first_three_results(search_results, query):
    found = search_results[query]
    pages = [location.partition("#")[0].rstrip("/") for location in found]
    assert SEARCHES[query] in pages[:3], f"the first results for '{query}' are {found[:6]}"


def test_search_covers_tutorials_guides_and_reference_but_not_the_changelog(site):
    index = json.loads((site / "search/search_index.json").read_text())
    parts = {entry["location"].partition("/")[0] for entry in index["docs"] if "#" in entry["location"]}
    assert parts >= {"tutorials", "guides", "reference"} and "repository" not in parts


def test_pages_for_contributors_are_not_on_the_site(site):
    names = ("decisions", "internals", "style", "repository/ARCHITECTURE", "repository/CONTRIBUTING", "repository/tests")
    assert [name for name in names if (site / name).exists()] == []


def test_links_and_images_lead_to_files_of_the_site(site):
    dead = [
        f"{page.relative_to(site)}: {path}"
        for page in site.rglob("index.html")
        for path in re.findall(r'<(?:a|img|link)\b[^>]* (?:href|src)="(?![a-z]+:)([^"#]+)', page.read_text())
        if not (page.parent / path).exists()
    ]
    assert dead == []


def test_navigation_uses_the_headings_of_generated_pages(site):
    assert re.search(r'href="reference/http-api/"[^>]*>\s*(<span[^>]*>\s*)?HTTP API', (site / "index.html").read_text())


def test_navigation_leads_to_every_page(site):
    home = (site / "index.html").read_text()
    pages = [page.relative_to(ROOT / "docs") for page in ROOT.glob("docs/**/*.md") if is_in_manual(page)]
    directories = {str(page.with_suffix("")) for page in pages} - {"home", "README"} | {"contents"}  # "contents" is docs/README.md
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
