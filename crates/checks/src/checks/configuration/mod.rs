//! How the servers were started.

mod empty_start;
mod four_letter_words;
mod licence;
mod settings_without_effect;
mod shared_listener;
mod start_files;
pub(super) mod unsafe_flags;

use crate::facts::{EtcdMember, EtcdVars};
use crate::finding::{Check, Severity, Tally};

pub(super) const CHECKS: &[&Check] = &[
    &unsafe_flags::CHECK,
    &shared_listener::CHECK,
    &licence::CHECK,
    &four_letter_words::CHECK,
    &settings_without_effect::CHECK,
    &start_files::CHECK,
    &empty_start::CHECK,
];

/// The settings that a member was started with, as far as they are known: a flag that is set is a fact, one that is not
/// set is one only if [`EtcdVars::unread_settings`] says nothing. Records a gap for what is not known: of severity
/// `unread` if the arguments could not be read, of severity `elsewhere` if they show that the settings are in a file or in
/// the environment, which etcd never publishes.
fn need_settings<'a>(
    member: &'a EtcdMember,
    elsewhere: Severity,
    unread: Severity,
    tally: &mut Tally,
) -> Option<&'a EtcdVars> {
    let vars = tally.need("its start arguments", &member.vars, unread)?;
    if let Some(missing) = vars.unread_settings() {
        // The packages of Debian and Red Hat start it without arguments: all settings are in an EnvironmentFile. Beside
        // ordinary arguments, variables are rare.
        let all = vars.config_file().is_some() || vars.cmdline.len() <= 1;
        tally.add_gap_out_of_sight(missing, if all { elsewhere } else { Severity::Info });
    }
    Some(vars)
}
