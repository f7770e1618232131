use crate::backend::vault::JoinRequest;
use crate::discovery::{find_server_of_data, find_servers_of};
use crate::facts::{Member, Reason, VaultServer, VaultState, Workload, format_unseal_command};
use crate::plan::access::RequestError;
use crate::plan::prelude::*;
use crate::plan::server_logs::is_present;
use crate::{diagnostic, interrupt};
use futures_util::future::join_all;
use std::time::Duration;

/// In a recovery, key holders may have to be woken up.
const KEY_HOLDER_LIMIT: Duration = Duration::from_secs(3600);
const JOIN_TIMEOUT: Duration = Duration::from_secs(30);
/// A delay that needs no person is reported once it has lasted for this long.
const QUIET_TIME: Duration = Duration::from_secs(3);

/// Waits until a Vault server is unsealed and serves. Its key holders or its seal service unseal it: quorate gets no key.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct AwaitUnseal {
    /// Name of the member.
    pub name: String,
    /// Its client URL.
    pub endpoint: String,
    /// Client URLs of the cluster that it is told to join; none if it is the only voter.
    pub through: Vec<String>,
    /// The cluster address that the plan has assumed for the only voter.
    pub address: Option<String>,
    /// File for what was found, on this machine.
    pub record: Option<PathBuf>,
}

#[derive(Default)]
struct SeenJoiner {
    is_id_checked: bool,
    /// The index of the active server when this one first followed it. A busy cluster is always a little ahead.
    goal: Option<u64>,
}

/// Why the server does not serve yet, as a phrase.
#[derive(Debug, PartialEq)]
enum Wait {
    ForKeys(String),
    ForServer(String),
    InVain(String),
}

#[async_trait(?Send)]
impl Operation for AwaitUnseal {
    fn commands(&self) -> Vec<Vec<String>> {
        let address = format!("-address={}", self.endpoint);
        let join = self
            .through
            .first()
            .map(|active| to_argv(["vault", "operator", "raft", "join", &address, active]));
        join.into_iter().chain([to_argv(["vault", "operator", "unseal", &address])]).collect()
    }

    fn resources(&self) -> Vec<Resource<'_>> {
        let record = self.record.iter().map(|record| Resource::Path(LOCAL_HOST, record));
        record.chain([Resource::Member(&self.endpoint)]).collect()
    }

    async fn apply(&self, driver: &LiveDriver, consent: &Consent) -> Result<(), ErrorChain> {
        self.wait(driver, consent).await?;
        match &self.record {
            Some(record) if !is_present(driver.local_host()?, record).await? => {
                driver.write_record(record, &serde_json::json!({ "endpoint": self.endpoint }), consent).await
            }
            _ => Ok(()),
        }
    }

    #[cfg(test)]
    fn simulate(&self, model: &mut ModelState) -> Result<(), ErrorChain> {
        model.unseal(&self.endpoint, &self.through)?;
        model.paths.extend(self.record.clone().map(|record| (record, String::new())));
        Ok(())
    }
}

impl AwaitUnseal {
    /// Where commands start a server, only its process shows the id.
    async fn read_node_id(&self, driver: &LiveDriver) -> Result<Option<String>, ErrorChain> {
        let declared = driver.target.members.get(&self.name).filter(|_| driver.target.containers.is_none());
        let Some((spec, dir)) =
            declared.and_then(|member| member.host.as_ref().zip(member.data_dir.as_ref()))
        else {
            return Ok(None);
        };
        let (host, deadline) = (driver.find_host(&spec.name())?, Deadline::after(driver.limits.host));
        let found = find_servers_of(&[driver.target.backend], host, spec, false, deadline).await?;
        let dir = host.real_path(dir, deadline).await?;
        let own =
            find_server_of_data(&dir, &found.servers, host, deadline).await.and_then(|server| server.vault);
        if own.is_none() {
            driver.notify(&format!(
                "warning: the settings of {} were not found: make sure that its `node_id` is its own",
                self.name
            ));
        }
        Ok(own.and_then(|setup| setup.node_id))
    }

