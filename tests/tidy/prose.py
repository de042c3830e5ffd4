"""Comments and code refer only to names and pages that exist."""

import re

COMMENT_LINE = re.compile(r"^\s*//+ ?(.*)$")
COMMENT_BEHIND_CODE = re.compile(r'(?:^|[^:"/])//+ ?([^"]*)$')
# Names that a comment may refer to: functions, members, qualified names and constants.
REFERENCES = re.compile(r"\b(\w+)\(\)|(?<!std)::(\w+)|\b(k[A-Z]\w+)")
MEMBER = re.compile(r"(?<![\w:])([a-z]\w*_)(?![\w*])")
PAGE = re.compile(r"(?<![\w./*-])[\w-]+(?:/[\w-]+)*\.md\b")
WORD = re.compile(r"\b[A-Za-z_]\w+")


def check_tree(sources):
    """Reports comments that name what no code has."""
    code = {source.path: set(WORD.findall(source.code)) for source in sources if source.is_cpp}
    all_names = set().union(*code.values())
    for source in sources:
        if not source.is_cpp:
            continue
        near = code[source.path].union(*(code.get(include.name, ()) for include in source.includes()))
        for line, text in comments(source.text.split("\n")):
            names = {name for match in REFERENCES.finditer(text) for name in match.groups() if name} - all_names
            for name in sorted(names | set(MEMBER.findall(text)) - near):
                yield source.violation("reference", line, f"'{name}' does not exist")


def check_citations(sources):
    """Reports pages that code cites but a clone does not have.

    Generated references may name each other without their directory.
    """
    paths = {source.path for source in sources}
    for source in sources:
        if source.path.endswith(".md") or source.path == "tests/tidy/test_tidy.py":
            continue
        for match in PAGE.finditer(source.text):
            if not paths & {match[0], f"docs/reference/{match[0]}", f"{source.path.rpartition('/')[0]}/{match[0]}"}:
                yield source.violation("citation", source.line_at(match.start()), f"{match[0]} does not exist")


def comments(lines):
    """(line, text) of every comment; a block is joined to one line."""
    block, first = [], 0
    for number, line in enumerate([*lines, ""], 1):
        if comment := COMMENT_LINE.match(line):
            first = first if block else number
            block.append(comment[1])
            continue
        if block:
            yield first, " ".join(block)
            block = []
        if behind := COMMENT_BEHIND_CODE.search(line):
            yield number, behind[1]
