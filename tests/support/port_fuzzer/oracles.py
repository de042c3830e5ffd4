"""The rules that a node must obey whatever it receives."""

import contextlib
import re
import subprocess

from tests.support.port_fuzzer.credentials import ANONYMOUS
from tests.support.port_fuzzer.mutations import INJECTED_HEADER, KIB
from tests.support.tenant import products

HEADER_BYTES_MAX = 16 * KIB
UNAUTHENTICATED_BODY_BYTES_MAX = 8 * KIB
EXCEPTION_REPORT = b"closed after an unexpected exception"
# RFC 9110, 5.1 and 5.5: the name is a token, and the only control character in the value is a tab.
HEADER_LINE = re.compile(rb":?[\w!#$%&'*+.^`|~-]+:[^\x00-\x08\x0a-\x1f\x7f]*")


def header_name(line):
    return line[:40].partition(b": ")[0].decode("latin-1")


def longest_header(response):
    return header_name(max(response.headers, key=len))


def violations(request, response):
    """Yields a description of each rule that the response breaks. The same bug usually gives the same description."""
    for line in response.headers:
        if line.lower().startswith(INJECTED_HEADER):
            yield "the request has injected a response header"
        elif not HEADER_LINE.fullmatch(line):
            yield f"the response header {header_name(line)} is malformed"
    if response.header_bytes > HEADER_BYTES_MAX:
        yield f"the response headers exceed {HEADER_BYTES_MAX} bytes because of {longest_header(response)}"
    is_unauthenticated = request.backend == ANONYMOUS or response.status == 401
    # Pages and metrics are long, but do not depend on the request.
    is_document = request.operation.startswith("GET ") and response.status == 200
    if is_unauthenticated and not is_document and len(response.body) > UNAUTHENTICATED_BODY_BYTES_MAX:
        limit = UNAUTHENTICATED_BODY_BYTES_MAX
        yield f"a body with status {response.status} exceeds {limit} bytes without authentication"


class Health:
    """Checks that the node runs, has logged no exception, and serves a bystander in the vhost '/'."""

    def __init__(self, target):
        self.target, self.node = target, target.node
        self.log_position = 0
        self.channel = products.confirming(self.node, {})
        products.call(self.channel, "queue.declare", queue="bystander", exclusive=True)

    def await_exit(self):
        """An aborting node closes its sockets shortly before its exit code is available."""
        with contextlib.suppress(subprocess.TimeoutExpired):
            self.node.process.wait(2)

    def check_process(self):
        assert self.node.alive(), f"the node has exited with {self.node.process.returncode}: {self.node.last_words()}"
        self.check_log()

    def check_log(self):
        with open(self.node.directory / "log", "rb") as log:
            log.seek(self.log_position)
            lines, newline, _ = log.read().rpartition(b"\n")
        self.log_position += len(lines + newline)
        reports = [line[:500] for line in lines.splitlines() if EXCEPTION_REPORT in line]
        assert not reports, f"the node has logged an exception: {reports[0]}"

    def check_bystander(self):
        products.publish(self.channel, b"bystander", "bystander", delivery_mode=1)
        assert products.get_body(self.channel, "bystander") == b"bystander"
        self.target.call("GET", "whoami")
