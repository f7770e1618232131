# shellcheck shell=bash
# What scripts/demo, scripts/test and scripts/test-all share. Sourced at the top of the checkout.

step() { # TITLE COMMAND ...
    echo "==> $1"
    shift
    local began=$SECONDS
    "$@"
    echo "    ($((SECONDS - began)) s)"
}

# Servers outlive a test that is killed, by its time limit or by Ctrl-C.
clean_up() {
    local state
    # A background job needs its files in $TMPDIR to stop its own servers.
    wait
    for state in "$TMPDIR"/quorate-it-*/state; do
        [ ! -d "$state" ] || XDG_STATE_HOME=$state "$quorate" lab down --all >/dev/null 2>&1 || true
    done
    findmnt --list --noheadings --output TARGET | grep "^$TMPDIR/" | xargs -r umount -l || true
    rm -rf "$TMPDIR"
}

# They are meant for the user's own clusters, and etcdctl refuses a flag beside its variable.
unset_client_variables() {
    unset "${!ETCDCTL_@}" "${!CONSUL_@}" "${!VAULT_@}" "${!BAO_@}" QUORATE_CONFIG
    export QUORATE_SYSTEM_CONFIG=/dev/null
}

prepare_environment() {
    quorate=$(find_program)
    unset_client_variables
    # A short path: it has sockets. Other users enter it in some tests.
    TMPDIR=$(mktemp -d "${TMPDIR:-/tmp}/q.XXXX")
    chmod 1777 "$TMPDIR"
    export TMPDIR
    trap clean_up EXIT
    # With a trap, bash waits until the runner has ended its tests, and cleans up only then.
    trap 'exit 143' TERM
    # quorate refuses a config file that a group can change.
    umask 022
    # Without backtraces, the cause of a failure is on the last screen.
    export RUST_BACKTRACE=0
}

# Cargo's own settings can move its directory too.
find_program() {
    cargo metadata --no-deps --format-version 1 | sed 's|.*"target_directory":"\([^"]*\)".*|\1/debug/quorate|'
}
