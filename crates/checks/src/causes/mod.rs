//! Why a server does not start or serve, by its log. README.md describes the catalogue.

mod advice;
mod catalogue;
mod nomad;
mod scan;
#[cfg(test)]
mod tests;

pub use crate::logs::BuiltInError;
pub use advice::{CauseAdvice, Placeholders, advise};
pub use catalogue::{Catalogue, Cause, Effect, LastStep};
pub use nomad::is_nomad_log;

use crate::facts::{BackendKind, LogReading, LoggedCause};
use crate::logs::{Line, MAX_SOURCES};
use scan::Scanner;
use std::collections::BTreeMap;
use std::sync::LazyLock;

static ETCD: BuiltIn = LazyLock::new(|| parse_catalogue(include_str!("etcd.toml")));
static ZOOKEEPER: BuiltIn = LazyLock::new(|| parse_catalogue(include_str!("zookeeper.toml")));
static CONSUL: BuiltIn = LazyLock::new(|| parse_catalogue(include_str!("consul.toml")));
static VAULT: BuiltIn = LazyLock::new(|| parse_catalogue(include_str!("vault.toml")));

type BuiltIn = LazyLock<Result<Catalogue, BuiltInError>>;

fn parse_catalogue(text: &str) -> Result<Catalogue, BuiltInError> {
    toml::from_str(text).map_err(|error| BuiltInError(error.to_string()))
}

pub fn catalogue(backend: BackendKind) -> Result<&'static Catalogue, BuiltInError> {
    let parsed = match backend {
        BackendKind::Etcd => &ETCD,
        BackendKind::Zookeeper => &ZOOKEEPER,
        BackendKind::Consul => &CONSUL,
        BackendKind::Vault => &VAULT,
    };
    Ok(parsed.as_ref()?)
}

/// The first cause, unless that is only a peer that does not answer.
pub fn find_own_cause(backend: BackendKind, log: &LogReading) -> Option<(&'static Cause, &LoggedCause)> {
    find_first_cause(backend, log).filter(|(cause, _)| cause.effect != Effect::Waits)
}

pub fn find_first_cause(backend: BackendKind, log: &LogReading) -> Option<(&'static Cause, &LoggedCause)> {
    let logged = log.causes.first()?;
    Some((catalogue(backend).ok()?.find(&logged.id)?, logged))
}

/// One server in a log.
#[derive(Debug)]
pub struct LoggedServer {
    /// The server's container, where the log names it.
    pub source: Option<String>,
    /// `None` if no line shows it.
    pub backend: Option<BackendKind>,
    pub reading: LogReading,
}

fn parse_lines(text: &[u8]) -> impl Iterator<Item = Result<Line, BuiltInError>> {
    let line_end = if text.contains(&b'\n') { b'\n' } else { b'\r' };
    text.split(move |byte| *byte == line_end).filter(|raw| !raw.trim_ascii().is_empty()).map(Line::parse)
}

/// How quorate's own probes have reached a server. The lines about them are left out.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ProbeRoute {
    /// The probe comes from a source port that ends with 77.
    Direct,
    /// From the loopback of its pod, with any port. No peer comes from there.
    PortForward,
}

/// Reads the log of one server of a known system.
pub fn read_log(text: &[u8], backend: BackendKind) -> Result<LogReading, BuiltInError> {
    read_probed_log(text, backend, ProbeRoute::Direct)
}

pub fn read_probed_log(
    text: &[u8],
    backend: BackendKind,
    probes: ProbeRoute,
) -> Result<LogReading, BuiltInError> {
    let mut scanner = Scanner::new(catalogue(backend)?, probes);
    parse_lines(text).try_for_each(|line| scanner.read_line(&line?))?;
    Ok(scanner.finish())
}

/// Reads a log of any system, which may have the lines of several containers. Those of other programs are left out.
pub fn read_any_log(text: &[u8]) -> Result<Vec<LoggedServer>, BuiltInError> {
    let mut sources = BTreeMap::new();
    for line in parse_lines(text) {
        let line = line?;
        if sources.len() < MAX_SOURCES && !sources.contains_key(&line.source) {
            let scanners = BackendKind::ALL
                .map(|backend| Ok((backend, Scanner::new(catalogue(backend)?, ProbeRoute::Direct))));
            sources
                .insert(line.source.clone(), scanners.into_iter().collect::<Result<Vec<_>, BuiltInError>>()?);
        }
        for (_, scanner) in sources.get_mut(&line.source).into_iter().flatten() {
            scanner.read_line(&line)?;
        }
    }
    let mut servers = Vec::new();
    for (source, scanners) in sources {
        let read = scanners.into_iter().map(|(backend, scanner)| (scanner.marks, scanner.finish(), backend));
        servers.extend(choose_system(source, read.collect()));
    }
    if servers.iter().any(|server| server.backend.is_some()) {
        servers.retain(|server| server.backend.is_some());
    }
    Ok(servers)
}

/// An excerpt may have no mark. Then a cause tells the system, unless several systems write that line.
fn choose_system(
    source: Option<String>,
    mut read: Vec<(usize, LogReading, BackendKind)>,
) -> Option<LoggedServer> {
    let rank = |(marks, reading, _): &(usize, LogReading, BackendKind)| (*marks, !reading.causes.is_empty());
    read.sort_by_key(rank);
    let best = read.pop()?;
    let is_certain = read.iter().all(|other| rank(other) < rank(&best));
    let (_, mut reading, backend) = best;
    if !is_certain {
        reading.causes.clear();
    }
    Some(LoggedServer { source, backend: is_certain.then_some(backend), reading })
}
