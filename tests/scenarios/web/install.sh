#!/bin/bash
# Installs what these scenarios need. Does nothing if all is there.
# axe-core has no Debian package, and is installed into a cache directory outside the tree.
source "$(dirname "$0")/../../../tools/lib.sh"
CACHE=${WARREN_TEST_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/warren-tests}

ensure_packages chromium chromium-driver python3-selenium fonts-inter fonts-dejavu-core
command -v npm >/dev/null || ensure_packages npm
[ -e "$CACHE/axe/node_modules/axe-core/axe.min.js" ] || npm install --silent --no-audit --no-fund --prefix "$CACHE/axe" axe-core@4.14.1
