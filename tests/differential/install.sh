#!/bin/bash
# tests/differential/install.sh [VERSION]: installs RabbitMQ (3.13.7) and its Erlang from conda-forge into a cache directory
# outside the tree. Debian 12 has only RabbitMQ 3.10. Does nothing if it is there.
set -eu
CACHE=${WARREN_TEST_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/warren-tests}
VERSION=${1:-3.13.7}
PREFIX=$CACHE/rabbitmq-$VERSION

[ ! -e "$PREFIX/installed" ] || exit 0
if ! installer=$(command -v micromamba || command -v mamba || command -v conda); then
  cat >&2 <<END
The differential test needs RabbitMQ $VERSION from conda-forge, and none of micromamba, mamba and conda is on the PATH.
Debian 12 has no package of them. micromamba is a single program that needs no setup:
  https://mamba.readthedocs.io/en/latest/installation/micromamba-installation.html
Put it on the PATH and run this again.
END
  exit 69
fi
mkdir -p "$CACHE"
rm -rf "$PREFIX"
"$installer" create --yes --quiet --prefix "$PREFIX" --override-channels --channel conda-forge "rabbitmq-server=$VERSION"
touch "$PREFIX/installed"
