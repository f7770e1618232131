//! Containers as common charts and images have them.

use super::*;
use crate::target::Auth;

fn container(image: &str, argv: &[&str], env: &[(&str, &str)]) -> ContainerSpec {
    let env = env.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect();
    ContainerSpec {
        image: image.to_owned(),
        command: LaunchCommand {
            argv: argv.iter().map(|word| (*word).to_owned()).collect(),
            env,
            cwd: "/".into(),
            ..LaunchCommand::default()
        },
        hostname: "m-0".into(),
        hosts: vec!["m-0.all.ns.svc".into()],
        ..ContainerSpec::default()
    }
}

fn read(spec: &ContainerSpec) -> (ContainedServer, ServerLogin) {
    let reader = ServerReader::recognise(spec).expect("a server");
    let server = reader.describe().expect("a member");
    let login = reader.find_login(&server);
    (server, login)
}

#[test]
fn settings_that_make_a_cluster_without_data_are_seen() {
    let storage = r#"storage "raft" { path = "/data" }"#;
    let initialize = format!("{storage}\ninitialize \"first\" {{}}");
    for (settings, expected) in [("", None), (storage, Some(false)), (&initialize, Some(true))] {
        let openbao = container("openbao/openbao:2.7", &["server"], &[("BAO_LOCAL_CONFIG", settings)]);
        assert_eq!(read(&openbao).0.bootstraps_alone, expected, "{settings}");
    }
    for (option, expected) in [("-bootstrap-expect=3", None), ("-bootstrap-expect=1", Some(true))] {
        let consul = container("hashicorp/consul:2.1", &["agent", "-server", option], &[]);
        assert_eq!(read(&consul).0.bootstraps_alone, expected, "{option}");
    }
}

#[test]
fn clients_and_helpers_are_no_servers() {
    for (image, argv) in [
        ("bitnami/etcd:3.5", &["sleep", "infinity"][..]),
        ("quay.example/etcd:3.5", &["etcd", "grpc-proxy", "start"]),
        ("a/etcd-operator", &[]),
        ("a/zookeeper-exporter", &[]),
        ("hashicorp/consul-dataplane", &[]),
        ("kafka", &["sh", "-c", "wait-for zookeeper"]),
    ] {
        assert!(ServerReader::recognise(&container(image, argv, &[])).is_none(), "{image}");
    }
    let agent = container("hashicorp/consul:1.20", &["agent", "-retry-join=a"], &[]);
    assert!(ServerReader::recognise(&agent).expect("Consul").describe().is_err());
}

#[test]
fn etcd_behind_the_entry_script_of_its_image() {
    let mut spec = container(
        "docker.example/bitnami/etcd:3.5@sha256:ab",
        &[],
        &[
            ("ETCD_NAME", "e0"),
            ("ETCD_LISTEN_CLIENT_URLS", "http://0.0.0.0:2379"),
            ("ETCD_LISTEN_PEER_URLS", "http://10.1.1.1:2380"),
            (
                "ETCD_ADVERTISE_CLIENT_URLS",
                "http://etcd.ns.svc:2379,http://m-0.all.ns.svc.cluster.local:2379",
            ),
            ("ETCD_ROOT_PASSWORD_FILE", "/secrets/password"),
        ],
    );
    spec.mount_points.push("/bitnami/etcd".into());
    spec.files.insert("/secrets/password", b"canary\n");
    let (server, login) = read(&spec);
    assert_eq!(
        (server.name.as_str(), server.endpoint.as_str()),
        ("e0", "http://m-0.all.ns.svc.cluster.local:2379")
    );
    assert_eq!(
        (server.dirs, server.loopback_ports, server.variables),
        (vec!["/bitnami/etcd/data".into()], vec![2379], None)
    );
    let (user, password) = login.auth.and_then(|auth| auth.to_account()).expect("a login");
    assert_eq!((user.as_str(), password.expose()), ("root", "canary"));
}

