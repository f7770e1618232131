//! What a plan is made from.

use super::abandoned_run::AbandonedRun;
use super::earlier_runs::find_earlier_runs;
use super::planning::{OperatorInput, QUERY_TIMEOUT, Surroundings, observe_options};
use super::reseed::zookeeper_standalone::confirm_declared_members;
use super::situation::{ConsulSituation, EtcdSituation, Situation, ZookeeperSituation, is_called};
use crate::backend::consul::{Consul, LockUse};
use crate::backend::{ObserveOptions, open_backend};
use crate::facts::{BackendKind, Facts, Observed};
use crate::failure::Failure;
use crate::host::local::LocalHost;
use crate::host::{HostSpec, Hosts};
use crate::plan::driver::free_space_near;
use crate::plan::kerberos::request_ticket;
use crate::plan::runs::{RunDirs, ScratchDir};
use crate::plan::{SeenCopy, new_run_id};
use crate::profile::LogFormat;
use crate::quorum::{self, QuorumState};
use crate::site::Site;
use crate::site::gather::{self, FileReading};
use crate::target::Target;
use crate::transport::Deadline;
use crate::trust::random_hex;
use std::collections::BTreeMap;

/// By how much revisions are raised: a week at 1500 writes a second, as etcd's own documentation has it.
const REVISION_BUMP: u64 = 1_000_000_000;

/// What there is to plan from: what the members say, and what is on their hosts. `saved_servers` is the size of the
/// ensemble of a ZooKeeper backup.
pub(super) async fn observe_situation(
    target: &Target,
    operator: OperatorInput<'_>,
    saved_servers: Option<usize>,
    hosts: &Hosts,
    run_dirs: &RunDirs,
    here: &Surroundings<'_>,
) -> Result<Situation, Failure> {
    let backend = open_backend(target)?;
    let now = (here.clock)();
    let ask = ObserveOptions {
        timeout: target.raise_timeout(QUERY_TIMEOUT),
        ..observe_options(here.state_dir.clone(), now)
    };
    let reads_data = |facts: &Facts| reads_data(facts, operator);
    let mut scratch = None;
    let (mut facts, mut sites) = if has_remote_hosts(target) {
        // What is on other hosts is copied here to be read: only where there may be something to recover.
        let (facts, ()) = tokio::join!(backend.observe(&ask), gather::log_in(hosts, &target.members));
        scratch = reads_data(&facts).then(|| run_dirs.create_scratch_dir()).transpose()?;
        let sites = gather::inspect_sites(
            hosts,
            target.backend,
            &target.members,
            scratch.as_ref().map_or(FileReading::Local, |scratch| FileReading::All(scratch.path())),
        )
        .await;
        (facts, sites)
    } else {
        // side by side: what the disks hold is read for as long as the members are given to answer
        tokio::join!(
            backend.observe(&ask),
            gather::inspect_sites(hosts, target.backend, &target.members, FileReading::Local)
        )
    };
    if target.backend.profile().recovery.forgets_members_at_restart
        && facts.common.unconfirmed_membership_reason().is_some()
        && let Some(members) = gather::read_raft_members(hosts, &mut sites, operator.dead).await
    {
        backend.remember_members(members, &ask);
        facts = backend.observe(&ask).await;
    }
    let lacks_list = facts.common.membership.known().is_none()
        && (operator.snapshot.is_some() || target.members.len() == 1);
    let listed = confirm_declared_members(target, &sites, saved_servers).filter(|_| lacks_list);
    if let Some(listed) = &listed {
        facts = open_backend(listed)?.observe(&ask).await;
    }
    quorum::mark_dead_members(&mut facts.common, operator.dead);
    let members = &facts.common.members;
    let scratch = scratch.as_ref().map(ScratchDir::path);
    if target.backend.profile().files.log == LogFormat::Wal {
        gather::find_data_dirs(hosts, &mut sites, members).await;
        gather::find_logs(hosts, &mut sites, members, scratch).await;
    }
    // The members that serve may have started empty beside one that has the data, or have dropped it from their list.
    let is_whole = quorum::assess_quorum(&facts.common).state == QuorumState::Healthy
        && sites.keys().all(|name| members.iter().any(|member| member.name == *name));
    let lacks_member = !operator.replaces_data && !is_whole;
    if lacks_member && quorum::assess_quorum(&facts.common).state.is_serving() {
        gather::read_lists_of_outsiders(hosts, &mut sites, members).await;
    }
    let copies = if lacks_member || reads_data(&facts) {
        gather::read_copies(hosts, &mut sites).await
    } else {
        BTreeMap::new()
    };
    let seen = SeenCluster { now, facts, sites, copies };
    let mut situation = complete_situation(seen, target, operator, hosts, scratch, run_dirs, here).await?;
    situation.zookeeper.is_listed_by_files = listed.is_some();
    Ok(situation)
}

