//! Each command that a message spells is completed as a user gets it, and run against a config file. No server answers there, so
//! the command ends soon after it has accepted its arguments.

use super::{Parser, TextKind, is_placeholder, list_commands, read_texts, split_words};
use crate::common::{Home, url};
use quorate::facts::BackendKind;
use quorate::target::Target;
use std::collections::BTreeMap;

const USAGE: i32 = 64;

/// They start servers, load a disk, look at this machine, or do not end by themselves.
const NOT_RUN: [&str; 10] = [
    "lab",
    "drill run stuck-quorum",
    "probe disk",
    "doctor",
    "config init",
    "snapshot follow",
    "status --watch",
    "serve",
    "lock",
    "elect",
];

/// They answer with the code of a wrong argument if this machine has no run or no drill.
const NEED_EARLIER_WORK: [&str; 3] = ["recover resume", "recover rollback", "drill show"];

/// With the place of each. Help texts and runbooks have whole commands, for the clusters of their own examples.
fn list_advised_commands(parser: &Parser) -> BTreeMap<Vec<String>, String> {
    let texts = read_texts();
    let messages =
        texts.iter().filter(|text| text.kind != TextKind::Comment && !text.place.starts_with("runbooks"));
    let mut commands = BTreeMap::new();
    for text in messages {
        let is_advised =
            |command: &&str| text.kind == TextKind::Command || text.words.contains(&format!("`{command}`"));
        for command in list_commands(text, &parser.exact).into_iter().filter(is_advised) {
            commands.insert(split_words(command).split_off(1), text.place.clone());
        }
    }
    commands
}

#[test]
fn every_advised_command_takes_its_cluster_from_a_config_file() {
    let home = Home::new();
    std::fs::create_dir(home.path("backups")).expect("a directory");
    let declare = |name: &str| {
        let files = "snapshots = \"backups\"\nbaseline = \"baseline.toml\"";
        format!("[clusters.{name}]\nbackend = \"etcd\"\nendpoints = [\"{}\"]\n{files}\n", url())
    };
    // With one cluster, a command that names none would work too.
    let config = home.file("two.toml", &(declare("prod") + &declare("staging")));
    let target = Target::new("prod".to_owned(), BackendKind::Etcd, vec![url()]);

    let mut parser = Parser::new();
    let (mut ran, mut faults) = (0, Vec::new());
    for (words, place) in list_advised_commands(&parser) {
        let is = |verbs: &&str| format!("{} ", words.join(" ")).starts_with(&format!("{verbs} "));
        if NOT_RUN.iter().any(is) || words.iter().any(|word| word.contains(['{', '…'])) {
            continue;
        }
        let needs_earlier_work = NEED_EARLIER_WORK.iter().any(is);
        let words = words.iter().map(|word| if word == "CLUSTER" { "prod".to_owned() } else { word.clone() });
        let arguments = quorate::cli::complete_arguments(words.collect(), Some(&target), Some(&config));
        // A sentence can name a command without its operands.
        let line = ["quorate"].into_iter().chain(arguments.iter().map(String::as_str));
        if parser.lenient.try_get_matches_from_mut(line).is_err() {
            continue;
        }
        ran += 1;
        let result = home.run(&arguments);
        let mut placeholders = arguments.iter().filter_map(|word| word.rsplit('=').next());
        let is_about_placeholder =
            placeholders.any(|word| is_placeholder(word) && result.stderr.contains(word));
        let lacks_earlier_work = needs_earlier_work && !result.stderr.contains("cluster");
        if result.code == USAGE && !is_about_placeholder && !lacks_earlier_work {
            faults.push(format!("{place}: {}", result.describe()));
        }
    }
    assert!(faults.is_empty(), "{}", faults.join("\n"));
    assert!(ran > 80, "only {ran} commands were run");
}
