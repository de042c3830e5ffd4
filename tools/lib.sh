# Shared by the scripts here; sourced, not run. Sets ROOT, the top of the tree.
set -euo pipefail
ROOT=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)

# Prints an error and exits.
die() {
  echo "$(basename "$0"): $1" >&2
  exit "${2:-1}"
}

installed() { [ "$(dpkg-query -W -f='${db:Status-Status}' "$1" 2>/dev/null)" = installed ]; }

# Installs the given Debian packages that are missing.
ensure_packages() {
  local package missing=() as_root=() log
  command -v dpkg-query >/dev/null || die "this is not Debian: install the contents of these packages by hand: $*" 69
  for package in "$@"; do installed "$package" || missing+=("$package"); done
  [ ${#missing[@]} -gt 0 ] || return 0
  if [ "$(id -u)" != 0 ]; then
    as_root=(sudo -n)
    sudo -n true 2>/dev/null ||
      die "missing packages: ${missing[*]}; install them as root with: apt-get install ${missing[*]}" 69
  fi
  echo "installing ${missing[*]}" >&2
  log=$(mktemp)
  if ! { "${as_root[@]}" apt-get -qq update &&
    "${as_root[@]}" env DEBIAN_FRONTEND=noninteractive apt-get -qq -y -o DPkg::Lock::Timeout=600 --no-install-recommends install "${missing[@]}"; } \
    </dev/null >"$log" 2>&1; then
    tail -n 5 "$log" >&2
    die "apt-get cannot install ${missing[*]}; see its last lines above, or $log" 69
  fi
  rm -f "$log"
}

# Prints how many compilers may run at a time: one per core, if each has 2 GB of memory.
parallel_compilers() {
  local by_memory=$(($(awk '/^MemTotal:/ { print $2 }' /proc/meminfo) / 1900000)) cores
  cores=$(nproc)
  echo $((by_memory < 1 ? 1 : by_memory < cores ? by_memory : cores))
}

# Builds warren and warrenctl, and says how long that takes if it is the first time.
build_programs() {
  ensure_packages "${BUILD_PACKAGES[@]}"
  if [ ! -x "$ROOT/build/release/warren" ]; then
    local minutes=$((FIRST_BUILD_CPU_MINUTES / $(parallel_compilers)))
    echo "building warren and warrenctl; the first time this takes about $((minutes > 2 ? minutes : 2)) minutes" >&2
  fi
  "$ROOT/tools/build" release warren warrenctl
}

FIRST_BUILD_CPU_MINUTES=8
BUILD_PACKAGES=(g++ meson ninja-build pkg-config libboost1.81-dev libboost-json1.81-dev libfmt-dev
  doctest-dev libssl-dev liblmdb-dev libpcre2-dev zlib1g-dev libcli11-dev libnghttp2-dev libprotozero-dev
  ccache esbuild node-mithril libjs-chart.js)
