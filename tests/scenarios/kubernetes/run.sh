#!/bin/bash
# run.sh COMMAND...: starts a Kubernetes of one machine that has Warren's image, and runs the command beside it, with kubectl and
# helm in its path. Needs root, and the archives that tests/package/image.sh writes.
#
# A kubelet changes settings of the kernel and control groups of the whole machine. So all of it runs in namespaces, below the
# control groups of this process, and with a read-only root. No link leaves its network, on which its lax authentication relies.
source "$(dirname "$0")/../../../tools/lib.sh"
cd "$ROOT"
CACHE=${WARREN_TEST_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/warren-tests}
HIERARCHIES="cpu cpuacct cpuset memory devices freezer blkio pids systemd"
MEMORY_LIMIT=8G

skip() {
  printf 'SKIP %s -- %s\n0 passed, 0 failed, 1 skipped\n' "$0" "$1"
  exit
}

# Prints the directory of the group that this run creates in a hierarchy.
own_group() { echo "/sys/fs/cgroup/$1$(sed -nE "s/^[0-9]+:([^:]*[,=])?$1(,[^:]*)?://p" /proc/$$/cgroup)/warren-kubernetes-$$"; }

create_groups() {
  local name group
  for name in $HIERARCHIES; do mkdir -p "$(own_group "$name")"; done
  group=$(own_group cpuset)
  for name in cpus mems; do cat "$group/../cpuset.$name" >"$group/cpuset.$name"; done
  echo "$MEMORY_LIMIT" >"$(own_group memory)/memory.limit_in_bytes"
}

clean_up() {
  local name deadline=$((SECONDS + 30))
  [ -z "${namespaces:-}" ] || { kill -KILL "$namespaces" && wait "$namespaces"; } 2>/dev/null || true
  # The processes of the namespaces take a moment to end.
  for name in $HIERARCHIES; do
    until [ ! -d "$(own_group "$name")" ] || [ "$SECONDS" -ge "$deadline" ]; do
      find "$(own_group "$name")" -depth -type d -delete 2>/dev/null || sleep 0.1
    done
  done
  rm -rf --one-file-system "$work"
}

[ $# != 0 ] || die "usage: $0 COMMAND..." 64
[ "$(id -u)" = 0 ] || skip "it needs root"
[ -d /sys/fs/cgroup/memory ] || skip "its confinement needs control groups of version 1"
[ -e build/image/warren.tar ] || die "build/image/warren.tar is missing: run tests/package/image.sh"
work=$(mktemp -d)
trap clean_up EXIT
trap 'exit 143' INT TERM
create_groups
(
  for name in $HIERARCHIES; do echo "$BASHPID" >"$(own_group "$name")/cgroup.procs"; done
  export work PATH=$CACHE/kubernetes-1.34.3/bin:$CACHE/helm-4.2.0/bin:$PATH WARREN_TEST_CACHE=$CACHE
  exec unshare --net --mount --pid --uts --ipc --cgroup --fork --kill-child --mount-proc --propagation private \
    tests/scenarios/kubernetes/machine.sh "$@"
) &
namespaces=$!
wait "$namespaces"
