#!/bin/bash
# tests/build_and_run.sh 'TARGET...' COMMAND...: a test of Meson. Builds the targets in the directory WARREN_BUILD, and runs the command.
set -eu
ninja -C "$WARREN_BUILD" ${JOBS:+-j "$JOBS"} $1
exec "${@:2}"
