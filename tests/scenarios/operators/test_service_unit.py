"""The systemd unit."""

import configparser

from tests.support.paths import ROOT

# DefaultStartLimitIntervalSec and DefaultStartLimitBurst of systemd-system.conf(5).
START_LIMIT_INTERVAL_S, START_LIMIT_BURST = 10, 5


def test_restarts_never_reach_the_start_limit():
    unit = configparser.ConfigParser(strict=False, interpolation=None)
    unit.read(ROOT / "etc/warren.service.in")
    assert unit["Service"].getint("RestartSec") * START_LIMIT_BURST > START_LIMIT_INTERVAL_S
