"""Backups that a node makes by itself."""

import shutil

from tests.support.doctor import execute, find
from tests.support.mirrored import drained, fill, numbered
from tests.support.waiting import wait_for


def complete(directory):
    return sorted(manifest.parent for manifest in directory.glob("*/manifest"))


def await_newer(directory):
    before = set(complete(directory))
    return max(wait_for(lambda: set(complete(directory)) - before, what="there is a newer backup"))


def test_new_cluster_keeps_the_backups_of_the_lost_one(cluster):
    directory = cluster.directory / "backups"
    directory.mkdir()
    options = cluster.configured(f"backup.directory = {directory}", "backup.interval = 1", "backup.keep = 2")
    (a,) = cluster.form("disc", options=options)
    a.declare(queue="q", durable=True)
    fill(a, numbered(5), "q")
    for _ in range(3):
        await_newer(directory)
    a.stop()
    lost = complete(directory)
    assert len(lost) == 2

    shutil.rmtree(a.directory / "data")
    a.start()
    for _ in range(3):
        await_newer(directory)
    assert set(lost) < set(complete(directory))
    assert lost[-1].name in find(a, "backup_not_restored")[0]["text"]
    a.ctl("restore_queue", str(lost[-1]), "q")
    assert drained(a, "q") == numbered(5)
    assert not find(a, "backup_not_restored") and find(a, "backups_of_other_cluster")


def test_backups_are_listed_with_the_commands_that_restore_them(cluster):
    directory = cluster.directory / "backups"
    b = cluster.node("b").start()
    a = cluster.node("a", *cluster.configured(f"backup.directory = {directory}")).start().join(b)
    a.declare(queue="q", durable=True)
    fill(a, numbered(5), "q")
    a.ctl("backup", directory / "manual")
    (directory / "20200101-000000_0000000a/store").mkdir(parents=True)
    newest, interrupted = b.rows("list_backups", "node", "path", "bytes", "state", "restore_queue_command")
    assert (newest["node"], newest["path"], newest["state"]) == (a.name, str(directory / "manual"), "complete")
    assert newest["bytes"] > 0 and interrupted["state"] == "incomplete"
    for command in ("restore_queue", directory, "q"), ("restore", directory):
        a.ctl(*command, exit_code=65, output=f"the newest is {directory}/manual")
    a.ctl("delete_queue", "q")
    execute(b, newest["restore_queue_command"].replace("QUEUE", "q"))
    assert drained(a, "q") == numbered(5)


def test_doctor_reports_backups_that_fail_until_they_succeed(cluster):
    directory = cluster.directory / "backups"
    directory.write_text("not a directory")
    (a,) = cluster.form("disc", options=cluster.configured(f"backup.directory = {directory}", "backup.interval = 1"))
    (problem,) = wait_for(lambda: find(a, "backup_overdue"), what="doctor reports it")
    assert "The last attempt failed" in problem["text"]
    directory.unlink()
    wait_for(lambda: not find(a, "backup_overdue"), what="the node has tried again")


def test_nodes_that_share_a_directory_always_leave_a_backup_there(cluster):
    directory = cluster.directory / "backups"
    options = cluster.configured(f"backup.directory = {directory}", "backup.interval = 1", "backup.keep = 1")
    cluster.form("disc", "disc", "disc", options=options)
    seen = set()

    def has_five():
        # A scan can miss both the new backup and the one that it replaces.
        found = complete(directory) or complete(directory)
        assert found or not seen, "the last backup is gone"
        seen.update(found)
        return len(seen) >= 5

    wait_for(has_five, within=60, what="the nodes have made five backups")
