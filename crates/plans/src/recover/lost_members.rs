//! Why members that do not answer are not taken for lost.

use super::situation::Situation;
use crate::facts::{CommonFacts, Member};
use crate::format::consul::explain_refused_start;
use crate::plan::Statement;
use crate::plan::refusal::{Refusal, RefusalRule};
use crate::quorum::{self, Quorum, QuorumState};
use crate::quote;
use crate::site::Site;
use crate::start::{ExpectedData, StartProblem};

/// What the operator confirmed, for the plan.
pub(super) fn describe_assumed_dead(assumed: &[&Member]) -> Vec<Statement> {
    let stated = assumed.iter().map(|member| {
        let name = member.label();
        let says = format!("{name} is dead and will not start again (--assume-dead)");
        Statement { member: Some(name), says }
    });
    stated.collect()
}

/// Refuses while the cluster has a quorum, or may have one.
pub(super) fn check_quorum_state(situation: &Situation, quorum: &Quorum) -> Result<(), Refusal> {
    match quorum.state {
        QuorumState::Lost => Ok(()),
        QuorumState::Unknown => {
            let refusal = refuse_any_starting_server(situation).or_else(|| refuse_without_address(situation));
            Err(refusal.unwrap_or_else(|| refuse_undecided(&quorum.why)))
        }
        _ if situation.replaces_data => Ok(()),
        QuorumState::Healthy | QuorumState::Degraded | QuorumState::AtRisk => Err(Refusal::new(
            RefusalRule::HasQuorum,
            format!("the cluster has a quorum: {}", quorum.why),
            match situation.backup_origin {
                Some(_) => {
                    format!("If a member is lost, replace it: `quorate member replace`. {ADVISE_TO_REPLACE}")
                }
                None => {
                    "If a member is lost, replace it: `quorate member replace`. No data is lost.".to_owned()
                }
            },
        )),
    }
}

pub(super) const ADVISE_TO_REPLACE: &str =
    "To undo all changes after the snapshot, add --replace-data: the present data is kept aside.";

/// Where the quorum is lost if the members without an address are dead. Only the operator can know that.
fn refuse_without_address(situation: &Situation) -> Option<Refusal> {
    let mut common = situation.facts.common.clone();
    let unseen = common.voters().filter(|voter| quorum::lacks_address(voter));
    let unseen: Vec<(String, String)> =
        unseen.filter_map(|voter| Some((voter.label(), voter.trouble.as_ref()?.detail.clone()))).collect();
    let names: Vec<String> = unseen.iter().map(|(name, _)| name.clone()).collect();
    quorum::mark_dead_members(&mut common, &names);
    let is_lost = !unseen.is_empty() && quorum::assess_quorum(&common).state == QuorumState::Lost;
    is_lost.then(|| refuse_unproven_members(situation, &unseen))
}

/// A host on which rights are missing is running, and may have the newest data.
pub(super) fn check_host_rights(situation: &Situation) -> Result<(), Refusal> {
    crate::site::check_logins(situation.sites.values())
}

/// A slow host is not an absent one: without it, the plan would leave its member out, or set its data aside unread.
pub(super) fn check_hosts_answer(situation: &Situation) -> Result<(), Refusal> {
    let slow = situation.sites.iter().find_map(|(name, site)| Some((name, site.timed_out.as_ref()?)));
    let Some((name, why)) = slow else { return Ok(()) };
    Err(Refusal::new(
        RefusalRule::Undecided,
        format!("the host of {name} does not answer in time: {why}"),
        format!(
            "If it is slow, add `--host-timeout 2m`. If it hangs, switch it off or remove `host` of {name} from the config \
             file, and confirm that {name} is dead with --assume-dead."
        ),
    ))
}

/// Why members are left out although the config file names their hosts, as sentences.
pub(super) fn describe_unusable_hosts(situation: &Situation) -> impl Iterator<Item = String> {
    let unusable = situation.sites.iter().filter_map(|(name, site)| Some((name, site.running.reason()?)));
    unusable.map(|(name, why)| format!("The host of {name} cannot be used: {why}."))
}

