"""Hooks for MkDocs, with which the same files are readable in the repository and on the site (mkdocs.yml).

Pages link to files outside docs/, such as ARCHITECTURE.md or an example. The site has each of these as a page below
repository/, so that no link leads nowhere.

A repository shows docs/README.md first, which lists all pages. The site begins with docs/home.md instead.
"""

import json
import os
import pathlib
import re

from mkdocs.structure.files import File

ROOT = pathlib.Path(__file__).resolve().parents[1]
DOCS = ROOT / "docs"
HOME = ROOT / "docs/home.md"
RENAMED = {HOME: "index", ROOT / "docs/README.md": "contents"}
# A paragraph that is only a link to a section of the README. The home page shows that section instead.
QUOTE = re.compile(r"(?<=\n\n)\[(?P<title>[^]]+)\]\(\.\./README\.md#[\w-]+\)$", re.MULTILINE)
# Matches code blocks too, so that the links in them are passed over.
LINK = re.compile(r"^ *```.*?^ *```$|\]\((?![a-z]+:)(?P<path>[^)#\s]+)", re.MULTILINE | re.DOTALL)
# Pages that repeat the terms of the guides so often that they would outrank them: decision records, test results, and the
# sources and module READMEs below repository/.
NOT_SEARCHED = re.compile(
    r"decisions/|reference/(conformance|differences|everyday-events|reliability)/|repository/(?!(ARCHITECTURE|CHANGELOG|CONTRIBUTING)/)"
)


def target_of(page, path):
    """Returns the file to which a link leads. A directory stands for its README."""
    target = pathlib.Path(os.path.normpath(page.parent / path))
    return target / "README.md" if target.is_dir() else target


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
    return [target for target in targets if target.is_file()]


def github_anchor(title, _separator):
    return re.sub(r"[^\w -]", "", title.lower()).replace(" ", "-")


def expand_directories(entry):
    """Replaces each entry of the navigation that ends with a slash by the pages of that directory."""
    if isinstance(entry, list):
        return [expand_directories(one) for one in entry]
    if isinstance(entry, dict):
        return {title: expand_directories(one) for title, one in entry.items()}
    if not entry.endswith("/"):
        return entry
    pages = sorted((DOCS / entry).glob("*.md"), key=lambda page: (page.name != "README.md", page.name))
    return [site_path(page) for page in pages]


def on_config(config):
    config["mdx_configs"].setdefault("toc", {})["slugify"] = github_anchor
    config["nav"] = expand_directories(config["nav"])


def site_file(source, config):
    file = File(site_path(source), config["docs_dir"], config["site_dir"], config["use_directory_urls"])
    file.abs_src_path = str(source)
    return file


def on_files(files, config):
    for source in RENAMED:
        files.remove(files.get_file_from_path(source.name))
        files.append(site_file(source, config))
    unvisited = list(DOCS.rglob("*.md"))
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

    if source == HOME:
        page.meta["hide"] = ["navigation", "toc"]
        markdown = QUOTE.sub(quoted_section, markdown)

    def on_site(link):
        if not link["path"]:
            return link[0]
        return "](" + os.path.relpath(site_path(target_of(source, link["path"])), os.path.dirname(site_path(source)))

    return LINK.sub(on_site, markdown)


def on_post_build(config):
    """Removes pages from the search index. The theme's own option for this needs a newer version than Debian 12 has."""
    path = pathlib.Path(config["site_dir"], "search/search_index.json")
    index = json.loads(path.read_text())
    index["docs"] = [entry for entry in index["docs"] if not NOT_SEARCHED.match(entry["location"])]
    path.write_text(json.dumps(index))
