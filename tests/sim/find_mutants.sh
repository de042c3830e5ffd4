#!/bin/bash
# Runs the simulators with each mutant (base/mutants.hpp). Fails if they do not find one of them.
# Usage: tests/sim/find_mutants.sh [GROUP...]; all groups without arguments. The build stays in build/mutants.
set -uo pipefail
cd "$(dirname "$0")/../.."
dir=build/mutants
[ -d "$dir" ] || CXX="ccache ${CXX:-g++}" meson setup "$dir" --unity=on --unity-size=8 --buildtype=release -Dmutants=true >/dev/null
ninja -C "$dir" -j"${JOBS:-$(nproc)}" warren-sim cluster-sim tests/cluster/raft/sim/raft-sim >/dev/null

# The program and its options for a group. Without a mutant these seeds have no violation.
simulator_of() {
  case $1 in
    queue) echo "$dir/warren-sim --seeds 2000" ;;
    storage) echo "$dir/warren-sim --seeds 2000 --mix durable" ;;
    raft) echo "$dir/tests/cluster/raft/sim/raft-sim --seeds 6000" ;;
    cluster) echo "$dir/cluster-sim --seeds 4000" ;;
    mirrors) echo "$dir/cluster-sim --seeds 4000 --mix mirrors" ;;
    *) echo "unknown group '$1'" >&2 && return 64 ;;
  esac
}

missed=0
[ $# != 0 ] || set -- queue storage raft cluster mirrors
for group; do
  simulator=$(simulator_of "$group")
  for mutant in $(sed -n "s/^ *{\"$group\", \"\([a-z_]*\)\",.*/\1/p" base/mutants.hpp); do
    # shellcheck disable=SC2086
    exec 3< <(exec stdbuf -oL $simulator --mutant "$mutant" 2>&1)
    found=$(grep -m1 -e '^seed ' -e 'invariant' <&3)
    kill $! 2>/dev/null
    echo "$group $mutant: ${found:-NOT FOUND}"
    [ -n "$found" ] || missed=1
  done
done
exit $missed
