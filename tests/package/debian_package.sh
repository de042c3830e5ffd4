#!/bin/bash
# Installs the output of tools/package in a clean root of this machine's release, which systemd boots.
source "$(dirname "$0")/lib.sh"

clean=$(clean_root "$(source /etc/os-release && echo "$VERSION_CODENAME")")
cp -a "$clean" "$work/root"
cp build/package/warren_*.deb tests/package/in_service.sh "$work/root/root"
spawn -D "$work/root" sh -ec 'apt-get -qq update
  apt-get -qq -y --no-install-recommends install systemd systemd-sysv dbus >/dev/null
  apt-get -qq -y --download-only install /root/warren_*.deb'
spawn -D "$work/root" --private-network --boot systemd.run=/root/in_service.sh || true
cat "$work/root/root/log"
test -e "$work/root/root/passed"
echo "1 passed, 0 failed, 0 skipped"
