//! Runs that are cut, killed and lied to at every place: all of them must come to the same end.

use super::earlier_runs::UnfinishedRun;
use super::testing::SampleLayout;
use crate::plan::executor::{CheckResult, Driver, ExecutionError, Executor};
use crate::plan::journal::Journal;
use crate::plan::model::{
    Fault, MemoryStorage, ModelDriver, ModelState, OLD_CLUSTER, OTHER_CLUSTER, OtherOperator, test_consent,
};
use crate::plan::refusal::RefusalRule;
use crate::plan::rehearse::rehearse;
use crate::plan::ways_on::{RunMode, StoppedRun};
use crate::plan::{LOCAL_HOST, Plan, Undo};
use crate::site::steps::path_absent;
use jiff::Timestamp;
use std::path::Path;

fn block_on<T>(work: impl Future<Output = T>) -> T {
    tokio::runtime::Builder::new_current_thread().enable_time().build().expect("a runtime").block_on(work)
}

/// One process at work on the journal. `limit`: how many steps it may begin before it is asked to stop.
fn run_process(
    plan: &Plan,
    model: &ModelDriver,
    storage: &MemoryStorage,
    back: bool,
    limit: usize,
) -> Result<(), ExecutionError> {
    let mut journal = Journal::open_for_plan(plan, Box::new(storage.clone()), Timestamp::UNIX_EPOCH)?;
    let began = model.action_count();
    let mut executor = Executor {
        plan,
        driver: model,
        journal: &mut journal,
        clock: &|| Timestamp::UNIX_EPOCH,
        emit: &mut |_| {},
        cancelled: &|| model.action_count() - began >= limit,
        gates: &[],
    };
    let consent = test_consent();
    block_on(async { if back { executor.rollback(&consent).await } else { executor.run(&consent).await } })
}

fn run_plan(plan: &Plan, model: &ModelDriver, storage: &MemoryStorage) -> Result<(), ExecutionError> {
    run_process(plan, model, storage, false, usize::MAX)
}

/// How it ends when nothing happens.
fn run_undisturbed(layout: SampleLayout) -> (ModelState, MemoryStorage, usize) {
    let (plan, model, storage) =
        (layout.plan(), ModelDriver::new(layout.stuck_cluster(), None), MemoryStorage::default());
    run_plan(&plan, &model, &storage).expect("recovers");
    let state = model.state.borrow().clone();
    (state, storage, model.action_count())
}

#[test]
fn the_plan_recovers_and_every_effect_stays_to_its_end() {
    for layout in SampleLayout::ALL {
        let plan = layout.plan();
        let (state, _, _) = run_undisturbed(layout);
        assert!(state.running.len() == 3 && state.listed.len() == 2 && !state.key);
        assert_eq!(state.paths[&layout.beside("n1", "quorate-r1")], OLD_CLUSTER, "the old data is kept");
        let model = ModelDriver::new(state, None);
        for step in &plan.steps {
            assert!(!step.effect.is_empty(), "{} shows nothing", step.id);
            for condition in &step.effect {
                let holds = block_on(model.check(condition));
                assert_eq!(holds, CheckResult::Yes, "{}: {condition:?} holds to the end", step.id);
            }
        }
    }
}

#[test]
fn a_lost_request_or_answer_at_any_call_ends_the_same() {
    for layout in SampleLayout::ALL {
        let (wanted, _, actions) = run_undisturbed(layout);
        let plan = layout.plan();
        for number in 0..actions {
            for fault in [Fault::RequestLost(number), Fault::AnswerLost(number)] {
                let (model, storage) =
                    (ModelDriver::new(layout.stuck_cluster(), Some(fault)), MemoryStorage::default());
                if run_plan(&plan, &model, &storage).is_err() {
                    run_plan(&plan, &model, &storage).expect("resumes");
                }
                assert_eq!(*model.state.borrow(), wanted, "{fault:?}");
            }
        }
    }
}

