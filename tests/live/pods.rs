//! StatefulSets and kubeconfigs at a real API server. It has no kubelet, so the test writes the pods, and quorate runs as in a pod.
//! `make test-pods` has real ones.

use crate::causes::find_failure;
use crate::cluster::Cluster;
use crate::common::CommandResult;
use crate::common::mock_servers::server;
use crate::versions;
use quorate::kubernetes::{ApiAccess, ApiServer, Method, Surroundings};
use quorate::transport::Deadline;
use serde_json::{Value, json};
use std::io::{BufRead, BufReader, Write};
use std::net::TcpStream;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// Its etcd is also the cluster in the pods.
fn start_api_server(members: usize) -> (Cluster, PathBuf, Value) {
    let cluster = Cluster::etcd_with(versions::etcd(), members, &["--with-apiserver"]);
    let path = Path::new(cluster.config()).with_file_name("apiserver").join("kubeconfig");
    let settings = serde_json::from_slice(&std::fs::read(&path).expect("readable")).expect("JSON");
    (cluster, path, settings)
}

fn create_objects(kubeconfig: PathBuf, cluster: &Cluster) {
    let around = Surroundings { env: &Default::default(), sudo_uid: None, has_terminal: false };
    let api = ApiServer::open(&ApiAccess { kubeconfig: Some(kubeconfig), context: None }, around)
        .expect("a client");
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().expect("a runtime");
    let send = |method, path: &str, object: &Value| {
        let answer =
            runtime.block_on(api.send(method, path, Some(object), Deadline::after(Duration::from_secs(60))));
        let answer = answer.expect("an answer");
        assert!(answer.status < 300, "{path}: {}", String::from_utf8_lossy(&answer.body));
        serde_json::from_slice::<Value>(&answer.body).expect("an object")
    };
    let spec = |name: &str| {
        let command = [
            "etcd".to_owned(),
            format!("--name={name}"),
            format!("--listen-client-urls={}", cluster.endpoint_of(name)),
        ];
        json!({ "containers": [{ "name": "etcd", "image": "etcd", "command": command }], "automountServiceAccountToken": false })
    };
    let labels = json!({ "app": "store" });
    let template = json!({ "metadata": { "labels": labels }, "spec": spec("n1") });
    let set = json!({ "replicas": 3, "serviceName": "all", "selector": { "matchLabels": labels }, "template": template });
    let set = send(
        Method::POST,
        "/apis/apps/v1/namespaces/default/statefulsets",
        &json!({ "metadata": { "name": "store" }, "spec": set }),
    );
    send(
        Method::POST,
        "/api/v1/namespaces/default/serviceaccounts",
        &json!({ "metadata": { "name": "default" } }),
    );
    for (ordinal, name) in ["n1", "n2", "n3"].into_iter().enumerate() {
        let owner = json!({ "apiVersion": "apps/v1", "kind": "StatefulSet", "name": "store", "uid": set["metadata"]["uid"] });
        let metadata =
            json!({ "name": format!("store-{ordinal}"), "labels": labels, "ownerReferences": [owner] });
        let mut pod = json!({ "metadata": metadata, "spec": spec(name) });
        pod["spec"]["nodeName"] = "only".into();
        let mut pod = send(Method::POST, "/api/v1/namespaces/default/pods", &pod);
        let status = json!({ "name": "etcd", "image": "etcd", "imageID": "", "ready": true, "restartCount": 0, "state": { "running": {} } });
        pod["status"] = json!({ "phase": "Running", "podIP": "127.0.0.1", "containerStatuses": [status] });
        send(Method::PUT, &format!("/api/v1/namespaces/default/pods/store-{ordinal}/status"), &pod);
    }
}

