//! `quorate probe tls HOST:PORT`: the TLS settings of a listener, as seen without credentials.

use crate::cli::{Context, OutputFormat, block_on};
use crate::config::values::duration;
use crate::facts::{Certificate, Observed};
use crate::failure::Failure;
use crate::port_probe::survey::{ClientCertificatePolicy, TlsSurvey, survey_tls};
use crate::render::{Page, escape};
use crate::report::format_rfc3339;
use crate::target::TlsFiles;
use crate::transport::Deadline;
use crate::transport::address::{Address, redact_credentials};
use crate::transport::tls::TlsMaterial;
use crate::value::format_count;
use anstyle::{AnsiColor, Style as Paint};
use clap::Args;
use jiff::Timestamp;
use schemars::JsonSchema;
use serde::Serialize;
use std::path::PathBuf;
use std::time::Duration;

/// Show the TLS settings of a listener
///
/// Shows protocol versions, the certificate chain, whether client certificates are required and whether the listener
/// also answers without TLS. Sends one harmless request, without credentials.
#[derive(Debug, Args)]
#[command(after_long_help = "Examples:\n  \
    quorate probe tls 10.0.0.1:2379 --cacert ca.pem\n  \
    quorate probe tls db.example:2380 --server-name n1.internal -o json\n\n\
    Exit codes: 0 the listener answered · 2 the listener cannot be reached · 64 usage")]
pub(in crate::cli) struct TlsArgs {
    /// Address of the listener
    #[arg(value_name = "HOST:PORT")]
    address: String,
    /// Output: table or json
    #[arg(long, short, value_enum, default_value_t, hide_possible_values = true, value_name = "FORMAT")]
    output: OutputFormat,
    /// CA certificates [default: the system's]
    #[arg(long, value_name = "FILE")]
    cacert: Option<PathBuf>,
    /// File that contains the password of --cacert, if that is a PKCS#12 store
    #[arg(long, value_name = "FILE")]
    truststore_password_file: Option<PathBuf>,
    /// Name to expect instead of the host
    #[arg(long, value_name = "NAME")]
    server_name: Option<String>,
    /// Time limit for everything
    #[arg(long, default_value = "5s", value_parser = duration, value_name = "DURATION")]
    timeout: Duration,
}

pub(super) fn run(args: &TlsArgs, context: &Context) -> Result<u8, Failure> {
    let address = Address::parse_endpoint(&args.address, true, 0).map_err(|reason| {
        Failure::usage(format!("`{}`: {reason}", redact_credentials(&args.address)))
            .hint("use HOST:PORT, for example 10.0.0.1:2379")
    })?;
    if address.port == 0 {
        return Err(Failure::usage(format!("`{}`: the port is missing", args.address))
            .hint(format!(
                "use {}:PORT. Default ports: etcd 2379 (clients) and 2380 (peers); ZooKeeper 2181 or 2281 (clients), \
                 2888 (quorum, leader only) and 3888 (election)",
                args.address
            )));
    }
    let material = TlsMaterial::load(&TlsFiles {
        ca: args.cacert.clone(),
        truststore_password: args.truststore_password_file.clone(),
        server_name: args.server_name.clone(),
        ..TlsFiles::default()
    })?;
    let now = context.now();
    let survey = block_on(async {
        survey_tls(&Default::default(), &address, &material, now, Deadline::after(args.timeout)).await
    })?
    .map_err(|trouble| Failure::failed(format!("{}: {trouble}", address.authority())))?;
    let report = TlsReport::new(&address, args, &survey, now);
    context.answer(args.output, &report, |page| write_report(&report, page))
}

