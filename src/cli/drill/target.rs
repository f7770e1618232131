//! The user's cluster that a drill is about. It is only asked for its members.

use crate::backend::{ObserveOptions, open_backend};
use crate::cli::observed::observe_options;
use crate::cli::settings::{Settings, load_config, load_settings};
use crate::cli::{Context, TargetArgs, block_on};
use crate::drill::due::is_same_line;
use crate::drill::report::DrilledCluster;
use crate::facts::{BackendKind, CommonFacts, Facts};
use crate::failure::{Failure, FailureKind};
use crate::lab::find_server;
use crate::lab::servers::ServerSearch;
use crate::quorum::assess_quorum;
use crate::target::Target;
use crate::value::version_numbers;
use std::path::Path;
use std::time::Duration;

const TIMEOUT: Duration = Duration::from_secs(5);

pub(super) struct DrillTarget {
    pub(super) backend: BackendKind,
    pub(super) cluster: DrilledCluster,
    pub(super) target: Target,
    pub(super) facts: Facts,
}

impl DrillTarget {
    pub(super) fn observe(
        name: &str,
        token_file: Option<&Path>,
        context: &Context,
    ) -> Result<DrillTarget, Failure> {
        let target = load_target(Some(name), token_file, context)?;
        let facts = observe_cluster(&target, context)?;
        let cluster = describe_cluster(&target, &facts.common);
        Ok(DrillTarget { backend: target.backend, cluster, target, facts })
    }

    pub(super) fn explain_unknown(&self) -> Failure {
        let message = format!(
            "the version and the size of {} are not known: {}",
            self.cluster.name,
            assess_quorum(&self.facts.common).why
        );
        Failure { kind: FailureKind::Undecided, ..Failure::failed(message) }
    }

    /// Returns the cluster's own version, or else the newest one of its release line that is installed.
    pub(super) fn choose_version(&self, context: &Context) -> Option<String> {
        let own = self.cluster.version.as_ref()?;
        let search = ServerSearch { env: &context.env, cwd: &context.cwd };
        let installed = search
            .list_candidates(find_server(self.backend).program())
            .into_iter()
            .filter_map(|found| found.version.ok());
        let best = installed
            .filter(|version| is_same_line(version, own))
            .max_by_key(|version| (version == own, version_numbers(version)));
        if let Some(other) = best.as_ref().filter(|best| *best != own) {
            context.notify(&format!(
                "warning: {} runs {own}, which is not installed here; the drill uses {other}",
                self.cluster.name
            ));
        }
        best.or_else(|| Some(own.clone()))
    }
}

pub(super) fn observe_cluster(target: &Target, context: &Context) -> Result<Facts, Failure> {
    let options =
        ObserveOptions { timeout: target.extend_timeout(TIMEOUT), ..observe_options(target, context) };
    block_on(open_backend(target)?.observe(&options))
}

pub(super) fn load_target(
    name: Option<&str>,
    token_file: Option<&Path>,
    context: &Context,
) -> Result<Target, Failure> {
    let args = TargetArgs {
        targets: name.map(str::to_owned).into_iter().collect(),
        token_file: token_file.map(Path::to_owned),
        ..TargetArgs::default()
    };
    let Settings { targets, .. } = load_settings(&args, context)?;
    let Ok([target]) = <[Target; 1]>::try_from(targets) else {
        return Err(Failure::usage("a drill is about one cluster").hint("name one after the scenario"));
    };
    Ok(target)
}

pub(super) fn describe_cluster(target: &Target, facts: &CommonFacts) -> DrilledCluster {
    let versions = facts.reachable_members().filter_map(|member| member.version.known());
    let mut urls =
        target.endpoints.iter().chain(facts.members.iter().filter_map(|member| member.endpoint.as_ref()));
    DrilledCluster {
        name: target.name.clone(),
        id: facts.cluster_ids.first().cloned(),
        version: versions.min_by_key(|version| version_numbers(version)).cloned(),
        voters: Some(assess_quorum(facts).voters as u64).filter(|voters| *voters > 0),
        tls: urls.any(|url| url.starts_with("https://") || url.contains("+tls://")),
    }
}

/// The systems of the config file, if none of its clusters has the default one.
pub(super) fn list_other_systems(context: &Context) -> Vec<BackendKind> {
    let config = match load_config(context) {
        Ok(config) => config,
        // A drill without a target needs no config file.
        Err(failure) => {
            context.notify(&format!("warning: the config file is not used: {failure}"));
            return Vec::new();
        }
    };
    let is_used = |backend: &BackendKind| config.clusters.values().any(|cluster| cluster.backend == *backend);
    BackendKind::ALL.into_iter().filter(is_used).filter(|_| !is_used(&BackendKind::DEFAULT)).collect()
}
