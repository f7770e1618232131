//! Merges the answers of all addresses into the facts of one cluster.

use super::discover::ClusterPorts;
use super::identify::{SourcedMembers, find_answer, find_unlisted_address};
use super::query::Answer;
use super::{Vault, parse_address, parse_api_address, parse_cluster_address};
use crate::backend::ObserveOptions;
use crate::backend::connection::rank_cluster_ids;
use crate::backend::hashicorp::last_run::{build_last_run, list_term_growth};
use crate::backend::hashicorp::metrics::sync_latency;
use crate::backend::last_run::{LastRun, carry_position};
use crate::backend::membership::ListedMembers;
use crate::facts::*;
use crate::quorum::have_quorum;

pub(super) fn merge_facts(
    vault: &Vault,
    options: &ObserveOptions,
    answers: &[Answer],
    ports: &ClusterPorts,
    SourcedMembers { list, source }: SourcedMembers,
    last: Option<LastRun>,
    duration_ms: f64,
) -> Facts {
    let mut native = to_vault_facts(vault, answers);
    let merger = MemberMerger { vault, answers, ports, list: &list, native: &native };
    let members: Vec<Member> = list
        .iter()
        .map(|(id, listed)| merger.build_member(id, listed, find_answer(id, &list, answers)))
        .collect();
    let mut common = CommonFacts {
        endpoints: answers.iter().map(|answer| to_endpoint(answer, &members)).collect(),
        cluster_ids: rank_cluster_ids(native.servers.iter().filter_map(|server| server.cluster_id.clone())),
        views: merger.list_views(),
        unlisted: merger.list_strangers(&members),
        relayed_leader: merger.find_relayed_leader(&members),
        members,
        ..vault.connection.common_facts(source)
    };
    if common.unconfirmed_membership_reason().is_none() {
        drop_outvoted_leader(&mut common);
        native.remembered =
            last.as_ref().and_then(|last| last.remember_position(common.backend, &common.members));
        let applied = native.find_active(&common).and_then(|(_, active)| active.applied_index);
        let add_position = carry_position(common.backend, last.as_ref(), &common.members, applied);
        let last = last.filter(|last| common.cluster_ids.first() == Some(&last.cluster_id));
        let mut run = add_position(build_last_run(&common, None, options.now));
        // The address at which the active server has answered can be a load balancer.
        run.members.values_mut().zip(list.values()).for_each(|(member, listed)| {
            member.client_urls = listed.client_urls.iter().take(1).cloned().collect()
        });
        let beginnings = vault.connection.list_window_beginnings(options, last.as_ref());
        native.term_growth =
            last.as_ref().map(|last| list_term_growth(last, &beginnings, &run)).unwrap_or_default();
        vault.connection.stage_last_run(run, last);
    }
    vault.connection.assemble_facts(options, duration_ms, common, NativeFacts::Vault(native))
}

fn to_vault_facts(vault: &Vault, answers: &[Answer]) -> VaultFacts {
    let view = answers.iter().find_map(|answer| answer.details.cluster.as_ref());
    let mut unsealed =
        answers.iter().filter(|answer| answer.server.as_ref().is_ok_and(|server| server.state.is_unsealed()));
    let why = unsealed
        .find_map(|answer| answer.details.configuration.reason())
        .map_or_else(|| "no active server answered".into(), Reason::clone);
    let why = &why;
    VaultFacts {
        servers: answers.iter().filter_map(|answer| answer.server.clone().ok()).collect(),
        autopilot: view.map_or_else(|| Observed::unknown(why), |view| view.autopilot.clone()),
        health: view.map_or_else(|| Observed::unknown(why), |view| view.health.clone()),
        has_token: vault.connection.credentials.has_login(),
        denied: answers.iter().flat_map(|answer| answer.details.denied.clone()).collect(),
        ..VaultFacts::default()
    }
}

fn to_endpoint(answer: &Answer, members: &[Member]) -> Endpoint {
    let url = answer.address.url();
    let member = members.iter().find(|member| member.reachable && member.endpoint.as_ref() == Some(&url));
    Endpoint {
        origin: answer.origin,
        reach: Reachability::from_result(&answer.server, answer.ms),
        member_id: member.map(|member| member.id.clone()),
        cluster_id: answer.server.as_ref().ok().and_then(|server| server.cluster_id.clone()),
        shared_by: Vec::new(),
        url,
    }
}

