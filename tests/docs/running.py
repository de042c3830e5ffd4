"""Starts reader.py on a machine of its own."""

import re
import subprocess
import sys
import tempfile

from tests.docs import reader
from tests.support.paths import ROOT
from tests.support.requirements import require_file, require_permission, require_programs

UNSHARE = ["unshare", "--map-root-user", "--net", "--uts", "--mount", "--pid", "--mount-proc", "--kill-child"]
WITHIN = 300  # seconds
# What only one page needs.
FILES = {"docs/guides/celery.md": "/usr/lib/python3/dist-packages/celery", "docs/guides/haproxy.md": "/usr/sbin/haproxy"}
FILES["docs/guides/definitions.md"] = "/usr/bin/ansible-playbook"


def follow(*pages):
    """Runs the blocks of these pages, one page after the other, in one shell."""
    require_programs("amqp-publish", "curl", "ip", "jq", "openssl")
    for page in FILES.keys() & pages:
        require_file(ROOT / FILES[page], "tests/docs/install.sh")
    require_permission("create namespaces", *UNSHARE, "true")
    with tempfile.TemporaryDirectory(prefix="warren-docs-") as directory:
        limit = ["timeout", "--signal=KILL", str(WITHIN)]
        command = [*limit, *UNSHARE, sys.executable, "-B", "-m", reader.__name__, directory, *pages]
        done = subprocess.run(
            command, cwd=ROOT, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True, check=False
        )
    assert done.returncode == 0, re.sub(r"^ok .*\n", "", done.stdout, flags=re.MULTILINE) or done.stdout
