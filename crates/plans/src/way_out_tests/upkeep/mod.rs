//! Generated histories of upkeep with people. Between any two steps a member dies or freezes, a disk is lost, a setting is left behind,
//! a colleague begins other work, or someone types the first fix of `check`; a laptop can be lost in any step. The lock and
//! the copy of the journal are modelled.

mod cluster;
mod driver;
mod seen;

use super::operator::{Command, Fix};
use crate::error::{ErrorChain, format_err};
use crate::facts::{BackendKind, OpenRun};
use crate::plan::dice::Dice;
use crate::plan::executor::{Executor, StepEvent};
use crate::plan::journal::{self, Journal, JournalLine, JournalRecord, MemoryStorage};
use crate::plan::model::test_consent;
use crate::plan::ways_on::RunMode;
use crate::plan::{Plan, Purpose, list_held_members};
use cluster::{Cluster, Listing, Process, View, find_server, name};
use driver::Laptop;
use futures_util::FutureExt;
use jiff::Timestamp;
use seen::Work;
use std::cell::{Cell, RefCell};
use std::collections::HashMap;
use std::hash::Hash;
use std::rc::Rc;

/// Fixes that are typed at the end, until the cluster is whole.
const MOST_FIXES: usize = 16;

type Answers<K, V> = RefCell<HashMap<K, V>>;

/// What the real code has said about a state. Most states come again and again.
#[derive(Default)]
struct Known {
    plans: Answers<(View, Work), Option<Rc<Plan>>>,
    guards: Answers<(View, String), bool>,
    fixes: Answers<(View, String), Vec<Fix>>,
    /// Whether the executor judges a start, and whether `check` does.
    guards_steps: bool,
    guards_advice: bool,
}

fn remember<K: Hash + Eq, V: Clone>(answers: &Answers<K, V>, key: K, ask: impl FnOnce() -> V) -> V {
    answers.borrow_mut().entry(key).or_insert_with(ask).clone()
}

fn to_line(record: JournalRecord) -> JournalLine {
    JournalLine::new(0, Timestamp::UNIX_EPOCH, String::new(), record)
}

struct Run {
    plan: Rc<Plan>,
    /// The copy of its journal.
    lines: Vec<JournalLine>,
    turn: usize,
    is_running: bool,
    failures: usize,
    /// The old data of the member that it replaces.
    aside: Option<Vec<u32>>,
}

struct World {
    cluster: RefCell<Cluster>,
    runs: RefCell<Vec<Run>>,
    known: Rc<Known>,
    dice: RefCell<Dice>,
    /// After one of so many steps, something happens. 0: nothing does any more.
    calm: Cell<usize>,
    /// With two, no rule could keep every write.
    has_lost_disk: Cell<bool>,
    story: RefCell<Vec<String>>,
}

impl World {
    fn below(&self, limit: usize) -> usize {
        self.dice.borrow_mut().below(limit)
    }

    fn happens(&self) -> bool {
        self.calm.get() > 0 && self.below(self.calm.get()) == 0
    }

    fn tell(&self, line: String) {
        let mut story = self.story.borrow_mut();
        if !story.iter().rev().take(2).any(|last| *last == line) {
            story.push(line);
        }
    }

    fn view(&self) -> View {
        self.cluster.borrow().view.clone()
    }

    fn cause_event(&self) {
        let view = self.view();
        let at = self.below(view.servers.len());
        let process = view.servers[at].process;
        let set_process = |process, what: &str| {
            self.tell(format!("{} {what}", name(at)));
            self.cluster.borrow_mut().view.servers[at].process = process;
            self.cluster.borrow_mut().settle();
        };
        match self.below(12) {
            0..=1 => set_process(Process::Stopped, "dies"),
            2 if process == Process::Running => set_process(Process::Frozen, "freezes"),
            2..=3 if process == Process::Frozen => set_process(Process::Running, "wakes"),
            4 if process == Process::Stopped => self.lose_disk(at),
            5 if process == Process::Stopped => self.leave_setting(at),
            6 => self.begin([Work::Restart(at), Work::Replace(at), Work::RestartAll][self.below(3)]),
            7..=9 => self.type_first_fix(),
            _ => {}
        }
        self.cluster.borrow_mut().write();
    }

    fn lose_disk(&self, at: usize) {
        // A member that is being replaced has lost its data too.
        let is_only_loss = self.runs.borrow().iter().all(|run| run.plan.purpose == Purpose::Restart);
        if is_only_loss && !self.has_lost_disk.replace(true) {
            self.tell(format!("{} loses its disk", name(at)));
            self.cluster.borrow_mut().take_data(at);
        }
    }

