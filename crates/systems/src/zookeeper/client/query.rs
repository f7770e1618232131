//! The queries to one address: first `srvr`, which shows whether the server serves, then everything else, and then `srvr` again,
//! because two readings show what moves.

use super::admin_server::{self, AdminResponse};
use super::connect::{self, SessionResponse};
use super::local::{self};
use super::parse::{self, WordAnswer};
use super::response::{ServerResponse, ServingState};
use super::{Zookeeper, client_port, listeners, running_config, shared_address};
use crate::backend::refused_connection::is_closed_without_answer;
use crate::backend::{ObserveOptions, clock};
use crate::facts::{
    EndpointOrigin, Observed, QuorumRead, Reason, ReasonKind, Trouble, TroubleKind, ZookeeperMetrics,
};
use crate::port_probe::anonymous::probe_tls;
use crate::transport::Deadline;
use crate::transport::address::Address;
use crate::transport::http::HttpClient;
use std::collections::BTreeMap;
use std::time::Duration;

/// Everything except the second reading. `page`: where the server's AdminServer may be.
pub(super) async fn query_server(
    zookeeper: &Zookeeper,
    address: Address,
    origin: EndpointOrigin,
    page: admin_server::AdminAddress,
    http: Option<&HttpClient>,
    options: &ObserveOptions,
    deadline: Deadline,
) -> ServerResponse {
    let mut state = query_srvr(zookeeper, &address, deadline).await;
    if options.for_checks
        && matches!(state, Ok(ServingState::NotServing { .. }))
        && let Some(serving) =
            shared_address::find_serving_server(zookeeper, &address, origin, deadline).await
    {
        state = Ok(serving);
    }
    let response = ServerResponse::new(address, origin, state, deadline.elapsed_ms());
    if response.state.is_err() {
        return response;
    }
    let address = &response.address;
    let state = &response.state;
    let session = async {
        match state {
            Ok(ServingState::Serving(srvr)) if !srvr.read_only => {
                connect::query_session(zookeeper, address, deadline).await
            }
            _ => refused_session(state),
        }
    };
    let admin = admin_server::query_admin(&zookeeper.client_ports, http, &page, address, options, deadline);
    let declared =
        super::member_list::find_declared_member(zookeeper, &address.authority()).map(|(_, member)| member);
    let local = async {
        let mut local = local::read_local_facts(address, declared, options, deadline).await;
        if options.for_checks
            && let Some(file) =
                running_config::read_container_settings(zookeeper, &address.host, deadline).await
        {
            local.file = file;
        }
        local
    };
    let (session, (admin, words), local) = futures_util::future::join3(
        session,
        query_admin_and_words(zookeeper, address, state, admin, deadline),
        local,
    )
    .await;
    let read_at = clock::wall_time(options.now, deadline.elapsed_ms());
    let response = ServerResponse {
        metrics: choose_metrics(words.mntr.map(|text| parse::parse_mntr(text)), &admin, read_at),
        conf: words.conf.map(|text| parse::parse_reported_settings(text)),
        conf_list: words
            .conf
            .known()
            .and_then(|text| parse::require_member_list(parse::parse_member_list(text), "").known().cloned()),
        any_word: words.any,
        session,
        admin,
        local,
        ..response
    };
    shared_address::keep_proven_answers(zookeeper, response, deadline).await
}

/// How long words wait for the AdminServer, which may answer the same. A firewall that blocks it must not hold them up.
const ADMIN_HEAD_START: Duration = Duration::from_millis(100);

/// Each word is a connection of its own, and a server counts them (maxClientCnxns): they are sent one after another, and only
/// for what the AdminServer does not report.
async fn query_admin_and_words(
    zookeeper: &Zookeeper,
    address: &Address,
    state: &Result<ServingState, Trouble>,
    admin: impl Future<Output = AdminResponse>,
    deadline: Deadline,
) -> (AdminResponse, OtherWords) {
    let mut admin = std::pin::pin!(admin);
    match deadline.limited_to(ADMIN_HEAD_START).run(&mut admin).await {
        Some(admin) => {
            let words = OtherWords::query_missing(zookeeper, address, state, &admin, deadline).await;
            (admin, words)
        }
        None => {
            let nothing = AdminResponse::default();
            let words = OtherWords::query_missing(zookeeper, address, state, &nothing, deadline);
            futures_util::future::join(admin, words).await
        }
    }
}

/// Four-letter words beyond `srvr`.
struct OtherWords {
    mntr: Observed<String>,
    conf: Observed<String>,
    /// Whether any word is answered.
    any: Observed<bool>,
}

