//! The operator's way from `check` to a cluster that serves.

use super::commands::Quorate;
use super::emergency::Emergency;
use super::world::World;
use crate::way_out_tests::operator::{BACKUP, Command, Fix, Options, check, read_advice};
use std::collections::BTreeSet;
use std::path::Path;

/// The limit includes `check`.
const MOST_COMMANDS: usize = 4;
/// The operator goes on after the limit, so that a long way can be told from none.
const PATIENCE: usize = 8;

impl Options {
    fn is_true(&self, world: &World) -> bool {
        let is_true = |name: &String| match name.as_str() {
            "--assume-no-jobs" => true,
            "--allow-foreign-snapshot" => !world.original.is_empty(),
            "--accept=foreign-disk" => {
                Emergency::WITH_CHOICE.contains(&world.emergency) || !self.dead.is_empty()
            }
            "--accept=second-cluster" => !world.returned.is_empty(),
            _ => false,
        };
        self.dead.iter().all(|name| world.is_dead(name))
            && self.snapshot.as_ref().is_none_or(|path| world.state.replicas.contains_key(path))
            && self.others.iter().all(is_true)
    }
}

/// The first that is true. One that names a lost host goes before one that waits for its repair.
fn choose_command(commands: Vec<Command>, quorate: &Quorate) -> Option<Command> {
    let true_ones = commands.into_iter().filter(|command| match command {
        Command::Recover(options) => options.is_true(&quorate.world),
        Command::GoOn { dead, .. } => {
            !quorate.journals.is_empty() && dead.iter().all(|name| !quorate.world.is_up(name))
        }
        // No member is repaired without a quorum.
        _ => false,
    });
    true_ones.min_by_key(|command| matches!(command, Command::GoOn { dead, .. } if dead.is_empty()))
}

/// Ends when a command succeeds. The error says how quorate has failed its operator.
pub(super) fn follow_advice(quorate: &mut Quorate) -> Result<usize, &'static str> {
    let fixes = check(&quorate.world.observe());
    quorate.world.story.push("$ check".to_owned());
    quorate.world.story.extend(fixes.iter().map(|fix| format!("  > {}", fix.text)));
    let mut commands: Vec<Command> = fixes.iter().flat_map(Fix::list_commands).collect();
    // No finding can know of a backup, and this operator knows that nothing else is left.
    if quorate.world.state.replicas.contains_key(Path::new(BACKUP)) {
        commands = vec![Command::Recover(Options { snapshot: Some(BACKUP.into()), ..Options::default() })];
    }
    let mut refusals = BTreeSet::new();
    for count in 2..=PATIENCE {
        let promises_no_loss = |line: &String| line.to_lowercase().contains("no data is lost");
        if quorate.world.has_unwanted_disk() && quorate.world.story.iter().any(promises_no_loss) {
            return Err("it says that no data is lost, although one disk would overwrite another");
        }
        let (ended, last) = match choose_command(commands, quorate) {
            Some(Command::Recover(options)) => {
                quorate.world.story.push(format!("$ {options}"));
                (quorate.run(&options), options)
            }
            Some(Command::GoOn { way, dead, .. }) => {
                quorate.world.story.push(format!("$ recover {} {dead:?}", way.name()));
                (quorate.go_on(way, &dead), Options::default())
            }
            _ if count == 2 => return Err("check advises no recovery"),
            _ => return Err("no advice can be followed"),
        };
        let Err(failure) = ended else {
            return if count > MOST_COMMANDS { Err("it takes more than four commands") } else { Ok(count) };
        };
        quorate.world.story.push(format!("  error: {}", failure));
        quorate.world.story.extend(failure.hints.iter().map(|one| format!("  > {one}")));
        // That takes no command of quorate. Offered a hazard, this operator accepts it instead.
        if failure.to_string().contains("another cluster serves at")
            && !failure.to_string().contains("hazard")
        {
            quorate.world.returned.clear();
        }
        if !refusals.insert(failure.to_string()) {
            return Err("a refusal is repeated");
        }
        commands = failure.hints.iter().flat_map(|advice| read_advice(advice, &last)).collect();
    }
    Err("it does not end")
}
