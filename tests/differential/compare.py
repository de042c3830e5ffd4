"""Compares what RabbitMQ and Warren have answered and done, and checks the differences against the deliberate ones."""

import dataclasses
import fnmatch
import json
import pathlib
import re
import tomllib

DELIBERATE = pathlib.Path(__file__).with_name("deliberate.toml")

# Fields whose values, and all values within them, depend on the machine, the moment or the product. Only their types
# count.
MEASURED = re.compile(
    r""".*_details$(?<!consumer_details)(?<!channel_details)(?<!connection_details)(?<!owner_pid_details)
    | (mem|disk_free|fd|sockets|proc|recv|send|auth_attempts|erlang|product|management)(_.*)?$
    | (.*_(created|closed|declared|deleted|ram|version)|memory|message_stats|churn_rates|uptime|run_queue|processors|os_pid)$
    | (port|peer_port|connected_at|idle_since|db_dir|log_files|config_files|password_hash|ok|desc|doc_url|consumer_(capacity|utilisation))$
    | (applications|enabled_plugins|exchange_types|auth_mechanisms|listeners|contexts|statistics_db_event_queue)$
    | (reductions|garbage_collection|ports|protocols|cluster_links|metrics_gc_queue_length|ra_open_file_metrics|context_switches)$
    | (gc|io|mnesia|msg_store|queue_index)_.*
    """,
    re.VERBOSE,
)
# Lists whose order means nothing: the elements are compared if they agree in these fields.
IDENTITY = (
    "vhost",
    "component",
    "name",
    "user",
    "exchange",
    "source",
    "destination",
    "destination_type",
    "routing_key",
)


def type_of(value):
    kinds = {dict: "an object", list: "a list", str: "a text", bool: "a boolean", int: "a number", float: "a number"}
    return kinds.get(type(value), "null")


def identity(element):
    fields = [field for field in IDENTITY if field in element] or ["protocol"]
    return "/".join(str(element.get(field, "")) for field in fields)


def pairs(path, theirs, ours, is_measured):
    """Yields the path and the corresponding elements of two lists. An element is None if only the other list has it."""
    if is_measured:
        yield from ((path, *pair) for pair in zip(theirs[:1], ours[:1]))
        return
    keyed = [{identity(one): one for one in side if isinstance(one, dict)} for side in (theirs, ours)]
    if [len(side) for side in keyed] == [len(theirs), len(ours)] and not any("" in side for side in keyed):
        for key in sorted(keyed[0] | keyed[1]):
            pair = [side.get(key) for side in keyed]
            yield (f"{path}[{key}]" if None in pair else path, *pair)
    elif len(theirs) == len(ours):
        yield from ((path, *pair) for pair in zip(theirs, ours))
    else:
        yield path, f"{len(theirs)} elements", f"{len(ours)} elements"


def differences(path, theirs, ours, is_measured=False):
    """Yields sentences about Warren's value, such as 'body.name is missing'."""
    if type_of(theirs) != type_of(ours):
        yield f"{path} is {type_of(ours)}, not {type_of(theirs)}"
    elif isinstance(theirs, dict):
        for name in sorted(theirs | ours):
            inner = f"{path}.{name}" if path else name
            if name in theirs and name in ours:
                # Beside samples RabbitMQ reports the last one of them, which may be seconds old.
                is_sampled = "samples" in (theirs.get(f"{name}_details") or {})
                yield from differences(
                    inner, theirs[name], ours[name], is_measured or is_sampled or bool(MEASURED.match(name))
                )
            else:
                yield f"{inner} is {'missing' if name in theirs else 'extra'}"
    elif isinstance(theirs, list):
        if is_measured and theirs and not ours:
            yield f"{path} is empty"
        for inner, their, our in pairs(path, theirs, ours, is_measured):
            if inner != path:
                yield f"{inner} is {'missing' if our is None else 'extra'}"
            else:
                yield from differences(inner, their, our, is_measured)
    elif theirs != ours and not is_measured:
        yield f"{path} is {json.dumps(ours, ensure_ascii=False)}, not {json.dumps(theirs, ensure_ascii=False)}"


def compare(theirs, ours):
    """Returns the differences between two observations. After another status the rest says nothing new."""
    if theirs["status"] != ours["status"]:
        return [f"status is {ours['status']}, not {theirs['status']}"]
    return sorted(set(differences("", theirs, ours)))


@dataclasses.dataclass
class Deliberate:
    """An entry of deliberate.toml: patterns for the names of cases, and for their differences."""

    reason: str
    cases: list
    differences: list
    used: set = dataclasses.field(default_factory=set)

    def covers(self, case, difference):
        matching = [
            [
                pattern
                for pattern in patterns
                if fnmatch.fnmatchcase(text, pattern.replace("[", "[[]").replace("?", "[?]"))
            ]
            for text, patterns in ((case, self.cases), (difference, self.differences))
        ]
        if all(matching):
            self.used.update(*matching)
        return all(matching)

    def unused(self):
        return [pattern for pattern in self.cases + self.differences if pattern not in self.used]


def read_deliberate(kind):
    """Returns the entries for "api" or for "tools", with no pattern marked as used."""
    return [Deliberate(**entry) for entry in tomllib.loads(DELIBERATE.read_text())[kind]]


def unexplained(case, found, deliberate):
    """Returns the differences that no entry covers, and notes in the entries which patterns apply."""
    return [difference for difference in found if not [row for row in deliberate if row.covers(case, difference)]]
