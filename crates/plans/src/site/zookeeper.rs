//! What only the place of a ZooKeeper server has.

use crate::backend::zookeeper::parse::parse_member_list;
use crate::facts::{Observed, ZookeeperConfig};
use crate::format::java::jaas::LoginModule;
use crate::plan::Ownership;
use crate::plan::kerberos::name_service;
use crate::target::Secret;
use std::collections::BTreeMap;
use std::path::PathBuf;

#[derive(Debug, Clone)]
pub struct ZookeeperSite {
    pub config: Observed<ServerConfig>,
}

impl Default for ZookeeperSite {
    fn default() -> ZookeeperSite {
        ZookeeperSite { config: Observed::unknown("neither its process nor its unit shows it") }
    }
}

/// What is added to the path of a `zoo.cfg` for a reconfiguration that is not committed yet.
pub const NEXT_DYNAMIC_SUFFIX: &str = ".dynamic.next";

/// A `zoo.cfg` with its member list.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ServerConfig {
    /// The path of the file on the host.
    pub path: PathBuf,
    /// Whether the server would read a new file at that path after a restart. A container may get a new directory each time.
    pub is_replaceable: bool,
    pub text: String,
    /// The text of its dynamic file; `None` if the list is in `text`.
    pub dynamic: Option<String>,
    /// System properties of the command line that starts the server, and of the `java.env` beside the file.
    pub properties: BTreeMap<String, String>,
    /// Whom its JAAS file lets log in; `None` if that file is not known.
    pub sasl: Option<SaslAccounts>,
    /// The owner of the directory that contains the file.
    pub dir_owner: Ownership,
    /// Whether there is a `.dynamic.next` beside it.
    pub has_next: bool,
    pub owner: Ownership,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum SaslAccounts {
    /// With the first part of its principal, such as `zookeeper`, if the file has it.
    Kerberos(Option<String>),
    /// Passwords by user.
    Digest(BTreeMap<String, Secret>),
}

impl SaslAccounts {
    pub(super) fn from_modules(modules: &[LoginModule], section: &str) -> Option<SaslAccounts> {
        let own = || modules.iter().filter(|module| module.section == section);
        if let Some(module) = own().find(|module| module.is_kerberos()) {
            // `*` takes every key of the keytab, and Java replaces `${NAME}`.
            let service = module.options.get("principal").map(|name| name_service(name));
            return Some(SaslAccounts::Kerberos(service.filter(|name| !name.contains(['*', '$']))));
        }
        let options = own().flat_map(|module| &module.options);
        let users = options
            .filter_map(|(key, value)| Some((key.strip_prefix("user_")?.to_owned(), Secret::new(value))));
        own().next().map(|_| SaslAccounts::Digest(users.collect()))
    }
}

impl ServerConfig {
    pub(crate) fn read_member_list(&self) -> Option<ZookeeperConfig> {
        parse_member_list(self.dynamic.as_deref().unwrap_or(&self.text))
    }
}
