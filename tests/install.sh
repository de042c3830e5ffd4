#!/bin/bash
# Installs what tools/test and tools/check need beside the build. Some directories have an install.sh for their further needs.
source "$(dirname "$0")/../tools/lib.sh"

ensure_packages python3-pytest python3-pytest-xdist python3-pytest-timeout python3-flake8 python3-pika python3-h2 \
  python3-mypy node-typescript git procps iproute2 openssl gdb
# Only this version formats as the sources are formatted. Where apt does not offer it, tools/check skips the format.
if has_apt && is_offered clang-format-14; then ensure_packages clang-format-14; fi
