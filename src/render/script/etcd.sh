# ---------------------------------------------------------------------------------------------------------------------
# What is asked of etcd, and done with it. Ids of clusters are decimal where etcdctl prints them so.

ctl() { # $1 client URL, then the command
    url=$1
    shift
    timeout 15 "$ETCDCTL" --endpoints="$url" --dial-timeout=2s --command-timeout=5s "$@" 9>&-
}

field() { # $1 name: its first value in $answer
    printf '%s\n' "$answer" | sed -n "s/^\"$1\" : //p" | tr -d '"' | head -n 1
}

status_of() { # $1 client URL: the status is in $answer
    answer=$(ctl "$1" endpoint status --command-timeout=3s -w fields 2>/dev/null) || answer=
    [ -n "$(field ClusterID)" ]
}

belongs_to() { # $1 client URL, $2 decimal cluster id
    status_of "$1" || { unmet "$1 does not answer" || return; }
    [ "$(field ClusterID)" = "$2" ] || unmet "$1 belongs to another cluster, $(field ClusterID)"
}

# A member of another cluster, which is not the one that this script makes, was recovered by another operator.
stuck() { # $1 decimal cluster id, $2 that of the new cluster, $3 how many are a quorum, then client URLs
    cluster=$1 new=$2 needed=$3 limit=$(($(date +%s) + 12))
    shift 3
    while :; do
        answering=0 led=
        for member; do
            status_of "$member" || continue
            [ "$(field ClusterID)" != "$new" ] || continue
            [ "$(field ClusterID)" = "$cluster" ] ||
                { unmet "$member is a member of another cluster: it was already recovered" || return; }
            [ "$(field Leader)" = 0 ] || led=$member
            answering=$((answering + 1))
        done
        [ -n "$led" ] || break
        # A leader that has lost its followers steps down after two election timeouts: 2 s, in some distributions 10 s.
        if [ "$answering" -ge "$needed" ] || [ "$(date +%s)" -ge "$limit" ]; then
            unmet "$led has a leader: the cluster may accept writes again" || return
        fi
        sleep 1
    done
    [ "$answering" -lt "$needed" ] || unmet "$answering members answer"
}

# A port is silent when a connection is refused, cannot be routed or is not answered at all.
silent() { # $1 hex and $2 decimal id of the cluster, then client and peer URLs
    hex=$1 decimal=$2
    shift 2
    [ -z "${ASSUME_SILENT-}" ] || return 0
    command -v curl >/dev/null || { unknown 'curl is missing (or set ASSUME_SILENT=1 to confirm that no old member is running)' || return; }
    for url; do
        head=$(curl -sk --connect-timeout 2 --max-time 4 ${ETCDCTL_CERT:+--cert "$ETCDCTL_CERT"} \
            ${ETCDCTL_KEY:+--key "$ETCDCTL_KEY"} -o /dev/null -D - -w 'connected %{time_connect}' -- "$url/members" 9>&-) &&
            code=0 || code=$?
        case $code,$head in
        6,* | 7,* | 28,*'connected 0.000000') continue ;;
        esac
        found=$(printf '%s\n' "$head" | tr -d '\r' | sed -n 's/^[Xx]-[Ee]tcd-[Cc]luster-[Ii][Dd]: *0*//p')
        if [ -z "$found" ] && status_of "$url"; then
            [ "$(field ClusterID)" = "$decimal" ] && found=$hex || found=other
        fi
        case $found in
        "$hex") unmet "$url answers as a member of the old cluster" || return ;;
        '') unknown "$url answers, but does not report its cluster" || return ;;
        esac
    done
}

serves() { # $1 client URL, $2 decimal cluster id
    belongs_to "$1" "$2" || return
    [ "$(field Leader)" != 0 ] || unmet "$1 has no leader"
}

serves_not() { if serves "$@"; then unmet "$1 serves the new cluster"; fi; }