    fn leave_setting(&self, at: usize) {
        self.tell(format!("{} gets a setting with which it leaves the others", name(at)));
        self.cluster.borrow_mut().view.servers[at].leaves_others = true;
    }

    /// Runs the command of `restart --command`. Returns whether it has succeeded.
    fn run_user_command(&self, at: usize) -> bool {
        match self.happens().then(|| self.below(3)) {
            Some(0) => self.lose_disk(at),
            Some(1) => self.leave_setting(at),
            found => return found.is_none(),
        }
        true
    }

    fn begin(&self, work: Work) {
        let is_locked = self.runs.borrow().iter().any(|run| run.is_running);
        let (backend, view) = (self.cluster.borrow().backend, self.view());
        let make = || seen::make_plan(backend, &view, work).map(Rc::new);
        let plan = (!is_locked).then(|| remember(&self.known.plans, (view.clone(), work), make)).flatten();
        self.tell(format!("{work:?}{}", if plan.is_some() { "" } else { " is refused" }));
        let Some(plan) = plan else { return };
        let run = self.runs.borrow().len();
        self.runs.borrow_mut().push(Run {
            plan,
            lines: Vec::new(),
            turn: 0,
            is_running: false,
            failures: 0,
            aside: None,
        });
        self.work_on(run, false);
    }

    /// One process, on a laptop that has only the copy of the journal.
    fn work_on(&self, run: usize, back: bool) {
        let (plan, lines, turn) = {
            let taken = &mut self.runs.borrow_mut()[run];
            (taken.turn, taken.is_running) = (taken.turn + 1, true);
            (taken.plan.clone(), taken.lines.clone(), taken.turn)
        };
        let storage = Box::new(MemoryStorage::default());
        // The executor does not read the plan of its journal, and writing it would take most of the time.
        let outline = Plan { steps: Vec::new(), ..(*plan).clone() }.with_hash();
        let mut journal =
            Journal::open_for_plan(&outline, storage, Timestamp::UNIX_EPOCH).expect("a journal");
        let first = journal.lines().len();
        lines.iter().for_each(|line| journal.append(line.record.clone(), line.time).expect("appended"));
        let life = if self.calm.get() > 0 && self.below(2) == 0 {
            self.below(plan.steps.len() * 2)
        } else {
            usize::MAX
        };
        let laptop = Laptop { world: self, run, turn, life: Cell::new(life) };
        let copy = |record: JournalRecord| {
            let taken = &mut self.runs.borrow_mut()[run];
            taken.lines.extend((taken.turn == turn).then(|| to_line(record)));
        };
        let mut emit = |event: StepEvent| {
            self.tell(format!("  {run}: {event:?}"));
            let step = match event {
                StepEvent::Done { step, .. } | StepEvent::AlreadyTrue { step } => {
                    copy(JournalRecord::Done { step: step.clone(), already: false, took_ms: 0 });
                    step
                }
                StepEvent::Undoing { step } => return copy(JournalRecord::Undoing { step }),
                StepEvent::Undone { step } => return copy(JournalRecord::Undone { step }),
                _ => return,
            };
            self.cluster.borrow_mut().write();
            while plan.steps.last().is_some_and(|last| last.id != step) && self.happens() {
                self.cause_event();
            }
        };
        let consent = test_consent();
        let clock = &|| Timestamp::UNIX_EPOCH;
        let mut executor = Executor {
            plan: &plan,
            driver: &laptop,
            journal: &mut journal,
            clock,
            emit: &mut emit,
            cancelled: &|| false,
            gates: &[&laptop],
        };
        let ended =
            async { if back { executor.rollback(&consent).await } else { executor.run(&consent).await } }
                .now_or_never();
        self.tell(format!(
            "  {run}: back: {back}: {}",
            ended.as_ref().map_or("the laptop is lost".into(), |end| format!("{end:?}"))
        ));
        let taken = &mut self.runs.borrow_mut()[run];
        if taken.turn != turn {
            return;
        }
        if matches!(ended, Some(Ok(()))) && !back && self.view().leader.is_none() {
            self.cluster.borrow_mut().harm = Some("exit code 0, and clients cannot write".into());
        }
        if journal.lines().len() == first {
            journal.append(JournalRecord::RolledBack, Timestamp::UNIX_EPOCH).expect("appended");
        }
        taken.failures += usize::from(matches!(ended, Some(Err(_))));
        (taken.lines, taken.is_running) = (journal.lines()[first..].to_vec(), false);
    }

