//! A step acts on the data that the plan saw. Every planner passes its steps through here.

use super::situation::Situation;
use crate::facts::Member;
use crate::format::vault::DATABASE_FILE;
use crate::plan::{AnyOperation, Resource, SeenCopy, Step, Unmoved};

impl Situation {
    /// Requires that the copies of these members have not moved: before the first step, and before each step that stops or starts
    /// a server or replaces data. A copy is watched until the plan replaces it. Once a server runs, copies move by design, so a
    /// step then checks only the copy that it replaces. `own_term` is the first term or epoch of the recovered cluster.
    /// A copy may reach it as soon as a server has new data: an operator can start that one before the run does.
    pub(super) fn guard_positions<'m>(
        &self,
        steps: &mut [Step],
        members: impl Iterator<Item = &'m Member>,
        own_term: Option<u64>,
    ) {
        // A shell cannot read a log. Data that is replaced moves until its servers are stopped.
        if self.for_scripts || self.replaces_data {
            return;
        }
        let names: Vec<&String> = members.map(|member| &member.name).collect();
        let mut watched: Vec<&SeenCopy> =
            self.copies.iter().filter(|(name, _)| names.contains(name)).map(|(_, copy)| copy).collect();
        let mut has_started = false;
        let mut has_seeded = false;
        for (at, step) in steps.iter_mut().enumerate() {
            let resources = step.action.operation().resources();
            let (replaced, others): (Vec<&SeenCopy>, Vec<&SeenCopy>) =
                watched.iter().partition(|copy| resources.iter().any(|resource| replaces(resource, copy)));
            let changes_servers = resources.iter().any(|resource| matches!(resource, Resource::Servers(_)));
            let mut guarded = Vec::new();
            // An attempt that was killed may have moved some of the files.
            if !matches!(step.action, AnyOperation::MoveLog(_)) {
                guarded.extend(replaced.iter().copied().cloned());
            }
            if !has_started && (at == 0 || changes_servers || !replaced.is_empty()) {
                guarded.extend(others.iter().copied().cloned());
            }
            let starts = matches!(step.action, AnyOperation::StartService(_) | AnyOperation::StartAlone(_));
            if !guarded.is_empty() {
                step.pre.push(
                    Unmoved { copies: guarded, own_term: own_term.filter(|_| starts || has_seeded) }.into(),
                );
            }
            has_started |= starts;
            has_seeded |= matches!(step.action, AnyOperation::SeedServer(_) | AnyOperation::MakeServerDir(_));
            watched = others;
        }
    }
}

fn replaces(resource: &Resource<'_>, copy: &SeenCopy) -> bool {
    let (Resource::Path(host, changed) | Resource::BuiltPath(host, changed)) = resource else { return false };
    let mut dirs = std::iter::once(&copy.at.dir).chain(&copy.at.wal_dir);
    // The position of a Vault server is also in its database, which lies beside its log.
    let is_database = copy.at.dir.with_file_name(DATABASE_FILE).as_path() == *changed;
    *host == copy.at.host && (is_database || dirs.any(|dir| dir.starts_with(changed)))
}