impl OtherWords {
    async fn query_missing(
        zookeeper: &Zookeeper,
        address: &Address,
        state: &Result<ServingState, Trouble>,
        admin: &AdminResponse,
        deadline: Deadline,
    ) -> OtherWords {
        let ask_word = |word: &'static str| client_port::ask_word(zookeeper, address, word, deadline);
        let query_word = |word: &'static str, is_known: bool| async move {
            match state {
                _ if is_known => Observed::unknown("the AdminServer reports it"),
                Ok(ServingState::NotServing { .. }) => Observed::unknown("the server is not serving"),
                _ => to_word_text(word, ask_word(word).await),
            }
        };
        let mntr = query_word("mntr", admin.numbers.known().is_some()).await;
        let conf = query_word("conf", admin.running.known().is_some()).await;
        let any = match allows_every_word(state, admin) {
            Some(every) => Observed::Known(every),
            // A whitelist that lists words does not have this one.
            None => match ask_word("gtmk").await.map(|text| parse::classify_word_answer(&text)) {
                Ok(WordAnswer::Answered(_)) => Observed::Known(true),
                Ok(WordAnswer::NotListed) => Observed::Known(false),
                Ok(WordAnswer::NotServing { .. }) => Observed::unknown("the server is not serving"),
                Err(trouble) => Observed::unknown(trouble),
            },
        };
        OtherWords { mntr, conf, any }
    }
}

/// By the properties that the AdminServer reports: since 3.5.3 the default whitelist is `srvr`.
fn allows_every_word(state: &Result<ServingState, Trouble>, admin: &AdminResponse) -> Option<bool> {
    let properties = admin.properties.known()?;
    match (properties.get("4lw.commands.whitelist"), state) {
        (Some(words), _) => Some(words.split(',').any(|word| word.trim() == "*")),
        (None, Ok(ServingState::Serving(srvr))) if !srvr.version.starts_with("3.5.") => Some(false),
        _ => None,
    }
}

/// Reads `srvr` again, and probes the client ports.
pub(super) async fn query_again(
    zookeeper: &Zookeeper,
    response: ServerResponse,
    deadline: Deadline,
) -> ServerResponse {
    if response.state.is_err() {
        return response;
    }
    let srvr = async {
        if response.first_srvr().is_none() {
            return Observed::unknown("it did not serve a moment before");
        }
        match query_srvr(zookeeper, &response.address, deadline).await {
            Ok(ServingState::Serving(srvr)) => Observed::Known(srvr),
            Ok(_) => Observed::unknown("it no longer serves"),
            Err(trouble) => Observed::unknown(trouble),
        }
    };
    let (again, listeners) =
        futures_util::future::join(srvr, listeners::probe_client_ports(zookeeper, &response, deadline)).await;
    ServerResponse { again, listeners, ..response }
}

/// The session response for a server that does not serve, and so would refuse a session.
fn refused_session(state: &Result<ServingState, Trouble>) -> SessionResponse {
    let why = match state {
        Ok(ServingState::Mute) => {
            let why = "its whitelist does not even allow srvr";
            return SessionResponse {
                read: Observed::unknown(why),
                config: Observed::unknown(why),
                ..SessionResponse::default()
            };
        }
        Ok(ServingState::Serving(_)) => "it is in read-only mode: it has lost the others",
        _ => "it is not currently serving requests",
    };
    SessionResponse {
        read: Observed::Known(QuorumRead::Failed { why: why.into(), after_ms: 0.0, refused: true }),
        config: Observed::unknown(why),
        ..SessionResponse::default()
    }
}

pub(super) fn to_word_text(name: &str, outcome: Result<String, Trouble>) -> Observed<String> {
    match outcome.map(|text| parse::classify_word_answer(&text)) {
        Ok(WordAnswer::Answered(text)) => Observed::Known(text),
        Ok(WordAnswer::NotListed) => Observed::unknown(explain_not_listed(name)),
        Ok(WordAnswer::NotServing { .. }) => Observed::unknown("the server is not serving"),
        Err(trouble) => Observed::unknown(trouble),
    }
}

fn explain_not_listed(name: &str) -> Reason {
    let what = format!("{name} is not in 4lw.commands.whitelist, and no page of the server answers instead");
    let cure = "set 4lw.commands.whitelist=srvr,mntr,conf,ruok (and stat, if a monitor sends it), or enable its AdminServer, or \
                name its Prometheus page as `metrics` of the member in the config file";
    Reason::new(ReasonKind::NotWhitelisted, Reason::about(what, cure))
}

/// Takes the metrics from the first source that answered.
fn choose_metrics(
    from_word: Observed<BTreeMap<String, f64>>,
    admin: &AdminResponse,
    read_at: jiff::Timestamp,
) -> Observed<ZookeeperMetrics> {
    let from = |source: &str, numbers: &BTreeMap<String, f64>| ZookeeperMetrics {
        source: source.into(),
        read_at,
        numbers: numbers.iter().chain(&admin.heap).map(|(name, value)| (name.clone(), *value)).collect(),
    };
    match (from_word, &admin.numbers) {
        (Observed::Known(numbers), _) if !numbers.is_empty() => Observed::Known(from("mntr", &numbers)),
        (_, Observed::Known(numbers)) => Observed::Known(from(admin.numbers_from, numbers)),
        (Observed::Unknown(why), _) => Observed::unknown(why),
        (Observed::Known(_), Observed::Unknown(why)) => Observed::unknown(why),
    }
}

/// Share of the remaining time for a word: a TLS port does not answer one, and the rest is for its TLS handshake.
const WORD_TIME_SHARE: f64 = 0.8;

