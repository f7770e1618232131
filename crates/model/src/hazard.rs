//! A hazard is a danger that quorate knows of, and can neither avoid nor rule out. It stops a command until the operator accepts it
//! by name. `--yes` accepts none.

use crate::advice::{ACCEPT, Advice, Repeat};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::fmt;

/// Declares the variants, and the list of them with their names.
macro_rules! hazard_names {
    ($($(#[$doc:meta])* $variant:ident = $name:literal,)*) => {
        /// The name of a hazard, as `--accept` takes it.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
        pub enum HazardName {
            $($(#[$doc])* #[serde(rename = $name)] $variant,)*
        }

        impl HazardName {
            pub const ALL: &[HazardName] = &[$(HazardName::$variant),*];

            pub fn as_str(self) -> &'static str {
                match self {
                    $(HazardName::$variant => $name,)*
                }
            }
        }
    };
}

hazard_names! {
    /// An operator, Argo CD or Flux may undo the changes of the run.
    ActiveOperator = "active-operator",
    /// The cluster answers no client while its only voter is busy.
    ClientOutage = "client-outage",
    /// The copy of a cluster may join its original, or send clients there.
    CopyReachesOriginal = "copy-reaches-original",
    /// The copy of a Vault revokes the leases of its original.
    CopyRevokesLeases = "copy-revokes-leases",
    /// The members had different data when the backup was saved.
    DivergedBackup = "diverged-backup",
    /// Restored StatefulSets start with empty volumes.
    EmptyVolumes = "empty-volumes",
    /// The backup is of another cluster.
    ForeignBackup = "foreign-backup",
    /// The disks are of different clusters, and the data that is set aside may be the wanted one.
    ForeignDisk = "foreign-disk",
    /// The backup was salvaged with a loss.
    IncompleteBackup = "incomplete-backup",
    /// The repository lacks the moment that was asked for.
    InexactMoment = "inexact-moment",
    /// The restored data refuses clients that work today.
    LockedOutClients = "locked-out-clients",
    /// A backup that is not used may have newer data.
    NewerBackup = "newer-backup",
    /// A disk that is not used has newer data than the source.
    NewerDisk = "newer-disk",
    /// Another operator could change the cluster at the same time.
    NoUpkeepLock = "no-upkeep-lock",
    /// The restored data protects less than the present data.
    OpenAccess = "open-access",
    /// A bucket gets readable secrets.
    PlainSecrets = "plain-secrets",
    /// Sequential znodes get numbers that were used before.
    RepeatedIds = "repeated-ids",
    /// Restored Jobs of Kubernetes run again.
    RepeatedJobs = "repeated-jobs",
    /// Fencing tokens could be given twice.
    RepeatedTokens = "repeated-tokens",
    /// A restored Vault revokes credentials whose leases were renewed after the backup.
    RevokedLeases = "revoked-leases",
    /// An application would act on metadata that is older than its own data.
    RunningApplication = "running-application",
    /// A voter that only has to be unsealed loses its seat.
    SealedMember = "sealed-member",
    /// Servers of former members form another cluster, which takes writes.
    SecondCluster = "second-cluster",
    /// Kubernetes may delete restored objects again, or fail to list them.
    UncheckedObjects = "unchecked-objects",
    /// Restored keys stay without their owners or ACLs.
    UnfinishedKeys = "unfinished-keys",
    /// Servers that quorate does not know of may have newer data, or serve as a second cluster.
    UnknownMembers = "unknown-members",
    /// A cluster that serves is stopped for a backup that may not serve.
    UnprovenBackup = "unproven-backup",
    /// A new server may have the id of a voter, and take its seat.
    UnprovenId = "unproven-id",
    /// A cluster that serves is stopped, and its servers may not start again. Or an empty server may make a cluster of its own.
    UnprovenStart = "unproven-start",
    /// A member gets a peer URL at which its server does not listen.
    UnreachableMember = "unreachable-member",
    /// The API servers of Kubernetes may lack the key of restored objects.
    UnreadableSecrets = "unreadable-secrets",
}

impl HazardName {
    pub fn from_name(name: &str) -> Option<HazardName> {
        HazardName::ALL.iter().copied().find(|known| known.as_str() == name)
    }

    /// The option that means the same as `--accept` with this name. New hazards get none.
    pub fn own_option(self) -> Option<&'static str> {
        let options = [
            (HazardName::ActiveOperator, "--assume-paused"),
            (HazardName::ForeignBackup, "--allow-foreign-snapshot"),
            (HazardName::InexactMoment, "--allow-inexact"),
            (HazardName::RepeatedTokens, "--assume-no-jobs"),
        ];
        options.into_iter().find(|(name, _)| *name == self).map(|(_, option)| option)
    }
}

impl fmt::Display for HazardName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

/// A hazard that the operator has not accepted yet.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Hazard {
    pub record: HazardRecord,
    /// How to reach the goal without the harm.
    pub safe_way: Advice,
}

/// A known danger of a change.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct HazardRecord {
    pub name: HazardName,
    /// What will or may follow, as a clause.
    pub harm: String,
    /// What quorate has seen, or could not read, as a clause.
    pub evidence: String,
}

impl fmt::Display for HazardRecord {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.name, self.harm)?;
        // The copy of a journal has no evidence, which can name keys of clients.
        if self.evidence.is_empty() { Ok(()) } else { write!(f, ", because {}", self.evidence) }
    }
}

impl Hazard {
    /// `harm` and `evidence` are clauses: they are joined by "because".
    pub fn new(
        name: HazardName,
        harm: impl Into<String>,
        evidence: impl Into<String>,
        safe_way: impl Into<Advice>,
    ) -> Hazard {
        let record = HazardRecord { name, harm: harm.into(), evidence: evidence.into() };
        Hazard { record, safe_way: safe_way.into() }
    }

    pub fn name(&self) -> HazardName {
        self.record.name
    }
}

/// The options that accept these hazards.
pub fn accept_by_options(names: impl IntoIterator<Item = HazardName>) -> Repeat {
    let names: std::collections::BTreeSet<HazardName> = names.into_iter().collect();
    let listed: Vec<&str> =
        names.iter().filter(|name| name.own_option().is_none()).map(|name| name.as_str()).collect();
    let repeat = if listed.is_empty() { Repeat::default() } else { Repeat::with(ACCEPT, listed) };
    names.iter().filter_map(|name| name.own_option()).fold(repeat, Repeat::and_switch)
}
