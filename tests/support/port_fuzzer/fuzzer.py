"""Chooses requests and mutations, sends them, and collects the findings."""

import collections
import dataclasses
import random
import re

from tests.support.port_fuzzer import management_requests, oracles, transport
from tests.support.port_fuzzer.grpc_requests import grpc
from tests.support.port_fuzzer.mutations import KIB, Draft, Mutation
from tests.support.port_fuzzer.registry_requests import registry

# The functions that build requests, each with its relative frequency.
BUILDERS = {
    management_requests.api: 35,
    management_requests.session: 22,
    management_requests.page: 3,
    management_requests.metrics: 3,
    registry: 22,
    grpc: 15,
}
REQUESTS_PER_BYSTANDER_CHECK = 50
TLS_SHARE = 0.05
# No response headers and no error body are this long unless they contain a part of the request.
ECHO_BYTES_MIN = 900
ECHO_SEARCH_BYTES_MAX = 128 * KIB
HISTORY_LENGTH = 8


def abbreviated(data):
    """Replaces long repetitions with their length, and omits the middle of what is still too long."""
    repetition = re.compile(rb"(.{1,32}?)\1{15,}", re.DOTALL)
    short = repetition.sub(lambda run: b"<%b * %d>" % (run[1], len(run[0]) // len(run[1])), data[: 256 * KIB])
    return f"{short[:700]} ... {short[-300:]}" if len(short) > 1000 else str(short)


def echo_location(response):
    """Returns where the response repeats a long part of the request, or None."""
    if response.header_bytes > ECHO_BYTES_MIN:
        return oracles.longest_header(response)
    return "error body" if response.status >= 400 and len(response.body) > ECHO_BYTES_MIN else None


@dataclasses.dataclass
class Attempt:
    seed: str
    mutations: dict
    request: object
    response: transport.Response = None

    def __str__(self):
        request, response = self.request, self.response
        outcome = (
            response
            and f"status {response.status}, {response.header_bytes} header bytes, {len(response.body)} body bytes"
        )
        lines = [
            f"request {self.seed}: {request.site} {request.operation} ({request.backend}): {outcome or 'no response'}"
        ]
        lines += [f"{name}: {mutation}" for name, mutation in self.mutations.items()]
        return "\n    ".join([*lines, abbreviated(request.data)])


class Fuzzer:
    """Each request has its own seed, so the responses to earlier requests do not change the choice of later ones."""

    def __init__(self, target, seed):
        self.target, self.seed = target, seed
        self.health = oracles.Health(target)
        self.count = 0
        self.history = collections.deque(maxlen=HISTORY_LENGTH)
        self.findings = {}  # the first attempt that has shown each violation
        self.successes = collections.Counter()  # by site and backend
        self.searched_echoes = set()

    def step(self):
        self.count += 1
        seed = f"{self.seed}/{self.target.variant.name}/{self.count}"
        rng = random.Random(f"mutations {seed}")
        (builder,) = rng.choices(list(BUILDERS), BUILDERS.values())
        valid = Draft(seed)
        builder(valid, self.target)
        mutations = {name: Mutation.draw(rng) for name in rng.choices(valid.names, k=rng.choice((1, 1, 1, 2, 3)))}
        attempt = self.send(builder, seed, mutations)
        if location := echo_location(attempt.response):
            name = max(mutations, key=lambda one: mutations[one].size)
            if (echo := (attempt.request.site, name, location)) not in self.searched_echoes:
                self.searched_echoes.add(echo)
                self.search_longest_echo(builder, seed, mutations, name)
        if self.count % REQUESTS_PER_BYSTANDER_CHECK == 0:
            self.health.check_bystander()

    def search_longest_echo(self, builder, seed, mutations, name):
        """Bisects for the largest size at which the node still echoes a field.

        A response adds its own text to the field, so it can exceed a limit that the request obeys. The sizes that do so
        are just below the largest accepted one, and too few to be hit by chance.
        """
        echoed, refused = mutations[name].size, ECHO_SEARCH_BYTES_MAX
        while refused - echoed > 1:
            size = (echoed + refused) // 2
            attempt = self.send(builder, seed, mutations | {name: dataclasses.replace(mutations[name], size=size)})
            echoed, refused = (size, refused) if echo_location(attempt.response) else (echoed, size)

    def send(self, builder, seed, mutations):
        request = builder(Draft(seed, mutations), self.target)
        attempt = Attempt(seed, mutations, request)
        self.history.append(attempt)
        rng = random.Random(f"connection {seed}")
        is_tls = rng.random() < TLS_SHARE
        # The node throttles failed logins by address, which would soon delay every request from a single one.
        source = f"127.1.{rng.randrange(256)}.{rng.randrange(1, 255)}"
        exchange = transport.exchange_grpc if request.site == "grpc" else transport.exchange_http
        try:
            attempt.response = exchange(self.target.ports[request.site, is_tls], source, is_tls, request.data)
        except OSError:
            self.health.await_exit()
            raise
        finally:
            self.health.check_process()
        for violation in oracles.violations(request, attempt.response):
            self.findings.setdefault(f"{request.site}: {violation}", attempt)
        if 200 <= attempt.response.status < 300:
            self.successes[request.site, request.backend] += 1
        return attempt