    /// A server that joins with the id of a member takes its seat. `unconfirmed`: why the member list may be outdated.
    fn judge_node_id(
        &self,
        owner: Option<&Member>,
        unconfirmed: Option<&str>,
        others: &[VaultServer],
    ) -> Result<(), Wait> {
        let name = &self.name;
        if let Some(owner) = owner.filter(|owner| owner.name != *name) {
            return Err(Wait::InVain(format!(
                "{name} has the `node_id` of {}, and would take its place. Do not unseal it: give it an id of its own, and restart it",
                owner.label()
            )));
        }
        let Some(why) = unconfirmed else { return Ok(()) };
        match others.iter().find(|other| other.state == VaultState::Sealed) {
            // Only an active server lists the members.
            Some(sealed) if find_active(others).is_none() => Err(wait_for_seal("a voter", sealed, None)),
            _ => Err(Wait::ForServer(format!(
                "it is unknown whether a member has the `node_id` of {name}: {why}. Do not unseal it yet"
            ))),
        }
    }

    async fn wait(&self, driver: &LiveDriver, consent: &Consent) -> Result<(), ErrorChain> {
        let limit = Deadline::after(driver.supervisor().map_or(KEY_HOLDER_LIMIT, |_| driver.limits.ready));
        let mut server_limit = Deadline::after(driver.limits.ready);
        let mut quiet = Deadline::after(QUIET_TIME);
        let (mut seen, mut said) = (SeenJoiner::default(), String::new());
        loop {
            let (why, needs_keys) = match self.advance(driver, consent, &mut seen).await {
                Ok(()) => return Ok(()),
                Err(Wait::InVain(why)) => return Err(ErrorChain::msg(why)),
                Err(Wait::ForKeys(why)) => (why, true),
                Err(Wait::ForServer(why)) => (why, false),
            };
            if interrupt::is_requested() {
                bail!("interrupted while waiting: {why}");
            }
            if needs_keys {
                (server_limit, quiet) = (Deadline::after(driver.limits.ready), Deadline::after(QUIET_TIME));
            }
            if limit.remaining().min(server_limit.remaining()).is_zero() || driver.needs_member_back.get() {
                return Err(ErrorChain::msg(why));
            }
            if why != said && (needs_keys || quiet.remaining().is_zero()) {
                driver.notify(&format!("waiting: {why}"));
                (said, quiet) = (why, Deadline::after(QUIET_TIME));
            }
            diagnostic::pause(limit.poll_interval(POLL_INTERVAL / 2)).await;
        }
    }

    async fn advance(
        &self,
        driver: &LiveDriver,
        consent: &Consent,
        seen: &mut SeenJoiner,
    ) -> Result<(), Wait> {
        let (vault, name) = (driver.vault().map_err(|why| Wait::InVain(why.to_string()))?, &self.name);
        let fetch = |endpoint| vault.fetch_status(endpoint, Deadline::after(QUERY_TIMEOUT));
        let (own, others) =
            tokio::join!(fetch(&self.endpoint), join_all(self.through.iter().map(|url| fetch(url))));
        let own = own.map_err(|trouble| match RequestError::new(&trouble, driver.target.backend) {
            RequestError { why, is_refused: true } => Wait::InVain(format!("{name}: {why}")),
            RequestError { .. } => Wait::ForServer(format!("{name} does not answer ({})", trouble.name())),
        })?;
        let others: Vec<VaultServer> = others.into_iter().flatten().collect();
        if !seen.is_id_checked && !self.through.is_empty() {
            let id = self.read_node_id(driver).await.map_err(|why| Wait::InVain(why.to_string()))?;
            if let Some(id) = id.filter(|id| id != name) {
                let cluster = driver.observe_members().await.common;
                self.judge_node_id(
                    cluster.find_member(&id),
                    cluster.unconfirmed_membership_reason().as_ref().map(Reason::as_str),
                    &others,
                )?;
            }
            seen.is_id_checked = true;
        }
        if let Some(active) = find_active(&others).filter(|_| own.state == VaultState::Uninitialized) {
            let advertised = active.leader.as_ref().map(|leader| leader.api_address.as_str());
            let request = JoinRequest { endpoint: &active.endpoint, advertised };
            let joined =
                vault.join_cluster(consent, &self.endpoint, request, Deadline::after(JOIN_TIMEOUT)).await;
            return Err(Wait::ForServer(match joined {
                Ok(()) => format!("{name} is joining"),
                Err(trouble) => format!(
                    "{name} cannot join: {trouble}. Its log says why; `vault operator raft join` there works too"
                ),
            }));
        }
        let workload = driver.target.containers.as_ref().map(|containers| containers.platform.describe());
        if self.through.is_empty() {
            self.judge_only_voter(&own, workload.as_ref())
        } else {
            self.judge_joiner(&own, &others, &mut seen.goal, workload.as_ref())
        }
    }

