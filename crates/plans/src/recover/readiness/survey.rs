//! One look at a serving cluster and its hosts, with the obstacles that every recovery would meet.

use super::suppose::UsableMember;
use super::{Obstacle, Precondition};
use crate::advice::Advice;
use crate::backend::{Backend, ObserveOptions, open_backend};
use crate::facts::{Facts, Member, TroubleKind};
use crate::failure::{Failure, FailureKind};
use crate::host::volumes::ObstacleKind;
use crate::host::{HOST_TIMEOUT, Hosts};
use crate::plan::runs::RunDirs;
use crate::profile::LogFormat;
use crate::quorum::{assess_quorum, list_serving_voters};
use crate::recover::containers::{check_site, inspect_containers, to_refusal};
use crate::recover::observe::{SeenCluster, complete_situation};
use crate::recover::planning::{OperatorInput, QUERY_TIMEOUT, Surroundings, observe_options};
use crate::recover::situation::Situation;
use crate::service::ServiceManager;
use crate::site::Site;
use crate::site::declarations::check_declarations;
use crate::site::gather::{self, FileReading};
use crate::start::ExpectedData;
use crate::target::{Containers, Target};
use crate::transport::Deadline;
use futures_util::future::join_all;
use jiff::SignedDuration;
use std::collections::BTreeMap;
use std::time::Duration;

/// To notice an outage, and to recover.
const LEAST_TOKEN_LIFE: SignedDuration = SignedDuration::from_mins(15);
const NOTED_TOKEN_LIFE: SignedDuration = SignedDuration::from_hours(24);

pub(super) struct Survey {
    pub(super) situation: Situation,
    pub(super) hosts: Hosts,
    /// The usable members, by name.
    pub(super) usable: BTreeMap<String, UsableMember>,
    pub(super) preconditions: Vec<Precondition>,
    /// What the operator has to do before a recovery, and not earlier.
    pub(super) notes: Vec<String>,
}

pub(super) async fn survey_cluster(
    target: &Target,
    run_dirs: &RunDirs,
    here: &Surroundings<'_>,
) -> Result<Survey, Failure> {
    let now = (here.clock)();
    let backend = open_backend(target)?;
    let timeout = target.extend_timeout(QUERY_TIMEOUT);
    let ask = ObserveOptions { timeout, ..observe_options(here.state_dir.clone(), now) };
    let facts = backend.observe(&ask).await;
    require_quorum(&facts)?;
    let mut notes = Vec::new();
    let mut preconditions = vec![check_login(backend.as_ref(), &facts, timeout, &mut notes).await];
    let mut target = target.clone();
    let (hosts, mut sites) = match target.containers.clone() {
        Some(containers) => {
            preconditions.push(check_platform(&containers, &mut notes).await?);
            inspect_containers(&mut target, &containers, FileReading::None).await
        }
        None => {
            let hosts = Hosts::new(HOST_TIMEOUT);
            let sites =
                gather::inspect_sites(&hosts, target.backend, &target.members, FileReading::None).await;
            (hosts, sites)
        }
    };
    if target.backend.profile().files.log == LogFormat::Wal {
        gather::find_data_dirs(&hosts, &mut sites, &facts.common.members).await;
        gather::find_logs(&hosts, &mut sites, &facts.common.members, None).await;
    }
    let seen = SeenCluster { now, facts, sites, copies: BTreeMap::new() };
    // With this, no data is read.
    let operator = OperatorInput { replaces_data: true, ..OperatorInput::default() };
    let situation = complete_situation(seen, &target, operator, &hosts, None, run_dirs, here).await?;
    let situation = Situation { replaces_data: false, ..situation };
    let members = &situation.facts.common.members;
    let looks =
        join_all(members.iter().map(|member| survey_member(member, &situation, &target, &hosts))).await;
    let mut usable = BTreeMap::new();
    for (member, (found, obstacles)) in members.iter().zip(looks) {
        if !member.voter && !situation.sites.contains_key(&member.name) {
            notes.push(format!(
                "{} has no vote and no `host`: a recovery leaves it out. Confirm it with --assume-dead then.",
                member.label()
            ));
            continue;
        }
        let what = format!("quorate can stop {} and give it new data", member.label());
        let site = situation.sites.get(&member.name);
        let place = site.map(describe_place);
        preconditions.push(match site.and_then(|site| site.explain_unproven_start(member)) {
            Some(why) if obstacles.is_empty() => Precondition::unknown(what, why),
            _ => Precondition::new(what, place.unwrap_or_default(), obstacles),
        });
        usable.extend(found.map(|found| (member.name.clone(), found)));
    }
    Ok(Survey { situation, hosts, usable, preconditions, notes })
}