    fn list_open_runs(&self) -> Vec<OpenRun> {
        let runs = self.runs.borrow();
        let open = runs.iter().enumerate().filter(|(_, run)| !journal::is_over(&run.lines));
        let describe = |(at, run): (usize, &Run)| OpenRun {
            operator: Some("a colleague".into()),
            is_rolling_back: journal::is_rolled_back(&run.lines),
            stopped: list_held_members(&run.plan, &run.lines),
            ..run.plan.purpose.describe_open_run(&at.to_string())
        };
        open.map(describe).collect()
    }

    /// The first that this person can follow.
    fn type_first_fix(&self) {
        let (backend, view, runs) = (self.cluster.borrow().backend, self.view(), self.list_open_runs());
        let ask = || seen::list_fixes(backend, &view, &runs, self.known.guards_advice);
        let fixes = remember(&self.known.fixes, (view.clone(), format!("{runs:?}")), ask);
        if fixes.iter().any(|fix| fix.list_commands().into_iter().any(|command| self.follow(command, fix))) {
            return;
        }
        self.tell(format!("no fix to follow in {fixes:?}"));
        // `abandon` has said to add it again.
        if let Some(at) = view.servers.iter().position(|server| server.listing == Listing::Removed) {
            self.begin(Work::Replace(at));
        }
    }

    /// Returns whether it is one for a cluster that can be repaired.
    fn follow(&self, command: Command, fix: &Fix) -> bool {
        if matches!(command, Command::Recover(_) | Command::GoOn { run: None, .. }) {
            return false;
        }
        self.tell(format!("fix for {:?}: {}", fix.member, fix.text));
        let cluster = || self.cluster.borrow_mut();
        match command {
            Command::CorrectSettings(name) => {
                cluster().view.servers[find_server(&name)].leaves_others = false
            }
            Command::ReleaseService(name) => cluster().view.servers[find_server(&name)].is_held = false,
            Command::RestartService(name) => {
                cluster().stop(find_server(&name));
                cluster().start(find_server(&name));
            }
            Command::Promote(name) => cluster().promote(find_server(&name)),
            Command::Restart(name) => self.begin(Work::Restart(find_server(&name))),
            Command::Replace(name) => self.begin(Work::Replace(find_server(&name))),
            Command::GoOn { way, run: Some(run), .. } => {
                self.take_over(run.parse().expect("a run is named by its number"), way == RunMode::Rollback);
            }
            Command::Recover(_) | Command::GoOn { run: None, .. } => {}
        }
        true
    }

    /// A command that fails offers the other ways to end the run.
    fn take_over(&self, run: usize, back: bool) {
        let failures = self.runs.borrow()[run].failures;
        if failures < 4 {
            return self.work_on(run, back || failures == 3 || failures == 0 && self.below(4) == 0);
        }
        self.tell(format!("  {run}: abandoned"));
        let taken = &mut self.runs.borrow_mut()[run];
        (taken.turn, taken.is_running) = (taken.turn + 1, false);
        taken.lines.push(to_line(JournalRecord::RolledBack));
    }
}

/// What is left of a cluster that loses all members but one during upkeep.
pub(super) struct InterruptedUpkeep {
    pub(super) members: Vec<String>,
    pub(super) voters: Vec<String>,
    pub(super) survivor: String,
    /// The writes on its disk.
    pub(super) log: Vec<u32>,
    pub(super) is_running: bool,
    pub(super) is_held: bool,
    pub(super) runs: Vec<OpenRun>,
}

/// The first history from this seed on that leaves a run unfinished. A member that the run has stopped survives more often.
pub(super) fn interrupt(backend: BackendKind, seed: u64) -> InterruptedUpkeep {
    let known = Rc::new(Known { guards_steps: true, guards_advice: true, ..Known::default() });
    let describe = |world: World| {
        let (runs, cluster) = (world.list_open_runs(), world.cluster.borrow());
        let servers = &cluster.view.servers;
        let voters: Vec<usize> =
            (0..servers.len()).filter(|at| servers[*at].listing == Listing::Voter).collect();
        let mut sound: Vec<usize> =
            voters.iter().copied().filter(|at| !cluster.logs[*at].is_empty()).collect();
        sound.extend(sound.clone().into_iter().filter(|at| servers[*at].is_held).flat_map(|at| [at; 3]));
        let at =
            *sound.get(world.below(sound.len().max(1))).filter(|_| !runs.is_empty() && voters.len() > 1)?;
        Some(InterruptedUpkeep {
            members: (0..servers.len()).map(name).collect(),
            voters: voters.into_iter().map(name).collect(),
            survivor: name(at),
            log: cluster.logs[at].clone(),
            is_running: servers[at].process != Process::Stopped,
            is_held: servers[at].is_held,
            runs,
        })
    };
    (seed..).find_map(|seed| describe(disturb(backend, &known, seed))).expect("such a history")
}

