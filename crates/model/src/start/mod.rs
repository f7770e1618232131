//! What a member will do if it starts now. `check --before-restart`, the fixes of `check`, the planners and the executor all ask
//! [`judge_start`].

#[cfg(test)]
mod tests;
mod trust;
pub mod zookeeper;

pub use trust::{Distrust, DistrustKind, TrustingPeer, find_distrust};

use crate::advice::{Advice, QuorateCommand, advice};
use crate::error::ErrorChain;
use crate::facts::{
    BackendKind, CommonFacts, Member, Observed, StartFacts, StartMounts, StartObstacle, StartSettings,
    StartTls, TlsDefect,
};
use crate::quorum::assess_quorum;
use crate::quote::shell_join;

/// A member that is about to start.
#[derive(Debug, Clone, Copy)]
pub struct Starter<'a> {
    pub name: &'a str,
    pub facts: &'a StartFacts,
    pub data: ExpectedData,
    /// What its service is called, and what keeps that from starting it.
    pub obstacle: Option<(&'a str, &'a StartObstacle)>,
    /// In a container, a script that quorate cannot read decides what becomes of the data.
    pub has_entry_script: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ExpectedData {
    /// It has been a member, and is to go on with what it had.
    Own,
    /// It is new, or it has run without data before.
    Any,
    /// A plan sets its data aside before the start.
    Replaced,
    /// Its container has never run, like those of most members: their volumes may be new.
    MaybeNewVolume,
}

/// The cluster beside which it starts.
#[derive(Debug, Clone)]
pub struct StartScene<'a> {
    pub backend: BackendKind,
    /// Whether there is a voter other than this member.
    pub has_other_voters: bool,
    pub is_serving: bool,
    /// Whether members without its data serve as a cluster of their own.
    pub is_other_cluster_serving: bool,
    /// Whether the members that serve lack data of their own backup.
    pub is_behind_backup: bool,
    /// The other members that answer.
    pub peers: Vec<&'a Member>,
    /// The member itself, if it answers.
    pub own: Option<&'a Member>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum StartFault {
    /// The member's settings make it leave the other members.
    ServesAlone,
    /// A file replaces its member list.
    ForcedMembers,
    /// It has no data, and makes a cluster of its own.
    BootstrapsAlone,
    /// It has no data, and there is no quorum that could give it some.
    Outvotes,
    /// It has no data, and etcd does not let such a member join again. Behind a script, it may make a cluster of its own.
    CannotRejoin,
    /// A recovery is exchanging the data.
    Fenced,
    /// It may lose its data to a cluster of empty members.
    LosesData,
    /// Its new data would be below a mount point, and hidden as soon as the disk is mounted.
    Unmounted,
    /// A run of quorate keeps it stopped.
    Held,
    ServiceBlocked,
    SettingsRejected,
    Untrusted,
    /// It has no data. The leader of ZooKeeper or Consul sends it a copy.
    NoData,
    DataUnknown,
}

/// Why a member does not simply join the others again.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StartProblem {
    pub fault: StartFault,
    /// A lower-case phrase about "it".
    pub why: String,
    /// What to do first, as sentences.
    pub instead: Advice,
}

impl StartFault {
    /// Whether the start can lose data or make a second cluster. The others at worst leave the member down.
    pub fn is_harmful(self) -> bool {
        use StartFault::{DataUnknown, Held, NoData, ServiceBlocked, SettingsRejected, Untrusted};
        !matches!(self, Held | ServiceBlocked | SettingsRejected | Untrusted | NoData | DataUnknown)
    }

    pub fn lacks_data(self) -> bool {
        use StartFault::{BootstrapsAlone, CannotRejoin, NoData, Outvotes};
        matches!(self, BootstrapsAlone | CannotRejoin | Outvotes | NoData)
    }

    /// The check that reports the same of a server that runs, and by whose name `restart --skip` passes over it.
    pub fn check(self, backend: BackendKind) -> &'static str {
        match (self, backend.profile().members.has_own_lists) {
            (StartFault::ServesAlone | StartFault::SettingsRejected, true) => "start-files",
            (StartFault::ServesAlone, _) => "unsafe-flags",
            (StartFault::ForcedMembers, _) => "recovery-file",
            (StartFault::Untrusted, _) => "peer-trust",
            _ => "start-failure",
        }
    }
}

impl<'a> Starter<'a> {
    pub fn new(name: &'a str, facts: &'a StartFacts, data: ExpectedData) -> Starter<'a> {
        Starter { name, facts, data, obstacle: None, has_entry_script: false }
    }
}

