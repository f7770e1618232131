//! Generated histories on the model: between any two steps an old server returns or stalls, a client writes, another operator
//! recovers the cluster, or an answer is unknown. No acknowledged write is lost beyond what the plan stated, or the run stops.

use super::testing::scenario::{Fate, ModelMember, Scenario, build_scenario};
use crate::error::{ErrorChain, format_err};
use crate::facts::BackendKind;
use crate::plan::dice::Dice;
use crate::plan::executor::{ExecutionError, Executor, StepEvent};
use crate::plan::journal::Journal;
use crate::plan::model::replication::Replica;
use crate::plan::model::{MemoryStorage, ModelDriver, ModelState, OLD_CLUSTER, OTHER_CLUSTER, test_consent};
use crate::plan::run_files::{BEGUN, FINISHED, run_path};
use crate::plan::{AnyCondition, AnyOperation, Plan};
use futures_util::FutureExt;
use jiff::Timestamp;
use std::cell::RefCell;
use std::collections::BTreeSet;

/// Histories on one stuck cluster.
const HISTORIES_PER_SCENARIO: u64 = 10;
/// Runs, resumptions and rollbacks in one history.
const ATTEMPTS: usize = 5;
/// Writes with a lower number are older than the plan.
const FIRST_NEW_WRITE: u32 = 100;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Ending {
    Recovered,
    RolledBack,
    Stopped,
}

/// The world around a recovery.
struct History<'a> {
    members: &'a [ModelMember],
    dice: Dice,
    /// After one of so many steps, something happens.
    calm: usize,
    /// Writes that must not be lost: a member whose host is known has had them in a quorum.
    promised: BTreeSet<u32>,
    next_write: u32,
    has_other_run: bool,
    story: Vec<String>,
}

