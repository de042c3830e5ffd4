#!/bin/bash
# Builds the Dockerfile of the last commit, and runs compose.yaml with Docker Compose. podman stands in for Docker's engine, and a
# minimal Debian for the base image, so the test needs no image registry.
source "$(dirname "$0")/lib.sh"
ensure_packages podman buildah crun netavark aardvark-dns iptables iproute2 amqp-tools

COMPOSE=$CACHE/docker-compose/bin/docker-compose
IMAGE=docker.io/library/$(sed -n 's/^ *image: //p' compose.yaml)
MESSAGES=100

# Debian 12 has only the first version of Compose.
install_compose() {
  [ ! -x "$COMPOSE" ] || return 0
  has_program micromamba || die "this test needs micromamba, to install docker-compose from conda-forge" 69
  micromamba create --yes --quiet --prefix "$CACHE/docker-compose" --override-channels --channel conda-forge docker-compose
}

# podman keeps all its state in the folder of this test, and needs neither systemd nor control groups.
configure_podman() {
  export CONTAINERS_CONF=$work/containers.conf CONTAINERS_STORAGE_CONF=$work/storage.conf DOCKER_HOST=unix://$work/podman.sock
  cat >"$CONTAINERS_CONF" <<END
[containers]
cgroups = "disabled"
default_ulimits = []
[engine]
cgroup_manager = "cgroupfs"
events_logger = "file"
tmp_dir = "$work/tmp"
[network]
network_backend = "netavark"
network_config_dir = "$work/networks"
END
  printf '[storage]\ndriver = "overlay"\ngraphroot = "%s"\nrunroot = "%s"\n' "$work/images" "$work/run" >"$CONTAINERS_STORAGE_CONF"
}

build_image() {
  local base clean
  clean=$(clean_root trixie)
  base=$(buildah from scratch)
  buildah add --quiet "$base" "$clean" /
  buildah commit --quiet --rm "$base" base
  fresh_clone "$work/clone"
  buildah build --isolation chroot --format docker --pull-never --build-arg BASE=localhost/base --tag "$IMAGE" \
    --volume "$(compiler_cache trixie):/root/.cache/ccache" "$work/clone"
}

# eventually COMMAND...: repeats the command until it succeeds, for a minute at most.
eventually() {
  local deadline=$((SECONDS + 60))
  until "$@"; do
    [ "$SECONDS" -lt "$deadline" ] || die "still failing after a minute: $*"
    sleep 0.2
  done
}

compose() { "$COMPOSE" --project-directory "$work/clone" "$@"; }
ctl() { podman exec "warren-warren$1-1" warrenctl -q "${@:2}"; }
url() { echo "amqp://127.0.0.1:$((5671 + $1))"; }
has_all_messages() { [ "$(ctl "$1" list_queues --no-table-headers messages)" = "$2" ]; }

# Without systemd, podman runs a health check only when it is asked.
start_cluster() {
  compose up --detach
  for node in 1 2 3; do eventually podman healthcheck run "warren-warren$node-1"; done
}

test_single_container() {
  podman run --rm --read-only --hostname broker --network none "$IMAGE" bash -c "$(cat tests/package/in_container.sh)"
}

test_cluster() {
  podman system service --time 0 "$DOCKER_HOST" &
  eventually test -S "$work/podman.sock"
  start_cluster
  amqp-declare-queue --url "$(url 1)" --durable --queue orders
  [ "$(ctl 1 list_queues --no-table-headers type node)" = $'quorum\trabbit@warren1' ]
  seq 1 "$MESSAGES" | amqp-publish --url "$(url 2)" --persistent --line-buffered --routing-key orders
  # amqp-publish asks for no confirms. This publish returns after its confirm, and is behind the other ones.
  ctl 2 publish_message amq.default '{"delivery_mode":2}' orders $'last\n' string

  compose kill warren1
  eventually has_all_messages 3 $((MESSAGES + 1))
  ctl 3 publish_message amq.default '{"delivery_mode":2}' orders $'after the kill\n' string

  compose down
  start_cluster
  ctl 1 backup /var/backups/warren/first
  timeout 60 amqp-consume --url "$(url 1)" --queue orders --count $((MESSAGES + 2)) cat >"$work/received"
  { seq 1 "$MESSAGES" && echo last && echo 'after the kill'; } | diff - "$work/received"
  compose down --volumes
}

# The containers run in namespaces of the test, so their ports, bridge and mounts end with it. crun cannot use hybrid control groups.
in_namespaces() {
  export work COMPOSE IMAGE MESSAGES
  unshare --mount --net --pid --fork --kill-child --mount-proc bash -euxo pipefail -c "$(declare -f)
    ip link set lo up
    ! mountpoint -q /sys/fs/cgroup/unified || umount /sys/fs/cgroup/unified
    $1"
}

install_compose
configure_podman
export work IMAGE CACHE ROOT
unshare --mount bash -euo pipefail -c "$(declare -f); build_image"
in_namespaces 'test_single_container; test_cluster'
echo "2 passed, 0 failed, 0 skipped"
