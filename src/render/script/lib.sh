# ---------------------------------------------------------------------------------------------------------------------
# What every such script has. Checks end with 0 (it is so), 1 (it is not) or 2 (it cannot be seen), and say in $why what
# is instead. Nothing is deleted, nothing that has a name loses it to something else.

unset ETCDCTL_API ETCDCTL_ENDPOINTS ETCDCTL_WRITE_OUT ETCDCTL_DIAL_TIMEOUT ETCDCTL_COMMAND_TIMEOUT
LC_ALL=C
export LC_ALL
why=
answer=

say() { printf '%s\n' "$*" >&2; }

stop() { # $1 exit code, then what happened
    code=$1
    shift
    say "error: $*"
    exit "$code"
}

unmet() {
    why=$*
    return 1
}

unknown() {
    why=$*
    return 2
}

# --- the record of this script: a line for each step that was begun, done or undone ---

note() { # $1 begun, done, failed, undone or over; $2 number of the step
    printf '%s %s %s\n' "$(date -u +%Y-%m-%dT%H:%M:%SZ)" "$1" "$2" >>"$journal"
    sync "$journal"
}

progress() { # $1 number of the step
    sed -n "s/^[^ ]* \\([a-z]*\\) $1\$/\\1/p" "$journal" | tail -n 1
}

# --- steps ---

# A check: its result is in $seen.
check() {
    why='the condition is not met'
    "$1" && seen=0 || seen=$?
}

# In a shell of its own: the first command that fails ends the action, and what it set is forgotten.
run_action() {
    set +e
    (
        set -e
        "$1"
    )
    acted=$?
    set -e
}

settle_for() { # $1 the check, $2 seconds, $3 whether the action ended well
    deadline=$(($(date +%s) + $2))
    check "$1"
    while [ "$seen" -ne 0 ] && [ "$3" -eq 0 ] && [ "$(date +%s)" -lt "$deadline" ]; do
        sleep 1
        check "$1"
    done
}

step() { # $1 its number, $2 seconds that its effect may take, $3 what it does
    before=$(progress "$1")
    check "effect_$1"
    case $seen,$before in
    0,done) say "$1: done before: $3" && return 0 ;;
    0,*)
        note 'done' "$1"
        say "$1: already done: $3"
        return 0
        ;;
    1,done) stop 2 "step $1 was done, but its effect is gone: $why" ;;
    1,*) ;;
    *) stop 2 "step $1: cannot check whether it is done: $why" ;;
    esac
    check "before_$1"
    [ "$seen" -eq 0 ] || stop 4 "step $1 ($3) not started: $why"
    note begun "$1"
    say "$1: $3"
    run_action "do_$1"
    settle_for "effect_$1" "$2" "$acted"
    if [ "$seen" -ne 0 ]; then
        note failed "$1"
        stop 2 "step $1 ($3) failed: $why. Solve the problem and run this script again, or roll back: sh $0 rollback"
    fi
    note 'done' "$1"
}

# Another host has to be ready first.
after() { # $1 the check, $2 what is waited for, $3 the script to run, $4 its host
    check "$1"
    [ "$seen" -eq 0 ] && return 0
    say "not yet: $2 ($why)"
    case $why in
    *' does not exist') say 'the other host creates this file: copy it here, or create it (mkdir -p, touch) to confirm that the step is done' ;;
    esac
    say "next: run $3 on $4, then run this script again"
    exit 75
}

touched() {
    case $(progress "$1") in begun | done | failed) return 0 ;; *) return 1 ;; esac
}

may_undo() { # $1 its number, $2 what it did
    touched "$1" || return 0
    check "way_back_$1"
    [ "$seen" -eq 0 ] || stop 4 "step $1 ($2) cannot be rolled back: $why"
}

undo() { # $1 its number, $2 seconds, $3 what it did
    touched "$1" || return 0
    check "undone_$1"
    [ "$seen" -ne 2 ] || stop 2 "step $1: cannot check whether it is undone: $why"
    if [ "$seen" -ne 0 ]; then
        check "undoable_$1"
        [ "$seen" -eq 0 ] || stop 2 "step $1 ($3) could not be undone: precondition failed: $why"
        say "$1: undoing: $3"
        run_action "undo_$1"
        settle_for "undone_$1" "$2" "$acted"
        [ "$seen" -eq 0 ] || stop 2 "step $1 ($3) could not be undone: $why"
    fi
    note undone "$1"
}

show() { # $1 its number, $2 what it does
    check "effect_$1"
    case $seen in 0) is='done' ;; 1) is='not done' ;; *) is="unknown: $why" ;; esac
    printf '%s  %-10s %s: %s\n' "$1" "$(progress "$1")" "$2" "$is"
}

