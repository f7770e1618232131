//! Whether the user on a member's machine may stop its service and exchange its data. Nothing is written to find that out.

use super::HOST_TIMEOUT;
use crate::error::ErrorChain;
use crate::facts::Observed;
use crate::host::ssh::SudoRefusal;
use crate::host::{Host, HostError, HostSpec, Hosts};
use crate::plan::refusal::{Refusal, RefusalRule};
use crate::service::ServiceNeed;
use crate::site::Site;
use crate::transport::Deadline;
use futures_util::future::{join_all, try_join_all};
use std::collections::BTreeSet;
use std::ffi::OsString;
use std::path::Path;

/// This test also fails on a file system that is mounted read-only.
const IS_WRITABLE: &str = r#"test -w "$1" && test -x "$1""#;
/// `command -v` prints a path that exists, whether or not it can be executed.
const IS_PROGRAM: &str = r#"case $1 in */*) test -f "$1" && test -x "$1" ;; *) command -v -- "$1" ;; esac"#;

/// A helper of a container has the rights of its server.
pub async fn list_missing_rights(hosts: &Hosts, site: &Site) -> Result<Vec<Refusal>, HostError> {
    if site.is_container() {
        return Ok(Vec::new());
    }
    let host = hosts.open(&site.spec)?;
    let deadline = Deadline::after(HOST_TIMEOUT);
    let user = host.user_id(deadline).await?;
    let mut needs = site.service.manager.kind().list_needs();
    if let Some(why) = explain_need_for_root(site, &needs, user) {
        return Ok(vec![refuse_user(site, user, &why)]);
    }
    let log =
        site.wal_dir.as_deref().and_then(|dir| if site.log_is_mount { Some(dir) } else { dir.parent() });
    let data = site.data_part();
    needs.extend(data.parent().into_iter().chain(log).map(|dir| ServiceNeed::WritableDir(dir.to_owned())));
    let found =
        try_join_all(needs.iter().map(|need| check_need(need, site, host.as_ref(), deadline))).await?;
    Ok(found.into_iter().flatten().collect())
}

/// Refuses if sudo does on one of these hosts. A host that does not answer is left to the caller.
pub async fn check_sudo(hosts: &Hosts, specs: impl IntoIterator<Item = &HostSpec>) -> Result<(), Refusal> {
    let specs: BTreeSet<&HostSpec> = specs.into_iter().filter(|spec| spec.uses_sudo()).collect();
    let asked = specs
        .into_iter()
        .map(|spec| async move { hosts.open(spec)?.user_id(Deadline::after(HOST_TIMEOUT)).await });
    Refusal::join(join_all(asked).await.into_iter().map(|answer| match answer {
        Err(HostError::Sudo(refusal)) => Err(refuse_sudo(&refusal)),
        _ => Ok(()),
    }))
}

/// Sets `login_refusal`. Returns false if nothing can be read on the host.
pub(super) async fn inspect_login(hosts: &Hosts, site: &mut Site) -> bool {
    match find_login_refusal(hosts, site).await {
        Ok(refusal) => {
            site.login_refusal = refusal;
            true
        }
        Err(error) => {
            site.timed_out = error.is_slow_answer().then(|| error.to_string());
            if let HostError::Sudo(refusal) = &error {
                site.login_refusal = Some(refuse_sudo(refusal));
            }
            site.running = Observed::unknown(ErrorChain::from(error));
            false
        }
    }
}

async fn find_login_refusal(hosts: &Hosts, site: &Site) -> Result<Option<Refusal>, HostError> {
    let needs = site.service.manager.kind().list_needs();
    let is_root_expected = site.spec.uses_sudo() || site.is_over_ssh() && needs.contains(&ServiceNeed::Root);
    if !is_root_expected {
        return Ok(None);
    }
    let host = hosts.open(&site.spec)?;
    let deadline = Deadline::after(HOST_TIMEOUT);
    let user = host.user_id(deadline).await?;
    let Some(why) = explain_need_for_root(site, &needs, user) else { return Ok(None) };
    // A user who may write the files of the service can have the other rights through polkit.
    let unmet =
        try_join_all(needs.iter().map(|need| check_need(need, site, host.as_ref(), deadline))).await?;
    Ok(unmet.iter().any(Option::is_some).then(|| refuse_user(site, user, &why)))
}

fn refuse_sudo(refusal: &SudoRefusal) -> Refusal {
    Refusal::new(RefusalRule::NoRights, refusal.to_string(), format!("{}.", refusal.advise()))
}

fn refuse_user(site: &Site, user: u32, task: &str) -> Refusal {
    let instead = match site.spec.ssh_destination() {
        Some(destination) => format!(
            "Write `host = {{ ssh = {destination:?}, sudo = true }}` for that member in the config file, or log in as root."
        ),
        None => "Run quorate as root, such as with sudo.".to_owned(),
    };
    let why = format!("quorate is user {user} on {}, but only root may {task}", site.host);
    Refusal::new(RefusalRule::NoRights, why, instead)
}

fn explain_need_for_root(site: &Site, needs: &[ServiceNeed], user: u32) -> Option<String> {
    match site.owner() {
        _ if user == 0 => None,
        _ if needs.contains(&ServiceNeed::Root) => {
            Some(format!("stop and disable {}", site.service.describe()))
        }
        Some(owner) if owner.uid != user => {
            Some(format!("give new data to user {}, who runs the server", owner.uid))
        }
        Some(_) | None => None,
    }
}

async fn check_need(
    need: &ServiceNeed,
    site: &Site,
    host: &dyn Host,
    deadline: Deadline,
) -> Result<Option<Refusal>, HostError> {
    let (script, subject, why, instead) = match need {
        ServiceNeed::Root => return Ok(None),
        ServiceNeed::WritableDir(dir) => (
            IS_WRITABLE,
            dir.as_path(),
            format!("quorate cannot write to {} on {}", dir.display(), site.host),
            "A recovery creates and renames files there. Give the user of quorate that right, or mount the file system read-write.",
        ),
        ServiceNeed::Program(name) => (
            IS_PROGRAM,
            Path::new(name),
            format!("{} has no program {name} that can be run", site.host),
            "Install it, or correct `start` and `stop` of `service` in the config file.",
        ),
    };
    let argv: Vec<OsString> = vec!["sh".into(), "-c".into(), script.into(), "sh".into(), subject.into()];
    let is_met = host.run_read_only(&argv, deadline).await?.code == 0;
    Ok((!is_met).then(|| Refusal::new(RefusalRule::NoRights, why, instead)))
}