fn require_quorum(facts: &Facts) -> Result<(), Failure> {
    let quorum = assess_quorum(&facts.common);
    if quorum.state.is_serving() {
        return Ok(());
    }
    let failure = Failure::failed(format!("this drill needs a cluster that serves: {}", quorum.why));
    Err(Failure { kind: FailureKind::Undecided, ..failure }.hint(
        "`quorate check` shows why; if the quorum is lost, `quorate recover plan` shows the real recovery",
    ))
}

async fn check_login(
    backend: &dyn Backend,
    facts: &Facts,
    timeout: Duration,
    notes: &mut Vec<String>,
) -> Precondition {
    let common = &facts.common;
    let endpoint =
        list_serving_voters(common).filter(|voter| voter.reachable).find_map(|voter| voter.endpoint.as_ref());
    let what = "the credentials may recover the cluster".to_owned();
    let Some(endpoint) = endpoint else {
        return Precondition::unknown(what, "no voter answers this machine".to_owned());
    };
    match backend.check_recovery_login(endpoint, Deadline::after(timeout)).await {
        Ok(()) => {
            let expiry = backend.fetch_token_expiry(endpoint, Deadline::after(timeout)).await;
            let obstacle =
                expiry.and_then(|expiry| judge_token_life(expiry.duration_since(facts.taken_at), notes));
            Precondition::new(what, "no right is missing".to_owned(), Vec::from_iter(obstacle))
        }
        Err(trouble)
            if matches!(trouble.kind, TroubleKind::Unauthenticated | TroubleKind::PermissionDenied) =>
        {
            let fix = common.backend.profile().words.recovery_login;
            Precondition::new(
                what,
                String::new(),
                vec![Obstacle { why: trouble.to_string(), fix: fix.into() }],
            )
        }
        Err(trouble) => Precondition::unknown(what, trouble.to_string()),
    }
}

/// Without a quorum, no token is renewed or created.
fn judge_token_life(left: SignedDuration, notes: &mut Vec<String>) -> Option<Obstacle> {
    let why = format!(
        "the token expires in {}",
        crate::recover::format_estimate(left.as_secs().max(0).unsigned_abs())
    );
    let fix = "Without a quorum it cannot be renewed. Give quorate a token that outlasts an outage, and save a backup that has it.";
    if left >= LEAST_TOKEN_LIFE {
        notes.extend(
            (left < NOTED_TOKEN_LIFE).then(|| format!("{} {fix}", Advice::from(why.clone()).into_sentence())),
        );
        return None;
    }
    Some(Obstacle { why, fix: fix.into() })
}

/// An owner of the StatefulSet is paused only for the recovery itself.
async fn check_platform(containers: &Containers, notes: &mut Vec<String>) -> Result<Precondition, Failure> {
    let runtime = &containers.volumes.runtime;
    let what = "quorate can keep the containers stopped".to_owned();
    let check = match runtime.check_hold(Deadline::after(HOST_TIMEOUT)).await {
        Ok(check) => check,
        Err(why) => return Ok(Precondition::unknown(what, why.to_string())),
    };
    // The drill would take the helpers of that run, and remove them.
    if let Some(other) = check.obstacles.iter().find(|one| one.kind == ObstacleKind::OtherRun) {
        return Err(Failure::refused(&other.why).hint(other.instead.clone()));
    }
    let (owners, others): (Vec<_>, Vec<_>) = check
        .obstacles
        .iter()
        .partition(|one| matches!(one.kind, ObstacleKind::Owner | ObstacleKind::UnseenOwner));
    notes.extend(owners.iter().map(|owner| format!("During a recovery, {}. {}", owner.why, owner.instead)));
    Ok(Precondition::new(
        what,
        runtime.place(),
        others.into_iter().flat_map(|one| Obstacle::list(&to_refusal(one))).collect(),
    ))
}