/// What the members say, and what is at their places.
pub(super) struct SeenCluster {
    pub(super) now: jiff::Timestamp,
    pub(super) facts: Facts,
    pub(super) sites: BTreeMap<String, Site>,
    pub(super) copies: BTreeMap<String, SeenCopy>,
}

/// `scratch` is a private directory for copies from other hosts.
pub(super) async fn complete_situation(
    seen: SeenCluster,
    target: &Target,
    operator: OperatorInput<'_>,
    hosts: &Hosts,
    scratch: Option<&std::path::Path>,
    run_dirs: &RunDirs,
    here: &Surroundings<'_>,
) -> Result<Situation, Failure> {
    let SeenCluster { now, facts, mut sites, copies } = seen;
    // A person runs these commands, with other rights than the login that reads the hosts.
    if operator.for_scripts || operator.is_preview {
        sites.values_mut().filter(|site| !site.spec.uses_sudo()).for_each(|site| site.login_refusal = None);
    }
    let members = &facts.common.members;
    let run_id = new_run_id(now)?;
    let run_dir = run_dirs.run_dir(&run_id);
    let mut zookeeper =
        ZookeeperSituation { ticket: request_ticket(target).await?, ..ZookeeperSituation::default() };
    let mut lock_use = LockUse::default();
    match target.backend {
        BackendKind::Etcd => {}
        BackendKind::Vault => {
            if reads_data(&facts, operator) {
                gather::read_vault_landmarks(hosts, &mut sites).await;
            }
        }
        BackendKind::Zookeeper if operator.replaces_data => {}
        BackendKind::Zookeeper => {
            zookeeper.server_files =
                gather::read_server_files(hosts, &sites, &copies, members, scratch).await;
            zookeeper.log_times = gather::read_log_times(hosts, &sites, &copies, members).await;
        }
        BackendKind::Consul => {
            if reads_data(&facts, operator) {
                match operator.snapshot {
                    Some(_) => gather::read_consul_landmarks(hosts, &mut sites).await,
                    None => {
                        let answers =
                            |name: &str| facts.common.reachable_members().any(|one| one.name == name);
                        gather::read_consul_survivor(hosts, &mut sites, &copies, answers).await;
                    }
                }
            }
            lock_use =
                Consul::open(target.clone())?.fetch_lock_use(&facts, Deadline::after(QUERY_TIMEOUT)).await;
        }
    }
    let earlier_runs = find_earlier_runs(hosts, &sites, |run| run_dirs.is_run_over(run)).await;
    let program_here = gather::find_local_program(&sites).await;
    let free = free_space_near(&LocalHost, &run_dir, Deadline::after(QUERY_TIMEOUT)).await;
    Ok(Situation {
        token: format!("quorate-{run_id}-{}", random_hex::<10>()?),
        run_id,
        now,
        quorate: env!("CARGO_PKG_VERSION").to_owned(),
        cluster: target.name.clone(),
        machine: here.machine.clone(),
        earlier_runs,
        run_dir,
        run_dir_free: free.map_or_else(Observed::unknown, Observed::Known),
        facts,
        assumed_dead: operator.dead.to_vec(),
        named_containers: Vec::new(),
        replacements: operator.replacements.to_vec(),
        abandoned: AbandonedRun::read(run_dirs, target, operator.dead, now),
        given_up: Vec::new(),
        other_disks: Default::default(),
        ends_quorum: false,
        alone: operator.alone,
        has_login: target.auth.is_some() || target.tls.cert.is_some(),
        account: target.auth.as_ref().and_then(crate::target::Auth::to_account),
        has_certificate: target.tls.cert.is_some(),
        sites,
        missing_keys: gather::list_missing_keys(&target.members),
        copies,
        program_here,
        files_backup: None,
        backup_origin: None,
        replaces_data: operator.replaces_data,
        ignores_backups: operator.ignores_backups && target.snapshots.is_some(),
        bump: REVISION_BUMP,
        for_scripts: operator.for_scripts,
        etcd: EtcdSituation { etcdctl: here.etcdctl.clone(), ..Default::default() },
        zookeeper,
        consul: ConsulSituation {
            restart_survivor: operator.restart_survivor,
            can_repeat_tokens: lock_use.can_repeat_tokens,
            stored_lock_epoch: lock_use.epoch,
        },
    })
}

fn has_remote_hosts(target: &Target) -> bool {
    target.members.values().any(|member| matches!(member.host, Some(HostSpec::Ssh(_) | HostSpec::SshSudo(_))))
}

/// Whether there may be something to recover: then what is on other hosts is worth being copied to be read.
fn reads_data(facts: &Facts, operator: OperatorInput<'_>) -> bool {
    let is_in_doubt = !quorum::assess_quorum(&facts.common).state.is_serving()
        || facts.common.cluster_ids.len() > 1
        // The others may have begun again without it.
        || facts.common.voters().any(|voter| !voter.started || !voter.reachable)
        || facts
            .common
            .reachable_members()
            .any(|member| operator.dead.iter().any(|name| is_called(member, name)));
    is_in_doubt && !operator.replaces_data
}
