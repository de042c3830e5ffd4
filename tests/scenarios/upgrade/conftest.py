"""The fixtures of the upgrade scenarios."""

import pytest

from tests.scenarios.upgrade.versions import BASELINE
from tests.support.cluster import Node


@pytest.fixture
def baseline_by_default(monkeypatch):
    """Every node runs the latest release until the test sets its `version`."""
    monkeypatch.setattr(Node, "version", BASELINE)
