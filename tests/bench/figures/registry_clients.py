"""Clients of the registry that cost little: they send frames that were encoded before, and decode only what they
must."""

import contextlib
import itertools
import json
import select
import socket
import struct
import time
import urllib.request

import hpack

from tests.support.registry.grpc_client import OFFSET, SETUP, response_kind
from tests.support.registry.payloads import (
    DATA,
    END_HEADERS,
    END_STREAM,
    GOAWAY,
    GROUP,
    HEADERS,
    RST_STREAM,
    SETTINGS,
    STREAM,
    UNARY,
    WINDOW_UPDATE,
    encode,
    frame,
    greeting,
    instance,
    request_headers,
    take_messages,
)

# The second request of a connection refers to the headers of the first one, as those of real clients do.
_encoder = hpack.Encoder()
STREAM_BLOCK, FIRST_BLOCK, LATER_BLOCK = (_encoder.encode(request_headers(path)) for path in (STREAM, UNARY, UNARY))
FRAME_HEADER = struct.Struct(">IBI")
PUSH_STREAM, SUCCESS = 1, b'"resultCode":200'
PIPELINED = 64  # requests of one connection at a time
WITHIN_S = 30


def login(node):
    url = f"http://{node.host}:{node.registry_port}/nacos/v1/auth/users/login"
    with urllib.request.urlopen(url, b"username=guest&password=guest") as response:
        return json.load(response)["accessToken"]


def about_service(kind, token, name, **more):
    return encode(kind, {"namespace": "", "groupName": GROUP, "serviceName": name, **more}, token)


def registration(token, name, port):
    return about_service(
        "InstanceRequest", token, name, type="registerInstance", instance=instance(port, metadata={"zone": "east"})
    )


class Connection:
    """Counts its responses, and keeps the bytes of pushes."""

    def __init__(self, node, token):
        self.socket = socket.create_connection((node.host, node.registry_port + OFFSET))
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.streams, self.blocks = itertools.count(3, 2), itertools.chain([FIRST_BLOCK], itertools.repeat(LATER_BLOCK))
        self.unread, self.pushed, self.window, self.pending, self.successes = b"", bytearray(), 65535, 0, 0
        self.socket.sendall(greeting() + frame(HEADERS, END_HEADERS, PUSH_STREAM, STREAM_BLOCK))
        self.send_on_stream(encode("ConnectionSetupRequest", SETUP))
        self.await_push()
        # A node keeps only a limited number of connections that have shown no token.
        self.send([about_service("ServiceQueryRequest", token, "none")])
        while self.pending:
            self.receive()

    def send_on_stream(self, message):
        self.window -= len(message)
        self.socket.sendall(frame(DATA, 0, PUSH_STREAM, message))

    def send(self, messages):
        frames = []
        for message, stream, block in zip(messages, self.streams, self.blocks):
            frames += frame(HEADERS, END_HEADERS, stream, block), frame(DATA, END_STREAM, stream, message)
            self.window -= len(message)
        while self.window < 0:
            self.receive()
        self.pending += len(messages)
        self.socket.sendall(b"".join(frames))

    def receive(self):
        if not (more := self.socket.recv(1 << 16)):
            raise ConnectionError("the node has closed the connection")
        data, at, bodies = self.unread + more, 0, []
        while at + FRAME_HEADER.size <= len(data):
            word, flags, stream = FRAME_HEADER.unpack_from(data, at)
            kind, begin = word & 255, at + FRAME_HEADER.size
            if (end := begin + (word >> 8)) > len(data):
                break
            if kind == DATA and stream == PUSH_STREAM:
                self.pushed += data[begin:end]
            elif kind == DATA:
                bodies.append(data[begin:end])
            elif kind == HEADERS:
                self.pending -= flags & END_STREAM
            else:
                self.on_control(kind, flags, stream, data[begin:end])
            at = end
        self.unread = data[at:]
        self.successes += b"".join(bodies).count(SUCCESS)

    def on_control(self, kind, flags, stream, payload):
        if kind == WINDOW_UPDATE and stream == 0:
            self.window += int.from_bytes(payload, "big")
        elif kind == SETTINGS and not flags:
            self.socket.sendall(frame(SETTINGS, 1, 0))
        elif kind in (GOAWAY, RST_STREAM):
            raise ConnectionError(f"the node has sent a frame of type {kind}: {payload}")

    def await_push(self):
        while not self.pushed:
            self.receive()
        self.acknowledge()

    def acknowledge(self):
        for push in take_messages(self.pushed):
            if push.kind != "SetupAckRequest":
                self.send_on_stream(
                    encode(response_kind(push.kind), {"requestId": push["requestId"], "resultCode": 200})
                )


class Connections(contextlib.AbstractContextManager):
    """Connections that take turns at the nodes."""

    def __init__(self, nodes, count):
        token = login(nodes[0])
        self.all, self.poller = (
            [Connection(nodes[number % len(nodes)], token) for number in range(count)],
            select.epoll(),
        )
        self.by_file = {one.socket.fileno(): one for one in self.all}
        for file in self.by_file:
            self.poller.register(file, select.EPOLLIN)

    def receive(self, within_s=WITHIN_S):
        """Returns the connections that had bytes."""
        ready = [self.by_file[file] for file, _ in self.poller.poll(within_s)]
        if not ready and within_s == WITHIN_S:
            raise TimeoutError("the nodes send nothing")
        for one in ready:
            one.receive()
        return ready

    def call_each(self, messages):
        """Each connection sends one of the messages, which must succeed."""
        wanted = {}
        for one, message in zip(self.all, messages):
            wanted[one] = one.successes + 1
            one.send([message])
        for one, count in wanted.items():
            while one.pending:
                one.receive()
            if one.successes != count:
                raise RuntimeError("a request has failed")

    def await_pushes(self):
        waiting = {one for one in self.all if not one.pushed}
        while waiting:
            waiting.difference_update(one for one in self.receive() if one.pushed)

    def repeat(self, messages, is_over, rate=None):
        """Sends the messages in a circle, as fast as they are answered or at this rate.

        Returns the number of successes.
        """
        source, begin, sent, before = (
            itertools.cycle(messages),
            time.monotonic(),
            0,
            sum(one.successes for one in self.all),
        )
        while not is_over():
            for one in self.all:
                if one.pending <= PIPELINED // 2 and (rate is None or sent < rate * (time.monotonic() - begin)):
                    one.send(list(itertools.islice(source, PIPELINED // 2)))
                    sent += PIPELINED // 2
            self.receive(0.001)
        while any(one.pending for one in self.all):
            self.receive()
        return sum(one.successes for one in self.all) - before

    def __exit__(self, *_):
        self.poller.close()
        for one in self.all:
            one.socket.close()
