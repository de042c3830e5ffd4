"""Product code uses no hash or generator that a client can predict, except where that is intended."""

import re

from tests.tidy import modules, words

# These files need results that are equal on every node, and fill no table with them.
STABLE_HASH_USERS = (
    "base/hash.hpp",
    "base/shared_bytes.cpp",
    "broker/queue/queue_protocol.hpp",
    "shard/divergent/divergent_queue.cpp",
    "shovel/planner.cpp",
    "shovel/status.cpp",
)
STABLE_HASH = re.compile(r"\bhash_text\b")
UNKEYED_TABLE = re.compile(r"\bunordered_(multi)?(map|set)<std::string")
OTHER_GENERATOR = re.compile(r"\b(random_device|mt19937\w*|minstd_rand|RAND_bytes)\b")


def check(source):
    if modules.module_of(source.path) is None or not source.is_cpp:
        return
    if source.path not in STABLE_HASH_USERS:
        yield from words.find(source, STABLE_HASH, source.text, "predictable", "a table of client input needs table_hash()")
    yield from words.find(source, UNKEYED_TABLE, source.text, "predictable", "use std::map, or HashIndex with table_hash()")
    yield from words.find(source, OTHER_GENERATOR, source.text, "predictable", "use manage/secret/random.hpp or SecureRng")
