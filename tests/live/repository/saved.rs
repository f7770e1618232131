//! Full snapshots.

use super::{REPOSITORY, Running, Vault, finish, recover_from_store};
use crate::cluster::Cluster;
use crate::common::wait;
use crate::drill_restore::fill_and_save;
use crate::versions;
use std::process::Stdio;

pub(super) fn start_filled(backend: &str, version: &str) -> Cluster {
    let cluster = Cluster::of(backend, version, 1, &[]);
    fill_and_save(&cluster, backend, "plain");
    cluster
}

/// An etcd with one key for each.
pub(super) fn start_with_random_megabytes(count: usize) -> Cluster {
    let cluster = Cluster::etcd(versions::etcd(), 1);
    crate::recover::oracle::runtime().block_on(async {
        let mut client = cluster.client().await;
        for number in 0..count {
            let mut value = vec![0; 1 << 20];
            aws_lc_rs::rand::fill(&mut value).expect("random bytes");
            client.put(format!("k{number}"), value, None).await.expect("written");
        }
    });
    cluster
}

fn a_snapshot_comes_back_with_and_without_quorate(backend: &str, version: &str) {
    let (vault, cluster) = (Vault::start(), start_filled(backend, version));
    let saved = finish(&mut vault.save(&cluster)).exits(0).json()["snapshots"][0].clone();
    let (url, file) =
        (saved["path"].as_str().expect("a URL"), saved["manifest"]["file"].as_str().expect("a name"));
    assert_eq!(vault.list()["snapshots"][0]["file"], file);
    vault.request("-o object", &format!("/prod/{file}"));
    let unpack = if backend == "zookeeper" {
        "mkdir by-hand; tar -x --strip-components=1 -C by-hand"
    } else {
        "cat >by-hand"
    };
    vault.shell(&format!("age -d -i key.txt object | zstd -d | ({unpack})"));
    let plain = cluster.home.path("plain").display().to_string();
    for given in ["by-hand", "object", url, REPOSITORY] {
        vault.run(&["snapshot", "verify", given]).exits(0);
        vault.run(&["snapshot", "diff", &plain, &given.replace("by-hand", "./by-hand")]).exits(0);
    }
    let drill = vault.run(&[
        "drill",
        "run",
        "restore",
        "--snapshot",
        REPOSITORY,
        "--server-version",
        version,
        "-o",
        "json",
    ]);
    assert_eq!(drill.exits(0).json()["verdict"], "pass");

    let piped = vault
        .on(&cluster, &["snapshot", "save", "-", "--encrypt-to", &vault.recipient])
        .stdout(Stdio::piped())
        .spawn();
    let mut piped = Running(piped.expect("it starts"));
    let mut verify = vault.command(&vault.home, &["snapshot", "verify", "-", "--identity", &vault.identity]);
    finish(verify.stdin(piped.0.stdout.take().expect("a pipe"))).exits(0);
    assert!(piped.0.wait().expect("it ends").success());
    assert!(!vault.has_clear_text());
}

cases!(a_snapshot_comes_back_with_and_without_quorate {
    etcd("etcd", versions::etcd()),
} matrix {
    consul("consul", versions::consul()),
    zookeeper("zookeeper", versions::zookeeper()),
});

