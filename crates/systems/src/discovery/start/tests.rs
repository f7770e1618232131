use super::*;
use crate::facts::{BackendKind, TlsDefect};
use crate::host::local::LocalHost;
use crate::service::ServiceManager;
use std::time::Duration;

/// `DIR` stands for a directory that has these files.
async fn read(backend: BackendKind, start: &str, files: &[(&str, &str)]) -> StartFacts {
    let dir = tempfile::tempdir().expect("a directory");
    let fill = |text: &str| text.replace("DIR", &dir.path().display().to_string());
    for (name, text) in files {
        let path = dir.path().join(name);
        std::fs::create_dir_all(path.parent().expect("a parent")).expect("made");
        std::fs::write(path, fill(text)).expect("written");
    }
    let lines = serde_json::json!({ "commands": { "start": fill(start), "stop": "", "status": "" } });
    let service = serde_json::from_value(lines).expect("a service");
    let deadline = Deadline::after(Duration::from_secs(60));
    let place = StartPlace {
        service: &ServiceStart::read(backend, Some(&service), &LocalHost, deadline).await,
        data_dir: dir.path(),
        wal_dir: None,
        seen_settings: None,
        process: None,
        validation: Validation::Wanted(None),
    };
    read_start(place, &LocalHost, deadline).await
}

/// Whether it has data, serves alone, and bootstraps alone.
fn summarize(facts: &StartFacts) -> Option<[bool; 3]> {
    let settings = facts.settings.known()?;
    Some([*facts.has_data.known()?, settings.serves_alone, settings.bootstraps_alone])
}

#[tokio::test]
async fn etcd_is_read_from_flags_variables_and_its_file() {
    let files = [
        ("member/wal/0-0.wal", ""),
        ("member/snap/db", ""),
        ("etcd.yaml", "force-new-cluster: true\n"),
        ("env", "export ETCD_FORCE_NEW_CLUSTER=true\nOPTIONS=--initial-cluster-state=existing\n"),
    ];
    for (start, expected) in [
        ("etcd --initial-cluster a=http://a:1,b=http://b:1", Some([true, false, false])),
        ("nohup etcd --initial-cluster a=http://a:1,a=http://a:2 >log &", Some([true, false, true])),
        ("etcd --initial-cluster-state existing --wal-dir DIR/other", Some([false, false, false])),
        ("etcd --force-new-cluster --name a", Some([true, true, true])),
        ("etcd --force-new-cluster=false", Some([true, false, true])),
        ("ETCD_FORCE_NEW_CLUSTER=1 etcd", Some([true, true, true])),
        ("etcd --config-file DIR/etcd.yaml", Some([true, true, true])),
        ("set -a; . DIR/env; setsid etcd $OPTIONS", Some([true, true, false])),
        (". env; etcd", None),
        ("etcd $OPTIONS", None),
        ("./start.sh", None),
    ] {
        assert_eq!(summarize(&read(BackendKind::Etcd, start, &files).await), expected, "{start}");
    }
    let dir = tempfile::tempdir().expect("a directory");
    let (file, service) =
        (dir.path().join("etcd.yaml"), ServiceManager::static_pod(dir.path().join("none.yaml")));
    std::fs::write(&file, "force-new-cluster: true\n").expect("written");
    let (data_dir, seen_settings) = (dir.path(), Some(file.as_path()));
    let deadline = Deadline::after(Duration::from_secs(60));
    let place = StartPlace {
        service: &ServiceStart::read(BackendKind::Etcd, Some(&service), &LocalHost, deadline).await,
        data_dir,
        wal_dir: None,
        seen_settings,
        process: None,
        validation: Validation::Skipped,
    };
    let by_process = read_start(place, &LocalHost, deadline).await;
    assert_eq!(summarize(&by_process), Some([false, true, true]));

    let missing =
        read(BackendKind::Etcd, "etcd --peer-cert-file DIR/c --peer-trusted-ca-file DIR/ca", &[]).await;
    let files = missing.settings.known().and_then(|settings| settings.peer_files.as_ref());
    assert!(files.and_then(|files| files.unfit.as_ref()).is_some_and(|why| why.ends_with("does not exist")));
}

#[tokio::test]
async fn zookeeper_is_read_as_its_server_reads_it() {
    let read = async |lines: &str| {
        let config =
            format!("tickTime=2000\ninitLimit=5\nsyncLimit=2\nclientPort=2181\ndataDir=DIR\n{lines}");
        let files = [("zoo.cfg", config.as_str()), ("myid", "1\n"), ("version-2/snapshot.0", "")];
        read(BackendKind::Zookeeper, "zkServer.sh start DIR/zoo.cfg", &files).await
    };
    let refusal = |facts: &StartFacts| facts.settings.known().and_then(|settings| settings.refusal.clone());
    let whole = read("server.1=a:1:2\nserver.2=b:1:2\n").await;
    assert_eq!((summarize(&whole), refusal(&whole)), (Some([true, false, false]), None));
    for lines in ["", "server.1=a:1:2\n"] {
        assert_eq!(summarize(&read(lines).await), Some([true, true, false]), "{lines}");
    }
    assert!(refusal(&read("server.1=a:1:2 \nserver.2=b:1:2\n").await).is_some());
}

