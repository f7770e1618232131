#!/bin/sh
# Recovery of prod-etcd (cluster b870fa0b4c2bd24d), run 20261124t211834z-3043: the steps of root@10.0.0.2.
# From the plan 55236f6f27d0218dc12894d2a38a738cc935129a5d26f78982506f606302f728 of quorate 0.1.0.
#
#   sh 02-root_10.0.0.2.sh            run the steps, or continue after an interruption
#   sh 02-root_10.0.0.2.sh status     show which steps are done; changes nothing
#   sh 02-root_10.0.0.2.sh rollback   restore the old state, if no client has written
#
# Order: 01-root_10.0.0.1.sh on root@10.0.0.1, then 02-root_10.0.0.2.sh on root@10.0.0.2, then 03-root_10.0.0.3.sh on root@10.0.0.3.
# It asks for the id of the lost cluster, or takes it from CONFIRM. It stops if a step or a condition
# fails, and can be run again. It deletes and overwrites nothing. It needs GNU coreutils, flock,
# curl, etcdctl and the restore tool of the server's version. Exit codes: 0 done, 2 failed, 4 refused, 75 another
# host is next.
#
# LOSS: possible, because 1 of 3 voters is left, and 2 are needed to be certain: what the lost members acknowledged
# and n1 had not yet received is lost. It is at term 2, index 58, revision 51.
# The new cluster has another id, ad82929091041444: the old members cannot join it, outvote it or confuse it.
# Revisions go on 1000000000 higher, and everything below is marked compacted: watches and caches of clients are told
# to start again.
# If it is rolled back, the old server runs on its old data again, and answers no client until it has a quorum: etcd
# opens its client port only then.
#
# shellcheck disable=SC2317,SC2329 # functions are called by their names
# shellcheck disable=SC2034 # constants for all hosts
# shellcheck disable=SC2016,SC1003 # literal data between quotes
set -eu
umask 077

old_id=b870fa0b4c2bd24d
old_number=13290397426799858253
new_id=ad82929091041444
new_number=12502716665139827780
state=/var/lib/state/quorate/recover/20261124t211834z-3043
journal=/var/lib/state/quorate/recover/20261124t211834z-3043/02-root_10.0.0.2.log
# The tools of the server's version; your own ETCDCTL and ETCDUTL are preferred.
if [ -z "${ETCDCTL-}" ]; then
    ETCDCTL=/usr/local/bin/etcdctl
    [ -x "$ETCDCTL" ] || ETCDCTL=etcdctl
fi
if [ -z "${ETCDUTL-}" ]; then
    ETCDUTL=/usr/local/bin/etcdutl
    [ -x "$ETCDUTL" ] || ETCDUTL=etcdutl
fi

# (lib.sh)

# (hold.sh)

# (boot.sh)

# (etcd.sh)

# ---------------------------------------------------------------------------------------------------------------------
# The steps of this host. effect_NN: whether it is done. before_NN: its preconditions.

# 03-fence-n2 · fence
# Stop n2 and keep it from starting.
# Why: Old members that come back would serve and change the old data.
#   $ mkdir -p /etc/kubernetes/quorate-moved
#   $ mv -nT /etc/kubernetes/manifests/etcd.yaml /etc/kubernetes/quorate-moved/etcd.yaml
# After: /var/lib/state/quorate/recover/20261124t211834z-3043/evidence/fenced-n2.json exists
# After: no server of cluster b870fa0b4c2bd24d answers at http://10.0.0.2:2379, http://10.0.0.2:2380
effect_03() {
    path_exists /var/lib/state/quorate/recover/20261124t211834z-3043/evidence/fenced-n2.json &&
        silent b870fa0b4c2bd24d 13290397426799858253 http://10.0.0.2:2379 http://10.0.0.2:2380
}
before_03() {
    :
}
do_03() {
    stop_service pod /etc/kubernetes/manifests/etcd.yaml /etc/kubernetes/quorate-moved/etcd.yaml
    until_stopped pod /etc/kubernetes/manifests/etcd.yaml /etc/kubernetes/quorate-moved/etcd.yaml etcd /var/lib/etcd
    mkdir -p -- /var/lib/state/quorate/recover/20261124t211834z-3043/evidence
    write_file /var/lib/state/quorate/recover/20261124t211834z-3043/evidence/fenced-n2.json 600 '{"by":"script","host":"root@10.0.0.2","stopped":true}'
}
way_back_03() {
    :
}

