//! Membership calls, each through the client of one member.

use super::connect::{self, await_response};
use super::{Etcd, parse};
use crate::advice::{QuorateCommand, advice};
use crate::backend::membership::{ChangeObstacle, ProposedChange};
use crate::backend::membership::{JoinSettings, ListedMembers, MemberChangeError, Membership, NewMember};
use crate::consent::Consent;
use crate::facts::{Facts, Trouble, TroubleKind, etcd_variable};
use crate::transport::Deadline;
use crate::value::version_numbers;
use async_trait::async_trait;
use etcd_client::{Client, Error, GetOptions, MemberAddOptions};

#[async_trait(?Send)]
impl Membership for Etcd {
    async fn list_members(&self, through: &str, deadline: Deadline) -> Result<ListedMembers, Trouble> {
        let client = self.client_for(through, deadline).await?;
        // etcd-client requests only the member's own list: after a linearizable read, that is up to date.
        let options = GetOptions::new().with_count_only();
        match await_response(deadline, client.kv_client().get("health", Some(options))).await {
            Err(trouble) if trouble.kind != TroubleKind::PermissionDenied => return Err(trouble),
            _ => {}
        }
        await_response(deadline, client.cluster_client().member_list())
            .await
            .and_then(|list| parse::parse_members(&list))
    }

    async fn add_member(
        &self,
        _: &Consent,
        through: &str,
        member: NewMember<'_>,
        deadline: Deadline,
    ) -> Result<String, MemberChangeError> {
        let client = self.client_for_change(through, deadline).await?;
        let options = MemberAddOptions::new();
        let options = if member.learner { options.with_is_learner() } else { options };
        let mut cluster = client.cluster_client();
        let added = run_change(deadline, cluster.member_add(member.peer_urls, Some(options))).await?;
        Ok(added.member().map_or_else(String::new, |m| parse::format_id(m.id())))
    }

    async fn remove_member(
        &self,
        _: &Consent,
        through: &str,
        id: &str,
        deadline: Deadline,
    ) -> Result<(), MemberChangeError> {
        let client = self.client_for_change(through, deadline).await?;
        let id = parse_member_id(id)?;
        run_change(deadline, client.cluster_client().member_remove(id)).await.map(drop)
    }

    async fn promote_learner(
        &self,
        _: &Consent,
        through: &str,
        id: &str,
        deadline: Deadline,
    ) -> Result<(), MemberChangeError> {
        let client = self.client_for_change(through, deadline).await?;
        let id = parse_member_id(id)?;
        run_change(deadline, client.cluster_client().member_promote(id)).await.map(drop)
    }

    async fn update_member(
        &self,
        _: &Consent,
        through: &str,
        id: &str,
        peer_urls: &[String],
        deadline: Deadline,
    ) -> Result<(), MemberChangeError> {
        let client = self.client_for_change(through, deadline).await?;
        let id = parse_member_id(id)?;
        run_change(deadline, client.cluster_client().member_update(id, peer_urls)).await.map(drop)
    }

    async fn move_leader(
        &self,
        _: &Consent,
        through: &str,
        id: &str,
        deadline: Deadline,
    ) -> Result<(), MemberChangeError> {
        let client = self.client_for_change(through, deadline).await?;
        let id = parse_member_id(id)?;
        run_change(deadline, client.maintenance_client().move_leader(id)).await.map(drop)
    }

    fn find_obstacle(&self, facts: &Facts, change: ProposedChange<'_>) -> Option<ChangeObstacle> {
        let ProposedChange::Update(id) = change else { return None };
        let learner = facts.common.find_member(id).filter(|member| !member.voter)?;
        let mut versions = facts.common.members.iter().filter_map(|member| member.version.known());
        let version = versions.find(|version| update_promotes_learner(version))?;
        Some(ChangeObstacle {
            why: format!("etcd {version} lists a learner as a voter after an update, but gives it no vote"),
            instead: advice!(
                "Add it again with the new URL: {replace}.",
                replace = QuorateCommand::new("member replace --peer-urls=URL").operand(learner.label())
            ),
        })
    }

    fn learner_progress(&self, facts: &Facts, id: &str) -> Option<String> {
        let (progress, leads) = facts.native.etcd()?.find_learner_progress(&facts.common, id)?;
        Some(format!("it has {} of {leads} log entries", progress.matched))
    }

    fn join_settings(&self, members: &ListedMembers, name: &str, peer_urls: &[String]) -> JoinSettings {
        build_join_settings(members, name, peer_urls)
    }
}

impl Etcd {
    async fn client_for_change(
        &self,
        through: &str,
        deadline: Deadline,
    ) -> Result<Client, MemberChangeError> {
        self.client_for(through, deadline).await.map_err(MemberChangeError::NotAsked)
    }
}

/// The server refuses to start unless its `--initial-cluster` is exactly the list of members.
fn build_join_settings(members: &ListedMembers, name: &str, peer_urls: &[String]) -> JoinSettings {
    let is_new = |urls: &[String]| urls.iter().any(|url| peer_urls.contains(url));
    let others = members.values().filter(|m| !is_new(&m.peer_urls));
    let mut cluster: Vec<String> = others
        .flat_map(|m| m.peer_urls.iter().map(move |url| format!("{}={url}", m.name)))
        .chain(peer_urls.iter().map(|url| format!("{name}={url}")))
        .collect();
    cluster.sort();
    let settings = [
        ("name", name.to_owned()),
        ("initial-advertise-peer-urls", peer_urls.join(",")),
        ("initial-cluster", cluster.join(",")),
        ("initial-cluster-state", "existing".to_owned()),
    ];
    JoinSettings {
        arguments: settings.iter().map(|(flag, value)| format!("--{flag}={value}")).collect(),
        environment: settings.iter().map(|(flag, value)| (etcd_variable(flag), value.clone())).collect(),
        remember: vec![
            "Start it with an empty data directory (and WAL directory).".to_owned(),
            "Give it its own --listen-peer-urls, --listen-client-urls and --advertise-client-urls, and the TLS \
             settings that the other members have."
                .to_owned(),
        ],
        ..JoinSettings::default()
    }
}

