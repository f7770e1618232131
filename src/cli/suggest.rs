//! Commands that quorate suggests: whole, so that they can be typed as they stand. Checks and guards are pure and know
//! neither how the user names the cluster nor the config file: both are added here, by what the command line takes.

use super::Context;
use super::check::CheckArgs;
use super::check::diagnose::DiagnoseArgs;
use super::command_tree;
use super::member::MemberCommand;
use crate::address::redact_user;
use crate::advice::{Advice, NextStep, QuorateCommand, Repeat, SuggestedStep};
use crate::drill::databases::find_on_path;
use crate::render::escape;
use crate::suggest::{name_target, suggest_command};
use crate::target::Target;
use clap::{Args, Command, Subcommand};
use std::path::Path;
use std::sync::LazyLock;

/// A run stores no login, so the commands that continue, end or replace it need those of this command line.
const LOGIN_OPTIONS: [&str; 18] = [
    "--user",
    "--password-file",
    "--token-file",
    "--jaas-file",
    "--keytab",
    "--kerberos",
    "--server-principal",
    "--cacert",
    "--cert",
    "--key",
    "--server-name",
    "--keystore-password-file",
    "--truststore-password-file",
    "--insecure-skip-tls-verify",
    "--backup-user",
    "--backup-password-file",
    "--backup-token-file",
    "--identity",
];

impl Context {
    /// The one place where the commands of advice get their cluster, their config file and their logins.
    pub(super) fn complete_advice(&self, advice: &mut Advice, target: Option<&Target>) {
        advice.complete_commands(|step| match step {
            NextStep::Quorate(command) => Some(self.complete_command(command, target)),
            NextStep::Repeat(repeat) => Some(self.complete_repeat(repeat, target)),
            NextStep::OnHost(_) | NextStep::ByHand(_) => None,
        });
        let has = |program| find_on_path(self.env.get("PATH").map(String::as_str), program).is_some();
        advice.name_vault_client(|| if has("bao") && !has("vault") { "bao" } else { "vault" });
    }

    /// The text of completed advice, and its steps for JSON.
    pub(super) fn render_advice(
        &self,
        advice: &Advice,
        target: Option<&Target>,
    ) -> (String, Vec<SuggestedStep>) {
        let mut advice = advice.clone();
        self.complete_advice(&mut advice, target);
        advice.render()
    }

    /// Returns only the text of the advice.
    pub(super) fn phrase_advice(&self, advice: &Advice, target: &Target) -> String {
        self.render_advice(advice, Some(target)).0
    }

    /// Writes a message with commands to stderr.
    pub(super) fn advise(&self, advice: &Advice) {
        self.notify(&escape(&self.render_advice(advice, self.subject.get()).0));
    }

    pub(super) fn complete_command(
        &self,
        command: &QuorateCommand,
        target: Option<&Target>,
    ) -> QuorateCommand {
        let is_on_run = command.options().iter().any(|option| option.name == "--run");
        let arguments = match target.filter(|_| is_on_run && command.operands().is_empty()) {
            Some(target) => suggest_command(command.clone(), target, &[]).to_arguments(),
            None => command.to_arguments(),
        };
        let mut arguments = complete_arguments(arguments, target, self.options.config.as_deref());
        if let [first, verb, ..] = &arguments[..]
            && first == "recover"
        {
            let is_given = |name: &str| arguments.iter().any(|word| word.split('=').next() == Some(name));
            let logins = self.list_logins([first.as_str(), verb]).filter(|(name, _)| !is_given(name));
            let logins: Vec<String> = logins.map(|(_, option)| option).collect();
            arguments.splice(2..2, logins);
        }
        QuorateCommand::from_arguments(arguments)
    }

    /// Lists the login options of this command line that the verb takes.
    fn list_logins(&self, next: [&str; 2]) -> impl Iterator<Item = (&'static str, String)> {
        let (verbs, mut given) = group_arguments(&self.arguments);
        // There, `--key` selects a key of the cluster, unless it names the file of a private key.
        if verbs == ["snapshot", "restore"] {
            let has_certificate = given.iter().any(|words| name_option(words) == Some("--cert"));
            let is_file = |words: &[String]| {
                words.join("=").split_once('=').is_some_and(|(_, value)| Path::new(value).is_file())
            };
            given.retain(|words| name_option(words) != Some("--key") || has_certificate && is_file(words));
            given.iter_mut().for_each(|words| words[0] = words[0].replacen("--client-key", "--key", 1));
        }
        let next = find_command(next.into_iter()).0;
        let is_taken =
            move |name: &&str| next.get_arguments().any(|argument| argument.get_long() == Some(&name[2..]));
        LOGIN_OPTIONS.into_iter().filter(is_taken).filter_map(move |name| {
            Some((name, given.iter().find(|words| name_option(words) == Some(name))?.join("=")))
        })
    }

