#!/bin/bash
# Builds, tests and installs with Meson's own commands, and checks what is installed. It needs no root.
source "$(dirname "$0")/../../tools/lib.sh"
cd "$ROOT"
directory=build/plain
target=$(mktemp -d)
trap 'rm -rf "$target"' EXIT
set -x

rm -rf "$directory"
meson setup "$directory"
meson compile -C "$directory"
test ! -e "$directory/tests/base-tests"
meson test -C "$directory" --print-errorlogs "$@"
meson install -C "$directory" --destdir "$target"

cd "$target/usr/local"
for program in warren warrenctl warren-perf warren-logdump rabbitmqctl; do
  "bin/$program" --help >/dev/null
  grep -q '^\.SH NAME' "share/man/man8/$program.8"
done
test -s share/doc/warren/compose.yaml
bash -n share/bash-completion/completions/rabbitmqctl
grep -q '^ExecStart=/usr/local/bin/warren .* /usr/local/etc/warren/warren.conf$' lib/systemd/system/warren.service
bin/warren --check-config etc/warren/warren.conf

echo 'heartbeat = 17' >>etc/warren/warren.conf
meson install -C "$ROOT/$directory" --destdir "$target" --quiet
grep -qx 'heartbeat = 17' etc/warren/warren.conf
echo "1 passed, 0 failed, 0 skipped"