agree() {
    if [ -z "${CONFIRM-}" ] && [ -t 0 ]; then
        printf '%s\nType %s to continue: ' "$1" "$old_id" >&2
        IFS= read -r CONFIRM || CONFIRM=
    fi
    [ "${CONFIRM-}" = "$old_id" ] ||
        stop 4 "not confirmed, nothing was changed: type the id of the lost cluster, or set CONFIRM=$old_id"
}

# --- files ---

there() { [ -e "$1" ] || [ -L "$1" ]; }

path_exists() { there "$1" || unmet "$1 does not exist"; }

path_absent() {
    if there "$1"; then unmet "$1 exists"; fi
}

has_hash() { # $1 path, $2 SHA-256
    [ -f "$1" ] || { unmet "$1 does not exist" || return; }
    found=$(sha256sum <"$1") || { unknown "$1 cannot be read" || return; }
    [ "${found%% *}" = "$2" ] || unmet "$1 has the SHA-256 ${found%% *}"
}

has_room() { # $1 path, or what will be one; $2 bytes
    above=$1
    while [ ! -d "$above" ]; do above=$(dirname "$above"); done
    blocks=$(stat -f -c %a -- "$above") || { unknown "the free space of $above" || return; }
    free=$((blocks * $(stat -f -c %S -- "$above")))
    [ "$free" -ge "$2" ] || unmet "only $free bytes are free at $above, but $2 are required"
}

# Seen in /proc/locks, without taking a lock. Some file systems have no device of their own: there the inode decides.
unlocked() {
    [ -f "$1" ] || return 0
    [ -r /proc/locks ] || { unknown '/proc/locks cannot be read' || return; }
    device=$(stat -L -c %d -- "$1") inode=$(stat -L -c %i -- "$1")
    major=$((device >> 8 & 4095)) minor=$((device & 255 | device >> 12 & 1048320))
    same=$(printf '%02x:%02x:%s' "$major" "$minor" "$inode")
    while read -r _ kind _ access pid file _; do
        case $major,$kind,$access,$file in
        *,'->',*) ;;
        *,WRITE,"$same" | 0,*,WRITE,00:*:"$inode") unmet "process $pid has locked $1: a server is using it" || return ;;
        esac
    done </proc/locks
}

in_use() { # $1 database
    [ -f "$1" ] || { unmet "$1 does not exist" || return; }
    locked=0
    unlocked "$1" || locked=$?
    case $locked in 0) unmet "no server uses $1" ;; 1) return 0 ;; *) return 2 ;; esac
}

# Every run leaves names with its id beside the data directories: `.begun` from its beginning, `.finished` at its end.
no_other_run() { # $1 id of this run, $2 ids of runs that are over, then data directories
    own=$1 over=$2
    shift 2
    for dir; do
        for found in "$dir".quorate-*; do
            there "$found" || continue
            other=${found#"$dir".quorate-}
            suffix=${other#"${other%%.*}"} other=${other%%.*}
            case " $own $over " in *" $other "*) continue ;; esac
            [ "$suffix" != .finished ] || unmet "run $other has recovered the cluster since this plan was made: $found" || return
            case $suffix in '' | .new | .begun) ;; *) continue ;; esac
            left=$dir.quorate-$other
            if there "$left.finished" || there "$left.rolled-back" || there "$left.rejoined"; then continue; fi
            unmet "another recovery, run $other, is unfinished: $found" || return
        done
    done
}

rename() { # $1 from, $2 to, which must be free. `mv -n` skips in silence: what is there afterwards decides.
    was=$(stat -c %d:%i -- "$1")
    if there "$2"; then
        say "$2 exists"
        return 1
    fi
    mv -nT -- "$1" "$2"
    [ "$(stat -c %d:%i -- "$2")" = "$was" ]
    sync "$(dirname "$1")" "$(dirname "$2")"
}

# A mount point cannot be renamed: the files of its log are moved to a directory in it, and back. etcd removes everything
# from a directory in which no name ends with `.wal`. While files are on their way the directory has another name.
moving_name() { # $1 the directory
    case $1 in *.wal) moving=${1%.wal}.moving.wal ;; *) moving=$1.moving ;; esac
}

move_files() { # $1 from, $2 to
    find "$1" -mindepth 1 -maxdepth 1 -type f -exec mv -nt "$2" -- {} +
    [ -z "$(find "$1" -mindepth 1 -maxdepth 1 -type f)" ]
    sync "$1" "$2"
}

move_log_out() { # $1 mount point, $2 directory in it that must be free
    moving_name "$2"
    there "$moving" || mkdir -m 700 -- "$moving"
    move_files "$1" "$moving"
    rename "$moving" "$2"
}

