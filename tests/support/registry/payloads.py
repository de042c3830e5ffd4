"""The bytes of Nacos's gRPC: protobuf payloads, and frames of HTTP/2 for clients that need no state machine."""

import json
import struct

UNARY, STREAM = "/Request/request", "/BiRequestStream/requestBiStream"
PREFACE = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
DATA, HEADERS, RST_STREAM, SETTINGS, PING, GOAWAY, WINDOW_UPDATE, CONTINUATION = 0, 1, 3, 4, 6, 7, 8, 9
END_STREAM, END_HEADERS = 1, 4
WINDOW_MAX = (1 << 31) - 1
GROUP, IP = "DEFAULT_GROUP", "10.0.0.1"


class Message(dict):
    """The JSON object of a payload, and its type as `kind`."""

    kind = ""

    @property
    def code(self):
        """200, or the error code."""
        return 200 if self["resultCode"] == 200 else self["errorCode"]

    def __repr__(self):
        return f"{self.kind} {super().__repr__():.400}"


def instance(port, **more):
    return {
        "ip": IP,
        "port": port,
        "weight": 1.0,
        "healthy": True,
        "enabled": True,
        "ephemeral": True,
        "metadata": {},
        **more,
    }


def ports_of(service_info):
    return sorted(host["port"] for host in service_info["hosts"])


# Protobuf


def varint(number):
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


def read_varint(data, at):
    number = shift = 0
    while data[at] > 127:
        number, shift, at = number | (data[at] & 127) << shift, shift + 7, at + 1
    return number | data[at] << shift, at + 1


def field(number, value):
    return varint(number << 3 | 2) + varint(len(value)) + value


def fields(data):
    found, at = {}, 0
    while at < len(data):
        key, at = read_varint(data, at)
        size, at = read_varint(data, at)
        found[key >> 3], at = data[at : at + size], at + size
    return found


def framed(protobuf):
    return struct.pack(">BI", 0, len(protobuf)) + protobuf


def encode(kind, body, token=None):
    """Returns a gRPC message. A body of bytes is sent as it is."""
    headers = field(7, field(1, b"accessToken") + field(2, token.encode())) if token else b""
    text = body if isinstance(body, bytes) else json.dumps(body, ensure_ascii=False).encode()
    return framed(field(2, field(3, kind.encode()) + headers + field(8, b"127.0.0.1")) + field(3, field(2, text)))


def take_messages(buffer):
    """Removes the complete gRPC messages from a bytearray, and yields them."""
    while len(buffer) >= 5 and len(buffer) >= (end := 5 + int.from_bytes(buffer[1:5], "big")):
        payload = fields(bytes(buffer[5:end]))
        del buffer[:end]
        message = Message(json.loads(fields(payload[3])[2]))
        message.kind = fields(payload[2])[3].decode()
        yield message


# HTTP/2


def request_headers(path, scheme="http"):
    pseudo = [(":method", "POST"), (":scheme", scheme), (":path", path), (":authority", "registry")]
    return [*pseudo, ("content-type", "application/grpc"), ("te", "trailers")]


def header_block(headers):
    """Encodes short texts as literals, which leave the table of HPACK as it is (RFC 7541, 6.2.2)."""
    return b"".join(b"\0%c%b%c%b" % (len(name), name.encode(), len(value), value.encode()) for name, value in headers)


BLOCKS = {path: header_block(request_headers(path)) for path in (UNARY, STREAM)}


def frame(kind, flags, stream, payload=b""):
    return struct.pack(">IBI", len(payload) << 8 | kind, flags, stream) + payload


def opening(stream, path=UNARY):
    return frame(HEADERS, END_HEADERS, stream, BLOCKS[path])


def unary(stream, message):
    """Requires: the message fits into one frame."""
    return opening(stream) + frame(DATA, END_STREAM, stream, message)


def greeting():
    """The preface, with the largest windows."""
    settings = frame(SETTINGS, 0, 0, struct.pack(">HI", 4, WINDOW_MAX))
    return PREFACE + settings + frame(WINDOW_UPDATE, 0, 0, struct.pack(">I", WINDOW_MAX - 65535))
