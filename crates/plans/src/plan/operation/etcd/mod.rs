//! Operations that only etcd has.

mod add_learner;
mod compact;
mod decide_log;
mod defragment;
mod delete_key;
mod disarm_leftovers;
mod disarm_nospace;
mod end_locks;
mod keep_snapshot;
mod log_files;
mod make_room;
mod promote;
mod raise_revision;
mod replay_copy;
mod restore;
mod rewind_log;
mod save_snapshot;
mod seal_database;
mod seed_joiner;
mod seed_member;
mod verify_directory;
mod verify_whole;
mod verify_writes;

pub use self::{
    add_learner::AddLearner,
    compact::Compact,
    decide_log::DecideLog,
    defragment::Defragment,
    delete_key::DeleteKey,
    disarm_leftovers::DisarmLeftovers,
    disarm_nospace::DisarmNospace,
    end_locks::EndLocks,
    keep_snapshot::KeepSnapshot,
    make_room::MakeRoom,
    promote::Promote,
    raise_revision::RaiseRevision,
    replay_copy::ReplayCopy,
    restore::{Restore, RestoredMember, restore_command},
    rewind_log::RewindLog,
    save_snapshot::SaveSnapshot,
    seal_database::SealDatabase,
    seed_joiner::SeedJoiner,
    seed_member::SeedMember,
    verify_directory::VerifyDirectory,
    verify_whole::VerifyWhole,
    verify_writes::VerifyWrites,
};

pub(crate) use log_files::read_log_identity;

use super::AnyOperation;
use crate::backend::membership::MemberChangeError;
use crate::diagnostic;
use crate::plan::prelude::*;
use backon::{ConstantBuilder, Retryable};

variants! {
    /// What can be done to an etcd cluster.
    pub enum EtcdOperation in AnyOperation::Etcd, operation: Operation {
        SaveSnapshot(SaveSnapshot),
        DecideLog(DecideLog),
        RewindLog(RewindLog),
        Replay(ReplayCopy),
        SealDatabase(SealDatabase),
        RaiseRevision(RaiseRevision),
        Restore(Restore),
        VerifyDirectory(VerifyDirectory),
        VerifyWrites(VerifyWrites),
        EndLocks(EndLocks),
        MakeRoom(MakeRoom),
        DisarmLeftovers(DisarmLeftovers),
        AddLearner(AddLearner),
        SeedJoiner(SeedJoiner),
        Promote(Promote),
        VerifyWhole(VerifyWhole),
        DeleteKey(DeleteKey),
        KeepSnapshot(KeepSnapshot),
        Compact(Compact),
        Defragment(Defragment),
        DisarmNospace(DisarmNospace),
        SeedMember(SeedMember),
    }
}

/// A command of etcdctl, as a person would type it.
fn etcdctl(endpoint: &str, words: &[&str]) -> Vec<String> {
    let mut argv = to_argv(["etcdctl", &format!("--endpoints={endpoint}")]);
    argv.extend(words.iter().map(|word| (*word).to_owned()));
    argv
}

impl LiveDriver {
    /// Nothing is ever done to another cluster than the one that is meant.
    async fn check_cluster_id(&self, endpoint: &str, cluster_id: &str) -> Result<(), ErrorChain> {
        let deadline = Deadline::after(QUERY_TIMEOUT);
        let status = self.etcd()?.fetch_status(endpoint, deadline).await?;
        if status.cluster_id == cluster_id {
            return Ok(());
        }
        Err(format_err!("{endpoint} belongs to cluster {}, not {cluster_id}", status.cluster_id))
    }
}

/// Asks again as long as the server says "not yet": its own rule of readiness is the only one that counts.
pub(in crate::plan) async fn retry_until_ready<F: Future<Output = Result<(), MemberChangeError>>>(
    ask: impl Fn() -> F,
) -> Result<(), ErrorChain> {
    let deadline = Deadline::after(SERVER_TIMEOUT);
    let mut wait = None;
    let asked = ask
        .retry(ConstantBuilder::new().with_delay(POLL_INTERVAL / 2).without_max_times())
        .sleep(async |pause| diagnostic::pause(pause).await)
        .when(|error| matches!(error, MemberChangeError::NotYet(_)) && !deadline.remaining().is_zero())
        .notify(|error, _| {
            if let MemberChangeError::NotYet(why) = error {
                let reason = format!("etcd does not accept the change yet: {why}");
                wait.get_or_insert_with(|| diagnostic::Wait::begin(&reason)).change_reason(&reason);
            }
        });
    asked.await.map_err(|error| match error {
        MemberChangeError::NotYet(why) | MemberChangeError::Refused(why) => ErrorChain::msg(why),
        MemberChangeError::InDoubt(trouble) | MemberChangeError::NotAsked(trouble) => {
            ErrorChain::from(trouble)
        }
    })
}
