#!/usr/bin/python3
"""Runs the scenarios of messages, doctor, backups and the web interface; the last line is 'N passed, N failed, N skipped'.

With WARREN_NEXT, the folder of the next version's programs, it runs the scenarios of upgrades instead.
"""

import os
import sys

import places
import run

if __name__ == "__main__":
    folders = ("upgrade",) if "WARREN_NEXT" in os.environ else (".", "web")
    sys.exit(run.main([places.HERE / folder for folder in folders], __doc__))