/// Result of `quorate probe tls`.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct TlsReport {
    /// `quorate.probe-tls/v1`.
    schema: &'static str,
    /// `host:port` that was probed.
    address: String,
    /// Time of the probe, RFC 3339 UTC.
    taken_at: String,
    /// Whether a request without TLS was answered; `null` if unknown.
    plaintext: Option<bool>,
    /// TLS versions, newest first; empty if the listener does not use TLS.
    versions: Vec<VersionReport>,
    /// `not-asked`, `optional`, `required`; `null` if unknown.
    client_certificate: Option<&'static str>,
    /// Whether a client with this CA would accept the certificate; `null` without a certificate.
    verification: Option<VerificationReport>,
    /// Certificate chain, server certificate first.
    chain: Vec<CertificateReport>,
}

/// One protocol version.
#[derive(Debug, Serialize, JsonSchema)]
struct VersionReport {
    /// `TLS 1.3` … `SSL 3.0`.
    version: &'static str,
    /// Whether the listener accepts it; `null` if unknown.
    accepted: Option<bool>,
    /// The cipher suite that was chosen; `null` if the handshake was not completed.
    suite: Option<String>,
}

/// Result of the verification.
#[derive(Debug, Serialize, JsonSchema)]
struct VerificationReport {
    /// Whether the certificate is accepted.
    ok: bool,
    /// The name that was verified.
    name: String,
    /// The CA file, or `system`.
    ca: String,
    /// Named diagnosis, such as `wrong-ca`; `null` when ok.
    diagnosis: Option<&'static str>,
    /// Details; `null` when ok.
    detail: Option<String>,
}

/// One certificate.
#[derive(Debug, Serialize, JsonSchema)]
struct CertificateReport {
    /// Distinguished name.
    subject: String,
    /// Distinguished name.
    issuer: String,
    /// Hex.
    serial: String,
    /// RFC 3339 UTC.
    not_before: String,
    /// RFC 3339 UTC.
    not_after: String,
    /// Whole days until it expires; negative after it has expired.
    days_left: i64,
    /// DNS names and IP addresses.
    names: Vec<String>,
    /// Such as `ECDSA P-256`.
    key: String,
    /// Such as `ecdsa-with-SHA256`.
    signature: String,
    /// Whether it is a CA certificate.
    ca: bool,
    /// Whether it is valid for servers.
    server_auth: bool,
    /// Whether it is valid for clients.
    client_auth: bool,
    /// SHA-256 of the DER, hex.
    fingerprint: String,
}

impl TlsReport {
    fn new(address: &Address, args: &TlsArgs, survey: &TlsSurvey, now: Timestamp) -> TlsReport {
        TlsReport {
            schema: "quorate.probe-tls/v1",
            address: address.authority(),
            taken_at: format_rfc3339(now),
            plaintext: survey.plaintext.known().copied(),
            versions: survey
                .versions
                .iter()
                .map(|v| VersionReport {
                    version: v.name,
                    accepted: v.accepted.known().copied(),
                    suite: v.suite.clone(),
                })
                .collect(),
            client_certificate: match &survey.client_certificate {
                Observed::Known(answer) => Some(ClientCertificatePolicy::name(*answer)),
                Observed::Unknown(_) => None,
            },
            verification: survey.verification.as_ref().map(|verdict| {
                let trouble = verdict.as_ref().err();
                VerificationReport {
                    ok: trouble.is_none(),
                    name: args.server_name.clone().unwrap_or_else(|| address.host.clone()),
                    ca: args.cacert.as_ref().map_or_else(|| "system".into(), |p| p.display().to_string()),
                    diagnosis: trouble.map(|t| t.name()),
                    detail: trouble.map(|t| t.detail.to_string()),
                }
            }),
            chain: survey.chain.iter().map(|c| certificate_report(c, now)).collect(),
        }
    }
}

