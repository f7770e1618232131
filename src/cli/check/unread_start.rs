//! What `--before-restart` could not read on the host of the member. Its user often may not read settings and keys.

use crate::cli::Context;
use crate::facts::{Facts, StartTls};
use crate::render::escape;

pub(super) fn warn_about_unread_start(facts: &Facts, context: &Context) {
    for (name, machine) in &facts.common.machines {
        let start = machine.known().and_then(|machine| machine.start.as_ref());
        if let Some(why) = machine.reason().or_else(|| start?.settings.reason()) {
            context.notify(&escape(&format!(
                "warning: the settings with which {name} will start were not read: {why}"
            )));
        }
        if let Some(StartTls::Unread { path, why }) = start.map(|start| &start.tls) {
            context.notify(&escape(&format!(
                "warning: the TLS file {path} of {name} could not be checked: {why}"
            )));
        }
    }
}