#[test]
fn each_failure_has_its_own_message() {
    let (vault, cluster) = (Vault::start(), start_filled("etcd", versions::etcd()));
    let save_anonymously = || finish(vault.save(&cluster).env("AWS_SKIP_SIGNATURE", "true"));
    finish(&mut vault.on(&cluster, &["snapshot", "save", "s3://absent/x"]))
        .exits(2)
        .says(&["there is no bucket s3://absent"]);
    finish(vault.save(&cluster).env("AWS_SECRET_ACCESS_KEY", "wrong"))
        .exits(2)
        .says(&["does not accept the access key"]);
    finish(vault.save(&cluster).env_remove("AWS_ACCESS_KEY_ID").env("HOME", vault.home.path("")))
        .exits(64)
        .says(&["there are no keys"]);
    finish(vault.save(&cluster).envs([("SSL_CERT_FILE", "/dev/null"), ("SSL_CERT_DIR", "/nonexistent")]))
        .exits(64)
        .says(&["No CA certificates", "SSL_CERT_FILE"]);
    save_anonymously().exits(2).says(&["may not write"]);
    let private = finish(vault.save(&cluster).args(["--encrypt-to", &vault.identity]))
        .exits(64)
        .says(&["is a private key"]);
    assert!(!private.stderr.contains("AGE-SECRET"));
    assert_eq!(vault.count_snapshots(), 0);

    vault.allow_anonymous(&["s3:ListBucket", "s3:GetObject", "s3:PutObject"]);
    let older =
        save_anonymously().exits(0).json()["snapshots"][0]["path"].as_str().expect("a URL").to_owned();
    super::mark_time();
    let file = save_anonymously().exits(0).json()["snapshots"][0]["manifest"]["file"]
        .as_str()
        .expect("a name")
        .to_owned();
    let url = format!("{REPOSITORY}/{file}");
    let prune = || vault.on(&cluster, &["snapshot", "prune", REPOSITORY, "--keep-daily=1", "--yes"]);
    finish(prune().env("AWS_SKIP_SIGNATURE", "true")).exits(2).prints(&["failed"]);
    finish(&mut vault.on(&cluster, &["snapshot", "verify", &url]))
        .exits(64)
        .says(&["is encrypted to", "--identity"]);
    vault.shell("age-keygen -o other.txt");
    vault
        .run(&["snapshot", "verify", &url, "--identity", "other.txt"])
        .exits(64)
        .says(&["wrong key", &vault.recipient]);

    vault.request("-o object", &format!("/prod/{file}"));
    let mut bytes = std::fs::read(vault.home.path("object")).expect("the object");
    bytes[500] ^= 1;
    std::fs::write(vault.home.path("object"), bytes).expect("written");
    vault.request("-T object", &format!("/prod/{file}"));
    vault.run(&["snapshot", "verify", &url]).exits(2).says(&["has changed since it was saved"]);
    vault.run(&["snapshot", "verify", "object"]).exits(2).says(&["is damaged, and cannot be decrypted"]);
    vault.run(&["snapshot", "verify", REPOSITORY]).exits(2).says(&[&file]);
    finish(&mut prune()).exits(0).prints(&["the newest that is intact"]);
    vault.run(&["snapshot", "verify", &older]).exits(0);
    assert!(!vault.has_clear_text());
}

#[test]
fn a_killed_upload_leaves_nothing_and_a_large_one_has_parts() {
    let (vault, cluster) = (Vault::start(), start_with_random_megabytes(40));
    let has_upload = || vault.request("", "?uploads=").contains("<UploadId>");
    let has_record = || {
        vault
            .shell(&format!("cat {}/* 2>&1 || true", cluster.home.path("state/quorate/uploads").display()))
            .lines()
            .count()
            > 1
    };
    // strace holds it at its first part, however fast the machine is.
    let save = vault.save(&cluster);
    let mut held = std::process::Command::new("strace");
    held.args(["-f", "-o", "/dev/null", "-e", "trace=writev", "-e", "inject=writev:delay_enter=20000"])
        .arg(save.get_program())
        .args(save.get_args());
    held.envs(save.get_envs().filter_map(|(name, value)| Some((name, value?))));
    let held = Running(
        std::os::unix::process::CommandExt::process_group(&mut held, 0)
            .stderr(Stdio::null())
            .spawn()
            .expect("strace starts"),
    );
    wait("the upload", || has_upload() && has_record());
    assert!(vault.has_clear_text());
    vault.shell(&format!("kill -KILL -- -{}", held.0.id()));
    wait("the clear text to be removed", || !vault.has_clear_text());
    assert_eq!(vault.count_snapshots(), 0);

    let saved = finish(&mut vault.save(&cluster)).exits(0).json();
    assert_eq!(saved["swept"].as_array().map(Vec::len), Some(1), "{saved:#}");
    assert!(!has_upload());
    assert_eq!(vault.run(&["snapshot", "verify", REPOSITORY, "-o", "json"]).exits(0).json()["keys"], 40);
}

