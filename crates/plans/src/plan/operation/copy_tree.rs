use super::partial_path::new_part_path;
use crate::plan::prelude::*;

/// Copies a directory with all that belongs to it; to a name beside first, then renamed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct CopyTree {
    /// One of the plan's hosts.
    pub host: String,
    /// Absolute path.
    pub from: PathBuf,
    /// Absolute path that must be free.
    pub to: PathBuf,
    /// Where in `to` it is put, in directories that are made for it; nothing where it is `to`.
    #[serde(default, skip_serializing_if = "is_whole")]
    pub below: PathBuf,
}

#[async_trait(?Send)]
impl Operation for CopyTree {
    fn commands(&self) -> Vec<Vec<String>> {
        let to = path_text(&join_part(&self.to, &self.below));
        let copy = to_argv(["cp", "-a", &path_text(&self.from), &to]);
        let above = self.below.parent().map(|above| path_text(&join_part(&self.to, above)));
        above.map(|above| to_argv(["mkdir", "-p", "-m", "700", &above])).into_iter().chain([copy]).collect()
    }

    fn shell(&self, _: &str) -> Option<Vec<String>> {
        if !is_whole(&self.below) {
            return None;
        }
        Some(vec![function_call("copy_tree", &[&path_text(&self.from), &path_text(&self.to)])])
    }

    fn resources(&self) -> Vec<Resource<'_>> {
        vec![Resource::BuiltPath(&self.host, &self.to)]
    }

    async fn apply(&self, driver: &LiveDriver, consent: &Consent) -> Result<(), ErrorChain> {
        let host = driver.find_host(&self.host)?;
        let part = new_part_path(&self.to)?;
        // From the copy's own directory up to the one that gets the name.
        let above: Vec<&Path> = self.below.ancestors().skip(1).collect();
        for dir in above.iter().rev() {
            let dir = join_part(&part, dir);
            let made = host.make_dir(consent, &dir, 0o700, Deadline::after(QUERY_TIMEOUT)).await;
            made?;
        }
        let copy = join_part(&part, &self.below);
        let copied = host.copy_tree(consent, &self.from, &copy, Deadline::after(TRANSFER_TIMEOUT)).await;
        copied?;
        host.rename(consent, &part, &self.to, Deadline::after(QUERY_TIMEOUT)).await.map_err(ErrorChain::from)
    }

    #[cfg(test)]
    fn simulate(&self, model: &mut ModelState) -> Result<(), ErrorChain> {
        model.copy_path(&self.from, &self.to)
    }
}