impl History<'_> {
    fn let_time_pass(&mut self, state: &mut ModelState) {
        self.note_promises(state);
        if self.dice.one_in(self.calm) {
            for _ in 0..=self.dice.below(4) {
                self.cause_event(state);
            }
        }
    }

    fn cause_event(&mut self, state: &mut ModelState) {
        state.next_winner = self.dice.below(5);
        let member = &self.members[self.dice.below(self.members.len())];
        match self.dice.below(10) {
            0..=1 => self.return_server(state, member),
            2 => self.lose_server(state, member),
            3..=4 => self.stall_or_wake(state, member),
            5..=6 => self.write(state),
            7 if !self.has_other_run && self.dice.one_in(2) => self.recover_as_other_operator(state),
            _ => self.serve_for_a_while(state),
        }
        self.settle(state);
    }

    fn settle(&mut self, state: &mut ModelState) {
        state.settle();
        self.note_promises(state);
    }

    /// The history that single events seldom make: the old cluster comes back, takes writes, and is stuck again.
    fn serve_for_a_while(&mut self, state: &mut ModelState) {
        let mut returned: Vec<&ModelMember> = self.members.iter().collect();
        returned.retain(|member| !state.running.contains(&member.dir) && !self.dice.one_in(4));
        returned.iter().for_each(|member| self.return_server(state, member));
        self.settle(state);
        self.write(state);
        returned.iter().for_each(|member| self.lose_server(state, member));
    }

    /// With its old disk, whether its service is held or not.
    fn return_server(&mut self, state: &mut ModelState, member: &ModelMember) {
        if member.fate == Fate::LostDisk && !state.paths.contains_key(&member.path) {
            state.paths.insert(member.path.clone(), OLD_CLUSTER.to_owned());
            let disk = state.replicas.remove(&member.dir.join("away")).unwrap_or_else(|| member.disk.clone());
            state.replicas.insert(member.path.clone(), disk);
        }
        if is_on_old_disk(state, member) && state.running.insert(member.dir.clone()) {
            self.story.push(format!("{} returns", member.dir.display()));
        }
    }

    /// A disk that was lost before goes away again, with what only it has.
    fn lose_server(&mut self, state: &mut ModelState, member: &ModelMember) {
        if member.fate == Fate::Survives || !is_on_old_disk(state, member) {
            return;
        }
        state.running.remove(&member.dir);
        self.story.push(format!("{} is lost", member.dir.display()));
        if member.fate == Fate::LostDisk
            && let Some(disk) = state.replicas.remove(&member.path)
        {
            state.paths.remove(&member.path);
            let left_out: Vec<_> = self.members.iter().filter(|one| one.fate == Fate::LeftOut).collect();
            let seen = state.replicas.iter().filter(|(path, _)| {
                state.paths.contains_key(*path) && !left_out.iter().any(|one| one.path == **path)
            });
            let kept: BTreeSet<u32> = seen.flat_map(|(_, replica)| replica.writes()).collect();
            self.promised.retain(|write| kept.contains(write) || !disk.writes().any(|own| own == *write));
            state.replicas.insert(member.dir.join("away"), disk);
        }
    }

    fn stall_or_wake(&mut self, state: &mut ModelState, member: &ModelMember) {
        if state.stalled.remove(&member.dir) {
            self.story.push(format!("{} wakes", member.dir.display()));
        } else if state.running.contains(&member.dir) {
            state.stalled.insert(member.dir.clone());
            self.story.push(format!("{} stalls", member.dir.display()));
        }
    }

    fn write(&mut self, state: &mut ModelState) {
        for quorum in state.list_quorums() {
            self.next_write += 1;
            state.write(&quorum, self.next_write);
            self.story.push(format!("write {} on {quorum:?}", self.next_write));
        }
        self.note_promises(state);
    }

    /// Recovers from the best disk that is in its place. quorate would refuse beside an unfinished run: then it is done by hand.
    fn recover_as_other_operator(&mut self, state: &mut ModelState) {
        let known: Vec<&ModelMember> = self.members.iter().filter(|one| one.fate != Fate::LeftOut).collect();
        let best =
            known.iter().filter_map(|one| state.replicas.get(&one.path)).max_by_key(|one| one.position());
        let first = &self.members[0].path;
        let Some(best) = best.filter(|best| !best.log.is_empty()).cloned() else { return };
        if !state.list_quorums().is_empty() || state.is_alone(first) {
            return;
        }
        self.has_other_run = true;
        self.promised.retain(|write| best.writes().any(|own| own == *write));
        let is_by_hand = state.paths.contains_key(&run_path(first, "r1", BEGUN));
        self.story.push(format!("another operator recovers, by hand: {is_by_hand}"));
        let term = state.replicas.values().map(|replica| replica.term).max().unwrap_or_default() + 1;
        let cluster = if state.backend == BackendKind::Etcd { OTHER_CLUSTER } else { OLD_CLUSTER };
        for one in known {
            let _ = state.rename_path(&one.path, &one.dir.join("before-r2"));
            state.paths.insert(one.path.clone(), cluster.to_owned());
            state
                .replicas
                .insert(one.path.clone(), Replica { log: best.log.clone(), term, ..Replica::default() });
            state.running.insert(one.dir.clone());
            state.stalled.remove(&one.dir);
            state.held.remove(&one.dir);
        }
        if !is_by_hand {
            state.paths.insert(run_path(first, "r2", FINISHED), String::new());
        }
    }

    /// The plan says that a majority of old servers can serve beside a lone survivor. A write from before the plan gets no
    /// promise by being committed now: either it was never acknowledged, or the plan has stated its loss.
    fn note_promises(&mut self, state: &ModelState) {
        let has_two_clusters = state.backend == BackendKind::Vault && state.list_quorums().len() > 1;
        assert!(!has_two_clusters, "a second cluster serves:\n{}", self.story.join("\n"));
        let first = &self.members[0].path;
        for quorum in state.list_quorums() {
            if quorum.contains(first) || !state.is_alone(first) {
                let writes = state.replicas[&quorum[0]].writes();
                self.promised.extend(writes.filter(|write| *write >= FIRST_NEW_WRITE));
            }
        }
    }

    /// Runs, resumes or rolls back once. The process may be killed, or lose sight of a condition.
    fn attempt(
        &mut self,
        plan: &Plan,
        state: &mut ModelState,
        journal: &mut Journal,
        back: bool,
    ) -> Result<(), ExecutionError> {
        let mut driver = ModelDriver::new(state.clone(), None);
        driver.blind_from = self.dice.one_in(6).then(|| self.dice.below(120));
        let limit = if self.dice.one_in(3) { self.dice.below(plan.steps.len()) } else { usize::MAX };
        let history = RefCell::new(&mut *self);
        let mut emit = |event: StepEvent| {
            if matches!(event, StepEvent::Done { .. } | StepEvent::Undone { .. }) {
                let mut history = history.borrow_mut();
                history.story.push(format!("{event:?}"));
                history.let_time_pass(&mut driver.state.borrow_mut());
            }
        };
        let mut executor = Executor {
            plan,
            driver: &driver,
            journal,
            clock: &|| Timestamp::UNIX_EPOCH,
            emit: &mut emit,
            cancelled: &|| driver.action_count() >= limit,
            gates: &[],
        };
        let consent = test_consent();
        let work =
            async { if back { executor.rollback(&consent).await } else { executor.run(&consent).await } };
        let ended = work.now_or_never().expect("the model never waits");
        *state = driver.state.into_inner();
        self.story.push(format!("back: {back}: {ended:?}"));
        ended
    }

    /// After a recovery one old server returns, while any other may be away.
    fn find_lost_writes(&mut self, state: &mut ModelState, ending: Ending) -> Vec<u32> {
        let members = self.members;
        if ending == Ending::Recovered {
            self.write(state);
            self.stall_or_wake(state, &members[0]);
            members
                .iter()
                .filter(|one| one.fate == Fate::LeftOut)
                .for_each(|one| self.return_server(state, one));
            self.settle(state);
        }
        state.stalled.clear();
        self.settle(state);
        let known = members.iter().filter(|one| one.fate != Fate::LeftOut);
        let known = known.take(if ending == Ending::Recovered { 1 } else { usize::MAX });
        let best =
            known.filter_map(|one| state.replicas.get(&one.path)).max_by_key(|replica| replica.position());
        let kept: BTreeSet<u32> = best.into_iter().flat_map(Replica::writes).collect();
        self.promised.difference(&kept).copied().collect()
    }
}

