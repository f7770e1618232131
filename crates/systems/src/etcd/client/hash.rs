//! HashKV of every member at one revision, to find members with different data. A member reads its whole key bucket for it, so it
//! is called only with `--deep`.

use super::parse::format_id;
use super::response::MemberStatus;
use super::{EtcdError, connect, query};
use crate::facts::{HashComparison, MemberHash, Observed, Reason, Trouble, TroubleKind};
use crate::transport::Deadline;
use crate::transport::credentials::is_withheld;
use etcd_client::{Client, HashKvResponse};
use futures_util::future::join_all;
use std::collections::BTreeMap;
use std::sync::Arc;

/// A compaction or a lagging member can make a revision unavailable: then a new one is chosen.
const MAX_ATTEMPTS: usize = 3;

struct HashedMember {
    /// Whether its address receives the credentials, and whether only this member advertises it.
    rank: (bool, bool),
    revision: u64,
    client: Arc<Client>,
    withheld: Option<Trouble>,
}

type HashAnswers = Vec<(String, Result<HashKvResponse, Trouble>)>;

/// Compares the members of `cluster_id` that answered. Learners do not serve HashKV.
pub(super) async fn compare_hashes(
    statuses: &[Arc<MemberStatus>],
    cluster_id: &str,
    deadline: Deadline,
) -> Observed<HashComparison> {
    let subjects = members_to_hash(statuses, cluster_id);
    let Some(mut revision) = lowest_revision(subjects.values().map(|subject| subject.revision)) else {
        return Observed::unknown(Reason::nobody_to_ask("no voter answered"));
    };
    for attempt in 1..=MAX_ATTEMPTS {
        // On 3.4 a store that was compacted at its head cannot be hashed at that revision at all, only "now".
        let asked = if attempt == MAX_ATTEMPTS { 0 } else { revision };
        let answers = hash_members(&subjects, asked, deadline).await;
        if attempt == MAX_ATTEMPTS
            || !answers.iter().any(|(_, answer)| answer.as_ref().is_err_and(is_revision_unavailable))
        {
            return Observed::Known(to_comparison(answers, asked, revision));
        }
        match lowest_revision(fetch_revisions(&subjects, deadline).await) {
            Some(fresh) => revision = fresh,
            None => return Observed::unknown("the members stopped answering while a revision was picked"),
        }
    }
    Observed::unknown("no revision was found that every member could hash")
}

/// Each member once, however many addresses lead to it.
fn members_to_hash(statuses: &[Arc<MemberStatus>], cluster_id: &str) -> BTreeMap<String, HashedMember> {
    // A status from open pages lacks the cluster id.
    let is_listed = |id: &String| {
        let main = statuses.iter().filter(|status| status.is_in_cluster(Some(cluster_id)));
        main.filter_map(|status| status.members.as_ref().ok()).any(|members| members.contains_key(id))
    };
    let mut subjects: BTreeMap<String, HashedMember> = BTreeMap::new();
    for status in statuses {
        let (Ok(answer), Some(client)) = (&status.answer, &status.client) else { continue };
        let is_in_cluster =
            answer.cluster_id == cluster_id || (answer.cluster_id.is_empty() && is_listed(&answer.member_id));
        if !is_in_cluster || answer.learner {
            continue;
        }
        let is_own_address = statuses.iter().filter_map(|status| status.members.as_ref().ok()).any(|list| {
            let mut advertisers = list.iter().filter(|(_, member)| status.is_listed_address(member));
            advertisers.next().is_some_and(|(id, _)| *id == answer.member_id) && advertisers.next().is_none()
        });
        let rank = (status.withheld.is_none(), is_own_address);
        if subjects.get(&answer.member_id).is_none_or(|known| known.rank <= rank) {
            let subject = HashedMember {
                rank,
                revision: answer.revision,
                client: client.clone(),
                withheld: status.withheld.clone(),
            };
            subjects.insert(answer.member_id.clone(), subject);
        }
    }
    subjects
}

fn lowest_revision(revisions: impl IntoIterator<Item = u64>) -> Option<u64> {
    revisions.into_iter().min()
}

