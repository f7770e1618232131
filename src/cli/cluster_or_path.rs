//! An operand that can name a cluster or a path. `cluster:NAME` is always the cluster, `./NAME` always the path, and a word that is
//! both is refused.

use super::Context;
use super::suggest::group_arguments;
use crate::advice::{Advice, QuorateCommand};
use crate::config::Config;
use crate::failure::Failure;
use std::path::Path;

pub(super) const CLUSTER_PREFIX: &str = "cluster:";

/// Which of several operands with the same spelling is meant.
#[derive(Debug, Clone, Copy)]
pub(super) enum Operand {
    First,
    Last,
}

/// For a last operand that the command can read as its target, and as a path that exists.
pub(super) fn check_target_or_path(word: &str, config: &Config, context: &Context) -> Result<(), Failure> {
    if config.clusters.contains_key(word) && !word.contains('/') {
        return Err(refuse_ambiguous_word(word, Operand::Last, context));
    }
    Ok(())
}

pub(super) fn refuse_ambiguous_word(word: &str, operand: Operand, context: &Context) -> Failure {
    let kind = if Path::new(word).is_dir() { "directory" } else { "file" };
    let offer = |what: &str, prefix: &str| {
        let command = QuorateCommand::from_arguments(add_prefix(&context.arguments, word, operand, prefix));
        Advice::offer(format!("for the {what}: "), command)
    };
    Failure::refused(format!("`{word}` is a cluster in the config file, and also a {kind} here"))
        .hint(offer("cluster", CLUSTER_PREFIX))
        .hint(offer(kind, "./"))
}

/// The command line with `prefix` before one operand, and without a password.
fn add_prefix(arguments: &[String], word: &str, operand: Operand, prefix: &str) -> Vec<String> {
    let (verbs, mut groups) = group_arguments(arguments);
    let operands = groups.iter_mut().filter(|group| group.len() == 1 || group[0] == "--").flatten();
    let mut same = operands.filter(|given| *given == word);
    let meant = match operand {
        Operand::First => same.next(),
        Operand::Last => same.next_back(),
    };
    if let Some(meant) = meant {
        meant.insert_str(0, prefix);
    }
    verbs.into_iter().map(str::to_owned).chain(groups.concat()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_operand_is_spelled_anew() {
        let respell = |line: &str, operand| {
            let arguments: Vec<String> = line.split(' ').map(str::to_owned).collect();
            add_prefix(&arguments, "prod", operand, "./").join(" ")
        };
        assert_eq!(
            respell("snapshot rebuild --cluster prod prod out.db", Operand::First),
            "snapshot rebuild --cluster prod ./prod out.db"
        );
        assert_eq!(respell("snapshot prune --yes -- prod", Operand::First), "snapshot prune --yes -- ./prod");
        assert_eq!(
            respell("snapshot diff prod prod --user root:secret", Operand::Last),
            "snapshot diff prod ./prod --user root:…"
        );
    }
}
