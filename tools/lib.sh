# Shared by the scripts here; sourced, not run. Sets ROOT, the top of the tree.
set -euo pipefail
ROOT=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)

# Prints an error and exits.
die() {
  echo "$(basename "$0"): $1" >&2
  exit "${2:-1}"
}

# ---- packages ----
#
# A requirement is the name of a Debian package. If releases have different names, it is a list such as 'a|b': any of these
# that is installed will do, and otherwise the first one that apt offers is installed.

BUILD_PACKAGES=(g++ meson ninja-build pkg-config python3 'libboost-json-dev|libboost-json1.81-dev'
  'libboost-url-dev|libboost-url1.81-dev' libfmt-dev doctest-dev libssl-dev liblmdb-dev libisal-dev libpcre2-dev
  zlib1g-dev libcli11-dev libnghttp2-dev libprotozero-dev libzip-dev libyaml-dev libjose-dev libldap-dev
  ccache esbuild node-mithril libjs-chart.js)
# Debian 12, Debian 13, Ubuntu 24.04. Clang 14 and 15 cannot compile the sources.
CLANG_RUNTIME='libclang-rt-16-dev|libclang-rt-19-dev|libclang-rt-18-dev'

has_apt() { command -v apt-get >/dev/null && command -v dpkg-query >/dev/null; }
is_installed() { [[ $(dpkg-query -W -f='${db:Status-Status} ' "$1" 2>/dev/null) =~ (^| )installed ]]; }
is_offered() { [[ $(LC_ALL=C apt-cache policy "$1") =~ Candidate:\ [0-9] ]]; }

# Debian's packages belong to its own Python and TypeScript, which need not be the first ones on the PATH.
if has_apt; then
  PYTHON=/usr/bin/python3 TSC=/usr/bin/tsc
else
  PYTHON=python3 TSC=tsc
fi

# first_that TEST REQUIREMENT: prints the first package of the requirement that passes the test; fails if none does.
first_that() {
  local package
  for package in ${2//|/ }; do
    "$1" "$package" && echo "$package" && return
  done
  return 1
}

has_program() { command -v "$1" >/dev/null; }

# Runs a command as root. sudo may ask for a password only if somebody can type it.
as_root() {
  if [ "$(id -u)" = 0 ]; then
    "$@" </dev/null
  elif [ -t 0 ]; then
    sudo "$@" </dev/null
  else
    sudo -n "$@"
  fi
}

# Installs these requirements with apt.
install_packages() {
  local requirement package packages=() log
  if [ "$(id -u)" != 0 ]; then
    echo "installing packages requires root: $*" >&2
    has_program sudo && as_root true ||
      die "cannot become root with sudo; run this as root, and then try again: $ROOT/tools/install ${*@Q}" 69
  fi
  log=$(mktemp)
  # A source of packages that is broken need not be the one that has ours.
  as_root apt-get -qq update >"$log" 2>&1 || true
  for requirement; do
    package=$(first_that is_offered "$requirement") || {
      tail -n 5 "$log" >&2
      die "apt offers no package ${requirement//|/ or }" 69
    }
    packages+=("$package")
  done
  echo "installing ${packages[*]}" >&2
  as_root env DEBIAN_FRONTEND=noninteractive apt-get -qq -y -o DPkg::Lock::Timeout=600 --no-install-recommends \
    install "${packages[@]}" >"$log" 2>&1 || {
    tail -n 5 "$log" >&2
    die "apt-get cannot install ${packages[*]}; see the output above, or $log" 69
  }
  rm -f "$log"
}

# Installs those of the given requirements that are missing. Without apt it does nothing; Meson names a missing library.
ensure_packages() {
  local requirement missing=()
  has_apt || return 0
  for requirement; do first_that is_installed "$requirement" >/dev/null || missing+=("$requirement"); done
  [ ${#missing[@]} = 0 ] || install_packages "${missing[@]}"
}

# Installs a Clang with its sanitizers and the linker mold, and sets CLANG to the compiler's name.
ensure_clang() {
  local runtime
  ensure_packages "$CLANG_RUNTIME" mold
  CLANG=clang++
  has_apt || return 0
  runtime=$(first_that is_installed "$CLANG_RUNTIME")
  ensure_packages "clang-${runtime//[^0-9]/}"
  CLANG=clang++-${runtime//[^0-9]/}
}

# ---- building ----

# Prints how many compilers may run at a time: one per core, if each has 2 GB of memory.
parallel_compilers() {
  local by_memory=$(($(awk '/^MemTotal:/ { print $2 }' /proc/meminfo) / 1900000)) cores
  cores=$(nproc)
  echo $((by_memory < 1 ? 1 : by_memory < cores ? by_memory : cores))
}

# Builds warren and warrenctl.
build_programs() {
  ensure_packages "${BUILD_PACKAGES[@]}"
  [ -x "$ROOT/build/release/warren" ] || echo "building warren and warrenctl; the first build takes several minutes" >&2
  "$ROOT/tools/build" release warren warrenctl
}
