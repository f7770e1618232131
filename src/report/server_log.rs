//! The document of `quorate inspect LOGFILE`.

use crate::causes::{self, Effect, LastStep, LoggedServer, Placeholders};
use crate::explain::{Answer, explain_logs};
use crate::facts::{BackendKind, LoggedCause};
use crate::logs::History;
use schemars::JsonSchema;
use serde::Serialize;

/// What the text logs of servers show.
#[derive(Debug, Serialize, JsonSchema)]
pub struct ServerLogReport {
    /// `quorate.inspect-server-log/v1`.
    pub schema: &'static str,
    /// As it was given; the first of several.
    pub path: String,
    /// All that were given.
    pub paths: Vec<String>,
    /// `etcd`, `zookeeper`, `consul`, `vault`; `null` if no line shows it.
    pub backend: Option<&'static str>,
    /// Whether only the end of a log was searched for causes. `history` covers all of it.
    pub truncated: bool,
    /// Whether a file is empty, is damaged, has too many containers, or has members that cannot be told apart. The verdict is then not `serving`.
    pub incomplete: bool,
    /// `cause`: a cause was found. `serving`: the server served, and logged no error since. Else `unknown`.
    pub verdict: &'static str,
    /// For each server, the one that counts most comes first.
    pub causes: Vec<CauseReport>,
    /// The last error lines of servers without a cause of their own.
    pub last_errors: Vec<ErrorLine>,
    /// What happened, in all runs.
    pub history: History,
    /// The harm in that history, and why. What lasts until the end of the logs has no end.
    #[serde(flatten)]
    pub answer: Answer,
}

/// The files of a report.
#[derive(Debug, Default)]
pub struct LogFiles {
    pub paths: Vec<String>,
    pub is_truncated: bool,
    pub is_incomplete: bool,
}

/// Why a server does not start or serve.
#[derive(Debug, Serialize, JsonSchema)]
pub struct CauseReport {
    /// Stable name, such as `port-in-use`.
    pub id: String,
    /// The container, if the log names it; else the file, if there are several.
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
    /// The container, if the log names it; else the file, if there are several.
    pub source: Option<String>,
    /// Without secrets.
    pub line: String,
}

/// A log does not show whether the other members have a quorum.
const REPLACE: &str = "It needs new data: keep its files, and run `quorate check` for its cluster. With a quorum, `quorate member \
                       replace CLUSTER MEMBER` gives it new data. Without one, `quorate recover plan` shows what can be saved.";

impl ServerLogReport {
    pub fn new(files: LogFiles, servers: &[LoggedServer], history: History) -> ServerLogReport {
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
        let incomplete = files.is_incomplete || history.members.iter().any(|member| member.mixed);
        let verdict = if !causes.is_empty() {
            "cause"
        } else if last_errors.is_empty()
            && !incomplete
            && servers.iter().all(|server| server.reading.has_served)
        {
            "serving"
        } else {
            "unknown"
        };
        let backend = servers.iter().find_map(|server| server.backend);
        ServerLogReport {
            answer: backend.map(|backend| explain_logs(backend, &history)).unwrap_or_default(),
            schema: "quorate.inspect-server-log/v1",
            path: files.paths.first().cloned().unwrap_or_default(),
            paths: files.paths,
            backend: backend.map(BackendKind::name),
            truncated: files.is_truncated,
            incomplete,
            history,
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
        fix: advice.fix.and(last_step).to_string(),
    })
}
