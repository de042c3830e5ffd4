"""Reads the code blocks of a Markdown page, with the comments that say how to run them (tests/docs/README.md).

pages.py PAGE DIRECTORY saves the files that the page shows.
"""

import dataclasses
import pathlib
import re
import sys
import textwrap

PART = re.compile(
    r"^ *<!-- (?P<mark>[a-z ]+?)(?:: *(?P<text>.*?))?\s*-->$|^(?P<indent> *)```(?P<language>\w*)\n(?P<code>.*?)^(?P=indent)```$",
    re.MULTILINE | re.DOTALL,
)
MARKS = ("not run", "keeps running", "eventually", "on hosts", "file")
NOT_COMMANDS = ("text", "yaml", "json", "mermaid", "cpp")


@dataclasses.dataclass
class Block:
    line: int
    language: str  # "setup": commands in a comment, which readers do not see
    code: str
    marks: dict

    @property
    def is_command(self):
        return "file" in self.marks or self.language not in NOT_COMMANDS


def blocks(text):
    """Yields the blocks in their order. Raises ValueError for a mark that is unknown or not directly above a block."""
    marks, marked_until = {}, 0
    for part in PART.finditer(text):
        line = text.count("\n", 0, part.start()) + 1
        if marks and text[marked_until : part.start()].strip():
            raise ValueError(f"a mark before line {line} is not directly above a block")
        if part["mark"] == "setup":
            yield Block(line, "setup", part["text"], {})
        elif part["mark"] in MARKS:
            marks[part["mark"]], marked_until = part["text"] or "", part.end()
        elif part["mark"]:
            raise ValueError(f"line {line}: unknown mark '{part['mark']}'")
        else:
            yield Block(line, part["language"], textwrap.dedent(part["code"]), marks)
            marks = {}


def transcript(code):
    """Returns (command, shown output) for each '$ ' of a console block. A backslash continues a command."""
    before, *steps = re.split(r"^\$ ", code, flags=re.MULTILINE)
    if before or not steps:
        raise ValueError("a console block must begin with '$ '")
    return [re.fullmatch(r"((?:\\\n|[^\n])*)\n(.*)", step, re.DOTALL).groups() for step in steps]


def shows(shown, output):
    """Whether the output is what the page shows. '...' stands for any text; the amount of white space does not
    count."""
    parts = (re.escape(" ".join(part.split())) for part in shown.split("..."))
    return re.fullmatch(".*".join(parts), " ".join(output.split())) is not None


def save_files(page, directory):
    for block in blocks(page.read_text()):
        if "file" in block.marks:
            path = directory / block.marks["file"]
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(block.code)


if __name__ == "__main__":
    save_files(*map(pathlib.Path, sys.argv[1:]))
