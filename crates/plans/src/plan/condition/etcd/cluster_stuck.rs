use super::PROBE_TIMEOUT;
use crate::backend::etcd::recovery::{is_login_without_quorum, is_unanswered, is_unreachable};
use crate::diagnostic;
use crate::facts::{EtcdStatus, Trouble, TroubleKind};
use crate::plan::prelude::*;
use futures_util::future::join_all;
use std::collections::BTreeMap;
use std::time::Duration;

/// How long a survivor may see a leader after the quorum is lost. A leader steps down after two election timeouts, a
/// follower forgets it after one; the timeout is 1 s, in some distributions 5 s.
const STEP_DOWN_TIMEOUT: Duration = Duration::from_secs(12);

/// For a member that was silent for a whole probe, and has been since. An etcd that starts without a leader accepts connections
/// and answers none, a machine that is off accepts none, and most steps before the new cluster starts make this check. The steps
/// that stop the survivor and start the new cluster also require `ClusterSilent`, which always takes the whole time.
const REPEATED_PROBE_TIMEOUT: Duration = Duration::from_millis(400);

/// Fewer than `needed` of these client URLs answer as members of the cluster, none of them sees a leader, and none
/// is a member of another cluster that another operator made of it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ClusterStuck {
    /// Client URLs.
    pub endpoints: Vec<String>,
    /// Hex id.
    pub cluster_id: String,
    /// How many make a quorum.
    pub needed: usize,
    /// Hex id of the cluster that this run makes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub new_cluster_id: Option<String>,
}

#[async_trait(?Send)]
impl Condition for ClusterStuck {
    fn describe(&self) -> String {
        format!(
            "cluster {} has no leader and fewer than {} of {} members answer",
            self.cluster_id,
            self.needed,
            self.endpoints.len()
        )
    }

    fn shell(&self, script: &ScriptContext<'_>) -> String {
        let new = self.new_cluster_id.as_ref().or(script.plan.new_cluster_id.as_ref());
        let new = decimal_id(new.map_or("0", String::as_str));
        let cluster = decimal_id(&self.cluster_id);
        let needed = self.needed.to_string();
        function_call("stuck", &chain_words(&[&cluster, &new, &needed], &self.endpoints))
    }

    fn is_changed_by(&self, _: &Resource<'_>) -> bool {
        false
    }

    /// A survivor that still sees a leader stops seeing it once the leader has lost its followers.
    async fn check(&self, driver: &LiveDriver) -> Result<CheckResult, ErrorChain> {
        let etcd = driver.etcd()?;
        let limit = Deadline::after(STEP_DOWN_TIMEOUT);
        loop {
            let silent = driver.silent_members.take();
            let asked = self.endpoints.iter().map(|url| {
                let timeout = if silent.contains_key(url) { REPEATED_PROBE_TIMEOUT } else { PROBE_TIMEOUT };
                etcd.fetch_status(url, Deadline::after(timeout))
            });
            let answers: Vec<_> = self.endpoints.iter().zip(join_all(asked).await).collect();
            let still_silent = self.list_silent(&answers);
            if has_hurried(&silent, &still_silent, &answers) {
                continue;
            }
            driver.silent_members.replace(still_silent);
            for (url, answer) in &answers {
                if let Some(trouble) =
                    answer.as_ref().err().filter(|trouble| driver.is_way_broken(url, trouble))
                {
                    return Err(ErrorChain::from(trouble.clone()).context(url.to_string()));
                }
            }
            match self.judge(&answers) {
                Ok(result) => return Ok(result),
                Err(led) if limit.remaining().is_zero() => return Ok(CheckResult::No(led.to_string())),
                Err(_) => diagnostic::pause(POLL_INTERVAL).await,
            }
        }
    }

    #[cfg(test)]
    fn holds_in(&self, model: &ModelState) -> bool {
        let found: Vec<String> = self.endpoints.iter().filter_map(|url| model.served_cluster(url)).collect();
        found.iter().filter(|id| **id == self.cluster_id).count() < self.needed
            && found.iter().all(|id| *id == self.cluster_id || Some(id) == self.new_cluster_id.as_ref())
    }
}

