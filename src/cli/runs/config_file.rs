//! The one place that applies a run to the config file.

use crate::cli::settings::find_config_file;
use crate::cli::{Context, block_on};
use crate::config::update::{
    ConfigEdit, ConfigText, MemberChanges, edit_config, list_strange_endpoints, replace_config_file,
};
use crate::config::{ClusterConfig, parse_config, values};
use crate::failure::Failure;
use crate::membership::MembershipChange;
use crate::plan::Plan;
use crate::plan::journal::JournalLine;
use crate::render::toml_text::{quote_key, quote_string};
use crate::target::Target;
use crate::transport::Deadline;
use crate::transport::exchange::connect_probe;
use crate::trust;
use futures_util::future::join_all;
use std::path::PathBuf;
use std::time::Duration;

/// The timeout for an endpoint that belongs to no member. It covers one repetition of a lost SYN.
const CONNECT_TIMEOUT: Duration = Duration::from_millis(1500);

pub(in crate::cli) struct UpdatedConfig {
    /// For the user, not yet escaped. Empty if nothing had to change.
    pub(in crate::cli) text: String,
    /// With the members and addresses that it has now, whether or not the file could be written.
    pub(in crate::cli) target: Target,
}

/// The update never fails, because the run has done its work.
/// `ordered` are the changes that the user has asked for, if the plan may lack some.
pub(in crate::cli) fn update_config_file(
    plan: &Plan,
    lines: &[JournalLine],
    ordered: &[MembershipChange],
    target: &Target,
    context: &Context,
) -> UpdatedConfig {
    let unchanged = |text| UpdatedConfig { text, target: target.clone() };
    // These are found again by each command.
    let is_discovered = target.found_here || target.containers.is_some();
    let Some(changes) = MemberChanges::from_run(plan, lines, target).filter(|_| !is_discovered) else {
        return unchanged(String::new());
    };
    let file = read_declaring_file(target, context);
    let described = (describe_endpoints(target), PathBuf::new());
    let (text, path) = file.as_ref().unwrap_or(&described);
    let source = ConfigText { text, path };
    match make_edit(source, changes.with_additions(ordered), plan, target) {
        Ok(None) => unchanged(String::new()),
        Ok(Some(edit)) => UpdatedConfig {
            text: match file.is_some() {
                true => write_edit(source, &edit),
                false if edit.cluster.endpoints == target.endpoints => String::new(),
                false => {
                    format!("The endpoints of the cluster are now {}.\n", edit.cluster.endpoints.join(","))
                }
            },
            target: apply_to_target(edit.cluster, target),
        },
        Err(failure) => {
            let why = failure.to_string();
            let advice = crate::advice::advice!(
                "The config file is not updated: {why}. `quorate config check` shows what to change.\n",
                why
            );
            unchanged(context.phrase_advice(&advice, target))
        }
    }
}

/// For a recovery that scripts carry out, without quorate. `None` if the file needs no change. Not yet escaped.
pub(in crate::cli) fn describe_planned_edit(
    plan: &Plan,
    target: &Target,
    context: &Context,
) -> Option<String> {
    let (text, path) = read_declaring_file(target, context)?;
    let name = path.display().to_string();
    let change = match edit_config(
        ConfigText { text: &text, path: &path },
        &target.name,
        &MemberChanges::from_plan(plan, target),
    ) {
        Ok(edit) => format!("make this change:\n{}", format_patch(&name, &text, &edit?.text)),
        Err(failure) => {
            format!("correct its members and endpoints. It cannot be edited: {}\n", failure)
        }
    };
    Some(format!("The scripts do not update {name}. When they have finished, {change}"))
}

fn format_patch(name: &str, old: &str, new: &str) -> String {
    let (old, new) = (old.replace("\r\n", "\n"), new.replace("\r\n", "\n"));
    similar::TextDiff::from_lines(&old, &new).unified_diff().context_radius(2).header(name, name).to_string()
}

/// `None` also for a pipe, which cannot be read again.
fn read_declaring_file(target: &Target, context: &Context) -> Option<(String, PathBuf)> {
    let path = find_config_file(context).filter(|path| path.is_file())?;
    let text = trust::read_config(&path, context.sudo_uid()).ok()?;
    let lacks_cluster = parse_config(&text, &path).is_ok_and(|config| {
        config.clusters.get(&target.name).is_none_or(|cluster| cluster.backend != target.backend)
    });
    (!lacks_cluster).then_some((text, path))
}

/// A target without a file, as a config file would declare it.
fn describe_endpoints(target: &Target) -> String {
    let endpoints: Vec<String> = target.endpoints.iter().map(|url| quote_string(url)).collect();
    let (name, backend) = (quote_key(&target.name), target.backend.name());
    format!("[clusters.{name}]\nbackend = \"{backend}\"\nendpoints = [{}]\n", endpoints.join(", "))
}

fn make_edit(
    source: ConfigText<'_>,
    mut changes: MemberChanges,
    plan: &Plan,
    target: &Target,
) -> Result<Option<ConfigEdit>, Failure> {
    // A plan has only the new address of a member that the operator has moved in the config file.
    if plan.purpose.is_recovery()
        && !changes.is_undone()
        && let Some(declared) = parse_config(source.text, source.path)?.clusters.get(&target.name)
    {
        changes.silent_endpoints =
            block_on(select_silent(list_strange_endpoints(declared, &changes), target))?;
    }
    edit_config(source, &target.name, &changes)
}

async fn select_silent(endpoints: Vec<String>, target: &Target) -> Vec<String> {
    let probes = endpoints.into_iter().map(async |url| {
        // Without a port, only the client of the system knows where to connect.
        let address =
            values::parse_endpoint(target.backend, &url).ok().filter(|at| at.port > 1 && !at.is_socket())?;
        connect_probe(&target.dialer, &address, Deadline::after(CONNECT_TIMEOUT))
            .await
            .is_err()
            .then_some(url)
    });
    join_all(probes).await.into_iter().flatten().collect()
}

fn write_edit(ConfigText { text, path }: ConfigText<'_>, edit: &ConfigEdit) -> String {
    let name = path.display().to_string();
    match replace_config_file(path, text, &edit.text) {
        Ok(()) if edit.summary.is_empty() => format!("Updated {name}.\n"),
        Ok(()) => format!("Updated {name}: {}.\n", edit.summary.join(", ")),
        Err(obstacle) => {
            format!(
                "{name} is not updated: {obstacle}. Make this change:\n{}",
                format_patch(&name, text, &edit.text)
            )
        }
    }
}

/// What the command has found out about a member beyond the file is kept.
fn apply_to_target(cluster: ClusterConfig, target: &Target) -> Target {
    let mut members = target.members.clone();
    members.retain(|name, _| !cluster.retired.contains_key(name));
    let retired_endpoints = cluster.list_retired_endpoints();
    for (name, declared) in cluster.members {
        if members.get(&name).is_none_or(|known| declared.host.is_some() && known.host != declared.host) {
            members.insert(name, declared);
        }
    }
    Target { endpoints: cluster.endpoints, members, retired_endpoints, ..target.clone() }
}
