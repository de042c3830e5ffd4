"""Orders of drain, stop_app, start_app, reset and signals."""

import contextlib
import fcntl
import os
import pathlib
import signal

from tests.support.ports import free_port
from tests.support.waiting import WITHIN, wait_for


def runtime_files(cluster):
    """The record of a node's data directory is meant to stay, for commands on the stopped node."""
    return [path for path in (cluster.directory / "run").iterdir() if path.suffix != ".data"]


def has_open(node, path):
    for descriptor in pathlib.Path(f"/proc/{node.process.pid}/fd").iterdir():
        # The node may have closed it meanwhile.
        with contextlib.suppress(FileNotFoundError):
            if descriptor.readlink() == path.resolve():
                return True
    return False


def test_node_ends_right_after_a_reset(cluster):
    """SIGTERM, SIGINT and shutdown end a node that restarts after a reset, and its next process serves."""
    a = cluster.node("a")
    for ending in (signal.SIGTERM, signal.SIGINT, "shutdown"):
        a.start().ctl("stop_app")
        a.ctl("reset")
        if ending == "shutdown":
            a.ctl("shutdown", output="successfully shut down")
        else:
            a.process.send_signal(ending)
        assert a.process.wait(WITHIN) == 0, f"the exit code after {ending}"
        assert runtime_files(cluster) == [], "the files in the run directory"
    a.start()


def test_node_that_ends_while_it_publishes_its_address_leaves_no_file(cluster):
    """A SIGTERM during the start removes the file with the node's address, although that is still being written."""
    a = cluster.node("a").start()
    a.ctl("stop_app")
    # The restart after the reset writes to this full pipe in place of a new file, and so waits for the test.
    draft = cluster.directory / "run" / f"{a.name}.cluster.{a.process.pid}"
    os.mkfifo(draft)
    with open(os.open(draft, os.O_RDWR | os.O_NONBLOCK), "r+b", buffering=0) as pipe:
        filler = pipe.write(bytes(fcntl.fcntl(pipe, fcntl.F_GETPIPE_SZ)))
        a.ctl("reset")
        wait_for(lambda: has_open(a, draft), what="the node has opened the pipe")
        a.process.terminate()
        wait_for(lambda: "the node had not started yet" in a.log(), what="the node has begun to stop")
        # The address stays in the pipe: the node reads it before it removes the file.
        pipe.read(filler)
        assert a.process.wait(WITHIN) == 0
    assert runtime_files(cluster) == [], "the files in the run directory"


def test_second_process_of_a_node_leaves_the_pid_file_of_the_first(cluster):
    """A SIGTERM to a starting process with the name of a running node does not remove that node's pid file."""
    a = cluster.node("a").start()
    second = cluster.node("second", "--join", f"localhost:{free_port()}")
    second.name = a.name
    second.launch()
    address = cluster.directory / "run" / f"{a.name}.cluster"
    wait_for(lambda: str(second.cluster_port) == address.read_text().split()[1], what="it looks for its cluster")
    second.stop()
    assert int((cluster.directory / "run" / f"{a.name}.pid").read_text()) == a.process.pid


def test_reload_outlasts_a_reset(cluster):
    """The settings of a SIGHUP hold after a reset, whether it comes before the reset or while the node restarts."""
    config = cluster.directory / "a.conf"
    a = cluster.node("a", "--config", str(config))

    def await_limit(limit):
        wait_for(lambda: a.rows("status")["disk_free_limit"] == limit, what=f"the limit is {limit}")

    config.write_text("disk_free_limit.absolute = 1000\n")
    a.start().ctl("stop_app")
    config.write_text("disk_free_limit.absolute = 2000\n")
    a.ctl("reset")
    a.process.send_signal(signal.SIGHUP)
    await_limit(2000)
    a.ctl("reset")
    a.ctl("start_app")
    await_limit(2000)


def test_start_app_ends_on_a_drained_node(cluster):
    """start_app leaves a drained node as it is while its broker runs, and ends the maintenance after stop_app."""
    a = cluster.node("a").start()
    a.ctl("drain")
    a.ctl("start_app", within=WITHIN)
    a.ctl("check_ready_for_clients", exit_code=69)
    a.ctl("stop_app")
    a.ctl("start_app", within=WITHIN)
    a.await_serving().ctl("check_ready_for_clients")