move_log_in() { # $1 directory, $2 mount point that it is in
    moving_name "$1"
    there "$moving" || rename "$1" "$moving"
    move_files "$moving" "$2"
    rmdir -- "$moving"
    sync "$2"
}

# A free name beside $1 for work that is not finished; what an earlier attempt left there gets another name.
part_of() {
    part=$1.part
    there "$part" || return 0
    number=1
    while there "$part.$number"; do number=$((number + 1)); done
    rename "$part" "$part.$number"
}

# Names what attempts that were ended left of something: nothing is deleted, so a person has to.
unfinished() { # the paths under which it was to be
    for of; do
        for part in "$of".part "$of".part.*; do
            if there "$part"; then say "Incomplete and not needed, can be deleted: rm -r $part"; fi
        done
    done
}

# Gives what is finished its owner, its mode and its name.
finish() { # $1 from, $2 to, $3 uid:gid or nothing, $4 mode or nothing
    if [ -n "$3" ] && [ "$(stat -c %u:%g -- "$1")" != "$3" ]; then chown -hR -- "$3" "$1"; fi
    if [ -n "$4" ]; then chmod -- "$4" "$1"; fi
    sync -f "$1"
    rename "$1" "$2"
}

make_dir() { # $1 path, $2 mode
    mkdir -p -- "$1"
    chmod -- "$2" "$1"
}

copy_tree() { # $1 from, $2 to
    part_of "$2"
    cp -aT -- "$1" "$part"
    finish "$part" "$2" '' ''
}

copy_file() { # $1 from, $2 to, $3 mode
    part_of "$2"
    cp -- "$1" "$part"
    finish "$part" "$2" '' "$3"
}

write_file() { # $1 path, $2 mode, $3 content
    part_of "$1"
    printf '%s' "$3" >"$part"
    finish "$part" "$1" '' "$2"
}

# --- servers of this host ---

processes_of() { # $1 name of the program, $2 path that its arguments or its ETCD_ variables name: its processes
    # One search first: the loop starts several programs for each process, and a node has thousands.
    grep -lF -e "$2" /proc/[0-9]*/cmdline /proc/[0-9]*/environ 2>/dev/null | cut -d / -f 1-3 | sort -u | while read -r dir; do
        { first=$(tr '\000' '\n' <"$dir/cmdline" | head -n 1) && [ -n "$first" ]; } 2>/dev/null || continue
        exe=$(readlink "$dir/exe" 2>/dev/null) || exe=
        [ "${first##*/}" = "$1" ] || [ "${exe##*/}" = "$1" ] || continue
        { tr '\000' '\n' <"$dir/cmdline" && tr '\000' '\n' <"$dir/environ" | grep '^ETCD_'; } 2>/dev/null |
            while IFS= read -r word; do
                case ${word%/} in "$2" | *="$2") echo "${dir#/proc/}" && break ;; esac
            done
    done
}

refuse_manager() { stop 1 "a script cannot handle a service of the kind $1"; }

stopped() { # $1 manager, $2 unit, manifest or status command, $3 where the manifest is parked, $4 program, $5 path
    running=$(processes_of "$4" "$5" | tr '\n' ' ')
    [ -z "$running" ] || { unmet "it is running: process $running" || return; }
    case $1 in
    systemd)
        unit=$(systemctl show --property=ActiveState -- "$2") || { unknown "systemctl does not report the state of $2" || return; }
        case $unit in
        ActiveState=inactive | ActiveState=failed) return 0 ;;
        *) unmet "$2 is ${unit#*=}" ;;
        esac
        ;;
    pod)
        if there "$2"; then unmet "its manifest $2 exists"; fi
        ;;
    commands)
        sh -c "$2" >/dev/null 2>&1 9>&- </dev/null && code=0 || code=$?
        case $code in
        0) unmet "$2 reports that it is running" ;;
        4 | 126 | 127 | 128 | 129 | 1[3-9]? | 2??) unknown "$2 ended with $code" ;;
        *) return 0 ;;
        esac
        ;;
    *) refuse_manager "$1" ;;
    esac
}

running() { # the same arguments; of a unit, only what systemd runs counts
    if [ "$1" = systemd ]; then
        unit=$(systemctl show --property=ActiveState -- "$2") || { unknown "systemctl does not report the state of $2" || return; }
        case $unit in ActiveState=inactive | ActiveState=failed) unmet "$2 is ${unit#*=}" ;; esac
        return
    fi
    stopped "$@" && rests=0 || rests=$?
    case $rests in
    0) unmet 'it is not running' ;;
    1) return 0 ;;
    *) return 2 ;;
    esac
}

