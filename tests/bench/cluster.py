"""Measures how long three nodes of one machine take to form a cluster, and to commit one declare or many concurrent
ones.

Also measures an fsync on the same disk, because a durable definition waits for one.
"""

import argparse
import asyncio
import os
import struct
import tempfile
import time

from tests.support.cluster import Cluster
from tests.support.waiting import wait_for

DURABLE = 2
DECLARE, DECLARE_OK = (50, 10), (50, 11)


def frame(channel, method, arguments=b""):
    payload = struct.pack(">HH", *method) + arguments
    return struct.pack(">BHI", 1, channel, len(payload)) + payload + b"\xce"


def short(text):
    return bytes([len(text)]) + text.encode()


class Client:
    """A fast client with just enough AMQP for declares."""

    async def open(self, port):
        self.reader, self.writer = await asyncio.open_connection("127.0.0.1", port)
        response = b"\0guest\0guest"
        start_ok = struct.pack(">I", 0) + short("PLAIN") + struct.pack(">I", len(response)) + response + short("en_US")
        await self.call(b"AMQP\0\0\x09\x01")
        await self.call(frame(0, (10, 11), start_ok))
        await self.call(
            frame(0, (10, 31), struct.pack(">HIH", 100, 131072, 0)) + frame(0, (10, 40), short("/") + b"\0\0")
        )
        await self.call(frame(1, (20, 10), b"\0"))
        return self

    async def call(self, request):
        self.writer.write(request)
        _, _, size = struct.unpack(">BHI", await self.reader.readexactly(7))
        return struct.unpack(">HH", (await self.reader.readexactly(size + 1))[:4])

    async def declare(self, name):
        began = time.monotonic()
        arguments = struct.pack(">H", 0) + short(name) + bytes([DURABLE]) + struct.pack(">I", 0)
        response = await self.call(frame(1, DECLARE, arguments))
        assert response == DECLARE_OK, f"{response} instead of queue.declare-ok"
        return (time.monotonic() - began) * 1000


def spread(times_ms):
    times_ms = sorted(times_ms)
    return f"p50 {times_ms[len(times_ms) // 2]:.2f} ms, p99 {times_ms[len(times_ms) * 99 // 100]:.2f} ms"


async def declare_in_sequence(node, count):
    client = await Client().open(node.port)
    return [await client.declare(f"alone-{node.short}-{number}") for number in range(count)]


async def declare_concurrently(members, clients, seconds):
    async def work(number):
        client = await Client().open(members[number % len(members)].port)
        until, times_ms = time.monotonic() + seconds, []
        while time.monotonic() < until:
            times_ms.append(await client.declare(f"many-{number}-{len(times_ms)}"))
        return times_ms

    return [took for times_ms in await asyncio.gather(*map(work, range(clients))) for took in times_ms]


def fsyncs(directory, count):
    times_ms = []
    with tempfile.NamedTemporaryFile(dir=directory) as file:
        os.pwrite(file.fileno(), b"0" * 8192, 0)
        os.fsync(file.fileno())
        for _ in range(count):
            began = time.monotonic()
            os.pwrite(file.fileno(), b"1" * 4096, 0)
            os.fdatasync(file.fileno())
            times_ms.append((time.monotonic() - began) * 1000)
    return times_ms


def form_cluster(cluster, names):
    """Starts three new nodes that find each other by cluster name.

    Returns them and the seconds until each sees all running.
    """
    members = [cluster.node(name, "--cluster-name", "bench") for name in names]
    began = time.monotonic()
    for node in members:
        node.launch()
    wait_for(lambda: all(len(node.running()) == len(members) for node in members), what="one cluster")
    took = time.monotonic() - began
    for node in members:
        node.await_serving()
    return members, took


def main():
    options = argparse.ArgumentParser(description=__doc__)
    options.add_argument("--reps", type=int, default=5, help="clusters that are formed")
    options.add_argument("--declares", type=int, default=300, help="declares through each node, in sequence")
    options.add_argument("--clients", type=int, default=50)
    options.add_argument("--seconds", type=float, default=4)
    options = options.parse_args()
    took = []
    for _ in range(options.reps):
        with Cluster() as cluster:
            members, seconds = form_cluster(cluster, ("a", "b", "c"))
            took.append(seconds)
            if len(took) < options.reps:
                continue
            print(f"time to form a cluster of three new nodes: {', '.join(f'{one:.2f}' for one in took)} s")
            print(f"write and fsync of 4 KiB: {spread(fsyncs(cluster.directory, options.declares))}")
            for node in members:
                print(
                    f"durable queue declaration through {node.short}: {spread(asyncio.run(declare_in_sequence(node, options.declares)))}"
                )
            times_ms = asyncio.run(declare_concurrently(members, options.clients, options.seconds))
            print(f"{options.clients} clients: {len(times_ms) / options.seconds:.0f} declares/s, {spread(times_ms)}")


if __name__ == "__main__":
    main()
