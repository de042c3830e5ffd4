#!/bin/bash
# Installs the package in a clean Debian 12 root that systemd boots, and runs the container image.
source "$(dirname "$0")/../../tools/lib.sh"
cd "$ROOT"
[ "$(id -u)" = 0 ] || die "this test needs root" 77
ensure_packages debootstrap systemd-container buildah jq
clean=${WARREN_TEST_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/warren-tests}/debian
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

if [ ! -d "$clean" ]; then
  debootstrap --variant=minbase --include=systemd,systemd-sysv,dbus bookworm "$work/new" >/dev/null
  mkdir -p "$(dirname "$clean")" && mv "$work/new" "$clean"
fi
spawn() { systemd-nspawn --quiet --register=no --keep-unit --link-journal=no --console=pipe "$@"; }
image() { buildah --root "$work/images" --runroot "$work/run" --storage-driver vfs "$@"; }

test_service() {
  cp -a "$clean" "$work/root"
  cp build/package/warren_*.deb tests/package/service.sh "$work/root/root"
  spawn -D "$work/root" sh -c 'apt-get -qq update && apt-get -qq -y --download-only install /root/warren_*.deb'
  spawn -D "$work/root" --private-network --boot systemd.run=/root/service.sh || true
  cat "$work/root/root/log"
  test -e "$work/root/root/passed"
}

test_container() {
  local base root variables
  base=$(image from scratch)
  image add --quiet "$base" "$clean" /
  image commit --quiet --rm "$base" clean
  image build --quiet --isolation chroot --format docker --build-arg BASE=localhost/clean -t warren build/package/container
  root=$(image mount "$(image from warren)")
  mapfile -t variables < <(image inspect --type image warren | jq -r '.Docker.config.Env[] | "--setenv=" + .')
  install -d -o 999 -g 999 "$work/volume"
  spawn -D "$root" --machine broker --read-only --private-network --user rabbitmq --bind "$work/volume:/var/lib/rabbitmq" \
    "${variables[@]}" bash -c "$(cat tests/package/container.sh)"
}

test_service
test_container
echo "2 passed, 0 failed, 0 skipped"
