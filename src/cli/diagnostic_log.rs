//! `QUORATE_LOG`: writes the diagnostic log to stderr.

use super::Context;
use crate::diagnostic::TARGET;
use tracing_subscriber::filter::{LevelFilter, Targets};
use tracing_subscriber::prelude::*;

/// A wrong value only gets a warning: it must not keep a recovery from running.
pub(super) fn start_log(context: &Context) {
    let Some(value) = context.var("QUORATE_LOG") else { return };
    let Ok(level) = value.trim().parse::<LevelFilter>() else {
        return context.notify("warning: QUORATE_LOG is ignored: set it to debug, trace or off");
    };
    let lines = tracing_subscriber::fmt::layer()
        .with_target(false)
        .log_internal_errors(false)
        .with_writer(std::io::stderr);
    // A program that calls `run` may have a subscriber already, which then gets the events.
    let _ =
        tracing_subscriber::registry().with(Targets::new().with_target(TARGET, level)).with(lines).try_init();
}
