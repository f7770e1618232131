//! The HTTP pages of a member's client port.

use super::parse;
use super::response::MemberDetails;
use crate::backend::{ObserveOptions, clock};
use crate::facts::{
    ClockOffset, EtcdMetrics, EtcdStatus, EtcdVars, Observed, Reason, ReasonKind, Trouble, TroubleKind,
};
use crate::transport::Deadline;
use crate::transport::http::{HttpClient, HttpResponse};
use futures_util::future::maybe_done;
use std::pin::pin;
use std::time::Duration;

/// So long the variables wait for the connection of the metrics, for which the server takes longest. Then they open
/// their own: a page that hangs must not cost the other.
const SHARED_CONNECTION_WAIT: Duration = Duration::from_millis(100);

/// Metrics, variables, versions and clock of the member at `url`. `/version` is read only if the metrics lack the versions.
///
/// `metrics_url`: the address that the config file declares for the metrics. With `--listen-client-http-urls` it serves the
/// other pages too, and the client port serves none; with `--listen-metrics-urls` they stay at the client port.
pub(super) async fn query_pages(
    url: &str,
    metrics_url: Option<String>,
    http: Option<&HttpClient>,
    options: &ObserveOptions,
    deadline: Deadline,
) -> MemberDetails {
    let Some(http) = http else { return MemberDetails::default() };
    let urls = metrics_url.iter().map(String::as_str).chain([url]).collect();
    let pages = PageReader { http, options, deadline, urls };
    let mut metrics = pin!(maybe_done(pages.read_metrics()));
    deadline.limited_to(SHARED_CONNECTION_WAIT.min(deadline.remaining() / 10)).run(&mut metrics).await;
    let ((), (vars, clock)) = futures_util::future::join(&mut metrics, pages.read_variables()).await;
    let (metrics, metrics_url) = metrics.take_output().unwrap_or_default();
    let versions = match metrics.known().and_then(|metrics| metrics.versions.clone()) {
        Some(versions) => Observed::Known(versions),
        None => {
            let page = pages.read_page("/version").await;
            Observed::from_result(page.and_then(|answer| parse::parse_versions(&answer.body)))
        }
    };
    MemberDetails { versions, vars, clock, metrics, metrics_url, ..MemberDetails::default() }
}

/// The status from pages that need no login, for a member that requires one for `Status`.
pub(super) async fn query_open_status(
    url: &str,
    http: &HttpClient,
    deadline: Deadline,
) -> Option<EtcdStatus> {
    let metrics = format!("{url}/metrics");
    let vars = format!("{url}/debug/vars");
    let pages = futures_util::future::join(
        http.get_matching_lines(&metrics, parse::is_status_metric, deadline),
        http.get(&vars, deadline),
    );
    let (Ok(metrics_page), Ok(vars_page)) = pages.await else { return None };
    if let Some(status) = parse::parse_open_status(&metrics_page.body, &vars_page.body) {
        return Some(status);
    }
    // A load balancer leads two connections to two members. One request after the other uses one connection.
    let vars_page = http.get(&vars, deadline).await.ok()?;
    let metrics_page = http.get_matching_lines(&metrics, parse::is_status_metric, deadline).await.ok()?;
    parse::parse_open_status(&metrics_page.body, &vars_page.body)
}

struct PageReader<'a> {
    http: &'a HttpClient,
    options: &'a ObserveOptions,
    deadline: Deadline,
    /// Addresses of one member: the declared one for metrics first, that for clients last.
    urls: Vec<&'a str>,
}

impl PageReader<'_> {
    /// The metrics, and the address that served them or was tried last.
    async fn read_metrics(&self) -> (Observed<EtcdMetrics>, String) {
        let mut metrics = Observed::default();
        let mut metrics_url = "";
        for url in &self.urls {
            metrics = fetch_metrics(url, self.http, self.options, self.deadline).await;
            metrics_url = url;
            if metrics.known().is_some() {
                break;
            }
        }
        (metrics, metrics_url.to_owned())
    }

    async fn read_variables(&self) -> (Observed<EtcdVars>, Observed<ClockOffset>) {
        let sent = self.deadline.elapsed_ms();
        let page = self.read_page("/debug/vars").await;
        let received = self.deadline.elapsed_ms();
        let clock = match &page {
            Ok(answer) => clock::measure_clock_offset(answer, self.options.now, sent, received),
            Err(trouble) => Observed::unknown(trouble),
        };
        (Observed::from_result(page.and_then(|answer| parse::parse_vars(&answer.body))), clock)
    }

    /// A page other than the metrics: from the client's address, else from the other.
    async fn read_page(&self, path: &str) -> Result<HttpResponse, Trouble> {
        let mut page = Err(Trouble::new(TroubleKind::NoAddress, "it has no address"));
        for url in self.urls.iter().rev() {
            page = require_page(self.http.get(&format!("{url}{path}"), self.deadline).await);
            if page.is_ok() {
                break;
            }
        }
        page
    }
}

