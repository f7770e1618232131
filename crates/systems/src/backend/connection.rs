//! What all backends do in the same way with their target: open it, load and save its last run, and assemble the facts.

use super::last_run::{self, LastRun};
use super::membership::ListedMembers;
use super::memory::{Kept, RunMemory};
use super::samples::{self, Sample};
use super::{ObserveOptions, OpenError};
use crate::error::ErrorChain;
use crate::facts::*;
use crate::port_probe::certificate;
use crate::target::{KnownPeers, Target};
use crate::transport::address::Address;
use crate::transport::diagnose::{ExpectedService, diagnose_port};
use crate::transport::http::HttpClient;
use crate::transport::limits::MAX_ADDRESSES;
use crate::transport::{Credentials, Deadline};
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};

/// A target with its addresses parsed and its TLS files read.
#[derive(Debug)]
pub(crate) struct Connection {
    pub(crate) target: Target,
    /// Addresses of the endpoints, in the order given.
    pub(crate) addresses: Vec<Address>,
    pub(crate) credentials: Credentials,
    /// Set if it keeps its state between observations.
    pub(crate) memory: Option<Arc<RunMemory>>,
    http: Kept<(), HttpClient>,
    /// The run of the current observation, and the one before it.
    staged_run: Mutex<Option<(LastRun, Option<LastRun>)>>,
}

/// Precedes the name in the id of a member that only the config file lists.
pub const DECLARED_PREFIX: &str = "declared:";

impl Connection {
    /// `parse` reads an address as the target's system writes it.
    pub(crate) fn open(
        mut target: Target,
        parse: impl Fn(&str) -> Result<Address, ErrorChain>,
    ) -> Result<Connection, OpenError> {
        if let Some(endpoint) = target.endpoints.get(MAX_ADDRESSES).cloned() {
            let reason = format!(
                "a cluster can have at most {MAX_ADDRESSES} endpoints, and {} are given",
                target.endpoints.len()
            );
            return Err(OpenError::Endpoint { endpoint, reason });
        }
        let credentials = Credentials::take_from(&mut target, |text| parse(text).ok())?;
        let parse_endpoint = |endpoint: &String| {
            parse(endpoint).map_err(|reason| OpenError::Endpoint {
                endpoint: endpoint.clone(),
                reason: reason.to_string(),
            })
        };
        let addresses = target.endpoints.iter().map(parse_endpoint).collect::<Result<_, _>>()?;
        Ok(Connection {
            target,
            addresses,
            credentials,
            memory: None,
            http: Kept::default(),
            staged_run: Mutex::default(),
        })
    }

    /// The client for one observation.
    pub(crate) fn open_http(&self) -> Result<HttpClient, Trouble> {
        if self.memory.is_none() {
            return HttpClient::for_one_observation(&self.credentials);
        }
        let client = match self.http.get(&()) {
            Some(client) => client,
            None => HttpClient::for_many_observations(&self.credentials)?,
        };
        self.http.insert((), client.clone());
        Ok(client.with_new_budget())
    }

    pub(crate) fn close_http(&self) {
        self.http.clear();
    }

    /// What was kept, else the result of `work`. That is kept if this backend keeps its state, and if `is_lasting`.
    pub(crate) async fn reuse<K: Ord, V: Clone, F: Future<Output = V>>(
        &self,
        kept: &Kept<K, V>,
        key: K,
        is_lasting: fn(&V) -> bool,
        work: impl FnOnce() -> F,
    ) -> V {
        if let Some(value) = kept.get(&key) {
            return value;
        }
        let value = work().await;
        if self.memory.is_some() && is_lasting(&value) {
            kept.insert(key, value.clone());
        }
        value
    }

    pub(crate) fn sends_credentials_to(&self, address: Result<Address, ErrorChain>) -> bool {
        address.is_ok_and(|address| self.credentials.withheld_reason(&address).is_none())
    }