impl<'a> StartScene<'a> {
    pub fn around(name: &str, facts: &'a CommonFacts) -> StartScene<'a> {
        let is_serving = assess_quorum(facts).state.is_serving();
        let has_other_voters = match facts.voters().collect::<Vec<_>>()[..] {
            [] => facts.machines.len() > 1,
            // One that does not answer may be this member, under the name of its address.
            [only] => only.reachable && only.label() != name,
            _ => true,
        };
        let (own, peers): (Vec<_>, Vec<_>) =
            facts.reachable_members().partition(|member| member.label() == name);
        StartScene {
            own: own.first().copied(),
            backend: facts.backend,
            has_other_voters,
            is_serving,
            is_other_cluster_serving: false,
            is_behind_backup: facts
                .backups
                .as_ref()
                .and_then(Observed::known)
                .is_some_and(|found| found.loss.is_some()),
            peers,
        }
    }

    /// The one in which a start can do the most harm. A start that is harmless here needs no look at the cluster.
    pub fn worst(backend: BackendKind) -> StartScene<'static> {
        let peers = Vec::new();
        StartScene {
            own: None,
            backend,
            has_other_voters: true,
            is_serving: false,
            is_other_cluster_serving: false,
            is_behind_backup: false,
            peers,
        }
    }
}

/// The worst that is known. `None` if the member joins the others with its data, as far as its files and settings could be read.
pub fn judge_start(starter: &Starter<'_>, scene: &StartScene<'_>) -> Option<StartProblem> {
    let settings = starter.facts.settings.known();
    let (harmful, harmless): (Vec<_>, Vec<_>) = [
        starter.facts.recovery.as_deref().map(judge_recovery),
        judge_other_cluster(starter, scene),
        judge_history(starter, scene),
        settings.and_then(|settings| judge_member_list(settings, scene)),
        judge_peers_file(starter, scene),
        judge_mounts(starter),
        starter.obstacle.map(|(service, obstacle)| judge_service(service, obstacle)),
        judge_tls_files(starter.facts),
        settings.and_then(|settings| judge_settings(starter, settings)),
        settings.and_then(|settings| judge_certificates(settings, scene)),
        judge_data(starter, scene),
    ]
    .into_iter()
    .flatten()
    .partition(|problem| problem.fault.is_harmful());
    harmful.into_iter().chain(harmless).next()
}

fn problem(fault: StartFault, why: impl Into<String>, instead: impl Into<Advice>) -> StartProblem {
    StartProblem { fault, why: why.into(), instead: instead.into() }
}

fn judge_other_cluster(starter: &Starter<'_>, scene: &StartScene<'_>) -> Option<StartProblem> {
    let why = match scene.backend.profile().members.can_adopt_empty_history {
        _ if !scene.is_other_cluster_serving => return None,
        true => "it would join the empty servers, and drop its data",
        // Bitnami's deletes a data directory that has another cluster id than the members that serve.
        _ if starter.has_entry_script => "it could lose its data when it starts beside them",
        _ => return None,
    };
    Some(problem(StartFault::LosesData, why, "Stop the empty members first."))
}

fn judge_recovery(run: &str) -> StartProblem {
    let why = format!("the recovery {run} is not finished, and it could serve old data beside the new");
    problem(StartFault::Fenced, why, "Bring that run to its end first: `quorate recover status`.")
}

fn judge_history(starter: &Starter<'_>, scene: &StartScene<'_>) -> Option<StartProblem> {
    let is_stopped_with_data = scene.own.is_none() && starter.facts.has_data.known() == Some(&true);
    let why = match starter.facts.later_histories.join(" and ") {
        _ if starter.data == ExpectedData::Replaced => return None,
        later if !later.is_empty() => {
            format!(
                "it has writes that {later} cannot have, because they started empty or with older data, and one side would \
                 overwrite the other"
            )
        }
        _ if scene.is_behind_backup && scene.is_serving && is_stopped_with_data => {
            "the others have lost data that it may have, and one side would overwrite the other".to_owned()
        }
        _ => return None,
    };
    let replace = QuorateCommand::new("member replace").operand(starter.name);
    let instead = advice!(
        "It may have the only copy. To continue with its data: `quorate recover run`, which asks before it sets theirs aside. To \
         continue with theirs, and give up its writes: {replace}.",
        replace
    );
    Some(problem(StartFault::LosesData, why, instead))
}

/// For a command that starts a stopped member. `check` has little time to read logs, and so sends the operator to such a command.
pub fn judge_unread_history(name: &str, start: &StartFacts, cluster: &CommonFacts) -> Option<StartProblem> {
    let has_data = start.has_data.known() == Some(&true);
    (start.is_history_unread && has_data && assess_quorum(cluster).state.is_serving()).then(|| {
        let replace = QuorateCommand::new("member replace").operand(name);
        problem(
            StartFault::LosesData,
            "its log or that of the leader could not be read, so it is not known whether the others have begun again without its data",
            advice!("Make both hosts and data directories readable, or raise --host-timeout, and try again. If its log is damaged, or \
                 the others have the data that you want: {replace}, which sets its data aside.", replace),
        )
    })
}

