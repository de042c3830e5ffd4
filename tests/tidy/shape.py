"""The length of functions; a README per module; tests per component."""

import ast
import pathlib
import re

import modules
from source import Violation

FUNCTION_LINES = 60
# Transcripts in tests/scenarios test these folders.
TRANSCRIBED = ("broker/session/", "cluster/raft/")
DIRECTIVE = re.compile(r"^[ \t]*#(?:[^\n\\]|\\.|\\\n)*", re.MULTILINE)


def check(source):
    for line, length in functions(source):
        if length > FUNCTION_LINES:
            yield source.violation("function-length", line, f"{length} lines, at most {FUNCTION_LINES}")


def functions(source):
    if source.is_cpp:
        return cpp_functions(source.code)
    if source.path.endswith(".py"):
        return python_functions(source.text)
    return []


def python_functions(text):
    for node in ast.walk(ast.parse(text)):
        if isinstance(node, (ast.FunctionDef, ast.AsyncFunctionDef)):
            yield node.lineno, node.end_lineno - node.lineno + 1


def cpp_functions(code):
    """(line, length) of every outermost block that is neither a namespace, a type nor a list of values."""
    code = DIRECTIVE.sub(lambda match: "\n" * match[0].count("\n"), code)
    head, kinds, line = "", [], 1
    begin = 1  # first line of the current head
    for character in code:
        if character == "{":
            inside = "function" in (kind for kind, _ in kinds)
            kinds.append(("inner" if inside else kind_of(head), begin))
            head = ""
        elif character == "}":
            kind, first = kinds.pop() if kinds else ("inner", line)
            if kind == "function":
                yield first, line - first + 1
            head = ""
        elif character == ";":
            head = ""
        else:
            if not head.strip():
                begin = line
            head += character
        line += character == "\n"


def kind_of(head):
    head = " ".join(head.split())
    if re.match(r"(inline )?namespace\b|extern \"", head):
        return "namespace"
    if re.search(r"\b(class|struct|union|enum)\b", head) and not head.endswith(")"):
        return "type"
    return "function" if "(" in head and not head.endswith("(") else "values"


def check_tree(sources):
    paths = [source.path for source in sources]
    yield from check_folders(paths)
    yield from check_decisions(paths)
    yield from check_tests(paths)
    yield from check_mutants(sources)


def check_mutants(sources):
    """A mutant that no code asks for can never be found."""
    used = {name for source in sources for name in re.findall(r'mutant\("(\w+)"', source.text)}
    for source in (source for source in sources if source.path == "base/mutants.hpp"):
        for row in re.finditer(r'\{"\w+", "(\w+)"', source.text):
            if row[1] not in used:
                yield Violation(source.path, "mutant", source.line_at(row.start()), f"no code has the mutant {row[1]}")


def check_folders(paths):
    folders = set()
    for path in map(pathlib.PurePosixPath, paths):
        folders.update(str(parent) for parent in path.parents if str(parent) != ".")
    for folder in sorted(folders):
        has_readme = folder + "/README.md" in paths
        if needs_readme(folder) and not has_readme:
            yield Violation(folder, "readme", 0, "has no README.md")
        if has_readme and not needs_readme(folder) and modules.module_of(folder.removeprefix("tests/") + "/"):
            yield Violation(folder, "readme", 0, "is described by the README.md of its module")


def check_decisions(paths):
    """A number names one decision."""
    first = {}
    for path in sorted(paths):
        if match := re.fullmatch(r"docs/decisions/(?:\w+/)?(\d+)-.*", path):
            if first.setdefault(match[1], path) != path:
                yield Violation(path, "decision", 0, f"has the number of {first[match[1]]}")


def needs_readme(folder):
    """Top-level folders have one, and folders of tests that do not mirror a module."""
    above, _, name = folder.rpartition("/")
    return not folder.startswith(".") if above == "" else above == "tests" and name not in modules.FOLDERS + ["pch"]


def check_tests(paths):
    """A component is a folder. It is tested by unit tests in tests/<its path>, or by transcripts."""
    tested = {path.rpartition("/")[0] for path in paths if path.endswith("_test.cpp")}
    components = {path.rpartition("/")[0] for path in paths if path.endswith(".cpp") and modules.module_of(path)}
    for component in sorted(components):
        if "tests/" + component not in tested and not (component + "/").startswith(TRANSCRIBED):
            yield Violation(component, "test", 0, f"has no test in tests/{component}")
