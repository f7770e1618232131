//! The way out if the files that a recovery would use are damaged.

use super::disks::DiskContent;
use super::situation::Situation;
use crate::advice::{Advice, HostCommand, Repeat};
use crate::facts::Member;
use crate::host::HostSpec;
use crate::plan::LOCAL_HOST;
use crate::plan::refusal::{Refusal, RefusalRule};
use crate::quote::shell_join;
use crate::service::ServiceVerb;
use crate::site::Site;
use crate::snapshot::salvage::name_salvaged_file;
use std::path::Path;

/// Where the operator is told to copy the directories of a container.
const COPIED_DATA: &str = "damaged-data";
const COPIED_LOG: &str = "damaged-log";

impl Situation {
    /// The advice for the only disk that is left.
    pub(super) fn advise_to_salvage(&self, site: &Site) -> Advice {
        Advice::from(
            "Keep its server from starting again: each failed start can destroy more. If another disk is left, add `host`, \
             `data_dir` and `service` of its member to the config file.",
        )
        .and(self.offer_salvage("If not, rescue what this one has: ", site, use_salvaged_file(site)))
    }

    /// The advice for a disk that goes further than the source. Without `--replace-data`, the rescued snapshot is used only if it is proven
    /// to continue the data of the others.
    pub(super) fn advise_to_try_disk(&self, site: &Site) -> Advice {
        self.offer_salvage("Rescue what it has: ", site, use_salvaged_file(site)).and(
            "If that is refused, accept this hazard, and take missing keys from the rescued snapshot afterwards.",
        )
    }

    /// The refusal for a server that answers. Files that a server writes to can look damaged, so only the operator gives them up.
    pub(super) fn refuse_damaged_survivor(&self, member: &Member, site: &Site, why: &str) -> Refusal {
        let is_intact = |(name, site): (&String, &Site)| self.judge_disk(name, site) == DiskContent::Intact;
        let instead = match (self.sites.iter().any(is_intact), is_in_container(site)) {
            (true, true) => {
                let repeat = self.repeat_with_dead([&site.host]);
                Advice::offer("To recover from another member, give up the data of this one: ", repeat)
                    .say(".")
            }
            (true, false) => Advice::offer(
                "To recover from another member, stop this one: ",
                site.service_command(ServiceVerb::Stop),
            )
            .say(". Then make the plan again."),
            (false, _) => {
                let repeat = use_salvaged_file(site).and_switch("--replace-data");
                self.offer_salvage("Rescue what it has: ", site, repeat)
            }
        };
        Refusal::new(
            RefusalRule::NoSurvivor,
            format!("the files of {} are damaged: {why}", member.label()),
            instead,
        )
    }

    fn offer_salvage(&self, words: &str, site: &Site, repeat: Repeat) -> Advice {
        let rescue = match &self.facts.common.workload {
            Some(workload) if is_in_container(site) => {
                let kubectl = workload.stateful_set.as_ref().map(|set| set.kubectl.as_str());
                offer_salvage_of_copy(words, site, kubectl)
            }
            _ => {
                let salvage = format_salvage(site, &site.data_dir, site.wal_dir.as_deref());
                let fetch = if site.is_over_ssh() { ", and copy the result to this machine." } else { "." };
                Advice::offer(words, site.command_on_host(salvage)).say(fetch)
            }
        };
        rescue.and(Advice::offer("Then use that snapshot, or a backup: ", repeat).say("."))
    }
}

/// The image of a server has no quorate. `kubectl`: `None` for Docker.
fn offer_salvage_of_copy(words: &str, site: &Site, kubectl: Option<&str>) -> Advice {
    let log_dir = site.wal_dir.as_deref().filter(|dir| !dir.starts_with(&site.data_dir));
    let copy = |(from, to): (&Path, &str)| {
        let paths = [format!("{}:{}", site.host, from.display()), to.to_owned()];
        format!("{} cp {}", kubectl.unwrap_or("docker"), shell_join(&paths))
    };
    let dirs =
        [(site.data_dir.as_path(), COPIED_DATA)].into_iter().chain(log_dir.map(|dir| (dir, COPIED_LOG)));
    let salvage = format_salvage(site, Path::new(COPIED_DATA), log_dir.map(|_| Path::new(COPIED_LOG)));
    let line = dirs.map(copy).chain([salvage]).collect::<Vec<_>>().join(" && ");
    let limit = kubectl.map_or(
        ".",
        |_| ". If the pod does not run, or has no `tar`, copy from another pod that mounts its volume.",
    );
    Advice::offer(words, HostCommand { host: LOCAL_HOST.to_owned(), as_root: false, line }).say(limit)
}

fn format_salvage(site: &Site, data_dir: &Path, log_dir: Option<&Path>) -> String {
    let data_dir = data_dir.display().to_string();
    let words =
        ["quorate", "snapshot", "salvage", &data_dir, name_salvaged_file(site.backend)].map(str::to_owned);
    let log_dir = log_dir.into_iter().flat_map(|dir| ["--wal-dir".to_owned(), dir.display().to_string()]);
    shell_join(&words.into_iter().chain(log_dir).collect::<Vec<_>>())
}

fn use_salvaged_file(site: &Site) -> Repeat {
    Repeat::with("--snapshot", [name_salvaged_file(site.backend)])
}

fn is_in_container(site: &Site) -> bool {
    matches!(site.spec, HostSpec::Container(_))
}
