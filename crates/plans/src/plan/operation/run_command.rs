use crate::host::HostError;
use crate::plan::prelude::*;
use crate::service::{ProcessVariable, detached_argv, find_detached_process, find_detached_process_with};
use std::collections::BTreeMap;
use std::ffi::OsString;
use std::time::Duration;

/// Lines of its output that are shown.
const SHOWN_LINES: usize = 10;

/// Runs a command of the user with `sh -c`. If quorate is killed meanwhile, it is run again.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct RunCommand {
    /// One of the plan's hosts.
    pub host: String,
    /// The command. Empty in a run that was taken over: the operator gives it again.
    pub line: String,
    /// Variables that it gets.
    pub environment: BTreeMap<String, String>,
    /// Seconds after which it is killed.
    pub timeout_s: u64,
}

impl RunCommand {
    fn set_variables(&self) -> impl Iterator<Item = String> {
        let variables = self.environment.iter().map(|(name, value)| format!("{name}={value}"));
        std::iter::once("env".to_owned()).chain(variables)
    }
}

#[async_trait(?Send)]
impl Operation for RunCommand {
    fn commands(&self) -> Vec<Vec<String>> {
        vec![self.set_variables().chain(to_argv(["sh", "-c", &self.line])).collect()]
    }

    fn resources(&self) -> Vec<Resource<'_>> {
        vec![Resource::Servers(&self.host)]
    }

    async fn apply(&self, driver: &LiveDriver, consent: &Consent) -> Result<(), ErrorChain> {
        let line = Some(&self.line).filter(|line| !line.is_empty()).or(driver.given_command.as_ref());
        let line = line.context("this run does not have its command: give it with --command")?;
        let argv: Vec<OsString> = self.set_variables().map(Into::into).chain(detached_argv(line)).collect();
        let limit = Duration::from_secs(self.timeout_s);
        let output =
            match driver.find_host(&self.host)?.run(consent, &argv, None, Deadline::after(limit)).await {
                Ok(output) => output,
                Err(HostError::TimedOut { .. }) => {
                    let limit = humantime::format_duration(limit);
                    bail!("the command has not ended on {} after {limit} (--command-timeout)", self.host);
                }
                Err(error) => return Err(ErrorChain::from(error)),
            };
        let text = output.messages();
        let lines: Vec<&str> = text.lines().collect();
        for line in &lines[lines.len().saturating_sub(SHOWN_LINES)..] {
            driver.supervisor()?.notify(&format!("  | {line}"));
        }
        match output.code {
            0 => Ok(()),
            code => Err(format_err!("the command exited with {code} on {}", self.host)),
        }
    }

    async fn is_idle(&self, driver: &LiveDriver) -> Result<CheckResult, ErrorChain> {
        let deadline = Deadline::after(driver.limits.host);
        let host = driver.find_host(&self.host)?;
        // A run that was taken over does not know the command of its first operator.
        let found = match self.environment.get_key_value("QUORATE_DATA_DIR").filter(|_| self.line.is_empty())
        {
            Some((name, dir)) => {
                find_detached_process_with(host, ProcessVariable { name, value: dir }, deadline).await
            }
            None => find_detached_process(host, &[&self.line], deadline).await,
        };
        Ok(found?.map_or(CheckResult::Yes, CheckResult::No))
    }
}
