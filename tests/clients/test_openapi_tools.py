"""Tools that know only docs/reference/openapi.json work with a real node: Schemathesis, and a generated client."""

import copy
import json
import subprocess
import sys

import pytest

from tests.clients.described_api import FILE, SPEC, populated
from tests.support.api import single
from tests.support.paths import CACHE, ROOT
from tests.support.requirements import require_file

# After this, the password of the test is wrong.
EXCLUDED = "change_own_password"
CHECKS = "not_a_server_error,status_code_conformance,content_type_conformance,response_schema_conformance"
EXAMPLES_PER_ROUTE = 15
# Status 503 is the regular answer of a failed health check.
SETTINGS = f"""
hooks = "{ROOT}/tests/clients/schemathesis_hooks.py"
[checks.not_a_server_error]
expected-statuses = ["2xx", "3xx", "4xx", "503"]
"""


def run_tool(directory, *words, **variables):
    """Runs Python with only the packages of the tools, and those in the directory."""
    tools = require_file(CACHE / "openapi-tools", "tests/clients/install.sh --openapi-tools")
    environment = {"PYTHONPATH": f"{tools}:{directory}", "LC_ALL": "C.UTF-8", **variables}
    command = [sys.executable, "-S", *words]
    done = subprocess.run(command, cwd=directory, env=environment, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr


def without_default_responses():
    """The response `default` would let every status pass."""
    spec = copy.deepcopy(SPEC)
    for item in spec["paths"].values():
        for route in item.values():
            del route["responses"]["default"]
    return spec


# Each method gets a new node, so that none finds the objects removed by another one.
@pytest.mark.parametrize("method", ["GET", "PUT", "POST", "DELETE"])
def test_generated_requests_get_described_responses_and_the_node_survives(cluster, tmp_path, method):
    api = populated(cluster)
    (tmp_path / "schemathesis.toml").write_text(SETTINGS)
    (tmp_path / "openapi.json").write_text(json.dumps(without_default_responses()))
    options = {
        "--url": f"http://127.0.0.1:{api.node.http_port}",
        "--auth": api.login,
        "--include-method": method,
        "--exclude-operation-id": EXCLUDED,
        "--checks": CHECKS,
        "--phases": "coverage,fuzzing",
        "--max-examples": EXAMPLES_PER_ROUTE,
        "--seed": 1,
        "--generation-with-security-parameters": "false",
        "--suppress-health-check": "all",
        "--request-timeout": 30,
    }
    words = [f"{name}={value}" for name, value in options.items()]
    run_tool(tmp_path, "-m", "schemathesis.cli", "run", "openapi.json", "--no-shrink", *words, NODE_NAME=api.node.name)
    assert api.get("whoami")["name"] == "guest"


def test_generated_client_has_every_route_and_moves_a_message(cluster, tmp_path):
    # Without hooks, the generator needs no formatter.
    (tmp_path / "generator.json").write_text(json.dumps({"post_hooks": []}))
    options = [f"--path={FILE}", "--config=generator.json", "--meta=none", "--output-path=warren_client"]
    run_tool(tmp_path, "-m", "openapi_python_client", "generate", "--fail-on-warning", *options)
    run_tool(tmp_path, ROOT / "tests/clients/openapi_client.py", str(single(cluster).node.http_port))
