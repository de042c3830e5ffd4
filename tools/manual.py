#!/usr/bin/env python3
"""Defines the users' manual: the files that the site shows, and that `meson install` installs.

manual.py DIRECTORY installs the manual there, below $DESTDIR if that is set.

The pages for contributors link to sources and tests, so they are readable only in the repository. Where the manual links to
such a page, the link becomes text that names the file.
"""

import os
import pathlib
import re
import sys

ROOT = pathlib.Path(__file__).resolve().parents[1]
INCLUDED = ("README.md", "CHANGELOG.md", "compose.yaml", "docs", "examples")
FOR_CONTRIBUTORS = ("docs/decisions", "docs/internals", "docs/style.md")
# Matches code blocks too, so that the links in them are passed over.
LINK = re.compile(
    r"^ *```.*?^ *```$|\[(?P<text>(?:[^][]|\[[^][]*\])*)\]\((?![a-z]+:)(?P<path>[^)#\s]+)[^)]*\)", re.MULTILINE | re.DOTALL
)


def is_in_manual(file: pathlib.Path) -> bool:
    def is_below(names: tuple[str, ...]) -> bool:
        return any(file.is_relative_to(ROOT / name) for name in names)

    return is_below(INCLUDED) and not is_below(FOR_CONTRIBUTORS)


def target_of(page: pathlib.Path, path: str) -> pathlib.Path:
    """Returns the file to which a link leads. A directory stands for its README."""
    target = pathlib.Path(os.path.normpath(page.parent / path))
    return target / "README.md" if target.is_dir() else target


def without_outside_links(page: pathlib.Path, markdown: str) -> str:
    """Replaces the links that leave the manual. A link to a missing file stays, so that the link checks report it."""

    def replace(link: re.Match[str]) -> str:
        if not link["path"]:
            return link[0]
        target = target_of(page, link["path"])
        if is_in_manual(target) or not target.exists():
            return link[0]
        return f"{link['text']} (`{target.relative_to(ROOT)}` in the repository)"

    return LINK.sub(replace, markdown)


def manual_files() -> list[pathlib.Path]:
    """Leaves out hidden files, and what building the examples has created."""
    ignored = [".*", "__pycache__", "node_modules", *(ROOT / "examples/.gitignore").read_text().split()]

    def walk(path: pathlib.Path) -> list[pathlib.Path]:
        if not is_in_manual(path) or any(path.match(pattern.strip("/")) for pattern in ignored):
            return []
        return [file for child in sorted(path.iterdir()) for file in walk(child)] if path.is_dir() else [path]

    return [file for name in INCLUDED for file in walk(ROOT / name)]


def install(directory: pathlib.Path) -> None:
    for source in manual_files():
        content = source.read_bytes()
        if source.suffix == ".md":
            content = without_outside_links(source, content.decode()).encode()
        target = directory / source.relative_to(ROOT)
        target.parent.mkdir(parents=True, exist_ok=True)
        target.write_bytes(content)


if __name__ == "__main__":
    if len(sys.argv) != 2 or sys.argv[1].startswith("-"):
        sys.exit("usage: tools/manual.py DIRECTORY")
    install(pathlib.Path(os.environ.get("DESTDIR", "") + sys.argv[1]))
