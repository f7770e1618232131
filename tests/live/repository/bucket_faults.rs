//! What stores do besides answering well: MinIO behind a faulty proxy.

use super::faulty_proxy::Treatment::{
    Answer, Cut, Freeze, Hang, Pass, PassAndReplace, PassWithout, Throttle,
};
use super::faulty_proxy::{FaultyProxy, Request, error_body, refuse};
use super::saved::{start_filled, start_with_random_megabytes};
use super::{Follower, REPOSITORY, Vault, finish};
use crate::cluster::Cluster;
use crate::common::{url, wait};
use crate::versions;
use std::process::Command;
use std::time::Duration;

const SHORT_STALL: (&str, &str) = ("AWS_READ_TIMEOUT", "2s");
const WRITER_RIGHTS: [&str; 3] = ["s3:ListBucket", "s3:GetObject", "s3:PutObject"];

fn puts_snapshot(request: &Request) -> bool {
    request.is("PUT", ".age")
}

fn gets_snapshot(request: &Request) -> bool {
    request.is("GET", ".age")
}

fn puts_part(request: &Request) -> bool {
    request.method == "PUT" && request.path.contains("partNumber=")
}

fn completes_upload(request: &Request) -> bool {
    request.method == "POST" && request.path.contains("uploadId=")
}

fn verify(vault: &Vault) -> Command {
    vault.command(&vault.home, &["snapshot", "verify", REPOSITORY, "--identity", &vault.identity])
}

fn follow(vault: &Vault, cluster: &Cluster, endpoint: &str) -> Follower {
    let mut command =
        vault.on(cluster, &["snapshot", "follow", REPOSITORY, "--encrypt-to", &vault.recipient]);
    vault.start_follower(command.env("AWS_ENDPOINT_URL", endpoint))
}

#[test]
fn short_troubles_are_overcome() {
    let (vault, cluster) = (Vault::start(), start_with_random_megabytes(1));
    let proxy = FaultyProxy::start(&vault);
    proxy.treat_in_turn(puts_snapshot, vec![refuse(503, "SlowDown"); 6]);
    let throttled =
        proxy.run(&mut vault.save(&cluster)).exits(0).says(&["503 SlowDown", "retrying for up to"]);
    assert!(throttled.stderr.matches("retrying").count() < 3, "{}", throttled.stderr);

    // The object is stored, so the next attempt finds its name taken.
    for answer in [Some((500, error_body("InternalError", "try again"))), None] {
        proxy.treat_in_turn(puts_snapshot, vec![PassAndReplace(answer)]);
        proxy.run(&mut vault.save(&cluster)).exits(0);
    }
    proxy.treat_in_turn(|request| request.is("PUT", ".json"), vec![PassAndReplace(None), Hang]);
    proxy.run(vault.save(&cluster).envs([SHORT_STALL])).exits(0);
    assert_eq!(vault.count_snapshots(), 4);
    // Here it is taken, but not by these bytes.
    proxy.treat_in_turn(puts_snapshot, vec![refuse(500, "InternalError"), refuse(412, "PreconditionFailed")]);
    proxy.run(&mut vault.save(&cluster)).exits(4).says(&["exists already"]);

    proxy.treat_in_turn(gets_snapshot, vec![Cut(1000), refuse(503, "SlowDown"), Freeze(2000)]);
    proxy.run(verify(&vault).envs([SHORT_STALL])).exits(0);
    let requests = proxy.find_requests(gets_snapshot);
    let mut starts: Vec<&str> =
        requests.iter().filter_map(|get| get.header("range")?.split('-').next()).collect();
    starts.dedup();
    assert_eq!(starts, ["bytes=1000", "bytes=3000"]);

    let config = std::fs::read_to_string(cluster.config()).expect("a config file");
    let config = config.replacen("endpoints =", &format!("snapshots = {REPOSITORY:?}\nendpoints ="), 1);
    let mut check = vault.on(&cluster, &["check", "--timeout=20s", "--only", "snapshot-age"]);
    check.env("QUORATE_CONFIG", cluster.home.file("bucket.toml", &config));
    proxy.treat_in_turn(|request| request.method == "GET", vec![refuse(503, "SlowDown")]);
    assert!(!proxy.run(&mut check).exits(0).stderr.contains("retrying"));
    proxy.set_rule(|_| refuse(503, "SlowDown"));
    proxy.run(&mut check).exits(3).prints(&["SlowDown"]);
}

