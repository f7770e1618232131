//! The line `LOSS:` of a plan. `copy_table.rs` adds what unused disks have.

use super::situation::Situation;
use crate::copies::lacks_remembered;
use crate::facts::{NativeFacts, RememberedPosition};
use crate::offline::format_position;
use crate::plan::DataLoss;
use crate::profile::Consensus;
use crate::value::format_rfc3339;

/// The voters whose data is left, and the one whose log goes furthest.
pub(super) struct LeftVoters {
    pub(super) source: String,
    /// Where the log of the source ends, as a phrase.
    pub(super) end: String,
    pub(super) left: usize,
    pub(super) voters: usize,
    /// The size of a majority.
    pub(super) needed: usize,
    /// Why their number alone does not prove that they have every write.
    pub(super) doubt: Option<&'static str>,
}

/// An acknowledged write is on a majority. With n voters and a majority of q, any n - q + 1 disks hold each of them, and the one
/// whose log goes furthest holds all.
pub(super) fn have_every_write(left: usize, voters: usize, needed: usize) -> bool {
    left + needed > voters
}

impl LeftVoters {
    /// `entries`: what is known of writes that are at risk.
    pub(super) fn expect_loss(self, entries: Vec<String>) -> DataLoss {
        let LeftVoters { source, end, left, voters, needed, doubt } = self;
        let cause = match (have_every_write(left, voters, needed), doubt) {
            (true, None) => {
                let why = format!("every acknowledged write is on one of the {left} voters that are left");
                return DataLoss::Lossless { why };
            }
            (true, Some(doubt)) => format!("{doubt}. {source} has the most data"),
            (false, _) if left <= 1 => format!("only {source} survives"),
            (false, _) => format!("only {left} of {voters} voters survive. {source} has the most data"),
        };
        DataLoss::AtRisk { why: format!("{cause}. Writes after {end} are lost."), entries }
    }
}

/// `end`: where the backup ends, as a phrase.
pub(super) fn describe_loss_with_backup(end: &str) -> String {
    format!("all writes after {end} of the snapshot are lost.")
}

impl Situation {
    fn find_remembered(&self) -> Option<RememberedPosition> {
        match &self.facts.native {
            NativeFacts::Etcd(etcd) => etcd
                .remembered
                .map(|seen| RememberedPosition { position: seen.revision, seen_at: seen.seen_at }),
            NativeFacts::Zookeeper(zookeeper) => zookeeper.remembered,
            NativeFacts::Consul(consul) => consul.remembered,
            NativeFacts::Vault(vault) => vault.remembered,
        }
    }

    /// A majority of the disks has every write only if the cluster has not gone on without them, as after a recovery. Returns why it
    /// may have, as a phrase.
    pub(super) fn suspect_later_writes(&self) -> Option<String> {
        let backend = self.facts.common.backend;
        let find_end = |name: &str| {
            let copy = self.read_member_copy(name);
            // A new leader of ZooKeeper reports its epoch as its position, without a transaction.
            let epoch = copy.log_end.filter(|_| backend.profile().consensus == Consensus::Zab);
            copy.end.max(epoch.map(|end| end.term << 32))
        };
        let end = self.facts.common.members.iter().filter_map(|member| find_end(&member.name)).max();
        match self.find_remembered().zip(end) {
            Some((seen, end)) if lacks_remembered(backend, seen.position, end) => Some(format!(
                "the cluster had reached {} {} at {}, and no disk goes that far",
                backend.profile().words.position,
                format_position(backend, seen.position.cast_signed()),
                format_rfc3339(seen.seen_at)
            )),
            _ => self.ignores_backups.then(|| "the disks were not compared with the backups".to_owned()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::format::landmarks::testing::ModelStore;
    use crate::plan::Position;
    use crate::recover::plan_recovery;
    use crate::recover::testing::{consul_situation, give_disk};

    #[test]
    fn disks_from_before_a_recovery_are_not_said_to_lose_nothing() {
        let plan_with = |remembered: u64, ignores_backups| {
            let mut situation = Situation { ignores_backups, ..consul_situation(false) };
            for name in ["n1", "n2"] {
                give_disk(&mut situation, name, Position { term: 2, index: 20 });
                let keys = ModelStore::default().with_keys("k", 5, "v").to_landmarks();
                situation.sites.get_mut(name).expect("a site").raft.landmarks =
                    Some(Ok((keys, Default::default())));
            }
            if let NativeFacts::Consul(consul) = &mut situation.facts.native {
                consul.remembered = Some(RememberedPosition { position: remembered, seen_at: situation.now });
            }
            plan_recovery(&situation).expect_err("n2 can start").instead.to_string()
        };
        for (advice, expected) in [
            (plan_with(20, false), "and no data is lost"),
            (plan_with(900, false), "had reached raft index 900"),
            (plan_with(20, true), "not compared with the backups"),
        ] {
            assert!(advice.contains(expected), "{advice}");
        }
    }
}