    fn judge_only_voter(&self, own: &VaultServer, workload: Option<&Workload>) -> Result<(), Wait> {
        let name = &self.name;
        let found = own.leader.as_ref().map(|leader| &leader.cluster_address);
        match (own.state, self.address.as_ref().zip(found)) {
            (VaultState::Active, Some((assumed, found))) if assumed != found => Err(Wait::InVain(format!(
                "{name} has the cluster address {found}, not {assumed}. Roll back, start it without data, and make a new plan"
            ))),
            (VaultState::Active, _) => Ok(()),
            (VaultState::Sealed, _) => Err(wait_for_seal(name, own, workload)),
            (VaultState::Standby, _) => {
                Err(Wait::ForServer(format!("{name} is unsealed, but not active yet")))
            }
            (VaultState::Removed, _) => Err(Wait::InVain(format!("{name} was removed from its cluster"))),
            (VaultState::Uninitialized, _) => Err(Wait::InVain(format!(
                "{name} has started without the data: its `data_dir` is not the `path` of its storage"
            ))),
        }
    }

    fn judge_joiner(
        &self,
        own: &VaultServer,
        others: &[VaultServer],
        goal: &mut Option<u64>,
        workload: Option<&Workload>,
    ) -> Result<(), Wait> {
        let name = &self.name;
        if others.iter().any(|other| {
            other.cluster_id.as_ref().zip(own.cluster_id.as_ref()).is_some_and(|(one, two)| one != two)
        }) {
            return Err(Wait::InVain(format!(
                "{name} is in another cluster, as after `operator init` or with `initialize` blocks: stop it now, and remove \
                 such blocks from its settings. A recovery goes on without it if you resume with --assume-dead={name}"
            )));
        }
        // With `redact_addresses`, no server names its leader.
        let has_same_leader = |other: &VaultServer| {
            other.leader == own.leader
                && (own.leader.is_some() || other.state == VaultState::Standby && !other.is_cut_off)
        };
        match (own.state, find_active(others)) {
            (VaultState::Active, None) if others.iter().any(has_same_leader) => Ok(()),
            (VaultState::Removed, _) => Err(Wait::InVain(format!("{name} was removed from the cluster"))),
            (VaultState::Sealed, Some(_)) => Err(wait_for_seal(name, own, workload)),
            // Then only its index shows that it follows.
            (VaultState::Standby, Some(active)) if has_same_leader(active) || active.leader.is_none() => {
                *goal = goal.or(active.applied_index);
                let has_caught_up = goal.is_some() && own.applied_index >= *goal;
                if has_caught_up { Ok(()) } else { Err(Wait::ForServer(format!("{name} is catching up"))) }
            }
            (_, Some(active)) => {
                Err(Wait::ForServer(format!("{name} does not follow {} yet", active.endpoint)))
            }
            (_, None) => {
                Err(match others.iter().chain([own]).find(|server| server.state == VaultState::Sealed) {
                    Some(sealed) => wait_for_seal("a voter", sealed, workload),
                    None => Wait::ForServer("no server is active".to_owned()),
                })
            }
        }
    }
}

