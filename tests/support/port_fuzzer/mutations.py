"""Mutations of the named fields of a request.

A request is built by a function that passes each of its fields through a `Draft`. The fuzzer calls that function
once to learn the field names, and again to mutate some of them. Encodings, lengths and signatures are computed after
the mutation, so a mutated field reaches the code that interprets it.
"""

import dataclasses
import json
import random

KIB, MIB = 1 << 10, 1 << 20
INJECTED_HEADER = b"x-injected"

# Limits of Warren and of its libraries, each with its relative frequency. Large ones are rare because they are slow.
BOUNDARIES = {
    1: 30,
    128: 20,
    255: 40,
    KIB: 30,
    4 * KIB: 40,
    8 * KIB: 30,
    16 * KIB: 40,  # request headers without OAuth; an HTTP/2 frame
    32 * KIB: 30,  # request headers of the registry
    64 * KIB: 60,  # one header field; a token; a body without authentication
    16 * KIB + 64 * KIB // 3 * 4: 10,  # request headers with OAuth
    MIB: 3,  # management.http.max_body_size of the fuzzed node
    2 * MIB: 0.5,  # a configuration value
    10 * MIB: 0.2,  # a request to the registry
}
FILLINGS = [
    *(b"1", b"0", b"a", b" ", b".", b"a.", b",", b"a,", b";a=b", b"&a=b", b"/", b"../", b":", b"=", b"*", b"(", b"{a}"),
    *(b"%", b"%41", b"%00", b"%ff", b"%0d%0a" + INJECTED_HEADER + b":1"),
    *(b'"', b"\\", b"<", b"\x01", b"\x7f", b"\\ud800", "\u00e9".encode(), "\U0001f407".encode()),  # longer when escaped
    *(b"\xff", b"\xc3", b"\xed\xa0\x80"),  # invalid UTF-8
    *(b"\0", b"\r", b"\n", b"\r\n ", b"\r\n" + INJECTED_HEADER + b":1"),
]
INTEGERS = [0, *((1 << bits) + offset for bits in (0, 7, 8, 14, 16, 24, 31, 32, 53, 63, 64) for offset in (-1, 0, 1))]
JSON_VALUES = b'null true "" [] {} [null] -1 0.5 1e308 -1e999 -9223372036854775808'.split()
JSON_VALUES += [b"%d" % number for number in INTEGERS]
NESTING_DEPTHS = [2, 15, 16, 30, 31, 32, 33, 63, 64, 65, 1000, 30_000]


def as_bytes(value):
    return value if isinstance(value, bytes) else str(value).encode()


def json_string(text):
    """Escapes only what JSON requires, so invalid UTF-8 stays invalid."""
    return json.dumps(text.decode("latin-1"), ensure_ascii=False)[1:-1].encode("latin-1")


@dataclasses.dataclass(frozen=True)
class Mutation:
    size: int
    filling: bytes  # empty: the field's last byte, which usually keeps the field well-formed
    position: str  # of the filling: "after", "before" or "instead of" the valid value
    skips_encoding: bool  # the filling is not escaped
    variant: int  # selects among the mutations of numbers and JSON values

    @classmethod
    def draw(cls, rng):
        (boundary,) = rng.choices(list(BOUNDARIES), BOUNDARIES.values())
        # A limit often applies to the field together with its name and delimiters.
        offset = rng.choice((-1, 0, 1, -rng.randrange(100)))
        filling = b"" if rng.random() < 0.4 else rng.choice(FILLINGS)
        position = rng.choice(("after", "after", "before", "instead of"))
        return cls(max(0, boundary + offset), filling, position, rng.random() < 0.3, rng.randrange(1 << 16))

    def resize(self, value):
        kept = b"" if self.position == "instead of" else value[: self.size]
        unit, missing = self.filling or value[-1:] or b"a", self.size - len(kept)
        filling = (unit * (missing // len(unit) + 1))[:missing]
        return filling + kept if self.position == "before" else kept + filling

    def pick(self, choices):
        return choices[self.variant % len(choices)]


class Draft:
    """Collects the field names of one request, and applies `mutations`, which maps field names to mutations.

    A builder must make all its choices with `random`, and independently of mutated values, so that the same seed gives
    the same fields.
    """

    def __init__(self, seed, mutations=None):
        self.random = random.Random(seed)
        self.mutations = mutations or {}
        self.names = []

    def _mutation_of(self, name):
        self.names.append(name)
        return self.mutations.get(name)

    def chance(self, probability):
        return self.random.random() < probability

    def text(self, name, value, encode=bytes):
        """Returns the encoded bytes of a string field."""
        value, mutation = as_bytes(value), self._mutation_of(name)
        if mutation is None:
            return as_bytes(encode(value))
        if mutation.skips_encoding:
            return mutation.resize(as_bytes(encode(value)))
        return as_bytes(encode(mutation.resize(value)))

    def integer(self, name, value, bits=64):
        """Returns an unsigned number, such as a length or a type code."""
        mutation = self._mutation_of(name)
        if mutation is None:
            return value
        return mutation.pick([*INTEGERS, *range(10), *[value - 1, value + 1] * 5]) % (1 << bits)

    def decimal(self, name, value):
        """Returns a number in text form, which is mutated either as a number or as a string."""
        mutation = self._mutation_of(name)
        if mutation is None:
            return as_bytes(value)
        return mutation.resize(as_bytes(value)) if mutation.variant % 3 == 0 else mutation.pick(JSON_VALUES)

    def repeated(self, name, element):
        """Returns the element once, or as many times as fit into the size of the mutation."""
        mutation = self._mutation_of(name)
        return element if mutation is None else element * (min(mutation.size, MIB) // max(1, len(element)))

    def json(self, name, value):
        """Serializes a value. Each member is a field; any of them may also change its type or be nested deeply."""
        if isinstance(value, dict):
            members = [b'"%b":%b' % (key.encode(), self.json(f"{name}.{key}", one)) for key, one in value.items()]
            if self.chance(0.3):
                members.append(b'"%b":"a"' % self.text(f"{name} member name", "extra", json_string))
            text = b"{%b}" % b",".join(members)
        elif isinstance(value, list):
            elements = b"".join(self.json(f"{name}[]", one) + b"," for one in value)
            text = b"[%b]" % self.repeated(name, elements)[:-1]
        elif isinstance(value, (str, bytes)):
            text = b'"%b"' % self.text(name, value, json_string)
        elif callable(value):  # builds a string that has fields of its own
            text = b'"%b"' % json_string(value(self))
        else:
            text = self.decimal(name, json.dumps(value))
        return self._retyped(f"{name} type", text) if self.chance(0.3) else text

    def _retyped(self, name, text):
        mutation = self._mutation_of(name)
        if mutation is None:
            return text
        if mutation.variant % 5 < 3:
            return mutation.pick(JSON_VALUES)
        depth = mutation.pick(NESTING_DEPTHS)
        opening, closing = (b"[", b"]") if mutation.variant % 5 == 3 else (b'{"a":', b"}")
        return opening * depth + text + closing * depth
