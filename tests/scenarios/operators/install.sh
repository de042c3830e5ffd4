#!/bin/bash
# Installs the missing tools of operators on Debian 12. RabbitMQ and Erlang, whose packages start services, are only
# unpacked into a cache directory outside the tree. Does nothing if all are there.
set -eu
CACHE=${WARREN_TEST_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/warren-tests}
ERLANG=(base crypto eldap inets mnesia os-mon parsetools public-key runtime-tools ssl asn1 syntax-tools tools xmerl)
as_root=$([ "$(id -u)" = 0 ] || echo sudo)
missing=()

for package in nagios-plugins-rabbitmq ansible-core python3-requests python3-pika python3-yaml jq openssl curl iproute2; do
  [ "$(dpkg-query -W -f='${db:Status-Status}' "$package" 2>/dev/null)" = installed ] || missing+=("$package")
done
[ ${#missing[@]} -gt 0 ] || [ ! -e "$CACHE/ansible_collections" ] || [ ! -e "$CACHE/rabbitmq" ] || exit 0
$as_root apt-get -qq update
[ ${#missing[@]} = 0 ] ||
  $as_root env DEBIAN_FRONTEND=noninteractive apt-get -qq -y --no-install-recommends install "${missing[@]}" >/dev/null

mkdir -p "$CACHE"
work=$(mktemp -d "$CACHE/unpacking.XXXXXX")
trap 'rm -rf "$work"' EXIT
mkdir "$work/ansible" "$work/rabbitmq"

# The package with all collections of Ansible has 250 MB; one is needed.
if [ ! -e "$CACHE/ansible_collections" ]; then
  cd "$work/ansible"
  apt-get -qq download ansible 2>/dev/null
  dpkg-deb --fsys-tarfile ./*.deb | tar -x --wildcards '*/ansible_collections/community/rabbitmq/*'
  mv usr/lib/python3/dist-packages/ansible_collections "$CACHE"
fi

if [ ! -e "$CACHE/rabbitmq" ]; then
  cd "$work/rabbitmq"
  if apt-get -qq download rabbitmq-server "${ERLANG[@]/#/erlang-}" 2>/dev/null; then
    for package in *.deb; do dpkg-deb -x "$package" . && rm "$package"; done
    # Debian's start script of Erlang has a fixed path.
    sed -i "s,^\( *ROOTDIR=\)/usr/lib/erlang,\1$CACHE/rabbitmq/usr/lib/erlang," usr/lib/erlang/bin/erl
    mv "$work/rabbitmq" "$CACHE"
  else
    echo "RabbitMQ cannot be downloaded; its tests are skipped" >&2
  fi
fi
