use super::*;
use proptest::prelude::*;

const SRVR: &str = "Zookeeper version: 3.9.5-293c895a8d966a3ecb92872be4a1daf87d725da2, built on 2026-02-11 20:18 UTC\n\
        Latency min/avg/max: 0/0.3056/7\nReceived: 40\nSent: 36\nConnections: 1\nOutstanding: 0\n\
        Zxid: 0x10000000a\nMode: follower\nNode count: 5\n";

#[test]
fn srvr_of_several_versions() {
    let read = parse_srvr(SRVR).expect("whole");
    assert_eq!((read.version.as_str(), read.mode.as_str(), read.zxid), ("3.9.5", "follower", 0x1_0000_000a));
    assert_eq!(
        (read.latency_avg_ms, read.latency_max_ms, read.connections),
        (Some(0.3056), Some(7.0), Some(1))
    );
    let debian = SRVR
        .replace("3.9.5-293c895a8d966a3ecb92872be4a1daf87d725da2, built", "3.8.0-${mvngit.commit.id}, built");
    assert_eq!(parse_srvr(&debian).map(|s| s.version), Some("3.8.0".into()));
    let alone =
        format!("READ-ONLY mode; serving only read-only clients\n{SRVR}").replace("follower", "read-only");
    assert!(parse_srvr(&alone).is_some_and(|s| s.read_only));
}

#[test]
fn a_cut_srvr_is_refused() {
    let end = SRVR.len() - "5\n".len();
    for cut in 0..end {
        assert_eq!(parse_srvr(&SRVR[..cut]), None, "cut at {cut}: {:?}", &SRVR[..cut]);
    }
}

#[test]
fn both_providers_spell_a_summary_the_same_here() {
    let ours = parse_mntr(
        "zk_avg_fsynctime\t1.5\nzk_cnt_fsynctime\t4\nzk_sum_fsynctime\t6\nzk_max_fsynctime\t3\n\
                         zk_znode_count\t5\nzk_max_latency\t9\nzk_server_state\tleader\nzk_watch_bytes\tNaN\n",
    );
    let theirs = parse_mntr(
        "zk_fsynctime_count\t4.0\nzk_fsynctime_sum\t6.0\nzk_fsynctime{quantile=\"0.5\"}\t1.0\n\
                           zk_znode_count\t5.0\nzk_max_latency\t9.0\n",
    );
    for name in ["fsynctime_cnt", "fsynctime_sum", "fsynctime_avg", "znode_count", "max_latency"] {
        assert_eq!(ours.get(name), theirs.get(name), "{name}");
        assert!(ours.contains_key(name), "{name}");
    }
    assert_eq!((theirs.get("fsynctime_p50"), ours.get("watch_bytes")), (Some(&1.0), None));
    let page = parse_metrics_page(
        "# TYPE fsynctime summary\nfsynctime{quantile=\"0.5\",} 1.0\nfsynctime_count 4.0\nfsynctime_sum 6.0\n\
             znode_count 5.0\njvm_memory_bytes_used{area=\"heap\",} 1.8E7\njvm_memory_bytes_used{area=\"nonheap\",} 2.0\n\
             updatelatency{key=\"a,b\",quantile=\"0.5\",} 1.0\nfsynctime{quantile=\"0.99\",} NaN\n",
    );
    let of = |name: &str| page.get(name).copied();
    assert_eq!(
        [of("fsynctime_avg"), of("fsynctime_p50"), of("fsynctime_p99"), of("jvm_memory_bytes_used_heap")],
        [Some(1.5), Some(1.0), None, Some(1.8e7)]
    );
}

#[test]
fn reads_member_lists() {
    let list = parse_member_list(
        "server.1=zk1:2888:3888:participant;0.0.0.0:2181\nserver.2=[::1]:2888:3888;2182\n\
             server.3=10.0.0.3:2888:3888:observer\nserver.4=a:1:2|b:3:4:participant;c:5\nversion=10000000b\n",
    )
    .expect("a list");
    let client = |id: &str| list.servers[id].client.as_deref();
    assert_eq!(list.version, Some(0x1_0000_000b));
    assert_eq!(
        [client("1"), client("2"), client("3"), client("4")],
        [Some("zk1:2181"), Some("[::1]:2182"), None, Some("c:5")]
    );
    assert!(list.servers["3"].observer && !list.servers["1"].observer);
    assert_eq!(list.servers["4"].quorum, "a:1");
    assert_eq!(parse_member_list("version=0"), None);
    let grouped = parse_member_list("server.1=a:1:2\nserver.2=b:1:2\ngroup.7=1:2\nweight.2=3\nversion=0")
        .expect("a list");
    assert_eq!(grouped.groups["7"], ["1", "2"]);
    assert_eq!(grouped.weights["2"], 3);
    assert_eq!(parse_member_list("server.x=a:1:2"), None);
}

#[test]
fn passwords_are_not_kept() {
    let read =
        parse_settings("ssl.keyStore.password=geheim\nssl.keyStore.passwordPath=/p\nskipACL = yes\n# a=b\n");
    assert_eq!(read["ssl.keyStore.password"], "(set)");
    assert_eq!((read["skipACL"].as_str(), read["ssl.keyStore.passwordPath"].as_str()), ("yes", "/p"));
    assert_eq!(redact_setting("DigestAuthenticationProvider.superDigest", "super:x").1, "(set)");
}

#[test]
fn an_admin_answer_is_judged_by_its_error_and_not_by_its_status() {
    assert!(parse_admin_answer(br#"{"command":"leader","error":null}"#).is_ok());
    for bad in [
        "{\"command\":\"monitor\",\"error\":\"This ZooKeeper instance is not currently serving requests\"}",
        "<html>",
        "[]",
        "{}",
        "",
    ] {
        assert!(parse_admin_answer(bad.as_bytes()).is_err(), "{bad}");
    }
    let map =
        parse_admin_answer(br#"{"client_port":1,"data_log_dir":"/d/version-2","error":null}"#).expect("good");
    assert_eq!(
        parse_configuration(&map),
        BTreeMap::from([("clientPort".into(), "1".into()), ("dataLogDir".into(), "/d".into())])
    );
}

proptest! {
    #[test]
    fn any_text_is_read_without_harm(text in "\\PC*") {
        let _ = (parse_srvr(&text), parse_mntr(&text), parse_member_list(&text), parse_settings(&text), parse_metrics_page(&text), classify_word_answer(&text));
    }
}

#[test]
fn the_heap_has_one_name_in_all_versions() {
    for (older, of_3_10) in [("bytes_used", "used_bytes"), ("bytes_max", "max_bytes")] {
        let [older, of_3_10] = [older, of_3_10].map(|name| format!("jvm_memory_{name}{{area=\"heap\"}}"));
        assert_eq!(normalize_metric_name(&of_3_10), normalize_metric_name(&older));
    }
}