# 13-add-n2 · rejoin
# Add n2 (http://10.0.0.2:2380) without a vote.
# Why: A learner is no part of the quorum: if it fails to start, writes go on.
#   $ etcdctl --endpoints=http://10.0.0.1:2379 member add n2 --learner --peer-urls=http://10.0.0.2:2380
# Before: http://10.0.0.1:2379 serves cluster ad82929091041444 and has a leader
# After: http://10.0.0.2:2380 is a member of cluster ad82929091041444
effect_13() {
    listed http://10.0.0.1:2379 12502716665139827780 http://10.0.0.2:2380 any
}
before_13() {
    serves http://10.0.0.1:2379 12502716665139827780
}
do_13() {
    add_learner http://10.0.0.1:2379 12502716665139827780 n2 http://10.0.0.2:2380
}
way_back_13() {
    :
}

# 14-prepare-n2 · rejoin
# Make /var/lib/etcd with a log that says who n2 is.
# Why: It is what etcd's first start writes. With it the server joins this cluster and no other, whatever its
# --initial-cluster says.
#   $ etcd ... --name=n2 --data-dir=/var/lib/etcd --initial-advertise-peer-urls=http://10.0.0.2:2380 --initial-cluster=n1=http://10.0.0.1:2380,n2=http://10.0.0.2:2380 --initial-cluster-state=existing
# Before: /var/lib/etcd does not exist
# Before: the pod of /etc/kubernetes/manifests/etcd.yaml is stopped
# After: /var/lib/etcd belongs to cluster ad82929091041444
effect_14() {
    directory_of ad82929091041444 any /var/lib/etcd -- /var/lib/etcd/member/wal
}
before_14() {
    path_absent /var/lib/etcd &&
        stopped pod /etc/kubernetes/manifests/etcd.yaml /etc/kubernetes/quorate-moved/etcd.yaml etcd /var/lib/etcd
}
do_14() {
    seed_joiner http://10.0.0.1:2379 12502716665139827780 ad82929091041444 http://10.0.0.2:2380 /var/lib/etcd '' '' 0:0 700
}
way_back_14() {
    only_our_writes http://10.0.0.1:2379 12502716665139827780 51 1000000000 quorate/recover/20261124t211834z-3043 '' '' '' ''
}
undoable_14() {
    :
}
undone_14() {
    path_absent /var/lib/etcd
}
undo_14() {
    rename /var/lib/etcd /var/lib/etcd.quorate-20261124t211834z-3043.given-up
}

# 15-start-n2 · rejoin
# Start n2; it fetches everything from the leader.
# Why: It joins empty: no old data comes back.
#   $ mv -nT /etc/kubernetes/quorate-moved/etcd.yaml /etc/kubernetes/manifests/etcd.yaml
# Before: /var/lib/etcd belongs to cluster ad82929091041444
# After: http://10.0.0.2:2379 serves cluster ad82929091041444 and has a leader
effect_15() {
    serves http://10.0.0.2:2379 12502716665139827780
}
before_15() {
    directory_of ad82929091041444 any /var/lib/etcd -- /var/lib/etcd/member/wal
}
do_15() {
    start_service pod /etc/kubernetes/manifests/etcd.yaml /etc/kubernetes/quorate-moved/etcd.yaml
}
way_back_15() {
    only_our_writes http://10.0.0.1:2379 12502716665139827780 51 1000000000 quorate/recover/20261124t211834z-3043 '' '' '' ''
}
undoable_15() {
    :
}
undone_15() {
    stopped pod /etc/kubernetes/manifests/etcd.yaml /etc/kubernetes/quorate-moved/etcd.yaml etcd /var/lib/etcd
}
undo_15() {
    stop_service pod /etc/kubernetes/manifests/etcd.yaml /etc/kubernetes/quorate-moved/etcd.yaml
    until_stopped pod /etc/kubernetes/manifests/etcd.yaml /etc/kubernetes/quorate-moved/etcd.yaml etcd /var/lib/etcd
}