    /// Replaces what a client library reports vaguely by what the port itself answers.
    pub(crate) async fn refine_trouble(
        &self,
        trouble: Trouble,
        address: &Address,
        expected: ExpectedService,
        deadline: Deadline,
    ) -> Trouble {
        let vague = matches!(
            trouble.kind,
            TroubleKind::Garbage
                | TroubleKind::ConnectionReset
                | TroubleKind::EmptyReply
                | TroubleKind::WrongService
                | TroubleKind::TlsOnPlaintext
                | TroubleKind::TlsFailure
        );
        let trouble = if vague {
            diagnose_port(
                &self.credentials.dialer,
                address,
                self.credentials.tls_for(address),
                expected,
                deadline,
            )
            .await
        } else {
            trouble
        };
        // An answer does not show what kind of address it came from.
        let detail = match trouble.kind {
            TroubleKind::PlaintextOnTls if address.is_socket() => {
                "the socket speaks TLS: use unixs://".into()
            }
            TroubleKind::ConnectionRefused if address.is_socket() => "nothing listens on that socket".into(),
            _ => trouble.detail,
        };
        self.credentials.explain_refusal(Trouble::new(trouble.kind, detail), address)
    }

    /// The addresses with which a discovery starts.
    pub(crate) fn given_addresses(&self) -> Vec<(Address, EndpointOrigin)> {
        self.addresses.iter().map(|address| (address.clone(), EndpointOrigin::Given)).collect()
    }

    /// A certificate need not name an address that only quorate has thought of, such as that of a server behind a load balancer.
    /// Call it for an address that no server advertises to clients.
    pub(crate) fn excuse_guessed_address(&self, address: &Address, trouble: Trouble) -> Trouble {
        let mut declared = self.target.members.values().filter_map(|member| member.endpoint.as_deref());
        let is_named = self.addresses.contains(address)
            || declared.any(|url| Address::parse(url, address.tls, address.port).as_ref() == Ok(address));
        if trouble.kind != TroubleKind::CertificateName || is_named {
            return trouble;
        }
        let detail = format!(
            "this address is a guess, and {}; --server-name gives the name to verify",
            trouble.detail
        );
        Trouble::new(TroubleKind::AddressUnknown, detail)
    }

    /// Addresses to try when no endpoint answers: those in the config file, of the last run, and on this machine.
    pub(crate) fn fallback_addresses(
        &self,
        last: Option<&LastRun>,
        parse: impl Fn(&str) -> Result<Address, ErrorChain>,
    ) -> Vec<(Address, EndpointOrigin)> {
        let declared = self.target.members.values().filter_map(|member| member.endpoint.as_ref());
        let remembered = last.into_iter().flat_map(LastRun::client_urls);
        let on_machine = self.list_known_peers().flat_map(|peers| {
            peers.members.values().flat_map(|member| &member.client_urls).chain(&peers.guessed_urls)
        });
        let addresses = declared.chain(remembered).chain(on_machine).filter_map(|url| parse(url).ok());
        addresses.map(|address| (address, EndpointOrigin::Discovered)).collect()
    }

    /// The way that the config file gives to a member. It outranks what the member advertises, which may work only in its own network.
    pub(crate) fn find_declared_endpoint(&self, name: &str) -> Option<&str> {
        self.target.members.get(name)?.endpoint.as_deref()
    }

    pub(crate) fn list_known_peers(&self) -> impl Iterator<Item = &KnownPeers> {
        self.target.members.values().map(|member| &member.peers)
    }

    /// Sort key that puts given addresses first, in the order given.
    pub(crate) fn address_order(&self, address: &Address) -> (usize, Address) {
        let position = self.addresses.iter().position(|given| given == address);
        (position.unwrap_or(usize::MAX), address.clone())
    }

    pub(crate) fn load_last_run(&self, options: &ObserveOptions) -> Option<LastRun> {
        match &self.memory {
            Some(memory) => memory.load_run(),
            None => last_run::load_last_run(options.state_dir.as_deref()?, &self.state_key()),
        }
    }

