#!/bin/bash
# tests/package/fresh_system.sh RELEASE: does what a newcomer does on a minimal Debian, such as bookworm or trixie. An ordinary
# user, whose sudo asks for a password, runs tools/run and tools/test in a clone of the last commit.
source "$(dirname "$0")/lib.sh"
[ $# = 1 ] || die "usage: tests/package/fresh_system.sh RELEASE" 64
ensure_packages expect iproute2

root=$work/root
home=/home/newcomer
clone=/src # as in the Dockerfile, so that both tests can use one compiler cache
clean=$(clean_root "$1")
cp -a "$clean" "$root"
# Debian's installer writes this file, but debootstrap does not.
printf '127.0.0.1 localhost\n::1 localhost\n' >"$root/etc/hosts"
spawn -D "$root" sh -ec 'apt-get -qq update
  apt-get -qq -y --no-install-recommends install sudo >/dev/null
  useradd --create-home --uid 1000 --groups sudo --shell /bin/bash newcomer
  echo newcomer:opensesame | chpasswd'
fresh_clone "$root$clone"
cache=$(compiler_cache "$1")
mkdir -p "$root$home/.cache/ccache"
chown -R 1000:1000 "$root$home" "$root$clone" "$cache"

# in_terminal COMMAND LAST_LINE: runs the command in a new terminal of the user, and types the password when sudo asks. If LAST_LINE
# is not empty, the command must print it, and then gets Ctrl-C.
in_terminal() {
  local start=$SECONDS
  SYSTEMD_NSPAWN_TMPFS_TMP=0 expect tests/package/terminal.exp opensesame "$2" \
    systemd-nspawn --quiet --register=no --keep-unit --link-journal=no --as-pid2 --hostname localhost --directory "$root" \
    --bind "$cache:$home/.cache/ccache" --user newcomer --chdir "$clone" "$1" || die "$1 has failed on $release"
  echo "$1 took $((SECONDS - start)) s"
}

release=$1
in_terminal tools/run 'listens for AMQP on port 5672'
in_terminal tools/test ''
echo "2 passed, 0 failed, 0 skipped"