/// Corrected in 3.5.31 and 3.6.12.
fn update_promotes_learner(version: &str) -> bool {
    matches!(version_numbers(version)[..], [3, ..=4, ..] | [3, 5, ..=30] | [3, 6, ..=11])
}

fn parse_member_id(id: &str) -> Result<u64, MemberChangeError> {
    u64::from_str_radix(id, 16).map_err(|_| MemberChangeError::Refused(format!("{id} is not a member id")))
}

async fn run_change<T>(
    deadline: Deadline,
    call: impl Future<Output = Result<T, Error>>,
) -> Result<T, MemberChangeError> {
    match deadline.run(call).await {
        Some(result) => result.map_err(|error| classify_change_error(connect::classify_client_error(&error))),
        None => Err(MemberChangeError::InDoubt(Trouble::new(
            TroubleKind::NoAnswer,
            "no answer within the deadline",
        ))),
    }
}

/// Refusals that may not last (etcd api/v3rpc/rpctypes/error.go), with their meaning.
const TEMPORARY_REFUSALS: [(&str, &str); 5] = [
    // server/etcdserver/server.go: HealthInterval
    ("unhealthy cluster", "its members must have been connected for 5 seconds"),
    ("in sync with leader", "the learner has not caught up yet"),
    ("not leader", "the leader has just changed"),
    ("too many requests", "the server is busy"),
    ("member ID already exist", "another member was added in the same second"),
];

/// Errors after which the change may still have been made.
const UNDECIDED_ANSWERS: [&str; 4] =
    ["request timed out", "leader changed", "server stopped", "request is canceled"];

fn classify_change_error(trouble: Trouble) -> MemberChangeError {
    let has_any = |words: &[&str]| words.iter().any(|word| trouble.detail.as_str().contains(word));
    match trouble.kind {
        TroubleKind::DnsFailure
        | TroubleKind::ConnectionRefused
        | TroubleKind::HostUnreachable
        | TroubleKind::ConnectTimeout
        | TroubleKind::TlsOnPlaintext
        | TroubleKind::PlaintextOnTls
        | TroubleKind::WrongCa
        | TroubleKind::CertificateExpired
        | TroubleKind::CertificateNotYetValid
        | TroubleKind::CertificateName
        | TroubleKind::CertificatePurpose
        | TroubleKind::ClientCertificate
        | TroubleKind::TlsFailure
        | TroubleKind::Unauthenticated
        | TroubleKind::PermissionDenied
        | TroubleKind::NoAddress => MemberChangeError::NotAsked(trouble),
        _ if has_any(&UNDECIDED_ANSWERS) => MemberChangeError::InDoubt(trouble),
        TroubleKind::ServerError => {
            match TEMPORARY_REFUSALS.iter().find(|(word, _)| trouble.detail.as_str().contains(word)) {
                Some((_, meaning)) => MemberChangeError::NotYet(format!("{} ({meaning})", trouble.detail)),
                None => MemberChangeError::Refused(trouble.detail.to_string()),
            }
        }
        _ => MemberChangeError::InDoubt(trouble),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::facts::ListedMember;

    #[test]
    fn a_refusal_is_told_from_doubt() {
        let server = |text: &str| {
            classify_change_error(Trouble::new(TroubleKind::ServerError, format!("etcdserver: {text}")))
        };
        for later in [
            "unhealthy cluster",
            "can only promote a learner member which is in sync with leader",
            "not leader",
        ] {
            assert!(matches!(server(later), MemberChangeError::NotYet(_)), "{later}");
        }
        for never in ["too many learner members in cluster", "Peer URLs already exists", "member not found"] {
            assert!(matches!(server(never), MemberChangeError::Refused(_)), "{never}");
        }
        for open in ["request timed out", "request timed out, possibly due to previous leader failure"] {
            assert!(matches!(server(open), MemberChangeError::InDoubt(_)), "{open}");
        }
        let of = |kind| classify_change_error(Trouble::new(kind, ""));
        assert!(matches!(of(TroubleKind::NoAnswer), MemberChangeError::InDoubt(_)));
        assert!(matches!(of(TroubleKind::ConnectionReset), MemberChangeError::InDoubt(_)));
        assert!(matches!(of(TroubleKind::ConnectionRefused), MemberChangeError::NotAsked(_)));
    }

    #[test]
    fn the_new_member_is_told_exactly_the_list() {
        let url = |n: u8| format!("http://10.0.0.{n}:2380");
        let listed = |name: &str, n| ListedMember {
            name: name.into(),
            voter: true,
            peer_urls: vec![url(n)],
            client_urls: vec![],
        };
        // The list as it is after the addition: the new one is in it without a name.
        let members = ListedMembers::from([
            ("1".into(), listed("a", 1)),
            ("2".into(), listed("b", 2)),
            ("3".into(), listed("", 3)),
        ]);
        let joining = build_join_settings(&members, "c", &[url(3)]);
        assert_eq!(
            joining.environment["ETCD_INITIAL_CLUSTER"],
            "a=http://10.0.0.1:2380,b=http://10.0.0.2:2380,c=http://10.0.0.3:2380"
        );
        assert_eq!(joining.environment["ETCD_INITIAL_CLUSTER_STATE"], "existing");
        assert!(joining.arguments.contains(&"--name=c".to_owned()));
    }
}
