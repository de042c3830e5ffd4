"""Leftovers in any file, and the list of events."""

import re

# Concatenated, so that this file does not break its own rule.
LEFTOVER = re.compile(r"\b(" + "|".join(["TO" + "DO", "FIX" + "ME", "XX" + "X"]) + r")\b")
CONFLICT = re.compile(r"^(<{7}|>{7}) .*$", re.MULTILINE)

# Event keys in the code and in the documentation.
EVENT_SOURCES, EVENT_LIST = (
    ("shard/events/", "cluster/controller/status/", "registry/store/services", "registry/store/values", "broker/session/client_events"),
    "docs/reference/events.md",
)
EVENT_KEY = re.compile(r'"([a-z]+(?:\.[a-z]+)+)"')
EVENT_LISTED = re.compile(r"^\| (`[^|]*)\|", re.MULTILINE)


def check(source):
    yield from find(source, LEFTOVER, source.text, "leftover", "a leftover")
    yield from find(source, CONFLICT, source.text, "leftover", "a merge that was not finished")


def find(source, words, text, rule, why):
    for match in words.finditer(text):
        yield source.violation(rule, text.count("\n", 0, match.start()) + 1, f"'{match[0]}': {why}")


def check_tree(sources):
    """The documented event keys are those that the code publishes."""
    published, listed = {}, {}
    for source in sources:
        if source.path.startswith(EVENT_SOURCES) and source.path.endswith(".cpp"):
            published |= dict.fromkeys(EVENT_KEY.findall(source.text), source)
        elif source.path == EVENT_LIST:
            cells = " ".join(EVENT_LISTED.findall(source.text))
            listed = dict.fromkeys(re.findall(r"`([^`]+)`", cells), source)
    for key in sorted(published.keys() - listed.keys()):
        yield published[key].violation("events", 0, f"'{key}' is not in {EVENT_LIST}")
    for key in sorted(listed.keys() - published.keys()):
        yield listed[key].violation("events", 0, f"nothing publishes '{key}'")
