"""Waits for conditions, with deadlines that a busy machine can keep."""

import os
import time

WITHIN = 15.0  # seconds; generous, for a busy machine

# Stretches the short deadlines and pauses of some tests, for a busy machine.
PATIENCE = float(os.environ.get("CLUSTER_PATIENCE", "5"))


def wait_for(condition, within=WITHIN, what="the condition holds"):
    """Waits until the condition gives a true value, and returns that value."""
    began = time.monotonic()
    deadline = began + within
    while not (value := condition()):
        if time.monotonic() > deadline:
            raise AssertionError(f"not within {within} s: {what}")
        # A condition may start a process each time, so a long wait asks less often.
        time.sleep(min(0.1, 0.01 + (time.monotonic() - began) / 20))
    return value
