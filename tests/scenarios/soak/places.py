"""Extends sys.path with the folders of shared code. Import it first."""

import pathlib
import sys

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "cluster"))  # before this folder, which also has a `run`
sys.path += [str(HERE), *(str(HERE.parent / name) for name in ("mirror", "registry", "management", "operators", "shovels", "../crash"))]
