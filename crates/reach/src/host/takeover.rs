//! After a takeover, a host refuses the changes of the earlier operator.

use super::{HostError, HostOperation};
use crate::consent::Consent;
use crate::quote::shell_join;

const REFUSAL: &str = "another operator has taken over this run";

/// The script, after the check. It is unchanged outside a run.
pub(super) fn guard_script(consent: &Consent, host: &str, script: &str) -> String {
    let files =
        consent.list_ending_files(host).into_iter().map(|path| shell_join(&[path.display().to_string()]));
    files
        .map(|file| format!("if [ -e {file} ]; then echo '{REFUSAL}' >&2; exit 1; fi\n"))
        .chain([script.to_owned()])
        .collect()
}

/// Checks a change that this process makes itself, on its own machine.
pub(super) fn check_here(consent: &Consent, host: &str) -> Result<(), HostError> {
    match consent.list_ending_files(host).iter().any(|path| path.exists()) {
        true => Err(HostOperation::new(host, "change", "the host").refused_error(REFUSAL)),
        false => Ok(()),
    }
}
