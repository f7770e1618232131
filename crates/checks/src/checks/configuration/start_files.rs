use crate::checks::versions::release::Release;
use crate::checks::zookeeper_helpers::{each_server, shared_unknown_reason};
use crate::facts::{CommonFacts, ZookeeperFacts, ZookeeperMember, ZookeeperStartFiles};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Prohibition, Rule, Severity, Tally};
use crate::policy::Policy;
use crate::start::zookeeper::settings::{
    find_old_election, find_several_addresses, find_start_refusals, is_observer,
};
use std::collections::BTreeMap;

pub(super) const CHECK: Check = Check {
    slug: "start-files",
    family: Family::Configuration,
    question: "Will every server restart correctly with its current configuration files?",
    why: "A server reads zoo.cfg, its dynamic file and myid only at startup. After a wrong change it keeps running, \
          but at the next restart it does not start, or it starts with another server's id.",
    runbook: Some("zookeeper-membership-drift"),
    thresholds: &[],
    sources: &[
        "ZooKeeper QuorumPeerConfig.parseProperties, parseDynamicConfig, setupMyId, setupPeerType",
        "zookeeperReconfig.md: dynamicConfigFile",
    ],
    rules: &[Rule::Zookeeper {
        judge,
        remedy: Fix::changing_members(
            "Correct the file now, while the server is running. Then restart only this server and check that it \
                 follows the leader.",
        ),
    }],
};

type ConfigLines = BTreeMap<String, String>;

/// With extended types (TTL nodes) a server id has one byte.
const MAX_EXTENDED_ID: u64 = 254;

fn judge(zookeeper: &ZookeeperFacts, _: &CommonFacts, _: &Policy) -> Outcome {
    if let Some(why) = shared_unknown_reason(zookeeper, |member| &member.here) {
        return Outcome::NotApplicable(format!("its files: {why}"));
    }
    let ids: Vec<&str> = zookeeper
        .responding_members()
        .filter_map(|member| member.here.known()?.start.myid.as_deref())
        .collect();
    each_server(zookeeper, Severity::Warning, |member, tally| {
        let Some(local) = tally.need("its files", &member.here, Severity::Warning) else { return };
        let files = StartFiles { member, start: &local.start };
        files.check_lines(tally);
        files.check_member_list(tally);
        files.check_server_id(&ids, tally);
    })
}

struct StartFiles<'a> {
    member: &'a ZookeeperMember,
    start: &'a ZookeeperStartFiles,
}