/// A server stays active for the length of its lease, 2.5 s by default, after it has lost its majority.
fn drop_outvoted_leader(common: &mut CommonFacts) {
    let is_out = |member: &&Member| {
        member.role.is_inactive() || member.trouble.as_ref().is_some_and(|trouble| trouble.kind.proves_down())
    };
    // An address that only a member reports can mean another machine from here.
    let is_named = |member: &Member| {
        common
            .endpoints
            .iter()
            .any(|at| at.origin == EndpointOrigin::Given && Some(&at.url) == member.endpoint.as_ref())
    };
    if have_quorum(common, common.voters().filter(|voter| !(is_out(voter) && is_named(voter)))) {
        return;
    }
    common.relayed_leader = None;
    for member in common.members.iter_mut().filter(|member| member.reachable && !member.role.is_inactive()) {
        let why = "most voters are stopped or sealed".to_owned();
        member.quorum_read =
            Observed::Known(QuorumRead::Failed { why: why.into(), after_ms: 0.0, refused: true });
        member.leader = Observed::Known(None);
        member.role = if member.voter { Role::Leaderless } else { Role::Learner };
    }
}

struct MemberMerger<'a> {
    vault: &'a Vault,
    answers: &'a [Answer],
    ports: &'a ClusterPorts,
    list: &'a ListedMembers,
    native: &'a VaultFacts,
}

