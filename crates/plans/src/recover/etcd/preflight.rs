//! Whether hosts have the room, the tools and the credentials that a plan needs.

use super::choose::can_bump_revision;
use super::survivor::{SnapshotMethod, Survivor};
use super::{MARGIN_BYTES, Refusal, RefusalRule, Site, Situation};
use crate::facts::{EtcdFacts, Member, Reason};
use crate::plan::LOCAL_HOST;
use crate::quote::shell_join;
use crate::recover::lost_members::refuse_undecided;
use crate::value::format_bytes;
use crate::value::minor_version;
use std::path::{Path, PathBuf};

pub(super) fn check_room(
    situation: &Situation,
    source: &Survivor<'_>,
    method: &SnapshotMethod,
    seed: &Member,
    site: &Site,
) -> Result<(), Refusal> {
    let db = source.db_bytes();
    // Before and after the recovery, and one with a higher revision for an old tool.
    let snapshots =
        2 + u64::from(site.etcd.tool.known().is_some_and(|(_, version)| !can_bump_revision(version)));
    let here = db * snapshots + fetched_bytes(source, method);
    check_free_space(LOCAL_HOST, &situation.run_dir, situation.run_dir_free.known().copied(), here)
        .ok_or_else(|| {
            refuse_undecided(&describe_unknown_space(
                "copies",
                situation.run_dir_free.reason().map(Reason::as_str),
            ))
        })??;
    let is_source = source.member.name == seed.name;
    if site.disk.known().is_none() {
        return Err(refuse_undecided(&describe_unknown_space(
            &format!("{}'s data directory", seed.label()),
            site.disk.reason().map(Reason::as_str),
        )));
    }
    if is_source && *method != SnapshotMethod::File && matches!(site.disk.known(), Some(None)) {
        return Err(Refusal::new(
            RefusalRule::NoSite,
            format!("{} does not exist, but {} is running", site.data_dir.display(), seed.label()),
            "Correct `data_dir` of that member in the config file.",
        ));
    }
    let beside = if source.is_fetched() { 0 } else { replay_bytes(source, method) };
    let replayed = if is_source { beside } else { 0 };
    check_free_space(&site.host, &site.data_dir, site.free.known().copied(), db + MARGIN_BYTES + replayed)
        .ok_or_else(|| {
        refuse_undecided(&describe_unknown_space(&site.host, site.free.reason().map(Reason::as_str)))
    })??;
    if let (Some(at), false) = (source.site, is_source || beside == 0) {
        check_free_space(&at.host, &at.data_dir, at.free.known().copied(), beside).ok_or_else(|| {
            refuse_undecided(&describe_unknown_space(&at.host, at.free.reason().map(Reason::as_str)))
        })??;
    }
    Ok(())
}

/// The tool that restores at `site`, and its version.
pub(super) fn find_tool(
    situation: &Situation,
    source: &Survivor<'_>,
    method: &SnapshotMethod,
    site: &Site,
) -> Result<(PathBuf, String), Refusal> {
    let version = source.version().unwrap_or_default();
    if let (Some(at), Some(agreed), true) =
        (source.site, agreed_version(source), method.needs_stopped_server())
    {
        check_server_version(at.program.known(), &agreed)?;
        if at.is_over_ssh() && matches!(method, SnapshotMethod::Replay { .. }) {
            check_server_version(situation.program_here.known(), &agreed)?;
        }
    }
    let (tool, found) = site.etcd.tool.known().ok_or_else(|| {
        Refusal::new(
            RefusalRule::NoTool,
            format!(
                "no restore tool for etcd {version} on {}: {}",
                site.host,
                site.etcd.tool.reason_or("")
            ),
            program_source(site).unwrap_or_else(|| {
                "Put etcdutl (for 3.4: etcdctl) of the server's minor version beside the server's program.".into()
            }),
        )
    })?;
    check_tool_version(tool, found, &version)?;
    Ok((tool.clone(), found.clone()))
}

