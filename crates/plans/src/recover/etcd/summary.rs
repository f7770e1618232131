//! What a plan says of itself: what is lost, what is kept, what becomes of each member.

use super::survivor::{SnapshotMethod, Survivor};
use super::{RecoveryChoice, Refusal, Site};
use crate::advice::QuorateCommand;
use crate::facts::{Member, Reason};
use crate::offline::{self, EntryMark, EtcdFiles, LogEntry};
use crate::plan::{DataLoss, LaterCommand, MemberOutcome, MemberPlan};
use crate::recover::expected_loss::{LeftVoters, describe_loss_with_backup};
use crate::recover::lost_members::{describe_unusable_hosts, refuse_undecided};
use crate::recover::token_risk::TokenRisk;
use crate::value::{format_bytes, format_rfc3339};

/// Prints the `kubeadm join` command for a new control-plane machine, with a new token and the certificates.
/// It is one command, so that `sudo` before it covers both parts.
const PRINT_JOIN_COMMAND: &str = "sh -ec 'key=$(kubeadm init phase upload-certs --upload-certs); kubeadm token create \
                                  --print-join-command --certificate-key \"$(echo \"$key\" | tail -n 1)\"'";

pub(in crate::recover) fn describe_rollback_restart(member: &str) -> String {
    format!(
        "A rollback restarts {member} on its old data. It stays unreachable until the old quorum is back."
    )
}