# Hex id and vote of the member with this peer URL: $id is empty when there is none, $learner is true or false.
member_at() { # $1 client URL, $2 decimal cluster id, $3 peer URL
    id='' learner=''
    belongs_to "$1" "$2" || return 2
    answer=$(ctl "$1" member list 2>/dev/null) || { unknown "$1 does not list its members" || return; }
    line=$(printf '%s\n' "$answer" | grep -F -e ", $3, ") || return 0
    id=${line%%,*} learner=${line##*, }
}

listed() { # $1 client URL, $2 decimal cluster id, $3 peer URL, $4 whether it must have a vote
    belongs_to "$1" "$2" || return
    member_at "$1" "$2" "$3" || return
    [ -n "$id" ] || { unmet "$3 is not a member" || return; }
    [ "$4" = any ] || [ "$learner" = false ] || unmet "$3 has no vote yet"
}

whole() { # $1 decimal cluster id, $2 how many voters, then client URLs
    cluster=$1 voters=$2 leader=
    shift 2
    [ "$#" -eq "$voters" ] || { unmet "there are $# members" || return; }
    for member; do
        belongs_to "$member" "$cluster" || return
        [ "$(field IsLearner)" = false ] || { unmet "$member has no vote" || return; }
        [ "$(field Leader)" != 0 ] || { unmet "$member has no leader" || return; }
        [ "${leader:=$(field Leader)}" = "$(field Leader)" ] || { unmet 'they have different leaders' || return; }
    done
}

key_version() { # $1 client URL, $2 key: how often it was written; 0 when it does not exist
    answer=$(ctl "$1" get "$2" -w fields 2>/dev/null) || return 2
    version=$(field Version)
    echo "${version:-0}"
}

key_absent() { # $1 client URL, $2 decimal cluster id, $3 key
    belongs_to "$1" "$2" || return 2
    version=$(key_version "$1" "$3") || { unknown "$1 does not answer reads" || return; }
    [ "$version" = 0 ] || unmet "$3 exists"
}

no_leftover_alarm() { # $1 client URL, $2 decimal cluster id
    belongs_to "$1" "$2" || return 2
    alarms=$(ctl "$1" alarm list 2>/dev/null) || { unknown "$1 does not list alarms" || return; }
    answer=$(ctl "$1" member list -w fields 2>/dev/null) || { unknown "$1 does not list members" || return; }
    for alarm in $(printf '%s\n' "$alarms" | sed -n 's/^memberID:\([0-9]*\) .*/\1/p'); do
        printf '%s\n' "$answer" | grep -q "^\"ID\" : $alarm\$" ||
            { unmet "an alarm is set for $alarm, which is not a member" || return; }
    done
}

# --- snapshots and directories ---

# The output of the tools is long: it is kept, and shown if they fail.
quietly() {
    if "$@" >"$state/tool.out" 2>&1 9>&-; then
        cat "$state/tool.out" >>"$state/tools.log"
    else
        cat "$state/tool.out" >>"$state/tools.log"
        tail -n 5 "$state/tool.out" >&2
        return 1
    fi
}

# A snapshot ends with the SHA-256 of everything before.
digest_is_right() {
    size=$(stat -c %s -- "$1") || return
    [ "$size" -gt 32 ] || return
    right=$(head -c "$((size - 32))" -- "$1" | sha256sum)
    found=$(tail -c 32 -- "$1" | od -An -v -tx1 | tr -d ' \n')
    [ "${right%% *}" = "$found" ]
}

revision_of() { # $1 database or snapshot
    answer=$("$ETCDUTL" snapshot status "$1" -w fields 2>/dev/null) || return
    # The tool reports 0 for a database without keys, and its server 1.
    field Revision | sed 's/^0$/1/'
}

snapshot() { # $1 path, $2 lowest revision that will do
    [ -f "$1" ] || { unmet "$1 does not exist" || return; }
    digest_is_right "$1" || { unmet "$1 is damaged: its digest is wrong" || return; }
    revision=$(revision_of "$1") || revision=
    [ -n "$revision" ] || { unmet "$ETCDUTL cannot read $1" || return; }
    [ "$revision" -ge "$2" ] || unmet "$1 is at revision $revision, before $2"
}

still_at() { # $1 client URL, $2 decimal cluster id, $3 snapshot
    belongs_to "$1" "$2" || return
    now=$(field Revision)
    saved=$(revision_of "$3") || { unknown "$3 cannot be read" || return; }
    [ "$now" = "$saved" ] || unmet "$1 is at revision $now, but the snapshot is at $saved"
}

# $1 client URL, $2 decimal cluster id, $3 revision after the restore, or a snapshot; $4 raised by; $5 key, $6 record,
# $7 directory and $8 directory of the log if they are on this host, else nothing; $9 record of the locks that were ended
only_our_writes() {
    if [ -n "$7" ] && ! status_of "$1"; then
        never_wrote "$7" "$8"
        return
    fi
    belongs_to "$1" "$2" || return
    now=$(field Revision)
    ours=$(key_version "$1" "$5") || { unknown "$1 does not answer reads" || return; }
    # It was deleted at the end, which is a write too.
    if [ "$ours" = 0 ] && [ -f "$6" ]; then ours=$(($(sed -n 's/.*"scratch_writes":\([0-9]*\).*/\1/p' "$6") + 1)); fi
    if [ -f "$9" ]; then ours=$((ours + $(sed -n 's/.*"writes":\([0-9]*\).*/\1/p' "$9"))); fi
    case $3 in /*) began=$(revision_of "$3") || { unknown "$3 cannot be read" || return; } ;; *) began=$3 ;; esac
    written=$((now - began - $4 - ours))
    [ "$written" -le 0 ] || written=$((written - $(count_own_revisions "$1" "$((began + $4 + 1))" "$now")))
    [ "$written" -eq 0 ] || unmet "the new cluster acknowledged $written writes of clients: a rollback would lose them"
}

# Revisions that only write keys of a shipper, of a restart or of a probe, or delete those again. A watch has no end: what
# it has not sent in time is not counted. The deletion of any other lock from the snapshot is in the record of the locks.
count_own_revisions() { # $1 client URL, $2 first and $3 last revision
    timeout 3 "$ETCDCTL" --endpoints="$1" watch --prefix '' --rev="$2" -w fields 2>/dev/null </dev/null 9>&- |
        awk -v last="$3" '
            $1 == "\"Type\"" { type = $3 }
            $1 == "\"Key\"" { key = $0; sub(/^"Key" : /, "", key) }
            $1 == "\"ModRevision\"" && $3 + 0 <= last + 0 {
                named = key ~ /^"snapshot-follow-[0-9a-f]+\// && index(key, "/") == 26
                if (named || (type == "PUT" && key ~ /^"quorate\.(upkeep"$|probe\/)/)) own[key] = 1
                seen[$3] = 1
                if (!(key in own)) theirs[$3] = 1
            }
            END { for (revision in seen) if (!(revision in theirs)) count++; print count + 0 }'
}

# A server acknowledges nothing that is not in its log, and no shell can read one: only one to which nothing was added
# since the restore tells. The server must not run: it may acknowledge a write at any moment.
never_wrote() { # $1 directory, $2 directory of the log
    unlocked "$1/member/snap/db" || return
    [ -f "$state/log-as-restored" ] || { unmet "the new cluster does not answer" || return; }
    [ "$(log_hash "$2")" = "$(cat "$state/log-as-restored")" ] ||
        unmet "the new cluster does not answer, and its server has written to its log in $2: start it, then its revision shows whether clients have written"
}

log_hash() { cat -- "$1"/*.wal | sha256sum | cut -c-64; }

# Takes a number of the wire format from the front of $bytes; its upper and lower 32 bits are in $upper and $lower.
read_varint() {
    upper=0 lower=0 at=0 byte=128
    while [ "$byte" -ge 128 ] && [ "$at" -le 63 ]; do
        case $bytes in
        *' '*) byte=${bytes%% *} bytes=${bytes#* } ;;
        *) return 1 ;;
        esac
        if [ "$at" -lt 28 ]; then
            lower=$((lower | (byte & 127) << at))
        elif [ "$at" -eq 28 ]; then
            lower=$((lower | (byte & 15) << 28)) upper=$((byte >> 4 & 7))
        else
            upper=$(((upper | (byte & 127) << (at - 32)) & 4294967295))
        fi
        at=$((at + 7))
    done
    [ "$byte" -lt 128 ]
}

hex_id() { if [ "$upper" -gt 0 ]; then printf '%x%08x' "$upper" "$lower"; else printf '%x' "$lower"; fi; }

# Whose log a directory holds: the second record of its oldest file. $member and $cluster are hex, empty without a log.
read_log_identity() { # $1 directory of the log
    member='' cluster=''
    for log in "$1"/*-*.wal; do break; done
    [ -f "$log" ] || return 1
    # shellcheck disable=SC2046 # to be split
    set -- $(head -c 512 -- "$log" | od -An -v -tu1)
    for _ in 1 2; do
        [ "$#" -ge 8 ] || return 1
        length=$(($1 + $2 * 256 + $3 * 65536)) padding=0
        [ "$8" -lt 128 ] || padding=$(($8 & 7))
        shift 8
        [ "$#" -ge "$((length + padding))" ] || return 1
        bytes="$* "
        shift "$((length + padding))"
    done
    # Type, checksum, then the length of what is in it; each number comes after the number of its field.
    for part_is in 8 1 16 any 26 any 8 member 16 cluster; do
        read_varint || return 1
        case $part_is in
        any) ;;
        member) member=$(hex_id) ;;
        cluster) cluster=$(hex_id) ;;
        *) [ "$upper,$lower" = "0,$part_is" ] || return 1 ;;
        esac
    done
}

directory_of() { # $1 hex cluster id, $2 hex member id or any, then where it may be, --, and where its log may be
    wanted_cluster=$1 wanted_member=$2
    shift 2
    why='the directory does not exist' there=no first_place=$1
    while [ "$1" != -- ]; do
        if [ -d "$1" ]; then there=yes; fi
        shift
    done
    shift
    # The log may have been moved already, and the rest not.
    [ "$there" = yes ] || return 1
    # New data gets its last name after its log. Until then the old data has that name.
    [ -d "$first_place" ] || shift $(($# - 1))
    for wal; do
        [ -d "$wal" ] || continue
        read_log_identity "$wal" || { why="$wal has no etcd log" && continue; }
        if [ "$cluster" = "$wanted_cluster" ]; then
            case $wanted_member in any | "$member") return 0 ;; esac
        fi
        why="$wal belongs to member $member of cluster $cluster"
    done
    return 1
}

save_snapshot() { # $1 client URL, $2 decimal cluster id, $3 path, $4 lowest revision that will do
    belongs_to "$1" "$2" || { say "$why" && return 1; }
    part_of "$3"
    quietly "$ETCDCTL" --endpoints="$1" --dial-timeout=5s snapshot save "$part"
    snapshot "$part" "$4" || { say "$why" && return 1; }
    finish "$part" "$3" '' 600
}

restore() { # $1 directory, $2 part of a data directory that it is, $3 of the log or nothing, $4 uid:gid, $5 mode, $6 member, $7 cluster, then the tool
    dir=$1 inside=$2 wal=$3 owner=$4 mode=$5 wanted="$6 of $7"
    shift 7
    wal_part=
    if [ -n "$wal" ]; then
        # An attempt that was killed may have given its log the name already.
        if read_log_identity "$wal" && [ "$member of $cluster" = "$wanted" ]; then
            part_of "$wal"
            rename "$wal" "$part"
        fi
        part_of "$wal"
        wal_part=$part
        set -- "$@" "--wal-dir=$wal_part"
    fi
    part_of "$dir"
    dir_part=$part
    quietly "$@" "--data-dir=$dir_part"
    read_log_identity "${wal_part:-$dir_part/member/wal}" || { say 'the tool created no log' && return 1; }
    [ "$member of $cluster" = "$wanted" ] || { say "the tool created member $member of $cluster, not $wanted" && return 1; }
    log_hash "${wal_part:-$dir_part/member/wal}" >"$state/log-as-restored"
    if [ -n "$wal" ]; then finish "$wal_part" "$wal" "$owner" "$mode"; fi
    finish "$dir_part${inside:+/$inside}" "$dir" "$owner" "$mode"
    # What the tool made around the part is empty now.
    while [ -n "$inside" ]; do
        case $inside in */*) inside=${inside%/*} ;; *) inside= ;; esac
        rmdir -- "$dir_part${inside:+/$inside}"
    done
}

verify_directory() { # $1 database, $2 snapshot, $3 record
    was=$(revision_of "$2")
    is=$(revision_of "$1")
    [ "$is" -ge "$was" ] || { say "it is at revision $is, but the snapshot is at $was" && return 1; }
    write_file "$3" 600 "{\"revision\":$is,\"snapshot_revision\":$was}"
}

verify_writes() { # $1 client URL, $2 decimal cluster id, $3 key, $4 record
    belongs_to "$1" "$2" || { say "$why" && return 1; }
    ctl "$1" put "$3" 1 >/dev/null
    version=$(key_version "$1" "$3")
    [ "$version" -gt 0 ]
    status_of "$1"
    write_file "$4" 600 "{\"revision\":$(field Revision),\"scratch_writes\":$version}"
}

created_at() { # $1 client URL, $2 key: the revision at which it was made; nothing when it does not exist
    answer=$(ctl "$1" get "$2" -w fields)
    field CreateRevision
}

# A key of a lock ends in the id of its lease. Locks that are older than the key of this run came with the snapshot.
end_locks() { # $1 client URL, $2 decimal cluster id, $3 key, $4 epoch of fencing tokens or nothing, $5 record
    belongs_to "$1" "$2" || { say "$why" && return 1; }
    began=$(created_at "$1" "$3") writes=0
    [ -n "$began" ] || { say "the key $3 of this run does not exist" && return 1; }
    if [ -n "$4" ]; then ctl "$1" put quorate.lock/epoch "$4" >/dev/null && writes=$((writes + 1)); fi
    for lease in $(ctl "$1" lease list | grep -x '[0-9a-f]*'); do
        key=$(ctl "$1" lease timetolive "$lease" --keys | sed -n 's/.*attached keys(\[\(.*\)\])$/\1/p' |
            tr ' ' '\n' | grep "/0*$(echo "$lease" | sed 's/^0*//')\$" | head -n 1)
        [ -n "$key" ] || continue
        created=$(created_at "$1" "$key")
        [ "${created:-0}" -lt "$began" ] || continue
        ctl "$1" lease revoke "$lease" >/dev/null
        # count_own_revisions counts that of a shipper, which may have taken its lock after the restore.
        printf '%s\n' "$key" | grep -q '^snapshot-follow-[0-9a-f]\{8\}/' || writes=$((writes + 1))
    done
    write_file "$5" 600 "{\"writes\":$writes}"
}

# The quota counts the whole file. What a restore marked compacted is dropped by the server itself, after its start.
make_room() { # $1 client URL, $2 decimal cluster id, $3 record
    belongs_to "$1" "$2" || { say "$why" && return 1; }
    before=$(field DBSize)
    timeout 600 "$ETCDCTL" --endpoints="$1" --command-timeout=590s compact --physical "$(field Revision)" >/dev/null 2>&1 9>&- || :
    used=''
    for _ in 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16 17 18 19 20; do
        sleep 2
        status_of "$1" || continue
        [ "$used" != "$(field DBSizeInUse)" ] || break
        used=$(field DBSizeInUse)
    done
    timeout 600 "$ETCDCTL" --endpoints="$1" --command-timeout=590s defrag >/dev/null 9>&-
    status_of "$1"
    write_file "$3" 600 "{\"before\":$before,\"after\":$(field DBSize)}"
}

# etcdctl disarms all alarms or none: one of a member that is there has a cause, which comes first.
disarm_leftovers() { # $1 client URL, $2 decimal cluster id
    belongs_to "$1" "$2" || { say "$why" && return 1; }
    alarms=$(ctl "$1" alarm list)
    answer=$(ctl "$1" member list -w fields)
    for alarm in $(printf '%s\n' "$alarms" | sed -n 's/^memberID:\([0-9]*\) .*/\1/p'); do
        if printf '%s\n' "$answer" | grep -q "^\"ID\" : $alarm\$"; then
            say "member $alarm has its own alarm: free space (compact, defrag), then: $ETCDCTL --endpoints=$1 alarm disarm"
            return 1
        fi
    done
    ctl "$1" alarm disarm >/dev/null
}

# --- members ---

# Asks again as long as the server says that it is not ready: etcd wants five seconds between two changes.
until_agreed() { # $1 client URL, then the command
    tries=0
    while :; do
        said=$(ctl "$@" 2>&1) && return 0
        tries=$((tries + 1))
        case $tries,$said in
        120,*) ;;
        *'unhealthy cluster'* | *'in sync with leader'* | *'not enough started members'*)
            sleep 1
            continue
            ;;
        esac
        say "$said"
        return 1
    done
}