impl ClusterStuck {
    /// The members that have not accepted the connection in time. Members that have accepted it and not answered count too, if so many
    /// refuse their connections that there can be no quorum.
    fn list_silent(
        &self,
        answers: &[(&String, Result<EtcdStatus, Trouble>)],
    ) -> BTreeMap<String, TroubleKind> {
        let troubles =
            || answers.iter().filter_map(|(url, answer)| Some((*url, answer.as_ref().err()?.kind)));
        let refusals = troubles().filter(|(_, kind)| *kind == TroubleKind::ConnectionRefused).count();
        let lacks_quorum = answers.len() - refusals < self.needed;
        troubles()
            .filter(|(_, kind)| {
                *kind == TroubleKind::ConnectTimeout || lacks_quorum && *kind == TroubleKind::NoAnswer
            })
            .map(|(url, kind)| (url.clone(), kind))
            .collect()
    }

    /// The error: too few answer, and one of them still sees a leader.
    fn judge(&self, answers: &[(&String, Result<EtcdStatus, Trouble>)]) -> Result<CheckResult, ErrorChain> {
        let mut alive = 0;
        let mut leader = None;
        let mut unseen = Vec::new();
        for (url, answer) in answers {
            match answer {
                Ok(status) if status.cluster_id == self.cluster_id => {
                    alive += 1;
                    leader = leader.or(status.leader.as_ref());
                }
                Ok(status) if Some(&status.cluster_id) == self.new_cluster_id.as_ref() => {}
                Ok(status) => {
                    return Ok(CheckResult::No(format!(
                        "{url} is a member of cluster {}: another operator has recovered it",
                        status.cluster_id
                    )));
                }
                Err(trouble) if is_login_without_quorum(trouble) => alive += 1,
                Err(trouble) if is_unreachable(trouble) || is_unanswered(trouble) => {}
                Err(trouble) => unseen.push((trouble, format!("{url}: {trouble}"))),
            }
        }
        // A cluster that refuses our login has a quorum that judges it.
        let refuses = |trouble: &Trouble| {
            matches!(trouble.kind, TroubleKind::Unauthenticated | TroubleKind::PermissionDenied)
        };
        if let Some((_, why)) = unseen.iter().find(|(trouble, _)| refuses(trouble)) {
            return Ok(CheckResult::Unknown(why.clone()));
        }
        if let Some(leader) = leader {
            let led = format!("a member sees the leader {leader}: the cluster may be writing again");
            return if alive < self.needed { Err(ErrorChain::msg(led)) } else { Ok(CheckResult::No(led)) };
        }
        if alive < self.needed && alive + unseen.len() >= self.needed {
            let why: Vec<String> = unseen.into_iter().map(|(_, why)| why).collect();
            return Ok(CheckResult::Unknown(why.join("; ")));
        }
        Ok(met_or(alive < self.needed, || format!("{alive} members answer")))
    }
}

