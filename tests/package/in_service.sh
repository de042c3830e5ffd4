#!/bin/bash
# The life of an installation. Creates /root/passed at its end.
cd /root && exec >log 2>&1
set -eux
trap 'journalctl -n 20 -u warren' ERR
has_message() { rabbitmqctl browse_queue q | grep precious; }

apt install -y ./warren_*.deb
systemctl start warren
rabbitmqctl status
systemctl is-enabled warren
[ "$(stat -c %U "/proc/$(systemctl show -P MainPID warren)")" = warren ]
[ "$(stat -c '%a %G' /etc/warren/warren.conf)" = '640 warren' ]
zgrep redrive /usr/share/man/man8/rabbitmqctl.8.gz
bash -n /usr/share/bash-completion/completions/rabbitmqctl
grep autocomplete /usr/share/zsh/vendor-completions/_warrenctl /usr/share/fish/vendor_completions.d/rabbitmqctl.fish
setpriv --reuid nobody warrenctl status 2>&1 | grep 'permission denied'
warrenctl declare_queue q
warrenctl publish_message amq.default '{"delivery_mode":2}' q precious string

warrenctl backup /var/backups/warren/first
systemctl stop warren
rm -r /var/lib/warren/*
warrenctl restore /var/backups/warren/first /var/lib/warren
systemctl start warren
has_message
echo 'heartbeat = 17' >>/etc/warren/warren.conf
systemctl reload warren
timeout 10 sh -c 'until journalctl -u warren -p notice..notice | grep "require a restart: heartbeat"; do sleep 0.1; done'

dpkg -i warren_*.deb | grep 'Restart one node at a time'
apt purge -y warren | grep 'data is kept in /var/lib/warren'
[ "$(systemctl is-active warren)" = inactive ]
apt install -y ./warren_*.deb
systemctl start warren
has_message
touch passed