/// `deadline` began at `options.now`.
pub(super) async fn fetch_metrics(
    url: &str,
    http: &HttpClient,
    options: &ObserveOptions,
    deadline: Deadline,
) -> Observed<EtcdMetrics> {
    let page = http.get_matching_lines(&format!("{url}/metrics"), parse::is_known_metric, deadline).await;
    match require_page(page) {
        Ok(answer) => {
            parse::parse_metrics(&answer.body, clock::wall_time(options.now, deadline.elapsed_ms()))
        }
        Err(trouble) => Observed::unknown(trouble),
    }
}

pub(super) fn require_page(answer: Result<HttpResponse, Trouble>) -> Result<HttpResponse, Trouble> {
    let answer = answer.map_err(explain_missing_page)?;
    match answer.status {
        // `--listen-metrics-urls` may have moved it to another socket.
        404 => Err(describe_no_pages()),
        _ => answer.require_ok(),
    }
}

fn describe_no_pages() -> Trouble {
    let words = "the client port serves no HTTP pages; declare the address that does as `metrics` of this member in the \
                        config file, or run quorate on its machine";
    Trouble::new(TroubleKind::ServerError, Reason::new(ReasonKind::NoHttpPages, words))
}

/// With `--listen-client-http-urls`, the client port serves only gRPC. Over TLS it closes other connections without an
/// answer, else it sends a message of HTTP/2.
pub(super) fn explain_missing_page(trouble: Trouble) -> Trouble {
    match trouble.kind {
        TroubleKind::EmptyReply | TroubleKind::Garbage => describe_no_pages(),
        _ => trouble,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::transport::tls::{TlsMaterial, install_provider};
    use std::io::{Read, Write};

    /// Returns its URL. It never answers the request for `hanging`.
    fn serve_pages(hanging: &'static str) -> String {
        let listener = std::net::TcpListener::bind("127.0.0.1:0").expect("a port");
        let url = format!("http://{}", listener.local_addr().expect("an address"));
        let serve = move |mut client: std::net::TcpStream| {
            let mut request = [0; 4096];
            while let Ok(length @ 1..) = client.read(&mut request) {
                let request = String::from_utf8_lossy(&request[..length]);
                let page = if request.contains("/metrics") { "process_start_time_seconds 1\n" } else { "{}" };
                if !request.contains(hanging) {
                    let _ = write!(client, "HTTP/1.1 200 OK\r\ncontent-length: {}\r\n\r\n{page}", page.len());
                }
            }
        };
        std::thread::spawn(move || {
            listener.incoming().flatten().for_each(|client| drop(std::thread::spawn(move || serve(client))))
        });
        url
    }

    #[tokio::test]
    async fn a_page_that_hangs_does_not_cost_the_other() {
        install_provider();
        let http = HttpClient::new(&TlsMaterial::anonymous()).expect("a client");
        let (timeout, now) = (Duration::from_secs(5), jiff::Timestamp::UNIX_EPOCH);
        let options = ObserveOptions {
            timeout,
            deep: false,
            for_checks: true,
            occasion: crate::backend::Occasion::Single,
            window: None,
            state_dir: None,
            now,
        };
        let read = async |hanging| {
            let pages =
                query_pages(&serve_pages(hanging), None, Some(&http), &options, Deadline::after(timeout))
                    .await;
            (pages.vars.known().is_some(), pages.metrics.known().is_some())
        };
        assert_eq!(tokio::join!(read("/debug/vars"), read("/metrics")), ((false, true), (true, false)));
    }
}
