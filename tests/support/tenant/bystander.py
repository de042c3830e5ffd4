"""Checks what no tenant may change: the nodes live, their memory is bounded, and another tenant is served."""

import contextlib
import pathlib
import threading

from tests.support.tenant import products


def heap_bytes(node):
    """The resident memory that the system cannot take back; zero if the node does not run."""
    with contextlib.suppress(OSError, StopIteration):
        rows = pathlib.Path(f"/proc/{node.process.pid}/status").read_text().splitlines()
        return next(int(row.split()[1]) * 1024 for row in rows if row.startswith("RssAnon:"))
    return 0


class Bystander:
    """Sends messages through a quorum queue of the vhost '/' on the first node, and measures the memory of all nodes."""

    def __init__(self, nodes):
        self.nodes = nodes
        self.peak_bytes = dict.fromkeys(nodes, 0)
        self.served = 0
        self.failure = None
        self._is_over = threading.Event()
        self._channel = products.confirming(nodes[0], {})
        products.call(self._channel, "queue.declare", queue="bystander", durable=True, arguments=products.QUORUM)
        self._threads = [threading.Thread(target=target, daemon=True) for target in (self._publish, self._measure)]

    def __enter__(self):
        for thread in self._threads:
            thread.start()
        return self

    def __exit__(self, *_):
        self.end()

    def end(self):
        self._is_over.set()
        for thread in self._threads:
            thread.join()

    def _publish(self):
        try:
            while not self._is_over.wait(0.05):
                products.publish(self._channel, b"bystander", "bystander")
                assert products.get_body(self._channel, "bystander") == b"bystander"
                self.served += 1
        except (AssertionError, OSError) as error:
            self.failure = error

    def _measure(self):
        while not self._is_over.wait(0.02):
            for node in self.nodes:
                self.peak_bytes[node] = max(self.peak_bytes[node], heap_bytes(node))

    def check(self, bytes_max):
        for node in self.nodes:
            assert node.alive(), f"{node.name} has ended: {node.last_words()}"
            assert self.peak_bytes[node] <= bytes_max, f"{node.name} has used {self.peak_bytes[node] >> 20} MiB"
        assert self.failure is None, f"another tenant was not served: {self.failure}"

    def summary(self):
        peaks = ", ".join(f"{peak >> 20}" for peak in self.peak_bytes.values())
        return f"at most {peaks} MiB; the other tenant was served {self.served} times"
