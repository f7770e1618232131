//! The systems, and how each behaves: `properties.rs` has the questions, and one file for each system its answers.

mod consul;
mod etcd;
mod properties;
mod vault;
mod zookeeper;

pub use properties::*;

use serde::{Deserialize, Serialize};

/// Which consensus system a target runs.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize, schemars::JsonSchema,
)]
#[serde(rename_all = "kebab-case")]
pub enum BackendKind {
    Etcd,
    Zookeeper,
    Consul,
    Vault,
}

impl BackendKind {
    pub const ALL: [BackendKind; 4] =
        [BackendKind::Etcd, BackendKind::Zookeeper, BackendKind::Consul, BackendKind::Vault];

    /// What a command takes if nothing names a system.
    pub const DEFAULT: BackendKind = BackendKind::Etcd;

    pub const fn profile(self) -> &'static Profile {
        match self {
            BackendKind::Etcd => &etcd::PROFILE,
            BackendKind::Zookeeper => &zookeeper::PROFILE,
            BackendKind::Consul => &consul::PROFILE,
            BackendKind::Vault => &vault::PROFILE,
        }
    }

    /// The name used in config files, URLs and JSON.
    pub fn name(self) -> &'static str {
        self.profile().name
    }

    pub fn from_name(name: &str) -> Option<BackendKind> {
        BackendKind::ALL.into_iter().find(|backend| backend.name() == name)
    }

    /// `a, b or c`, with `quote` around each name.
    pub fn list_names(quote: &str) -> String {
        let [others @ .., last] = BackendKind::ALL.map(|backend| format!("{quote}{}{quote}", backend.name()));
        format!("{} or {last}", others.join(", "))
    }
}

/// Plans, labs and reports store only the name of the system.
pub fn find_profile(name: &str) -> Option<&'static Profile> {
    BackendKind::from_name(name).map(BackendKind::profile)
}

/// The steps of a plan store only the server's program.
pub fn find_program_profile(program: &str) -> Option<&'static Profile> {
    BackendKind::ALL.into_iter().map(BackendKind::profile).find(|profile| profile.program == program)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_two_systems_share_what_they_are_found_by() {
        for (at, backend) in BackendKind::ALL.into_iter().enumerate() {
            let one = backend.profile();
            assert_eq!(serde_json::to_value(backend).expect("JSON"), one.name);
            assert!(!one.client.ports.is_empty());
            for other in BackendKind::ALL[..at].iter().map(|other| other.profile()) {
                assert!(one.scheme != other.scheme && one.program != other.program, "{}", one.name);
                assert!(
                    one.client.ports.iter().all(|port| !other.client.ports.contains(port)),
                    "{}",
                    one.name
                );
            }
        }
    }
}
