//! A manifest that the kubelet reads only until the next boot. The file stays where it is held, and two symbolic links lead to it:
//! one in the watched directory, and one in `/run`, which is empty after a boot.

use crate::consent::Consent;
use crate::deadline::Deadline;
use crate::service::{Service, ServiceError, to_argv, to_words};
use std::path::Path;

/// Prints the state of the link `$1`, if it leads to `$2`.
const FIND: &str =
    r#"[ "$(readlink -- "$1")" = "$2" ] || exit 0; if [ -e "$1" ]; then echo whole; else echo broken; fi"#;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum BootLink {
    Whole,
    /// The host has booted since it was made.
    Broken,
}

#[derive(Clone, Copy)]
pub(super) struct ManifestPaths<'a> {
    /// The path in the directory that the kubelet watches.
    pub(super) manifest: &'a Path,
    /// The path at which the file is held.
    pub(super) moved: &'a Path,
}

fn name_link_in_run(manifest: &Path) -> String {
    format!("/run/quorate-{}", manifest.file_name().unwrap_or_default().display())
}

pub(super) fn list_commands(ManifestPaths { manifest, moved }: ManifestPaths<'_>) -> Vec<Vec<String>> {
    let in_run = name_link_in_run(manifest);
    vec![
        to_words(&["ln", "-sfT", &moved.to_string_lossy(), &in_run]),
        to_words(&["ln", "-sT", &in_run, &manifest.to_string_lossy()]),
    ]
}

/// `None` also for a link of the user's.
pub(super) async fn find(
    service: &Service<'_>,
    manifest: &Path,
    deadline: Deadline,
) -> Result<Option<BootLink>, ServiceError> {
    let words = to_argv(&["sh", "-c", FIND, "sh", &manifest.to_string_lossy(), &name_link_in_run(manifest)]);
    let output = service.host.run_read_only(&words, deadline).await?.require_success(service.host, &words)?;
    Ok(match output.stdout.trim_ascii() {
        b"whole" => Some(BootLink::Whole),
        b"broken" => Some(BootLink::Broken),
        _ => None,
    })
}

/// Can be repeated. A manifest that somebody has put back stays in its place.
pub(super) async fn create(
    service: &Service<'_>,
    consent: &Consent,
    ManifestPaths { manifest, moved }: ManifestPaths<'_>,
    deadline: Deadline,
) -> Result<(), ServiceError> {
    let needed = match find(service, manifest, deadline).await? {
        Some(BootLink::Whole) => 0,
        Some(BootLink::Broken) => 1,
        None if super::is_manifest_in_place(service, manifest, deadline).await? => 0,
        None => 2,
    };
    for command in &list_commands(ManifestPaths { manifest, moved })[..needed] {
        run_command(service, consent, &command.iter().map(String::as_str).collect::<Vec<_>>(), deadline)
            .await?;
    }
    Ok(())
}

/// The manifest replaces the link in one rename, so that the kubelet sees no change and the pod goes on.
pub(super) async fn replace(
    service: &Service<'_>,
    consent: &Consent,
    ManifestPaths { manifest, moved }: ManifestPaths<'_>,
    deadline: Deadline,
) -> Result<(), ServiceError> {
    let words = ["mv", "-T", "--", &moved.to_string_lossy(), &manifest.to_string_lossy()];
    run_command(service, consent, &words, deadline).await
}

pub(super) async fn remove(
    service: &Service<'_>,
    consent: &Consent,
    manifest: &Path,
    deadline: Deadline,
) -> Result<(), ServiceError> {
    run_command(service, consent, &["rm", "--", &manifest.to_string_lossy()], deadline).await
}

async fn run_command(
    service: &Service<'_>,
    consent: &Consent,
    words: &[&str],
    deadline: Deadline,
) -> Result<(), ServiceError> {
    let words = to_argv(words);
    service.host.run(consent, &words, None, deadline).await?.require_success(service.host, &words)?;
    Ok(())
}
