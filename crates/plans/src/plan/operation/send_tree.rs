use super::partial_path::{new_part_path, publish_dir};
use super::seed_server::{choose_owner, make_parent};
use crate::host::FileKind;
use crate::plan::Ownership;
use crate::plan::prelude::*;
use std::collections::BTreeMap;

/// Copies a file or a directory of this machine to a host. It gets its name when it is whole.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SendTree {
    /// One of the plan's hosts.
    pub host: String,
    /// Absolute path on this machine.
    pub from: PathBuf,
    /// Absolute path there that must be free.
    pub to: PathBuf,
    /// Whom it has to belong to; if that is not known, the owner of the directory above.
    pub owner: Option<Ownership>,
    /// For the directory `raft` of a Consul server: `HOST:PORT` of the voters by node id, which it gets as `peers.json`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub voters: BTreeMap<String, String>,
}

/// A server deletes `peers.json`, and makes the directory itself if it is started too early.
const MARKER: &str = "recovered-from-copy";

impl SendTree {
    /// It exists from then on.
    pub(crate) fn proof_path(&self) -> PathBuf {
        if self.voters.is_empty() { self.to.clone() } else { self.to.join(MARKER) }
    }

    /// Without `peers.info`, Consul deletes `peers.json` unread.
    fn list_new_files(&self) -> Vec<(&'static str, String)> {
        let voters = self
            .voters
            .iter()
            .map(|(id, address)| serde_json::json!({ "id": id, "address": address, "non_voter": false }));
        let peers = serde_json::Value::from_iter(voters).to_string();
        let files = [("peers.json", peers), ("peers.info", String::new()), (MARKER, String::new())];
        files.into_iter().filter(|_| !self.voters.is_empty()).collect()
    }
}

#[async_trait(?Send)]
impl Operation for SendTree {
    fn commands(&self) -> Vec<Vec<String>> {
        let to = format!("{}:{}", self.host, path_text(&self.to));
        vec![to_argv(["scp", "-pr", &path_text(&self.from), &to])]
    }

    fn resources(&self) -> Vec<Resource<'_>> {
        vec![Resource::BuiltPath(&self.host, &self.to)]
    }

    async fn apply(&self, driver: &LiveDriver, consent: &Consent) -> Result<(), ErrorChain> {
        let (here, host) = (driver.local_host()?, driver.find_host(&self.host)?);
        let work = Deadline::after(TRANSFER_TIMEOUT);
        make_parent(host, consent, &self.to, self.owner).await?;
        let (part, new_files) = (new_part_path(&self.to)?, self.list_new_files());
        let (mut open, mut mode) = (vec![(self.from.clone(), part.clone())], 0o600);
        while let Some((from, to)) = open.pop() {
            let found = here.stat(&from, work).await?;
            match found.with_context(|| format!("{} does not exist", from.display()))?.kind {
                FileKind::Directory => {
                    mode = 0o700;
                    host.make_dir(consent, &to, mode, work).await?;
                    let mut names = here.list_dir(&from, work).await?;
                    names.retain(|name| new_files.iter().all(|(own, _)| name != own));
                    open.extend(names.iter().map(|name| (from.join(name), to.join(name))));
                }
                FileKind::File => {
                    host.write_new_file(consent, &to, FileContent::File(&from), 0o600, work).await?;
                }
                FileKind::Link | FileKind::Other => {
                    bail!("{} is not a plain file", from.display());
                }
            }
        }
        for (name, text) in new_files {
            let content = FileContent::Bytes(text.as_bytes());
            host.write_new_file(consent, &part.join(name), content, 0o600, work).await?;
        }
        let owner = choose_owner(host, &self.to, self.owner).await?.map(|owner| Ownership { mode, ..owner });
        publish_dir(host, consent, &part, &self.to, owner).await
    }

    #[cfg(test)]
    fn simulate(&self, model: &mut ModelState) -> Result<(), ErrorChain> {
        model.copy_path(&self.from, &self.to)?;
        if !self.voters.is_empty() {
            model.change_replica(&self.to, |replica| {
                replica.voters = Some(self.voters.values().cloned().collect())
            });
            model.paths.insert(self.proof_path(), String::new());
        }
        Ok(())
    }
}