fn is_on_old_disk(state: &ModelState, member: &ModelMember) -> bool {
    state.replicas.get(&member.path).is_some_and(|replica| replica.is_old)
}

/// The error is the story of a history that lost a write.
fn play(scenario: &Scenario, empty_plan: &Plan, seed: u64) -> Result<Ending, ErrorChain> {
    let mut dice = Dice(seed);
    let calm = [3, 8, 25][dice.below(3)];
    let promised = scenario.promised.clone();
    let members = &scenario.members;
    let next_write = FIRST_NEW_WRITE;
    let mut history =
        History { members, dice, calm, promised, next_write, has_other_run: false, story: Vec::new() };
    let mut state = scenario.state.clone();
    let mut journal =
        Journal::open_for_plan(empty_plan, Box::new(MemoryStorage::default()), Timestamp::UNIX_EPOCH)
            .expect("opens");
    let mut back = false;
    for _ in 0..ATTEMPTS {
        history.let_time_pass(&mut state);
        match history.attempt(&scenario.plan, &mut state, &mut journal, back) {
            Ok(()) => {
                let ending = if back { Ending::RolledBack } else { Ending::Recovered };
                let lost = history.find_lost_writes(&mut state, ending);
                let members = members.iter().map(|one| format!("{:?} {:?}", one.fate, one.disk.position()));
                let story = || members.chain(history.story).collect::<Vec<_>>().join("\n");
                return if lost.is_empty() {
                    Ok(ending)
                } else {
                    Err(format_err!("seed {seed} lost {lost:?}:\n{}", story()))
                };
            }
            Err(ExecutionError::Outdated { .. } | ExecutionError::WentBack) => back = true,
            Err(ExecutionError::NoReturn { .. }) => back = false,
            Err(_) => back |= history.dice.one_in(3),
        }
        if history.dice.one_in(2) {
            state.stalled.clear();
            history.settle(&mut state);
        }
    }
    Ok(Ending::Stopped)
}

