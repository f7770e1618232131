#!/bin/sh
# dpkg passes `remove`, rpm the number of versions that stay. An upgrade keeps the timers.
set -e

case $1 in
remove | 0)
    [ ! -d /run/systemd/system ] || systemctl stop 'quorate-check@*.timer' 'quorate-backup@*.timer' 'quorate-prune@*.timer' 'quorate-follow@*.service' quorate-serve.service || true
    # The name of a template disables all its instances.
    ! command -v systemctl >/dev/null || systemctl --quiet disable quorate-check@.timer quorate-backup@.timer quorate-prune@.timer quorate-follow@.service quorate-serve.service || true
    ;;
esac
