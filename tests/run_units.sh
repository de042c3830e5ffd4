#!/bin/bash
# tests/run_units.sh PROGRAM...: runs the unit tests in slices on all cores; UNIT_FILTER may have a filter of doctest.
# The last line is 'N passed, N failed, N skipped'.
set -uo pipefail
SLICE=20

# run_slice PROGRAM TOTAL FIRST: prints the output of a failed slice, and a line 'slice PASSED'. doctest counts the tests outside
# of the slice as passed, so only its count of failures is of use. If the process fails for another reason, all of the slice fails.
run_slice() {
  local size=$(($2 - $3 + 1 < SLICE ? $2 - $3 + 1 : SLICE)) text failed=0
  if ! text=$("$1" ${UNIT_FILTER:-} --no-intro --first="$3" --last=$(($3 + size - 1)) 2>&1); then
    failed=$(sed -n 's/^\[doctest\] test cases:.*| *\([1-9][0-9]*\) failed.*/\1/p' <<<"$text")
    printf '%s\n' "$text"
  fi
  echo "slice $((size - ${failed:-$size}))"
}
export SLICE
export -f run_slice

total=0 slices=()
for program; do
  count=$("$program" ${UNIT_FILTER:-} --count | sed -n 's/.*current filters: //p')
  [ -n "$count" ] || exit 1
  total=$((total + count))
  for first in $(seq 1 "$SLICE" "$count"); do slices+=("$program" "$count" "$first"); done
done
printf '%s\n' "${slices[@]}" | xargs -d '\n' -P "$(nproc)" -n 3 bash -c 'run_slice "$@"' - |
  awk -v total="$total" '/^slice [0-9]+$/ { passed += $2; next } { print }
    END { printf "%d passed, %d failed, 0 skipped\n", passed, total - passed; exit passed != total }'