/// How to get the programs of a static pod that is not running now.
pub(super) fn program_source(site: &Site) -> Option<String> {
    let image = shell_join(std::slice::from_ref(site.etcd.image.as_ref()?));
    Some(format!(
        "Wait until the kubelet has started etcd again, which can take 5 minutes, and make a new plan. Or copy its \
         programs from the image of its pod. On {}: `ctr -n k8s.io images mount {image} /mnt && cp /mnt/usr/local/bin/etcd* /usr/local/bin/ \
         && ctr -n k8s.io images unmount --rm /mnt`",
        site.describe_shell()
    ))
}

/// After the restore the new cluster asks for a login as the old one did, and members are added by its root user.
pub(super) fn check_login(
    situation: &Situation,
    source: &Survivor<'_>,
    etcd: &EtcdFacts,
) -> Result<(), Refusal> {
    if situation.has_login || !(source.has_auth() || etcd.auth_enabled.known() == Some(&true)) {
        return Ok(());
    }
    Err(Refusal::new(
        RefusalRule::NoLogin,
        "authentication is on, and neither a password nor a client certificate was given: the new cluster requires \
         a login to add members",
        "Set the credentials of root in the config file: `auth = { user, password_file }` or `tls = { cert, key }` \
         of the cluster. A password can only be checked when the new cluster runs, because a login needs a quorum.",
    ))
}

/// What a replay puts beside the directory: a copy of it, and its log once more.
pub(super) fn replay_bytes(source: &Survivor<'_>, method: &SnapshotMethod) -> u64 {
    match method {
        SnapshotMethod::Replay { .. } => source.db_bytes() + 2 * source.log_bytes() + MARGIN_BYTES,
        SnapshotMethod::Live | SnapshotMethod::Cold | SnapshotMethod::File => 0,
    }
}

/// What is brought to this machine, and what is then made of it here.
pub(super) fn fetched_bytes(source: &Survivor<'_>, method: &SnapshotMethod) -> u64 {
    match method {
        SnapshotMethod::Cold | SnapshotMethod::Replay { .. } if source.is_fetched() => {
            source.db_bytes() + source.log_bytes() + replay_bytes(source, method)
        }
        _ => 0,
    }
}

/// A server starts on data of its own minor version and of the one before: then the cluster was being upgraded.
fn check_server_version(program: Option<&(PathBuf, String)>, agreed: &str) -> Result<(), Refusal> {
    let Some((program, found)) = program else { return Ok(()) };
    let is = minor_version(found);
    let was = minor_version(agreed);
    let next = was.iter().copied().enumerate().map(|(at, part)| if at == 1 { part + 1 } else { part });
    if is == was || is == next.collect::<Vec<_>>() {
        return Ok(());
    }
    Err(Refusal::new(
        RefusalRule::NoTool,
        format!("{} has version {found}, but the data is from {agreed}", program.display()),
        "Install the server version that wrote the data, and set `program` of that member in the config file. On \
         the machine where quorate runs, put it on the PATH.",
    ))
}

fn agreed_version(source: &Survivor<'_>) -> Option<String> {
    source.copy?.database.as_ref()?.cluster_version.clone()
}

fn check_tool_version(tool: &Path, found: &str, server: &str) -> Result<(), Refusal> {
    if minor_version(found) == minor_version(server) {
        return Ok(());
    }
    Err(Refusal::new(
        RefusalRule::NoTool,
        format!("{} has version {found}, but the server has {server}", tool.display()),
        "Use the tool of the server's minor version: a newer tool can write files that the server cannot read.",
    ))
}

fn describe_unknown_space(what: &str, why: Option<&str>) -> String {
    format!("the free space for {what}: {}", why.unwrap_or("not known"))
}

/// `None` when it is not known how much is free.
fn check_free_space(host: &str, path: &Path, free: Option<u64>, needed: u64) -> Option<Result<(), Refusal>> {
    let free = free?;
    if free >= needed {
        return Some(Ok(()));
    }
    Some(Err(Refusal::new(
        RefusalRule::NoSpace,
        format!(
            "{} are free for {} on {host}, but {} are required",
            format_bytes(free),
            path.display(),
            format_bytes(needed)
        ),
        "Free disk space: a recovery deletes nothing, so it needs space for the old and the new data. Or add a member with more \
         space to the config file.",
    )))
}
