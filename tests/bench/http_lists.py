"""Measures lists of many queues over HTTP, and how long an AMQP client waits meanwhile."""

import argparse
import base64
import http.client
import json
import socket
import statistics
import subprocess
import sys
import time

from tests.support.broker import Warren
from tests.support.ports import free_port

LOGIN = {"Authorization": "Basic " + base64.b64encode(b"guest:guest").decode()}
QUEUES_PER_FILE = 50_000
PAGES = [
    "/api/queues?page=1&page_size=100",
    "/api/queues?page=1&page_size=100&sort=messages&sort_reverse=true",
    "/api/queues/%2F/queue.0000001",
]
LISTS = ["/api/queues", "/api/definitions", "/api/bindings", "/metrics", "/metrics/per-object"]


def request(connection, method, path, body=None):
    connection.request(method, path, body, LOGIN)
    response = connection.getresponse()
    text = response.read()
    if response.status >= 300:
        raise ValueError(f"{method} {path}: {response.status} {text[:200]}")
    return len(text)


def declare(connection, count):
    for first in range(0, count, QUEUES_PER_FILE):
        names = (f"queue.{number:07d}" for number in range(first, min(count, first + QUEUES_PER_FILE)))
        queues = [{"name": name, "vhost": "/", "durable": True} for name in names]
        request(connection, "POST", "/api/definitions", json.dumps({"queues": queues}))


def read_all(port, path):
    """Returns the bytes of the response. Does not parse it, so that the benchmark itself uses little CPU time."""
    headers = "".join(f"{name}: {value}\r\n" for name, value in LOGIN.items())
    size = 0
    with socket.create_connection(("127.0.0.1", port)) as client:
        client.sendall(f"GET {path} HTTP/1.1\r\nHost: h\r\nConnection: close\r\n{headers}\r\n".encode())
        while part := client.recv(1 << 20):
            size += len(part)
    return size


def measure(queues, shards):
    port, metrics_port = free_port(), free_port()
    settings = {
        "management.tcp.port": port,
        "management.tcp.max_keepalive": 1_000_000,
        "prometheus.tcp.port": metrics_port,
    }
    broker = Warren("http", settings, shards)
    bystander = subprocess.Popen(
        [sys.executable, "-m", "tests.bench.worst_case.bystander", str(broker.port)],
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        text=True,
    )

    def longest_wait():
        bystander.stdin.write("\n")
        bystander.stdin.flush()
        return float(bystander.stdout.readline())

    try:
        connection = http.client.HTTPConnection("127.0.0.1", port, timeout=600)
        declare(connection, queues)
        time.sleep(1)
        longest_wait()
        for path in PAGES:
            times = []
            for _ in range(21):
                begin = time.perf_counter()
                size = request(connection, "GET", path)
                times.append((time.perf_counter() - begin) * 1000)
            print(
                f"| {queues:,} | {path} | {size:,} | {statistics.median(times):.1f} | {longest_wait():.1f} |",
                flush=True,
            )
        for path in LISTS:
            begin = time.perf_counter()
            size = read_all(metrics_port if path.startswith("/metrics") else port, path)
            took = (time.perf_counter() - begin) * 1000
            print(f"| {queues:,} | {path} | {size:,} | {took:.0f} | {longest_wait():.1f} |", flush=True)
    finally:
        bystander.kill()
        bystander.wait()
        broker.process.kill()
        broker.process.wait()


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--shards", type=int, default=1)
    parser.add_argument("--queues", type=int, nargs="*", default=[10_000, 100_000])
    options = parser.parse_args()
    print("| queues | request | response size, bytes | response time, ms | longest delay for an AMQP client, ms |")
    print("| ---: | --- | ---: | ---: | ---: |", flush=True)
    for queues in options.queues:
        measure(queues, options.shards)


if __name__ == "__main__":
    main()
