//! A reboot of every host needs no recovery if each server starts by itself.

use super::{Obstacle, Precondition};
use crate::facts::BootStart;
use crate::recover::situation::Situation;

/// `None` if no service that was read shows it.
pub(super) fn assess_reboot(situation: &Situation) -> Option<Precondition> {
    let what = "the members start again after a reboot".to_owned();
    let mut obstacles = Vec::new();
    let mut automatic = Vec::new();
    for member in &situation.facts.common.members {
        let Some(site) = situation.sites.get(&member.name) else { continue };
        let name = member.label();
        match site.boot.known() {
            Some(BootStart::Automatic) => automatic.push(name),
            Some(BootStart::Manual(manual)) => obstacles.push(Obstacle {
                why: format!("{name} stays down after a reboot: {}", manual.why),
                fix: manual.advise(&site.describe_boot_host()).into(),
            }),
            Some(BootStart::Hidden) | None => {}
        }
    }
    // A host that does not answer at all is an obstacle already.
    let mut answering = situation.sites.values().filter(|site| site.running.known().is_some());
    match answering.find_map(|site| site.boot.reason()) {
        Some(why) if obstacles.is_empty() => Some(Precondition::unknown(what, why.to_string())),
        _ if obstacles.is_empty() && automatic.is_empty() => None,
        _ => Some(Precondition::new(what, format!("enabled: {}", automatic.join(", ")), obstacles)),
    }
}
