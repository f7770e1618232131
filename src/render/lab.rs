//! Labs as people and scripts see them.

use super::Page;
use super::grid::format_grid;
use super::text::escape;
use crate::lab::state::{Lab, LabMember};
use crate::lab::{ActionEffect, ActionOutcome, LabEntry};
use crate::quote;
use serde::Serialize;

/// `lab status -o json`.
#[derive(Debug, Serialize, schemars::JsonSchema)]
pub struct LabsReport {
    /// `quorate.labs/v1`.
    pub schema: &'static str,
    /// Labs with the current state of their members.
    pub labs: Vec<Lab>,
    /// Labs whose start was interrupted: `lab down` removes them.
    pub incomplete: Vec<LabEntry>,
    /// Labs that only a newer quorate can read.
    pub newer: Vec<NewerLab>,
}

/// A lab that a newer quorate created.
#[derive(Debug, Serialize, schemars::JsonSchema)]
pub struct NewerLab {
    /// Its name.
    pub name: String,
    /// Why it cannot be read.
    pub why: String,
}

impl LabsReport {
    pub fn new(labs: Vec<Lab>, incomplete: Vec<LabEntry>, newer: Vec<NewerLab>) -> LabsReport {
        LabsReport { schema: "quorate.labs/v1", labs, incomplete, newer }
    }

    /// Writes the report as text for people.
    pub fn write(&self, page: &mut Page) {
        if self.labs.is_empty() && self.incomplete.is_empty() && self.newer.is_empty() {
            return writeln!(page, "There are no labs. Create one with `quorate lab up etcd`");
        }
        for (at, lab) in self.labs.iter().enumerate() {
            if at > 0 {
                writeln!(page);
            }
            write_lab(lab, page);
        }
        for lab in &self.newer {
            writeln!(page, "{}  {}", escape(&lab.name), escape(&lab.why));
        }
        for entry in &self.incomplete {
            writeln!(
                page,
                "{}  incomplete: its start was interrupted; remove it with: {}",
                escape(&entry.name),
                escape(&quote::command_line("quorate lab down", &[&entry.name]))
            );
        }
    }
}

/// One lab: a line, then its members.
pub fn write_lab(lab: &Lab, page: &mut Page) {
    let tls = if lab.tls.is_some() { ", TLS" } else { "" };
    let isolated = if lab.network.is_some() { ", isolated" } else { "" };
    let dir = escape(&lab.dir.display().to_string());
    writeln!(page, "{}  {} {}{tls}{isolated}  {dir}", lab.name, lab.backend, lab.version);
    if !lab.partition.is_empty() {
        let groups: Vec<String> = lab.partition.iter().map(|group| group.join(",")).collect();
        writeln!(page, "partitioned: {}", groups.join(" | "));
    }
    let row = |member: &LabMember| {
        vec![
            member.name.clone(),
            member.state.name().to_owned(),
            member.pid.map_or_else(|| "-".to_owned(), |pid| pid.to_string()),
            member.endpoint.clone(),
            escape(&member.log.strip_prefix(&lab.dir).unwrap_or(&member.log).display().to_string()),
        ]
    };
    let rows: Vec<Vec<String>> = lab.members.iter().map(row).collect();
    for line in format_grid(&["MEMBER", "STATE", "PID", "ENDPOINT", "LOG"], &rows, &[], None) {
        writeln!(page, "{line}");
    }
}

/// A new lab, and what to type next. `named`: its name and a blank, where commands
/// need it.
pub fn write_new_lab(lab: &Lab, named: &str, page: &mut Page) {
    write_lab(lab, page);
    let last = lab.members.iter().rfind(|member| !member.is_api_server()).map_or("n1", |member| &member.name);
    writeln!(page, "\nNext:");
    let config = lab.config.display().to_string();
    writeln!(page, "  {}", escape(&quote::command_line("quorate check --config", &[&config])));
    if let Some(kubeconfig) = lab.kubeconfig() {
        let file = quote::shell_join(&[kubeconfig.display().to_string()]);
        writeln!(page, "  export KUBECONFIG={}", escape(&file));
    }
    writeln!(page, "  quorate lab kill {named}{last}");
    writeln!(page, "  quorate lab down {}", lab.name);
}

/// What became of members. `verb`: `killed`, `paused`.
pub fn write_outcomes(acted: &[ActionOutcome], verb: &str, page: &mut Page) {
    for one in acted {
        match one.did {
            ActionEffect::Acted => writeln!(page, "{}: {verb}, {}", one.member, one.state.name()),
            ActionEffect::Already => writeln!(page, "{}: nothing to do, {}", one.member, one.state.name()),
        }
    }
}
