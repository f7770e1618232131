//! Measures a cluster for `diagnose`: all members at once, for one window. It only reads.

pub mod archive;
mod clients;
mod links;
mod logs;
mod place;
mod process;
pub mod scrub;
mod stored;
mod traffic;
mod upkeep;
mod writes;

pub use upkeep::list_upkeep;

use crate::backend::usage::{AskedMember, FurtherSettings, UsageSource};
use crate::backend::{Backend, ObserveOptions, open_backend};
use crate::error::{ErrorChain, ErrorContext, format_err};
use crate::explain::{Symptom, asks_who_holds_data};
use crate::facts::activity::{Activity, MemberActivity, Reading, Topic, Unread, Usage};
use crate::facts::{BackendKind, Facts, Member, Role};
use crate::failure::Failure;
use crate::host::Hosts;
use crate::logs::{LabelledDigest, build_recent_history};
use crate::quorum::lacks_address;
use crate::site::machine::add_all_members_here;
use crate::target::Target;
use crate::transport::Deadline;
use futures_util::future::{FutureExt, LocalBoxFuture, Shared, join_all};
use jiff::Timestamp;
use place::Server;
use std::cell::RefCell;
use std::rc::Rc;
use std::time::Duration;
use traffic::Traffic;

/// The window has at most so many parts: each reading costs a server some milliseconds.
const MAX_PARTS: u32 = 5;
const DEEP_SCAN: Duration = Duration::from_secs(300);
/// The time limit for copying a log from another machine.
const TRANSFER: Duration = Duration::from_secs(20);

#[derive(Debug, Clone, Copy)]
pub struct ActivityOptions {
    /// How far back logs are read.
    pub since: Duration,
    pub window: Duration,
    pub deep: bool,
    pub symptom: Option<Symptom>,
    /// Whether the text of the logs is kept, for an archive.
    pub keeps_logs: bool,
}

impl ActivityOptions {
    /// `timeout` is the limit for each request.
    pub fn find_longest_time(&self, timeout: Duration) -> Duration {
        self.window + 5 * timeout + 2 * self.limit_transfer()
    }

    fn limit_transfer(&self) -> Duration {
        if self.deep { DEEP_SCAN } else { TRANSFER }
    }
}

/// The recent lines of one member's log, without secrets.
pub struct SavedLog {
    pub member: String,
    pub text: String,
}

/// What all parts of one measurement share.
struct Measurement<'a> {
    facts: &'a Facts,
    options: ActivityOptions,
    timeout: Duration,
    /// The time limit for finding a member's machine.
    search_time: Duration,
    began_at: Timestamp,
    since: Timestamp,
    /// Ends with the window.
    window: Deadline,
    unread: RefCell<Vec<Unread>>,
}

/// The search for a member's machine, which several parts wait for.
type FoundServer<'a> = Shared<LocalBoxFuture<'a, Result<Rc<Server>, ErrorChain>>>;

impl<'a> Measurement<'a> {
    fn now(&self) -> Timestamp {
        let elapsed = Duration::from_secs_f64(self.window.elapsed_ms() / 1000.0);
        self.began_at.checked_add(elapsed).unwrap_or(self.began_at)
    }

    /// Returns the deadline for one request.
    fn deadline(&self) -> Deadline {
        Deadline::after(self.timeout)
    }

    async fn wait_until_left(&self, left: Duration) {
        tokio::time::sleep(self.window.remaining().saturating_sub(left)).await;
    }

    /// The value, or a note of why there is none.
    fn keep<T>(&self, member: Option<&Member>, topic: Topic, result: Result<T, ErrorChain>) -> Option<T> {
        result
            .map_err(|why| {
                self.unread.borrow_mut().push(Unread {
                    member: member.map(Member::label),
                    topic,
                    why: why.into(),
                })
            })
            .ok()
    }

    fn ask(&self, member: &'a Member) -> Result<AskedMember<'a>, ErrorChain> {
        let endpoint = member.endpoint.as_deref().filter(|_| member.reachable);
        let endpoint = endpoint.context(if lacks_address(member) {
            "its client address is not known"
        } else {
            "it does not answer"
        })?;
        Ok(AskedMember { facts: self.facts, member, endpoint })
    }

    /// For what costs a server more than a reading: a follower that gets the credentials, if there is one.
    fn choose_member(&self, backend: &dyn Backend) -> Result<AskedMember<'a>, ErrorChain> {
        let answering = self.facts.common.members.iter().filter_map(|member| self.ask(member).ok());
        let best = answering.min_by_key(|at| {
            (!backend.sends_credentials_to(at.endpoint), at.member.role != Role::Follower, !at.member.voter)
        });
        best.context("no member answers")
    }
}

