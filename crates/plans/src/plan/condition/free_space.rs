use crate::plan::driver::free_space_near;
use crate::plan::prelude::*;
use crate::value::format_bytes;

/// So many bytes can be written to the file system of an existing path.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct FreeSpace {
    /// One of the plan's hosts.
    pub host: String,
    /// Absolute path there.
    pub path: PathBuf,
    /// How many.
    pub bytes: u64,
}

#[async_trait(?Send)]
impl Condition for FreeSpace {
    fn describe(&self) -> String {
        format!("{} are free on the file system of {}", format_bytes(self.bytes), self.path.display())
    }

    fn scope(&self) -> Scope<'_> {
        Scope::Host(&self.host)
    }

    fn shell(&self, _: &ScriptContext<'_>) -> String {
        function_call("has_room", &[&path_text(&self.path), &self.bytes.to_string()])
    }

    /// Room is needed now, whatever the steps before use of it.
    fn is_changed_by(&self, _: &Resource<'_>) -> bool {
        false
    }

    async fn check(&self, driver: &LiveDriver) -> Result<CheckResult, ErrorChain> {
        let host = driver.find_host(&self.host)?;
        let free = free_space_near(host, &self.path, Deadline::after(QUERY_TIMEOUT)).await?;
        Ok(met_or(free >= self.bytes, || format!("only {} are", format_bytes(free))))
    }

    #[cfg(test)]
    fn holds_in(&self, model: &ModelState) -> bool {
        self.bytes <= model.free_bytes
    }
}