#[test]
fn a_disk_that_fails_at_the_fsync_stops_the_run_and_its_rollback_although_the_effect_shows() {
    let layout = SampleLayout::Whole;
    let (wanted, _, actions) = run_undisturbed(layout);
    let plan = layout.plan();
    for number in 0..actions {
        let model = ModelDriver::new(layout.stuck_cluster(), Some(Fault::SyncFailed(number)));
        let storage = MemoryStorage::default();
        let stop = run_plan(&plan, &model, &storage).expect_err("the disk has failed");
        assert!(stop.to_string().contains("input/output error"), "{number}: {stop}");
        run_plan(&plan, &model, &storage).expect("resumes");
        assert_eq!(*model.state.borrow(), wanted, "{number}");
    }
    let stop_rollback = |limit| {
        let (mut model, storage) = (ModelDriver::new(layout.stuck_cluster(), None), MemoryStorage::default());
        let _ = run_process(&plan, &model, &storage, false, limit);
        let done = model.action_count();
        model.fault = Some(Fault::SyncFailed(done));
        let ended = run_process(&plan, &model, &storage, true, usize::MAX);
        (model.action_count() > done).then_some(ended)
    };
    let ends: Vec<_> = (1..actions).filter_map(stop_rollback).collect();
    assert!(!ends.is_empty() && ends.iter().all(Result::is_err), "{ends:?}");
}

#[test]
fn one_late_answer_of_a_member_that_serves_does_not_stop_the_run() {
    let layout = SampleLayout::Whole;
    let plan = layout.plan();
    let undisturbed = ModelDriver::new(layout.stuck_cluster(), None);
    run_plan(&plan, &undisturbed, &MemoryStorage::default()).expect("recovers");
    for number in 0..undisturbed.look_count() {
        let mut model = ModelDriver::new(layout.stuck_cluster(), None);
        model.late_at = Some(number);
        let ended = run_plan(&plan, &model, &MemoryStorage::default());
        assert!(ended.is_ok(), "look {number}: {ended:?}");
        assert_eq!(model.state, undisturbed.state, "look {number}");
    }
}

#[test]
fn a_journal_cut_at_any_byte_ends_the_same() {
    let layout = SampleLayout::Whole;
    let (wanted, storage, _) = run_undisturbed(layout);
    let bytes = storage.bytes();
    let plan = layout.plan();
    // The journal's own test cuts at every byte: a torn line is as if it had not been written. Here the cuts are those
    // that leave another past.
    let ends = (1..=bytes.len()).filter(|at| bytes[at - 1] == b'\n');
    for length in [0].into_iter().chain(ends.flat_map(|end| [end - 1, end, end + 9])) {
        let length = length.min(bytes.len());
        let (model, storage) =
            (ModelDriver::new(wanted.clone(), None), MemoryStorage::with_bytes(&bytes[..length]));
        run_plan(&plan, &model, &storage).expect("resumes");
        assert_eq!(*model.state.borrow(), wanted, "cut at {length}");
        assert_eq!(model.action_count(), 0, "nothing is done twice, cut at {length}");
    }
}

#[test]
fn a_kill_between_any_two_records_ends_the_same() {
    let layout = SampleLayout::Whole;
    let (wanted, _, _) = run_undisturbed(layout);
    let plan = layout.plan();
    let steps = plan.steps.len();
    for limit in 1..=steps {
        let (model, storage) = (ModelDriver::new(layout.stuck_cluster(), None), MemoryStorage::default());
        let cut = run_process(&plan, &model, &storage, false, limit);
        assert!(limit == steps || matches!(cut, Err(ExecutionError::Cancelled { .. })));
        // The last record did not reach the disk, as when it dies right before it writes.
        let bytes = storage.bytes();
        let ends: Vec<usize> = (1..bytes.len()).filter(|at| bytes[at - 1] == b'\n').collect();
        for end in ends {
            let model = ModelDriver::new(model.state.borrow().clone(), None);
            run_plan(&plan, &model, &MemoryStorage::with_bytes(&bytes[..end])).expect("resumes");
            assert_eq!(*model.state.borrow(), wanted, "killed after {limit} steps, {end} bytes kept");
        }
    }
}

#[test]
fn going_back_from_anywhere_before_a_client_writes_restores_what_was() {
    for layout in SampleLayout::ALL {
        let before = layout.stuck_cluster();
        let plan = layout.plan();
        for limit in 1..=plan.steps.len() {
            let (model, storage) = (ModelDriver::new(before.clone(), None), MemoryStorage::default());
            let _ = run_process(&plan, &model, &storage, false, limit);
            run_process(&plan, &model, &storage, true, usize::MAX).expect("goes back");
            let after = model.state.borrow();
            assert_eq!(after.running, before.running, "after {limit} steps");
            assert_eq!(after.held, before.held, "what did not run may start as before, after {limit} steps");
            for (path, what) in &before.paths {
                assert_eq!(after.paths.get(path), Some(what), "{} after {limit} steps", path.display());
            }
            drop(after);
            assert!(matches!(run_plan(&plan, &model, &storage), Err(ExecutionError::WentBack)));
        }
    }
}

