//! The commands of a step, as the user who logs in to its host has to type them.

use super::shell::{path_text, quote_word};
use super::{AnyOperation, Plan, Step};
use crate::host::HostSpec;
use crate::quote::{command_line, shell_join};
use std::path::Path;

impl Plan {
    pub fn uses_sudo_on(&self, host: &str) -> bool {
        self.hosts.get(host).is_some_and(HostSpec::uses_sudo)
    }

    pub fn format_commands(&self, step: &Step) -> Vec<String> {
        let lines = step.commands.iter().map(|argv| shell_join(argv));
        if !self.uses_sudo_on(&step.host) {
            return lines.collect();
        }
        let mut copy = format_copy_with_sudo(&step.action);
        lines.map(|line| copy.take().unwrap_or_else(|| format!("sudo {line}"))).collect()
    }
}

/// In the place of scp, which is the first command of these operations, and cannot become root.
fn format_copy_with_sudo(action: &AnyOperation) -> Option<String> {
    let quote = |path: &Path| quote_word(&path_text(path));
    let over_ssh = |host: &str, line: String| command_line("ssh", &[host, &line]);
    match action {
        AnyOperation::FetchTree(fetch) => {
            let read = over_ssh(&fetch.host, format!("sudo tar -chC {} .", quote(&fetch.from)));
            Some(format!("mkdir -p {to} && {read} | tar -xC {to}", to = quote(&fetch.to)))
        }
        AnyOperation::SendFile(send) => {
            let write = format!("sudo install -m {:o} /dev/stdin {}", send.mode, quote(&send.to));
            Some(format!("{} <{}", over_ssh(&send.host, write), quote(&send.from)))
        }
        AnyOperation::SeedServer(seed) => {
            // With `log_input`, the first sudo would read the archive.
            let write = format!("sudo mkdir {to} </dev/null && sudo tar -xC {to}", to = quote(&seed.to));
            Some(format!("tar -cC {} . | {}", quote(&seed.from), over_ssh(&seed.host, write)))
        }
        _ => None,
    }
}