impl StartFiles<'_> {
    fn value(&self, key: &str) -> Option<&str> {
        self.start.file.get(key).map(|value| value.trim())
    }

    /// Checks single lines.
    fn check_lines(&self, tally: &mut Tally) {
        for refusal in find_start_refusals(self.start) {
            let subject = format!("{}: {}", refusal.at, refusal.what);
            warn(tally, "the server will not start again: {subject}", &subject);
        }
        // Until 3.5 the other values were only deprecated.
        let version = self.member.srvr.known().and_then(|srvr| Release::parse(&srvr.version));
        let refused = version.is_none_or(|release| release.line() >= (3, 6));
        if let Some(other) = find_old_election(self.start).filter(|_| refused) {
            warn(
                tally,
                "electionAlg={subject} is not supported (only 3 is): the server will not start",
                other,
            );
        }
        if let Some(server) = find_several_addresses(self.start) {
            self.check_several_addresses(&server, version, tally);
        }
        if let Some(path) = &self.start.left_over {
            let message = "{subject} is left over from a reconfiguration that may not have been committed";
            tally.add_problem(Problem::new(Severity::Info, message).with_value("subject", path.as_str()));
        }
    }

    /// `server`: the line of the member list with several addresses.
    fn check_several_addresses(&self, server: &str, version: Option<Release>, tally: &mut Tally) {
        if version.is_some_and(|release| release.line() < (3, 6)) {
            let message = "{subject} has several addresses: servers before 3.6 do not start with such a line";
            return warn(tally, message, server);
        }
        let properties = &self.member.settings.properties;
        let Some(properties) = tally.need("its JVM options", properties, Severity::Warning) else { return };
        let enabled = properties.get("multiAddress.enabled");
        if enabled.is_none_or(|value| !value.eq_ignore_ascii_case("true")) {
            let message = "{subject} has several addresses: the server starts only with \
                           -Dzookeeper.multiAddress.enabled=true in its JVM options";
            warn(tally, message, server);
        }
    }

    /// Checks the member list and the file that contains it.
    fn check_member_list(&self, tally: &mut Tally) {
        let mut places: BTreeMap<&str, u64> = BTreeMap::new();
        for (id, line) in server_lines(self.member_list_lines()) {
            let place = line.split([';', '|']).next().unwrap_or(line);
            let place = place.trim_end_matches(":participant").trim_end_matches(":observer");
            if let Some(other) = places.insert(place, id) {
                let message = "its member list contains the same server twice: {subject}";
                warn(tally, message, &format!("server.{other} and server.{id} are both {place}"));
            }
            let reconfig = self.value("reconfigEnabled").is_some_and(|v| v.eq_ignore_ascii_case("true"));
            if reconfig && !line.contains(';') && self.value("secureClientPort").is_none() {
                let message = "{subject} has no client port and reconfigEnabled=true: the next reconfiguration writes \
                            the line without a client port";
                let problem = Problem::new(Severity::Info, message);
                tally.add_problem(problem.with_value("subject", format!("server.{id}")));
            }
        }
    }

    /// Checks the server's id.
    fn check_server_id(&self, ids: &[&str], tally: &mut Tally) {
        let Some(text) = self.start.myid.as_deref() else { return };
        let Ok(id) = text.parse::<u64>() else { return };
        let Some((_, line)) = server_lines(self.member_list_lines()).find(|(of, _)| *of == id) else {
            return;
        };
        if ids.iter().filter(|other| **other == text).count() > 1 {
            warn(tally, "more than one server has myid {subject}", text);
        } else if self.member.id.parse::<u64>().is_ok_and(|running| running != id) {
            warn(tally, "myid was changed to {subject}: the server will start as another member", text);
        }
        let extended = self.value("extendedTypesEnabled").is_some_and(|v| v.eq_ignore_ascii_case("true"));
        if extended && id > MAX_EXTENDED_ID {
            warn(
                tally,
                "myid is {subject} and extendedTypesEnabled=true (limit 254): the server will not serve requests",
                text,
            );
        }
        let peer = self.value("peerType").map(str::to_ascii_lowercase);
        if peer.is_some_and(|peer| (peer == "observer") != is_observer(line)) {
            let message = "{subject} contradicts the member list; the server uses the member list";
            let setting = format!("peerType={}", self.value("peerType").unwrap_or_default());
            tally.add_problem(Problem::new(Severity::Info, message).with_value("subject", setting));
        }
    }

    /// The lines that contain the member list.
    fn member_list_lines(&self) -> &ConfigLines {
        self.start.dynamic.as_ref().unwrap_or(&self.start.file)
    }
}

fn server_lines(lines: &ConfigLines) -> impl Iterator<Item = (u64, &String)> {
    lines.iter().filter_map(|(key, line)| Some((key.strip_prefix("server.")?.parse().ok()?, line)))
}

