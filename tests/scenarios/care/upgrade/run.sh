#!/bin/bash
# Builds the baseline (baseline.txt), or the commit PREVIOUS, and runs the scenarios of upgrades against it.
source "$(dirname "$0")/../../../../tools/lib.sh"
cd "$ROOT"
commit=$(git rev-parse --verify "${PREVIOUS:-$(git log -1 --format=%H -- tests/scenarios/care/upgrade/baseline.txt)}") ||
  die "the history has no baseline; fetch it, or set PREVIOUS"
tree=build/previous/$commit
if [ ! -e "$tree/meson.build" ]; then
  mkdir -p "$tree" && git archive "$commit" | tar -x -C "$tree"
  # Operators tell versions apart by their number, which this commit may still share with the baseline.
  sed -i "1s/version: '[0-9.]*/&-baseline/" "$tree/meson.build"
fi
"$tree/tools/install"
"$tree/tools/build" debug warren
WARREN_PREVIOUS=$tree/build/debug exec tests/scenarios/care/run.py --jobs 1 "$@"