stop_service() { # $1 manager, $2 unit, manifest or stop command, $3 parked manifest or nothing
    case $1 in
    systemd)
        hold_unit "$2"
        systemctl stop -- "$2"
        ;;
    pod)
        there "$2" || return 0
        mkdir -p -- "$(dirname "$3")"
        rename "$2" "$3"
        ;;
    commands) sh -c "$2" >>"$state/stop.log" 2>&1 9>&- </dev/null || say "the stop command failed: see $state/stop.log" ;;
    *) refuse_manager "$1" ;;
    esac
}

released() { # $1 manager, $2 unit or manifest
    case $1 in
    systemd)
        hold=$(unit_hold "$2") || { unknown "systemctl does not report the state of $2" || return; }
        path_absent "$hold"
        ;;
    pod) there "$2" || unmet "$2 does not exist" ;;
    *) refuse_manager "$1" ;;
    esac
}

starts_at_boot() { # $1 unit, $2 yes or no
    unit=$(systemctl show --property=UnitFileState -- "$1") || { unknown "systemctl does not report the state of $1" || return; }
    [ "$unit" = UnitFileState=enabled ] && enabled=yes || enabled=no
    [ "$enabled" = "$2" ] || unmet "$1 is ${unit#*=}"
}

release_service() { # $1 manager, $2 unit or manifest, $3 parked manifest or nothing
    case $1 in
    systemd) release_unit "$2" ;;
    pod) there "$2" || rename "$3" "$2" ;;
    *) refuse_manager "$1" ;;
    esac
}

start_service() { # $1 manager, $2 unit, manifest or start command, $3 parked manifest or nothing
    case $1 in
    systemd) release_service "$@" && systemctl start --no-block -- "$2" ;;
    pod) release_service "$@" && end_waiting_api_server "$(dirname "$2")/kube-apiserver.yaml" ;;
    commands) sh -c "$2" >>"$state/start.log" 2>&1 9>&- </dev/null ;;
    *) refuse_manager "$1" ;;
    esac
}

# Before the kubelet starts a pod, it asks the API server about it. Without etcd, that answers only after 34 s, again and
# again. When it is ended, its requests fail at once, and the kubelet starts both.
end_waiting_api_server() { # $1 its manifest
    [ -f "$1" ] || return 0
    sleep 3
    waiting=
    for dir in /proc/[0-9]*; do
        words=$({ tr '\000' '\n' <"$dir/cmdline"; } 2>/dev/null) || continue
        first=${words%%
*}
        case ${first##*/},$words in
        etcd,*) return 0 ;;
        kube-apiserver,*--etcd-servers=*) ;;
        *) continue ;;
        esac
        # Another one has other arguments, and one with several etcd servers does not wait.
        others=$(printf '%s\n' "${words#"$first"}" | while IFS= read -r word; do
            case $word in --etcd-servers=*,*) echo "$word" ;; esac
            grep -qF -e "$word" -- "$1" || echo "$word"
        done)
        [ -n "$others" ] || waiting="$waiting ${dir#/proc/}"
    done
    # shellcheck disable=SC2086 # to be split
    [ -z "$waiting" ] || kill -s KILL $waiting
}

until_stopped() { # the arguments of stopped; $6 the data directory, if it is not $5
    since=$(date +%s) signalled=
    until stopped "$@"; do
        passed=$(($(date +%s) - since))
        if [ "$passed" -gt 120 ]; then
            say "it does not stop: $why"
            return 1
        fi
        # A kubelet that has not reached the API server since its own start does not stop a pod. It reads its manifests
        # again within 20 s: from then on it does not start the pod either.
        if [ "$1,$signalled" = pod, ] && [ "$passed" -ge 25 ]; then
            signalled=TERM
            end_server TERM "$4" "$5" "${6:-$5}"
        elif [ "$1,$signalled" = pod,TERM ] && [ "$passed" -ge 55 ]; then
            signalled=KILL
            end_server KILL "$4" "$5" "${6:-$5}"
        fi
        sleep 1
    done
}

end_server() { # $1 signal, $2 program, $3 path, $4 data directory: ends the process that has locked its database
    unlocked "$4/member/snap/db" && locked=0 || locked=$?
    # It is in $pid.
    [ "$locked" -eq 1 ] || return 0
    case " $(processes_of "$2" "$3" | tr '\n' ' ') " in
    *" $pid "*) kill -s "$1" "$pid" ;;
    esac
}

process_gone() { # $1 pid, $2 its start time: field 22 of /proc/PID/stat, the name in brackets may hold anything
    [ -r "/proc/$1/stat" ] || return 0
    line=$(cat "/proc/$1/stat" 2>/dev/null) || return 0
    wanted=$2 pid=$1
    set -f
    # shellcheck disable=SC2086 # to be split
    set -- ${line##*)}
    set +f
    case $1 in Z | X | x) return 0 ;; esac
    [ "${20}" != "$wanted" ] || unmet "process $pid is still running"
}
