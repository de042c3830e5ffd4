"""Promised times. They hold on an idle machine, so only `pytest --speed` checks them; other runs check the
behaviour."""

import contextlib
import time

is_checked = False  # tests/conftest.py sets it


def check_speed(what, took_s, limit_s):
    if is_checked:
        assert took_s < limit_s, f"{what} took {took_s:.2f} s"


@contextlib.contextmanager
def measured(what, limit_s):
    began = time.monotonic()
    yield
    check_speed(what, time.monotonic() - began, limit_s)
