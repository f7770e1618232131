//! A member in a static pod, seen through the API server alone. Its certificates are files of its node, which no Secret has. So the
//! `etcdctl` of its image asks it, with the server's own certificate. Its metrics need none.

use super::parse::{self, format_id};
use super::response::{MemberDetails, MemberStatus};
use super::{Etcd, http_pages, query};
use crate::backend::ObserveOptions;
use crate::facts::{EtcdStatus, EtcdVars, Observed, QuorumRead, Trouble, TroubleKind};
use crate::target::Platform;
use crate::transport::Deadline;
use crate::transport::address::Address;
use crate::transport::http::HttpClient;
use crate::trust::redact_arguments;
use serde::Deserialize;
use serde::de::DeserializeOwned;

/// Why a fact is unknown that `etcdctl` does not give.
pub(super) const NEEDS_CERTIFICATE: &str = "that needs a client certificate, which only the nodes have";

/// An option of `etcdctl`, and the flag of the server with its value.
const TLS_OPTIONS: [(&str, &str); 3] =
    [("cacert", "trusted-ca-file"), ("cert", "cert-file"), ("key", "key-file")];

#[derive(Clone)]
pub(super) struct PodClient<'a> {
    platform: &'a dyn Platform,
    pod: String,
    vars: EtcdVars,
    options: Vec<String>,
}

