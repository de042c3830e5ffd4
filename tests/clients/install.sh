#!/bin/bash
# Installs the missing clients and runtimes. Does nothing if all are installed.
# Clients without a Debian package are installed into a cache directory outside the tree.
# With --openapi-tools, it also installs Schemathesis and a generator of clients.
source "$(dirname "$0")/../../tools/lib.sh"
cd "$ROOT/tests/clients"
CACHE=${WARREN_TEST_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/warren-tests}
missing=()

# need PACKAGE COMMAND...: installs the package unless the command succeeds
need() { local package=$1; shift; "$@" >/dev/null 2>&1 || missing+=("$package"); }

for module in pika amqp kombu celery; do need "python3-$module" /usr/bin/python3 -c "import $module"; done
need python3-prometheus-client /usr/bin/python3 -c "import prometheus_client"
need python3-yaml /usr/bin/python3 -c "import yaml"
need python3-jsonschema /usr/bin/python3 -c "import jsonschema"
need python3-pip /usr/bin/python3 -c "import pip"
need openssl command -v openssl
need amqp-tools command -v amqp-publish
need librabbitmq-dev test -e /usr/include/amqp.h -o -e /usr/include/rabbitmq-c/amqp.h
need gcc command -v cc
need nodejs command -v node
need npm command -v npm
need golang-go command -v go
need php-cli command -v php
need php-amqplib test -e /usr/share/php/PhpAmqpLib/autoload.php
need default-jdk-headless command -v javac
need maven command -v mvn
ensure_packages "${missing[@]}"

mkdir -p "$CACHE"
# Versions before 0.10.6 request frames of 4096 bytes.
for version in 0.5.6 0.10.3 0.10.9; do
  [ -d "$CACHE/amqplib-$version/node_modules/amqplib" ] ||
    npm install --silent --no-audit --no-fund --prefix "$CACHE/amqplib-$version" "amqplib@$version" >/dev/null
done
compgen -G "$CACHE/java/amqp-client-*.jar" >/dev/null ||
  mvn -q -f java/pom.xml dependency:copy-dependencies -DoutputDirectory="$CACHE/java"
# The first build also compiles the standard library, which takes longer than a test may on a busy machine.
(cd go && go mod download && go build -buildvcs=false -o /dev/null .)
# RabbitMQ's command-line client for the HTTP API is in the package of the broker, which need not be installed.
if [ ! -e "$CACHE/rabbitmqadmin" ]; then
  directory=$(mktemp -d)
  (cd "$directory" && apt-get -qq download rabbitmq-server && dpkg-deb -x ./*.deb .)
  find "$directory" -name rabbitmqadmin -exec cp {} "$CACHE/rabbitmqadmin" \;
  rm -rf "$directory"
fi
# The check of Prometheus for metrics is in the package of its server, which need not be installed.
if [ ! -e "$CACHE/promtool" ]; then
  directory=$(mktemp -d)
  (cd "$directory" && apt-get -qq download prometheus && dpkg-deb -x ./*.deb .)
  cp "$directory/usr/bin/promtool" "$CACHE/promtool"
  rm -rf "$directory"
fi

# install_python_packages LIST DIRECTORY: the directory is complete when it has a copy of the list that it was made from.
install_python_packages() {
  local list=$1 directory=$CACHE/$2
  ! cmp -s "$list" "$directory/requirements.txt" || return 0
  rm -rf "$directory"
  PIP_ROOT_USER_ACTION=ignore /usr/bin/python3 -m pip install -q --disable-pip-version-check --no-deps --no-compile \
    --target "$directory" -r "$list"
  cp "$list" "$directory/requirements.txt"
}

# Debian 12 has no tools for OpenAPI.
install_python_packages openapi_requirements.txt openapi-validator
[ "${1:-}" != --openapi-tools ] || install_python_packages openapi_tools_requirements.txt openapi-tools
