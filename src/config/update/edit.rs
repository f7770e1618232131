//! The text of the config file after a run. Pure.

use super::address_list::exchange_addresses;
use super::changes::{ChangedMember, Fate, MemberChanges};
use crate::address::Address;
use crate::config::{ClusterConfig, parse_config, values};
use crate::failure::Failure;
use crate::host::HostSpec;
use crate::target::DeclaredMember;
use std::path::Path;
use toml_edit::{Array, DocumentMut, InlineTable, Item, Table, TableLike, Value};

const RETIRED: &str = "retired";
const RETIRED_ENDPOINTS: &str = "retired_endpoints";

#[derive(Clone, Copy)]
pub struct ConfigText<'a> {
    pub text: &'a str,
    /// The name of the text in messages. The file need not exist.
    pub path: &'a Path,
}

#[derive(Debug)]
pub struct ConfigEdit {
    pub text: String,
    /// What the new text declares.
    pub cluster: ClusterConfig,
    /// One phrase for each change.
    pub summary: Vec<String>,
}

/// `None` if the file is up to date, or does not have the cluster.
pub fn edit_config(
    ConfigText { text, path }: ConfigText<'_>,
    name: &str,
    changes: &MemberChanges,
) -> Result<Option<ConfigEdit>, Failure> {
    let parse = |text: &str| parse_config(text, path).map(|mut config| config.clusters.remove(name));
    let Some(declared) = parse(text)?.filter(|cluster| cluster.containers.is_none()) else { return Ok(None) };
    let mut document: DocumentMut = text.parse().map_err(|error| Failure::failed(format!("{error}")))?;
    let unedited = document.to_string();
    let clusters = document.get_mut("clusters").and_then(Item::as_table_like_mut);
    let Some(cluster) = clusters.and_then(|clusters| clusters.get_mut(name)) else { return Ok(None) };
    let is_inline = cluster.is_inline_table();
    let Some(table) = cluster.as_table_like_mut() else { return Ok(None) };
    let view = ClusterView { declared: &declared, changes };
    let mut editor = ClusterEditor { table, is_inline, view, summary: Vec::new() };
    if changes.is_undone {
        editor.undo_run()
    } else {
        editor.apply_run()
    }
    let summary = editor.summary;
    let mut edited = document.to_string();
    if edited == unedited {
        return Ok(None);
    }
    // toml_edit ends each line with a line feed.
    if text.contains("\r\n") {
        edited = edited.replace("\r\n", "\n").replace('\n', "\r\n");
    }
    Ok(parse(&edited)?.map(|cluster| ConfigEdit { text: edited, cluster, summary }))
}

/// The entries of `endpoints` that belong to no member of the run: a load balancer, another name of a member, or its former address.
pub fn list_strange_endpoints(declared: &ClusterConfig, changes: &MemberChanges) -> Vec<String> {
    let view = ClusterView { declared, changes };
    declared.endpoints.iter().filter(|url| !view.is_in_use(url) && !view.is_vacated(url)).cloned().collect()
}

/// The cluster of the file beside the members of the run.
#[derive(Clone, Copy)]
struct ClusterView<'a> {
    declared: &'a ClusterConfig,
    changes: &'a MemberChanges,
}

impl<'a> ClusterView<'a> {
    fn parse_address(&self, url: &str) -> Option<Address> {
        let address = values::parse_endpoint(self.declared.backend, url).ok()?;
        Some(Address { tls: false, host: address.host.to_ascii_lowercase(), ..address })
    }

    fn is_same_address(&self, one: &str, other: &str) -> bool {
        self.parse_address(one).is_some_and(|one| Some(one) == self.parse_address(other))
    }

    fn count_on_host(&self, member: &ChangedMember, url: &str) -> usize {
        let host = |url: &str| self.parse_address(url).map(|address| address.host);
        member.urls.iter().filter(|own| host(own).is_some() && host(own) == host(url)).count()
    }

    fn list_remaining(&self) -> impl Iterator<Item = &'a ChangedMember> + use<'a> {
        self.changes.members.iter().filter(|member| !member.fate.is_leaving())
    }

