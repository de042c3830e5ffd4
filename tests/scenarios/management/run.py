#!/usr/bin/python3
"""Runs the checklist of HTTP API, commands, configuration and metrics; the last line is 'N passed, N failed, N skipped'."""

import subprocess
import sys

import places
import run

if __name__ == "__main__":
    if "--list" not in sys.argv and subprocess.run([places.CLIENTS / "install.sh"], check=False).returncode != 0:
        sys.exit("install.sh failed")
    sys.exit(run.main((places.HERE,), __doc__))