fn judge_member_list(settings: &StartSettings, scene: &StartScene<'_>) -> Option<StartProblem> {
    let place = &settings.place;
    let (cause, instead) = match scene.backend.profile().words.serves_alone {
        _ if !settings.serves_alone || !scene.has_other_voters => return None,
        (fault, cure) => (fault, format!("{cure} {place}.")),
    };
    let why = format!("it would serve as a cluster of its own, because {place} {cause}");
    Some(problem(StartFault::ServesAlone, why, instead))
}

fn judge_peers_file(starter: &Starter<'_>, scene: &StartScene<'_>) -> Option<StartProblem> {
    let is_read = starter.facts.has_peers_file && starter.data != ExpectedData::Replaced;
    let file = format!("{}/raft/peers.json", starter.facts.data_dir);
    (is_read && scene.has_other_voters).then(|| {
        problem(
            StartFault::ForcedMembers,
            format!("it would take its member list from {file}, and could serve apart from the others"),
            "Move that file out of raft/, unless you are recovering the cluster by hand.",
        )
    })
}

/// A server that goes on with the data that it has below the mount point loses nothing by this start.
fn judge_mounts(starter: &Starter<'_>) -> Option<StartProblem> {
    let StartMounts::Missing { mount_point, declared_in } = &starter.facts.mounts else { return None };
    let has_no_data = starter.facts.has_data.known() == Some(&false);
    if !has_no_data && starter.data != ExpectedData::Replaced {
        return None;
    }
    let why = format!(
        "the disk that {declared_in} has for {mount_point} is not mounted, and would hide its new data after a reboot"
    );
    let mount = match declared_in.strip_suffix(".mount").and_then(|path| path.rsplit('/').next()) {
        Some(unit) => shell_join(&["systemctl".into(), "start".into(), format!("{unit}.mount")]),
        None => shell_join(&["mount".into(), mount_point.clone()]),
    };
    let instead = if has_no_data {
        format!("Mount it: `{mount}`. If that disk is no longer used, remove it from {declared_in}.")
    } else {
        format!(
            "Its present data is not on that disk either. Remove the disk from {declared_in}. Or stop the server, move its data \
             away, run `{mount}`, and move the data back."
        )
    };
    Some(problem(StartFault::Unmounted, why, instead))
}

fn judge_service(service: &str, obstacle: &StartObstacle) -> StartProblem {
    match obstacle {
        StartObstacle::Held => problem(
            StartFault::Held,
            format!("a run of quorate keeps {service} stopped"),
            "See which run, and how to continue it: `quorate recover status`.",
        ),
        StartObstacle::Other { what, cure } => problem(
            StartFault::ServiceBlocked,
            format!("{service} {what}"),
            match cure {
                Some(cure) => format!("If that is not on purpose: `{cure}`."),
                None => "Correct the service, or `service` of the member in the config file.".to_owned(),
            },
        ),
    }
}

fn judge_tls_files(facts: &StartFacts) -> Option<StartProblem> {
    let StartTls::Unusable(defect) = &facts.tls else { return None };
    let repair = match defect {
        TlsDefect::Missing { .. } | TlsDefect::NoCertificate { .. } | TlsDefect::NoKey { .. } => {
            "Put the right file in place."
        }
        TlsDefect::Mismatch { .. } => "Install the key of that certificate, or put the old certificate back.",
        TlsDefect::WrongPassword { .. } => "Correct the password, or put the old store back.",
    };
    let why = format!("it cannot use its TLS files: {defect}");
    Some(problem(StartFault::SettingsRejected, why, repair))
}

/// Why quorate cannot tell whether a running member would start with its TLS files, as a phrase. Hidden settings count only if the
/// member is seen to use TLS.
pub fn explain_unproven_start(facts: &StartFacts, member: &Member) -> Option<String> {
    match &facts.tls {
        StartTls::Unread { path, why } => Some(format!("its TLS file {path} could not be checked: {why}")),
        StartTls::Hidden if uses_tls(member) => {
            Some("it uses TLS, but neither its service nor its process shows the TLS files".to_owned())
        }
        StartTls::Hidden | StartTls::Usable | StartTls::Unusable(_) => None,
    }
}

