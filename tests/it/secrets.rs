//! A password or a key that the user gives is not printed and not copied, wherever it was given.

use crate::common::mock_servers::answers;
use crate::common::{CommandResult, Home, free_address};
use quorate::format::base64::encode_base64;
use serde_json::{Value, json};
use std::os::unix::fs::PermissionsExt;
use std::path::Path;

#[track_caller]
fn assert_silent(ran: &CommandResult, case: &str) {
    let text = format!("{}{}", ran.stdout, ran.stderr);
    assert!(!text.is_empty() && !text.contains("canary"), "{case}: {text}");
}

#[test]
fn a_password_in_an_argument_or_a_variable_is_not_printed() {
    let home = Home::new();
    home.file("password", "other");
    let address = free_address();
    let lines = [
        "status|etcd://HOST|--user|root:canary",
        "status|zk://HOST|--user=root:canary",
        "check|consul://HOST?token=canary",
        "check|etcd://HOST|--user|root:canary|-o|nagios",
        "check|etcd://HOST|--user|root:canary|--password-file|password",
        "config|init|etcd://HOST|--user|root:canary|--password-file|password|--to|-",
        "lock|exec|etcd://HOST|job|--user|root:canary|--password-file|password|--|true",
        "lock|exec|etcd://root:a canary@HOST|--|true",
        "lock|show|etcd://root:canary@HOST",
        "status|etcd://root:a,canary@HOST",
        "status|root:canary",
        "inspect|etcd://root:canary@HOST",
        "check|--facts|etcd://root:canary@HOST|-o|nagios",
        "root:canary",
        "status|--timeout|http://root:canary x@HOST",
        "status|--password=canary",
        "status|-uroot:canary",
    ];
    for line in lines {
        let line = line.replace("HOST", &address.to_string());
        assert_silent(&home.run(&line.split('|').collect::<Vec<_>>()), &line);
    }
    for (name, value) in [
        ("ETCDCTL_USER", "root:canary".to_owned()),
        ("ETCDCTL_USER", "root:a:canary".to_owned()),
        ("ETCDCTL_ENDPOINTS", format!("http://root:canary@{address}")),
    ] {
        let mut quorate = home.quorate();
        quorate.env("ETCDCTL_ENDPOINTS", format!("http://{address}")).env(name, &value).arg("check");
        assert_silent(&CommandResult::new(name.into(), &quorate.output().expect("quorate runs")), &value);
    }
}

#[test]
fn a_password_in_the_config_file_is_not_printed() {
    let home = Home::new();
    let address = free_address();
    let endpoints = format!("endpoints = ['http://{address}']\n");
    for settings in [
        format!("{endpoints}auth = 'root:canary'"),
        format!("{endpoints}auth = {{ user = 'root:canary' }}"),
        format!("{endpoints}auth = {{ user = 'root', password = 'canary' }}"),
        format!(
            "{endpoints}members.n1.service = {{ start = 'a', stop = 'b', status = 'c http://root:canary@{address}' }}"
        ),
        format!("endpoints = 'http://root:a canary@{address}'"),
        format!("endpoints = ['http://root:canary=@{address}', 3]"),
        format!("endpoints = ['http://root:canary@{address}']"),
    ] {
        home.file("quorate.toml", &format!("[clusters.c]\nbackend = 'etcd'\n{settings}\n"));
        assert_silent(&home.run(&["status"]), &settings);
        assert_silent(&home.run(&["config", "show"]), &settings);
    }
}

fn show_lock(home: &Home, kubeconfig: &Path) -> CommandResult {
    let mut quorate = home.quorate();
    quorate.args(["lock", "show", "k8s://default", "job", "--kubeconfig"]).arg(kubeconfig);
    // No temporary file can be made.
    quorate.env("TMPDIR", home.path("missing"));
    CommandResult::new("lock show".into(), &quorate.output().expect("quorate runs"))
}

/// Its server answers that the Lease does not exist.
fn kubeconfig(user: Value) -> String {
    let address = answers(
        b"HTTP/1.1 404 X\r\nContent-Length: 45\r\n\r\n{\"kind\":\"Status\",\"details\":{\"kind\":\"leases\"}}",
    );
    let settings = json!({
        "current-context": "c",
        "contexts": [{ "name": "c", "context": { "cluster": "k", "user": "u" } }],
        "clusters": [{ "name": "k", "cluster": { "server": format!("http://{address}") } }],
        "users": [{ "name": "u", "user": user }],
    });
    settings.to_string()
}

#[test]
fn the_key_in_a_kubeconfig_is_not_written_to_a_file() {
    let home = Home::new();
    let pair = rcgen::generate_simple_self_signed(["client".to_owned()]).expect("a certificate");
    let user = |key: &str| {
        json!({
            "client-certificate-data": encode_base64(pair.cert.pem().as_bytes()),
            "client-key-data": encode_base64(key.as_bytes()),
        })
    };
    show_lock(&home, &home.file("good", &kubeconfig(user(&pair.signing_key.serialize_pem())))).exits(0);
    let refused = show_lock(&home, &home.file("bad", &kubeconfig(user("canary"))));
    assert_silent(&refused.exits(64).says(&["the client key in client-key-data"]), "a damaged key");
}

#[test]
fn a_kubeconfig_that_another_user_can_write_is_not_used() {
    let home = Home::new();
    let path = home.file("kubeconfig", &kubeconfig(json!({})));
    let set_mode = |mode| std::fs::set_permissions(&path, PermissionsExt::from_mode(mode)).expect("a mode");
    set_mode(0o666);
    show_lock(&home, &path).exits(64).says(&["another user could have written it", "chmod go-w"]);
    set_mode(0o644);
    show_lock(&home, &path).exits(0);
}
