#!/bin/bash
# Runs the image that image.sh has built: alone, and in compose.yaml with Docker Compose. podman stands in for Docker's engine.
source "$(dirname "$0")/lib.sh"
ensure_packages podman buildah crun netavark aardvark-dns iptables iproute2 amqp-tools

COMPOSE=$CACHE/docker-compose/bin/docker-compose
MESSAGES=100

# Debian 12 has only the first version of Compose.
install_compose() {
  [ ! -x "$COMPOSE" ] || return 0
  has_program micromamba || die "this test needs micromamba, to install docker-compose from conda-forge" 69
  micromamba create --yes --quiet --prefix "$CACHE/docker-compose" --override-channels --channel conda-forge docker-compose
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
  podman run --rm --read-only --user 999:999 --hostname broker --network none "$IMAGE" bash -c "$(cat tests/package/in_container.sh)"
}

# The directory and the cookie belong to root, as the engine and an operator leave them. A second container has only the cookie.
test_start_as_root() {
  local mounts=(--volume "$work/cookie:/var/lib/rabbitmq/.erlang.cookie:ro")
  mkdir "$work/data"
  (umask 077 && echo a-cookie-that-only-root-can-read >"$work/cookie")
  podman run --detach --name single --network host --hostname broker.example.test \
    --volume "$work/data:/var/lib/rabbitmq" "${mounts[@]}" "$IMAGE"
  podman exec single rabbitmqctl wait --timeout 60 /var/lib/rabbitmq/mnesia/rabbit@broker.pid
  [ "$(podman exec single stat --format %u /proc/1)" = 999 ]
  podman logs single 2>/dev/null | grep 'Server startup complete'
  podman run --rm --network host --add-host broker:127.0.0.1 "${mounts[@]}" "$IMAGE" rabbitmqctl -n rabbit@broker add_vhost from-outside
  podman rm --force --volumes single
  podman run --rm --network none "$IMAGE" sh -ec 'rabbitmq-server -detached; rabbitmqctl stop_app; cp /bin/true /plugins; rabbitmqctl stop'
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
[ -e build/image/warren.tar ] || die "build/image/warren.tar is missing: run tests/package/image.sh"
fresh_clone "$work/clone"
in_namespaces 'podman load --input build/image/warren.tar; test_single_container; test_start_as_root; test_cluster'
echo "3 passed, 0 failed, 0 skipped"