#[test]
fn etcd_in_a_script_with_values_that_only_a_shell_knows() {
    let script = "IP=$(hostname -i)\n# etcd --name wrong\nexec etcd --name ${NAME} \\\n --listen-client-urls http://${IP}:4001 \\\n --data-dir /d\n";
    let (server, _) = read(&container("private/store", &["/bin/sh", "-c", script], &[]));
    assert_eq!((server.name.as_str(), server.endpoint.as_str()), ("m-0", "http://m-0.all.ns.svc:4001"));
    assert_eq!((server.dirs, server.loopback_ports), (vec!["/d".into()], vec![]));
}

#[test]
fn zookeeper_by_variables_and_by_its_file() {
    let env =
        [("ZOO_MY_ID", "2"), ("ZOO_SERVERS", "server.1=a:2888:3888;2181 server.2=0.0.0.0:2888:3888;2181")];
    let (server, _) = read(&container("zookeeper:3.9", &[], &env));
    assert_eq!((server.name.as_str(), server.endpoint.as_str()), ("server.2", "zk://m-0.all.ns.svc:2181"));
    assert_eq!(
        (server.dirs, server.peers),
        (vec!["/data".into(), "/datalog".into()], ["a".to_owned()].into())
    );

    let env = [("ZOO_PORT_NUMBER", "2182"), ("ZOO_CLIENT_USER", "ann"), ("ZOO_CLIENT_PASSWORD", "canary")];
    let mut spec = container("bitnami/zookeeper:3.9", &["/scripts/setup.sh"], &env);
    spec.ports.push(("election".into(), 3888));
    let (server, login) = read(&spec);
    assert_eq!((server.name.as_str(), server.endpoint.as_str()), ("m-0", "zk://m-0.all.ns.svc:2182"));
    assert!(matches!(login.auth, Some(Auth::Sasl { user, .. }) if user == "ann"));
    spec.files.insert("/conf/zoo.cfg", b"clientPort=3000\ndataDir=/z\n");
    assert_eq!(read(&spec).0.endpoint, "zk://m-0.all.ns.svc:3000");
}

#[test]
fn consul_with_only_https_gets_the_ca_and_a_name_of_its_certificate() {
    let script = "cp /a /b\nexec /usr/local/bin/docker-entrypoint.sh consul agent \\\n -advertise=\"${IP}\" -config-dir=/consul/config";
    let mut spec = container("hashicorp/consul:1.20", &["/bin/sh", "-ec", script], &[]);
    let settings = r#"{"server": true, "data_dir": "/consul/data", "ports": {"http": -1, "https": 8501},
        "tls": {"defaults": {"ca_file": "/tls/ca/tls.crt", "cert_file": "/tls/own/tls.crt", "key_file": "/tls/own/tls.key"}}}"#;
    spec.files.insert("/consul/config/server.json", settings.as_bytes());
    let mut ca = rcgen::CertificateParams::default();
    ca.is_ca = rcgen::IsCa::Ca(rcgen::BasicConstraints::Unconstrained);
    ca.distinguished_name.push(rcgen::DnType::CommonName, "ca");
    let ca =
        rcgen::CertifiedIssuer::self_signed(ca, rcgen::KeyPair::generate().expect("a key")).expect("a CA");
    let key = rcgen::KeyPair::generate().expect("a key");
    let own = rcgen::CertificateParams::new(["server.dc1.consul".to_owned()])
        .expect("names")
        .signed_by(&key, &ca)
        .expect("signed");
    spec.files.insert("/tls/ca/tls.crt", ca.pem().as_bytes());
    spec.files.insert("/tls/own/tls.crt", own.pem().as_bytes());
    spec.files.insert("/tls/own/tls.key", key.serialize_pem().as_bytes());
    let (server, ServerLogin { tls, .. }) = read(&spec);
    assert_eq!(server.endpoint, "https://m-0.all.ns.svc:8501");
    assert_eq!(
        (&tls.ca, &tls.cert),
        (&Some("m-0:/tls/ca/tls.crt".into()), &Some("m-0:/tls/own/tls.crt".into()))
    );
    assert_eq!(tls.server_name.as_deref(), Some("server.dc1.consul"));
    assert_eq!(tls.list_files().count(), 0, "none is a file of this machine");
}
