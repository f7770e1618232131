//! One drill: starts a lab, runs the scenario, removes the lab, and returns a report.

use super::context::{DrillContext, ProgressMessage, RecoveryCommand, ScenarioResults};
use super::evidence::Evidence;
use super::oracle::ClientWrite;
use super::report::{
    DrillIsolation, DrillReport, DrillVerdict, DrilledCluster, Expectation, ExpectationResult, MachineInfo,
    SCHEMA,
};
use super::scenarios::{Requirement, Scenario};
use super::timeline::{DrillClock, Timeline};
use super::{DrillError, system, writer};
use crate::backend;
use crate::consent::Consent;
use crate::facts::BackendKind;
use crate::lab::state::Lab;
use crate::lab::{self, LabError, LabHome, Sandbox, TlsRequest, UpRequest};
use crate::os;
use crate::report::format_rfc3339;
use crate::value::format_count;
use jiff::Timestamp;
use std::cell::RefCell;
use std::ffi::CStr;
use std::path::PathBuf;
use std::time::Duration;

/// How long the members of a lab may take to become ready.
const LAB_START_TIMEOUT: Duration = Duration::from_secs(120);

#[derive(Debug)]
pub struct DrillRequest {
    /// Id of the drill: `drill-<UTC>-<random>`.
    pub id: String,
    pub lab: String,
    pub scenario: &'static Scenario,
    pub backend: BackendKind,
    /// Exactly this version of the server.
    pub version: Option<String>,
    pub nodes: usize,
    pub tls: bool,
    /// The snapshot to restore, for scenarios that need one.
    pub snapshot: Option<PathBuf>,
    /// What the user calls it, if that is a temporary copy.
    pub snapshot_name: Option<String>,
    /// Which moment it is, if it is from a repository.
    pub rebuilt: Option<crate::repository::RebuiltMoment>,
    /// Why `quorate recover` would not take the snapshot.
    pub objection: Option<crate::recover::readiness::Obstacle>,
    /// Restore it even if no sandbox can be created.
    pub allow_network: bool,
    pub cluster: Option<DrilledCluster>,
    /// The target of the drilled cluster, for the trial of its snapshot.
    pub target: Option<crate::target::Target>,
    /// `None` if that cluster was not asked.
    pub facts: Option<crate::facts::Facts>,
    pub operator: String,
    pub note: Option<String>,
    /// Whether a person recovers the cluster.
    pub by_hand: bool,
    /// Whether the lab is kept after the drill.
    pub keep: bool,
    /// A command for `sh -c` that checks the recovered cluster.
    pub verify_with: Option<String>,
    /// A command for `sh -c` that unseals a restored Vault.
    pub unseal_with: Option<String>,
    /// What unseals it instead.
    pub seal_service: Option<super::seal_service::SealService>,
    /// Clients must be able to write again this long after the fault.
    pub max_outage: Duration,
    /// This program, for the lab's config file.
    pub quorate: PathBuf,
}

/// What a drill needs from its caller.
pub struct DrillEnvironment<'a> {
    pub home: &'a LabHome<'a>,
    pub recovery: &'a dyn RecoveryCommand,
    /// Consent to change the lab.
    pub consent: &'a Consent,
    /// Called for each event.
    pub notify: &'a dyn Fn(ProgressMessage<'_>),
    pub now: &'a dyn Fn() -> Timestamp,
}

impl DrillEnvironment<'_> {
    /// The user's PATH.
    pub(super) fn path(&self) -> Option<&str> {
        self.home.env.get("PATH").map(String::as_str)
    }
}

/// A completed drill.
#[derive(Debug)]
pub struct DrillOutcome {
    pub report: DrillReport,
    /// The drill's lab, if it was kept.
    pub lab: Option<Lab>,
}

/// Runs a drill. When `stop` completes, the drill ends and its lab is removed. Must run in a
/// [`tokio::task::LocalSet`].
pub async fn run(
    request: &DrillRequest,
    environment: &DrillEnvironment<'_>,
    evidence: &Evidence,
    stop: impl Future<Output = ()>,
) -> Result<DrillOutcome, DrillError> {
    let system = system::find_system(request.backend);
    let (scenario, why) = (request.scenario.slug, "it has no lab");
    let run_scenario = request.scenario.run.ok_or(DrillError::Unsuited { scenario, system: "a lab", why })?;
    check_requirements(request, environment)?;
    let sandbox = choose_sandbox(request, environment)?;
    let began_at = (environment.now)();
    let timeline = Timeline::new(DrillClock::start());
    let lab = timeline.time_phase("lab", start_lab(request, environment, sandbox, began_at)).await?;
    let entry = environment.home.find_entry(Some(&request.lab))?;
    let results = RefCell::new(ScenarioResults::default());
    let mut writes = Vec::new();
    let scenario = async {
        let target = environment.recovery.read_target(&lab)?;
        let backend = backend::open_backend(&target)?;
        let drill = DrillContext {
            request,
            environment,
            evidence,
            system,
            entry: &entry,
            target,
            backend,
            timeline: &timeline,
            results: &results,
        };
        run_scenario(&drill, &mut writes).await
    };
    let holds_keys = request.snapshot.is_none() && !request.by_hand;
    let ended = tokio::select! {
        ended = scenario => Some(ended),
        Err(error) = lab::keep_unsealed(&lab), if holds_keys => Some(Err(error.into())),
        () = stop => None,
    };
    if let Some(Err(why)) = &ended {
        (environment.notify)(ProgressMessage::Line(&format!("the drill cannot continue: {why}")));
        results.borrow_mut().expectations.push(Expectation {
            what: "the drill completes".into(),
            held: ExpectationResult::Unseen,
            found: why.to_string(),
            fix: None,
        });
    }
    let lab = Lab::read_current(&entry)?.unwrap_or(lab);
    let logs = evidence.copy_logs(&lab);
    if !request.keep {
        (environment.notify)(ProgressMessage::Line(&format!("stopping lab {}", request.lab)));
        environment.home.take_down(&entry, false)?;
    }
    logs?;
    if ended.is_none() {
        return Err(DrillError::Interrupted);
    }
    evidence.write_file("history.jsonl", &history_lines(&writes))?;
    let results = results.into_inner();
    let report = build_report(request, sandbox, began_at, &lab.version, &timeline, results, &writes);
    Ok(DrillOutcome { report, lab: request.keep.then_some(lab) })
}

