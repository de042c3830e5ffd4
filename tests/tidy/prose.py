"""Prose in comments, texts and names uses the terms of AMQP, Raft, RabbitMQ and databases (docs/style.md)."""

import re

from tests.tidy import modules

# In comment blocks, log lines, error texts and names of tests.
PROSE = {
    "clause as subject": r"\b[Ww]ho(m|mso|so)?ever\b|(^|[.:;] )(Who|Whom|Whose|What)\b",
    "person for a process": r"\b([Nn]o|[Ss]ome|[Ee]very|[Aa]ny)body\b|\bthe others\b",
    "tell, hear": r"\b(tells?|told|telling|hears?|heard)\b",
    "go on, anew": r"\b(go|goes|going|went|gone) on\b|\banew\b",
    "so many, no sense": r"\b[Ss]o (many|much|long)\b(?! (as|that)\b)|\bma(kes?|de) no sense\b",
    "fragment first": r"^(Of|Those|Such|That|The same)\b",
    "private noun": r"\b(reigns?|lineages?|registrars?|shel(f|ves)|keepers?|ledgers?|desks?|door(s|m[ae]n)?|parcels?|"
    r"shipments?|farewells?|talks?|heirs?|weigh(s|ed)?|wish(es)?|mails?|journals?(?![/\"]))\b",
}
PROSE = {why: re.compile(pattern) for why, pattern in PROSE.items()}
NAMES = re.compile(
    r"reign(?<!foreign)|lineage|registrar|shel(f|ve)|shipp?(ment|ing|ed)|parcel|ledger|doorman|farewell|surrender|"
    r"weigh(?!t)|post_?office|desk|objection|envelope|keeper|glance|(?<![a-z])(told|tell|hear[ds]?|mail)(?![a-z])"
)
COMMENT_LINE = re.compile(r"^\s*//+ ?(.*)$")
COMMENT_BEHIND_CODE = re.compile(r'(?:^|[^:"/])//+ ?([^"]*)$')
LITERAL = re.compile(r'"((?:\\.|[^"\\])*)"')
# Names that a comment may refer to: functions, members, qualified names and constants.
REFERENCES = re.compile(r"\b(\w+)\(\)|(?<!std)::(\w+)|\b(k[A-Z]\w+)")
MEMBER = re.compile(r"(?<![\w:])([a-z]\w*_)(?![\w*])")
PAGE = re.compile(r"(?<![\w./*-])[\w-]+(?:/[\w-]+)*\.md\b")
WORD = re.compile(r"\b[A-Za-z_]\w+")


def check(source):
    if not source.is_cpp:
        return
    for line, text in texts(source.text.split("\n")):
        for why, pattern in PROSE.items():
            if match := pattern.search(text):
                yield source.violation("prose", line, f"'{match[0].strip()}': {why}")
                break
    if modules.module_of(source.path.removeprefix("tests/")) is None:
        return
    seen = set()
    for match in WORD.finditer(source.code):
        if match[0] not in seen and NAMES.search(snake_case(match[0])):
            seen.add(match[0])
            yield source.violation("name", source.code.count("\n", 0, match.start()) + 1, f"{match[0]}: a private word")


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

    Generated references may name each other without their folder.
    """
    paths = {source.path for source in sources}
    for source in sources:
        if source.path.endswith(".md") or source.path == "tests/tidy/test_tidy.py":
            continue
        for match in PAGE.finditer(source.text):
            if not paths & {match[0], f"docs/reference/{match[0]}", f"{source.path.rpartition('/')[0]}/{match[0]}"}:
                yield source.violation("citation", source.line_at(match.start()), f"{match[0]} does not exist")


def snake_case(name):
    return re.sub(r"(?<=[a-z0-9])([A-Z])", r"_\1", name).lower()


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


def texts(lines):
    """(line, text) of every comment, and of every literal that is a text."""
    yield from comments(lines)
    for number, line in enumerate(lines, 1):
        if not line.lstrip().startswith(("#", "//")):
            yield from ((number, literal) for literal in LITERAL.findall(line) if " " in literal)
