use super::partial_path::{new_part_path, publish_dir};
use super::seed_server::make_parent;
use crate::plan::prelude::*;

/// Writes a new file.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct WriteFile {
    /// One of the plan's hosts.
    pub host: String,
    /// Absolute path there.
    pub path: PathBuf,
    /// Its content.
    pub text: String,
    /// Permission bits.
    pub mode: u32,
    /// Whom it has to belong to, if not to quorate's user.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub owner: Option<Ownership>,
}

#[async_trait(?Send)]
impl Operation for WriteFile {
    fn commands(&self) -> Vec<Vec<String>> {
        let path = path_text(&self.path);
        // A word with line ends cannot be typed.
        if let Some(lines) = self.text.strip_suffix('\n') {
            let script = "file=$1; shift; printf '%s\\n' \"$@\" > \"$file\"";
            return vec![to_argv(["sh", "-c", script, "sh", &path].into_iter().chain(lines.split('\n')))];
        }
        vec![to_argv(["sh", "-c", "printf %s \"$1\" > \"$2\"", "sh", &self.text, &path])]
    }

    fn shell(&self, _: &str) -> Option<Vec<String>> {
        let arguments = [&path_text(&self.path), &format_mode(self.mode), &self.text];
        Some(vec![function_call("write_file", &arguments.map(String::as_str))])
    }

    fn resources(&self) -> Vec<Resource<'_>> {
        vec![Resource::Path(&self.host, &self.path)]
    }

    async fn apply(&self, driver: &LiveDriver, consent: &Consent) -> Result<(), ErrorChain> {
        let host = driver.find_host(&self.host)?;
        let content = FileContent::Bytes(self.text.as_bytes());
        let deadline = Deadline::after(QUERY_TIMEOUT);
        let write = |path: PathBuf| async move {
            host.write_new_file(consent, &path, content, self.mode, deadline).await.map_err(ErrorChain::from)
        };
        make_parent(host, consent, &self.path, self.owner).await?;
        let Some(owner) = self.owner else { return write(self.path.clone()).await };
        let part = new_part_path(&self.path)?;
        write(part.clone()).await?;
        let owner = Ownership { mode: self.mode, ..owner };
        publish_dir(host, consent, &part, &self.path, Some(owner)).await
    }
}
