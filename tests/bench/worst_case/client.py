"""A blocking AMQP client for prepared input: builds frames fast, sends them, and waits for one response at the end."""

import os
import socket
import struct
import time

from tests.support.amqp import frames

TIMEOUT = 300.0
MARKER = b"end of input"


def method(name, channel=1, **arguments):
    return frames.method_bytes(channel, name, **arguments)


def publish(exchange, key, body=b"", properties=b"\x00\x00", channel=1):
    """A whole message; `properties` as for frames.header_bytes."""
    head = method("basic.publish", channel, exchange=exchange, routing_key=key)
    content = frames.frame_bytes(frames.BODY, channel, body) if body else b""
    return head + frames.header_bytes(channel, len(body), properties) + content


class Client:
    def __init__(self, port, vhost="/"):
        self.socket = socket.create_connection(("127.0.0.1", port), timeout=TIMEOUT)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.input = b""
        self.send(b"AMQP\x00\x00\x09\x01")
        self.expect(10, 10)
        self.send(method("connection.start-ok", 0, mechanism="PLAIN", response="\0guest\0guest", locale="en_US"))
        self.expect(10, 30)
        self.send(method("connection.tune-ok", 0, channel_max=2047, frame_max=131072, heartbeat=0))
        self.send(method("connection.open", 0, virtual_host=vhost))
        self.expect(10, 41)
        self.send(method("channel.open"))
        self.expect(20, 11)

    def send(self, data):
        """Sends all data and reads meanwhile, because the node stops reading from a client that does not."""
        view = memoryview(data)
        self.socket.setblocking(False)
        while view:
            try:
                view = view[self.socket.send(view[: 1 << 20]) :]
            except BlockingIOError:
                time.sleep(0.0005)
            self.read_available()
        self.socket.settimeout(TIMEOUT)

    def read_available(self):
        try:
            while data := self.socket.recv(1 << 20):
                self.input = (self.input + data) if len(data) < 1 << 16 else data
        except BlockingIOError:
            pass

    def expect(self, class_id, method_id):
        """Reads until this method arrives and drops all input before it. Searches for the bytes of the frame."""
        wanted = struct.pack(">HH", class_id, method_id)
        channel_close = struct.pack(">HH", 20, 40)
        while True:
            at = self.input.find(wanted)
            if at >= 0:
                self.input = b""
                return
            if channel_close in self.input:
                raise ConnectionError(f"refused: {self.input[self.input.find(channel_close) :][:200]!r}")
            data = self.socket.recv(1 << 20)
            if not data:
                raise ConnectionError(f"closed, waiting for {class_id},{method_id}: {self.input[-200:]!r}")
            self.input = self.input[-300:] + data

    def sync(self, channel=1):
        """Waits until the node has processed everything sent before on this channel."""
        self.send(method("queue.declare", channel, queue="", exclusive=True, auto_delete=True))
        self.expect(50, 11)

    def run(self, data):
        self.send(data)
        self.sync()

    def take(self, count):
        """Reads that many deliveries to the consumer "c"."""
        head = b"\x00\x3c\x00\x3c\x01c"
        data = self.input
        while (count := count - data.count(head)) > 0:
            more = self.socket.recv(1 << 20)
            if not more:
                raise ConnectionError("closed")
            data = data[1 - len(head) :] + more
        self.input = b""

    def drop(self):
        self.socket.close()


def cpu_ns(pid):
    """Returns the CPU time of all threads."""
    total = 0
    for task in os.listdir(f"/proc/{pid}/task"):
        with open(f"/proc/{pid}/task/{task}/schedstat") as file:
            total += int(file.read().split()[0])
    return total
