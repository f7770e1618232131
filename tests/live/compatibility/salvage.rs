//! A release has salvaged the damaged database of a single etcd. Today's program recovers from that snapshot.

use super::clients::assert_serves;
use super::site::Site;
use crate::common::compatibility::release::list_releases_since;
use std::os::unix::fs::symlink;

#[test]
fn a_cluster_is_recovered_from_a_salvaged_snapshot() {
    for release in list_releases_since("0.4.0") {
        let site = Site::open(&release, "salvage", "salvage");
        let etcd = site.server_dir().join("etcd").canonicalize().expect("a link");
        symlink(etcd.with_file_name("etcdutl"), site.server_dir().join("etcdutl")).expect("a link");
        let run = ["recover", "run", "--snapshot=backups/rescued.db", "--yes", "--config=lab/quorate.toml"];
        site.files.run(&run).exits(4).says(&["--accept=incomplete-backup"]);
        site.files
            .run(&[&run[..], &["--accept=incomplete-backup"]].concat())
            .exits(0)
            .prints(&["salvaged from"]);
        assert_serves(&site, &site.expected.keys, &[]);
    }
}