add_learner() { # $1 client URL, $2 decimal cluster id, $3 name, $4 peer URL
    belongs_to "$1" "$2" || { say "$why" && return 1; }
    until_agreed "$1" member add --learner --peer-urls="$4" -- "$3"
}

promote() { # $1 client URL, $2 decimal cluster id, $3 peer URL
    member_at "$1" "$2" "$3"
    [ -n "$id" ] || { say "$3 is not a member" && return 1; }
    until_agreed "$1" member promote "$id"
}

# Appends a number of the wire format, of which $1 and $2 are the upper and the lower 32 bits, to $bytes.
append_varint() {
    upper=$1 lower=$2
    while [ "$upper" -gt 0 ] || [ "$lower" -gt 127 ]; do
        bytes="$bytes $((lower & 127 | 128))"
        lower=$((lower >> 7 | (upper & 127) << 25)) upper=$((upper >> 7))
    done
    bytes="$bytes $lower"
}

give_id() { # $1 hex id
    padded=$(printf '%16s' "$1" | tr ' ' 0)
    append_varint "$((0x${padded%????????}))" "$((0x${padded#????????}))"
}

# CRC-32C (Castagnoli), going on from $1 over the bytes that follow, into $sum.
crc32c() {
    sum=$(($1 ^ 4294967295))
    shift
    for byte; do
        sum=$((sum ^ byte))
        for _ in 1 2 3 4 5 6 7 8; do sum=$((sum >> 1 ^ 2197175160 * (sum & 1))); done
    done
    sum=$((sum ^ 4294967295))
}