    /// Keeps the run until it is known whether the observation shows one cluster.
    pub(crate) fn stage_last_run(&self, run: LastRun, last: Option<LastRun>) {
        *self.staged_run.lock().unwrap_or_else(PoisonError::into_inner) = Some((run, last));
    }

    /// If several clusters answer, the wrong one may have been observed. A later recovery would take it for the one that was lost.
    pub(crate) fn settle_last_run(&self, options: &ObserveOptions, common: &CommonFacts) {
        let staged = self.staged_run.lock().unwrap_or_else(PoisonError::into_inner).take();
        if let Some((run, last)) = staged.filter(|_| !common.shows_several_clusters()) {
            self.save_last_run(options, run, last);
        }
    }

    /// Best effort: without this file, the next run has no earlier sample and no remembered members.
    pub(crate) fn save_last_run(&self, options: &ObserveOptions, mut run: LastRun, last: Option<LastRun>) {
        if let Some(memory) = &self.memory {
            memory.save_run(run);
        } else if let Some(dir) = &options.state_dir {
            let same = last.filter(|last| last.cluster_id == run.cluster_id);
            run.samples = same.map(|last| samples::keep_samples(last, options.now)).unwrap_or_default();
            let _ = last_run::save_last_run(dir, &self.state_key(), &run);
        }
    }

    /// Where the longer windows begin; `None` is the start of each server. A measured window stands alone, and a backend that keeps
    /// its state compares with some minutes ago in any case.
    pub(crate) fn list_window_beginnings<'l>(
        &self,
        options: &ObserveOptions,
        last: Option<&'l LastRun>,
    ) -> Vec<Option<&'l Sample>> {
        let last = last.filter(|_| options.window.is_none() && self.memory.is_none());
        last.map(|last| samples::list_beginnings(last, options.now)).unwrap_or_default()
    }

    fn state_key(&self) -> String {
        last_run::state_key(&self.target)
    }

    /// The members when no member reports them: those of the last run or of this machine's server, else those in the config file. Of
    /// the first two, the longer list counts: with too few voters, a quorum would be called lost that is not.
    pub(crate) fn fallback_membership(
        &self,
        last: Option<&LastRun>,
    ) -> Option<(ListedMembers, Observed<MembershipSource>)> {
        let on_machine =
            self.list_known_peers().map(|peers| &peers.members).max_by_key(|members| members.len());
        let on_machine = on_machine.filter(|members| !members.is_empty());
        if let Some(last) = last
            && let Some(source) = last.membership_source()
            && on_machine.is_none_or(|members| members.len() <= last.members.len())
        {
            return Some((last.members.clone(), Observed::Known(source)));
        }
        if let Some(members) = on_machine {
            return Some((members.clone(), Observed::Known(MembershipSource::Declared)));
        }
        if self.target.members.len() == 1 && self.list_known_peers().any(|peers| peers.has_unlisted) {
            let why = "the server of this machine does not answer, and its peers are unknown: name another server as the target";
            return Some((ListedMembers::new(), Observed::unknown(why)));
        }
        let declared = self.target.members.iter().filter_map(|(name, member)| {
            let client_urls = vec![member.endpoint.clone()?];
            let listed = ListedMember { name: name.clone(), voter: true, peer_urls: vec![], client_urls };
            Some((format!("{DECLARED_PREFIX}{name}"), listed))
        });
        let declared: ListedMembers = declared.collect();
        (!declared.is_empty()).then_some((declared, Observed::Known(MembershipSource::Declared)))
    }

    /// The common facts that follow from the target; the backend adds what it observed.
    pub(crate) fn common_facts(&self, membership: Observed<MembershipSource>) -> CommonFacts {
        CommonFacts {
            backend: self.target.backend,
            endpoints: Vec::new(),
            cluster_ids: Vec::new(),
            members: Vec::new(),
            membership,
            views: Vec::new(),
            own_certificate: self.own_certificate(),
            api_server_certificates: Default::default(),
            zones_declared: self.target.members.values().any(|member| member.zone.is_some()),
            backups: None,
            data_dirs: BTreeMap::new(),
            machines: BTreeMap::new(),
            drills: None,
            baseline: None,
            unlisted: Vec::new(),
            votes: VoteRule::Majority,
            forming: None,
            relayed_leader: None,
            foreign_servers: Vec::new(),
            silent_retired: Vec::new(),
            activity: None,
            workload: None,
            runs: Vec::new(),
        }
    }

    /// The zone that the config file declares for a member.
    pub(crate) fn member_zone(&self, name: &str) -> Option<String> {
        self.target.members.get(name)?.zone.clone()
    }

    /// The client certificate that we present. One that cannot be parsed was not loaded either.
    fn own_certificate(&self) -> Option<OwnCertificate> {
        let certificate = certificate::parse_certificate(self.credentials.client_certificate()?).ok()?;
        let path = self.credentials.certificate_path()?.display().to_string();
        Some(OwnCertificate { path, certificate })
    }

    pub(crate) fn assemble_facts(
        &self,
        options: &ObserveOptions,
        duration_ms: f64,
        mut common: CommonFacts,
        mut native: NativeFacts,
    ) -> Facts {
        if let Some(containers) = &self.target.containers {
            super::workload::add_workload(containers.platform.as_ref(), &mut common, &mut native);
        }
        // Members are sorted by name, because ids may be hashes, whose order differs from cluster to cluster.
        common.members.sort_by(|a, b| (&a.name, &a.id).cmp(&(&b.name, &b.id)));
        Facts {
            format: crate::facts::FACTS_FORMAT,
            quorate: env!("CARGO_PKG_VERSION").into(),
            cluster: self.target.name.clone(),
            taken_at: options.now,
            duration_ms,
            common,
            native,
        }
    }
}

