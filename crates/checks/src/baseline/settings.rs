//! The security settings of a baseline. Their names are stored: do not rename one.

use crate::facts::{
    ConsulSettings, Facts, Listener, ListenerKind, Member, NativeFacts, Observed, SecuritySettings,
    ZookeeperSettings,
};
use std::collections::BTreeMap;

pub(super) type CurrentSettings = BTreeMap<&'static str, Observed<bool>>;

pub(super) const NAMES: [&str; 18] = [
    "acl_default_deny",
    "acls",
    "authentication",
    "client_certificates_required",
    "client_tls",
    "gossip_encrypted",
    "gossip_verified",
    "grpc_certificates_required",
    "grpc_tls",
    "login_required",
    "peer_certificates_required",
    "peer_tls",
    "quorum_sasl_required",
    "remote_scripts_refused",
    "root_acl",
    "secrets_encrypted",
    "verify_outgoing",
    "verify_server_hostname",
];

/// Each listener, with the names of its settings: TLS only, and credentials required.
const LISTENERS: [(ListenerKind, &str, &str); 3] = [
    (ListenerKind::Client, "client_tls", "client_certificates_required"),
    (ListenerKind::Peer, "peer_tls", "peer_certificates_required"),
    (ListenerKind::Grpc, "grpc_tls", "grpc_certificates_required"),
];

pub(super) fn record_settings(
    current: CurrentSettings,
    earlier: Option<&SecuritySettings>,
) -> SecuritySettings {
    let mut settings = earlier.cloned().unwrap_or_default();
    settings.extend(current.into_iter().filter_map(|(name, value)| Some((name.to_owned(), *value.known()?))));
    settings
}

pub(super) fn read_cluster_settings(facts: &Facts) -> CurrentSettings {
    match &facts.native {
        NativeFacts::Etcd(etcd) => {
            let encrypts = etcd.kubernetes.and_then(|store| {
                let secrets = store.resources.get("secrets").filter(|secrets| secrets.looked_at > 0);
                Observed::from_option(secrets.map(|secrets| secrets.plaintext == 0), "no secret was read")
            });
            BTreeMap::from([("authentication", etcd.auth_enabled.clone()), ("secrets_encrypted", encrypts)])
        }
        NativeFacts::Zookeeper(zookeeper) => {
            BTreeMap::from([("root_acl", zookeeper.root_open.map(|open| !open))])
        }
        NativeFacts::Consul(_) | NativeFacts::Vault(_) => BTreeMap::new(),
    }
}

pub(super) fn read_member_settings(member: &Member, native: &NativeFacts) -> CurrentSettings {
    let mut settings = CurrentSettings::new();
    for (kind, tls, certificates) in LISTENERS {
        let listeners: Vec<&Listener> =
            member.listeners.iter().filter(|listener| listener.kind == kind).collect();
        if !listeners.is_empty() {
            settings.insert(tls, is_never(listeners.iter().map(|listener| &listener.plaintext)));
            settings.insert(certificates, is_never(listeners.iter().map(|listener| &listener.anonymous)));
        }
    }
    match native {
        NativeFacts::Etcd(_) | NativeFacts::Vault(_) => {}
        NativeFacts::Zookeeper(zookeeper) => {
            settings.extend(
                zookeeper.find_server(member).into_iter().flat_map(|own| read_zookeeper(&own.settings)),
            );
        }
        NativeFacts::Consul(consul) => {
            settings
                .extend(consul.find_answer(member).into_iter().flat_map(|own| read_consul(&own.settings)));
        }
    }
    settings
}

/// A single true value decides the result, even if another value is unknown.
fn is_never<'a>(values: impl Iterator<Item = &'a Observed<bool>> + Clone) -> Observed<bool> {
    if values.clone().any(|value| value.known() == Some(&true)) {
        return Observed::Known(false);
    }
    values.into_iter().find_map(Observed::reason).map_or(Observed::Known(true), Observed::unknown)
}

fn read_zookeeper(settings: &ZookeeperSettings) -> [(&'static str, Observed<bool>); 3] {
    let is_on = |value: Observed<Option<&str>>| {
        value.map(|text| text.is_some_and(|text| text.trim().eq_ignore_ascii_case("true")))
    };
    let [enforced, sasl] = ["enforce.auth.enabled", "sessionRequireClientSASLAuth"]
        .map(|key| is_on(settings.property_setting(key)));
    let skips_acls = settings.property_setting("skipACL").map(|text| matches!(text, Some("yes")));
    [
        ("login_required", is_never([&enforced, &sasl].into_iter()).map(|never| !never)),
        ("acls", skips_acls.map(|skips| !skips)),
        ("quorum_sasl_required", is_on(settings.parsed_setting("quorum.auth.serverRequireSasl"))),
    ]
}

fn read_consul(settings: &Observed<ConsulSettings>) -> [(&'static str, Observed<bool>); 7] {
    let read = |select: fn(&ConsulSettings) -> Option<bool>| {
        settings
            .and_then(|settings| Observed::from_option(select(settings), "this version does not report it"))
    };
    [
        ("acls", read(|own| own.acls_enabled)),
        (
            "acl_default_deny",
            read(|own| Some(own.acls_enabled? && own.acl_default_policy.as_ref()? == "deny")),
        ),
        ("gossip_encrypted", read(|own| own.gossip_encrypted)),
        ("gossip_verified", read(|own| Some(own.gossip_encrypted? && own.encrypt_verify_incoming?))),
        ("verify_outgoing", read(|own| own.verify_outgoing)),
        ("verify_server_hostname", read(|own| own.verify_server_hostname)),
        ("remote_scripts_refused", read(|own| Some(!own.remote_script_checks && own.remote_exec_disabled))),
    ]
}
