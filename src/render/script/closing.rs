//! How a script ends: what it leaves for a person to remove, and what it has done.

use super::{ScriptSet, escape};
use crate::plan::shell::{function_call, path_text, quote_word};
use crate::plan::{AnyOperation, Resource, Step, Undo};
use crate::quote::shell_join;
use std::fmt::Write as _;

impl ScriptSet<'_> {
    pub(super) fn render_end(&self, own: &[(usize, &Step)], sudo: &str) -> String {
        let mut text = String::new();
        let mut made = Vec::new();
        for (_, step) in own {
            let aside = match (&step.action, &step.undo) {
                (AnyOperation::Rename(rename), Undo::By { .. }) => Some(("Old data", &rename.to)),
                (AnyOperation::MoveLog(moved), _) => Some(("Old data", &moved.to)),
                (AnyOperation::SendFile(send), _) => Some(("Copy", &send.to)),
                (AnyOperation::CopyTree(copy), _) => Some(("Copy", &copy.to)),
                _ => None,
            };
            if let Some((what, to)) = aside.filter(|(_, to)| to.to_string_lossy().contains(".quorate-")) {
                let line = format!(
                    "{what}: {}. To delete it when you no longer need it: {sudo}{}",
                    escape(&to.display().to_string()),
                    escape(&shell_join(&["rm".into(), "-r".into(), to.display().to_string()]))
                );
                let _ = writeln!(text, "    say {}", quote_word(&line));
            }
            made.extend(step.action.operation().resources().iter().filter_map(|resource| match resource {
                Resource::BuiltPath(_, path) => Some(path_text(path)),
                Resource::Path(..) | Resource::Servers(_) | Resource::Member(_) => None,
            }));
        }
        if !made.is_empty() {
            let made: Vec<&str> = made.iter().map(String::as_str).collect();
            let _ = writeln!(text, "    {}", function_call("unfinished", &made));
        }
        let last = own.last().is_some_and(|(at, _)| at + 1 == self.plan.steps.len());
        let line = if last {
            format!(
                "{} is recovered: cluster {}.",
                escape(&self.plan.cluster),
                self.plan.new_cluster_id.as_deref().unwrap_or("")
            )
        } else {
            "All steps of this host are done.".to_owned()
        };
        let _ = writeln!(text, "    say {}", quote_word(&line));
        for advice in self
            .plan
            .list_advice_after()
            .filter(|_| last)
            .map(|(words, runbook)| format!("{words}: `{runbook}`"))
        {
            let _ = writeln!(text, "    say {}", quote_word(&advice));
        }
        text
    }
}
