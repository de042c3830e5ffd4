#!/bin/bash
# Builds two versions, and runs the scenarios of upgrades from one to the other. The arguments are --build-only, or options of pytest.
# The tests also need build/release (tools/build release warren warrenctl).
#   the baseline   the latest release, which is the commit that has written the newest archive in baselines/
#   the next one   build/release, if its feature level is above the baseline's. Otherwise the last commit with one more level, so
#                  that there is always a new feature to wait for
source "$(dirname "$0")/../../../tools/lib.sh"
cd "$ROOT"

# unpack COMMIT TREE: returns false if the tree is there already.
unpack() {
  [ ! -e "$2/meson.build" ] || return 1
  rm -rf "$(dirname "$2")"
  mkdir -p "$2" && git archive "$1" | tar -x -C "$2"
}

build() {
  "$1/tools/install"
  "$1/tools/build" debug "${@:2}"
}

# feature_level: prints the level of the base/features.hpp on its standard input.
feature_level() {
  sed -n 's/.*FeatureLevel kFeatureLevel = \([0-9]*\);.*/\1/p' | grep . || die "base/features.hpp does not define kFeatureLevel"
}

last=$(git rev-parse --verify HEAD) || die "the next version is made from the last commit, and there is none"
[ "$(git rev-parse --is-shallow-repository)" = false ] || die "the baseline is in the history; run git fetch --unshallow"
released=$(git log -1 --format=%H -- tests/scenarios/upgrade/baselines)
released_level=$(git show "$released:base/features.hpp" | feature_level)
current_level=$(feature_level <base/features.hpp)

# Until the product changes after a release, the usual build is the baseline.
baseline=build/release
if ! git diff --quiet "$released" -- . ':!docs' ':!examples' ':!tests' ':!*.md'; then
  unpack "$released" "build/baseline/$released" || true
  build "build/baseline/$released" warren warrenctl
  baseline=build/baseline/$released/build/debug
fi

next=build/release
if [ "$current_level" -le "$released_level" ]; then
  tree=build/next/$last
  if unpack "$last" "$tree"; then
    sed -i "1s/version: '[0-9.]*/&-next/" "$tree/meson.build"
    sed -i -e 's/\(FeatureLevel kFeatureLevel = [0-9]*\);/\1 + 1;/' \
      -e '/^inline constexpr Feature kFeatures/a {"next_level", kFeatureLevel, "exists only in the test of upgrades"},' \
      "$tree/base/features.hpp"
  fi
  build "$tree" warren
  next=$tree/build/debug
fi

[ "${1:-}" != --build-only ] || exit 0
files=(tests/scenarios/upgrade/test_{upgrades,whole_cluster,node_types,splits}.py)
[ "$released_level" != 3 ] || files+=(tests/scenarios/upgrade/test_level_4.py)
WARREN_BASELINE=$baseline WARREN_NEXT=$next exec "$PYTHON" -m pytest "${files[@]}" "$@"
