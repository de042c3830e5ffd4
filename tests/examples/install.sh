#!/bin/bash
# Installs what the examples need. Does nothing if all is there.
source "$(dirname "$0")/../../tools/lib.sh"
CACHE=${WARREN_TEST_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/warren-tests}

"$ROOT/tests/clients/install.sh"
"$ROOT/tests/scenarios/registry/install.sh"
ensure_packages make g++
(cd "$ROOT/examples/work-queue/go" && go mod download)

# One build fetches Maven's plugins, so that the test can build offline.
if ! cmp -s "$ROOT/examples/work-queue/java/pom.xml" "$CACHE/example-java/pom.xml"; then
  directory=$(mktemp -d)
  cp -r "$ROOT/examples/work-queue/java/." "$directory"
  (cd "$directory" && mvn -B -q compile dependency:copy-dependencies)
  install -D -m 644 "$directory/pom.xml" "$CACHE/example-java/pom.xml"
  rm -rf "$directory"
fi