pub(super) fn resolve_assumed_dead<'a>(
    situation: &Situation,
    common: &'a CommonFacts,
) -> Result<Vec<&'a Member>, Refusal> {
    let members = &common.members;
    if members.is_empty() && !situation.assumed_dead.is_empty() {
        return Err(Refusal::new(
            RefusalRule::NoSurvivor,
            "the servers that answer know no members: they may have started without data",
            "Stop them before they form a new cluster. Start a server that has its data, and make a new plan. If none has, \
             add --snapshot FILE.",
        ));
    }
    let find = |name: &String| {
        members.iter().find(|m| m.name == *name || m.id == *name).ok_or_else(|| {
            let known: Vec<String> = members.iter().map(Member::label).collect();
            Refusal::new(
                RefusalRule::NotProvenDead,
                format!("there is no member {name}"),
                format!("Members are: {}. Name only those.", known.join(", ")),
            )
        })
    };
    situation.assumed_dead.iter().map(find).collect()
}

/// Members of which nothing is seen, each with the reason.
pub(super) fn refuse_unproven_members(situation: &Situation, members: &[(String, String)]) -> Refusal {
    let each: Vec<String> = members.iter().map(|(name, why)| format!("{name} ({why})")).collect();
    let (does, may) = if members.len() == 1 { ("does", "it may") } else { ("do", "they may") };
    let command = format!(
        "quorate recover run {}",
        format_assume_dead(situation, members.iter().map(|(name, _)| name))
    );
    let refusal = Refusal::new(
        RefusalRule::NotProvenDead,
        format!("{} {does} not answer, but {may} still be running", each.join(" and ")),
        format!(
            "Make sure that these machines are off, and that their servers will not start again with their old data. \
             Then confirm it: `{command}`. If their disks may be left, add `host`, `data_dir` and `service` of these \
             members to the config file instead."
        ),
    );
    Refusal { unproven: members.iter().map(|(name, _)| name.clone()).collect(), ..refusal }
}

/// A server that runs beside its service cannot be stopped by it, and would go on with data that is moved away.
pub(super) fn check_no_unmanaged_server(situation: &Situation, common: &CommonFacts) -> Result<(), Refusal> {
    let held = common.members.iter().find_map(|member| {
        let site = situation.sites.get(&member.name)?;
        Some((member.label(), &site.data_dir, site.locked_by.as_ref()?))
    });
    let Some((name, dir, by)) = held else { return Ok(()) };
    Err(Refusal::new(
        RefusalRule::NotProvenDead,
        format!(
            "the service of {name} is stopped, but {by} uses {}: another server is running on this data",
            dir.display()
        ),
        "Stop that process, or correct `service` of that member in the config file.",
    ))
}

pub(super) fn refuse_silent_server(name: &str, site: Option<&Site>) -> Refusal {
    if let Some(site) = site.filter(|site| site.is_container()) {
        let option = quote::shell_join(&[format!("--assume-dead={}", site.host)]);
        return Refusal::new(
            RefusalRule::RunsSilent,
            format!("{} does not answer, and its volume has data", site.host),
            format!(
                "`quorate check` says why. If it answers again, no data is lost. To continue without its data, add `{option}`."
            ),
        );
    }
    let is = format!("the server of {name} is running on its host, but it does not answer this machine");
    let lost = site.and_then(Site::describe_lost_disk);
    let Some((site, lost)) = site.zip(lost) else {
        let instead =
            "Check its network, its certificates and its disk. If it answers again, no data is lost.";
        let loopback = match site.map(|site| site.backend.profile().client.is_on_loopback_by_default) {
            Some(true) => {
                " If it serves HTTP on loopback only, which is the default, run quorate on its machine."
            }
            _ => "",
        };
        return Refusal::new(RefusalRule::RunsSilent, is, format!("{instead}{loopback}"));
    };
    let stop = site.service.stop_command();
    let instead = format!("Stop it first: `{stop}` on {}. Then make the plan again.", site.describe_shell());
    Refusal::new(RefusalRule::RunsSilent, format!("{is}, and {lost}"), instead)
}

