# A unit is kept from starting by a drop-in of its own, whose condition is that the drop-in is not there. It holds for
# every kind of unit, enabled, linked or in /etc/systemd/system, and through a reboot. Removing the file undoes it, and
# nothing else of the unit is changed.

unit_hold() { # $1 unit: the path of its drop-in, as the unit's first name has it
    unit_id=$(systemctl show --property=Id -- "$1") || return
    [ -n "${unit_id#Id=}" ] || return
    printf '%s\n' "/etc/systemd/system/${unit_id#Id=}.d/zz-quorate-hold.conf"
}

hold_unit() { # $1 unit, [$2 a file while which it may start]; one that is masked does not start as it is
    [ "$(systemctl show --property=LoadState -- "$1")" != LoadState=masked ] || return 0
    hold=$(unit_hold "$1") || return
    hold_condition=ConditionPathExists=${2:-!$hold}
    if ! grep -qsxF -- "$hold_condition" "$hold"; then
        (umask 022 && mkdir -p -- "${hold%/*}") || return
        printf '%s\n' '# quorate keeps this unit from starting during a recovery. To let it start, remove this file.' \
            '[Unit]' "$hold_condition" >"$hold.part" || return
        chmod 644 -- "$hold.part" && sync -- "$hold.part" && mv -- "$hold.part" "$hold" && sync -- "${hold%/*}" || return
    fi
    systemctl daemon-reload || return
    case $(systemctl show --property=DropInPaths -- "$1") in
    *zz-quorate-hold.conf*) ;;
    *)
        echo "systemd does not read $hold" >&2
        return 1
        ;;
    esac
}

release_unit() { # $1 unit
    hold=$(unit_hold "$1") || return
    [ -e "$hold" ] || return 0
    rm -- "$hold" || return
    rmdir -- "${hold%/*}" 2>/dev/null || :
    systemctl daemon-reload
}
