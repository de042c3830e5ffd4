"""Finds links and paths in the pages that lead nowhere."""

import re

CODE_BLOCK = re.compile(r"^ *```.*?^ *```$", re.MULTILINE | re.DOTALL)
LINK = re.compile(r"\]\((?![a-z]+:)([^)#]*)(?:#([^)]*))?\)")
# The first word between backticks, if it has a slash or names a page.
PATH = re.compile(r"`([\w.-]+/[\w./*-]*|[\w-]+\.md)(?:[ :][^`]*)?`")
PLACEHOLDER = re.compile(r"/[A-Z]{2,}(?![A-Z]*\.md)")


def anchors(page):
    titles = re.findall(r"^#+ (.*)$", CODE_BLOCK.sub("", page.read_text()), re.MULTILINE)
    return {re.sub(r"[^\w -]", "", title.lower()).replace(" ", "-") for title in titles}


def exists(directory, path):
    """A unit may be named without .hpp or .py."""
    return any(directory.glob(path.rstrip("/"))) or any(directory.glob(path.rstrip("/") + ".*"))


def dead_links(page):
    """Yields the links of `page` whose file or heading does not exist."""
    for path, anchor in LINK.findall(CODE_BLOCK.sub("", page.read_text())):
        target = page.parent / path if path else page
        if not target.exists() or (anchor and anchor not in anchors(target)):
            yield f"{path}#{anchor}" if anchor else path


def broken(root, page):
    """Yields what `page` names but the tree lacks.

    A path counts if its first part is a directory of the tree or beside the page.
    """
    yield from dead_links(page)
    for path in PATH.findall(CODE_BLOCK.sub("", page.read_text())):
        first = path.partition("/")[0]
        if first in ("build", "var", "..") or path.startswith("./") or PLACEHOLDER.search(path):
            continue
        directories = [directory for directory in (root, page.parent) if path.endswith(".md") or (directory / first).is_dir()]
        if directories and not any(exists(directory, path) for directory in directories):
            yield path