/// The peer URLs do not count: those of Vault are always `https`, with keys that are in no file.
pub fn uses_tls(member: &Member) -> bool {
    let mut urls = member.endpoint.iter().chain(&member.client_urls);
    urls.any(|url| url.starts_with("https://") || url.starts_with("zk+tls://"))
        || member
            .listeners
            .iter()
            .any(|listener| listener.chain.known().is_some_and(|chain| !chain.is_empty()))
}

/// A plan that replaces the data also writes `myid`.
fn judge_settings(starter: &Starter<'_>, settings: &StartSettings) -> Option<StartProblem> {
    if let Some(lack) = &settings.lack {
        let instead = format!("Repair that, or correct {}.", settings.place);
        return Some(problem(StartFault::SettingsRejected, format!("it would not start: {lack}"), instead));
    }
    let has_files = starter.data != ExpectedData::Replaced && starter.facts.has_data.known() == Some(&true);
    let refusal = settings.rejection.as_ref().or(settings.refusal.as_ref().filter(|_| has_files))?;
    let why = format!("it would reject its settings: {refusal}");
    Some(problem(StartFault::SettingsRejected, why, format!("Correct {}.", settings.place)))
}

fn judge_certificates(settings: &StartSettings, scene: &StartScene<'_>) -> Option<StartProblem> {
    let files = settings.peer_files.as_ref()?;
    if let Some(unfit) = &files.unfit {
        let why = format!("it cannot use its TLS files for peers: {unfit}");
        return Some(problem(StartFault::Untrusted, why, "Put the right files in place."));
    }
    let peers: Vec<TrustingPeer<'_>> =
        scene.peers.iter().map(|member| TrustingPeer { member, files: None, trust_read_at: None }).collect();
    let Distrust { kind, peer, issuer, ca_file } = find_distrust(scene.own, files, &Vec::from_iter(&peers))?;
    let why = match kind {
        DistrustKind::DoesNotTrust => format!("it would refuse {peer}, because {ca_file} lacks {issuer}"),
        DistrustKind::NotTrusted | DistrustKind::NotReadYet => {
            format!("{peer} would refuse it: {} is from {issuer}, which is not in {ca_file}", files.cert_file)
        }
    };
    let instead = "Put the old files back. To change the CA: `quorate runbook show change-ca`.";
    Some(problem(StartFault::Untrusted, why, instead))
}

fn judge_data(starter: &Starter<'_>, scene: &StartScene<'_>) -> Option<StartProblem> {
    let dir = &starter.facts.data_dir;
    match (starter.data, &starter.facts.has_data) {
        (ExpectedData::MaybeNewVolume, _) => Some(problem(
            StartFault::Outvotes,
            "its volume may be empty, and empty members can form a cluster without the data",
            "`quorate recover plan` reads the volumes, and says whether they may start.",
        )),
        (ExpectedData::Own, Observed::Unknown(why)) => Some(problem(
            StartFault::DataUnknown,
            format!("its data cannot be read: {why}"),
            "Solve this problem, or correct `data_dir` of that member in the config file.",
        )),
        (ExpectedData::Own, Observed::Known(false)) => Some(judge_empty_start(starter, scene, dir)),
        _ => None,
    }
}

fn judge_empty_start(starter: &Starter<'_>, scene: &StartScene<'_>, dir: &str) -> StartProblem {
    let mount = "If its disk is only not mounted, mount it.";
    if !scene.is_serving {
        let effect = match scene.backend.profile().members.starts_sealed {
            true => "cannot join",
            false => "can help to form a cluster without the data",
        };
        return problem(
            StartFault::Outvotes,
            format!("it has no data in {dir}, and without a quorum it {effect}"),
            advice!("{mount} Otherwise see what is left: `quorate recover plan`.", mount),
        );
    }
    let replace = QuorateCommand::new("member replace").operand(starter.name);
    let instead = advice!("{mount} Otherwise give it new data: {replace}.", mount, replace);
    match starter.facts.settings.known().is_some_and(|settings| settings.bootstraps_alone) {
        true => problem(
            StartFault::BootstrapsAlone,
            format!(
                "it has no data in {dir}, and with its settings it would make an empty cluster of its own"
            ),
            match scene.backend.profile().words.stop_bootstrap {
                Some(first) => Advice::from(first).and(instead),
                None => instead,
            },
        ),
        false if !scene.backend.profile().members.can_rejoin_empty => problem(
            StartFault::CannotRejoin,
            format!("it has no data in {dir}, and cannot join again without it"),
            instead,
        ),
        false => problem(StartFault::NoData, format!("it has no data in {dir}"), instead),
    }
}

impl StartProblem {
    /// The error of a step.
    pub fn describe_harm(&self, name: &str) -> ErrorChain {
        ErrorChain::msg(format!("{name} must not start: {}", self.why)).advise(self.instead.clone())
    }
}
