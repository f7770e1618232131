use crate::plan::prelude::*;

/// Copies a file of this machine to a host.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SendFile {
    /// One of the plan's hosts.
    pub host: String,
    /// Absolute path.
    pub from: PathBuf,
    /// Absolute path that must be free.
    pub to: PathBuf,
    /// Permission bits.
    pub mode: u32,
}

#[async_trait(?Send)]
impl Operation for SendFile {
    fn commands(&self) -> Vec<Vec<String>> {
        vec![to_argv([
            "scp",
            "-p",
            &path_text(&self.from),
            &format!("{}:{}", self.host, path_text(&self.to)),
        ])]
    }

    /// What quorate has on its own machine is made on this one.
    fn shell(&self, _: &str) -> Option<Vec<String>> {
        let arguments = [path_text(&self.from), path_text(&self.to), format_mode(self.mode)];
        Some(vec![function_call("copy_file", &arguments.each_ref().map(String::as_str))])
    }

    fn resources(&self) -> Vec<Resource<'_>> {
        vec![Resource::BuiltPath(&self.host, &self.to)]
    }

    async fn apply(&self, driver: &LiveDriver, consent: &Consent) -> Result<(), ErrorChain> {
        let host = driver.find_host(&self.host)?;
        let content = FileContent::File(&self.from);
        let deadline = Deadline::after(TRANSFER_TIMEOUT);
        host.write_new_file(consent, &self.to, content, self.mode, deadline).await.map_err(ErrorChain::from)
    }
}
