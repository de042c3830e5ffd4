#!/bin/bash
# Installs what the pages need beside the clients; with --sequels also what test_sequels.py needs. Does nothing if all is there.
source "$(dirname "$0")/../../tools/lib.sh"
cd "$ROOT"
CACHE=${WARREN_TEST_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/warren-tests}

ensure_packages amqp-tools curl haproxy iproute2 jq openssl python3-celery python3-pika
[ "${1:-}" = --sequels ] || exit 0
ensure_packages default-jdk-headless maven python3-pip

# Each directory is complete when it has a copy of the file that it was made from.
if ! cmp -s tests/docs/celery_requirements.txt "$CACHE/celery/requirements.txt"; then
  rm -rf "$CACHE/celery"
  PIP_ROOT_USER_ACTION=ignore "$PYTHON" -m pip install -q --disable-pip-version-check --no-deps \
    --target "$CACHE/celery" -r tests/docs/celery_requirements.txt
  cp tests/docs/celery_requirements.txt "$CACHE/celery/requirements.txt"
fi

# One build of the guide's project fetches Spring and Maven's plugins, so that the test can build offline.
directory=$(mktemp -d)
trap 'rm -rf "$directory"' EXIT
"$PYTHON" -B -m tests.docs.pages docs/guides/spring.md "$directory"
if ! cmp -s "$directory/pom.xml" "$CACHE/spring/pom.xml"; then
  (cd "$directory" && mvn -B -q -Dmaven.repo.local="$CACHE/spring/repository" compile dependency:copy-dependencies)
  cp "$directory/pom.xml" "$CACHE/spring/pom.xml"
fi
