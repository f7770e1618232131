//! `quorate serve`: a Prometheus exporter and a status page.

use super::{Context, check, settings};
use crate::backend::Backend;
use crate::config::Config;
use crate::config::values::duration;
use crate::exporter::{Environment, Limits, ListenerFiles, Server};
use crate::facts::{BackendKind, Facts};
use crate::failure::Failure;
use crate::hazard::{Hazard, HazardName};
use crate::report::ClusterReport;
use crate::survey::Survey;
use crate::target::Target;
use crate::value::format_count;
use clap::Args;
use jiff::Timestamp;
use std::net::TcpListener;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

/// Run a Prometheus exporter with a status page
///
/// It checks the clusters of the config file when it is asked, and never writes to them. Changed files are read again, also on
/// SIGHUP.
#[derive(Debug, Args)]
#[command(after_long_help = "Paths:\n  \
    /                    the status page\n  \
    /probe?target=NAME   checks one cluster; the metrics of `check -o prometheus`\n  \
    /targets             the names, for Prometheus's http_sd_configs\n  \
    /metrics, /healthz   the exporter itself\n\n\
    Examples:\n  \
    quorate serve\n  \
    quorate serve --listen :9479 --tls-cert tls.crt --tls-key tls.key \\\n    --require-token-file token\n\n\
    Exit codes: 0 ended by a signal · 2 it cannot listen · 4 refused · 64 usage or configuration")]
pub(super) struct ServeArgs {
    /// Address; :PORT is every interface
    #[arg(long, default_value = "127.0.0.1:9479", value_name = "HOST:PORT")]
    listen: String,
    /// Serve HTTPS with this certificate
    #[arg(long, value_name = "FILE")]
    tls_cert: Option<PathBuf>,
    /// Its key, if it is in another file
    #[arg(long, value_name = "FILE", requires = "tls_cert")]
    tls_key: Option<PathBuf>,
    /// Require the token in this file
    ///
    /// Clients send it as a bearer token, browsers as the password of any user. /healthz needs none.
    // SECURITY.md of 0.4.0 shows the alias.
    #[arg(long = "require-token-file", alias = "token-file", value_name = "FILE")]
    token_file: Option<PathBuf>,
    #[command(flatten)]
    accept: super::accept::AcceptArgs,
    /// Also answer to this name, such as that of a proxy
    ///
    /// On loopback without a token, only localhost, the name of this machine and IP addresses are accepted in the Host header.
    /// Can be repeated.
    #[arg(long, value_name = "NAME", value_parser = parse_host_name)]
    allow_host: Vec<String>,
    /// Requests at a time; more get 429
    #[arg(long, default_value_t = 256, value_name = "N", value_parser = clap::value_parser!(u16).range(1..))]
    max_requests: u16,
    /// Clusters whose connections stay open
    ///
    /// Each takes about 0.4 MiB and 8 files. The others are connected for each probe.
    #[arg(long, default_value_t = 400, value_name = "N", hide_short_help = true)]
    max_connected: u16,
    /// Longest life of connections to a healthy cluster
    ///
    /// Its listeners, their certificates, its gossip keys, whether etcd asks for a login, and the encryption of its secrets are read
    /// again only then.
    #[arg(long, default_value = "5m", value_parser = duration, value_name = "DURATION", hide_short_help = true)]
    refresh: Duration,
}

pub(super) fn run(args: &ServeArgs, context: &Context) -> Result<u8, Failure> {
    // A login program must not wait for an answer.
    let mut process = Context { stdin_terminal: false, ..context.clone() };
    // The server keeps using this file, even while it is missing for a moment. Commands on the status page name it.
    let path = settings::find_config_file(context).ok_or_else(|| {
        Failure::usage("there is no config file, and only its clusters are served")
            .hint("name one with --config, or write one with `quorate config init`")
    })?;
    process.options.config = Some(std::path::absolute(path)?);
    let limits = Limits {
        max_requests: args.max_requests,
        max_connected: args.max_connected,
        refresh: args.refresh,
        host_names: args.allow_host.iter().cloned().chain([context.host_name()]).collect(),
    };
    let files = ListenerFiles {
        cert: args.tls_cert.clone(),
        key: args.tls_key.clone(),
        token: args.token_file.clone(),
    };
    let server = Server::new(Arc::new(process), limits, files)?;
    let socket = bind_socket(&args.listen)?;
    let address = socket.local_addr()?;
    let is_public = !address.ip().is_loopback();
    let hazard = (is_public && args.token_file.is_none()).then(|| {
        Hazard::new(
            HazardName::OpenAccess,
            "every client that reaches this port can read all findings, such as which cluster needs no login",
            format!("{address} is not on loopback, and no token is required"),
            "Set --require-token-file FILE.",
        )
    });
    args.accept.to_acceptance(true).settle(hazard.as_slice(), context)?;
    if is_public && args.token_file.is_some() && args.tls_cert.is_none() {
        context.notify("warning: clients send the token without TLS: set --tls-cert");
    }
    let scheme = if args.tls_cert.is_some() { "https" } else { "http" };
    let ready =
        format!("serving {} at {scheme}://{address}/", format_count(server.count_clusters(), "cluster"));
    server.run(socket, || context.notify(&ready))?;
    Ok(0)
}

fn parse_host_name(text: &str) -> Result<String, &'static str> {
    let name = text.trim_end_matches('.');
    let is_name =
        !name.is_empty() && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-._".contains(&byte));
    is_name
        .then(|| name.to_owned())
        .ok_or("write one name without scheme and port, such as quorate.example.com")
}

fn bind_socket(address: &str) -> Result<TcpListener, Failure> {
    let bound = match address.strip_prefix(':') {
        Some(port) => TcpListener::bind(format!("[::]:{port}"))
            .or_else(|_| TcpListener::bind(format!("0.0.0.0:{port}"))),
        None => TcpListener::bind(address),
    };
    bound.map_err(|error| match error.raw_os_error() {
        Some(_) => Failure::failed(format!("cannot listen on {address}: {error}"))
            .hint("choose another address with --listen"),
        None => Failure::usage(format!("--listen {address}: {error}"))
            .hint("write HOST:PORT, such as 127.0.0.1:9479, or :PORT"),
    })
}

impl Environment for Context {
    fn now(&self) -> Timestamp {
        Context::now(self)
    }

    fn notify(&self, text: &str) {
        Context::notify(self, text);
    }

    fn sudo_uid(&self) -> Option<u32> {
        Context::sudo_uid(self)
    }

    fn load_config(&self) -> Result<Config, Failure> {
        let config = settings::load_config(self)?;
        match config.path.as_ref().filter(|_| config.clusters.is_empty()) {
            Some(path) => Err(Failure::usage(format!("{} has no cluster", path.display()))),
            None => Ok(config),
        }
    }

    fn open_cluster(&self, config: &Config, name: &str) -> Result<(Target, Box<dyn Backend>), Failure> {
        settings::open_cluster(config, name, self)
    }

    fn start_survey(&self) -> std::io::Result<Survey> {
        let mut survey = check::start_survey(BackendKind::ALL, self)?;
        survey.files.effort = crate::repository::ReadEffort::Patient;
        Ok(survey)
    }

    fn find_state_dir(&self) -> Option<std::path::PathBuf> {
        self.state_dir()
    }

    fn complete_remedies(&self, report: &mut ClusterReport, facts: &Facts, target: &Target) {
        check::complete_remedies(report, facts, target, self);
    }
}
