"""Client programs in other languages.

Each prints a line 'PASS check' or 'FAIL check -- reason' for each of its checks.
"""

import os

from tests.support.paths import CACHE
from tests.support.requirements import require_file, require_programs

INSTALLER = "tests/clients/install.sh"


def environment_for(broker):
    return {**os.environ, "AMQP_HOST": broker.host, "AMQP_PORT": str(broker.port)}


def amqplib_command(version, script):
    require_programs("node")
    modules = require_file(CACHE / f"amqplib-{version}/node_modules", INSTALLER)
    return ["env", f"NODE_PATH={modules}", "node", script]


def assert_all_checks_pass(exit_code, lines):
    print(*lines, sep="\n")
    assert [line for line in lines if line.startswith("FAIL ")] == []
    assert exit_code == 0
    assert any(line.startswith("PASS ") for line in lines), "the program has run no check"
