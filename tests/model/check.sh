#!/bin/bash
# Searches all states of the models within small bounds, and checks that each broken variant violates a property.
#
#   check.sh           takes about 50 seconds of CPU time
#   check.sh --large   adds larger bounds, and takes about two minutes
source "$(dirname "$0")/../../tools/lib.sh"

case "$*" in
  '') large=false ;;
  --large) large=true ;;
  *) die "usage: check.sh [--large]" 64 ;;
esac

ensure_packages spin gcc
directory=$(mktemp -d)
trap 'rm -rf "$directory"' EXIT
cp "$ROOT"/tests/model/*.pml "$directory"
cd "$directory"
passed=0
failed=0

# search GCC_OPTIONS MACRO...: builds the verifier for these macros and runs it. All output goes to search.log.
search() {
  local gcc_options=$1
  shift
  rm -f pan pan.* "$model.trail"
  # All steps use shared state, so partial order reduction would only cost time.
  {
    spin "${@/#/-D}" -a "$model" &&
      gcc $gcc_options -w -DSAFETY -DNOREDUCE -DMEMLIM=4096 -o pan pan.c &&
      ./pan -n -w23 -m1000000
  } >search.log 2>&1 || true
}

# The verifier also reports no errors if it has stopped at a limit.
is_complete_without_errors() {
  grep -q 'errors: 0$' search.log && ! grep -qiE 'not completed|depth too small|out of memory|MEMLIM' search.log
}

has_lost_message() { grep -qE 'assertion violated.*(last_missing_in|owed)' search.log; }
has_violated_flag() { grep -qE "assertion violated.*\b$flag\b" search.log; }

# report TEST DESCRIPTION: counts and prints the result of the last search.
report() {
  local states
  states=$(awk '/states, stored/ { printf "%d", $1 }' search.log)
  if "$1"; then
    passed=$((passed + 1))
    echo "ok      $2 (${states:-no} states)"
  else
    failed=$((failed + 1))
    echo "FAILED  $2 (${states:-no} states)"
    cat search.log
  fi
}

# expect_no_loss MACRO...
expect_no_loss() {
  search '-O1 -DNOBOUNDCHECK' "$@"
  report is_complete_without_errors "$model: no violation with $*"
  if [ -f "$model.trail" ]; then
    spin "${@/#/-D}" -t -T "$model" | grep -E '^(node|the controller|the network|users) ' || true
  fi
}

# expect_loss VARIANT MACRO...: these searches end early, so optimizing would take longer than it saves.
expect_loss() {
  search -O0 "$@"
  report has_lost_message "$model: loss with $*"
}

# expect_violation FLAG VARIANT MACRO...: the search must fail at the assertion that names this flag.
expect_violation() {
  local flag=$1
  shift
  search -O0 "$@"
  report has_violated_flag "$model: $flag with $*"
}

model=replication.pml
expect_no_loss EPOCHS=3 MESSAGES=2
expect_no_loss EPOCHS=4 MESSAGES=1
expect_no_loss EPOCHS=3 MESSAGES=1 RESTARTS=2
expect_no_loss EPOCHS=2 MESSAGES=1 FAULTS=2
expect_no_loss EPOCHS=3 MESSAGES=1 CHANGES=2
expect_no_loss EPOCHS=2 MESSAGES=1 CHANGES=2 NODES=4
expect_no_loss EPOCHS=2 MESSAGES=1 CHANGES=2 FAULTS=1
expect_no_loss EPOCHS=3 MESSAGES=1 FAULTS=1 TIMEOUTS=1

if $large; then
  expect_no_loss EPOCHS=3 MESSAGES=1 FAULTS=1 TIMEOUTS=2 RESTARTS=1
  expect_no_loss EPOCHS=3 MESSAGES=2 RESTARTS=1
  expect_no_loss EPOCHS=3 MESSAGES=1 CHANGES=1 FAULTS=1
  expect_no_loss EPOCHS=3 MESSAGES=1 CHANGES=1 NODES=4
  expect_no_loss EPOCHS=2 MESSAGES=1 CHANGES=1 FAULTS=1 NODES=4
  expect_no_loss EPOCHS=2 MESSAGES=1 FAULTS=1 NODES=5 MEMBERS=5
fi

# Each of these stays within the bounds of a search above, so the variant is the only cause of the loss.
expect_loss IGNORE_FENCE EPOCHS=2 MESSAGES=1
expect_loss SKIP_ELECTION EPOCHS=2 MESSAGES=1
expect_loss VERSION_BEFORE_CATCH_UP EPOCHS=3 MESSAGES=1
expect_loss CONFIRM_REPEAT_AT_ONCE EPOCHS=3 MESSAGES=1
expect_loss TRUST_UNVERIFIED_REPLICA EPOCHS=2 MESSAGES=1 FAULTS=1
expect_loss CHANGE_MEMBERS_EARLY EPOCHS=2 MESSAGES=1 CHANGES=2 NODES=4
expect_loss IGNORE_NEW_MEMBERS EPOCHS=2 MESSAGES=1 CHANGES=1 FAULTS=1
expect_loss FORGET_ABSENT_REPLICA EPOCHS=2 MESSAGES=1 FAULTS=1 TIMEOUTS=1
expect_loss RELEASE_BEFORE_REPLICATION EPOCHS=3 MESSAGES=1 FAULTS=1 TIMEOUTS=1

model=classic.pml
expect_no_loss FAULTS=1
expect_no_loss FIRST_LEVEL FAULTS=0

expect_loss SKIP_MERGE
expect_loss FORGET_ABSENT_REPLICA
expect_loss RELEASE_AS_CANDIDATE
expect_loss CONVERT_DURING_ELECTION
expect_loss IGNORE_UNMIRRORED_EPOCH FIRST_LEVEL FAULTS=0

model=generations.pml
expect_no_loss RAM=0
expect_no_loss RAM=1 QUEUE=0
expect_no_loss RAM=1 FORCE=0
if $large; then expect_no_loss RAM=1; fi

expect_violation both_yielded ANNOUNCE_BEFORE_FSYNC QUEUE=0 FORCE=0
expect_violation both_yielded COUNT_CONNECTIONS QUEUE=0 FORCE=0
expect_violation used_side_lost IGNORE_USE QUEUE=0 FORCE=0
expect_violation stuck RESTARTED_RAM_NODE_INSISTS RAM=1 QUEUE=0 FORCE=0
expect_violation recovered_twice FORGET_ABANDONED_GENERATION RAM=1 QUEUE=0 FORCE=0
expect_violation message_lost KEEP_ONLY_OWN_EPOCHS FORCE=0
expect_violation message_lost OLD_SNAPSHOT FORCE=0
expect_violation message_lost DELETE_DURING_SNAPSHOT FORCE=0
expect_violation message_returned REPUBLISH_ACKED FORCE=0

echo "$passed passed, $failed failed, 0 skipped"
[ "$failed" = 0 ]
