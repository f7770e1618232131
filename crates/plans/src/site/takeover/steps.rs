//! One step of another machine in the words of this one. Pure.

use super::fields::{FieldKind, classify_field};
use super::surroundings::{OwnCluster, OwnMember};
use super::{LOST_SETTINGS, MISSING_DIR, UNKNOWN_PEER};
use crate::error::{ErrorChain, ErrorContext, bail, format_err};
use crate::plan::shared::{has_plain_text, visit_fields};
use crate::plan::{AnyOperation, LOCAL_HOST, PathExists, Plan, Step};
use crate::site::NEXT_DYNAMIC_SUFFIX;
use crate::site::steps::list_command_variables;
use serde_json::{Map, Value, json};
use std::collections::BTreeMap;
use std::path::{Component, Path, PathBuf};

/// Operations that only read their `from`. If that is no file of a member or of the run, it is a backup or a program of the operator.
const READERS: [&str; 7] = [
    "copy-tree",
    "extract-backup",
    "restore-vault-database",
    "seal-database",
    "seed-server",
    "send-file",
    "unpack-backup",
];
/// All permission bits but setuid.
const ALLOWED_MODE: u64 = 0o3777;

#[derive(Clone, Copy)]
pub(super) struct TakeoverDirs<'a> {
    /// The directory of the run on the earlier machine.
    pub(super) their_dir: &'a Path,
    /// The directory of the run on this machine.
    pub(super) run_dir: &'a Path,
}

pub(super) struct StepTranslation<'a> {
    own: &'a OwnCluster,
    hosts: &'a BTreeMap<String, String>,
    their_dir: &'a Path,
    run_dir: &'a Path,
    run: String,
    /// Files that only the earlier machine has.
    inputs: Vec<PathBuf>,
}

/// What is found while one step is walked through.
#[derive(Default)]
struct Findings {
    /// A peer address that this machine does not know, or a text that was left out.
    lacks: Option<&'static str>,
}

