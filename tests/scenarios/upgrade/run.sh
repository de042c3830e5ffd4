#!/bin/bash
# Builds an artificial next version: the last commit with one more feature level. Then runs the scenarios of upgrades to it.
# The arguments are --build-only, or options of pytest.
source "$(dirname "$0")/../../../tools/lib.sh"
cd "$ROOT"
commit=$(git rev-parse --verify HEAD) || die "the next version is made from the last commit, and there is none"
tree=build/next/$commit
if [ ! -e "$tree/meson.build" ]; then
  rm -rf build/next
  mkdir -p "$tree" && git archive "$commit" | tar -x -C "$tree"
  sed -i "1s/version: '[0-9.]*/&-next/" "$tree/meson.build"
  sed -i -e 's/\(FeatureLevel kFeatureLevel = [0-9]*\);/\1 + 1;/' \
    -e '/^inline constexpr Feature kFeatures/a {"next_level", kFeatureLevel, "exists only in the test of upgrades"},' \
    "$tree/base/features.hpp"
fi
"$tree/tools/install"
"$tree/tools/build" debug warren
[ "${1:-}" != --build-only ] || exit 0
WARREN_NEXT=$tree/build/debug exec "$PYTHON" -m pytest tests/scenarios/upgrade "$@"
