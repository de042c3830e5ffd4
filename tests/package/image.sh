#!/bin/bash
# Builds the Dockerfile of the last commit into build/image/warren.tar. A minimal Debian stands in for the base image, so that needs
# no image registry. build/image/pause.tar is the image that holds the namespaces of a pod.
source "$(dirname "$0")/lib.sh"
ensure_packages buildah netavark
OUT=$ROOT/build/image

build_images() {
  local container
  container=$(buildah from scratch)
  buildah add --quiet "$container" "$(clean_root trixie)" /
  buildah config --env PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin "$container"
  buildah commit --quiet "$container" base
  buildah config --entrypoint '["sleep", "infinity"]' "$container"
  buildah commit --quiet --rm "$container" "docker-archive:$OUT/pause.tar:localhost/pause:1"
  fresh_clone "$work/clone"
  buildah build --isolation chroot --format docker --pull-never --build-arg BASE=localhost/base --tag "$IMAGE" \
    --volume "$(compiler_cache trixie):/root/.cache/ccache" "$work/clone"
  buildah push --quiet "$IMAGE" "docker-archive:$OUT/warren.tar:$IMAGE"
}

rm -rf "$OUT"
mkdir -p "$OUT"
configure_podman
export work IMAGE CACHE ROOT OUT
unshare --mount bash -euo pipefail -c "$(declare -f); build_images"
