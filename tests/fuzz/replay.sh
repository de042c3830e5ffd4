#!/bin/bash
# tests/fuzz/replay.sh BUILD_DIRECTORY: runs every target with its corpus. The last line is 'N passed, N failed, N skipped'.
passed=0 failed=0
for source in "$(dirname "$0")"/*_fuzz.cpp; do
  target=$(basename "$source" _fuzz.cpp)
  if "$1/tests/fuzz/${target}_fuzz_replay" "$(dirname "$0")/corpus/$target"; then
    passed=$((passed + 1))
  else
    echo "FAIL $target"
    failed=$((failed + 1))
  fi
done
echo "$passed passed, $failed failed, 0 skipped"
[ "$failed" = 0 ]