impl<'a> PodClient<'a> {
    /// `None` if quorate can ask this address itself.
    pub(super) fn find(etcd: &'a Etcd, address: &Address) -> Option<PodClient<'a>> {
        let target = &etcd.connection.target;
        let containers = target.containers.as_ref().filter(|_| address.tls && target.tls.cert.is_none())?;
        let platform = &*containers.platform;
        let pod = platform.describe().find_container_at(&address.url())?.name.clone();
        let vars = EtcdVars {
            cmdline: redact_arguments(platform.find_static_command(&pod)?),
            ..EtcdVars::default()
        };
        let files =
            TLS_OPTIONS.iter().map(|(option, flag)| Some(format!("--{option}={}", vars.flag_value(flag)?)));
        let options = files.chain([Some(format!("--endpoints={}", address.url()))]).collect::<Option<_>>()?;
        Some(PodClient { platform, pod, vars, options })
    }

    async fn ask<T: DeserializeOwned>(&self, words: &[&str], deadline: Deadline) -> Result<T, Trouble> {
        // It must not outlive the check.
        let limit = format!("--command-timeout={}ms", deadline.remaining().mul_f64(0.7).as_millis());
        let options = self.options.iter().map(String::as_str);
        let argv: Vec<&str> = ["etcdctl", "--write-out=json", &limit]
            .into_iter()
            .chain(options)
            .chain(words.iter().copied())
            .collect();
        let ran = self.platform.run_read_only(&self.pod, &argv, None, deadline).await;
        let output = ran.map_err(|why| Trouble::new(TroubleKind::HostUnreachable, why))?;
        serde_json::from_slice(&output.stdout).map_err(|_| {
            let said = output.messages();
            Trouble::new(
                TroubleKind::NoAnswer,
                format!("etcdctl in its pod: {}", said.lines().last().unwrap_or_default()),
            )
        })
    }

    async fn fetch_status(&self, deadline: Deadline) -> Result<EtcdStatus, Trouble> {
        let [answer]: [EndpointAnswer; 1] = self.ask(&["endpoint", "status"], deadline).await?;
        Ok(answer.status.into())
    }

    /// Only a port that refuses, or a pod that does not run, shows that the member is down.
    pub(super) async fn query_status(&self, direct: MemberStatus, deadline: Deadline) -> MemberStatus {
        if !direct.answer.as_ref().is_err_and(|trouble| trouble.kind.is_about_certificate()) {
            return direct;
        }
        let (answer, list) =
            tokio::join!(self.fetch_status(deadline), self.ask::<ListAnswer>(&["member", "list"], deadline));
        let members = list.and_then(|list| parse::collect_members(list.members));
        MemberStatus { answer, members, ..direct }
    }

    pub(super) async fn query_details(
        &self,
        etcd: &Etcd,
        address: &Address,
        http: Option<&HttpClient>,
        options: &ObserveOptions,
        deadline: Deadline,
    ) -> MemberDetails {
        let metrics_url = etcd.declared_metrics_url(address);
        let metrics = async {
            match http.zip(metrics_url.as_ref()) {
                Some((http, url)) => http_pages::fetch_metrics(url, http, options, deadline).await,
                None => Observed::unknown(NEEDS_CERTIFICATE),
            }
        };
        let (read, metrics) = tokio::join!(self.read_quorum(deadline), metrics);
        MemberDetails {
            url: address.url(),
            status_again: Observed::from_result(self.fetch_status(deadline).await),
            read,
            versions: Observed::from_option(
                metrics.known().and_then(|own| own.versions.clone()),
                NEEDS_CERTIFICATE,
            ),
            metrics,
            metrics_url: metrics_url.unwrap_or_default(),
            vars: Observed::Known(self.vars.clone()),
            clock: Observed::unknown(NEEDS_CERTIFICATE),
            ..MemberDetails::default()
        }
    }

    async fn read_quorum(&self, deadline: Deadline) -> Observed<QuorumRead> {
        match self.ask::<[HealthAnswer; 1]>(&["endpoint", "health"], deadline).await {
            Ok([answer]) => answer.into(),
            Err(trouble) => Observed::unknown(trouble),
        }
    }
}

#[derive(Deserialize)]
struct ListAnswer {
    members: Vec<parse::MemberAnswer>,
}

#[derive(Deserialize)]
struct EndpointAnswer {
    #[serde(rename = "Status")]
    status: StatusAnswer,
}

/// `etcdctl` leaves out what is zero.
#[derive(Deserialize, Default)]
#[serde(default, rename_all = "camelCase")]
struct StatusAnswer {
    header: HeaderAnswer,
    version: String,
    db_size: u64,
    db_size_in_use: u64,
    db_size_quota: Option<i64>,
    leader: u64,
    raft_term: u64,
    raft_index: u64,
    raft_applied_index: u64,
    errors: Vec<String>,
    is_learner: bool,
    storage_version: Option<String>,
    downgrade_info: DowngradeAnswer,
}

#[derive(Deserialize, Default)]
#[serde(default)]
struct HeaderAnswer {
    cluster_id: u64,
    member_id: u64,
    revision: u64,
}

#[derive(Deserialize, Default)]
#[serde(default, rename_all = "camelCase")]
struct DowngradeAnswer {
    target_version: Option<String>,
}

impl From<StatusAnswer> for EtcdStatus {
    fn from(answer: StatusAnswer) -> EtcdStatus {
        EtcdStatus {
            version: answer.version,
            cluster_id: format_id(answer.header.cluster_id),
            member_id: format_id(answer.header.member_id),
            revision: answer.header.revision,
            db_size: answer.db_size,
            db_in_use: answer.db_size_in_use,
            leader: (answer.leader != 0).then(|| format_id(answer.leader)),
            raft_term: answer.raft_term,
            raft_index: answer.raft_index,
            raft_applied: answer.raft_applied_index,
            errors: answer.errors,
            learner: answer.is_learner,
            storage_version: answer.storage_version,
            quota: answer.db_size_quota,
            downgrade_target: answer.downgrade_info.target_version,
            without_login: false,
        }
    }
}

#[derive(Deserialize)]
struct HealthAnswer {
    health: bool,
    /// A duration such as `8.2ms`.
    took: String,
    #[serde(default)]
    error: String,
}

impl From<HealthAnswer> for Observed<QuorumRead> {
    fn from(answer: HealthAnswer) -> Observed<QuorumRead> {
        let Ok(took) = answer.took.parse::<jiff::SignedDuration>() else {
            return Observed::unknown("etcdctl in its pod gave no duration");
        };
        let ms = took.as_secs_f64() * 1000.0;
        // It asks for the alarms only after its read was served.
        match answer.health || answer.error.contains("larm") {
            true => Observed::Known(QuorumRead::Served { ms }),
            false => query::judge_refusal(answer.error.into(), ms),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_alarm_is_no_lost_quorum() {
        let read = |health, error: &str| {
            Observed::from(HealthAnswer { health, took: "500µs".into(), error: error.into() })
        };
        for served in [read(true, ""), read(false, "Active Alarm(s): NOSPACE ")] {
            assert_eq!(served, Observed::Known(QuorumRead::Served { ms: 0.5 }));
        }
        assert!(matches!(read(false, "context deadline exceeded").known(), Some(QuorumRead::Failed { .. })));
    }
}