#[test]
fn a_large_upload_survives_faults_of_its_parts_and_a_slow_link() {
    let (vault, cluster) = (Vault::start(), start_with_random_megabytes(9));
    let proxy = FaultyProxy::start(&vault);
    proxy.treat_in_turn(puts_part, vec![refuse(503, "SlowDown"), Hang, PassAndReplace(None)]);
    proxy.run(vault.save(&cluster).envs([SHORT_STALL])).exits(0);

    let embedded = Answer(200, error_body("InternalError", "try again"));
    proxy.treat_in_turn(completes_upload, vec![embedded, PassAndReplace(None)]);
    proxy.run(&mut vault.save(&cluster)).exits(0);
    assert_eq!(proxy.find_requests(completes_upload).len(), 3);

    // A part takes 13 s, which is more than twice the time of a stall.
    proxy.set_rule(|request| if puts_part(request) { Throttle(Duration::from_millis(100)) } else { Pass });
    proxy.run(vault.save(&cluster).env("AWS_READ_TIMEOUT", "6s")).exits(0);
    let is_first = |request: &Request| puts_part(request) && request.path.contains("partNumber=1&");
    assert_eq!(proxy.find_requests(is_first).len(), 1);

    // The trial write finds its object, and learns nothing of either rule.
    proxy.set_rule(|request| {
        if puts_part(request) && request.header("x-amz-checksum-sha256").is_none() {
            return Answer(400, error_body("InvalidRequest", "Content-MD5 OR x-amz-checksum- is required"));
        }
        let has_condition = completes_upload(request) && request.header("if-none-match").is_some();
        if has_condition { refuse(501, "NotImplemented") } else { Pass }
    });
    proxy.run(&mut vault.save(&cluster)).exits(0);
    assert!(!vault.request("", "?uploads=").contains("<UploadId>"));
    for snapshot in vault.list()["snapshots"].as_array().expect("a list") {
        let url = format!("{REPOSITORY}/{}", snapshot["file"].as_str().expect("a name"));
        assert_eq!(vault.run(&["snapshot", "verify", &url, "-o", "json"]).exits(0).json()["keys"], 9);
    }
    assert_eq!(vault.count_snapshots(), 4);
}

#[test]
fn the_trial_write_finds_out_how_a_store_is_written_to() {
    let (vault, cluster) = (Vault::start(), start_filled("etcd", versions::etcd()));
    let proxy = FaultyProxy::start(&vault);
    let save = || proxy.run(vault.save(&cluster).env("AWS_SKIP_SIGNATURE", "true"));
    vault.allow_anonymous(&WRITER_RIGHTS);
    for _ in 0..2 {
        assert!(!save().exits(0).stderr.contains("warning"));
    }
    assert_eq!(vault.list()["passed_over"], serde_json::json!([]));
    assert_eq!(vault.request("", "").matches("<Key>").count(), 5, "two snapshots, two manifests, one trial");

    for lack in [refuse(501, "NotImplemented"), PassWithout("if-none-match")] {
        let treat = move |request: &Request| request.header("if-none-match").map_or(Pass, |_| lack.clone());
        proxy.set_rule(treat.clone());
        assert_eq!(save().exits(0).stderr.matches("does not honour If-None-Match").count(), 1);
        // A name that is taken is still not written.
        proxy.set_rule(move |request| match gets_snapshot(request) {
            true => refuse(403, "InvalidObjectState"),
            false => treat(request),
        });
        save().exits(4).says(&["exists already"]);
        assert!(proxy.find_requests(puts_snapshot).is_empty());
    }

    proxy.set_rule(|request| {
        match request.method == "PUT" && request.header("x-amz-checksum-sha256").is_none() {
            true => Answer(400, error_body("InvalidRequest", "Content-MD5 OR x-amz-checksum- is required")),
            false => Pass,
        }
    });
    save().exits(0);
    assert_eq!(proxy.find_requests(puts_snapshot).len(), 1);
    assert_eq!(vault.count_snapshots(), 5);

    // The object of the trial exists, and no member runs: the error must come before one is asked.
    proxy.set_rule(|_| Pass);
    vault.allow_anonymous(&WRITER_RIGHTS[..2]);
    cluster.lab("kill", &["n1"]);
    save().exits(2).says(&["may not write"]);
    let mut shipper = vault.on(&cluster, &["snapshot", "follow", REPOSITORY, "--accept=plain-secrets"]);
    finish(shipper.env("AWS_SKIP_SIGNATURE", "true")).exits(2).says(&["may not write"]);
}

