//! The config file of a lab, which every other command accepts.

use super::state::Lab;
use super::{LabError, io_error};
use crate::facts::BackendKind;
use crate::private;
use crate::quote::shell_join;
use std::fmt::Write as _;
use std::path::Path;

/// Name of the file in the lab's directory.
pub(super) const CONFIG_FILE: &str = "quorate.toml";

/// `quorate`: this program, for the commands that start and stop members.
pub(super) fn write_config(lab: &Lab, quorate: &Path) -> Result<(), LabError> {
    private::write_private_file(&lab.config, config_text(lab, quorate).as_bytes())
        .map_err(io_error("cannot write", &lab.config))
}

fn config_text(lab: &Lab, quorate: &Path) -> String {
    let mut text = format!(
        "# Lab {}: {} {}. Remove it with `quorate lab down {}`.\n",
        lab.name, lab.backend, lab.version, lab.name
    );
    let endpoints: Vec<String> = lab.endpoints().into_iter().map(quote_toml).collect();
    let _ = writeln!(text, "[clusters.{}]\nbackend = {}", lab.name, quote_toml(&lab.backend));
    let _ = writeln!(text, "endpoints = [{}]", endpoints.join(", "));
    if let Some(tls) = &lab.tls {
        let _ = writeln!(
            text,
            "tls = {{ ca = {}, cert = {}, key = {} }}",
            quote_path(&tls.ca),
            quote_path(&tls.cert),
            quote_path(&tls.key)
        );
    }
    if let Some(file) = &lab.token_file {
        let _ = writeln!(text, "auth = {{ token_file = {} }}", quote_path(file));
    }
    for member in &lab.members {
        let command = |verb: &str, options: &[&str]| {
            let program = quorate.display().to_string();
            let dir = lab.dir.display().to_string();
            let words = [&[&*program, "lab", verb, "--dir", &dir], options, &[&*member.name]].concat();
            quote_toml(&shell_join(&words.into_iter().map(str::to_owned).collect::<Vec<_>>()))
        };
        let _ = writeln!(text, "\n[clusters.{}.members.{}]", lab.name, member.name);
        let _ = writeln!(text, "endpoint = {}\nhost = {{ local = true }}", quote_toml(&member.endpoint));
        let _ = writeln!(text, "data_dir = {}", quote_path(&member.data_dir));
        let _ = writeln!(text, "log = {}", quote_path(&member.log));
        for (key, value) in &member.spec.declared {
            let _ = writeln!(text, "{key} = {}", quote_toml(value));
        }
        // Only the restore into a new cluster needs it.
        match BackendKind::from_name(&lab.backend) {
            Some(BackendKind::Etcd) => {
                _ = writeln!(text, "program = {}", quote_path(member.spec.server_program()))
            }
            Some(BackendKind::Zookeeper | BackendKind::Consul | BackendKind::Vault) | None => {}
        }
        let _ = writeln!(
            text,
            "service = {{ start = {}, stop = {}, status = {} }}",
            command("start", &[]),
            command("kill", &["--signal", "TERM"]),
            command("status", &["--member"])
        );
    }
    text
}

fn quote_path(path: &Path) -> String {
    quote_toml(&path.display().to_string())
}

fn quote_toml(text: &str) -> String {
    toml::Value::String(text.to_owned()).to_string()
}