#[tokio::test]
async fn the_tls_files_of_every_system_are_read() {
    let etcd = "etcd --listen-peer-urls https://a:1 --peer-cert-file DIR/c --peer-key-file DIR/k";
    let zoo = "dataDir=DIR\nsecureClientPort=2281\nssl.keyStore.location=DIR/c\n";
    let consul = r#"tls { defaults { cert_file = "DIR/c" key_file = "DIR/k" } }"#;
    let vault = r#"listener "tcp" { tls_cert_file = "DIR/c" tls_key_file = "DIR/k" }"#;
    for (backend, start, config) in [
        (BackendKind::Etcd, etcd, ""),
        (BackendKind::Zookeeper, "zkServer.sh start DIR/a.hcl", zoo),
        (BackendKind::Consul, "consul agent -server -config-file DIR/a.hcl", consul),
        (BackendKind::Vault, "vault server -config DIR/a.hcl", vault),
    ] {
        let judge = async |files: &[(&str, &str)]| {
            read(backend, start, &[files, &[("a.hcl", config)]].concat()).await.tls
        };
        let missing = judge(&[("k", "")]).await;
        assert!(matches!(missing, StartTls::Unusable(TlsDefect::Missing { .. })), "{start}: {missing:?}");
        let empty = judge(&[("c", ""), ("k", "")]).await;
        assert!(matches!(empty, StartTls::Unusable(TlsDefect::NoCertificate { .. })), "{start}: {empty:?}");
        let unread = judge(&[("c/below", ""), ("k", "")]).await;
        assert!(matches!(unread, StartTls::Unread { .. }), "{start}: {unread:?}");
    }
    assert_eq!(
        read(BackendKind::Etcd, "etcd --cert-file DIR/c --key-file DIR/k", &[]).await.tls,
        StartTls::Usable
    );
    assert_eq!(read(BackendKind::Etcd, "./start.sh", &[]).await.tls, StartTls::Hidden);
}

#[tokio::test]
async fn consul_is_read_with_its_peers_file() {
    let files = [("raft/peers.json", "[]"), ("conf/a.hcl", "bootstrap_expect = 1")];
    let found = read(BackendKind::Consul, "consul agent -server -config-dir DIR/conf", &files).await;
    assert_eq!((summarize(&found), found.has_peers_file), (Some([false, false, true]), true));
}

#[tokio::test]
async fn the_configured_node_id_is_read() {
    for (backend, start, config) in [
        (BackendKind::Consul, "consul agent -server -config-file DIR/a.hcl", r#"node_id = "n3""#),
        (BackendKind::Consul, "consul agent -server -node-id=n3 -config-file DIR/a.hcl", r#"node_id = "n4""#),
        (BackendKind::Vault, "vault server -config DIR/a.hcl", r#"storage "raft" { node_id = "n3" }"#),
        (BackendKind::Vault, "VAULT_RAFT_NODE_ID=n3 vault server -config DIR/a.hcl", ""),
    ] {
        let found = read(backend, start, &[("a.hcl", config)]).await;
        assert_eq!(found.settings.known().and_then(|own| own.node_id.as_deref()), Some("n3"), "{start}");
    }
}

#[tokio::test]
async fn the_files_of_a_login_and_of_a_seal_must_exist() {
    let zookeeper = "java -Djava.security.auth.login.config=DIR/jaas org.apache.zookeeper.server.quorum.QuorumPeerMain DIR/config";
    let jaas = |options: &str| {
        format!(r#"Server {{ a.Krb5LoginModule required useKeyTab=true keyTab="DIR/key" {options}; }};"#)
    };
    let (plain, cached) = (jaas(""), jaas("useTicketCache=true"));
    let seal = ("config", r#"seal "transit" { tls_ca_cert = "DIR/ca" }"#);
    let zoo = ("config", "dataDir=DIR\n");
    for (backend, start, files, expected) in [
        (BackendKind::Zookeeper, zookeeper, vec![zoo], Some("its JAAS file")),
        (BackendKind::Zookeeper, zookeeper, vec![zoo, ("jaas", &plain)], Some("the keytab")),
        (BackendKind::Zookeeper, zookeeper, vec![zoo, ("jaas", &plain), ("key", "")], None),
        (BackendKind::Zookeeper, zookeeper, vec![zoo, ("jaas", &cached)], None),
        (
            BackendKind::Vault,
            "vault server -config DIR/config",
            vec![seal],
            Some("`tls_ca_cert` of its seal"),
        ),
        (BackendKind::Vault, "vault server -config DIR/config", vec![seal, ("ca", "")], None),
        (BackendKind::Vault, "VAULT_CACERT=/a vault server -config DIR/config", vec![seal], None),
    ] {
        let lack = read(backend, start, &files).await.settings.known().expect("settings").lack.clone();
        assert_eq!(lack.is_some(), expected.is_some(), "{files:?}: {lack:?}");
        assert!(lack.unwrap_or_default().contains(expected.unwrap_or_default()), "{files:?}");
    }
}
