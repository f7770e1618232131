//! The copies of data in the directory of a run, and the keys of the config file that protect them.

use crate::cli::Context;
use crate::cli::settings::load_config;
use crate::failure::Failure;
use crate::plan::plain_copies;
use crate::plan::runs::RunDirs;
use crate::repository::Recipients;
use crate::target::Target;

fn list_recipients(target: &Target, context: &Context) -> Vec<String> {
    let declared = load_config(context).ok().and_then(|mut config| config.clusters.remove(&target.name));
    declared.map(|declared| declared.encrypt_to).unwrap_or_default()
}

pub(in crate::cli) fn has_encrypted_backups(target: &Target, context: &Context) -> bool {
    !list_recipients(target, context).is_empty()
}

/// A file of public keys that this machine lacks is no reason to fail a recovery.
pub(in crate::cli) fn encrypt_plain_copies(
    target: &Target,
    own_run: &str,
    context: &Context,
) -> Result<(), Failure> {
    let recipients = Recipients::parse(&list_recipients(target, context)).unwrap_or_default();
    plain_copies::encrypt_plain_copies(
        &RunDirs::in_state_dir(context.state_dir())?,
        target,
        own_run,
        &recipients,
    )
}