/// Whether a probe has learnt what it asks of a listener.
pub(crate) fn is_settled(listener: &Listener) -> bool {
    listener.plaintext.known().is_some() && listener.anonymous.known().is_some()
}

/// The id of a listed member; empty if only the config file lists it.
pub(crate) fn published_id(id: &str) -> String {
    if id.starts_with(DECLARED_PREFIX) { String::new() } else { id.to_owned() }
}

/// Each id once, the most frequent first.
pub(crate) fn rank_cluster_ids(reported: impl Iterator<Item = String>) -> Vec<String> {
    let mut counts: Vec<(String, usize)> = Vec::new();
    for id in reported {
        match counts.iter_mut().find(|(known, _)| *known == id) {
            Some((_, count)) => *count += 1,
            None => counts.push((id, 1)),
        }
    }
    counts.sort_by_key(|(_, count)| std::cmp::Reverse(*count));
    counts.into_iter().map(|(id, _)| id).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::target::DeclaredMember;

    #[test]
    fn a_certificate_need_only_name_the_addresses_that_the_user_has_named() {
        let parse = |url: &str| Address::parse(url, false, 8200);
        let declared = DeclaredMember { endpoint: Some("10.0.0.1:8200".into()), ..DeclaredMember::default() };
        let target = Target {
            members: [("n1".to_owned(), declared)].into(),
            ..Target::new("prod".into(), BackendKind::Vault, vec!["10.0.0.9:8200".into()])
        };
        let connection = Connection::open(target, parse).expect("a connection");
        let judge = |url, kind| {
            connection
                .excuse_guessed_address(&parse(url).expect("an address"), Trouble::new(kind, "refused"))
                .kind
        };
        let wrong_name = TroubleKind::CertificateName;
        assert_eq!(judge("10.0.0.9:8200", wrong_name), wrong_name);
        assert_eq!(judge("10.0.0.1:8200", wrong_name), wrong_name);
        assert_eq!(judge("10.0.0.2:8200", wrong_name), TroubleKind::AddressUnknown);
        assert_eq!(judge("10.0.0.2:8200", TroubleKind::CertificateExpired), TroubleKind::CertificateExpired);
    }
}
