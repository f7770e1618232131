//! The same life of a repository in each real store, in a plain bucket and in one with Object Lock.

use super::saved::start_with_random_megabytes;
use super::{KEYS, REPOSITORY, Running, Vault, finish};
use crate::cluster::server_dir;
use crate::common::{free_address, wait};
use std::process::{Command, Stdio};

fn start_seaweedfs() -> Vault {
    let mut vault = Vault::without_server();
    let credentials = serde_json::json!([{ "accessKey": KEYS.0, "secretKey": KEYS.1 }]);
    let identity = serde_json::json!({ "name": KEYS.0, "credentials": credentials, "actions": ["Admin"] });
    vault.home.file("s3.json", &serde_json::json!({ "identities": [identity] }).to_string());
    let mut server = Command::new(server_dir("seaweedfs", "4.18").join("weed"));
    server.args(["-logtostderr", "server", "-dir=.", "-ip=127.0.0.1", "-master.telemetry=false"]);
    server.args(["-master.volumeSizeLimitMB=64", "-volume.max=50", "-filer.localSocket=filer.sock"]);
    server.args(["-s3", "-s3.config=s3.json", "-s3.port.iceberg=0", "-s3.localSocket=s3.sock"]);
    server.arg(format!("-s3.port={}", vault.address.port()));
    for name in ["master.port", "volume.port", "filer.port"] {
        server.arg(format!("-{name}={}", free_address().port()));
    }
    for name in ["master", "volume", "filer", "s3"] {
        server.arg(format!("-{name}.port.grpc={}", free_address().port()));
    }
    server.current_dir(vault.home.path("")).stdout(Stdio::null()).stderr(Stdio::null());
    vault.server = Some(Running(server.spawn().expect("weed starts")));
    wait("the bucket", || {
        vault.request("-X PUT", "");
        vault.request("", "").contains("ListBucketResult")
    });
    vault
}

/// Returns the repository in it.
fn create_locked_bucket(vault: &Vault) -> &'static str {
    assert_eq!(vault.request("-X PUT -H x-amz-bucket-object-lock-enabled:true", "-locked"), "");
    let rule = "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule><DefaultRetention>\
                <Mode>COMPLIANCE</Mode><Days>1</Days></DefaultRetention></Rule></ObjectLockConfiguration>";
    vault.home.file("rule", rule);
    assert_eq!(vault.request("-T rule", "-locked?object-lock="), "");
    "s3://backups-locked/prod"
}

fn a_repository_lives_in(store: &str) {
    let vault = if store == "minio" { Vault::start() } else { start_seaweedfs() };
    let cluster = start_with_random_megabytes(9);
    let put = |key: &str| {
        crate::recover::oracle::runtime().block_on(async {
            let written = cluster.client().await.put(key, "value", None).await.expect("written");
            written.header().expect("a header").revision()
        })
    };
    let count_keys =
        |place| vault.run(&["snapshot", "verify", place, "-o", "json"]).exits(0).json()["keys"].clone();
    let shipper = vault.follow(&cluster, &[]);
    shipper.wait_for("saved ");
    vault.wait_until_shipped(put("shipped"));
    assert!(!shipper.read_log().contains("If-None-Match"));
    shipper.stop();
    vault.run(&["snapshot", "rebuild", REPOSITORY, "rebuilt.db"]).exits(0);
    assert!(count_keys("rebuilt.db").as_u64() >= Some(10));

    for place in [REPOSITORY, create_locked_bucket(&vault)] {
        // The second one has checksums, as Amazon requires them for Object Lock.
        let [older, newer] = ["", "sha256"].map(|checksum| {
            put("later");
            let mut save = vault.on(&cluster, &["snapshot", "save", place, "--encrypt-to", &vault.recipient]);
            let saved = finish(save.args(["-o", "json"]).env("AWS_CHECKSUM_ALGORITHM", checksum)).exits(0);
            assert!(!saved.stderr.contains("If-None-Match"), "{}", saved.stderr);
            saved.json()["snapshots"][0]["manifest"]["file"].clone()
        });
        vault.run(&["snapshot", "prune", place, "--keep-last=1", "--yes"]).exits(0);
        let list = vault.run(&["snapshot", "list", place, "-o", "json"]).exits(0).json();
        let is_listed = |file: serde_json::Value| {
            list["snapshots"].as_array().expect("a list").iter().any(|one| one["file"] == file)
        };
        assert_eq!((is_listed(older), is_listed(newer)), (false, true), "{list:#}");
        assert_eq!(list["passed_over"], serde_json::json!([]));
        assert_eq!(count_keys(place), 11);
    }
    // The locked versions are still there.
    assert!(vault.request("", "-locked?versions=").contains("<DeleteMarker>"));
    finish(
        vault
            .on(&cluster, &["snapshot", "save", REPOSITORY, "--accept=plain-secrets"])
            .env("AWS_SECRET_ACCESS_KEY", "wrong"),
    )
    .exits(2)
    .says(&["does not accept the access key"]);
}

cases!(a_repository_lives_in {
    minio("minio"),
} matrix {
    seaweedfs("seaweedfs"),
});
