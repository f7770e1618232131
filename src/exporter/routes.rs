//! The answer to each request.

use super::listener::Server;
use super::own_metrics::draw_own_metrics;
use crate::checks::find_check;
use crate::facts::BackendKind;
use crate::policy::FSYNC_P99_WARN;
use crate::render::html::{ClusterView, StatusPage, draw_runbook};
use crate::runbook::find_runbook;
use crate::transport::Deadline;
use futures_util::future::join_all;
use http_body_util::Full;
use hyper::body::Bytes;
use hyper::header::{self, HeaderValue};
use hyper::http::request::Parts;
use hyper::{Method, Response, StatusCode};
use serde_json::json;
use std::time::Duration;

type Answer = Response<Full<Bytes>>;

const TEXT: &str = "text/plain; charset=utf-8";
const METRICS: &str = "text/plain; version=0.0.4; charset=utf-8";
const HTML: &str = "text/html; charset=utf-8";

/// Prometheus's default, for a client that names none.
const SCRAPE_TIMEOUT: Duration = Duration::from_secs(10);
const MAX_SCRAPE_SECONDS: f64 = 120.0;

/// For the way of the answer, as in blackbox_exporter.
const SCRAPE_MARGIN: Duration = Duration::from_millis(500);

/// The status page checks up to so many clusters by itself, and shows them in full.
const SMALL_FLEET: usize = 32;

/// A page does not check a cluster whose result is younger.
const FRESH_SECONDS: i64 = 15;

pub(super) async fn answer_request(server: &Server, request: &Parts) -> Answer {
    let path = request.uri.path();
    if !matches!(request.method, Method::GET | Method::HEAD) {
        return refuse_with(
            StatusCode::METHOD_NOT_ALLOWED,
            "quorate only reads: use GET",
            header::ALLOW,
            "GET, HEAD",
        );
    }
    if path == "/healthz" {
        return answer(TEXT, "ok\n");
    }
    if !server.accepts_host(request) {
        return refuse(
            StatusCode::FORBIDDEN,
            "this is not a name of this machine: allow it with --allow-host, or require a token",
        );
    }
    if !server.is_authorized(&request.headers) {
        let why = "give the token, as `Authorization: Bearer TOKEN` or as the password of any user";
        return refuse_with(
            StatusCode::UNAUTHORIZED,
            why,
            header::WWW_AUTHENTICATE,
            "Basic realm=\"quorate\"",
        );
    }
    // Neither waits for a cluster, and Prometheus needs both when the exporter is overloaded.
    match path {
        "/metrics" => {
            let in_flight =
                usize::from(server.exporter.limits.max_requests) - server.requests.available_permits();
            return answer(
                METRICS,
                draw_own_metrics(&server.exporter, in_flight, server.find_file_error().is_none()),
            );
        }
        "/targets" => return list_targets(server),
        _ => {}
    }
    let Ok(_permit) = server.requests.try_acquire() else {
        server.exporter.counters.refused.update(|count| count + 1);
        let why = "too many requests at a time: raise --max-requests, or add an exporter";
        return refuse_with(StatusCode::TOO_MANY_REQUESTS, why, header::RETRY_AFTER, "1");
    };
    match path {
        "/" => show_page(server, None, request).await,
        "/probe" | "/cluster" => {
            let Some(name) = find_parameter(request, "target") else {
                return refuse(StatusCode::BAD_REQUEST, "name one cluster of the config file: ?target=NAME");
            };
            let Some(cluster) = server.exporter.find_cluster(&name) else {
                return refuse(
                    StatusCode::NOT_FOUND,
                    "the config file has no cluster with this name: /targets lists them",
                );
            };
            if path == "/cluster" {
                return show_page(server, Some(&name), request).await;
            }
            match read_scrape_timeout(request) {
                Some(timeout) => {
                    answer(METRICS, cluster.probe(server.exporter.clone(), to_deadline(timeout)).await)
                }
                None => refuse(
                    StatusCode::BAD_REQUEST,
                    "X-Prometheus-Scrape-Timeout-Seconds is not a positive number",
                ),
            }
        }
        _ => show_runbook(server, request).unwrap_or_else(|| {
            refuse(
                StatusCode::NOT_FOUND,
                "no such page: see /, /probe?target=NAME, /targets, /metrics and /healthz",
            )
        }),
    }
}