async fn hash_members(
    subjects: &BTreeMap<String, HashedMember>,
    revision: u64,
    deadline: Deadline,
) -> HashAnswers {
    let revision = i64::try_from(revision).unwrap_or(i64::MAX);
    let asked = subjects.iter().map(|(id, subject)| async move {
        if let Some(withheld) = &subject.withheld {
            return (id.clone(), Err(withheld.clone()));
        }
        let mut maintenance = subject.client.maintenance_client();
        let answer = deadline.run(maintenance.hash_kv(revision)).await;
        let answer = match answer {
            Some(answer) => answer.map_err(|error| connect::classify_client_error(&error)),
            None => Err(Trouble::new(
                TroubleKind::NoAnswer,
                "no hash within the deadline; a larger --timeout gives it more time",
            )),
        };
        (id.clone(), answer)
    });
    join_all(asked).await
}

async fn fetch_revisions(subjects: &BTreeMap<String, HashedMember>, deadline: Deadline) -> Vec<u64> {
    let may_ask = subjects.values().filter(|subject| subject.withheld.is_none());
    let asked = may_ask.map(|subject| query::fetch_status(&subject.client, deadline));
    join_all(asked).await.into_iter().filter_map(Result::ok).map(|status| status.revision).collect()
}

/// Whether the revision was compacted away, or not reached yet, between picking it and hashing it.
fn is_revision_unavailable(trouble: &Trouble) -> bool {
    EtcdError::Compacted.is_cause_of(trouble) || EtcdError::FutureRevision.is_cause_of(trouble)
}

fn to_comparison(answers: HashAnswers, asked: u64, revision: u64) -> HashComparison {
    let members = answers
        .into_iter()
        .map(|(id, answer)| {
            let hash = match answer {
                Ok(answer) if answer.header().is_some_and(|header| format_id(header.member_id()) != id) => {
                    Observed::unknown(Reason::shared_endpoint())
                }
                Ok(answer) => to_member_hash(&answer, asked, revision),
                Err(trouble) => Observed::unknown(explain_missing_hash(&trouble)),
            };
            (id, hash)
        })
        .collect();
    HashComparison { revision, members }
}

/// A hash at another revision would look like a difference in the data.
fn to_member_hash(answer: &HashKvResponse, asked: u64, revision: u64) -> Observed<MemberHash> {
    let header = answer.header().map_or(0, |h| h.revision());
    let hashed = match (answer.hash_revision(), asked) {
        // Before 3.6 the answer does not say what was hashed: it is what was asked, or "now" for 0.
        (0, 0) => header,
        (0, _) => i64::try_from(asked).unwrap_or(i64::MAX),
        (revision, _) => revision,
    };
    if u64::try_from(hashed) == Ok(revision) {
        Observed::Known(MemberHash { hash: answer.hash(), compact_revision: answer.compact_version() })
    } else {
        Observed::unknown(format!("it hashed revision {hashed} instead of {revision}"))
    }
}

fn explain_missing_hash(trouble: &Trouble) -> Reason {
    if is_withheld(trouble) {
        return trouble.detail.clone();
    }
    let refused = matches!(trouble.kind, TroubleKind::Unauthenticated | TroubleKind::PermissionDenied)
        // 3.4 and 3.5 say so with gRPC's code "unknown".
        || trouble.detail.as_str().contains("permission denied");
    if refused {
        format!("with authentication on, HashKV needs the root role ({})", trouble.detail).into()
    } else {
        trouble.into()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_revision_that_moved_away_is_worth_another_try() {
        let says = |text: &str| Trouble::new(TroubleKind::ServerError, text);
        assert!(is_revision_unavailable(&says("etcdserver: mvcc: required revision has been compacted")));
        assert!(is_revision_unavailable(&says("etcdserver: mvcc: required revision is a future revision")));
        assert!(!is_revision_unavailable(&says("etcdserver: permission denied")));
    }

    #[test]
    fn a_refused_hash_is_unknown_with_what_would_help() {
        let denied = Trouble::new(TroubleKind::PermissionDenied, "etcdserver: permission denied");
        let comparison = to_comparison(vec![("a".into(), Err(denied))], 7, 7);
        assert_eq!(comparison.revision, 7);
        assert!(
            comparison.members["a"].reason().is_some_and(|why| why.as_str().contains("root")),
            "{comparison:?}"
        );
        assert!(
            explain_missing_hash(&Trouble::new(TroubleKind::Garbage, "auth: permission denied"))
                .as_str()
                .contains("root")
        );
    }
}