# One record of a log, onto $log: its length with the padding's, then type, checksum and what is in it.
record() { # $1 type, $2 checksum, then bytes
    bytes="8 $1 16"
    append_varint 0 "$2"
    shift 2
    if [ "$#" -gt 0 ]; then bytes="$bytes 26 $# $*"; fi
    # shellcheck disable=SC2086 # to be split
    set -- $bytes
    padding=$(((8 - $# % 8) % 8))
    log="$log $# 0 0 0 0 0 0 $((padding > 0 ? 128 + padding : 0)) $*"
    while [ "$padding" -gt 0 ]; do log="$log 0" padding=$((padding - 1)); done
}

# What etcd's first start writes before anything else: whose log it is, and that nothing is in it yet. A server that
# finds it joins that cluster as that member and no other, whatever its --initial-cluster says.
first_log() { # $1 hex member id, $2 hex cluster id: the bytes, on standard output
    log=
    record 4 0
    bytes=8
    give_id "$1"
    bytes="$bytes 16"
    give_id "$2"
    owner=$bytes
    # shellcheck disable=SC2086 # to be split
    crc32c 0 $owner
    # shellcheck disable=SC2086
    record 1 "$sum" $owner
    crc32c "$sum" 8 0 16 0
    record 5 "$sum" 8 0 16 0
    for byte in $log; do
        # shellcheck disable=SC2059 # the format is one escape
        printf "\\$(printf '%03o' "$byte")"
    done
}

seed_joiner() { # $1 client URL, $2 decimal and $3 hex cluster id, $4 peer URL, $5 directory, $6 part of a data directory that it is, $7 of the log or nothing, $8 uid:gid, $9 mode
    member_at "$1" "$2" "$4"
    [ -n "$id" ] || { say "$4 is not a member yet" && return 1; }
    name=0000000000000000-0000000000000000.wal
    if [ -n "$7" ]; then
        part_of "$7"
        mkdir -m 700 -- "$part"
        first_log "$id" "$3" >"$part/$name"
        finish "$part" "$7" "$8" "$9"
    fi
    part_of "$5"
    case $6 in
    '') snap=$part/member/snap log=$part/member/wal ;;
    member) snap=$part/snap log=$part/wal ;;
    *) snap=$part log='' ;;
    esac
    mkdir -m 700 -- "$part"
    [ -n "$6" ] || mkdir -m 700 -- "$part/member"
    [ "$snap" = "$part" ] || mkdir -m 700 -- "$snap"
    if [ -z "$7" ]; then
        mkdir -m 700 -- "$log"
        first_log "$id" "$3" >"$log/$name"
    fi
    finish "$part" "$5" "$8" "$9"
}

