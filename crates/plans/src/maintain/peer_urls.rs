//! The addresses at which members reach each other: their forms, and those of a new member.

use super::observe::find_sites;
use crate::facts::{BackendKind, Member};
use crate::failure::Failure;
use crate::host::Hosts;
use crate::profile::JoinMethod;
use crate::recover::read_own_urls;
use crate::site::gather::FileReading;
use crate::site::parse_peer_urls;
use crate::target::Target;
use crate::transport::address::Address;
use std::time::Duration;

/// By `peer_url` in the config file, else by the settings of its server. Empty if neither tells, or if its system needs none.
pub async fn find_peer_urls(target: &Target, name: &str, host_timeout: Duration) -> Vec<String> {
    let declared = match target.backend.profile().members.joining {
        JoinMethod::AsLearner | JoinMethod::ByNumber => target.members.get(name),
        JoinMethod::ByGossip | JoinMethod::ByRequest => None,
    };
    let Some(declared) = declared else { return Vec::new() };
    if let Some(text) = &declared.peer_url {
        return parse_peer_urls(target.backend, text).unwrap_or_default();
    }
    let sites = find_sites(target, &[name], &Hosts::new(host_timeout), FileReading::None).await;
    sites.get(name).and_then(|site| read_own_urls(site, &Member::default(), false)).unwrap_or_default()
}

/// Checks that the URLs have the form in which the system writes the addresses of its members.
pub fn check_peer_urls(backend: BackendKind, urls: &[String]) -> Result<(), Failure> {
    let (form, valid, least): (_, fn(&str) -> bool, _) = match backend.profile().members.joining {
        JoinMethod::AsLearner => ("http://HOST:PORT or https://HOST:PORT", is_peer_url, 1),
        JoinMethod::ByNumber => ("HOST:2888,HOST:3888", is_host_port, 2),
        JoinMethod::ByGossip | JoinMethod::ByRequest => return Ok(()),
    };
    let enough = urls.len() >= least;
    match urls.iter().find(|url| !valid(url)) {
        None if enough => Ok(()),
        None => Err(Failure::usage(format!("{} needs the addresses of the new member", backend.name()))
            .hint(format!("give --peer-urls {form}, or set its `peer_url` in the config file"))),
        Some(url) => {
            Err(Failure::usage(format!("--peer-urls: `{url}` is not an address"))
                .hint(format!("write {form}")))
        }
    }
}

/// Scheme, host and port, nothing more.
fn is_peer_url(text: &str) -> bool {
    matches!(text.split_once("://"), Some(("http" | "https", place)) if is_host_port(place))
}

fn is_host_port(text: &str) -> bool {
    let Some((_, port)) = text.rsplit_once(':') else { return false };
    let digits = !port.is_empty() && port.bytes().all(|byte| byte.is_ascii_digit());
    digits && !text.contains('/') && Address::parse(text, false, 1).is_ok()
}