# 16-promote-n2 · rejoin
# Give n2 a vote once the server finds it ready.
# Why: With a vote it counts for the quorum and tolerates the loss of others.
#   $ etcdctl --endpoints=http://10.0.0.1:2379 member list
#   $ etcdctl --endpoints=http://10.0.0.1:2379 member promote ID
# Before: http://10.0.0.2:2379 serves cluster ad82929091041444 and has a leader
# After: http://10.0.0.2:2380 is a voter of cluster ad82929091041444
effect_16() {
    listed http://10.0.0.1:2379 12502716665139827780 http://10.0.0.2:2380 voter
}
before_16() {
    serves http://10.0.0.2:2379 12502716665139827780
}
do_16() {
    promote http://10.0.0.1:2379 12502716665139827780 http://10.0.0.2:2380
}
way_back_16() {
    :
}
gate_13_04() {
    silent b870fa0b4c2bd24d 13290397426799858253 http://10.0.0.3:2379 http://10.0.0.3:2380
}
gate_13_08() {
    silent b870fa0b4c2bd24d 13290397426799858253 http://10.0.0.1:2379 http://10.0.0.1:2380
}
gate_13_11() {
    serves http://10.0.0.1:2379 12502716665139827780
}
back_15_19() {
    serves_not http://10.0.0.3:2379 12502716665139827780
}
back_14_19() {
    serves_not http://10.0.0.3:2379 12502716665139827780
}

run() {
    [ "$(progress over)" != undone ] || stop 4 'this run was rolled back: make a new plan'
    agree 'This stops the old cluster prod-etcd and creates a new one from its data.'
    step 03 30 'Stop n2 and keep it from starting'
    after gate_13_04 'Stop n3 and keep it from starting' 03-root_10.0.0.3.sh root@10.0.0.3
    after gate_13_08 'Stop n1' 01-root_10.0.0.1.sh root@10.0.0.1
    after gate_13_11 'Start n1 as the new cluster' 01-root_10.0.0.1.sh root@10.0.0.1
    step 13 0 'Add n2 (http://10.0.0.2:2380) without a vote'
    step 14 0 'Make /var/lib/etcd with a log that says who n2 is'
    step 15 120 'Start n2; it fetches everything from the leader'
    step 16 0 'Give n2 a vote once the server finds it ready'
    unfinished /var/lib/etcd
    say 'All steps of this host are done.'
}

rollback() {
    agree 'This undoes all steps, the last one first.'
    may_undo 16 'Give n2 a vote once the server finds it ready'
    may_undo 15 'Start n2; it fetches everything from the leader'
    may_undo 14 'Make /var/lib/etcd with a log that says who n2 is'
    may_undo 13 'Add n2 (http://10.0.0.2:2380) without a vote'
    may_undo 03 'Stop n2 and keep it from starting'
    touched 15 && after back_15_19 'undo: Start n3; it fetches everything from the leader' '03-root_10.0.0.3.sh rollback' root@10.0.0.3
    undo 15 120 'Start n2; it fetches everything from the leader'
    touched 14 && after back_14_19 'undo: Start n3; it fetches everything from the leader' '03-root_10.0.0.3.sh rollback' root@10.0.0.3
    undo 14 0 'Make /var/lib/etcd with a log that says who n2 is'
    note undone over
    say 'This host is as it was before the recovery.'
}

status() {
    show 03 'Stop n2 and keep it from starting'
    show 13 'Add n2 (http://10.0.0.2:2380) without a vote'
    show 14 'Make /var/lib/etcd with a log that says who n2 is'
    show 15 'Start n2; it fetches everything from the leader'
    show 16 'Give n2 a vote once the server finds it ready'
}

mkdir -p -- "$state"
exec 9>>"$journal"
flock -w 15 9 || stop 4 "this script is already running"
command -v "$ETCDCTL" >/dev/null || stop 4 "$ETCDCTL is missing: set ETCDCTL to its path"
case ${1-run} in
run) run ;;
rollback) rollback ;;
status) status ;;
*) stop 64 "usage: sh $0 [run|status|rollback]" ;;
esac
