//! What a system contributes to a recovery in which its cluster goes on as the same one.

use super::ReseedChoice;
use super::alone::StoppedSurvivor;
use super::steps::ReseedSteps;
use crate::facts::Member;
use crate::plan::refusal::Refusal;
use crate::plan::{AnyCondition, AnyOperation, MemberDirs, Position, RecoveryStart, Step};
use crate::recover::situation::GivenBackup;
use crate::site::Site;

/// The data that the lost members get, and the steps that give it to them. No decision has a default.
pub(super) trait Reseed<'a> {
    fn source(&self) -> &'a Member;

    /// Where the data is from, if no server is left.
    fn backup(&self) -> Option<&GivenBackup>;

    /// How far the data goes, as a phrase.
    fn position(&self) -> &str;

    /// `None` if it is not known where the data ends.
    fn end(&self) -> Option<Position>;

    /// Where the data ends in the numbers of the old cluster, if a restore raises them.
    fn find_original_end(&self) -> Option<Position>;

    /// The recovered cluster has this term or epoch, or a higher one.
    fn first_term(&self) -> u64;

    /// The index after which a restored cluster continues.
    fn restored_index(&self) -> Option<u64>;

    /// Writes of clients to the recovered cluster come after this zxid or index.
    fn find_write_floor(&self) -> u64;

    /// Whether the recovery adds an entry to the log of the source before a server starts with it.
    fn appends_entry(&self, _: &ReseedChoice<'_>) -> bool {
        false
    }

    /// Where the files of the source are, if its backup is a copy of them.
    fn copied_files(&self) -> Option<MemberDirs>;

    /// The end of the log, as the plan shows it.
    fn list_kept_entries(&self) -> Vec<String>;

    /// Whether the lost servers may have given higher fencing tokens than this machine's clock yields.
    fn is_clock_behind(&self) -> bool;

    fn list_notes(&self, chosen: &ReseedChoice<'_>) -> Vec<String>;

    /// Whether the survivor can become the only voter.
    fn check_alone(&self, chosen: &ReseedChoice<'_>, survivor: StoppedSurvivor<'_>) -> Result<(), Refusal>;

    /// The condition that the servers can start from the log of the source. It is checked before any server stops.
    fn find_replay_condition(&self, chosen: &ReseedChoice<'_>) -> Option<AnyCondition>;

    /// Adds the steps that keep a copy of the data, before anything is changed.
    fn keep_data(&self, list: &mut ReseedSteps<'_>);

    /// Adds the steps that read the source, once it is stopped and before its files are renamed.
    fn take_stopped_data(&self, list: &mut ReseedSteps<'_>);

    fn prepare_server(&self, list: &mut ReseedSteps<'_>, member: &Member, site: &Site);

    fn prepare_alone(&self, list: &mut ReseedSteps<'_>, survivor: StoppedSurvivor<'_>);

    /// The operation that starts the survivor as the only voter.
    fn start_alone(&self, chosen: &ReseedChoice<'_>, survivor: StoppedSurvivor<'_>) -> AnyOperation;

    /// Adds that operation's words and conditions to its step.
    fn complete_start_alone(&self, step: &mut Step, site: &Site);

    /// For a server that joins the lone survivor without data.
    fn start_empty_server(&self, list: &mut ReseedSteps<'_>, member: &Member, site: &Site);

    /// How many joiners start before the quorum is verified.
    fn count_first_joiners(&self, chosen: &ReseedChoice<'_>) -> usize;

    fn joins_in_own_step(&self, member: &Member) -> bool;

    /// Follows the start of a joiner. `voters`: how many serve once it has joined; `None` while there is no quorum.
    fn join(&self, list: &mut ReseedSteps<'_>, member: &Member, voters: Option<usize>);

    /// Shows that the servers have the same data, where a quorum does not prove it.
    fn prove_same_data(&self, voters: usize) -> Option<AnyCondition>;

    /// What the step about locks does, and why. `None` if none is needed.
    fn describe_lock_step(&self, chosen: &ReseedChoice<'_>) -> Option<(&'static str, &'static str)>;

    fn find_start(&self) -> Option<RecoveryStart> {
        Some(RecoveryStart { source: self.end()?, term: self.first_term() })
    }

    fn describe_source(&self) -> String {
        match self.backup() {
            Some(backup) => {
                format!("The data is the backup {}, up to {}.", backup.path.display(), self.position())
            }
            None => format!("The data is that of {}, up to {}.", self.source().label(), self.position()),
        }
    }
}
