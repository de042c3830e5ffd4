"""Hooks for MkDocs, with which the same files are readable in the repository and on the site (mkdocs.yml).

The site contains the manual that manual.py defines. Its files outside docs/, such as the changelog or an example, become
pages below repository/.

A repository shows docs/README.md first, which lists all pages. The site begins with docs/home.md instead.
"""

import json
import os
import pathlib
import re
import sys

from mkdocs.structure.files import File

# MkDocs loads this file by its path, so the repository is not on the module search path.
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from tools.manual import ROOT, is_in_manual, target_of, without_outside_links  # noqa: E402

DOCS = ROOT / "docs"
HOME = ROOT / "docs/home.md"
OVERVIEW_OF_CHANGES = ROOT / "docs/reference/differences.md"
RENAMED = {HOME: "index", ROOT / "docs/README.md": "contents"}
# A paragraph that is only a link to a section of the README. The home page shows that section instead.
QUOTE = re.compile(r"(?<=\n\n)\[(?P<title>[^]]+)\]\(\.\./README\.md#[\w-]+\)$", re.MULTILINE)
# Matches code blocks too, so that the links in them are passed over.
LINK = re.compile(r"^ *```.*?^ *```$|\]\((?![a-z]+:)(?P<path>[^)#\s]+)", re.MULTILINE | re.DOTALL)
TITLE = re.compile(r"^# (.+)$", re.MULTILINE)
# The README, the changelog and the examples repeat the terms of the guides, and would outrank the pages that explain them.
NOT_SEARCHED = "repository/"


def site_path(file):
    """Returns the path by which MkDocs knows a file of the repository."""
    if file in RENAMED:
        return f"{RENAMED[file]}.md"
    if file.is_relative_to(DOCS):
        return str(file.relative_to(DOCS))
    return f"repository/{file.relative_to(ROOT)}" + ("" if file.suffix == ".md" else ".md")


def linked_files(page):
    if page.suffix != ".md":
        return []
    targets = [target_of(page, link["path"]) for link in LINK.finditer(page.read_text()) if link["path"]]
    return [target for target in targets if target.is_file() and is_in_manual(target)]


def github_anchor(title, _separator):
    return re.sub(r"[^\w -]", "", title.lower()).replace(" ", "-")


def on_config(config):
    config["mdx_configs"].setdefault("toc", {})["slugify"] = github_anchor


def site_file(source, config):
    file = File(site_path(source), config["docs_dir"], config["site_dir"], config["use_directory_urls"])
    file.abs_src_path = str(source)
    return file


def on_files(files, config):
    for file in list(files):
        source = pathlib.Path(file.abs_src_path).resolve()
        if source.is_relative_to(DOCS) and not is_in_manual(source):
            files.remove(file)
    for source in RENAMED:
        files.remove(files.get_file_from_path(source.name))
        files.append(site_file(source, config))
    unvisited = [page for page in DOCS.rglob("*.md") if is_in_manual(page)]
    while unvisited:
        for target in linked_files(unvisited.pop()):
            if files.get_file_from_path(site_path(target)) is None:
                files.append(site_file(target, config))
                unvisited.append(target)
    return files


def quoted_section(quote):
    """Returns a section of the README without its title, and with links that are right for a page in docs/."""
    _, section = (ROOT / "README.md").read_text().split(f"\n## {quote['title']}\n")
    return LINK.sub(lambda link: f"](../{link['path']}" if link["path"] else link[0], section.partition("\n## ")[0])


def on_page_markdown(markdown, page, **_):
    source = pathlib.Path(page.file.abs_src_path)
    if source.suffix != ".md":
        return f"# {source.relative_to(ROOT)}\n\n````{source.suffix[1:] or 'text'}\n{source.read_text()}````\n"

    # MkDocs 1.4 derives the title from the file name if a comment precedes the heading, as in the generated references.
    if markdown.startswith("<!--"):
        page.title = TITLE.search(markdown)[1]

    if source == OVERVIEW_OF_CHANGES:
        page.meta["hide"] = ["toc"]  # its tables need the width

    if source == HOME:
        page.meta["hide"] = ["navigation", "toc"]
        markdown = QUOTE.sub(quoted_section, markdown)

    def on_site(link):
        if not link["path"]:
            return link[0]
        return "](" + os.path.relpath(site_path(target_of(source, link["path"])), os.path.dirname(site_path(source)))

    return LINK.sub(on_site, without_outside_links(source, markdown))


def on_post_build(config):
    """Removes pages from the search index. The theme's own option for this needs a newer version than Debian 12 has."""
    path = pathlib.Path(config["site_dir"], "search/search_index.json")
    index = json.loads(path.read_text())
    index["docs"] = [entry for entry in index["docs"] if not entry["location"].startswith(NOT_SEARCHED)]
    path.write_text(json.dumps(index))