/// Begins some upkeep, and lets things happen.
fn disturb(backend: BackendKind, known: &Rc<Known>, seed: u64) -> World {
    let world = World {
        cluster: RefCell::new(Cluster::new(backend, if seed % 8 == 7 { 5 } else { 3 })),
        runs: RefCell::default(),
        known: known.clone(),
        dice: RefCell::new(Dice(seed)),
        calm: Cell::new([2, 4, 10][seed as usize % 3]),
        has_lost_disk: Cell::new(false),
        story: RefCell::default(),
    };
    let at = world.below(3);
    let work = [Work::RestartAll, Work::Upgrade, Work::Upgrade, Work::Replace(at)][world.below(4)];
    if work == Work::Replace(at) {
        world.cluster.borrow_mut().stop(at);
    }
    world.begin(work);
    (0..world.below(8)).for_each(|_| world.cause_event());
    world
}

/// The error is the story.
fn play(backend: BackendKind, known: &Rc<Known>, seed: u64) -> Result<usize, ErrorChain> {
    let world = disturb(backend, known, seed);
    world.calm.set(0);
    for server in
        world.cluster.borrow_mut().view.servers.iter_mut().filter(|one| one.process == Process::Frozen)
    {
        server.process = Process::Running;
    }
    world.cluster.borrow_mut().settle();
    let is_over = || world.cluster.borrow().is_whole() || world.cluster.borrow().harm.is_some();
    let fixes = (0..MOST_FIXES).take_while(|_| !is_over()).inspect(|_| world.type_first_fix()).count();
    let view = world.view();
    // With one disk lost and one stale, only a recovery is left, which has its own histories.
    let can_start = view.servers.iter().filter(|one| one.listing == Listing::Voter).map(|one| one.has_data);
    let needs_recovery = can_start.map(|has_data| if has_data { 1 } else { -1 }).sum::<i32>() <= 0;
    let harm = world.cluster.borrow().harm.clone();
    let dead_end = (!is_over() && !needs_recovery).then(|| "the fixes lead nowhere".to_owned());
    match harm.or(dead_end) {
        Some(why) => Err(format_err!("seed {seed}: {why}\n{}", world.story.borrow().join("\n"))),
        None => Ok(fixes),
    }
}

fn play_all(
    backend: BackendKind,
    count: u64,
    known: Known,
) -> impl Iterator<Item = Result<usize, ErrorChain>> {
    let known = Rc::new(known);
    (0..count).map(move |seed| play(backend, &known, seed))
}

fn assert_all_end_whole(backend: BackendKind, count: u64) {
    let known = Known { guards_steps: true, guards_advice: true, ..Known::default() };
    let results: Vec<_> = play_all(backend, count, known).collect();
    let mut stories: Vec<String> =
        results.iter().filter_map(|result| result.as_ref().err()).map(ErrorChain::to_string).collect();
    stories.sort_by_key(|story| (story.contains("lead nowhere"), story.len()));
    assert!(
        stories.is_empty(),
        "{} histories fail. The shortest:\n{}",
        stories.len(),
        stories[..stories.len().min(4)].join("\n\n")
    );
    let helped = results.iter().flatten().filter(|fixes| **fixes > 0).count();
    println!("{helped} of {count} needed the fixes of `check`");
    assert!(helped > results.len() / 3, "{helped}");
}

#[test]
fn the_model_finds_harm_without_the_judgement_of_a_start() {
    for backend in BackendKind::ALL {
        for (guards_steps, guards_advice) in [(true, false), (false, true)] {
            let mut results =
                play_all(backend, 1000, Known { guards_steps, guards_advice, ..Known::default() });
            assert!(
                results.any(|result| result.is_err_and(|story| story.to_string().contains("second cluster"))),
                "{backend:?}"
            );
        }
    }
}

#[test]
fn no_history_with_people_does_harm() {
    BackendKind::ALL.into_iter().for_each(|backend| assert_all_end_whole(backend, 200));
}

#[cfg(feature = "slow")]
mod matrix {
    use super::{BackendKind, assert_all_end_whole};

    #[test]
    fn ten_thousand_histories_of_etcd() {
        assert_all_end_whole(BackendKind::Etcd, 10_000);
    }

    #[test]
    fn ten_thousand_histories_of_zookeeper() {
        assert_all_end_whole(BackendKind::Zookeeper, 10_000);
    }

    #[test]
    fn ten_thousand_histories_of_consul() {
        assert_all_end_whole(BackendKind::Consul, 10_000);
    }

    #[test]
    fn ten_thousand_histories_of_vault() {
        assert_all_end_whole(BackendKind::Vault, 10_000);
    }
}