impl MemberMerger<'_> {
    fn build_member(&self, id: &str, listed: &ListedMember, answer: Option<&Answer>) -> Member {
        let why = "the server did not answer";
        let silent = Member {
            id: id.to_owned(),
            name: listed.name.clone(),
            voter: listed.voter,
            started: true,
            role: if listed.voter { Role::Unknown } else { Role::Learner },
            peer_urls: listed.peer_urls.clone(),
            endpoint: answer.map(|answer| answer.address.url()),
            zone: self.vault.connection.member_zone(&listed.name),
            version: Observed::unknown(why),
            leader: Observed::unknown(why),
            term: Observed::unknown("only that of the active server is known, and only with a token"),
            store_commit: Observed::unknown("Vault does not report it"),
            ..Member::default()
        };
        let Some(answer @ Answer { server: Ok(server), details, .. }) = answer else {
            return Member { trouble: Some(self.explain_silence(id, listed, answer)), ..silent };
        };
        let leader =
            if server.state == VaultState::Active { Some(id.to_owned()) } else { self.find_leader(answer) };
        let health = self
            .native
            .health
            .known()
            .and_then(|health| health.servers.get(id))
            .filter(|_| server.state == VaultState::Active);
        Member {
            reachable: true,
            own_peer_url: find_unlisted_address(answer, self.list, self.answers),
            role: match (server.state, &leader) {
                (VaultState::Sealed | VaultState::Removed, _) => Role::Sealed,
                (VaultState::Uninitialized, _) => Role::Uninitialized,
                (VaultState::Active, _) => Role::Leader,
                (VaultState::Standby, _) if !listed.voter => Role::Learner,
                (VaultState::Standby, Some(_)) => Role::Follower,
                (VaultState::Standby, None) => Role::Leaderless,
            },
            version: Observed::from_option(
                Some(server.version.clone()).filter(|text| !text.is_empty()),
                "its listener has redact_version",
            ),
            leader: Observed::Known(leader),
            term: health.map_or(silent.term.clone(), |health| Observed::Known(health.last_term)),
            quorum_read: details.read.clone(),
            log_sync: server.metrics.and_then(|metrics| {
                Observed::from_option(
                    sync_latency(metrics),
                    "nothing was written to its log in the last interval of 10 s",
                )
            }),
            clock: details.clock.clone(),
            listeners: details.listener.iter().cloned().collect(),
            ..silent
        }
    }

    /// A standby names its last active server for as long as there is no other. That counts only if nothing contradicts it.
    fn find_leader(&self, standby: &Answer) -> Option<String> {
        let server = standby.server.as_ref().ok().filter(|_| !standby.details.is_stalled)?;
        let read = standby.details.read.known();
        let is_served = matches!(read, Some(QuorumRead::Served { .. }));
        if server.leader.is_none() {
            return self.find_redacted_leader(server, is_served);
        }
        let named = server.leader.as_ref().filter(|_| is_served || !server.is_cut_off)?;
        let api = parse_api_address(&named.api_address);
        let host = parse_cluster_address(&named.cluster_address)?.host;
        let answers_as = |id: &str| {
            find_answer(id, self.list, self.answers).and_then(Answer::find_own_address)
                == Some(&named.cluster_address)
        };
        let is_at = |member: &ListedMember| {
            let mut addresses = member.client_urls.iter().filter_map(|url| parse_address(url).ok());
            addresses.any(|at| {
                at != standby.address && (Some(&at) == api.as_ref() || at.host == host && !at.is_loopback())
            })
        };
        let listed = (self.list.iter().find(|(id, _)| answers_as(id)))
            .or_else(|| {
                self.list.iter().find(|(_, member)| member.peer_urls.contains(&named.cluster_address))
            })
            .or_else(|| self.list.get_key_value(standby.details.active_id.as_ref()?))
            .or_else(|| self.list.iter().find(|(_, member)| member.peer_urls.is_empty() && is_at(member)));
        let answer = match listed {
            Some((id, _)) => find_answer(id, self.list, self.answers),
            None => self
                .answers
                .iter()
                .find(|answer| Some(&answer.address) == api.as_ref() && answer.address != standby.address),
        };
        let is_gone = match answer.map(|answer| &answer.server) {
            Some(Ok(leader)) => leader.state != VaultState::Active,
            Some(Err(trouble)) if trouble.kind.proves_down() => {
                listed.is_none_or(|(id, _)| self.ports.get(id) != Some(&Ok(())))
            }
            _ => matches!(read, Some(QuorumRead::Failed { refused: true, .. })),
        };
        (is_served || !is_gone).then(|| listed.map_or(&named.cluster_address, |(id, _)| id).clone())
    }

    /// With `redact_addresses`, no server names the active one.
    fn find_redacted_leader(&self, standby: &VaultServer, is_served: bool) -> Option<String> {
        self.list.keys().find_map(|id| {
            let active = find_answer(id, self.list, self.answers)?.server.as_ref().ok()?;
            let is_followed = is_served || active.leader.is_none() && !standby.is_cut_off;
            (active.state == VaultState::Active && active.cluster_id == standby.cluster_id && is_followed)
                .then(|| id.clone())
        })
    }

    fn explain_silence(&self, id: &str, listed: &ListedMember, tried: Option<&Answer>) -> Trouble {
        let port = listed.peer_urls.concat();
        let unknown = |detail: String| Trouble::new(TroubleKind::AddressUnknown, detail);
        match (self.ports.get(id), tried.and_then(|answer| answer.server.as_ref().err())) {
            (Some(Ok(())), _) => unknown(format!(
                "its cluster port {port} answers, but its API was not found: name it as an endpoint"
            )),
            (_, Some(trouble)) => trouble.clone(),
            (Some(Err(closed)), None) if closed.kind.proves_down() => Trouble::new(
                closed.kind,
                format!("nothing listens on its cluster port {port}: it is stopped or sealed"),
            ),
            _ => unknown("the address of its API is not known: name it as an endpoint".to_owned()),
        }
    }

    fn list_views(&self) -> Vec<MembershipView> {
        let views = self.list.keys().filter_map(|id| {
            let mut members =
                find_answer(id, self.list, self.answers)?.details.configuration.known()?.clone();
            for (id, member) in &mut members {
                self.list.get(id).inspect(|known| member.name.clone_from(&known.name));
            }
            Some(MembershipView { source: id.clone(), interface: "client".into(), members })
        });
        views.collect()
    }

    /// An address that belongs to no member is a second way to one, unless no member can have given its answer.
    fn list_strangers(&self, members: &[Member]) -> Vec<Member> {
        let strangers = self.answers.iter().filter_map(|answer| {
            let server = answer.server.as_ref().ok()?;
            let could_be = |member: &Member| match self.native.find_answer(member) {
                Some(own) => {
                    (own.state, own.is_cut_off, &own.leader)
                        == (server.state, server.is_cut_off, &server.leader)
                }
                None => matches!(server.state, VaultState::Standby | VaultState::Sealed),
            };
            let mut declared = self.vault.connection.target.members.iter();
            let declared = declared.find(|(_, member)| {
                member.endpoint.as_ref().is_some_and(|url| parse_address(url).as_ref() == Ok(&answer.address))
            });
            // A removed server of OpenBao goes on as a standby, and looks like the others.
            let url = answer.address.url();
            let is_elsewhere = |member: &Member| {
                member.reachable
                    && member.endpoint.as_ref() != Some(&url)
                    && declared.is_some_and(|(name, _)| *name != member.name)
            };
            let is_former = server.state == VaultState::Standby && members.iter().all(is_elsewhere);
            if !is_former && members.iter().any(could_be) {
                return None;
            }
            let listed = ListedMember {
                name: declared.map_or_else(|| answer.address.authority(), |(name, _)| name.clone()),
                ..ListedMember::default()
            };
            Some(Member {
                role: Role::Unlisted,
                reads_own_copy: server.is_openbao() && server.state == VaultState::Standby,
                ..self.build_member(&answer.address.authority(), &listed, Some(answer))
            })
        });
        strangers.collect()
    }

    /// Behind a load balancer, a standby that cannot be told from the others has passed the request on.
    fn find_relayed_leader(&self, members: &[Member]) -> Option<String> {
        let relay = self.answers.iter().find(|answer| answer.details.configuration.known().is_some())?;
        self.find_leader(relay)
            .filter(|id| members.iter().any(|member| member.id == *id && !member.reachable))
    }
}
