//! Which checks run on a cluster, and which severity fails: an option wins over the config file.

use super::{CheckArgs, Config, Failure};
use crate::checks::{self, Selection};
use crate::config::values::{DEFAULT_TIMEOUT, FailOn, check_selection, check_selector, duration};
use crate::discovery::serving_hosts::HostTopics;
use crate::target::Target;
use clap::Args;
use std::time::Duration;

#[derive(Debug, Clone, Args)]
pub(in crate::cli) struct GateArgs {
    /// Severity that fails [default: critical]
    ///
    /// The exit code is not 0 if there is a finding of this severity or worse: warning, critical, or never. The config file can
    /// set this, --only, --skip and --timeout for each cluster.
    #[arg(long, value_enum, value_name = "SEVERITY", hide_possible_values = true)]
    fail_on: Option<FailOn>,
    /// Run only these checks or families
    ///
    /// Also the verdicts serving, data-safety and hardening, and the groups availability and security. `quorate explain --list` shows all. Neither `only` nor `skip` of the config file
    /// applies then. A lost quorum fails every selection, and data-safety needs a known backup.
    #[arg(long, value_delimiter = ',', value_name = "CHECK,…")]
    only: Vec<String>,
    /// Do not run these checks or families
    ///
    /// Also verdicts and groups, as for --only. A check that is in both groups, such as certificate-expiry, runs unless both are
    /// skipped.
    #[arg(long, value_delimiter = ',', value_name = "CHECK,…")]
    skip: Vec<String>,
    /// Time limit [default: 2s; forwarded: 5s]
    ///
    /// Connections are forwarded to pods, to containers and through tunnels.
    ///
    /// A look at the machines of members that do not serve can take as long again, and so can the search for pods.
    #[arg(long, value_parser = duration, value_name = "DURATION")]
    pub(super) timeout: Option<Duration>,
}

/// The settings in force for one cluster.
pub(super) struct Gate {
    pub(super) selection: Selection,
    pub(super) fail_on: FailOn,
    /// `fail_on` of the config file, also if an option overrides it.
    pub(super) configured_fail_on: Option<FailOn>,
    /// `None` for the default.
    pub(super) timeout: Option<Duration>,
}

impl Gate {
    pub(super) fn new(args: &CheckArgs, config: &Config, cluster: Option<&str>) -> Result<Gate, Failure> {
        let declared = cluster.and_then(|name| config.clusters.get(name)).map(|cluster| &cluster.gate);
        let mut selection = Selection { only: args.gate.only.clone(), skip: args.gate.skip.clone() };
        if let Some(declared) = declared.filter(|_| args.gate.only.is_empty()) {
            selection.only.clone_from(&declared.selection.only);
            if args.gate.skip.is_empty() {
                selection.skip.clone_from(&declared.selection.skip);
            } else {
                check_selection(&selection, "--skip")?;
            }
        }
        let configured_fail_on = declared.and_then(|gate| gate.fail_on);
        let fail_on = match args.gate.fail_on.or(configured_fail_on) {
            // Commands after `&&` rely on this answer: a guard that says no, or does not know, is never silenced.
            Some(FailOn::Never) if args.before_restart.is_some() => FailOn::Critical,
            fail_on => fail_on.unwrap_or(FailOn::Critical),
        };
        let timeout = args.gate.timeout.or(declared.and_then(|gate| gate.timeout));
        Ok(Gate { selection, fail_on, configured_fail_on, timeout })
    }

    pub(super) fn find_timeout(&self, target: &Target) -> Duration {
        self.timeout.unwrap_or(target.extend_timeout(DEFAULT_TIMEOUT))
    }

    pub(super) fn list_host_topics(&self) -> HostTopics {
        HostTopics {
            variables: checks::needs_variables(&self.selection),
            api_server_certificate: checks::needs_api_server_certificates(&self.selection),
        }
    }
}

pub(super) fn check_options(args: &CheckArgs) -> Result<(), Failure> {
    args.gate.only.iter().try_for_each(|word| check_selector(word, "--only"))?;
    args.gate.skip.iter().try_for_each(|word| check_selector(word, "--skip"))?;
    check_selection(&Selection { only: args.gate.only.clone(), skip: args.gate.skip.clone() }, "--skip")
}