#[test]
fn a_rollback_stops_on_request_and_continues_later() {
    for layout in SampleLayout::ALL {
        let (plan, before) = (layout.plan(), layout.stuck_cluster());
        let (model, storage) = (ModelDriver::new(before.clone(), None), MemoryStorage::default());
        run_plan(&plan, &model, &storage).expect("recovers");
        let began = model.action_count();
        let stopped = run_process(&plan, &model, &storage, true, 1);
        assert!(matches!(stopped, Err(ExecutionError::Cancelled { .. })), "{stopped:?}");
        assert_eq!(model.action_count(), began + 1);
        let refused = run_plan(&plan, &model, &storage).expect_err("it cannot resume");
        let mut journal = Journal::open(Box::new(storage.clone())).expect("a journal");
        let resumed = StoppedRun { plan: &plan, way: RunMode::Resume };
        let failure = resumed.explain(refused, &[], &mut journal, Timestamp::UNIX_EPOCH);
        assert!(
            failure.hints.iter().any(|hint| hint.to_string().contains("quorate recover rollback")),
            "{failure:?}"
        );
        run_process(&plan, &model, &storage, true, usize::MAX).expect("goes back");
        assert_eq!(model.state.borrow().running, before.running);
    }
}

#[test]
fn there_is_no_way_back_once_a_client_has_written() {
    for layout in SampleLayout::ALL {
        let plan = layout.plan();
        let start = plan.steps.iter().position(|step| step.id.ends_with("start-n1")).expect("a step");
        for limit in 1..=plan.steps.len() {
            let (model, storage) = (ModelDriver::new(layout.stuck_cluster(), None), MemoryStorage::default());
            let _ = run_process(&plan, &model, &storage, false, limit);
            // Before it is started, no client can write to it.
            model.state.borrow_mut().client_writes = u64::from(limit > start);
            let state = model.state.borrow().clone();
            let back = run_process(&plan, &model, &storage, true, usize::MAX);
            assert_eq!(
                matches!(back, Err(ExecutionError::NoReturn { .. })),
                limit > start,
                "after {limit} steps"
            );
            if limit > start {
                assert_eq!(*model.state.borrow(), state, "nothing is touched");
            }
        }
    }
}

#[test]
fn a_write_during_the_rollback_stops_it() {
    let layout = SampleLayout::Whole;
    let (plan, (recovered, storage, _)) = (layout.plan(), run_undisturbed(layout));
    let model = ModelDriver::new(recovered.clone(), None);
    let mut journal = Journal::open_for_plan(&plan, Box::new(storage), Timestamp::UNIX_EPOCH).expect("opens");
    let mut executor = Executor {
        plan: &plan,
        driver: &model,
        journal: &mut journal,
        clock: &|| Timestamp::UNIX_EPOCH,
        // The first event comes after the rollback has found that no client has written.
        emit: &mut |_| model.state.borrow_mut().client_writes = 1,
        cancelled: &|| false,
        gates: &[],
    };
    let back = block_on(executor.rollback(&test_consent()));
    assert!(model.action_count() > 0 && matches!(back, Err(ExecutionError::NoReturn { .. })), "{back:?}");
    let seed = Path::new("/data/n1");
    assert_eq!(model.state.borrow().paths[seed], recovered.paths[seed], "the new data stays in its place");
}

#[test]
fn a_step_without_return_can_be_left_if_it_failed() {
    let mut plan = SampleLayout::Whole.plan();
    plan.steps.truncate(1);
    plan.steps[0].undo = Undo::Impossible("clients may have written".into());
    plan.steps[0].undo_pre = vec![path_absent(LOCAL_HOST, Path::new("/written"))];
    let plan = plan.with_hash();
    let go_back = |fault, is_written: bool| {
        let mut state = SampleLayout::Whole.stuck_cluster();
        if is_written {
            state.create_path(Path::new("/written"), "").expect("it is free");
        }
        let (model, storage) = (ModelDriver::new(state, fault), MemoryStorage::default());
        let _ = run_plan(&plan, &model, &storage);
        run_process(&plan, &model, &storage, true, usize::MAX)
    };
    let failed = Some(Fault::RequestLost(0));
    assert!(go_back(failed, false).is_ok());
    assert!(matches!(go_back(failed, true), Err(ExecutionError::NoReturn { .. })));
    assert!(matches!(go_back(None, false), Err(ExecutionError::NoReturn { .. })), "it was done");
}