#[test]
fn a_stateful_set_is_checked_from_a_pod_as_root() {
    crate::needs::root();
    let (cluster, path, settings) = start_api_server(3);
    create_objects(path, &cluster);
    let server = &settings["clusters"][0]["cluster"];
    let script = r#"set -e; mount -t tmpfs tmpfs /run; dir=/run/secrets/kubernetes.io/serviceaccount; mkdir -p $dir
        cp "$CA" $dir/ca.crt; echo "$TOKEN" >$dir/token; echo default >$dir/namespace
        exec "$0" check k8s:// -o json --timeout 30s"#;
    let mut in_pod = std::process::Command::new("unshare");
    in_pod.args(["--mount", "sh", "-c", script, env!("CARGO_BIN_EXE_quorate")]).env_remove("KUBECONFIG");
    let text = |value: &Value| value.as_str().expect("text").to_owned();
    in_pod
        .env("CA", text(&server["certificate-authority"]))
        .env("TOKEN", text(&settings["users"][0]["user"]["token"]));
    in_pod
        .env("KUBERNETES_SERVICE_HOST", "127.0.0.1")
        .env("KUBERNETES_SERVICE_PORT", text(&server["server"]).rsplit(':').next().expect("a port"));
    for name in ["HOME", "XDG_STATE_HOME", "XDG_CONFIG_HOME"] {
        in_pod.env(name, cluster.home.path("pod"));
    }
    let report = CommandResult::new("check".into(), &in_pod.output().expect("it runs")).json();
    let found = &report["clusters"][0];
    assert_eq!(
        (&found["name"], &found["quorum"]["state"]),
        (&json!("k8s://default/store"), &json!("healthy")),
        "{found}"
    );
    for check in ["node-spread", "disruption-budget", "ephemeral-data"] {
        assert!(find_failure(&report, check).is_some(), "{check}");
    }
}

/// It takes CONNECT, and leads every name to this server.
fn start_proxy(to: String) -> String {
    server(move |mut client| {
        let head = BufReader::new(&client).lines().map_while(Result::ok).take_while(|line| !line.is_empty());
        assert!(head.collect::<String>().starts_with("CONNECT behind.invalid:"));
        let mut far = TcpStream::connect(&to).expect("the API server");
        client.write_all(b"HTTP/1.1 200 OK\r\n\r\n").expect("sent");
        let (mut from, mut into) =
            (client.try_clone().expect("a handle"), far.try_clone().expect("a handle"));
        std::thread::spawn(move || std::io::copy(&mut from, &mut into));
        let _ = std::io::copy(&mut far, &mut client);
    })
}

#[test]
fn a_kubeconfig_works_as_for_kubectl() {
    let (cluster, _, settings) = start_api_server(1);
    let (server, token) = (&settings["clusters"][0]["cluster"], &settings["users"][0]["user"]["token"]);
    let show = |server: &Value, user: Value| {
        let mut changed = settings.clone();
        (changed["clusters"][0]["cluster"], changed["users"][0]["user"]) = (server.clone(), user);
        let path = cluster.home.file("changed", &changed.to_string());
        cluster.run(&["lock", "show", "k8s://default", "job", "--kubeconfig", path.to_str().expect("UTF-8")])
    };
    let runs = cluster.home.path("runs");
    let credential = json!({ "kind": "ExecCredential", "status": { "token": token, "expirationTimestamp": "2100-01-01T00:00:00Z" } });
    let login = json!({ "command": "sh", "args": ["-c", r#"echo ran >>"$0"; echo "$1""#, runs, credential.to_string()] });
    show(server, json!({ "exec": login })).exits(0);
    assert_eq!(std::fs::read_to_string(&runs).expect("it ran"), "ran\n", "a login can take seconds");

    show(server, json!({ "token": token, "as": "nobody" })).says(&["nobody"]);

    let ca = std::fs::read(server["certificate-authority"].as_str().expect("a path")).expect("readable");
    let mut folded = quorate::format::base64::encode_base64(&ca);
    folded.insert(64, '\n');
    let address = server["server"].as_str().expect("a URL").trim_start_matches("https://");
    let behind_proxy = json!({
        "server": "behind.invalid:443", "tls-server-name": "127.0.0.1", "proxy-url": format!("http://{}", start_proxy(address.to_owned())),
        "certificate-authority": "", "certificate-authority-data": folded,
    });
    show(&behind_proxy, json!({ "token": token, "tokenFile": "", "client-certificate": "" })).exits(0);
}
