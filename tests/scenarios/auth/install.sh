#!/bin/bash
# Installs what these scenarios need. Does nothing if all is there.
# With --keycloak also Keycloak, which has no Debian package, into a cache directory outside the tree.
source "$(dirname "$0")/../../../tools/lib.sh"
CACHE=${WARREN_TEST_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/warren-tests}
KEYCLOAK=26.4.7

ensure_packages slapd openssl python3-jwt python3-cryptography
[ "${1:-}" = --keycloak ] && [ ! -e "$CACHE/keycloak" ] || exit 0
command -v javac >/dev/null || ensure_packages default-jdk-headless
command -v mvn >/dev/null || ensure_packages maven
mkdir -p "$CACHE" && cd "$CACHE"
mvn -B -q dependency:copy -Dartifact=org.keycloak:keycloak-quarkus-dist:$KEYCLOAK:tar.gz -DoutputDirectory=.
tar -xf keycloak-quarkus-dist-$KEYCLOAK.tar.gz
rm keycloak-quarkus-dist-$KEYCLOAK.tar.gz
mv keycloak-$KEYCLOAK keycloak
