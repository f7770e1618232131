//! The document of `quorate inspect LOGFILE`.

use crate::causes::{self, Effect, LastStep, LoggedServer, Placeholders};
use crate::facts::{BackendKind, LoggedCause};
use schemars::JsonSchema;
use serde::Serialize;

/// What a server's text log shows of its last run.
#[derive(Debug, Serialize, JsonSchema)]
pub struct ServerLogReport {
    /// `quorate.inspect-server-log/v1`.
    pub schema: &'static str,
    /// As it was given.
    pub path: String,
    /// `etcd`, `zookeeper`, `consul`; `null` if no line shows it.
    pub backend: Option<&'static str>,
    /// Whether only the end of the log was read.
    pub truncated: bool,
    /// `cause`: a cause was found. `serving`: the server served, and logged no error since. Else `unknown`.
    pub verdict: &'static str,
    /// For each server, the one that counts most comes first.
    pub causes: Vec<CauseReport>,
    /// The last error lines of servers without a cause of their own.
    pub last_errors: Vec<ErrorLine>,
}

/// Why a server does not start or serve.
#[derive(Debug, Serialize, JsonSchema)]
pub struct CauseReport {
    /// Stable name, such as `port-in-use`.
    pub id: String,
    /// The container, if the log names it.
    pub source: Option<String>,
    /// What it does to the server.
    pub effect: Effect,
    /// What is wrong.
    pub summary: String,
    /// The line of the log, without secrets.
    pub line: String,
    /// What to do. Words in capitals, such as `DATA_DIR`, stand for what the log does not tell.
    pub fix: String,
}

/// A line of the level error, or worse.
#[derive(Debug, Serialize, JsonSchema)]
pub struct ErrorLine {
    /// The container, if the log names it.
    pub source: Option<String>,
    /// Without secrets.
    pub line: String,
}

/// A log does not show whether the other members have a quorum.
const REPLACE: &str = "It needs new data: keep its files, and run `quorate check` for its cluster. With a quorum, `quorate member \
                       replace CLUSTER MEMBER` gives it new data. Without one, `quorate recover plan` shows what can be saved.";

impl ServerLogReport {
    pub fn new(path: String, truncated: bool, servers: &[LoggedServer]) -> ServerLogReport {
        let mut causes = Vec::new();
        let mut last_errors = Vec::new();
        for server in servers {
            let reading = &server.reading;
            causes.extend(reading.causes.iter().filter_map(|logged| describe_cause(server, logged)));
            let is_explained =
                server.backend.is_some_and(|backend| causes::find_own_cause(backend, reading).is_some());
            let is_shown =
                |error: &&String| is_explained || reading.causes.iter().any(|cause| cause.line == **error);
            let errors = reading.errors.iter().filter(|error| !is_shown(error));
            last_errors
                .extend(errors.map(|line| ErrorLine { source: server.source.clone(), line: line.clone() }));
        }
        let verdict = if !causes.is_empty() {
            "cause"
        } else if last_errors.is_empty() && servers.iter().all(|server| server.reading.has_served) {
            "serving"
        } else {
            "unknown"
        };
        let backend = servers.iter().find_map(|server| server.backend).map(BackendKind::name);
        ServerLogReport {
            schema: "quorate.inspect-server-log/v1",
            path,
            backend,
            truncated,
            verdict,
            causes,
            last_errors,
        }
    }
}

fn describe_cause(server: &LoggedServer, logged: &LoggedCause) -> Option<CauseReport> {
    let cause = causes::catalogue(server.backend?).ok()?.find(&logged.id)?;
    let advice = causes::advise(cause, logged, &Placeholders::default());
    let last_step = match advice.then {
        LastStep::Start => "Then start the server again.",
        LastStep::Replace => REPLACE,
        LastStep::Nothing => "",
    };
    Some(CauseReport {
        id: cause.id.clone(),
        source: server.source.clone(),
        effect: cause.effect,
        summary: advice.summary,
        line: logged.line.clone(),
        fix: format!("{} {last_step}", advice.fix).trim().to_owned(),
    })
}
