#!/bin/sh
# For dpkg and rpm, also after an upgrade. No unit is enabled or started.
set -e

if ! getent passwd quorate >/dev/null; then
    getent group quorate >/dev/null || groupadd --system quorate
    useradd --system --gid quorate --home-dir /var/lib/quorate --no-create-home --shell /usr/sbin/nologin \
        --comment "quorate checks and backups" quorate
fi

# These are not files of the package, so that removing it leaves them.
[ -d /var/backups ] || install -d -m 755 /var/backups
[ -e /var/backups/quorate ] || install -d -m 700 -o quorate -g quorate /var/backups/quorate
[ -e /var/lib/quorate ] || install -d -m 755 -o quorate -g quorate /var/lib/quorate

[ ! -d /run/systemd/system ] || systemctl daemon-reload || true

for timer in /etc/systemd/system/timers.target.wants/quorate-backup@*.timer; do
    prune=quorate-prune@${timer##*@}
    [ ! -L "$timer" ] || [ -L "${timer%/*}/$prune" ] ||
        echo "quorate: ${timer##*/} deletes no backup. Set \`keep\` of the cluster in /etc/quorate/config.toml, and enable $prune."
done
