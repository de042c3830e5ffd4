# Shared by the tests here; sourced, not run. Sets `work`, a directory that is removed at the end.
source "$(dirname "${BASH_SOURCE[0]}")/../../tools/lib.sh"
cd "$ROOT"
CACHE=${WARREN_TEST_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/warren-tests}
IMAGE=docker.io/library/$(sed -n 's/^ *image: //p' compose.yaml)

if [ "$(id -u)" != 0 ]; then
  printf 'SKIP %s -- it needs root\n0 passed, 0 failed, 1 skipped\n' "$0"
  exit
fi
ensure_packages debootstrap systemd-container
work=$(mktemp -d)
trap 'rm -rf --one-file-system "$work"' EXIT

# clean_root RELEASE: prints the directory of a minimal Debian, such as trixie. It is kept for later runs, so it must not be changed.
clean_root() {
  local root=$CACHE/debian-$1
  if [ ! -d "$root" ]; then
    debootstrap --variant=minbase "$1" "$work/new" >"$work/debootstrap.log" || die "debootstrap: $(tail -n 3 "$work/debootstrap.log")"
    rm "$work"/new/var/cache/apt/archives/*.deb
    mkdir -p "$CACHE" && mv "$work/new" "$root"
  fi
  echo "$root"
}

# compiler_cache RELEASE: prints a directory for the ccache of that release. It is all that one run leaves to the next.
compiler_cache() {
  mkdir -p "$CACHE/ccache-$1"
  echo "$CACHE/ccache-$1"
}

# podman keeps all its state in the directory of this test, and needs neither systemd nor control groups.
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

# Clones the last commit into this directory.
fresh_clone() { git clone --quiet --no-hardlinks "$ROOT" "$1"; }

spawn() { systemd-nspawn --quiet --register=no --keep-unit --link-journal=no --console=pipe --setenv=DEBIAN_FRONTEND=noninteractive "$@"; }
