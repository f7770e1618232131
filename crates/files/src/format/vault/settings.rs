//! The settings of a server, in HCL or JSON. Blocks such as `listener` and `retry_join` can be repeated.

use crate::format::hcl::SettingsToken;
use crate::format::settings_tokens::{JsonDialect, read_tokens};
use std::collections::BTreeMap;

/// No setting that is read lies deeper.
const MAX_DEPTH: usize = 16;

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct VaultSettings {
    /// Such as `raft` or `consul`.
    pub storage: Option<String>,
    pub path: Option<String>,
    pub node_id: Option<String>,
    pub uses_wal: bool,
    pub api_address: Option<String>,
    pub cluster_address: Option<String>,
    pub listeners: Vec<TcpListener>,
    pub joins: Vec<JoinTarget>,
    /// The service that unseals it, such as `transit`.
    pub seal: Option<String>,
    pub seals: Vec<SealBlock>,
    /// Whether it has an `initialize` block. OpenBao 2.4 and later then makes a new cluster whenever it starts without data.
    pub initializes_itself: bool,
}

/// The settings of one seal service.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct SealBlock {
    /// The type of the seal, such as `transit`.
    pub kind: String,
    pub values: BTreeMap<String, String>,
}

/// The values of a seal block can be credentials, so they are not printed.
impl std::fmt::Debug for SealBlock {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("SealBlock").field("kind", &self.kind).finish_non_exhaustive()
    }
}

impl SealBlock {
    /// The URL of the Vault that is the service.
    pub fn find_transit_address(&self) -> Option<&String> {
        self.values.get("address").filter(|address| self.kind == "transit" && !address.is_empty())
    }
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct TcpListener {
    pub address: String,
    pub uses_tls: bool,
    pub cert_file: Option<String>,
    pub key_file: Option<String>,
    /// The CA file is set only if the listener requires a client certificate.
    pub client_ca_file: Option<String>,
}

/// One `retry_join`.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct JoinTarget {
    /// `None` for a query of a cloud.
    pub address: Option<String>,
    pub ca_file: Option<String>,
}

#[derive(Default)]
struct Block {
    /// The names of this block and of the blocks around it.
    names: Vec<String>,
    values: BTreeMap<String, String>,
}

impl VaultSettings {
    /// Later texts count over earlier ones, and variables over both. Other text gives no settings, but never an error.
    pub fn parse(texts: &[String], variables: &BTreeMap<String, String>) -> VaultSettings {
        let mut settings = VaultSettings::default();
        texts.iter().for_each(|text| settings.add_text(text));
        let overridden = [
            ("RAFT_PATH", &mut settings.path),
            ("RAFT_NODE_ID", &mut settings.node_id),
            ("API_ADDR", &mut settings.api_address),
            ("CLUSTER_ADDR", &mut settings.cluster_address),
            ("SEAL_TYPE", &mut settings.seal),
        ];
        for (name, setting) in overridden {
            let mut values =
                ["BAO", "VAULT"].into_iter().filter_map(|prefix| variables.get(&format!("{prefix}_{name}")));
            *setting = values.find(|value| !value.is_empty()).cloned().or(setting.take());
        }
        settings
    }

    /// A list is a block without a name for what is in it.
    fn add_text(&mut self, text: &str) {
        let mut outer: Vec<Block> = Vec::new();
        let mut block = Block::default();
        let mut names: Vec<String> = Vec::new();
        let mut is_value = false;
        for token in read_tokens(text, JsonDialect::Vault) {
            let follows_sign = std::mem::take(&mut is_value);
            match token {
                SettingsToken::Is => is_value = true,
                SettingsToken::Word(word) if follows_sign => {
                    block.values.extend(std::mem::take(&mut names).pop().map(|name| (name, word)))
                }
                SettingsToken::Word(word) => names.push(word),
                SettingsToken::Open(_) if outer.len() + block.names.len() >= MAX_DEPTH => return,
                SettingsToken::Open(_) => {
                    let names = [block.names.clone(), std::mem::take(&mut names)].concat();
                    outer.push(std::mem::replace(&mut block, Block { names, ..Block::default() }));
                }
                SettingsToken::Close(bracket) => {
                    names.clear();
                    let closed = std::mem::replace(&mut block, outer.pop().unwrap_or_default());
                    if bracket == '}' {
                        self.add_block(&closed);
                    }
                }
            }
        }
        self.add_block(&block);
    }

    fn add_block(&mut self, block: &Block) {
        let text = |name: &str| {
            block.values.get(name).filter(|value| !["", "null"].contains(&value.as_str())).cloned()
        };
        let is_on = |name: &str| {
            text(name).is_some_and(|value| ["1", "t", "true"].contains(&value.to_lowercase().as_str()))
        };
        match block.names.iter().map(String::as_str).collect::<Vec<_>>()[..] {
            [] => {
                self.api_address = text("api_addr").or(self.api_address.take());
                self.cluster_address = text("cluster_addr").or(self.cluster_address.take());
            }
            ["storage" | "backend", kind] => {
                self.storage = Some(kind.to_owned());
                (self.path, self.node_id, self.uses_wal) = (text("path"), text("node_id"), is_on("raft_wal"));
            }
            ["storage" | "backend", _, "retry_join"] => self
                .joins
                .push(JoinTarget { address: text("leader_api_addr"), ca_file: text("leader_ca_cert_file") }),
            ["listener", "tcp"] => self.listeners.push(TcpListener {
                address: text("address").unwrap_or_else(|| "127.0.0.1:8200".to_owned()),
                uses_tls: !is_on("tls_disable"),
                cert_file: text("tls_cert_file"),
                key_file: text("tls_key_file"),
                client_ca_file: text("tls_client_ca_file")
                    .filter(|_| is_on("tls_require_and_verify_client_cert")),
            }),
            ["seal", kind] if kind != "shamir" && !is_on("disabled") => {
                self.seal = Some(kind.to_owned());
                self.seals.push(SealBlock { kind: kind.to_owned(), values: block.values.clone() });
            }
            ["initialize", ..] => self.initializes_itself = true,
            _ => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_initialize_block_is_found_in_both_languages() {
        for (text, expected) in [
            (r#"initialize "audit" { request "a" { operation = "update" data = { type = "file" } } }"#, true),
            (r#"{"initialize": [{"audit": {"request": [{"a": {"path": "sys/audit/a"}}]}}]}"#, true),
            (
                r#"# initialize "audit" {}
                storage "raft" { path = "initialize" }"#,
                false,
            ),
        ] {
            assert_eq!(
                VaultSettings::parse(&[text.to_owned()], &BTreeMap::new()).initializes_itself,
                expected,
                "{text}"
            );
        }
    }

    #[test]
    fn json_has_escapes_and_repeats_a_block_by_its_key() {
        let json = r#"{"storage": {"raft": {"path": "/donn\u00e9es"}},
            "listener": {"tcp": {"address": "a:1", "tls_disable": 1.0}}, "listener": {"tcp": {"address": "b:1"}}}"#;
        let settings = VaultSettings::parse(&[json.to_owned()], &BTreeMap::new());
        assert_eq!(settings.path.as_deref(), Some("/données"));
        let listeners: Vec<_> = settings.listeners.iter().map(|one| (&*one.address, one.uses_tls)).collect();
        assert_eq!(listeners, [("a:1", false), ("b:1", true)]);
    }
}
