"""Extends sys.path with the folders of shared code. Import it first."""

import pathlib
import sys

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parents[2]
sys.path.insert(0, str(HERE.parent / "cluster"))  # before this folder, which also has a `run`
sys.path += [str(HERE.parent / name) for name in ("care/web", "care/upgrade", "mirror", "management", "operators", "../crash")]
