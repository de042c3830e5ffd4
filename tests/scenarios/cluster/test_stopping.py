"""Orders of drain, stop_app, start_app, reset and signals."""

import os
import pathlib
import select
import signal

from tests.support.waiting import WITHIN, wait_for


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
        assert list((cluster.folder / "run").iterdir()) == [], "the files in the run directory"
    a.start()


def test_node_that_ends_while_it_publishes_its_address_leaves_no_file(cluster):
    """A SIGTERM during the start removes the file with the node's address, although that is still being written."""
    a = cluster.node("a").start()
    a.ctl("stop_app")
    # The restart after the reset writes to this full pipe in place of a new file, and so waits for the test.
    draft = cluster.folder / "run" / f"{a.name}.cluster.{a.process.pid}"
    os.mkfifo(draft)
    with open(os.open(draft, os.O_RDWR | os.O_NONBLOCK), "r+b", buffering=0) as pipe:
        while pipe.write(bytes(select.PIPE_BUF)):
            pass
        a.ctl("reset")
        descriptors = pathlib.Path(f"/proc/{a.process.pid}/fd")
        wait_for(lambda: str(draft) in map(os.path.realpath, descriptors.iterdir()), what="the file is open")
        a.process.terminate()
        wait_for(lambda: "the node had not started yet" in a.log(), what="the node has begun to stop")
        pipe.read()
        assert a.process.wait(WITHIN) == 0
    assert list((cluster.folder / "run").iterdir()) == [], "the files in the run directory"


def test_reload_outlasts_a_reset(cluster):
    """The settings of a SIGHUP hold after a reset, whether it comes before the reset or while the node restarts."""
    config = cluster.folder / "a.conf"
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
