#!/bin/sh
# Backups, state, the config file and the user who owns them stay, also after a purge.
set -e

[ ! -d /run/systemd/system ] || systemctl daemon-reload || true
