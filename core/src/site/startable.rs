//! Whether the services that a plan stops can be started again.

use super::Site;
use crate::facts::Member;
use crate::plan::refusal::{Refusal, RefusalRule};
use crate::quote::shell_join;
use crate::service::{ServiceManager, ServiceState};

/// Refuses when a server could not make files in a mount point: a new disk belongs to root. `seed` is whose data is used.
pub(crate) fn check_mount_owners<'a>(
    members: impl IntoIterator<Item = (&'a Member, &'a Site)>,
    seed: &Site,
) -> Result<(), Refusal> {
    for (member, site) in members {
        let Some(user) = site.owner().or_else(|| seed.owner()).filter(|user| user.uid != 0) else { continue };
        let Some((dir, owner)) = site.mount_owners.iter().find(|(_, owner)| owner.uid != user.uid) else {
            continue;
        };
        // Its group may be enough, as it was for the data that is there.
        if owner.gid == user.gid && owner.mode & 0o070 == 0o070 || owner.mode & 0o007 == 0o007 {
            continue;
        }
        let dir = dir.display().to_string();
        let to = format!("{}:{}", user.uid, user.gid);
        return Err(Refusal::new(
            RefusalRule::CannotStart,
            format!(
                "{dir} on {} belongs to user {}, but the server of {} runs as user {}: it could not start",
                site.host,
                owner.uid,
                member.label(),
                user.uid
            ),
            format!(
                "Run `{}` on {}. Then make the plan again.",
                shell_join(&["chown".into(), to, dir.clone()]),
                site.host
            ),
        ));
    }
    Ok(())
}

/// Refuses when the service of one of these members would not start: the run would end with the cluster stopped.
pub(crate) fn check_startable<'a>(
    members: impl IntoIterator<Item = (&'a Member, &'a Site)>,
) -> Result<(), Refusal> {
    for (member, site) in members {
        let service = &site.service;
        let Some(why) = service.standing.prevents_start() else { continue };
        let instead = match (&service.manager, &service.standing) {
            (ServiceManager::Systemd(unit), ServiceState::Unit(word)) if word.starts_with("masked") => {
                let unmask = shell_join(&["systemctl".into(), "unmask".into(), unit.0.clone()]);
                format!("Run `{unmask}` on {}. It does not start the service; quorate starts it.", site.host)
            }
            (_, ServiceState::WithoutKubelet) if site.about_to_start_s.is_some() => {
                "Its machine has just started: make the plan again in some seconds.".into()
            }
            (_, ServiceState::WithoutKubelet) => {
                format!("Run `systemctl start kubelet` on {}. Then make a new plan.", site.host)
            }
            _ => "Write a unit file for it, or declare `start`, `stop` and `status` commands as `service` of that member."
                .into(),
        };
        let why = format!("{} of {} {why}: it could not start again", service.describe(), member.label());
        return Err(Refusal::new(RefusalRule::CannotStart, why, instead));
    }
    Ok(())
}
