"""The parts of an HTTP/1.1 request that are common to all ports."""

import dataclasses
import io
import urllib.parse
import zipfile

from tests.support.port_fuzzer.mutations import as_bytes
from tests.support.port_fuzzer.target import ALLOWED_ORIGIN, CONFIG, GROUP, VHOST

OPTIONAL_HEADERS = {
    "Accept": "application/json;q=0.9, */*",
    "Accept-Encoding": "gzip;q=1",
    "Connection": "keep-alive",
    "Expect": "100-continue",
    "Forwarded": 'for=10.0.0.1;host="localhost"',
    "Sec-Fetch-Site": "same-origin",
    "X-Forwarded-Host": "localhost",
    "X-Reason": "maintenance",
    "X-Requested-With": "warren",
    "X-Vhost": VHOST,
}


@dataclasses.dataclass
class Request:
    site: str  # "management", "prometheus", "registry" or "grpc"
    operation: str  # for reports
    backend: str  # that knows the credentials, or ANONYMOUS
    data: bytes


def percent_encoded(text):
    return urllib.parse.quote_from_bytes(text, safe="")


def form(draft, parameters):
    """Encodes a query or a form. Values of type bytes have already passed through the draft."""
    pairs = []
    for name, value in parameters.items():
        if isinstance(value, dict):
            value = draft.json(f"parameter {name}", value)
        elif isinstance(value, (int, float)):
            value = draft.decimal(f"parameter {name}", str(value).lower())
        is_built = isinstance(value, bytes)
        encoded = percent_encoded(value) if is_built else draft.text(f"parameter {name}", value, percent_encoded)
        pairs.append(name.encode() + b"=" + as_bytes(encoded))
    if draft.chance(0.2):
        pairs.append(
            draft.repeated("parameters", b"a=b&") + draft.text("parameter name", "extra", percent_encoded) + b"=a"
        )
    return b"&".join(pairs)


def multipart(draft, name, content):
    """Returns the content type and the body of a file upload."""
    boundary = draft.text("multipart boundary", "cut")
    names = draft.text("multipart name", name), draft.text("multipart file name", "upload")
    disposition = b'Content-Disposition: form-data; name="%b"; filename="%b"' % names
    part = b"--%b\r\n%b\r\n\r\n%b\r\n" % (boundary, disposition, content)
    body = draft.repeated("multipart parts", part) + b"--%b--\r\n" % boundary
    return b"multipart/form-data; boundary=" + boundary, body


def archive(draft):
    """Returns a zip file with one configuration value, in the export format of Nacos."""
    group, name = draft.text("archive group", GROUP), draft.text("archive name", CONFIG)
    entry = b"- dataId: %b\n  group: %b\n  type: %b\n" % (name, group, draft.text("archive type", "yaml"))
    files = {
        group + b"/" + name: draft.text("archive content", "size: 4"),
        b".metadata.yml": draft.text("archive metadata", b"metadata:\n" + draft.repeated("archive entries", entry)),
    }
    output = io.BytesIO()
    with zipfile.ZipFile(output, "w") as packed:
        for path, content in files.items():
            # The format limits a path to 65,535 bytes.
            info = zipfile.ZipInfo(path.decode(errors="ignore").encode()[:0xFFFF].decode(errors="ignore"))
            packed.writestr(info, content, zipfile.ZIP_DEFLATED)
    data = bytearray(output.getvalue())
    size_at = data.index(b"PK\1\2") + 24  # the uncompressed size in the central directory
    size = draft.integer("archive declared size", int.from_bytes(data[size_at : size_at + 4], "little"), 32)
    data[size_at : size_at + 4] = size.to_bytes(4, "little")
    return draft.text("archive", bytes(data))


def origin(draft, name):
    scheme, host, port = ALLOWED_ORIGIN.replace("//", "").split(":")
    return b"%b://%b:%b" % (
        draft.text(f"{name} scheme", scheme),
        draft.text(f"{name} host", host),
        draft.text(f"{name} port", port),
    )


def common_headers(draft, port):
    host = draft.random.choice(("localhost", "127.0.0.1", "[::1]"))
    headers = {"Host": draft.text("Host name", host) + b":" + draft.text("Host port", port)}
    headers |= {name: draft.text(name, value) for name, value in OPTIONAL_HEADERS.items() if draft.chance(0.1)}
    if draft.chance(0.15):
        headers["Origin"] = origin(draft, "Origin")
    if draft.chance(0.05):
        headers["Referer"] = origin(draft, "Referer") + draft.text("Referer path", "/index.html")
    return headers


def framed_body(draft, body):
    """Returns the header that delimits the body, and the bytes to send."""
    if draft.chance(0.8):
        return {"Content-Length": draft.decimal("Content-Length", len(body))}, body
    size = draft.text("chunk size digits", b"%x" % draft.integer("chunk size", len(body)))
    chunks = b"%b;a=%b\r\n%b\r\n" % (size, draft.text("chunk extension", "b"), body)
    chunks += draft.repeated("chunks", b"1\r\n \r\n") if draft.chance(0.2) else b""
    trailer = b"0\r\nX-Trailer: %b\r\n\r\n" % draft.text("trailer", "a")
    return {"Transfer-Encoding": draft.text("Transfer-Encoding", "chunked")}, chunks + trailer


def serialize(draft, port, method, path, query=b"", headers=None, content=None):
    """`content` is the content type and the body. All arguments but `method` have already passed through the draft."""
    headers, body = common_headers(draft, port) | (headers or {}), b""
    if content:
        headers["Content-Type"] = draft.text("Content-Type", content[0])
        framing, body = framed_body(draft, draft.text("body", content[1]))
        headers |= framing
    if draft.chance(0.07):
        headers["Origin"] = origin(draft, "Origin")
        headers["Access-Control-Request-Method"] = draft.text("Access-Control-Request-Method", method)
        headers["Access-Control-Request-Headers"] = draft.text("Access-Control-Request-Headers", "authorization")
        method = "OPTIONS"
    elif method == "GET" and draft.chance(0.05):
        method = "HEAD"
    target = draft.text("target", path + b"?" + query if query else path)
    version = b"HTTP/1.0" if draft.chance(0.05) else b"HTTP/1.1"
    lines = b"".join(b"%b: %b\r\n" % (name.encode(), value) for name, value in headers.items())
    if draft.chance(0.2):
        method, version = draft.text("method", method), draft.text("version", version)
        lines += draft.repeated("headers", draft.text("header name", "X-Extra") + b": a\r\n")
    return b"%b %b %b\r\n%b\r\n%b" % (as_bytes(method), target, version, lines, body)
