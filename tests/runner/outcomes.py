"""A plugin of pytest that prints what tools/test and tools/reliability read from the output of every step.

That is a line 'PASS|FAIL|SKIP name -- detail' for each test, and the line 'N passed, N failed, N skipped'.
"""

import collections


def pytest_terminal_summary(terminalreporter):
    outcomes = {}
    # A later kind replaces an earlier one: a test that passes and then fails in its teardown has failed.
    for kind, outcome in (("passed", "PASS"), ("skipped", "SKIP"), ("error", "FAIL"), ("failed", "FAIL")):
        for report in terminalreporter.stats.get(kind, ()):
            outcomes[report.nodeid] = outcome, detail_of(report)
    terminalreporter.section("outcomes")
    for name, (outcome, detail) in sorted(outcomes.items()):
        terminalreporter.line(f"{outcome} {name} -- {detail}" if detail else f"{outcome} {name}")
    counts = collections.Counter(outcome for outcome, _ in outcomes.values())
    terminalreporter.line("{PASS} passed, {FAIL} failed, {SKIP} skipped".format_map(counts))


def detail_of(report):
    """Returns the result that the test has recorded, and why it has not passed, in one line."""
    parts = [value for name, value in getattr(report, "user_properties", ()) if name == "result"]
    if report.skipped:
        _, _, reason = report.longrepr
        parts.append(reason.removeprefix("Skipped: "))
    elif report.failed:
        crash = getattr(report.longrepr, "reprcrash", None)
        parts.append(f"{crash.message:.1500} ({crash.path}:{crash.lineno})" if crash else report.longreprtext[-1500:])
    return " -- ".join(" ".join(part.split()) for part in parts)