impl RecoveryChoice<'_> {
    pub(super) fn member_plan(&self, member: &Member) -> MemberPlan {
        let member = self.destination.find_place(&member.name).map_or(member, |place| &place.member);
        let joins = self.is_joiner(member);
        let becomes = match () {
            () if member.name == self.seed.member.name => MemberOutcome::Seed,
            () if joins => MemberOutcome::Rejoins,
            () => MemberOutcome::LeftOut,
        };
        let site = self.situation.sites.get(&member.name);
        MemberPlan {
            name: member.label(),
            id: member.id.clone(),
            becomes,
            host: site.map(|site| site.host.clone()),
            data_dir: site.map(|site| site.data_dir.clone()),
            urls: self.member_urls(member),
            add: (becomes == MemberOutcome::LeftOut).then(|| self.command_to_add(member)).flatten(),
        }
    }

    /// Members of the config file that the backup does not list, and that cannot join.
    pub(super) fn list_unknown_members(&self) -> Vec<MemberPlan> {
        let is_listed = |name: &String| {
            self.common.members.iter().chain(self.destination.list_new()).any(|member| member.name == *name)
        };
        let unknown = self
            .situation
            .sites
            .iter()
            .filter(|(name, _)| self.situation.etcd.backup.is_some() && !is_listed(name));
        let describe = |(name, site): (&String, &Site)| MemberPlan {
            name: name.clone(),
            id: String::new(),
            becomes: MemberOutcome::LeftOut,
            host: Some(site.host.clone()),
            data_dir: Some(site.data_dir.clone()),
            urls: Vec::new(),
            add: Some(LaterCommand::Quorate(
                QuorateCommand::new("member add --peer-urls=PEER_URL").operand(name),
            )),
        };
        unknown.map(describe).collect()
    }

    /// `None` when another member takes its place.
    fn command_to_add(&self, member: &Member) -> Option<LaterCommand> {
        if self.destination.replaces(self.situation, member) {
            return None;
        }
        if self.seed.site.is_static_pod() {
            return Some(LaterCommand::Line(PRINT_JOIN_COMMAND.into()));
        }
        let add = QuorateCommand::new("member add").with("--peer-urls", &member.peer_urls);
        Some(LaterCommand::Quorate(add.operand(member.label())))
    }

    pub(super) fn expected_loss(&self) -> Result<DataLoss, Refusal> {
        if self.method == SnapshotMethod::File {
            return Ok(self.loss_of_backup());
        }
        let source = self.source();
        let copies: Vec<EtcdFiles> = self.survivors.iter().filter_map(|s| s.copy.cloned()).collect();
        let (mut left, mut doubt) =
            (self.survivors.len(), Some("not all logs of the survivors could be read"));
        if copies.len() == left && copies.iter().all(|copy| copy.log.is_some()) {
            let is_contained = |other: &Survivor<'_>| {
                self.situation.relate_members(&source.member.name, &other.member.name).forward.is_yes()
            };
            doubt = match offline::rank_copies(&copies, None) {
                Ok(ranking) => {
                    left = left.min(ranking.disks.max(1));
                    (!matches!(ranking.loss, offline::PossibleLoss::Lossless { .. }))
                        .then_some("the member list was changing, or a disk is older than its member")
                }
                Err(_) if self.survivors.iter().all(is_contained) => Some("the logs are not of one history"),
                Err(error) => return Err(refuse_undecided(&error.to_string())),
            };
        }
        let last = source.last_entry().map(|last| format!(" (term {}, index {})", last.term, last.index));
        let end = format!("its last entry{}", last.unwrap_or_default());
        let (voters, needed) = (self.voters, self.needed);
        Ok(LeftVoters { source: source.member.label(), end, left, voters, needed, doubt }
            .expect_loss(self.unread_entries()))
    }

    fn loss_of_backup(&self) -> DataLoss {
        let revision = self.source().revision();
        let seen = self.situation.facts.native.etcd().and_then(|etcd| etcd.remembered);
        let seen = seen.map_or_else(String::new, |seen| {
            format!(
                " The cluster had reached revision {} when quorate last saw it, {}.",
                seen.revision,
                format_rfc3339(seen.seen_at)
            )
        });
        DataLoss::AtRisk {
            why: describe_loss_with_backup(&format!("revision {revision}")) + &seen,
            entries: Vec::new(),
        }
    }

    /// What is known of entries that cannot be kept: those of a member whose log could not be read.
    fn unread_entries(&self) -> Vec<String> {
        let unread = |survivor: &&Survivor<'_>| survivor.copy.is_none_or(|copy| copy.log.is_none());
        let told = |survivor: &Survivor<'_>| {
            format!("the entries of {} after index {}", survivor.member.label(), survivor.applied_index())
        };
        self.survivors.iter().filter(unread).map(told).collect()
    }

    /// Entries that the member holds and has not applied.
    pub(super) fn kept_entries(&self) -> Vec<String> {
        if self.method == SnapshotMethod::Live {
            return Vec::new();
        }
        let source = self.source();
        let mut lines: Vec<String> = source.unapplied_entries().map(describe_entry).collect();
        let more = source.copy.and_then(|copy| copy.log.as_ref()).map_or(0, |log| log.tail.more);
        if more > 0 {
            lines.push(format!("and {more} more"));
        }
        lines
    }

    pub(super) fn find_token_risk(&self) -> Option<TokenRisk> {
        if self.bump > 0 {
            return self.needs_lock_epoch.then(|| self.situation.describe_clock_risk());
        }
        Some(TokenRisk {
            why: format!("a script cannot raise revisions with the restore tool of etcd {}", self.tool.1),
            remedy: Some(
                "Use `quorate recover run`, which raises them with every version. Only that keeps the tokens of \
                 Kubernetes Leases growing.",
            ),
        })
    }

    /// Such as the first node of kubeadm.
    fn describe_founders(&self) -> impl Iterator<Item = String> {
        let sites = self.situation.sites.iter().filter(|_| !self.others.is_empty());
        sites.filter_map(|(name, site)| {
            let settings = site.start.settings.known().filter(|settings| settings.bootstraps_alone)?;
            Some(format!(
                "{} lists only {name} as a member. Never empty its data directory by hand: it would serve an empty cluster of its \
                 own. Use `quorate member replace`.",
                settings.place
            ))
        })
    }

    pub(super) fn notes(&self) -> Vec<String> {
        let mut notes = vec![self.describe_source()];
        notes.extend(self.describe_unused_survivors());
        notes.extend(self.describe_full_database());
        notes.push("The new cluster has a new id. Old members cannot join it.".to_owned());
        notes.push(if self.bump > 0 {
            format!(
                "Revisions jump by {}: watches end with an error, and clients list again.",
self.bump
            )
        } else {
            format!(
                "{} {} cannot raise revisions: clients of a lost member may see lower revisions than before. \
                 Restart every client that watches or caches. Tokens of Kubernetes Leases can be lower than before, also \
                 after the recovery.",
                self.tool.0.display(),
                self.tool.1
            )
        });
        if self.method != SnapshotMethod::File && self.source().member.name == self.seed.member.name {
            notes.push(describe_rollback_restart(&self.seed.member.label()));
        }
        if self.seed.site.is_static_pod() {
            notes.push(
                "The kubelet waits for the API server before it starts etcd again, and the API server waits for etcd: \
                 so quorate ends the process of the API server on that machine. The kubelet starts it again. In bad \
                 cases it takes 5 minutes. Where an API server does not run at the end, `recover run` restarts the kubelet, \
                 which ends that wait."
                    .into(),
            );
        }
        let left_out: Vec<String> = (self.others.iter())
            .filter(|member| !self.is_joiner(member) && !self.destination.replaces(self.situation, member))
            .map(|member| member.label())
            .collect();
        notes.extend(self.describe_founders());
        notes.extend(self.destination.describe());
        notes.extend(describe_unusable_hosts(self.situation));
        if !left_out.is_empty() {
            notes.push(format!("Not recovered: {}. {}", left_out.join(", "), self.advise_new_members()));
        }
        notes
    }

    /// How the cluster gets back to its size when this run is finished.
    fn advise_new_members(&self) -> String {
        if self.seed.site.is_static_pod() {
            return "On each new machine, `kubeadm join` with --control-plane adds its member. If the API server has an \
                    --encryption-provider-config, copy that file there first."
                .into();
        }
        format!(
            "Add them or new members after the recovery, until there are {} again, or let this run do it with --replace.",
            self.voters
        )
    }

    /// Survivors that are not used, and what that costs.
    fn describe_unused_survivors(&self) -> Vec<String> {
        let last = self.source().last_entry();
        let said = self.damaged.iter().filter_map(|survivor| {
            let damage = survivor.database_damage()?;
            let more = match survivor.last_entry().filter(|theirs| last.is_none_or(|last| *theirs > last)) {
                Some(theirs) => format!(
                    " Its log has more entries, up to term {}, index {}: entries that only it has are lost.",
                    theirs.term, theirs.index
                ),
                None => String::new(),
            };
            Some(format!(
                "{} is left too and is not used: its database is damaged ({}: {}).{more}",
                survivor.member.label(),
                damage.place,
                damage.what
            ))
        });
        said.collect()
    }

    /// What an alarm for space means for the new cluster.
    fn describe_full_database(&self) -> Option<String> {
        if !self.source().is_out_of_space() {
            return None;
        }
        let status = self.source().status;
        let size = format_bytes(self.source().db_bytes());
        let quota = status.and_then(|status| u64::try_from(status.quota?).ok());
        let quota = quota.map_or_else(String::new, |quota| format!(" of a quota of {}", format_bytes(quota)));
        Some(format!(
            "A NOSPACE alarm is set: the database has {size}{quota}, and the new cluster would be read-only. Before \
             the first write, old revisions are compacted, the file is defragmented and the alarm is disarmed. If \
             the current keys fill the quota, that write fails: raise --quota-backend-bytes, and resume."
        ))
    }

    /// Whether a running server's log holds more than it has applied.
    fn describe_log(&self) -> String {
        let source = self.source();
        if source.copy.is_some_and(|copy| copy.log.is_some()) {
            return "It has applied all entries of its log.".into();
        }
        let disk = source.site.and_then(|site| site.disk.known()?.as_ref());
        let why = disk.and_then(|disk| disk.copy.reason()).map_or("its host is not declared", Reason::as_str);
        format!(
            "Its log could not be read ({why}): entries that it has not applied yet would be lost. To keep them, \
             solve this problem, or run quorate on its host."
        )
    }

    /// How the data is taken, and why so.
    pub(super) fn describe_source(&self) -> String {
        let source = self.source();
        let name = source.member.label();
        match &self.method {
            SnapshotMethod::Live => {
                format!("The data is a snapshot of the running member {name}. {}", self.describe_log())
            }
            SnapshotMethod::Cold => format!(
                "The data is the database of {name}, whose server is stopped. The database has all entries of its \
                 log.{}",
                if source.status.is_some() && !self.situation.etcd.is_survivor_at_risk {
                    " A snapshot cannot be requested, because it needs a login, and a login needs a quorum."
                } else {
                    ""
                }
            ),
            SnapshotMethod::File => {
                let backup = self.situation.etcd.backup.as_ref();
                let data = backup.map_or_else(String::new, super::GivenSnapshot::description);
                match backup.and_then(|backup| backup.cluster_id.as_ref()) {
                    Some(id) => {
                        format!("{data} It is from cluster {id}, according to the manifest next to it.")
                    }
                    None if self.situation.replaces_data => data,
                    None => format!(
                        "{data} It is from cluster {}, according to its members, if the cluster was created with them.",
                        self.cluster_id
                    ),
                }
            }
            SnapshotMethod::Replay { last, .. } => {
                let certain =
                    source.unapplied_entries().filter(|entry| entry.mark == EntryMark::Committed).count();
                format!(
                    "{name} has entries up to {}, and has applied them up to {}. {certain} of the remaining entries \
                     are committed; the others may have been acknowledged. All are kept: a copy of {name} is \
                     started alone and applies them.",
                    last.index,
                    source.applied_index()
                )
            }
        }
    }
}

/// An entry in a line.
fn describe_entry(entry: &LogEntry) -> String {
    let sure = if entry.mark == EntryMark::Committed { "committed" } else { "may have been acknowledged" };
    format!("index {}, term {}: {} ({sure})", entry.index, entry.term, entry.says)
}