    /// By its name, else by its address.
    fn find_entry(&self, member: &ChangedMember) -> Option<(&'a String, &'a DeclaredMember)> {
        let declared = self.declared;
        let retired = || declared.retired.get_key_value(&member.name).filter(|_| member.fate.is_joining());
        let is_free = |name: &String| self.changes.members.iter().all(|other| other.name != *name);
        let at_address = || {
            let own = member.entry.endpoint.as_ref()?;
            declared.members.iter().find(|(name, entry)| {
                is_free(name) && entry.endpoint.as_ref().is_some_and(|url| self.is_same_address(url, own))
            })
        };
        let by_name = declared.members.get_key_value(&member.name);
        by_name.or_else(|| retired().map(|(name, retired)| (name, &retired.member))).or_else(at_address)
    }

    /// The entry of a lost host whose name `--replace` has given to another one.
    fn find_displaced(&self, member: &ChangedMember) -> Option<&'a DeclaredMember> {
        let (name, entry) = self.find_entry(member).filter(|_| member.fate == Fate::JoinsAsGiven)?;
        let has_other_host = entry.host.is_some() && entry.host != member.entry.host;
        (*name == member.name && has_other_host).then_some(entry)
    }

    /// The way that the file gives to a member outranks the one in the plan.
    fn find_endpoint(&self, member: &ChangedMember) -> Option<String> {
        let entry = self.find_entry(member).filter(|_| self.find_displaced(member).is_none());
        let url = entry.and_then(|(_, entry)| entry.endpoint.as_ref()).or(member.entry.endpoint.as_ref())?;
        self.parse_address(url)?;
        let scheme = self.declared.endpoints.first().and_then(|first| first.split_once("://"));
        Some(
            match scheme
                .filter(|_| !url.contains("://") && self.declared.backend.profile().client.has_key_tree)
            {
                Some((scheme, _)) => format!("{scheme}://{url}"),
                None => url.clone(),
            },
        )
    }

    /// Whether a member that the cluster has now is, or may be, at this address.
    fn is_in_use(&self, url: &str) -> bool {
        self.list_remaining().any(|member| match self.find_endpoint(member) {
            Some(own) => std::iter::once(&own).chain(&member.urls).any(|own| self.is_same_address(own, url)),
            None if member.urls.is_empty() => self.changes.members.iter().any(|old| {
                old.name == member.name && old.urls.iter().any(|own| self.is_same_address(own, url))
            }),
            None => member.fate.is_joining() && self.count_on_host(member, url) > 0,
        })
    }

    /// Whether it is the own address of a member that has left. A member may have answered at that of a load balancer, so the plan
    /// must have a second address on that host, or no other member may be there.
    fn is_vacated(&self, url: &str) -> bool {
        let is_declared = |entry: &DeclaredMember| {
            entry.endpoint.as_ref().is_some_and(|own| self.is_same_address(own, url))
        };
        let is_host_shared = self.list_remaining().any(|member| self.count_on_host(member, url) > 0);
        let is_own =
            |member: &ChangedMember| match member.urls.iter().any(|own| self.is_same_address(own, url)) {
                true => self.count_on_host(member, url) > 1,
                false => self.count_on_host(member, url) > 0 && !is_host_shared,
            };
        !self.is_in_use(url)
            && self.changes.members.iter().any(|member| match member.fate.is_leaving() {
                true => {
                    is_own(member) || self.find_entry(member).is_some_and(|(_, entry)| is_declared(entry))
                }
                false => self.find_displaced(member).is_some_and(is_declared),
            })
    }

    /// Returns the items of `urls` that `present` lacks, each once.
    fn select_missing(&self, urls: impl Iterator<Item = String>, present: &[String]) -> Vec<String> {
        let mut missing: Vec<String> = Vec::new();
        for url in urls {
            if !present.iter().chain(&missing).any(|other| self.is_same_address(other, &url)) {
                missing.push(url);
            }
        }
        missing
    }

    fn list_serving_endpoints(&self) -> impl Iterator<Item = String> {
        let serving = self.list_remaining().filter(|member| member.fate != Fate::IsLeftOut);
        serving.filter_map(|member| self.find_endpoint(member))
    }

    fn list_new_endpoints(&self) -> impl Iterator<Item = String> {
        self.list_remaining()
            .filter(|member| member.fate.is_joining())
            .filter_map(|new| self.find_endpoint(new))
    }
}