fn play_all(
    backend: BackendKind,
    count: u64,
    change: fn(&mut Plan),
) -> impl Iterator<Item = Result<Ending, ErrorChain>> {
    (0..count / HISTORIES_PER_SCENARIO).flat_map(move |number| {
        let mut scenario = build_scenario(backend, &mut Dice(!number));
        change(&mut scenario.plan);
        // The executor does not read the plan of its journal, and writing it would take most of the time.
        let empty_plan = Plan { steps: Vec::new(), ..scenario.plan.clone() }.with_hash();
        (0..HISTORIES_PER_SCENARIO)
            .map(move |at| play(&scenario, &empty_plan, number * HISTORIES_PER_SCENARIO + at))
    })
}

fn assert_no_write_is_lost(backend: BackendKind, count: u64) {
    let results: Vec<_> = play_all(backend, count, |_| {}).collect();
    let mut losses: Vec<String> =
        results.iter().filter_map(|result| result.as_ref().err()).map(ErrorChain::to_string).collect();
    losses.sort_by_key(|story| story.len());
    let shortest: Vec<&str> = losses.iter().take(3).map(|story| story.as_str()).collect();
    assert!(
        losses.is_empty(),
        "{} histories lost writes. The shortest:\n{}",
        losses.len(),
        shortest.join("\n\n")
    );
    for ending in [Ending::Recovered, Ending::RolledBack, Ending::Stopped] {
        let found = results.iter().filter(|result| **result == Ok(ending)).count();
        println!("{ending:?}: {found}");
        assert!(found > results.len() / 20, "only {found} histories end so: {ending:?}");
    }
}

fn remove_position_guards(plan: &mut Plan) {
    for step in &mut plan.steps {
        step.pre.retain(|condition| !matches!(condition, AnyCondition::Unmoved(_)));
    }
}

fn keep_term_of_consul(plan: &mut Plan) {
    for step in &mut plan.steps {
        if let AnyOperation::MakeServerDir(make) = &mut step.action {
            make.term = None;
            step.effect = vec![crate::site::steps::path_exists(&make.host, &make.path)];
        }
    }
}

#[test]
fn the_model_finds_a_loss_without_the_guards() {
    for backend in BackendKind::ALL {
        assert!(
            play_all(backend, 10_000, remove_position_guards).any(|result| result.is_err()),
            "{backend:?}"
        );
    }
    assert!(play_all(BackendKind::Consul, 10_000, keep_term_of_consul).any(|result| result.is_err()));
}

#[test]
fn no_history_loses_a_write() {
    for backend in BackendKind::ALL {
        assert_no_write_is_lost(backend, 200);
    }
}

#[cfg(feature = "slow")]
mod matrix {
    use super::{BackendKind, assert_no_write_is_lost};

    #[test]
    fn ten_thousand_histories_of_etcd() {
        assert_no_write_is_lost(BackendKind::Etcd, 10_000);
    }

    #[test]
    fn ten_thousand_histories_of_zookeeper() {
        assert_no_write_is_lost(BackendKind::Zookeeper, 10_000);
    }

    #[test]
    fn ten_thousand_histories_of_consul() {
        assert_no_write_is_lost(BackendKind::Consul, 10_000);
    }

    #[test]
    fn ten_thousand_histories_of_vault() {
        assert_no_write_is_lost(BackendKind::Vault, 10_000);
    }
}