fn find_active(servers: &[VaultServer]) -> Option<&VaultServer> {
    servers.iter().find(|server| server.state == VaultState::Active)
}

fn wait_for_seal(name: &str, server: &VaultServer, workload: Option<&Workload>) -> Wait {
    let why = describe_sealed(name, &server.endpoint, Some(server), workload);
    if server.seal.is_automatic { Wait::ForServer(why) } else { Wait::ForKeys(why) }
}

pub(crate) fn describe_sealed(
    name: &str,
    endpoint: &str,
    server: Option<&VaultServer>,
    workload: Option<&Workload>,
) -> String {
    let command = format_unseal_command(endpoint, server, workload);
    match server.map(|server| &server.seal) {
        Some(seal) if seal.is_automatic => format!(
            "{name} is sealed until its {} seal opens its data; its log says why it does not",
            seal.kind
        ),
        Some(seal) => {
            format!("{name} is sealed, and has {} of {} keys: `{command}`", seal.progress, seal.threshold)
        }
        None => format!("{name} is sealed. Unless it has auto-unseal: `{command}`"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::facts::VaultLeader;

    fn server(state: VaultState, leader: &str, index: u64) -> VaultServer {
        let leader = Some(VaultLeader { cluster_address: leader.into(), ..Default::default() });
        VaultServer {
            state,
            leader,
            applied_index: Some(index),
            cluster_id: Some("one".into()),
            ..Default::default()
        }
    }

    fn step() -> AwaitUnseal {
        AwaitUnseal {
            name: "n2".into(),
            endpoint: String::new(),
            through: Vec::new(),
            address: Some("n2:1".into()),
            record: None,
        }
    }

    #[test]
    fn a_joiner_serves_only_behind_the_active_server_of_its_cluster() {
        let judge =
            |own| step().judge_joiner(&own, &[server(VaultState::Active, "n1:1", 9)], &mut None, None);
        assert_eq!(judge(server(VaultState::Standby, "n1:1", 9)), Ok(()));
        assert!(matches!(judge(server(VaultState::Standby, "n1:1", 8)), Err(Wait::ForServer(_))));
        assert!(matches!(judge(server(VaultState::Standby, "old:1", 99)), Err(Wait::ForServer(_))));
        assert!(matches!(judge(server(VaultState::Active, "n2:1", 99)), Err(Wait::ForServer(_))));
        assert!(matches!(judge(VaultServer::default()), Err(Wait::ForKeys(_))));
        let initialized =
            VaultServer { cluster_id: Some("two".into()), ..server(VaultState::Active, "n2:1", 9) };
        assert!(matches!(judge(initialized), Err(Wait::InVain(_))));
    }

    #[test]
    fn only_a_current_member_list_shows_that_a_node_id_is_free() {
        let [other, own] = ["n1", "n2"].map(|name| Member { name: name.into(), ..Default::default() });
        let judge =
            |owner, unconfirmed, state| step().judge_node_id(owner, unconfirmed, &[server(state, "n1:1", 9)]);
        let election = Some("an election");
        assert_eq!(judge(None, None, VaultState::Active), Ok(()));
        assert_eq!(judge(Some(&own), None, VaultState::Active), Ok(()));
        assert!(matches!(judge(Some(&other), None, VaultState::Active), Err(Wait::InVain(_))));
        assert!(matches!(judge(Some(&other), election, VaultState::Standby), Err(Wait::InVain(_))));
        assert!(matches!(judge(None, election, VaultState::Standby), Err(Wait::ForServer(_))));
        assert!(matches!(judge(None, Some("sealed"), VaultState::Sealed), Err(Wait::ForKeys(_))));
    }

    #[test]
    fn an_assumed_address_is_verified() {
        assert_eq!(step().judge_only_voter(&server(VaultState::Active, "n2:1", 9), None), Ok(()));
        assert!(matches!(
            step().judge_only_voter(&server(VaultState::Active, "n2:2", 9), None),
            Err(Wait::InVain(_))
        ));
    }
}
