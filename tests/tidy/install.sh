#!/bin/bash
# Installs clang-tidy. The default version of Debian 12 cannot parse the sources.
source "$(dirname "$0")/../../tools/lib.sh"
if has_apt; then ensure_packages 'clang-tidy-16|clang-tidy-19|clang-tidy-18'; else ensure_packages clang-tidy; fi