fn certificate_report(c: &Certificate, now: Timestamp) -> CertificateReport {
    CertificateReport {
        subject: c.subject.clone(),
        issuer: c.issuer.clone(),
        serial: c.serial.clone(),
        not_before: format_rfc3339(c.not_before),
        not_after: format_rfc3339(c.not_after),
        days_left: (c.not_after.duration_since(now).as_secs_f64() / 86_400.0).floor() as i64,
        names: c.names.clone(),
        key: c.key.clone(),
        signature: c.signature.clone(),
        ca: c.ca,
        server_auth: c.server_auth,
        client_auth: c.client_auth,
        fingerprint: c.fingerprint.clone(),
    }
}

fn write_report(report: &TlsReport, page: &mut Page) {
    let color = page.style.color;
    let mut line = |name: &str, value: &str| writeln!(page, "{name:<20}{value}");
    let good = |word: &str, good: bool| paint_verdict(word, good, color);
    line("address", &escape(&report.address));
    line(
        "plaintext",
        &match report.plaintext {
            Some(true) => good("accepted: anyone who can see the network traffic can read it", false),
            Some(false) => good("refused", true),
            None => "unknown".into(),
        },
    );
    if report.versions.is_empty() {
        line("TLS", &good("not supported", false));
    }
    for v in &report.versions {
        let old = !matches!(v.version, "TLS 1.3" | "TLS 1.2");
        let answer = match (v.accepted, &v.suite) {
            (Some(true), Some(suite)) => format!("{} ({})", good("accepted", !old), escape(suite)),
            (Some(true), None) => good("accepted", !old),
            (Some(false), _) => "refused".into(),
            (None, _) => "unknown".into(),
        };
        line(v.version, &answer);
    }
    match report.client_certificate {
        Some("required") => line("client certificate", &good("required", true)),
        Some("optional") => line("client certificate", &good("optional", false)),
        Some(_) => line("client certificate", &good("not required", false)),
        None => {}
    }
    if let Some(v) = &report.verification {
        let by = format!(
            "for {} by {}",
            escape(&v.name),
            if v.ca == "system" { "the system's CAs".into() } else { escape(&v.ca) }
        );
        let verdict = match (&v.diagnosis, &v.detail) {
            (Some(diagnosis), Some(detail)) => format!("{} {by}: {}", good(diagnosis, false), escape(detail)),
            _ => format!("{} {by}", good("ok", true)),
        };
        line("verification", &verdict);
    }
    for (at, c) in report.chain.iter().enumerate() {
        write_certificate(at, c, page);
    }
}

fn write_certificate(at: usize, c: &CertificateReport, page: &mut Page) {
    let color = page.style.color;
    let left = match c.days_left {
        days if days < 0 => paint_verdict("expired", false, color),
        1 => paint_verdict("1 day left", false, color),
        days => paint_verdict(&format!("{} left", format_count(days, "day")), days >= 30, color),
    };
    let purposes: Vec<&str> = [("server", c.server_auth), ("client", c.client_auth), ("CA", c.ca)]
        .into_iter()
        .filter(|(_, allowed)| *allowed)
        .map(|(purpose, _)| purpose)
        .collect();
    let rows = [
        ("subject", escape(&c.subject)),
        ("issuer", escape(&c.issuer)),
        ("names", if c.names.is_empty() { "none".into() } else { escape(&c.names.join(", ")) }),
        ("valid", format!("{} to {}, {left}", c.not_before, c.not_after)),
        ("key", format!("{}, signed with {}", escape(&c.key), escape(&c.signature))),
        ("for", purposes.join(", ")),
        ("serial", escape(&c.serial)),
        ("SHA-256", c.fingerprint.clone()),
    ];
    writeln!(page, "\n{}", if at == 0 { "certificate".to_owned() } else { format!("issuer {at}") });
    for (name, value) in rows {
        writeln!(page, "  {name:<18}{value}");
    }
}

fn paint_verdict(word: &str, good: bool, color: bool) -> String {
    if !color {
        return word.to_owned();
    }
    let paint = Paint::new().fg_color(Some(if good { AnsiColor::Green } else { AnsiColor::Red }.into()));
    format!("{paint}{word}{paint:#}")
}