#[test]
fn a_backup_in_a_bucket_counts_once_it_was_read_and_its_key_was_used() {
    let (vault, cluster) = (Vault::start(), start_filled("etcd", versions::etcd()));
    let declared = format!("snapshots = {REPOSITORY:?}\nencrypt_to = [{:?}]\nbackend = ", vault.recipient);
    let config = crate::recover::helpers::config_with(&cluster, "bucket.toml", &[("backend = ", &declared)]);
    let run = |args: &[&str]| finish(vault.on(&cluster, args).env("QUORATE_CONFIG", &config));
    let check = || run(&["check", "--timeout=20s", "--only=backup", "--skip=drill-overdue"]);
    let saved = run(&["backup", "-o", "json"]).exits(0).json();
    let path = saved["snapshots"][0]["path"].as_str().expect("a URL");
    check().exits(0).prints(&["data safety unknown", "--identity"]);
    run(&["snapshot", "verify", path, "--identity", &vault.identity]).exits(0);
    check().exits(0).prints(&["data safety ok"]);
    let bytes = &saved["snapshots"][0]["manifest"]["stored"]["size_bytes"];
    vault.shell(&format!("head -c {bytes} /dev/zero > zeros"));
    vault.request("-T zeros", path.strip_prefix("s3://backups").expect("the bucket"));
    check().exits(2).prints(&["is damaged"]);
}

#[test]
fn the_config_file_names_bucket_and_recipient_and_checks_read_them() {
    let (vault, cluster) = (Vault::start(), start_filled("etcd", versions::etcd()));
    let name = cluster.lab["name"].as_str().expect("a name");
    cluster.home.file("recipients.txt", &format!("# ops\n{}\n", vault.recipient));
    let declared = format!("snapshots = {REPOSITORY:?}\nencrypt_to = [\"recipients.txt\"]\nendpoints =");
    let config = std::fs::read_to_string(cluster.config()).expect("a config file").replacen(
        "endpoints =",
        &declared,
        1,
    );
    let config = cluster.home.file("bucket.toml", &config);
    let run = |args: &[&str]| finish(vault.on(&cluster, args).env("QUORATE_CONFIG", &config));
    let check = |slug| run(&["check", "--timeout=20s", "--fail-on=warning", "--only", slug]);
    check("snapshot-age").exits(2);
    finish(&mut vault.on(&cluster, &["snapshot", "save", REPOSITORY, "--accept=plain-secrets"])).exits(0);
    check("snapshot-age").exits(0);
    check("snapshot-encryption").exits(1).prints(&["in clear text"]);
    super::mark_time();
    run(&["snapshot", "save", name, REPOSITORY]).exits(0).prints(&["encrypted to 1 key"]);
    run(&["snapshot", "prune", name, "--keep-hourly=1"]).exits(0).prints(&["Nothing was deleted"]);
    assert_eq!(vault.count_snapshots(), 2);
    run(&["snapshot", "prune", name, "--keep-hourly=1", "--yes"]).exits(0);
    check("snapshot-encryption").exits(0);

    run(&["snapshot", "save", name, "local.age"]).exits(0);
    run(&["snapshot", "save", name, "local.age"]).exits(4);
    run(&["inspect", "local.age"]).exits(64).says(&["--identity"]);
    run(&["inspect", "local.age", "--identity", &vault.identity]).exits(0);
    recover_from_store(&vault, &cluster, &[]);
}
