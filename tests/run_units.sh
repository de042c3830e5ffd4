#!/bin/bash
# tests/run_units.sh PROGRAM: runs the unit tests in slices on all cores. The last line is 'N passed, N failed, N skipped'.
set -uo pipefail
SLICE=20
total=$("$1" --count | sed -n 's/.*current filters: //p')
[ -n "$total" ] || exit 1
# Tests that a crash has kept from running count as failed.
seq 1 "$SLICE" "$total" |
  xargs -P "$(nproc)" -I FIRST bash -c 'text=$("$0" --no-intro --first=FIRST --last=$((FIRST + $1 - 1)) 2>&1); code=$?; echo "$text"; exit $((code != 0))' "$1" "$SLICE" |
  awk -v total="$total" '/^\[doctest\] test cases:/ { passed += $6 } !/^(\[doctest\]|=+$)/ { print }
    END { printf "%d passed, %d failed, 0 skipped\n", passed, total - passed; exit passed != total }'