fn answer(content_type: &'static str, body: impl Into<Bytes>) -> Answer {
    let mut answer = Response::new(Full::new(body.into()));
    let headers = [
        (header::CONTENT_TYPE, content_type),
        (header::CACHE_CONTROL, "no-store"),
        (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
    ];
    answer.headers_mut().extend(headers.map(|(name, value)| (name, HeaderValue::from_static(value))));
    answer
}

fn refuse(status: StatusCode, why: &'static str) -> Answer {
    let mut answer = answer(TEXT, format!("{why}\n"));
    *answer.status_mut() = status;
    answer
}

fn refuse_with(
    status: StatusCode,
    why: &'static str,
    name: header::HeaderName,
    value: &'static str,
) -> Answer {
    let mut answer = refuse(status, why);
    answer.headers_mut().insert(name, HeaderValue::from_static(value));
    answer
}

/// `None` unless it is given exactly once.
fn find_parameter(request: &Parts, wanted: &str) -> Option<String> {
    let mut values =
        form_urlencoded::parse(request.uri.query()?.as_bytes()).filter(|(name, _)| name == wanted);
    let (_, value) = values.next()?;
    values.next().is_none().then(|| value.into_owned())
}

fn read_scrape_timeout(request: &Parts) -> Option<Duration> {
    let Some(value) = request.headers.get("x-prometheus-scrape-timeout-seconds") else {
        return Some(SCRAPE_TIMEOUT);
    };
    let seconds: f64 = value.to_str().ok()?.parse().ok()?;
    (seconds > 0.0).then(|| Duration::from_secs_f64(seconds.min(MAX_SCRAPE_SECONDS)))
}

fn to_deadline(scrape_timeout: Duration) -> Deadline {
    Deadline::after(scrape_timeout.saturating_sub(SCRAPE_MARGIN).max(scrape_timeout / 2))
}

/// Lists the targets in the format of <https://prometheus.io/docs/prometheus/latest/http_sd/>.
fn list_targets(server: &Server) -> Answer {
    let config = server.exporter.config();
    let groups = BackendKind::ALL.into_iter().filter_map(|backend| {
        let clusters = config.clusters.iter().filter(|(_, cluster)| cluster.backend == backend);
        let names: Vec<&String> = clusters.map(|(name, _)| name).collect();
        (!names.is_empty())
            .then(|| json!({ "targets": names, "labels": { "__meta_quorate_backend": backend.name() } }))
    });
    answer("application/json", format!("{}\n", groups.collect::<serde_json::Value>()))
}

/// The name of a page, or of a check with `?backend=`.
fn show_runbook(server: &Server, request: &Parts) -> Option<Answer> {
    let name = request.uri.path().strip_prefix("/runbooks/")?;
    let page = find_runbook(name).or_else(|| {
        let wanted = find_parameter(request, "backend")?;
        find_check(name)?.runbook_page(BackendKind::ALL.into_iter().find(|backend| backend.name() == wanted)?)
    });
    let cluster =
        find_parameter(request, "target").filter(|name| server.exporter.find_cluster(name).is_some());
    Some(answer(HTML, draw_runbook(page?, cluster.as_deref())))
}

async fn show_page(server: &Server, only: Option<&str>, request: &Parts) -> Answer {
    let exporter = &server.exporter;
    let shown: Vec<_> = {
        let fleet = exporter.fleet.borrow();
        let shown = fleet.clusters.iter().filter(|(name, _)| only.is_none_or(|only| only == *name));
        shown.map(|(name, cluster)| (name.clone(), cluster.clone())).collect()
    };
    let is_small = shown.len() <= SMALL_FLEET;
    if is_small {
        let now = exporter.environment.now();
        let fresh_seconds =
            if find_parameter(request, "check").as_deref() == Some("now") { 0 } else { FRESH_SECONDS };
        let outdated = shown.iter().filter(|(_, cluster)| {
            let age =
                cluster.last.borrow().as_ref().map(|last| now.duration_since(last.checked_at).as_secs());
            age.is_none_or(|age| !(0..fresh_seconds).contains(&age))
        });
        join_all(
            outdated.map(|(_, cluster)| cluster.clone().probe(exporter.clone(), to_deadline(SCRAPE_TIMEOUT))),
        )
        .await;
    }
    let results: Vec<_> = shown.iter().map(|(name, cluster)| (name, cluster.last.borrow())).collect();
    let reload_error = exporter.fleet.borrow().reload_error.clone();
    let notices = [
        reload_error
            .map(|why| format!("The config file has an error, and the earlier one is in force: {why}")),
        server
            .find_file_error()
            .map(|why| format!("The earlier certificate and token of this page are in force: {why}")),
    ];
    let config = exporter.config();
    let checked = results.iter().filter_map(|(_, last)| last.as_ref());
    let page = StatusPage {
        now: exporter.environment.now(),
        is_served: true,
        has_details: is_small,
        notices: notices.into_iter().flatten().collect(),
        clusters: checked
            .map(|last| ClusterView {
                report: &last.report,
                checked_at: last.checked_at,
                fsync: Some((&last.fsync, config.find_policy(&last.report.name).value(&FSYNC_P99_WARN))),
            })
            .collect(),
        unchecked: results.iter().filter(|(_, last)| last.is_none()).map(|(name, _)| name.as_str()).collect(),
    };
    answer(HTML, if only.is_some() { page.draw_single() } else { page.draw_fleet() })
}