#[test]
fn what_somebody_undid_is_not_done_again() {
    let layout = SampleLayout::Whole;
    let plan = layout.plan();
    let (state, storage, _) = run_undisturbed(layout);
    let model = ModelDriver::new(state, None);
    model.state.borrow_mut().listed.clear();
    let stopped = run_plan(&plan, &model, &storage);
    assert!(matches!(stopped, Err(ExecutionError::Regressed { .. })), "{stopped:?}");
    assert_eq!(model.action_count(), 0);
}

#[test]
fn a_quorum_that_is_back_stops_the_run_before_anything_is_done() {
    let layout = SampleLayout::Whole;
    let plan = layout.plan();
    let mut state = layout.stuck_cluster();
    // An operator started n2 with its old data after the plan was made.
    state.running.insert("/data/n2".into());
    let (model, storage) = (ModelDriver::new(state, None), MemoryStorage::default());
    let stopped = run_plan(&plan, &model, &storage);
    assert!(matches!(stopped, Err(ExecutionError::NotAsPlanned { .. })), "{stopped:?}");
    assert_eq!(model.action_count(), 0);
}

/// Runs a process that cannot see one condition, from its `number`th look on. `None`: it has fewer looks.
fn run_blinded(
    plan: &Plan,
    state: &ModelState,
    storage: &MemoryStorage,
    back: bool,
    number: usize,
) -> Option<(ModelState, String)> {
    let mut model = ModelDriver::new(state.clone(), None);
    model.blind_from = Some(number);
    let ended = run_process(plan, &model, storage, back, usize::MAX);
    let acted = model.actions_since_blind()?;
    let what = format!("look {number}, back: {back}: {ended:?}");
    assert_eq!(acted, 0, "nothing is done after something could not be seen: {what}");
    let resumable = matches!(ended, Err(ExecutionError::CannotSee { .. } | ExecutionError::Failed { .. }));
    assert!(resumable, "it stops, and can go on later: {what}");
    let state = model.state.borrow().clone();
    Some((state, what))
}

#[test]
fn what_cannot_be_seen_stops_a_run_and_it_ends_the_same_later() {
    let layout = SampleLayout::Whole;
    let (wanted, _, _) = run_undisturbed(layout);
    let plan = layout.plan();
    for limit in (0..=plan.steps.len()).step_by(9) {
        let (model, begun) = (ModelDriver::new(layout.stuck_cluster(), None), MemoryStorage::default());
        let _ = run_process(&plan, &model, &begun, false, limit);
        let before = model.state.borrow().clone();
        for number in 0.. {
            let storage = MemoryStorage::with_bytes(&begun.bytes());
            let Some((state, what)) = run_blinded(&plan, &before, &storage, false, number) else { break };
            let model = ModelDriver::new(state, None);
            run_plan(&plan, &model, &storage).expect(&what);
            assert_eq!(*model.state.borrow(), wanted, "{what}, resumed after {limit} steps");
        }
    }
}

#[test]
fn what_cannot_be_seen_stops_the_way_back_and_it_ends_the_same_later() {
    let layout = SampleLayout::Whole;
    let plan = layout.plan();
    for limit in (1..=plan.steps.len()).step_by(6).chain([plan.steps.len()]) {
        let (model, begun) = (ModelDriver::new(layout.stuck_cluster(), None), MemoryStorage::default());
        let _ = run_process(&plan, &model, &begun, false, limit);
        let before = model.state.borrow().clone();
        run_process(&plan, &model, &MemoryStorage::with_bytes(&begun.bytes()), true, usize::MAX)
            .expect("goes back");
        let wanted = model.state.borrow().clone();
        for number in 0.. {
            let storage = MemoryStorage::with_bytes(&begun.bytes());
            let Some((state, what)) = run_blinded(&plan, &before, &storage, true, number) else { break };
            let model = ModelDriver::new(state, None);
            run_process(&plan, &model, &storage, true, usize::MAX).expect(&what);
            assert_eq!(*model.state.borrow(), wanted, "{what}, back after {limit} steps");
        }
    }
}

