# shellcheck shell=bash
# Sourced at the top of the checkout by all that share one debug build: other settings would compile the workspace again.

# In a fresh clone, the caches of incremental builds only cost time.
compgen -G 'target/debug/incremental/*' >/dev/null || export CARGO_INCREMENTAL=0
# `cargo clippy` would compile all dependencies and this workspace a second time.
if clippy-driver --version >/dev/null 2>&1; then
    export RUSTC_WORKSPACE_WRAPPER=$PWD/scripts/rustc-with-lints
fi
