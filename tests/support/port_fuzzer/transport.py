"""Sends the bytes of one request on a new connection, and parses the response."""

import contextlib
import dataclasses
import socket
import ssl
import struct

import hpack

from tests.support.port_fuzzer.grpc_requests import CALL_STREAM
from tests.support.registry import payloads
from tests.support.waiting import WITHIN

# A mutated length can leave the gRPC port waiting for more bytes, so silence there is not a failure.
GRPC_SILENCE_S = 0.1
FRAME_HEADER_BYTES = 9


@dataclasses.dataclass
class Response:
    status: int = 0  # 0: the connection ended without a response. For gRPC, the result code of Nacos.
    headers: list = dataclasses.field(default_factory=list)  # lines without their CRLF
    body: bytes = b""

    @property
    def header_bytes(self):
        return sum(len(line) + 2 for line in self.headers)


def tls_context(protocol):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    context.set_alpn_protocols([protocol])
    return context


HTTP_TLS, GRPC_TLS = tls_context("http/1.1"), tls_context("h2")


@contextlib.contextmanager
def sent(port, source, context, data):
    """Yields a connection on which the data has been sent, or as much of it as the node has accepted."""
    with socket.create_connection(("127.0.0.1", port), WITHIN, (source, 0)) as plain:
        plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        with context.wrap_socket(plain) if context else plain as connection:
            with contextlib.suppress(ConnectionError, ssl.SSLError):
                connection.sendall(data)
            yield connection


def received(connection):
    """Yields the incoming bytes until the connection ends."""
    with contextlib.suppress(ConnectionError, ssl.SSLError):
        while data := connection.recv(1 << 16):
            yield data


def exchange_http(port, source, is_tls, data):
    """Raises TimeoutError if the node neither responds nor closes the connection."""
    with sent(port, source, is_tls and HTTP_TLS, data) as connection:
        # After the half-close, the node cannot wait for the rest of an incomplete request.
        with contextlib.suppress(OSError):
            socket.socket.shutdown(connection, socket.SHUT_WR)  # SSLSocket.shutdown() would also stop decrypting
        text = b"".join(received(connection)).removeprefix(b"HTTP/1.1 100 Continue\r\n\r\n")
    if not text:
        return Response()
    head, _, body = text.partition(b"\r\n\r\n")
    status_line, *headers = head.split(b"\r\n")
    # A mutation can turn the rest of a request into further requests, whose responses follow the body.
    lengths = [int(line.split(b":")[1]) for line in headers if line.lower().startswith(b"content-length:")]
    return Response(int(status_line.split()[1]), headers, body[: lengths[0]] if lengths else body)


def received_frames(connection):
    buffer = bytearray()
    for data in received(connection):
        buffer += data
        while len(buffer) >= (end := FRAME_HEADER_BYTES + int.from_bytes(buffer[:3], "big")):
            yield *struct.unpack_from(">BBI", buffer, 3), bytes(buffer[FRAME_HEADER_BYTES:end])
            del buffer[:end]


def exchange_grpc(port, source, is_tls, data):
    response, decoder, block = Response(), hpack.Decoder(max_header_list_size=1 << 30), b""
    with sent(port, source, is_tls and GRPC_TLS, data) as connection, contextlib.suppress(TimeoutError):
        connection.settimeout(GRPC_SILENCE_S)
        for kind, flags, stream, payload in received_frames(connection):
            if kind in (payloads.HEADERS, payloads.CONTINUATION):
                block += payload
                if flags & payloads.END_HEADERS:
                    response.headers += [b"%b: %b" % tuple(header) for header in decoder.decode(block, raw=True)]
                    block = b""
            elif kind == payloads.DATA and stream == CALL_STREAM:
                response.body += payload
            ends_stream = kind == payloads.RST_STREAM or (kind == payloads.HEADERS and flags & payloads.END_STREAM)
            if kind == payloads.GOAWAY or (stream == CALL_STREAM and ends_stream):
                break
    for message in payloads.take_messages(bytearray(response.body)):
        response.status = message.code
    return response
