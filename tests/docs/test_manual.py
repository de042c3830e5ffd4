"""Installs the manual as `meson install` does, and checks the installed files. Needs no compiler."""

import os
import subprocess

import pytest

from tests.docs import links
from tests.support.paths import ROOT
from tools.manual import without_outside_links


@pytest.fixture(scope="module")
def installed(tmp_path_factory):
    destination = tmp_path_factory.mktemp("destdir")
    command = [ROOT / "tools/manual.py", "/usr/share/doc/warren"]
    subprocess.run(command, env={**os.environ, "DESTDIR": str(destination)}, check=True)
    return destination / "usr/share/doc/warren"


def test_links_and_images_lead_to_installed_files(installed):
    dead = [f"{page.relative_to(installed)}: {link}" for page in installed.rglob("*.md") for link in links.dead_links(page)]
    assert dead == []


def test_pages_for_users_are_installed_and_those_for_contributors_are_not(installed):
    # The service and the package's postinst name the first two.
    wanted = ["README.md", "docs/guides/upgrading.md", "docs/screenshots/overview.png", "examples/work-queue/go/go.mod"]
    unwanted = ["CONTRIBUTING.md", "docs/decisions", "docs/internals", "docs/style.md", "examples/.gitignore"]
    assert [name for name in wanted + unwanted if (installed / name).exists()] == wanted


def test_only_links_that_leave_the_manual_become_text():
    kept = "[a](README.md#guides) [b](missing.txt) [c](https://example.org)\n```text\n[d](../CONTRIBUTING.md)\n```\n"
    converted = without_outside_links(ROOT / "docs/home.md", kept + "[the\nrules](../CONTRIBUTING.md#tests)")
    assert converted == kept + "the\nrules (`CONTRIBUTING.md` in the repository)"
