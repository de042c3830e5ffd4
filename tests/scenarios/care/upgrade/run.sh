#!/bin/bash
# Builds the last commit of the previous version, or the commit PREVIOUS, and runs the scenarios of upgrades against it.
source "$(dirname "$0")/../../../../tools/lib.sh"
cd "$ROOT"
commit=$(git rev-parse --verify "${PREVIOUS:-$(git log -1 --format=%H -G"^project\(.*version:" -- meson.build)^}") ||
  die "the history has no previous version; fetch it, or set PREVIOUS"
tree=build/previous/$commit
[ -e "$tree/meson.build" ] || { mkdir -p "$tree" && git archive "$commit" | tar -x -C "$tree"; }
"$tree/tools/install"
"$tree/tools/build" release warren
WARREN_PREVIOUS=$tree/build/release exec tests/scenarios/care/run.py --jobs 1 "$@"
