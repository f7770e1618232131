//! Commands in a plan, completed so that they work for this operator as they are printed.

use crate::cli::Context;

use crate::plan::{LaterCommand, Plan};
use crate::target::{Auth, Target};
use std::path::PathBuf;

/// Names the cluster and the config file in the commands that add members later.
pub(super) fn complete_commands_to_add(mut plan: Plan, target: &Target, context: &Context) -> Plan {
    for command in plan.members.iter_mut().filter_map(|member| member.add.as_mut()) {
        if let LaterCommand::Quorate(own) = command {
            *own = context.complete_command(own, Some(target));
        }
    }
    plan.with_hash()
}

/// How etcdctl is called: the words before the options of each command. It asks for a password itself.
pub(in crate::cli) fn build_etcdctl_call(target: &Target, context: &Context) -> Vec<String> {
    let tls = &target.tls;
    let path = |file: &Option<PathBuf>| Some(context.cwd.join(file.as_ref()?).display().to_string());
    let user = match &target.auth {
        Some(Auth::Password { user, .. }) => Some(crate::address::redact_user(user).into_owned()),
        Some(Auth::Token { .. } | Auth::Sasl { .. } | Auth::Kerberos(_)) | None => None,
    };
    let options = [
        ("cacert", path(&tls.ca)),
        ("cert", path(&tls.cert)),
        ("key", path(&tls.key)),
        ("insecure-skip-tls-verify", tls.insecure_skip_verify.then(|| "true".to_owned())),
        ("user", user),
    ];
    let options: Vec<(&str, String)> =
        options.into_iter().filter_map(|(name, value)| Some((name, value?))).collect();
    // etcdctl refuses an option whose variable is set too.
    let names = ["endpoints"].into_iter().chain(options.iter().map(|(name, _)| *name));
    let variables = names.map(|name| format!("ETCDCTL_{}", name.to_uppercase().replace('-', "_")));
    let mut words: Vec<String> = variables
        .filter(|name| context.var(name).is_some())
        .flat_map(|name| ["-u".to_owned(), name])
        .collect();
    if !words.is_empty() {
        words.insert(0, "env".to_owned());
    }
    words.push("etcdctl".to_owned());
    words.extend(options.into_iter().map(|(name, value)| format!("--{name}={value}")));
    words
}