/// Declares the members that run on this machine, so that the checks read their files too. Returns whether it has found any.
pub async fn declare_members_here(
    target: &mut Target,
    backend: &dyn Backend,
    options: &ObserveOptions,
) -> bool {
    let has_hosts = |target: &Target| target.members.values().any(|member| member.host.is_some());
    if target.containers.is_some() || has_hosts(target) {
        return false;
    }
    let facts = backend.observe(options).await;
    let found_here = target.found_here;
    add_all_members_here(target, &facts.common, Deadline::after(2 * options.timeout)).await;
    // The user has named the cluster, and advice names it in the same way.
    target.found_here = found_here;
    has_hosts(target)
}

/// `timeout` is for each request. The error is about the target's files.
pub async fn observe_activity(
    target: &Target,
    facts: &Facts,
    options: ActivityOptions,
    timeout: Duration,
) -> Result<(Activity, Vec<SavedLog>), Failure> {
    let backend = open_backend(target)?;
    let began_at = facts
        .taken_at
        .checked_add(Duration::from_secs_f64(facts.duration_ms / 1000.0))
        .unwrap_or(facts.taken_at);
    let since = began_at.checked_sub(options.since).unwrap_or(Timestamp::UNIX_EPOCH);
    // Reaching a machine takes as long with a short window.
    let search_time = options.window.max(timeout);
    let is_silent = facts.common.answering_servers().next().is_none();
    let options = ActivityOptions {
        window: if is_silent { options.window.min(Duration::from_secs(1)) } else { options.window },
        ..options
    };
    let window = Deadline::after(options.window);
    let run = &Measurement {
        facts,
        options,
        timeout,
        search_time,
        began_at,
        since,
        window,
        unread: RefCell::default(),
    };

    let hosts = &Hosts::new(search_time);
    let with_local = async {
        let mut target = target.clone();
        add_all_members_here(&mut target, &facts.common, run.deadline()).await;
        Rc::new(target)
    };
    let with_local = with_local.boxed_local().shared();
    let members: Vec<&Member> = facts.common.members.iter().chain(&facts.common.unlisted).collect();
    let search = |member| {
        let target = with_local.clone();
        async move { place::find_server(&*target.await, member, hosts, run).await.map(Rc::new) }
            .boxed_local()
            .shared()
    };
    let servers: Vec<(&Member, FoundServer<'_>)> =
        members.iter().map(|member| (*member, search(member))).collect();

    let each =
        servers.iter().map(|(member, server)| observe_member(backend.usage(), member, server.clone(), run));
    let read_catalog = async {
        let at = run.choose_member(backend.as_ref()).ok()?;
        run.keep(None, Topic::Catalog, backend.usage().read_catalog(at, run.deadline()).await?)
    };
    let (observed, writes, mut stored, catalog) = tokio::join!(
        join_all(each),
        writes::observe_writes(backend.as_ref(), &servers, run),
        stored::read_small_store(backend.as_ref(), run),
        read_catalog,
    );
    let mut activity = Activity {
        began_at,
        window_ms: options.window.as_millis() as u64,
        since,
        catalog,
        ..Activity::default()
    };
    let (mut digests, mut saved) = (Vec::new(), Vec::new());
    for (member, log) in observed {
        if let Some(log) = log {
            digests.extend(
                log.digests.into_iter().map(|digest| LabelledDigest { label: member.name.clone(), digest }),
            );
            saved.extend(log.text.map(|text| SavedLog { member: member.name.clone(), text }));
        }
        activity.members.push(member);
    }
    if !digests.is_empty() {
        let history = build_recent_history(digests, &facts.common.members, since);
        activity.history = run.keep(None, Topic::Log, history.map_err(ErrorChain::from));
    }
    activity.writes = run.keep(None, Topic::Writes, writes);
    if let Ok(at) = run.choose_member(backend.as_ref()) {
        writes::subtract_own_watch(&mut activity, &at.member.label());
    }
    let is_read = stored.as_ref().is_ok_and(|stored| stored.is_complete);
    if !is_read && (options.deep || asks_who_holds_data(facts, &activity, options.symptom)) {
        stored = stored::read_large_store(backend.as_ref(), &servers, &activity, run).await;
    }
    activity.stored = run.keep(None, Topic::Stored, stored);
    activity.unread = run.unread.take();
    activity.unread.sort_by(|a, b| (a.topic, &a.member).cmp(&(b.topic, &b.member)));
    Ok((activity, saved))
}

async fn observe_member<'a>(
    source: &dyn UsageSource,
    member: &'a Member,
    server: FoundServer<'_>,
    run: &Measurement<'a>,
) -> (MemberActivity, Option<logs::RecentLog>) {
    let on_machine = async {
        let server = server.await?;
        let (looks, links, log) = tokio::join!(
            process::look_twice(&server, run),
            links::try_links(&server, member, run),
            logs::read_recent_log(&server, run)
        );
        let traffic = looks
            .as_ref()
            .ok()
            .and_then(|looks| run.keep(Some(member), Topic::Traffic, Traffic::measure(looks, run)));
        let peer_traffic =
            traffic.as_ref().and_then(|traffic| traffic.sum_up_peers(looks.as_ref().ok()?, member, run));
        let sockets = match &looks {
            Ok(looks) => clients::count_sockets(&server, looks, traffic.as_ref(), member, run).await,
            Err(why) => Err(why.clone()),
        };
        Ok::<_, ErrorChain>((server, looks, links, log, sockets, peer_traffic))
    };
    let settings = async { source.read_settings(run.ask(member)?, run.deadline()).await };
    let (usage, settings, listed, on_machine) = tokio::join!(
        sample_usage(source, member, run),
        settings,
        clients::list_twice(source, member, run),
        on_machine
    );
    let (server, looks, links, log, sockets, peer_traffic) = match on_machine {
        Ok((server, looks, links, log, sockets, traffic)) => {
            (Some(server), looks, links, log, sockets, traffic)
        }
        Err(why) => (None, Err(why.clone()), Err(why.clone()), Err(why.clone()), Err(why), None),
    };
    let at = Some(member);
    let usage = run.keep(at, Topic::Requests, usage);
    let settings: FurtherSettings = run.keep(at, Topic::Settings, settings).unwrap_or_default();
    let process =
        run.keep(at, Topic::Process, looks.and_then(|looks| looks.describe_use())).unwrap_or_default();
    if process.cpu_cores.is_some() && process.collections.is_none() && run.facts.native.zookeeper().is_some()
    {
        run.keep::<()>(
            at,
            Topic::Collections,
            Err(format_err!("its JVM has no readable file in /tmp/hsperfdata_USER")),
        );
    }
    let log = run.keep(at, Topic::Log, log);
    let clients = clients::join_sources(sockets, listed, &settings, member);
    let activity = MemberActivity {
        name: member.label(),
        process: process::complete_use(process, server.as_deref(), usage.as_ref(), settings.heap),
        usage,
        clients: run.keep(at, Topic::Clients, clients),
        links: run.keep(at, Topic::Links, links).unwrap_or_default(),
        peer_traffic,
        settings: settings.values,
        log_command: log.as_ref().map(|log| log.command.clone()),
    };
    if let Some(why) = log.as_ref().and_then(|log| log.shortfall.clone()) {
        run.keep::<()>(at, Topic::Log, Err(ErrorChain::msg(why)));
    }
    (activity, log)
}