verify_whole() { # $1 record, then client URLs
    record=$1
    shift
    # A member that just got its vote may serve only some seconds later.
    for _ in 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16 17 18 19 20 21 22 23 24 25 26 27 28 29 30; do
        lowest=
        for member; do
            status_of "$member" || { sleep 1 && continue 2; }
            revision=$(field Revision)
            [ "${lowest:=$revision}" -le "$revision" ] || lowest=$revision
        done
        hashes=
        for member; do
            answer=$(ctl "$member" endpoint hashkv --rev="$lowest" -w fields 2>/dev/null) || answer=
            hashes="$hashes $(field Hash)"
        done
        # shellcheck disable=SC2086 # to be split
        if [ "$(printf '%s\n' $hashes | wc -l)" -eq "$#" ] && [ "$(printf '%s\n' $hashes | sort -u | wc -l)" -eq 1 ]; then
            write_file "$record" 600 "{\"revision\":$lowest,\"hash\":${hashes##* }}"
            return 0
        fi
        sleep 1
    done
    say "the members have different data at revision $lowest:$hashes"
    return 1
}

delete_key() { # $1 client URL, $2 decimal cluster id, $3 key
    belongs_to "$1" "$2" || { say "$why" && return 1; }
    ctl "$1" del "$3" >/dev/null
}