fn check_requirements(request: &DrillRequest, environment: &DrillEnvironment<'_>) -> Result<(), DrillError> {
    if let Some(why) = request.scenario.unsuited_reason(request.backend) {
        let scenario = request.scenario.slug;
        let system = request.backend.name();
        return Err(DrillError::Unsuited { scenario, system, why });
    }
    for need in request.scenario.needs {
        need.find_programs(environment.path()).map_err(|why| DrillError::Needs {
            scenario: request.scenario.slug,
            need: need.name(),
            why: why.to_string(),
        })?;
    }
    Ok(())
}

/// A server acts on what is in a user's data: Consul connects to its peers and to its Vault.
fn choose_sandbox(
    request: &DrillRequest,
    environment: &DrillEnvironment<'_>,
) -> Result<Option<Sandbox>, DrillError> {
    if request.snapshot.is_none() {
        return Ok(None);
    }
    match Sandbox::find_working(&request.quorate) {
        Ok(sandbox) => Ok(Some(sandbox)),
        Err(why) if request.allow_network => {
            let line = format!("warning: the restored server is not isolated from the network ({why})");
            (environment.notify)(ProgressMessage::Line(&line));
            Ok(None)
        }
        Err(why) => Err(DrillError::NoSandbox(why.to_string())),
    }
}

async fn start_lab(
    request: &DrillRequest,
    environment: &DrillEnvironment<'_>,
    sandbox: Option<Sandbox>,
    now: Timestamp,
) -> Result<Lab, DrillError> {
    let server = lab::find_server(request.backend);
    let members = format_count(request.nodes, "member");
    let line = format!("starting {members} of lab {}", request.lab);
    (environment.notify)(ProgressMessage::Line(&line));
    let needs = request.scenario.needs;
    let system = system::find_system(request.backend);
    let arguments = if needs.contains(&Requirement::Postgres) { system.lock_timing().arguments } else { &[] };
    let up = UpRequest {
        name: Some(request.lab.clone()),
        dir: None,
        nodes: request.nodes,
        version: request.version.clone(),
        tls: request.tls.then_some(TlsRequest { days: 30, client_cert_auth: true }),
        isolated: needs.contains(&Requirement::Namespaces),
        sandbox,
        server_arguments: arguments.iter().map(|argument| (*argument).to_owned()).collect(),
        with_api_server: false,
        timeout: LAB_START_TIMEOUT,
        quorate: request.quorate.clone(),
        now,
    };
    match lab::start_lab(server, &up, environment.home, &mut |_| {}).await {
        Err(LabError::Interrupted) => Err(DrillError::Interrupted),
        other => Ok(other?),
    }
}

/// One line for each write.
fn history_lines(writes: &[ClientWrite]) -> Vec<u8> {
    let mut lines = Vec::new();
    for write in writes {
        lines.extend(serde_json::to_vec(write).unwrap_or_default());
        lines.push(b'\n');
    }
    lines
}

fn build_report(
    request: &DrillRequest,
    sandbox: Option<Sandbox>,
    began_at: Timestamp,
    server_version: &str,
    timeline: &Timeline,
    results: ScenarioResults,
    writes: &[ClientWrite],
) -> DrillReport {
    let (phases, moments) = timeline.phases_and_events();
    DrillReport {
        schema: SCHEMA.into(),
        id: request.id.clone(),
        scenario: request.scenario.slug.into(),
        backend: request.backend.name().into(),
        server_version: server_version.to_owned(),
        quorate: env!("CARGO_PKG_VERSION").into(),
        nodes: request.nodes as u64,
        tls: request.tls,
        isolation: request.snapshot.as_ref().map(|_| match sandbox {
            Some(Sandbox::Privileged) => DrillIsolation::NetworkNamespace,
            Some(Sandbox::Unprivileged) => DrillIsolation::UserNamespace,
            None => DrillIsolation::None,
        }),
        cluster: request.cluster.clone(),
        operator: Some(request.operator.clone()),
        note: request.note.clone(),
        by_hand: request.by_hand,
        backup: results.backup,
        notes: results.notes,
        verdict: DrillVerdict::from_expectations(&results.expectations),
        began_at: format_rfc3339(began_at),
        duration_ms: timeline.clock().elapsed_ms(),
        times: results.times,
        writes: results.writes,
        expectations: results.expectations,
        phases,
        moments,
        measures: results.measures,
        traffic: writer::count_traffic(writes),
        recoveries: results.recoveries,
        machine: describe_machine(),
    }
}

pub(super) fn describe_machine() -> MachineInfo {
    let name = rustix::system::uname();
    let text = |part: &CStr| part.to_string_lossy().into_owned();
    MachineInfo {
        host: text(name.nodename()),
        system: [name.sysname(), name.release(), name.machine()].map(text).join(" "),
        processors: std::thread::available_parallelism().map_or(0, |count| count.get() as u64),
        memory_bytes: os::total_memory_bytes().unwrap_or(0),
    }
}
