"""Extends sys.path with the folders of shared code. Import it first."""

import pathlib
import sys

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parents[1]
sys.path += [str(HERE.parent / "scenarios" / folder) for folder in ("cluster", "operators")]
