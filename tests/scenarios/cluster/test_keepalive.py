"""TCP keepalive on the sockets of clients."""

import subprocess

import pytest

from tests.support.waiting import wait_for


@pytest.mark.parametrize(("setting", "is_on"), [("", True), ("tcp_listen_options.keepalive = false", False)], ids=["default", "off"])
def test_the_kernel_probes_idle_clients(cluster, setting, is_on):
    """Clients have TCP keepalive unless tcp_listen_options.keepalive turns it off. In RabbitMQ it is off by default."""
    (a,) = cluster.form("disc", options=cluster.configured(setting))
    connection = a.connect()

    def idle_sockets():
        """A socket shows the timer of its retransmissions instead until its output is acknowledged."""
        text = subprocess.check_output(["ss", "-Htno", "state", "established", f"sport = :{a.port}"], text=True)
        return "timer:(on" not in text and text

    assert ("timer:(keepalive" in wait_for(idle_sockets, what="the connection is idle")) == is_on
    connection.close()