    fn complete_repeat(&self, repeat: &Repeat, target: Option<&Target>) -> QuorateCommand {
        let is_own = match group_arguments(&self.arguments).0[..] {
            ["recover", "plan" | "run"] => true,
            // The resumed run has ended, and the hazard is one of the new plan.
            ["recover", "resume"] => false,
            _ => repeat.accepts_hazards() || repeat.changes_list_only(),
        };
        if !is_own {
            return self.complete_command(&repeat.to_command(), target);
        }
        // The options of kubectl are not among the arguments.
        let target = target.filter(|_| self.kubectl.is_some());
        QuorateCommand::from_arguments(complete_arguments(
            change_arguments(&self.arguments, repeat),
            target,
            None,
        ))
    }
}

/// The command line with other options, and without a password.
pub(super) fn change_arguments(arguments: &[String], repeat: &Repeat) -> Vec<String> {
    let (verbs, mut groups) = group_arguments(arguments);
    let is_changed =
        |name: &str| repeat.unset.contains(&name) || repeat.set.iter().any(|option| option.name == name);
    groups.retain(|words| !name_option(words).is_some_and(is_changed));
    let end = groups.iter().position(|words| words[0] == "--").unwrap_or(groups.len());
    groups.splice(end..end, repeat.set.iter().map(|option| vec![option.to_word()]));
    verbs.into_iter().map(str::to_owned).chain(groups.concat()).collect()
}

fn name_option(words: &[String]) -> Option<&str> {
    words[0].split('=').next().filter(|name| name.starts_with("--"))
}

/// The command that these words name, and the verbs among them. Options of all commands can stand before a verb.
fn find_command<'a>(words: impl Iterator<Item = &'a str>) -> (&'static Command, Vec<(usize, &'a str)>) {
    let (mut command, mut verbs, mut is_value) = (&*ALL_COMMANDS, Vec::new(), false);
    for (at, word) in words.enumerate() {
        if let Some(verb) = command.find_subcommand(word).filter(|_| !is_value) {
            command = verb;
            verbs.push((at, word));
        }
        is_value = word.strip_prefix("--").is_some_and(|option| takes_value(&ALL_COMMANDS, option));
    }
    (command, verbs)
}

/// The verbs, and each option with its value, each operand, and all from `--` on. A user comes without a password.
pub(super) fn group_arguments(arguments: &[String]) -> (Vec<&str>, Vec<Vec<String>>) {
    let (command, verbs) = find_command(arguments.iter().map(String::as_str));
    let others = arguments.iter().enumerate().filter(|(at, _)| verbs.iter().all(|(verb, _)| verb != at));
    let (mut words, mut groups) = (others.map(|(_, word)| word.clone()), Vec::new());
    while let Some(word) = words.next() {
        let more = match word.strip_prefix("--") {
            Some("") => usize::MAX,
            Some(option) => usize::from(takes_value(command, option) || takes_value(&ALL_COMMANDS, option)),
            None => 0,
        };
        let mut group: Vec<String> = std::iter::once(word).chain(words.by_ref().take(more)).collect();
        if matches!(name_option(&group), Some("--user" | "--backup-user")) {
            group.iter_mut().for_each(|word| *word = redact_user(word).into_owned());
        }
        groups.push(group);
    }
    (verbs.into_iter().map(|(_, verb)| verb).collect(), groups)
}

static ALL_COMMANDS: LazyLock<Command> = LazyLock::new(command_tree);

/// Adds the cluster where a command takes one and names none, and the config file that was given.
pub fn complete_arguments(
    mut arguments: Vec<String>,
    target: Option<&Target>,
    config: Option<&Path>,
) -> Vec<String> {
    if target.is_none() && config.is_none() {
        return arguments;
    }
    if TAKE_ONLY_NAMES.contains(&arguments.join(" ").as_str()) {
        let declared = target.filter(|target| name_target(target) == (Vec::new(), Some(target.name.clone())));
        arguments
            .extend(declared.filter(|target| !target.name.contains("://")).map(|target| target.name.clone()));
        return add_config(arguments, config);
    }
    let Some((place, operands)) = locate_target(&arguments) else { return arguments };
    if let Some((options, name)) = target.map(name_target) {
        let name =
            name.map(|name| QuorateCommand::default().operand(name).to_arguments()).unwrap_or_default();
        if let Some(at) = arguments.iter().position(|word| word == "TARGET") {
            arguments.splice(at..=at, options.into_iter().chain(name));
        } else if !operands.has_target() {
            let missing = operands.missing().map(str::to_owned);
            arguments.splice(place..place, options.into_iter().chain(name).chain(missing));
        }
    }
    add_config(arguments, config)
}