async fn survey_member(
    member: &Member,
    situation: &Situation,
    target: &Target,
    hosts: &Hosts,
) -> (Option<UsableMember>, Vec<Obstacle>) {
    let name = &member.name;
    if !member.started {
        let fix =
            "Start its server, or remove it: `quorate member list` shows its id for `quorate member remove`.";
        return (
            None,
            vec![Obstacle { why: "it was added, but has never started".to_owned(), fix: fix.into() }],
        );
    }
    if target.containers.is_some()
        && let Err(refusal) = check_site(name, &situation.sites)
    {
        return (None, Obstacle::list(&refusal));
    }
    let Some((site, declared)) = situation.sites.get(name).zip(target.members.get(name)) else {
        let fix = "Add `host`, `data_dir` and `service` of each member to the config file. On the machine of a member, \
                   `quorate config init --ssh root` finds them.";
        return (None, vec![Obstacle { why: situation.explain_no_site(name), fix: fix.into() }]);
    };
    if let Some(refusal) = &site.login_refusal {
        return (None, Obstacle::list(refusal));
    }
    if let Some(why) = site.running.reason() {
        return (None, vec![explain_unusable_host(site, why.as_str())]);
    }
    if member.reachable && site.running.known() == Some(&false) {
        let why = format!("it answers, but {} is reported as stopped", site.service.describe());
        return (
            None,
            vec![Obstacle {
                why,
                fix: "Correct `host` and `service` of that member in the config file.".into(),
            }],
        );
    }
    let (rights, log_files, stopped) = tokio::join!(
        gather::list_missing_rights(hosts, site),
        gather::count_log_files(hosts, site),
        gather::inspect_as_stopped(hosts, declared, site)
    );
    let missing = match rights {
        Ok(missing) => missing,
        Err(error) => return (None, vec![explain_unusable_host(site, &error.to_string())]),
    };
    let mut obstacles: Vec<Obstacle> = missing.iter().flat_map(Obstacle::list).collect();
    obstacles.extend(find_outdated_gossip_key(site));
    // A recovery goes on with a doubt about certificates, because the cluster is down already. Now there is time to repair them.
    if let Some(problem) = site.judge_start(member, ExpectedData::Replaced, &situation.facts.common) {
        obstacles.extend(Obstacle::list(&site.refuse_start(member, &problem)));
    }
    let own = BTreeMap::from([(name.clone(), site.clone())]);
    if let Err(refusal) = check_declarations(&own, &situation.facts.common, []) {
        return (None, [obstacles, Obstacle::list(&refusal)].concat());
    }
    if let Some(dir) = stopped.wal_dir.as_deref().filter(|_| stopped.wal_unknown != site.wal_unknown) {
        let declared =
            if site.backend.profile().files.log == LogFormat::Wal { Some(dir) } else { dir.parent() };
        let declared = declared.unwrap_or(dir).display().to_string();
        obstacles.push(Obstacle {
            why: format!("only its running process shows that its log is in {declared}"),
            fix: format!("Write for that member in the config file: `wal_dir = {declared:?}`").into(),
        });
        return (None, obstacles);
    }
    let unread = match (site.disk.reason(), log_files) {
        (None, Ok(log_files)) => return (Some(UsableMember { stopped, log_files }), obstacles),
        (Some(why), _) => why.to_owned(),
        (None, Err(why)) => why.into(),
    };
    // Missing rights explain it.
    if obstacles.is_empty() {
        let fix = "Correct `data_dir` and `wal_dir` of that member in the config file, or the mounts and rights of these directories.";
        obstacles.push(Obstacle { why: format!("its data cannot be used: {unread}"), fix: fix.into() });
    }
    (None, obstacles)
}

fn describe_place(site: &Site) -> String {
    match &site.service.manager {
        _ if site.is_container() => format!("a helper can use the volumes of {}", site.host),
        ServiceManager::Commands(_) => format!("by its commands on {}, which were not run", site.host),
        _ => format!("{} on {}", site.service.describe(), site.host),
    }
}

/// After a rotation, only the keyring has the key of the cluster, and the keyring is lost with the disk.
fn find_outdated_gossip_key(site: &Site) -> Option<Obstacle> {
    let (keyring, setup) = site.consul.keyring.as_ref().zip(site.consul.setup.as_ref())?;
    setup.gossip_key.as_slice().first().is_none_or(|key| !keyring.contains(key)).then(|| Obstacle {
        why: "its configuration has another gossip key than its keyring: it could not join with a new disk"
            .to_owned(),
        fix: format!(
            "On {}, set `encrypt` in its configuration to the key that `consul keyring -list-primary` shows.",
            site.host
        )
        .into(),
    })
}

fn explain_unusable_host(site: &Site, why: &str) -> Obstacle {
    let login = match site.is_over_ssh() {
        true => format!(
            "`{}` must work without a prompt. ",
            crate::quote::command_line("ssh", &[&site.host, "true"])
        ),
        false => String::new(),
    };
    Obstacle {
        why: why.to_owned(),
        fix: format!("{login}Check `host` and `service` of that member in the config file.").into(),
    }
}
