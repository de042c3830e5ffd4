#!/usr/bin/python3
"""Runs the scenarios that need RabbitMQ 3.13 (tests/differential/install.sh); the last line is 'N passed, N failed, N skipped'."""

import pathlib
import sys

HERE = pathlib.Path(__file__).resolve().parent
sys.path.append(str(HERE.parent))

import places  # noqa: F401
import run

if __name__ == "__main__":
    sys.exit(run.main((HERE,), __doc__))