impl<'a> StepTranslation<'a> {
    pub(super) fn new(
        own: &'a OwnCluster,
        hosts: &'a BTreeMap<String, String>,
        TakeoverDirs { their_dir, run_dir }: TakeoverDirs<'a>,
        plan: &Plan,
    ) -> StepTranslation<'a> {
        let mut translation =
            StepTranslation { own, hosts, their_dir, run_dir, run: plan.run_id.clone(), inputs: Vec::new() };
        let mut inputs = Vec::new();
        visit_fields(&mut serde_json::to_value(&plan.steps).unwrap_or_default(), &mut |name, value| {
            if let Some(from) = value["from"].as_str().filter(|_| READERS.contains(&name)).map(Path::new)
                && !from.starts_with(their_dir)
                && !own.members.iter().any(|member| translation.is_path_of(member, from))
            {
                inputs.push(from.to_owned());
            }
            true
        });
        translation.inputs = inputs;
        translation
    }

    pub(super) fn translate(&self, step: &Step) -> Result<Step, ErrorChain> {
        let in_step = |why: String| format_err!("its step {} {why}", step.id);
        let mut json = serde_json::to_value(Step { commands: Vec::new(), ..step.clone() })?;
        let mut in_undo = Findings::default();
        let mut undo = json["undo"].take();
        self.translate_value(&mut undo, &mut in_undo).map_err(|error| in_step(error.to_string()))?;
        if let Some(lacks) = in_undo.lacks {
            return Err(in_step(format!("needs {lacks} to be undone")));
        }
        let mut findings = Findings::default();
        self.translate_value(&mut json, &mut findings).map_err(|error| in_step(error.to_string()))?;
        json["undo"] = undo;
        let mut step: Step = serde_json::from_value(json).map_err(|error| in_step(error.to_string()))?;
        if let Some(lacks) = findings.lacks {
            let path = self.run_dir.join(MISSING_DIR).join(lacks);
            step.pre.insert(0, PathExists { host: LOCAL_HOST.to_owned(), path }.into());
        }
        if let AnyOperation::RunCommand(command) = &mut step.action {
            let name = command.environment.get("QUORATE_MEMBER");
            let member = self
                .own
                .members
                .iter()
                .find(|member| Some(&member.name) == name && member.host.name() == command.host);
            let member = member
                .with_context(|| format!("its step {} is about a member that is not declared", step.id))?;
            command.line.clear();
            command.environment =
                list_command_variables(&self.own.name, &member.name, &member.data_dirs[0], &member.service);
        }
        step.what =
            step.what.replace(&self.their_dir.display().to_string(), &self.run_dir.display().to_string());
        step.commands = step.action.operation().commands();
        Ok(step)
    }

    fn translate_value(&self, value: &mut Value, findings: &mut Findings) -> Result<(), ErrorChain> {
        match value {
            Value::Array(items) => items.iter_mut().try_for_each(|item| self.translate_value(item, findings)),
            Value::Object(fields) => self.translate_object(fields, findings),
            _ => Ok(()),
        }
    }

    /// The paths of an object without a host are on this machine.
    fn translate_object(
        &self,
        fields: &mut Map<String, Value>,
        findings: &mut Findings,
    ) -> Result<(), ErrorChain> {
        let host = match fields.get("host").and_then(Value::as_str) {
            Some(theirs) => self.translate_host(theirs)?,
            None => LOCAL_HOST.to_owned(),
        };
        for (name, value) in fields {
            match name.as_str() {
                "service" => self.translate_service(value, &host)?,
                "environment" => {}
                "mode" if value.as_u64().is_none_or(|mode| mode & !ALLOWED_MODE != 0) => {
                    bail!("sets the setuid bit");
                }
                // It only measures, also in a directory above that of a member.
                "free-space" => {
                    value["host"] = json!(self.translate_host(value["host"].as_str().unwrap_or_default())?);
                    let path = Path::new(value["path"].as_str().unwrap_or_default());
                    value["path"] = json!(self.move_to_run_dir(path).unwrap_or_else(|| path.to_owned()));
                }
                "voters" if value.is_object() => self.translate_addresses(value, findings),
                _ => {
                    self.check_operation(name, value, findings)?;
                    self.translate_field(name, value, &host, findings)?;
                }
            }
        }
        Ok(())
    }

    fn check_operation(
        &self,
        name: &str,
        value: &mut Value,
        findings: &mut Findings,
    ) -> Result<(), ErrorChain> {
        match name {
            "write-file" if !has_plain_text(value["path"].as_str().unwrap_or_default()) => {
                value["text"] = json!("");
                findings.lacks = Some(LOST_SETTINGS);
            }
            "delete-aside" => bail!("deletes data"),
            // Docker's settings are by the name of the container.
            "hold" => {
                let before: Value =
                    serde_json::from_str(value["before"].as_str().unwrap_or_default()).unwrap_or_default();
                let mut containers =
                    before.as_object().into_iter().flatten().filter(|(_, one)| one["restart"].is_string());
                containers.try_for_each(|(name, _)| self.translate_host(name).map(drop))?;
            }
            _ => {}
        }
        Ok(())
    }

    fn translate_field(
        &self,
        name: &str,
        value: &mut Value,
        host: &str,
        findings: &mut Findings,
    ) -> Result<(), ErrorChain> {
        let text = match value {
            Value::String(text) => text,
            Value::Array(items) => {
                return items
                    .iter_mut()
                    .try_for_each(|item| self.translate_field(name, item, host, findings));
            }
            _ => return self.translate_value(value, findings),
        };
        match classify_field(name).with_context(|| format!("has the unknown field `{name}`"))? {
            FieldKind::Text => {}
            FieldKind::Host => *text = self.translate_host(text)?,
            FieldKind::Path => *value = json!(self.translate_path(Path::new(text), host)?),
            FieldKind::RelativePath if is_plain(Path::new(text)) && !text.starts_with('/') => {}
            FieldKind::RelativePath => bail!("leaves its directory with {text}"),
            FieldKind::ClientAddress if self.own.knows_address(text) => {}
            FieldKind::ClientAddress => {
                bail!("connects to {text}, which is not an address of a known member");
            }
            FieldKind::PeerAddress => self.translate_addresses(value, findings),
            FieldKind::Program => *value = json!(self.find_program(name, host)),
        }
        Ok(())
    }

    fn translate_host(&self, theirs: &str) -> Result<String, ErrorChain> {
        self.hosts
            .get(theirs)
            .cloned()
            .with_context(|| format!("works on {theirs}, which is not the host of a declared member"))
    }

    /// One address, `NAME=URL,…`, or addresses by id.
    fn translate_addresses(&self, value: &Value, findings: &mut Findings) {
        let texts =
            value.as_object().into_iter().flat_map(Map::values).chain([value]).filter_map(Value::as_str);
        let mut addresses =
            texts.flat_map(|text| text.split(',')).map(|pair| pair.rsplit('=').next().unwrap_or(pair));
        if !addresses.all(|address| self.own.knows_address(address)) {
            findings.lacks = Some(UNKNOWN_PEER);
        }
    }

    fn list_members_on(&self, host: &str) -> impl Iterator<Item = &'a OwnMember> {
        self.own.members.iter().filter(move |member| member.host.name() == host)
    }

    /// How a process is recognised stays as it was planned: it starts nothing.
    fn translate_service(&self, service: &mut Value, host: &str) -> Result<(), ErrorChain> {
        let trace = &service["trace"];
        let data_dir = Path::new(trace["data_dir"].as_str().or(trace["path"].as_str()).unwrap_or_default());
        let member =
            self.list_members_on(host).find(|member| member.data_dirs.iter().any(|own| own == data_dir));
        let member = member.with_context(|| {
            format!(
                "uses a server with the data directory {} on {host}, which is not declared",
                data_dir.display()
            )
        })?;
        service["manager"] = json!(member.service);
        Ok(())
    }

    fn find_program(&self, field: &str, host: &str) -> PathBuf {
        let of_member =
            |member: &OwnMember| if field == "tool" { member.tool.clone() } else { member.program.clone() };
        let local = self.own.local_program.clone().filter(|_| field == "program" && host == LOCAL_HOST);
        let found = self.list_members_on(host).find_map(of_member).or(local);
        // Nothing can be put there: it would be run.
        found.unwrap_or_else(|| Path::new("/dev/null").join(if field == "tool" { "etcdutl" } else { "etcd" }))
    }

    fn move_to_run_dir(&self, path: &Path) -> Option<PathBuf> {
        Some(crate::plan::part::join_part(self.run_dir, path.strip_prefix(self.their_dir).ok()?))
    }

    fn translate_path(&self, path: &Path, host: &str) -> Result<PathBuf, ErrorChain> {
        let refuse =
            || format_err!("works on {} on {host}, which is not a path of a declared member", path.display());
        if !is_plain(path) {
            return Err(refuse());
        }
        if let Some(moved) = self.move_to_run_dir(path) {
            let is_journal = moved.parent() == Some(self.run_dir) && !is_step_file(&moved);
            // An earlier step could make what a later one must not find.
            let is_blocker = !super::is_missing_file(&moved);
            return if is_journal || is_blocker { Err(refuse()) } else { Ok(moved) };
        }
        if self.list_members_on(host).any(|member| self.is_path_of(member, path)) {
            return Ok(path.to_owned());
        }
        let input = self.inputs.iter().find(|input| path.starts_with(input)).ok_or_else(refuse)?;
        let below = path.strip_prefix(input.parent().unwrap_or(input)).map_err(|_| refuse())?;
        Ok(self.run_dir.join(MISSING_DIR).join(below))
    }

    /// In one of its directories, or in what this run has beside one.
    fn is_path_of(&self, member: &OwnMember, path: &Path) -> bool {
        member.data_dirs.iter().chain(&member.other_paths).any(|own| {
            let beside = own.parent().and_then(|dir| path.strip_prefix(dir).ok()?.iter().next()?.to_str());
            let rest = beside
                .zip(own.file_name().and_then(|name| name.to_str()))
                .and_then(|(name, own)| name.strip_prefix(own));
            let rest = rest.map(|rest| rest.strip_prefix(NEXT_DYNAMIC_SUFFIX).unwrap_or(rest));
            rest.is_some_and(|rest| {
                rest.is_empty()
                    || rest.strip_prefix(".quorate-").is_some_and(|rest| rest.starts_with(&self.run))
            })
        })
    }
}

fn is_plain(path: &Path) -> bool {
    path.components().all(|part| matches!(part, Component::Normal(_) | Component::RootDir))
}

/// Not the journal, the plan or the token.
fn is_step_file(path: &Path) -> bool {
    let name = path.file_name().and_then(|name| name.to_str()).unwrap_or_default();
    !name.starts_with(crate::plan::journal::JOURNAL_FILE) && !["plan.json", "holder"].contains(&name)
}
