use super::*;
use crate::common::CommandResult;
use serde_json::Value;

fn list_verdicts(report: &Value) -> Vec<String> {
    let describe = |cluster: &Value| {
        format!(
            "{} {}",
            cluster["name"].as_str().expect("a name"),
            cluster["verdict"].as_str().expect("a verdict")
        )
    };
    report["clusters"].as_array().expect("clusters").iter().map(describe).collect()
}

fn merge(home: &Home, words: &str) -> CommandResult {
    home.run(&[&["merge"][..], &Vec::from_iter(words.split(' '))].concat())
}

#[test]
fn shards_together_are_the_fleet_and_a_missing_one_is_unknown() {
    let cluster = Cluster::etcd(versions::etcd(), 1);
    let home = &cluster.home;
    let fleet = list_clusters((0..9).map(|at| format!("c{at}")), cluster.endpoints()[0])
        .replace("timeout", "only = ['client-tls']\ntimeout");
    home.file("quorate.toml", &fleet);
    let check = |shard: &str| home.run(&["check", "--all", "-o", "json", "--shard", shard]);
    let parts = [0, 1, 2].map(|at| check(&format!("{at}/3")).exits(0).stdout);
    (0..3).for_each(|at| _ = home.file(&at.to_string(), &parts[at]));
    let whole = list_verdicts(&home.run(&["check", "--all", "-o", "json"]).exits(0).json());
    assert_eq!(list_verdicts(&merge(home, "2 0 1 -o json").exits(0).json()), whole);
    merge(home, "0 1 2 --fail-on warning").exits(1).prints(&["9 clusters: 9 warning"]);
    home.file("logs", &parts.join("warning: a message\r\n"));
    assert_eq!(list_verdicts(&merge(home, "logs -o json").exits(0).json()), whole);

    for format in quorate::render::FORMATS {
        merge(home, &format!("0 2 -o {}", format.name)).exits(3).prints(&["shard 1/3"]);
    }
    let old = serde_json::from_str::<Value>(&parts[1]).expect("JSON")["taken_at"]
        .as_str()
        .expect("a time")
        .to_owned();
    for (text, why) in [
        (String::new(), "contains no output"),
        (parts[1][..parts[1].len() / 2].to_owned(), "ends early"),
        (parts[1].replace(&old, "2020-01-01T00:00:00Z"), "more than an hour"),
        (parts[1].replace("quorate.check/v1", "quorate.check/v2"), "newer quorate"),
        (parts[1].replace("\"client-tls\"", "\"\\u001b[2J\""), "does not write"),
    ] {
        home.file("bad", &text);
        merge(home, "0 bad 2 -o json").exits(3).prints(&[why, "shard 1/3"]);
    }
    home.file("bad", &[&parts[1][..parts[1].len() / 2], &parts[2]].concat());
    assert!(!merge(home, "0 bad -o json").exits(3).stdout.contains("shard 2/3"));
    merge(home, "0 1 2 missing").exits(3);
    merge(home, "0 1 1 2").exits(64).says(&["shard 1/3", "again"]);
    home.file("other", &check("1/2").stdout);
    merge(home, "0 other 2").exits(64).says(&["parts"]);

    // The setting of each cluster decides, as in one run.
    home.file(
        "quorate.toml",
        &(fleet
            + &list_clusters(["strict"], cluster.endpoints()[0])
            + "fail_on = 'warning'\nonly = ['client-tls']"),
    );
    home.file("1", &check("1/3").stdout);
    merge(home, "0 1 2").exits(64).says(&["different clusters"]);
    (0..3).for_each(|at| _ = home.file(&at.to_string(), &check(&format!("{at}/3")).stdout));
    merge(home, "0 1 2").exits(1);

    assert_eq!(check("0/100000").exits(0).says(&["has no cluster"]).json()["verdict"], "ok");
    check("3/3").exits(64).says(&["the last one is 2/3"]);
    home.run(&["check", "c1", "--shard=0/3"]).exits(64);
}

#[test]
fn a_merged_report_has_all_that_its_part_had() {
    let home = Home::new();
    for name in ["healthy", "lost", "silent", "hostile"] {
        let facts = format!("--facts={}", in_repository(&format!("tests/facts/{name}.json")).display());
        home.run(&["check", &facts, "--report=json=part"]);
        for format in quorate::render::FORMATS {
            let direct = home.run(&["check", &facts, "-o", format.name]);
            assert_eq!(
                merge(&home, &format!("part -o {}", format.name)).exits(direct.code).stdout,
                direct.stdout
            );
        }
    }
}