/// Asks `srvr`; the trouble names the service that answers instead of a server.
pub(super) async fn query_srvr(
    zookeeper: &Zookeeper,
    address: &Address,
    deadline: Deadline,
) -> Result<ServingState, Trouble> {
    let credentials = &zookeeper.connection.credentials;
    let word_deadline = deadline.limited_to(deadline.remaining().mul_f64(WORD_TIME_SHARE));
    let material = credentials.tls_for(address);
    let text = match client_port::try_word(zookeeper, address, "srvr", material, word_deadline).await {
        Ok(text) => Ok(text),
        Err(trouble) => match refine_trouble(zookeeper, trouble, address, deadline).await {
            trouble if is_closed_without_answer(&trouble) => {
                client_port::ask_word(zookeeper, address, "srvr", deadline).await.map_err(add_limit_as_cause)
            }
            trouble => Err(trouble),
        },
    };
    let text = text.map_err(|trouble| credentials.explain_refusal(trouble, address))?;
    match parse::classify_word_answer(&text) {
        WordAnswer::NotServing { is_keeper } => Ok(ServingState::NotServing { is_keeper }),
        WordAnswer::NotListed => Ok(ServingState::Mute),
        WordAnswer::Answered(text) => match parse::parse_srvr(&text) {
            Some(srvr) => Ok(ServingState::Serving(srvr)),
            None => Err(name_other_service(&text)),
        },
    }
}

/// A server closes the connection without an answer if it expects TLS, or plaintext, or allows no further connection.
async fn refine_trouble(
    zookeeper: &Zookeeper,
    trouble: Trouble,
    address: &Address,
    deadline: Deadline,
) -> Trouble {
    let closed = is_closed_without_answer(&trouble);
    if !address.tls && (closed || trouble.kind == TroubleKind::NoAnswer) {
        let session = probe_tls(&zookeeper.connection.credentials.dialer, address, "/", None, deadline).await;
        if !session.chain.is_empty() || session.version.is_some() {
            return Trouble::new(TroubleKind::PlaintextOnTls, "the port speaks TLS: use zk+tls://");
        }
    }
    if address.tls && (closed || trouble.kind == TroubleKind::TlsOnPlaintext) {
        let plaintext = Address { tls: false, ..address.clone() };
        if listeners::answers_plaintext(zookeeper, &plaintext, deadline).await {
            return Trouble::new(TroubleKind::TlsOnPlaintext, "the port speaks plaintext: use zk://");
        }
    }
    trouble
}

fn add_limit_as_cause(trouble: Trouble) -> Trouble {
    if !is_closed_without_answer(&trouble) {
        return trouble;
    }
    let cause = "as a server does that allows no further connection from here (maxClientCnxns): close connections of this machine, or ask from another one";
    Trouble::new(trouble.kind, trouble.detail.followed_by(", ").followed_by(cause))
}

fn name_other_service(text: &str) -> Trouble {
    const KNOWN: [(&str, &str); 5] = [
        ("HTTP/", "an HTTP service"),
        ("<", "a service that speaks HTML or XML"),
        ("SSH-", "an SSH server"),
        ("-ERR", "a Redis server"),
        ("220", "a mail or FTP server"),
    ];
    if text.starts_with("Zookeeper version") || text.starts_with("READ-ONLY") {
        return Trouble::new(TroubleKind::Garbage, "the answer to srvr is not whole");
    }
    if text.starts_with("\u{15}\u{3}") {
        return Trouble::new(TroubleKind::PlaintextOnTls, "the port speaks TLS: use zk+tls://");
    }
    match KNOWN.iter().find(|(start, _)| text.starts_with(start)) {
        Some((_, service)) => {
            Trouble::new(TroubleKind::WrongService, format!("{service} answers there, not ZooKeeper"))
        }
        None => {
            let start: String = text.chars().take(24).collect();
            Trouble::new(TroubleKind::Garbage, format!("the answer is not ZooKeeper's: {start:?}"))
        }
    }
}

/// Reads the metrics again; returns the first reading with the server's address.
pub(super) async fn query_metrics_again(
    zookeeper: &Zookeeper,
    response: &mut ServerResponse,
    page: admin_server::AdminAddress,
    http: Option<&HttpClient>,
    options: &ObserveOptions,
    deadline: Deadline,
) -> Option<(String, ZookeeperMetrics)> {
    let first = response.metrics.known()?.clone();
    let address = &response.address;
    // The word is sent only if the first reading came from it: a server counts our connections.
    let word = async {
        if first.source != "mntr" {
            return Observed::unknown("the AdminServer reports it");
        }
        to_word_text("mntr", client_port::ask_word(zookeeper, address, "mntr", deadline).await)
    };
    let admin = admin_server::query_admin(&zookeeper.client_ports, http, &page, address, options, deadline);
    let (mntr, admin) = futures_util::future::join(word, admin).await;
    let read_at = clock::wall_time(options.now, deadline.elapsed_ms());
    response.metrics = choose_metrics(mntr.map(|text| parse::parse_mntr(text)), &admin, read_at);
    Some((response.address.authority(), first))
}
