#!/bin/bash
# Installs what the scenarios of the registry need. Does nothing if all is there.
# The Nacos clients have no Debian package, and are installed into a cache directory outside the tree.
source "$(dirname "$0")/../../../tools/lib.sh"
cd "$ROOT/tests/scenarios/registry/programs"
CACHE=${WARREN_TEST_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/warren-tests}

ensure_packages python3-h2 python3-pip libfaketime iproute2 openssl
command -v javac >/dev/null || ensure_packages default-jdk-headless
command -v mvn >/dev/null || ensure_packages maven

# A directory is complete when it has a copy of the list that it was made from.
if ! cmp -s pom.xml "$CACHE/nacos-java/pom.xml"; then
  rm -rf "$CACHE/nacos-java"
  MAVEN_OPTS="${MAVEN_OPTS:-} -XX:TieredStopAtLevel=1" mvn -B -q dependency:copy-dependencies -DoutputDirectory="$CACHE/nacos-java"
  cp pom.xml "$CACHE/nacos-java"
fi
if ! cmp -s requirements.txt "$CACHE/nacos-python/requirements.txt"; then
  rm -rf "$CACHE/nacos-python"
  PIP_ROOT_USER_ACTION=ignore /usr/bin/python3 -m pip install -q --disable-pip-version-check --no-deps --no-compile \
    --target "$CACHE/nacos-python" -r requirements.txt
  # The import compiles only the modules that the client uses.
  PYTHONPATH=$CACHE/nacos-python /usr/bin/python3 -S -c "import v2.nacos"
  cp requirements.txt "$CACHE/nacos-python"
fi
