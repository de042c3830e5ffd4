#!/bin/bash
# Builds two versions, and runs the scenarios of upgrades from one to the other. The arguments are --build-only, or options of pytest.
#   the baseline   the latest release, which is the commit that has written the newest archive in baselines/
#   the next one   the last commit, with one more feature level, so that there is always a new feature to wait for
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
  "$1/tools/build" debug warren
}

last=$(git rev-parse --verify HEAD) || die "the next version is made from the last commit, and there is none"
[ "$(git rev-parse --is-shallow-repository)" = false ] || die "the baseline is in the history; run git fetch --unshallow"
released=$(git log -1 --format=%H -- tests/scenarios/upgrade/baselines)

# Until the product changes after a release, the usual build is the baseline.
baseline=build/release
if ! git diff --quiet "$released" -- . ':!docs' ':!examples' ':!tests' ':!*.md'; then
  unpack "$released" "build/baseline/$released" || true
  build "build/baseline/$released"
  baseline=build/baseline/$released/build/debug
fi

next=build/next/$last
if unpack "$last" "$next"; then
  sed -i "1s/version: '[0-9.]*/&-next/" "$next/meson.build"
  sed -i -e 's/\(FeatureLevel kFeatureLevel = [0-9]*\);/\1 + 1;/' \
    -e '/^inline constexpr Feature kFeatures/a {"next_level", kFeatureLevel, "exists only in the test of upgrades"},' \
    "$next/base/features.hpp"
fi
build "$next"

[ "${1:-}" != --build-only ] || exit 0
WARREN_BASELINE=$baseline WARREN_NEXT=$next/build/debug exec "$PYTHON" -m pytest tests/scenarios/upgrade/test_{upgrades,whole_cluster}.py "$@"