struct ClusterEditor<'a> {
    table: &'a mut dyn TableLike,
    is_inline: bool,
    view: ClusterView<'a>,
    summary: Vec<String>,
}

impl ClusterEditor<'_> {
    fn apply_run(&mut self) {
        let view = self.view;
        let ClusterView { declared, changes } = view;
        // Alone, beside all members, or beside an unknown address that answers, it is more likely a load balancer that is down.
        // Certificates may have only its name.
        let own = view.list_serving_endpoints();
        let has_moved = declared.endpoints.len() > 1
            && !view.select_missing(own, &declared.endpoints).is_empty()
            && list_strange_endpoints(declared, changes)
                .iter()
                .all(|url| changes.silent_endpoints.contains(url));
        let is_gone = |url: &String| has_moved && changes.silent_endpoints.contains(url);
        let (mut dropped, kept): (Vec<String>, Vec<String>) =
            declared.endpoints.iter().cloned().partition(|url| view.is_vacated(url) || is_gone(url));
        let names_members = !dropped.is_empty() || kept.iter().any(|url| view.is_in_use(url));
        let needs_all = kept.is_empty() || !changes.silent_endpoints.is_empty();
        let all = view.list_serving_endpoints().filter(|_| needs_all);
        let added =
            view.select_missing(view.list_new_endpoints().filter(|_| names_members).chain(all), &kept);
        if kept.is_empty() && added.is_empty() {
            dropped.clear();
        }
        self.exchange_endpoints(&dropped, &added);
        self.retire_endpoints(&dropped);
        changes.members.iter().for_each(|member| self.update_entry(member));
    }

    /// The entries of new members stay, for the next attempt.
    fn undo_run(&mut self) {
        let view = self.view;
        let ClusterView { declared, changes } = view;
        let restored = declared.retired_endpoints.get(&changes.run).cloned().unwrap_or_default();
        let is_new = |url: &String| view.list_new_endpoints().any(|new| view.is_same_address(&new, url));
        let was_shared = |url: &String| {
            let mut old = changes.members.iter().filter(|member| !member.fate.is_joining());
            old.any(|member| member.urls.iter().any(|own| view.is_same_address(own, url)))
        };
        let (dropped, kept): (Vec<String>, Vec<String>) =
            declared.endpoints.iter().cloned().partition(|url| is_new(url) && !was_shared(url));
        let added = view.select_missing(restored.iter().cloned(), &kept);
        if !kept.is_empty() || !added.is_empty() {
            self.exchange_endpoints(&dropped, &added);
        }
        self.forget_retired_endpoints(|run, _| run == changes.run);
        for (key, _) in declared.retired.iter().filter(|(_, entry)| entry.run == changes.run) {
            let name = key.strip_suffix(&format!("-before-{}", changes.run)).unwrap_or(key);
            if name != key.as_str() {
                self.retire_as(
                    name,
                    &format!("{name}-of-{}", changes.run),
                    &format!("{}-undone", changes.run),
                );
                self.rename_entry(key, name);
            }
            self.reinstate(name);
        }
    }

    fn exchange_endpoints(&mut self, dropped: &[String], added: &[String]) {
        let has_chroot = self.view.declared.backend.profile().client.has_key_tree;
        let list = self.table.get_mut("endpoints").and_then(Item::as_array_mut);
        if let Some(list) = list.filter(|_| !dropped.is_empty() || !added.is_empty()) {
            exchange_addresses(list, dropped, added, has_chroot);
            self.summary.push("new endpoints".to_owned());
        }
    }

    fn retire_endpoints(&mut self, dropped: &[String]) {
        let view = self.view;
        let new: Vec<String> = view.list_new_endpoints().collect();
        self.forget_retired_endpoints(|_, url| new.iter().any(|own| view.is_same_address(own, url)));
        if dropped.is_empty() {
            return;
        }
        let mut dotted = InlineTable::new();
        dotted.set_dotted(true);
        let by_run = self.table.entry(RETIRED_ENDPOINTS).or_insert(Item::Value(dotted.into()));
        let list = by_run.as_table_like_mut().and_then(|by_run| {
            by_run.entry(&view.changes.run).or_insert(Item::Value(Array::new().into())).as_array_mut()
        });
        list.into_iter().for_each(|list| list.extend(dropped.iter().map(String::as_str)));
    }

    /// `is_back` gets the run and the address.
    fn forget_retired_endpoints(&mut self, is_back: impl Fn(&str, &str) -> bool) {
        let Some(by_run) = self.table.get_mut(RETIRED_ENDPOINTS).and_then(Item::as_table_like_mut) else {
            return;
        };
        for (run, urls) in &self.view.declared.retired_endpoints {
            let back: Vec<String> = urls.iter().filter(|url| is_back(run, url)).cloned().collect();
            if back.is_empty() {
                continue;
            }
            if back.len() == urls.len() {
                by_run.remove(run);
            } else if let Some(list) = by_run.get_mut(run).and_then(Item::as_array_mut) {
                exchange_addresses(list, &back, &[], false);
            }
        }
        if by_run.is_empty() {
            self.table.remove(RETIRED_ENDPOINTS);
        }
    }

    fn update_entry(&mut self, member: &ChangedMember) {
        let view = self.view;
        let ClusterView { declared, changes } = view;
        let (name, run) = (&member.name, &changes.run);
        let mut entry = view.find_entry(member);
        if view.find_displaced(member).is_some() {
            self.retire_as(name, &format!("{name}-before-{run}"), run);
            entry = None;
        }
        let is_taken_over = |key: &String| {
            view.list_remaining().any(|other| view.find_entry(other).is_some_and(|(own, _)| own == key))
        };
        match (member.fate, entry) {
            (Fate::Retires, Some((key, _))) if !is_taken_over(key) => self.retire_as(key, key, run),
            (Fate::Retires | Fate::IsLeftOut, _) => {}
            (Fate::JoinsAsGiven, Some((key, _))) => {
                self.reinstate(key);
                self.complete_entry(key, member);
            }
            (Fate::Joins, Some((key, _))) => self.reinstate(key),
            (Fate::Stays, Some((key, entry))) => {
                let new = member.entry.peer_url.as_ref().filter(|_| entry.peer_url.is_some());
                if let Some(url) = new.filter(|url| entry.peer_url.as_ref() != Some(*url)) {
                    self.set_value(key, "peer_url", url.as_str().into());
                    self.summary.push(format!("new peer_url of {key}"));
                }
            }
            (Fate::JoinsAsGiven, None) => self.complete_entry(name, member),
            (Fate::Joins, None) if !declared.members.is_empty() && member.entry.endpoint.is_some() => {
                self.complete_entry(name, member);
            }
            // Beside a complete entry, quorate no longer searches this machine for a member.
            (Fate::Stays, None)
                if member.entry.host.is_some()
                    && !declared.retired.contains_key(name)
                    && changes.members.iter().any(|other| other.fate == Fate::JoinsAsGiven) =>
            {
                self.complete_entry(name, member);
            }
            (Fate::Joins | Fate::Stays, None) => {}
        }
    }

    fn find_members(&mut self) -> Option<&mut dyn TableLike> {
        self.table.get_mut("members")?.as_table_like_mut()
    }

    fn find_table(&mut self, name: &str) -> Option<&mut dyn TableLike> {
        self.find_members()?.get_mut(name)?.as_table_like_mut()
    }

    fn rename_entry(&mut self, from: &str, to: &str) {
        let Some(members) = self.find_members().filter(|_| from != to) else { return };
        let decor = members.key(from).map(|key| key.leaf_decor().clone()).unwrap_or_default();
        if let Some(entry) = members.remove(from) {
            members.entry_format(&toml_edit::Key::new(to).with_leaf_decor(decor)).or_insert(entry);
        }
    }

    fn retire_as(&mut self, name: &str, new_name: &str, run: &str) {
        if self.find_table(name).is_some() {
            self.set_value(name, RETIRED, run.into());
            self.rename_entry(name, new_name);
            self.summary.push(format!("{new_name} is retired"));
        }
    }

    fn reinstate(&mut self, name: &str) {
        if self.find_table(name).and_then(|entry| entry.remove(RETIRED)).is_some() {
            self.summary.push(format!("{name} is no longer retired"));
        }
    }

    /// A comment after the old value stays.
    fn set_value(&mut self, name: &str, key: &str, mut value: Value) {
        let Some(entry) = self.find_members().and_then(|members| members.get_mut(name)) else { return };
        if let Some(old) = entry.as_table_like_mut().and_then(|entry| entry.get_mut(key)?.as_value_mut()) {
            *value.decor_mut() = old.decor().clone();
            *old = value;
        } else if let Some(inline) = entry.as_inline_table_mut() {
            // The space before the closing brace belongs to the last value.
            if let Some((_, last)) = inline.iter_mut().last().filter(|(_, last)| has_plain_suffix(last)) {
                last.decor_mut().set_suffix("");
            }
            inline.insert(key, value);
        } else if let Some(table) = entry.as_table_mut() {
            table.insert(key, Item::Value(value));
        }
    }

    /// Creates the entry if it is missing. Of the keys that it has, only `peer_url` is replaced.
    fn complete_entry(&mut self, name: &str, member: &ChangedMember) {
        let is_new = self.find_table(name).is_none();
        if is_new {
            let mut implicit = Table::new();
            implicit.set_implicit(true);
            let empty =
                if self.is_inline { Item::Value(InlineTable::new().into()) } else { Item::Table(implicit) };
            let members = self.table.entry("members").or_insert(empty);
            if let Some(inline) = members.as_inline_table_mut() {
                inline.insert(name, InlineTable::new().into());
            } else if let Some(table) = members.as_table_mut() {
                table.insert(name, Item::Table(Table::new()));
            }
            self.summary.push(format!("{name} is added"));
        }
        let entry = DeclaredMember { endpoint: self.view.find_endpoint(member), ..member.entry.clone() };
        for (key, value) in list_values(&entry) {
            let old = self.find_table(name).and_then(|entry| entry.get(key));
            if old.is_none_or(|old| key == "peer_url" && old.as_str() != value.as_str()) {
                self.set_value(name, key, value);
                self.summary.extend((!is_new).then(|| format!("new {key} of {name}")));
            }
        }
    }
}

fn has_plain_suffix(value: &Value) -> bool {
    value.decor().suffix().and_then(|suffix| suffix.as_str()) == Some(" ")
}

fn list_values(entry: &DeclaredMember) -> Vec<(&'static str, Value)> {
    let path =
        |path: &Option<std::path::PathBuf>| path.as_ref().and_then(|path| path.to_str()).map(Value::from);
    let values = [
        ("endpoint", entry.endpoint.as_deref().map(Value::from)),
        ("peer_url", entry.peer_url.as_deref().map(Value::from)),
        ("host", entry.host.as_ref().map(to_host_value)),
        ("data_dir", path(&entry.data_dir)),
        ("wal_dir", path(&entry.wal_dir)),
        ("service", entry.service.as_ref().map(|service| InlineTable::from_iter(service.to_keys()).into())),
    ];
    values.into_iter().filter_map(|(key, value)| Some((key, value?))).collect()
}

fn to_host_value(host: &HostSpec) -> Value {
    let mut table = InlineTable::new();
    match host.ssh_destination() {
        Some(destination) => table.insert("ssh", destination.into()),
        None => table.insert("local", true.into()),
    };
    if host.uses_sudo() {
        table.insert("sudo", true.into());
    }
    table.into()
}