#[test]
fn whatever_another_operator_does_no_cluster_that_serves_is_hurt() {
    for layout in SampleLayout::ALL {
        let (_, _, actions) = run_undisturbed(layout);
        let plan = layout.plan();
        for other in [OtherOperator::StartsDeadMember, OtherOperator::RecoversByHand] {
            for after in 0..actions {
                let (model, storage) =
                    (ModelDriver::new(layout.stuck_cluster(), None), MemoryStorage::default());
                model.other.set(Some((after, other)));
                let ended = run_plan(&plan, &model, &storage);
                let resumed = run_plan(&plan, &model, &storage);
                let back = run_process(&plan, &model, &storage, true, usize::MAX);
                let what = format!("{other:?} after {after} actions: {ended:?}, {resumed:?}, {back:?}");
                assert!(model.harm.borrow().is_empty(), "{what}: {:?}", model.harm.borrow());
                let state = model.state.borrow();
                if other == OtherOperator::RecoversByHand {
                    assert_eq!(state.running.len(), 3, "{what}");
                    assert!(
                        state.running.iter().all(|dir| state.cluster_at(dir) == Some(OTHER_CLUSTER)),
                        "{what}"
                    );
                }
            }
        }
    }
}

#[test]
fn whatever_another_operator_does_during_a_rollback_no_cluster_that_serves_is_hurt() {
    for layout in SampleLayout::ALL {
        let plan = layout.plan();
        for limit in (1..=plan.steps.len()).step_by(4) {
            for after in (0..limit).step_by(2) {
                let (model, storage) =
                    (ModelDriver::new(layout.stuck_cluster(), None), MemoryStorage::default());
                let _ = run_process(&plan, &model, &storage, false, limit);
                model.other.set(Some((model.action_count() + after, OtherOperator::RecoversByHand)));
                let back = run_process(&plan, &model, &storage, true, usize::MAX);
                let again = run_process(&plan, &model, &storage, true, usize::MAX);
                let harm = model.harm.borrow();
                assert!(harm.is_empty(), "{limit} steps, {after} undone: {back:?}, {again:?}: {harm:?}");
            }
        }
    }
}

/// The journal and everything else of the run is gone, and an operator makes a new plan.
#[test]
fn a_lost_journal_is_noticed_as_long_as_the_run_is_unfinished() {
    for layout in SampleLayout::ALL {
        let plan = layout.plan();
        for limit in 0..=plan.steps.len() {
            let (model, storage) = (ModelDriver::new(layout.stuck_cluster(), None), MemoryStorage::default());
            let _ = run_process(&plan, &model, &storage, false, limit);
            let state = model.state.borrow();
            let mut situation = layout.situation();
            for name in ["n1", "n2", "n3"] {
                let left = state.find_run_files(Path::new(&format!("/data/{name}")));
                let found = left.into_iter().filter(|(_, left)| left.is_unfinished());
                let found =
                    found.map(|(run, left)| UnfinishedRun { member: name.into(), run, left, mark: None });
                situation.earlier_runs.unfinished.extend(found);
            }
            let planned = crate::recover::planner::build_plan(&situation);
            let marked = state.paths.contains_key(&layout.beside("n1", "quorate-r1.begun"));
            if marked && limit < plan.steps.len() {
                let refusal = planned.expect_err("its data may be newer");
                assert_eq!(refusal.rule, RefusalRule::Unfinished, "after {limit} steps");
            } else {
                assert!(planned.is_ok(), "after {limit} steps");
                let untouched = layout.stuck_cluster().running == state.running;
                assert!(untouched || limit == plan.steps.len(), "nothing was stopped before it was marked");
            }
        }
    }
}

#[test]
fn a_rehearsal_changes_nothing_and_finds_the_plan_fit() {
    for layout in SampleLayout::ALL {
        let plan = layout.plan();
        let model = ModelDriver::new(layout.stuck_cluster(), None);
        let rehearsed = block_on(rehearse(&plan, &model));
        assert!(rehearsed.iter().all(|step| step.describe_obstacle().is_none()), "{rehearsed:?}");
        assert_eq!((model.action_count(), &*model.state.borrow()), (0, &layout.stuck_cluster()));
    }
}
