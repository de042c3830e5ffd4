"""A container whose memory limit is visible only in /proc/meminfo, and changes while the node runs."""

from tests.support.requirements import require_permission
from tests.support.waiting import wait_for


def test_watermark_follows_the_memory_of_the_container(cluster):
    require_permission("mount file systems", "unshare", "--mount", "true")
    summary = cluster.directory / "meminfo"
    summary.write_text(f"MemTotal: {1000 << 10} kB\n")
    node = cluster.node("a")
    node.prefix = ("unshare", "--mount", "sh", "-c", f'mount --bind {summary} /proc/meminfo && exec "$@"', "sh")
    node.start()

    def watermark_mib():
        return round(node.rows("status")["vm_memory_limit"] / (1 << 20))

    assert watermark_mib() == 600
    with summary.open("r+") as file:
        file.write(f"MemTotal: {2000 << 10} kB\n")
    wait_for(lambda: watermark_mib() == 1200)
