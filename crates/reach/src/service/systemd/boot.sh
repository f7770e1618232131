# Whether a unit starts after a reboot. None of these functions starts or stops it.

unit_is_enabled() { # $1 unit
    [ "$(systemctl show --property=UnitFileState -- "$1")" = UnitFileState=enabled ]
}

enable_unit() { # $1 unit; `enable` does nothing for a linked unit without an [Install] section
    systemctl enable -- "$1" || return
    unit_is_enabled "$1" || systemctl add-wants -- default.target "$1"
}

disable_unit() { # $1 unit; `disable` also removes the link to a unit file that is outside of systemd's directories
    unit_file=$(systemctl show --property=FragmentPath -- "$1") && unit_file=$(readlink -f -- "${unit_file#FragmentPath=}") || return
    systemctl disable -- "$1" || return
    [ "$(systemctl show --property=LoadState -- "$1")" != LoadState=not-found ] || systemctl link -- "$unit_file"
}