/// Commands whose last operand can be a cluster of the config file, but no URL.
const TAKE_ONLY_NAMES: [&str; 3] = ["drill run restore", "drill run readiness", "snapshot list"];

fn add_config(mut arguments: Vec<String>, config: Option<&Path>) -> Vec<String> {
    // The config file says nothing about a cluster that is named by its URL. Peer URLs begin with `http`.
    let is_url = |word: &String| word.contains("://") && !word.starts_with('-') && !word.starts_with("http");
    let has_config = arguments.iter().any(|word| word.split('=').next() == Some("--config"));
    if let Some(path) = config.filter(|_| !arguments.iter().any(is_url) && !has_config) {
        let end = arguments.iter().position(|word| word == "--").unwrap_or(arguments.len());
        arguments.splice(end..end, ["--config".to_owned(), path.display().to_string()]);
    }
    arguments
}

/// The operands of a command that takes a cluster.
struct Operands<'a> {
    /// As the usage shows them: `TARGET`, or `[TARGET] MEMBER`.
    shape: &'a str,
    given: usize,
}

impl Operands<'_> {
    /// What the command needs beside the cluster.
    fn needed(&self) -> Option<&str> {
        self.shape.strip_prefix("[TARGET] ")
    }

    fn has_target(&self) -> bool {
        self.given > usize::from(self.needed().is_some())
    }

    fn missing(&self) -> Option<&str> {
        self.needed().filter(|_| self.given == 0)
    }
}

/// Where the cluster belongs among the arguments, and the operands from there on; `None` if the command does not take a cluster.
fn locate_target(arguments: &[String]) -> Option<(usize, Operands<'static>)> {
    let mut command = choose_tree(arguments.first()?)?;
    let mut verbs = 0;
    while let Some(verb) = arguments.get(verbs).and_then(|word| command.find_subcommand(word)) {
        command = verb;
        verbs += 1;
    }
    let (before, words) =
        command.get_positionals().enumerate().find(|(_, argument)| argument.get_id() == "targets")?;
    let shape = words.get_value_names()?.first()?.as_str();
    let given = count_operands(command, &arguments[verbs..]).checked_sub(before)?;
    Some((verbs + before, Operands { shape, given }))
}

/// A tree that has this verb; `None` for some that take no cluster. Building all commands takes a seventh of the CPU time of a
/// check, and the fixes for a cluster that serves name few of them.
fn choose_tree(verb: &str) -> Option<&'static Command> {
    static CHECK: LazyLock<Command> =
        LazyLock::new(|| Command::default().subcommand(CheckArgs::augment_args(Command::new("check"))));
    static DIAGNOSE: LazyLock<Command> =
        LazyLock::new(|| Command::default().subcommand(DiagnoseArgs::augment_args(Command::new("diagnose"))));
    static MEMBER: LazyLock<Command> = LazyLock::new(|| {
        Command::default().subcommand(MemberCommand::augment_subcommands(Command::new("member")))
    });
    match verb {
        "runbook" | "explain" => None,
        "check" => Some(&CHECK),
        "diagnose" => Some(&DIAGNOSE),
        "member" => Some(&MEMBER),
        _ => Some(&ALL_COMMANDS),
    }
}

fn count_operands(command: &Command, arguments: &[String]) -> usize {
    let mut words = arguments.iter();
    let mut count = 0;
    while let Some(word) = words.next() {
        match word.strip_prefix("--") {
            Some("") => return count + words.len(),
            Some(option) if option == "config" || takes_value(command, option) => drop(words.next()),
            Some(_) => {}
            None if word == "-v" => {}
            None if word == "-o" => drop(words.next()),
            None => count += 1,
        }
    }
    count
}