/// Reports what goes wrong at the next start.
fn warn(tally: &mut Tally, message: &'static str, subject: &str) {
    let problem = Problem::new(Severity::Warning, message).with_value("subject", subject);
    tally.add_problem(problem.with_prohibitions([Prohibition::Restart]));
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{assert_problems, assert_unknown, zookeeper_ensemble};
    use crate::facts::Observed;
    use Severity::{Info, Warning};

    #[test]
    fn lines_that_prevent_a_start_are_reported() {
        assert_problems(&CHECK, &zookeeper_ensemble(3), &[]);
        let cases: [(&str, Option<&str>, &[Severity]); 11] = [
            ("dataDir", None, &[Warning]),
            ("initLimit", Some("0"), &[Warning]),
            ("electionAlg", Some("0"), &[Warning]),
            ("electionAlg", Some("3"), &[]),
            ("dynamicConfigFile", Some("/etc/zk.dynamic"), &[Warning, Warning]),
            ("server.3", Some("10.0.0.2:2888:3888:observer"), &[Warning]),
            ("server.1", None, &[Warning]),
            ("server.2", Some("10.0.0.2:2888:3888:observer"), &[]),
            ("peerType", Some("observer"), &[Info]),
            ("peerType", Some("participant"), &[]),
            ("reconfigEnabled", Some("true"), &[]),
        ];
        for (key, value, expected) in cases {
            let mut sample = zookeeper_ensemble(3);
            let file = &mut sample.zookeeper_local_mut("n1").start.file;
            match value {
                Some(value) => file.insert(key.into(), value.into()),
                None => file.remove(key),
            };
            assert_problems(&CHECK, &sample, expected);
        }
    }

    #[test]
    fn several_addresses_need_an_option_of_the_jvm() {
        let mut sample = zookeeper_ensemble(3);
        let file = &mut sample.zookeeper_local_mut("n1").start.file;
        file.insert("server.2".into(), "10.0.0.2:2888:3888|10.1.0.2:2888:3888".into());
        file.insert("multiAddress.enabled".into(), "true".into());
        assert_problems(&CHECK, &sample, &[Warning]);
        sample.set_property("n1", "multiAddress.enabled", Some("true"));
        assert_problems(&CHECK, &sample, &[]);
        sample.srvr_mut("n1").version = "3.5.9".into();
        assert_problems(&CHECK, &sample, &[Warning]);
    }

    #[test]
    fn wrong_server_ids_are_reported() {
        for (id, expected) in [(Some("x"), &[Warning][..]), (None, &[Warning]), (Some("9"), &[Warning])] {
            let mut sample = zookeeper_ensemble(3);
            sample.zookeeper_local_mut("n1").start.myid = id.map(str::to_owned);
            assert_problems(&CHECK, &sample, expected);
        }
        let mut twice = zookeeper_ensemble(3);
        twice.zookeeper_local_mut("n1").start.myid = Some("2".into());
        assert_problems(&CHECK, &twice, &[Warning, Warning]);
        // The server that has this id is on another machine.
        twice.zookeeper_member_mut("n2").here = Observed::unknown("elsewhere");
        assert_eq!(twice.prohibitions_of(&CHECK), [Prohibition::Restart]);
        let mut dynamic = zookeeper_ensemble(3);
        let start = &mut dynamic.zookeeper_local_mut("n1").start;
        let lines = [("server.1", "a:1:2:participant"), ("version", "100000000")];
        start.dynamic = Some(lines.map(|(key, line)| (key.to_owned(), line.to_owned())).into());
        start.file.retain(|key, _| !key.starts_with("server."));
        start.file.insert("dynamicConfigFile".into(), "/x".into());
        start.left_over = Some("/etc/zoo.cfg.dynamic.next".into());
        assert_problems(&CHECK, &dynamic, &[Warning, Info]);
        dynamic.zookeeper_member_mut("n2").here = Observed::unknown("elsewhere");
        dynamic.zookeeper_member_mut("n1").here =
            Observed::Known(zookeeper_ensemble(3).zookeeper_local_mut("n1").clone());
        assert_unknown(&CHECK, &dynamic, Warning);
    }

    #[test]
    fn lines_that_depend_on_other_settings() {
        let with = |lines: &[(&str, &str)]| {
            let mut sample = zookeeper_ensemble(1);
            let file = &mut sample.zookeeper_local_mut("n1").start.file;
            lines.iter().for_each(|(key, line)| {
                file.insert((*key).to_owned(), (*line).to_owned());
            });
            sample
        };
        let observer = ("server.2", "b:2888:3888:observer;2181");
        assert_problems(&CHECK, &with(&[observer]), &[Warning]);
        assert_problems(&CHECK, &with(&[observer, ("standaloneEnabled", "false")]), &[]);
        assert_problems(&CHECK, &with(&[("server.2", "b:1:2"), ("reconfigEnabled", "true")]), &[Info]);
        let mut large = with(&[("server.255", "b:1:2;3"), ("extendedTypesEnabled", "true")]);
        large.zookeeper_local_mut("n1").start.myid = Some("255".into());
        large.zookeeper_member_mut("n1").id = "255".into();
        assert_problems(&CHECK, &large, &[Warning]);
    }
}
