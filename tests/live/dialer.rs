//! A member that can be reached only by a route is seen as it is without one.

use crate::cluster::Cluster;
use crate::common::wait;
use crate::versions;
use quorate::address::Address;
use quorate::backend::open_backend;
use quorate::dialer::Dialer;
use quorate::facts::{BackendKind, Facts, TroubleKind};
use quorate::recover::planning::observe_options;
use quorate::target::{Auth, Secret, Target, TlsFiles};

/// Nothing listens there.
const CLOSED_PORT: u16 = 1;

fn observe_by_route(cluster: &Cluster, backend: BackendKind, host: &str) -> Facts {
    let real = cluster.endpoints()[0];
    let address = Address::parse(real.rsplit('/').next().expect("a part"), false, 1).expect("an address");
    let through = format!("127.0.0.1:{}", address.port).parse::<std::net::SocketAddr>().expect("a socket");
    let file = |name: &str| cluster.lab["tls"][name].as_str().map(Into::into);
    let target = Target {
        tls: TlsFiles { ca: file("ca"), cert: file("cert"), key: file("key"), ..TlsFiles::default() },
        auth: cluster.lab["token_file"].as_str().map(|file| {
            let token = std::fs::read_to_string(file).expect("a token");
            Auth::Token { token: Secret::new(token.trim()), file: None }
        }),
        dialer: Dialer::default().with_route(host, CLOSED_PORT, through),
        ..Target::new(
            "routed".into(),
            backend,
            vec![real.replace(&address.authority(), &format!("{host}:{CLOSED_PORT}"))],
        )
    };
    crate::consul::run(
        open_backend(&target).expect("opens").observe(&observe_options(None, jiff::Timestamp::now())),
    )
}

fn every_connection_takes_the_route(backend: BackendKind, version: &str) {
    let cluster = Cluster::of(backend.name(), version, 1, &["--tls"]);
    wait("it is seen through the route", || {
        let facts = observe_by_route(&cluster, backend, "localhost");
        let is_routed = |url: &str| url.contains(&format!("localhost:{CLOSED_PORT}"));
        let member =
            facts.common.answering_servers().find(|member| member.endpoint.as_deref().is_some_and(is_routed));
        let has_pages = facts.native.etcd().is_none_or(|etcd| etcd.members[0].metrics.known().is_some());
        let has_listener = |member: &quorate::facts::Member| {
            member
                .listeners
                .iter()
                .any(|listener| is_routed(&listener.address) && listener.chain.known().is_some())
        };
        has_pages && member.is_some_and(|member| member.quorum_read.known().is_some() && has_listener(member))
    });
    let other = observe_by_route(&cluster, backend, "other.invalid");
    let trouble = other.common.endpoints[0].reach.trouble().map(|trouble| trouble.kind);
    assert_eq!(
        trouble,
        Some(TroubleKind::CertificateName),
        "the certificate is verified for the address, not the route"
    );
}
cases!(every_connection_takes_the_route {
    etcd(BackendKind::Etcd, versions::etcd()),
    zookeeper(BackendKind::Zookeeper, versions::zookeeper()),
    consul(BackendKind::Consul, versions::consul()),
});