#[test]
fn an_error_names_its_cause() {
    let vault = Vault::without_server();
    let proxy = FaultyProxy::start(&vault);
    let list = || vault.command(&vault.home, &["snapshot", "list", REPOSITORY]);
    let absent = finish(&mut list()).exits(2).says(&["nothing listens on that port", "AWS_ENDPOINT_URL"]);
    assert!(!absent.stderr.contains("retrying"));

    let object = format!("{REPOSITORY}/old.db.zst");
    proxy.set_rule(|_| refuse(403, "InvalidObjectState"));
    proxy.run(&mut vault.command(&vault.home, &["snapshot", "verify", &object])).exits(2).says(&[
        &format!("{object} is in an archive tier"),
        "restore-object --bucket backups --key prod/old.db.zst",
    ]);
    proxy.set_rule(|_| Answer(404, "404 page not found".to_owned()));
    proxy.run(&mut list()).exits(2).says(&["404 page not found", "check the address"]);
    proxy.set_rule(|_| Answer(400, error_body("InvalidToken", "the token canary-of-a-session is wrong")));
    let quoted = proxy.run(list().env("AWS_SESSION_TOKEN", "canary-of-a-session"));
    assert!(!quoted.exits(2).says(&["does not accept the access key"]).stderr.contains("canary"));
}

#[test]
fn a_shipper_starts_without_its_store_and_repeats_a_hung_upload() {
    let (vault, cluster) = (Vault::start(), start_filled("etcd", versions::etcd()));
    let without_store = follow(&vault, &cluster, &url());
    without_store.wait_for("nothing listens on that port");
    without_store.stop();

    let proxy = FaultyProxy::start(&vault);
    let shipper = follow(&vault, &cluster, &proxy.url);
    shipper.wait_for("saved ");
    let puts_changes = |request: &Request| request.is("PUT", ".changes");
    proxy.treat_in_turn(puts_changes, vec![Hang]);
    let revision = crate::recover::oracle::runtime().block_on(async {
        let written = cluster.client().await.put("late", "value", None).await.expect("written");
        written.header().expect("a header").revision()
    });
    wait("a second attempt", || proxy.find_requests(puts_changes).len() > 1);
    vault.wait_until_shipped(revision);
    shipper.wait_for("no answer for 20 s");
    shipper.stop();
}

#[test]
fn shippers_share_no_history_in_a_store_that_ignores_conditions() {
    let (vault, cluster) = (Vault::start(), start_filled("etcd", versions::etcd()));
    let proxy = FaultyProxy::start(&vault);
    proxy.set_rule(|_| PassWithout("if-none-match"));
    // A signature would cover the header.
    vault.allow_anonymous(&WRITER_RIGHTS);
    for _ in 0..2 {
        let mut command =
            vault.on(&cluster, &["snapshot", "follow", REPOSITORY, "--encrypt-to", &vault.recipient]);
        command.envs([("AWS_ENDPOINT_URL", proxy.url.as_str()), ("AWS_SKIP_SIGNATURE", "true")]);
        let shipper = vault.start_follower(&mut command);
        shipper.wait_for("shipping the changes");
        shipper.wait_for("saved ");
        shipper.stop();
    }
    let listing = vault.request("", "");
    assert_eq!(listing.matches("/000000000000.changes").count(), 2, "{listing}");
    finish(&mut verify(&vault)).exits(0);
    finish(&mut vault.on(&cluster, &["snapshot", "prune", REPOSITORY, "--keep-last=1", "--yes"])).exits(0);
}
