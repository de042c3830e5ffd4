"""The directories in which tests find the sources, the binaries and their downloads."""

import os
import pathlib

ROOT = pathlib.Path(__file__).resolve().parents[2]
BUILD = pathlib.Path(os.environ.get("WARREN_BUILD") or ROOT / "build/release").resolve()  # has warren and warrenctl

# The install.sh scripts put here what Debian does not package.
_USER_CACHE = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache")
CACHE = pathlib.Path(os.environ.get("WARREN_TEST_CACHE") or _USER_CACHE / "warren-tests")
