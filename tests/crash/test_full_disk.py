"""A broker whose disk is full serves consumers, loses nothing, and recovers when space is freed."""

import pytest

from tests.support.crash.disk import MIB, SETTINGS, Disk, mounted
from tests.support.fixtures import running_broker

DISK_MB = 64


@pytest.fixture(params=["ext4", "tmpfs"])
def disk(request):
    with mounted(request.param, DISK_MB) as point:
        with running_broker(request, f"full-{request.param}", SETTINGS, data=point / "data") as broker:
            yield Disk(point, broker, DISK_MB * MIB)


def test_full_disk_blocks_publishers_and_loses_nothing(disk):
    disk.fill_and_block(1)
    disk.consume_some()
    disk.free_space_and_resume()

    disk.fill_and_block(2)
    disk.restart_on_full_disk()
    disk.check_contents()
    disk.consume_some()
    disk.free_space_and_resume()

    disk.pass_through()
    disk.check_losses()


def test_consumers_end_the_block_of_a_disk_that_a_large_message_has_filled(request):
    settings = SETTINGS | {"queue_hot_memory.absolute": "1MB"}  # puts the backlog into the store
    with mounted("tmpfs", DISK_MB) as point, running_broker(request, "overfull", settings, data=point / "data") as broker:
        disk = Disk(point, broker, DISK_MB * MIB)
        disk.overfill()
        disk.empty()
        disk.publisher.resume(500)