/// Where the state of the quorum is unknown: a server that is about to start may tell it soon.
fn refuse_any_starting_server(situation: &Situation) -> Option<Refusal> {
    situation
        .sites
        .iter()
        .find_map(|(name, site)| Some(refuse_starting_server(name, site, site.about_to_start_s?)))
}

/// After a reboot, a kubelet takes about a minute to start its pods.
pub(super) fn refuse_starting_server(name: &str, site: &Site, booted_s: u64) -> Refusal {
    Refusal::new(
        RefusalRule::CanBeStarted,
        format!(
            "the machine of {name} started {booted_s} s ago, and {} starts by itself: its server may be about to start",
            site.service.describe()
        ),
        if site.backend.profile().members.can_adopt_empty_history && matches!(site.disk.known(), Some(None)) {
            format!(
                "It has no data, and empty servers can elect each other. If its disk is lost, add `--assume-dead {name}`: the \
                 recovery keeps it stopped until it has data."
            )
        } else {
            "Wait until its server runs, and make the plan again. If it does not start, its log says why."
                .to_owned()
        },
    )
}

/// Stopped members, each with the reason why its data was not read, if it was not.
pub(super) fn check_startable_members(
    situation: &Situation,
    members: &[(String, Option<String>)],
) -> Result<(), Refusal> {
    let refuse = |why: String, names: &[&String]| {
        let option = format_assume_dead(situation, names.iter().copied());
        let (it, its) = if names.len() == 1 { ("it", "its server") } else { ("they", "their servers") };
        let mut instead = format!(
            "Start {its} first: then the cluster may have a quorum again, and no data is lost. If {it} cannot start, \
             confirm that with `{option}`."
        );
        for name in names {
            let member = situation.facts.common.members.iter().find(|member| member.label() == **name);
            let place = member.and_then(|member| Some((member, situation.sites.get(&member.name)?)));
            let problem = place.and_then(|(member, site)| {
                site.judge_start(member, ExpectedData::Any, &situation.facts.common)
            });
            if let Some(StartProblem { why, instead: first, .. }) =
                problem.filter(|problem| problem.fault.is_harmful())
            {
                instead = format!(
                    "Do not start {name} as it is: {why}. {first} {}",
                    instead.replacen("Start", "Then start", 1)
                );
            }
            let last_seen = situation.sites.get(*name).and_then(|site| site.consul.last_seen);
            if let Some(obstacle) = last_seen.and_then(|time| explain_refused_start(time, situation.now)) {
                instead += &format!(" On {name}, {obstacle}.");
            }
        }
        Err(Refusal::new(RefusalRule::CanBeStarted, why, instead))
    };
    let intact: Vec<&String> =
        members.iter().filter(|(_, unread)| unread.is_none()).map(|(name, _)| name).collect();
    let of_intact = match intact.as_slice() {
        [] => Ok(()),
        [name] => refuse(format!("{name} is stopped, but its data is intact"), &intact),
        [first @ .., last] => {
            let first: Vec<&str> = first.iter().map(|name| name.as_str()).collect();
            refuse(format!("{} and {last} are stopped, but their data is intact", first.join(", ")), &intact)
        }
    };
    let of_unread = members.iter().filter_map(|(name, unread)| {
        let why = unread.as_ref()?;
        let why = format!(
            "{name} is stopped, and its data directory was not read completely, and may be undamaged: {why}"
        );
        Some(refuse(why, &[name]))
    });
    Refusal::join(std::iter::once(of_intact).chain(of_unread))
}

/// With the names that the operator has given already.
pub(super) fn format_assume_dead<'a>(
    situation: &'a Situation,
    names: impl Iterator<Item = &'a String>,
) -> String {
    let given = &situation.assumed_dead;
    let names: Vec<&str> =
        given.iter().chain(names.filter(|name| !given.contains(name))).map(String::as_str).collect();
    quote::shell_join(&[format!("--assume-dead={}", names.join(","))])
}

pub(super) fn refuse_undecided(why: &str) -> Refusal {
    Refusal::new(RefusalRule::Undecided, why, "`quorate check` shows the missing information.")
}
