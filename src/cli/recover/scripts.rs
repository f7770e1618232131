//! A plan as scripts: one on standard output, or all of them in a directory of their own.

use super::planning::PlannedRecovery;
use crate::advice::advice;
use crate::cli::Context;
use crate::cli::runs::describe_planned_edit;
use crate::error::ErrorChain;
use crate::failure::Failure;
use crate::plan::MemberOutcome;
use crate::private;
use crate::render::script::{EtcdctlAccess, Script, render_order, render_scripts};
use crate::render::{self, Page, Style, escape};
use crate::suggest::suggest_command;
use crate::transport::tls::TlsMaterial;
use crate::transport::tls_files::read_plain_pem;
use std::fs::OpenOptions;
use std::io::Write;
use std::os::unix::fs::OpenOptionsExt;
use std::path::Path;

/// Prints the one script, or says where several go.
pub(super) fn print_script(made: &PlannedRecovery, context: &Context) -> Result<(), Failure> {
    let all = make_scripts(made)?;
    let [script] = all.as_slice() else {
        let hosts: Vec<String> = all.iter().map(|script| escape(&script.host)).collect();
        // Each plan has a random token of its own: scripts of two plans do not belong together.
        return Err(Failure::usage(format!("the plan is for {} hosts: {}", all.len(), hosts.join(", ")))
            .hint("write a script for each with `-o script --to DIR`"));
    };
    announce_config_edit(made, context);
    // A shell needs each name as it is.
    let text = script.text.as_bytes();
    Ok(if context.stdout_terminal { context.print(text) } else { context.print_raw(text) }?)
}

/// Writes everything to a directory in which none of it may exist.
pub(super) fn write_scripts(made: &PlannedRecovery, dir: &Path, context: &Context) -> Result<(), Failure> {
    let all = make_scripts(made)?;
    let plan = Page::draw(Style::FILE, |page| page.json(&made.plan))?;
    let shown = Page::draw(Style::FILE, |page| render::recover::write_plan_markdown(&made.plan, page))?;
    crate::cli::files::check_destination(dir, context)?;
    private::create_private_dir(dir)?;
    let said = render_order(&made.plan, &all);
    let files: Vec<(&str, u32, &[u8])> = all
        .iter()
        .map(|script: &Script| (script.file.as_str(), 0o700, script.text.as_bytes()))
        .chain([("ORDER.md", 0o600, said.as_bytes())])
        .chain([("plan.json", 0o600, plan.as_slice()), ("plan.md", 0o600, shown.as_slice())])
        .collect();
    if let Some((taken, ..)) = files.iter().find(|(name, ..)| dir.join(name).symlink_metadata().is_ok()) {
        return Err(Failure::refused(format!("{} exists", dir.join(taken).display()))
            .hint("give a new or empty directory: quorate does not overwrite files"));
    }
    for (name, mode, bytes) in files {
        let path = dir.join(name);
        let mut file = OpenOptions::new().write(true).create_new(true).mode(mode).open(&path)?;
        file.write_all(bytes).and_then(|()| file.sync_all())?;
        context.print(format!("{}\n", escape(&path.display().to_string())).as_bytes())?;
    }
    announce_config_edit(made, context);
    Ok(())
}

fn announce_config_edit(made: &PlannedRecovery, context: &Context) {
    if let Some(text) = describe_planned_edit(&made.plan, &made.target, context) {
        context.notify(&text);
    }
}

fn make_scripts(made: &PlannedRecovery) -> Result<Vec<Script>, Failure> {
    let tls = &made.target.tls;
    // etcdctl would fail only after the old members have been stopped.
    let is_plain =
        tls.cert.is_some() == tls.key.is_some() && TlsMaterial::load_through(tls, read_plain_pem).is_ok();
    let scripts = render_scripts(&made.plan, &EtcdctlAccess::from_target(&made.target));
    let why = "etcdctl needs the CA, the certificate and the key as three plain PEM files";
    scripts.and_then(|scripts| if is_plain { Ok(scripts) } else { Err(ErrorChain::msg(why)) }).map_err(
        |why| {
            let seed = made.plan.members.iter().find(|member| member.becomes == MemberOutcome::Seed);
            let on = seed.map_or_else(String::new, |seed| format!(" on the host of {}", seed.name));
            Failure::refused(format!("this plan cannot be written as scripts: {why}"))
            .hint(advice!("carry it out with {run}{on}: quorate is one file without \
                 dependencies", on, run = suggest_command("recover run", &made.target, &[])))
            .hint(advice!(
                "if quorate may not be copied there, recover by hand: `quorate runbook show {system}-stuck-quorum`",
                system = made.plan.backend.to_string()
            ))
        },
    )
}
