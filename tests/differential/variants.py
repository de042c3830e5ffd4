"""Derives loose and wrong requests from a right one, so that all routes get the same treatment."""

import json

from tests.differential.case import NO_BODY, Case
from tests.differential.fixture import ROLES

BYTE_ORDER_MARK = b"\xef\xbb\xbf"


def of_users(case):
    yield case.but("no login", user="")
    for user in ROLES:
        yield case.but(f"as {user}", user=user)


def of_path(case, route):
    """`route`: the pattern of the path, such as /api/queues/{vhost}."""
    segments = case.target.split("/")
    for at, pattern in enumerate(route.split("/")):
        if pattern.startswith("{"):
            path = "/".join([*segments[:at], "absent", *segments[at + 1 :]])
            yield case.but("", request=f"{case.method} {path.removeprefix('/api/')}")


def of_body(case):
    text = json.dumps(case.body).encode()
    yield case.but("no body", body=NO_BODY)
    yield case.but("body is null", body=None)
    yield case.but("body is an empty list", body=[])
    yield case.but("body is encoded twice", body=text.decode())
    yield case.but("body is cut off", body=text[:-1])
    yield case.but("body has a byte order mark", body=BYTE_ORDER_MARK + text)
    yield case.but("body has an unknown field", body={**case.body, "unknown": 1})
    yield case.but("body is declared as a form", headers={"content-type": "application/x-www-form-urlencoded"})


def other_values(value):
    """Yields what scripts write instead of this value, and a value that makes no sense."""
    yield "null", None
    yield "an empty text", ""
    if isinstance(value, (bool, int)):
        yield "in quotes", json.dumps(value)
    if isinstance(value, (dict, list)):
        yield "an empty list", []
    if isinstance(value, (str, bool)):
        yield "a number", 1
    yield "nonsense", "nonsense" if isinstance(value, (bool, int, dict)) else {"non": "sense"}


def of_fields(case):
    for field, value in case.body.items():
        yield case.but(f"{field} is missing", body={name: one for name, one in case.body.items() if name != field})
        for note, other in other_values(value):
            if field not in case.typed_fields or type(other) is type(value):
                yield case.but(f"{field} is {note}", body={**case.body, field: other})


def variants(case, route):
    yield case
    yield Case(f"OPTIONS {case.request.split()[1].replace('NEW_', '')}")
    yield from of_users(case)
    yield from of_path(case, route)
    if isinstance(case.body, dict):
        yield from of_body(case)
        yield from of_fields(case)