/// Whether the next word belongs to this option; `--option=value` is complete.
fn takes_value(command: &Command, option: &str) -> bool {
    let definition = command.get_arguments().find(|argument| argument.get_long() == Some(option));
    definition
        .is_some_and(|argument| argument.get_action().takes_values() && !argument.is_require_equals_set())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::facts::BackendKind;
    use crate::target::{Auth, Secret};

    fn make_target(name: &str) -> Target {
        let endpoints = vec!["https://10.0.0.1:2379".to_owned()];
        Target::new(name.to_owned(), BackendKind::Etcd, endpoints)
    }

    fn render(line: &str, advice: &Advice) -> String {
        let arguments = line.split(' ').map(str::to_owned).collect();
        Context { arguments, ..Context::from_process() }.phrase_advice(advice, &make_target("prod"))
    }

    fn complete_commands(template: &'static str, target: Option<&Target>, config: Option<&Path>) -> String {
        let mut context = Context { arguments: Vec::new(), ..Context::from_process() };
        context.options.config = config.map(Path::to_owned);
        let mut advice = Advice::from(template);
        context.complete_advice(&mut advice, target);
        let again = context.render_advice(&advice, target).0;
        assert_eq!(again, advice.to_string(), "a second completion adds nothing");
        again
    }

    #[test]
    fn a_repeated_command_keeps_the_other_options_and_no_password() {
        let advice = Advice::offer("", Repeat::with("--assume-dead", ["n2", "n3"]).and_without("--snapshot"));
        assert_eq!(
            render(
                "--config run recover plan --assume-dead n2 --snapshot f --user root:secret --restart-survivor -- -prod",
                &advice
            ),
            "`quorate recover plan --config run --user 'root:…' --restart-survivor --assume-dead=n2,n3 -- -prod`"
        );
        assert_eq!(
            render("drill run readiness prod", &advice),
            "`quorate recover run prod --assume-dead=n2,n3`"
        );
    }

    #[test]
    fn the_commands_that_end_a_run_get_the_logins_that_they_take() {
        let given = "recover run prod --token-file t --backup-token-file=old --yes";
        let end = |verb| render(given, &Advice::offer("", QuorateCommand::on_run(verb, "r1")));
        assert_eq!(
            end("resume"),
            "`quorate recover resume --token-file=t --backup-token-file=old --run=r1 prod`"
        );
    }

    #[test]
    fn the_plan_that_replaces_a_run_keeps_its_logins() {
        let given = "recover resume prod --keytab k --server-principal zk/_HOST --truststore-password-file p";
        let advice = Advice::offer("", Repeat::with("--assume-dead", ["n2"]));
        assert_eq!(
            render(given, &advice),
            "`quorate recover run --keytab=k --server-principal=zk/_HOST --truststore-password-file=p prod --assume-dead=n2`"
        );
    }

    #[test]
    fn a_command_is_completed_by_what_it_takes() {
        let complete =
            |text| complete_commands(text, Some(&make_target("prod")), Some(Path::new("my conf.toml")));
        for (text, whole) in [
            ("see `quorate check`.", "see `quorate check prod --config 'my conf.toml'`."),
            (
                "`quorate check --only wal-fsync,raft-lag`",
                "`quorate check prod --only wal-fsync,raft-lag --config 'my conf.toml'`",
            ),
            ("`quorate check prod --deep`", "`quorate check prod --deep --config 'my conf.toml'`"),
            (
                "`quorate member add --peer-urls=https://a:2380 n4`",
                "`quorate member add prod --peer-urls=https://a:2380 n4 --config 'my conf.toml'`",
            ),
            ("`quorate member remove n3`", "`quorate member remove prod n3 --config 'my conf.toml'`"),
            ("`quorate member remove prod n3`", "`quorate member remove prod n3 --config 'my conf.toml'`"),
            ("`quorate member replace`", "`quorate member replace prod MEMBER --config 'my conf.toml'`"),
            (
                "`quorate member lead TARGET OTHER`",
                "`quorate member lead prod OTHER --config 'my conf.toml'`",
            ),
            (
                "`quorate check prod --before-restart n2` && systemctl restart etcd",
                "`quorate check prod --before-restart n2 --config 'my conf.toml'` && systemctl restart etcd",
            ),
            ("`quorate check … --save-facts FILE`", "`quorate check … --save-facts FILE`"),
            ("`quorate snapshot save`", "`quorate snapshot save prod --config 'my conf.toml'`"),
            ("`quorate probe disk DIR`", "`quorate probe disk DIR`"),
            ("`quorate drill run restore`", "`quorate drill run restore prod --config 'my conf.toml'`"),
            ("`quorate explain --list` or quorate check", "`quorate explain --list` or quorate check"),
            ("`quorate check etcd://10.0.0.1:2379`", "`quorate check etcd://10.0.0.1:2379`"),
        ] {
            assert_eq!(complete(text), whole);
        }
    }

    #[test]
    fn a_cluster_without_a_name_is_given_by_its_url() {
        let complete = |text| complete_commands(text, Some(&make_target("10.0.0.1:2379")), None);
        assert_eq!(complete("`quorate check --deep`"), "`quorate check etcd+https://10.0.0.1:2379 --deep`");
        assert_eq!(complete_commands("`quorate check --deep`", None, None), "`quorate check --deep`");
        let password = Secret::new("canary");
        let auth = Some(Auth::Password { user: "root".into(), password, file: Some("my pw".into()) });
        let secured = Target { auth, ..make_target("10.0.0.1:2379") };
        assert_eq!(
            complete_commands("`quorate check`", Some(&secured), None),
            "`quorate check '--password-file=my pw' --user=root etcd+https://10.0.0.1:2379`"
        );
    }
}
