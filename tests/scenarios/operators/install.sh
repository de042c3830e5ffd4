#!/bin/bash
# Installs the missing tools of operators. RabbitMQ and Erlang, whose packages start services, are only
# unpacked into a cache directory outside the tree. Does nothing if all are there.
source "$(dirname "$0")/../../../tools/lib.sh"
CACHE=${WARREN_TEST_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/warren-tests}
ERLANG=(base crypto eldap inets mnesia os-mon parsetools public-key runtime-tools ssl asn1 syntax-tools tools xmerl)

ensure_packages nagios-plugins-rabbitmq ansible-core python3-requests python3-pika python3-yaml jq openssl curl iproute2
[ ! -e "$CACHE/ansible_collections" ] || [ ! -e "$CACHE/rabbitmq" ] || exit 0
# The downloads need current lists of packages. A user who cannot update them tries the present ones.
as_root apt-get -qq update || true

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
