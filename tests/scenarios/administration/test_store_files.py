"""The store on the disk, as LMDB's own tools see it."""

import pathlib
import subprocess

from tests.support.requirements import require_programs
from tests.support.waiting import wait_for


def output_of(*command):
    return subprocess.run(command, capture_output=True, text=True, check=True).stdout


def test_the_store_is_lmdb(cluster):
    """A node runs with liblmdb, and after its stop mdb_stat and mdb_dump read both files of its store."""
    require_programs("mdb_stat", "mdb_dump")
    node = cluster.node("a").start()
    assert "/liblmdb.so" in pathlib.Path(f"/proc/{node.process.pid}/maps").read_text()
    node.declare(queue="in.the.store", durable=True)
    files = [node.directory / "data" / "store" / f"index-{copy}.mdb" for copy in (0, 1)]
    wait_for(lambda: all(file.exists() and b"in.the.store" in file.read_bytes() for file in files), what="the commit")
    node.end()
    for file in files:
        assert "Entries: " in output_of("mdb_stat", "-n", "-e", "-ff", file)
    first, second = (output_of("mdb_dump", "-n", "-p", file).partition("HEADER=END")[2] for file in files)
    assert "in.the.store" in first
    assert first == second
    assert node.start().queues() == ["in.the.store"]
    assert "corrupt" not in node.log()
