//! The steps that let a member come back after a reboot of its host, and that keep a removed one down.

use super::Site;
use crate::facts::{BootSetting, BootStart, ManualStart};
use crate::plan::{Phase, RetireService, SetBootStart, StartsAtBoot, StepList, Undo};
use crate::service::ServiceManager;

impl Site {
    /// `None` unless its server is known to stay down after a reboot.
    pub(crate) fn find_manual_start(&self) -> Option<&ManualStart> {
        match self.boot.known()? {
            BootStart::Manual(manual) => Some(manual),
            BootStart::Automatic | BootStart::Hidden => None,
        }
    }

    /// A note for a plan that cannot enable the service.
    pub(crate) fn advise_on_boot(&self, name: &str) -> Option<String> {
        let manual = self.find_manual_start().filter(|manual| manual.setting.is_none())?;
        Some(format!(
            "{name} stays down after a reboot: {}. {}",
            manual.why,
            manual.advise(&self.describe_boot_host())
        ))
    }

    /// Where the command of a [`ManualStart`] is typed, after the word "on". That of a container names its engine.
    pub(crate) fn describe_boot_host(&self) -> String {
        if self.is_container() { "this machine".to_owned() } else { self.describe_shell() }
    }
}

impl StepList {
    /// Adds a step only if the server would stay down after a reboot, and quorate can change that.
    pub(crate) fn enable_server(&mut self, name: &str, site: &Site, phase: Phase) {
        let Some(ManualStart { why, setting: Some(before), .. }) = site.find_manual_start() else { return };
        let set = |setting| SetBootStart { host: site.host.clone(), service: site.service.clone(), setting };
        let starts = |starts| StartsAtBoot { host: site.host.clone(), service: site.service.clone(), starts };
        self.add(&format!("enable-{name}"), phase, &site.host, set(BootSetting::Enabled), |step| {
            step.what = format!("Enable {name} to start after a reboot");
            step.why = format!("Otherwise it stays down, because {why}.");
            step.effect = vec![starts(true).into()];
            step.undo = Undo::by(set(before.clone()), Vec::new(), starts(false));
        });
    }

    /// Retires the server of a removed member after its stop. Only a unit needs a step: the manifest of a static pod stays moved away.
    pub(crate) fn retire_server(&mut self, name: &str, site: &Site) {
        let ServiceManager::Systemd(_) = site.service.manager else { return };
        let retire = RetireService { host: site.host.clone(), service: site.service.clone() };
        self.add(&format!("retire-{name}"), Phase::Finish, &site.host, retire, |step| {
            step.what = format!("Disable {}", site.service.describe());
            step.why = "The removed server must not start after a reboot. Its data stays.".into();
            step.undo = Undo::Impossible("the member is removed".into());
        });
    }
}
