"""The two builds of run.sh: the latest release, and the next version."""

import os
import pathlib

import pytest

BASELINE = pathlib.Path(os.environ.get("WARREN_BASELINE", "")).resolve()
NEXT = pathlib.Path(os.environ.get("WARREN_NEXT", "")).resolve()

needs_versions = pytest.mark.skipif(
    "WARREN_NEXT" not in os.environ, reason="needs the next version; run tests/scenarios/upgrade/run.sh"
)
starts_with_baseline = pytest.mark.usefixtures("baseline_by_default")
