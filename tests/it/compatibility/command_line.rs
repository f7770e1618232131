//! The commands, flags, values and environment variables of the last release.

use crate::common::compatibility::names::{Names, assert_nothing_lost, find_lost_names, find_lost_output};
use crate::common::compatibility::release::find_last_release;
use clap::builder::PossibleValue;
use clap::{Arg, Command, CommandFactory};

/// What today's program accepts, in the form of `command-line.txt`.
fn list_accepted_words() -> Names {
    let mut tree = quorate::cli::App::command();
    tree.build();
    let mut names = Names::new();
    add_command(&tree, "quorate", &mut names);
    names
}

fn add_command(command: &Command, path: &str, names: &mut Names) {
    for arg in command.get_arguments() {
        let choices = arg.get_possible_values();
        let values: Vec<&str> = choices.iter().flat_map(PossibleValue::get_name_and_aliases).collect();
        if arg.is_positional() {
            names.extend(values.iter().map(|value| format!("{path} {value}")));
        }
        for flag in list_spellings(arg) {
            if arg.get_action().takes_values() {
                names.extend(values.iter().chain(&["VALUE"]).map(|value| format!("{path} {flag} {value}")));
            }
            names.insert(format!("{path} {flag}"));
        }
    }
    for below in command.get_subcommands() {
        for name in below.get_all_aliases().chain([below.get_name()]) {
            add_command(below, &format!("{path} {name}"), names);
            names.insert(format!("{path} {name}"));
        }
    }
}

fn list_spellings(arg: &Arg) -> Vec<String> {
    let long = arg.get_all_aliases().into_iter().flatten().chain(arg.get_long());
    let short = arg.get_all_short_aliases().into_iter().flatten().chain(arg.get_short());
    long.map(|name| format!("--{name}")).chain(short.map(|letter| format!("-{letter}"))).collect()
}

#[test]
fn commands_flags_and_values_are_still_accepted() {
    let today = list_accepted_words();
    let release = find_last_release();
    let mut released: Names = release.read_lines("command-line.txt").into_iter().collect();
    // The program had these flags, and its manual did not show them.
    released.retain(|line| {
        !line.starts_with("quorate backup --to ")
            && line != "quorate backup --to"
            && !line.starts_with("quorate drill run --cluster")
    });
    assert_nothing_lost(&release, &find_lost_names(&released, &today));
}

#[test]
fn a_lost_command_flag_or_value_is_named() {
    let made_up = [
        "quorate check --deep VALUE",
        "quorate check --made-up",
        "quorate check -o made-up",
        "quorate lab up made-up",
        "quorate made-up",
    ];
    let released = made_up.iter().chain(&["quorate check -o json"]).map(|line| (*line).to_owned());
    assert_eq!(find_lost_names(&released.collect(), &list_accepted_words()), made_up);
}

/// Those of the clients of etcd and Consul, and those of `lab up`, need a server: see `tests/live/compatibility/lab.rs`.
#[test]
fn variables_still_have_their_effect() {
    let release = find_last_release();
    let files = release.open_files();
    let mut invocations = files.list_invocations("");
    invocations
        .retain(|invocation| !invocation.env.is_empty() && !invocation.args.join(" ").starts_with("lab up"));
    assert!(!invocations.is_empty());
    assert_nothing_lost(&release, &find_lost_output(&files, &invocations));
}

/// The weaker test, for variables without a recorded invocation.
#[test]
fn the_program_still_contains_the_names_of_other_variables() {
    let release = find_last_release();
    let mut lost = release.read_lines("variables.txt");
    let mut grep = std::process::Command::new("grep");
    grep.env("LC_ALL", "C").args(["-aoF", &lost.join("\n"), env!("CARGO_BIN_EXE_quorate")]);
    let found = String::from_utf8(grep.output().expect("grep runs").stdout).expect("names");
    lost.retain(|name| !found.lines().any(|line| line == name));
    assert_nothing_lost(&release, &lost);
}