/// Whether a member with a short probe has neither answered, nor been silent as before. Its answer may count now, so it needs the
/// whole time.
fn has_hurried(
    before: &BTreeMap<String, TroubleKind>,
    now: &BTreeMap<String, TroubleKind>,
    answers: &[(&String, Result<EtcdStatus, Trouble>)],
) -> bool {
    answers.iter().any(|(url, answer)| {
        answer.is_err() && before.get(*url).is_some_and(|kind| now.get(*url) != Some(kind))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn status(cluster: &str, leader: Option<&str>) -> Result<EtcdStatus, Trouble> {
        Ok(EtcdStatus {
            cluster_id: cluster.into(),
            leader: leader.map(str::to_owned),
            ..EtcdStatus::default()
        })
    }

    fn trouble(kind: TroubleKind) -> Result<EtcdStatus, Trouble> {
        Err(Trouble::new(kind, ""))
    }

    fn two_needed() -> ClusterStuck {
        ClusterStuck {
            endpoints: Vec::new(),
            cluster_id: "old".into(),
            needed: 2,
            new_cluster_id: Some("new".into()),
        }
    }

    fn judge_answers(answers: [Result<EtcdStatus, Trouble>; 3]) -> Result<CheckResult, ErrorChain> {
        let url = String::new();
        let answers: Vec<_> = answers.into_iter().map(|answer| (&url, answer)).collect();
        two_needed().judge(&answers)
    }

    fn list_silent(answers: [Result<EtcdStatus, Trouble>; 3]) -> Vec<String> {
        let urls = ["n1", "n2", "n3"].map(str::to_owned);
        two_needed().list_silent(&urls.iter().zip(answers).collect::<Vec<_>>()).into_keys().collect()
    }

    #[test]
    fn a_member_that_accepts_connections_gets_less_time_only_while_the_others_refuse_theirs() {
        use TroubleKind::{ConnectTimeout, ConnectionRefused, NoAnswer};
        let gone = || trouble(ConnectionRefused);
        assert_eq!(list_silent([trouble(NoAnswer), gone(), gone()]), ["n1"]);
        assert!(list_silent([status("old", None), gone(), gone()]).is_empty());
        for second in [status("old", None), trouble(NoAnswer)] {
            assert!(list_silent([trouble(NoAnswer), second, gone()]).is_empty());
        }
        assert_eq!(list_silent([trouble(NoAnswer), trouble(ConnectTimeout), gone()]), ["n2"]);
    }

    #[test]
    fn a_machine_that_comes_back_gets_the_whole_time_again() {
        use TroubleKind::{ConnectTimeout, ConnectionRefused, NoAnswer};
        let urls = ["n1", "n2", "n3"].map(str::to_owned);
        let is_asked_again = |before, answers: [_; 3]| {
            let answers: Vec<_> = urls.iter().zip(answers).collect();
            has_hurried(&[("n2".to_owned(), before)].into(), &two_needed().list_silent(&answers), &answers)
        };
        let survivor = || status("old", None);
        let gone = || trouble(ConnectionRefused);
        assert!(!is_asked_again(ConnectTimeout, [survivor(), trouble(ConnectTimeout), gone()]));
        assert!(!is_asked_again(ConnectTimeout, [survivor(), survivor(), gone()]));
        assert!(is_asked_again(ConnectTimeout, [survivor(), trouble(NoAnswer), gone()]));
        assert!(!is_asked_again(NoAnswer, [gone(), trouble(NoAnswer), gone()]));
        assert!(is_asked_again(NoAnswer, [survivor(), trouble(NoAnswer), gone()]));
    }

    #[test]
    fn a_cluster_is_stuck_only_while_no_run_has_recovered_it_and_enough_can_be_seen() {
        use TroubleKind::{ConnectionRefused, ConnectionReset, Garbage, NoAnswer};
        let gone = || trouble(ConnectionRefused);
        assert_eq!(judge_answers([status("old", None), gone(), gone()]), Ok(CheckResult::Yes));
        assert_eq!(
            judge_answers([status("old", None), trouble(ConnectionReset), trouble(Garbage)]),
            Ok(CheckResult::Yes)
        );
        assert_eq!(
            judge_answers([status("new", Some("1")), gone(), gone()]),
            Ok(CheckResult::Yes),
            "this run made it"
        );
        assert!(matches!(
            judge_answers([status("other", Some("1")), gone(), gone()]),
            Ok(CheckResult::No(_))
        ));
        assert!(matches!(
            judge_answers([status("other", None), trouble(NoAnswer), gone()]),
            Ok(CheckResult::No(_))
        ));
        assert!(matches!(
            judge_answers([status("old", None), status("old", None), gone()]),
            Ok(CheckResult::No(_))
        ));
        assert!(matches!(
            judge_answers([status("old", None), trouble(NoAnswer), gone()]),
            Ok(CheckResult::Unknown(_))
        ));
        assert!(judge_answers([status("old", Some("1")), gone(), gone()]).is_err(), "it forgets its leader");
    }
}
