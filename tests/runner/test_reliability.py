"""Tests that docs/reliability.md cannot show a success that the logs do not have, and that its tests exist."""

import re
import unittest

import steps
from reliability import PAGE, ROOT, ROW, TEST, soak_text, verdict

LOG = "PASS a.one (1 s)\nPASS a.two (1 s)\nFAIL b.one -- lost\nSKIP c.one -- needs root\n2 passed, 1 failed, 1 skipped\nexit code 1\n"


class Verdicts(unittest.TestCase):
    def test_only_the_named_tests_count(self):
        self.assertEqual(verdict([("step", "a.")], {"step": LOG}), "2 passed")
        self.assertEqual(verdict([("step", "")], {"step": LOG}), "2 passed, **1 failed**, **1 skipped**")

    def test_a_name_without_a_test_fails(self):
        self.assertEqual(verdict([("step", "d.")], {"step": LOG}), "0 passed, **1 failed**")

    def test_a_step_that_broke_off_fails(self):
        for log in ("PASS a.one\n", "PASS a.one\n1 passed, 0 failed, 0 skipped\nexit code 124\n"):
            self.assertEqual(verdict([("step", "a.")], {"step": log}), "1 passed, **1 failed**")

    def test_a_missing_log_is_named(self):
        self.assertEqual(verdict([("step", "a."), ("other", "")], {"step": LOG}), "2 passed, **other not run**")

    def test_growth_in_the_soak_is_shown(self):
        text = soak_text("program: warren 1\nFAIL wal of a -- it still grows: 1, 2, 3\nsoak: 60 minutes\n")
        self.assertIn("| a | wal | 1, 2, 3 | **no** |", text)


class Page(unittest.TestCase):
    def test_every_named_step_and_scenario_exists(self):
        known = {step.name for step in steps.basic(has_units=True) + steps.continuous() + steps.remaining()}
        tests = [test for row in ROW.findall(PAGE.read_text()) for test in TEST.findall(row[1]) if test[0] != "soak"]
        self.assertTrue(tests)
        for step, prefix in tests:
            self.assertIn(step, known)
            if prefix:
                module, _, function = prefix.partition(".")
                sources = "".join(path.read_text() for path in (ROOT / "tests/scenarios" / step).rglob(f"{module}.py"))
                self.assertTrue(re.search(rf"^def {function}\w*\(cluster\)", sources, re.MULTILINE), f"{step}: {prefix}")


if __name__ == "__main__":
    unittest.main()