async fn sample_usage<'a>(
    source: &dyn UsageSource,
    member: &'a Member,
    run: &Measurement<'a>,
) -> Result<Usage, ErrorChain> {
    let at = run.ask(member)?;
    let parts = (run.options.window.as_secs() as u32).clamp(1, MAX_PARTS);
    let mut readings = Vec::new();
    let mut why = "it restarted, or the window is too short".to_owned();
    for left in (0..=parts).rev() {
        run.wait_until_left(run.options.window * left / parts).await;
        let is_over = run.window.remaining().is_zero();
        match source.read_metrics(at, run.deadline()).await {
            Ok(reading) => readings.push(Reading { at: run.now(), ..reading }),
            Err(error) => why = error.to_string(),
        }
        if is_over {
            break;
        }
    }
    if let Some((topic, why)) = readings.last().and_then(|reading| reading.lacks) {
        run.keep::<()>(Some(member), topic, Err(ErrorChain::msg(why)));
    }
    Usage::from_readings(&readings).ok_or(ErrorChain::msg(why))
}

fn has_clients_at_peer_port(backend: BackendKind) -> bool {
    match backend {
        // Consul's client agents connect to the peer port.
        BackendKind::Consul => true,
        BackendKind::Etcd | BackendKind::Zookeeper | BackendKind::Vault => false,
    }
}
