use super::*;
use crate::facts::LoggedCause;
use std::collections::BTreeSet;

const BEGINS: &str = r#"{"level":"info","msg":"Running: ","args":["etcd"]}"#;
const SERVES: &str = r#"{"level":"info","msg":"ready to serve client requests"}"#;
const FILLER: &str = r#"{"level":"info","msg":"something else"}"#;
const PORT: &str = r#"{"level":"fatal","msg":"discovery failed","error":"listen tcp 10.0.0.1:2380: bind: address already in use"}"#;
const MISMATCH: &str = r#"{"level":"warn","msg":"request cluster ID mismatch"}"#;
const STRANGE: &str = r#"{"level":"fatal","msg":"something new","password":"hunter2"}"#;

fn read_log(text: &[u8], backend: BackendKind) -> LogReading {
    super::read_log(text, backend).expect("valid rules")
}

fn read_any_log(text: &[u8]) -> Vec<LoggedServer> {
    super::read_any_log(text).expect("valid rules")
}

fn catalogue(backend: BackendKind) -> &'static Catalogue {
    super::catalogue(backend).expect("a valid catalogue")
}

#[test]
fn invalid_rules_are_an_error() {
    assert!(parse_catalogue("marks = 1").is_err());
    let unclosed = include_str!("etcd.toml").replacen("\nmarks = [", "\nmarks = ['(',", 1);
    let error = parse_catalogue(&unclosed).expect("TOML").classify("a line").expect_err("an invalid pattern");
    assert!(error.to_string().contains("unclosed group"), "{error}");
}

fn name_causes(lines: &[&str]) -> Vec<String> {
    read_log(lines.join("\n").as_bytes(), BackendKind::Etcd)
        .causes
        .into_iter()
        .map(|cause| cause.id)
        .collect()
}

#[test]
fn only_the_last_run_counts() {
    assert_eq!(name_causes(&[BEGINS, SERVES, BEGINS, FILLER, PORT]), ["port-in-use"]);
    assert_eq!(name_causes(&[BEGINS, FILLER, PORT, BEGINS, FILLER]), ["port-in-use"], "a restart loop");
    assert!(
        name_causes(&[BEGINS, FILLER, PORT, BEGINS, FILLER, FILLER, FILLER]).is_empty(),
        "it came further"
    );
    assert!(name_causes(&[BEGINS, FILLER, PORT, BEGINS, SERVES]).is_empty());
    assert!(name_causes(&[BEGINS, FILLER, PORT, BEGINS, STRANGE]).is_empty());
}

#[test]
fn a_damaged_wal_is_named_whichever_space_protobuf_writes() {
    for space in [' ', '\u{a0}'] {
        let error = format!("proto:{space}cannot parse invalid wire-format data");
        let line = format!(r#"{{"level":"fatal","msg":"discovery failed","error":"{error}"}}"#);
        assert_eq!(name_causes(&[BEGINS, &line]), ["log-damaged"], "{space:?}");
    }
}

#[test]
fn a_torn_record_is_no_damage_unless_its_length_is_impossible() {
    for (length, cause) in [
        (9047, "log-needs-upgrade"),
        (1_572_864, "log-needs-upgrade"),
        (72_057_594_037_927_935_u64, "log-damaged"),
    ] {
        let error = format!(
            "wal: max entry size limit exceeded, recBytes: {length}, fileSize(6101) - offset(1560) - padBytes(1) = entryLimit(4540)"
        );
        let json = format!(r#"{{"level":"fatal","msg":"discovery failed","error":"{error}"}}"#);
        for line in [json, format!("2026-01-02 03:04:05.123456 C | etcdmain: {error}")] {
            assert_eq!(name_causes(&[BEGINS, &line]).first().map(String::as_str), Some(cause), "{line}");
        }
    }
    assert_eq!(
        catalogue(BackendKind::Etcd).find("log-needs-upgrade").expect("a cause").then,
        LastStep::Start
    );
}

#[test]
fn a_record_above_10_mb_is_damage_unless_the_server_allows_such_writes() {
    let failure = "2026-01-02 03:04:05.123456 C | etcdmain: wal: max entry size limit exceeded";
    let limit = "2026-01-02 03:04:05.023456 W | etcdserver: MaxRequestBytes 20000000 exceeds maximum recommended size 10485760";
    assert_eq!(name_causes(&[BEGINS, limit, failure])[0], "log-needs-upgrade");
    assert_eq!(name_causes(&[BEGINS, FILLER, failure]), ["log-damaged"]);
}

#[test]
fn an_old_refusal_of_a_peer_is_over() {
    assert_eq!(name_causes(&[BEGINS, SERVES, MISMATCH, FILLER]), ["cluster-id-mismatch"]);
    assert!(name_causes(&[&[BEGINS, SERVES, MISMATCH][..], &[FILLER; 600]].concat()).is_empty());
}

#[test]
fn a_report_of_the_prober_that_lags_behind_a_repair_is_no_cause() {
    let stream = |event: &str, peer: &str, side: &str| {
        let message = format!("{event} TCP streaming connection with remote peer");
        serde_json::json!({"msg": message, "remote-peer-id": peer, side: "stream Message"}).to_string()
    };
    let expired = r#"{"level":"warn","msg":"prober detected unhealthy status","remote-peer-id":"a1","error":"x509: certificate has expired or is not yet valid"}"#;
    let dialled = stream("established", "a1", "stream-reader-type");
    assert!(name_causes(&[BEGINS, expired, &dialled, expired, expired]).is_empty());
    for (lines, why) in [
        (vec![dialled.as_str(), expired, expired, expired], "it goes on"),
        (vec![&dialled, &stream("lost", "a1", "stream-reader-type"), expired], "it started again"),
        (vec![&stream("established", "b2", "stream-reader-type"), expired], "another peer"),
        (vec![&stream("established", "a1", "stream-writer-type"), expired], "the other direction"),
    ] {
        assert_eq!(name_causes(&[&[BEGINS], &lines[..]].concat()), ["certificate-expired"], "{why}");
    }
}

#[test]
fn a_peer_that_cannot_be_dialled_ends_what_was_reported_of_it() {
    let report = |peer: &str, error: &str| {
        format!("prober detected unhealthy status: error={error} remote-peer-id={peer}")
    };
    let expired = report("a1", "x509: certificate has expired or is not yet valid");
    let silent = |peer| report(peer, "dial tcp 10.0.0.1:2380: i/o timeout");
    assert_eq!(name_causes(&[BEGINS, &expired, &silent("a1")]), ["peer-unreachable"]);
    assert_eq!(name_causes(&[BEGINS, &expired, &silent("b2")]), ["certificate-expired"]);
}

#[test]
fn a_cause_that_names_a_peer_is_over_when_that_peer_joins() {
    let count_causes = |joined: &str| {
        let log = format!(
            "2026-01-02T03:04:05.123Z [WARN]  agent.server.memberlist.lan: memberlist: ignoring alive message for 'n1': Member 'n1' \
             part of wrong datacenter 'dc2'\n2026-01-02T03:04:09.123Z [INFO]  agent.server.serf.lan: serf: EventMemberJoin: {joined} 10.0.0.1"
        );
        read_log(log.as_bytes(), BackendKind::Consul).causes.len()
    };
    assert_eq!((count_causes("n1"), count_causes("n2")), (0, 1));
}

#[test]
fn a_probe_of_quorate_is_no_cause() {
    let read = |port: u16| {
        let log = format!(
            "2026-01-02T03:04:05.123Z [WARN]  agent.server.rpc: Non-TLS connection attempted with VerifyIncoming set: \
             conn=from=10.0.0.1:{port}"
        );
        read_log(log.as_bytes(), BackendKind::Consul).causes.len()
    };
    assert_eq!((read(40_178), read(40_177)), (1, 0));
    let log = "12:00 - ERROR [LearnerHandler-/10.0.0.1:60977:L@720] - Unexpected exception\njava.net.SocketException: Socket is closed";
    assert!(read_log(log.as_bytes(), BackendKind::Zookeeper).errors.is_empty());
}

#[test]
fn a_routine_error_counts_only_until_the_server_serves() {
    let serves = r#"{"level":"info","ts":"2026-01-01T05:56:36.288Z","msg":"ready to serve client requests"}"#;
    let routine = r#"{"level":"error","ts":"2026-01-01T05:56:36.306Z","msg":"failed to update storage version","error":"missing term information"}"#;
    let count_errors = |lines: &[&str]| read_log(lines.join("\n").as_bytes(), BackendKind::Etcd).errors.len();
    assert_eq!(count_errors(&[BEGINS, routine]), 1);
    assert_eq!(count_errors(&[BEGINS, routine, serves]), 0);
    assert_eq!(count_errors(&[BEGINS, serves, routine]), 0);
    assert_eq!(count_errors(&[BEGINS, serves, STRANGE, routine]), 1);
}

#[test]
fn a_client_that_came_just_before_zookeeper_served_is_no_error() {
    let lines = [
        "2026-01-01 01:18:15,676 - INFO  [QuorumPeer[myid=1]:o.a.z.s.q.QuorumPeer@920] - Peer state changed: following - broadcast",
        "2026-01-01 01:18:15,676 - WARN  [NIOWorkerThread-1:o.a.z.s.NIOServerCnxn@380] - Close of session 0x0",
        "java.io.IOException: ZooKeeperServer not running",
    ];
    let count_errors =
        |lines: &[&str]| read_log(lines.join("\n").as_bytes(), BackendKind::Zookeeper).errors.len();
    assert_eq!([count_errors(&lines), count_errors(&lines[1..])], [0, 1]);
}

#[test]
fn a_closed_connection_is_no_error_of_a_zookeeper_that_serves() {
    let serves = "12:00 - INFO  [QuorumPeer@1] - Peer state changed: leading - broadcast";
    for (exception, errors) in [
        ("java.net.SocketException: Connection reset", 0),
        ("java.io.IOException: Connection reset by peer", 0),
        ("java.io.IOException: Broken pipe", 0),
        (
            "io.netty.channel.unix.Errors$NativeIoException: recvAddress(..) failed: Connection reset by peer",
            0,
        ),
        (
            "EndOfStreamException: Unable to read additional data from client, it probably closed the socket",
            0,
        ),
        ("java.io.EOFException: null", 0),
        ("java.io.IOException: Something else", 1),
    ] {
        let log =
            format!("{serves}\n12:01 - WARN  [NIOWorkerThread-4@393] - Close of session 0x3\n{exception}");
        assert_eq!(read_log(log.as_bytes(), BackendKind::Zookeeper).errors.len(), errors, "{exception}");
    }
}

#[test]
fn an_unknown_failure_gives_its_errors_without_secrets() {
    let servers = read_any_log([BEGINS, STRANGE].join("\n").as_bytes());
    assert_eq!(servers[0].backend, Some(BackendKind::Etcd));
    assert!(servers[0].reading.causes.is_empty());
    assert_eq!(servers[0].reading.errors, ["something new: password=REDACTED"]);
}

#[test]
fn a_refused_certificate_explains_a_lost_leader_only_if_it_is_refused_again() {
    let refused = "2026-01-02T03:04:05.000Z [ERROR] agent.server.rpc: failed to read byte: conn=from=10.0.0.3:4000 \
                   error=\"remote error: tls: bad certificate\"\n";
    let timeout = |leader: &str| {
        format!(
            "2026-01-02T03:04:25.000Z [WARN]  agent.server.raft: heartbeat timeout reached, starting election: \
             last-leader-addr={leader} last-leader-id=\n"
        )
    };
    let count = |lines: &[&str]| read_log(lines.concat().as_bytes(), BackendKind::Consul).causes.len();
    assert_eq!(count(&[refused, &timeout("10.0.0.2:8300")]), 0);
    assert_eq!(count(&[refused, &timeout("10.0.0.2:8300"), refused]), 1);
    assert_eq!(count(&[refused, &timeout("")]), 1, "it never had a leader");
    for change in ["cluster leadership lost", "New leader elected: payload=n2"] {
        let change = format!("2026-01-02T03:04:25.000Z [INFO]  agent.server: {change}\n");
        assert_eq!(count(&[refused, &change]), 0, "{change}");
        assert_eq!(count(&[refused, &change, refused]), 1, "{change}");
    }
}

#[test]
fn errors_of_memberlist_count_with_a_small_letter() {
    let line = "2026-01-02T03:04:05.000Z [ERROR] agent.server.memberlist.lan: memberlist: failed to receive: \
                remote state is encrypted and encryption is not configured from=10.0.0.2:4000\n";
    let found = read_log(line.repeat(5).as_bytes(), BackendKind::Consul);
    assert_eq!(found.causes[0].id, "gossip-encryption-mismatch");
}

#[test]
fn a_damaged_file_is_not_a_wrong_setting() {
    let count = |line: &str| read_log(line.as_bytes(), BackendKind::Consul).causes.len();
    assert_eq!(count("==> Error starting agent: failed decoding service file: invalid character"), 0);
    assert_eq!(count("==> Invalid node name"), 1);
}

#[test]
fn the_containers_of_one_log_are_told_apart() {
    let lines = [("a", BEGINS), ("b", BEGINS), ("a", PORT), ("web", "ERROR it failed"), ("b", SERVES)];
    let log: String = lines.iter().map(|(name, line)| format!("{name}-1  | {line}\n")).collect();
    let servers = read_any_log(log.as_bytes());
    let found: Vec<_> =
        servers.iter().map(|server| (server.source.as_deref(), server.reading.causes.len())).collect();
    assert_eq!(found, [(Some("a-1"), 1), (Some("b-1"), 0)]);
}

#[test]
fn a_value_from_a_log_never_becomes_a_command() {
    let cause = catalogue(BackendKind::Etcd).find("peer-name-unresolved").expect("a cause");
    let values = [("host".to_owned(), "a;`quorate recover run`$(b)".to_owned())].into();
    let advice = advise(
        cause,
        &LoggedCause { id: cause.id.clone(), values, line: String::new() },
        &Placeholders::default(),
    );
    assert!(!advice.summary.contains('`'), "{}", advice.summary);
    assert!(
        advice.fix.to_string().contains(r"`getent hosts 'a;'\''quorate recover run'\''$(b)'`"),
        "{}",
        advice.fix
    );
}

fn list_placeholders(text: &str) -> impl Iterator<Item = &str> {
    let names = text.split('{').skip(1).filter_map(|rest| Some(rest.split_once('}')?.0));
    names.filter(|name| !name.is_empty() && name.chars().all(|c| c.is_ascii_lowercase() || c == '_'))
}

/// The groups that every pattern has.
fn list_common_groups(patterns: &[String]) -> BTreeSet<String> {
    let groups = patterns.iter().map(|pattern| {
        let regex = crate::logs::compile(pattern).expect("a pattern");
        regex.capture_names().flatten().map(str::to_owned).collect::<BTreeSet<_>>()
    });
    groups.reduce(|all, more| &all & &more).unwrap_or_default()
}

#[test]
fn every_entry_is_complete() {
    const OF_MACHINE: [&str; 4] = ["member", "data_dir", "user", "config"];
    const READING: [&str; 11] = [
        "ss",
        "ls",
        "getent",
        "ip",
        "openssl",
        "df",
        "findmnt",
        "namei",
        "keytool",
        "dig",
        "quorate inspect",
    ];
    for (backend, least) in [
        (BackendKind::Etcd, 30),
        (BackendKind::Zookeeper, 20),
        (BackendKind::Consul, 20),
        (BackendKind::Vault, 20),
    ] {
        let causes = &catalogue(backend).causes;
        assert!(causes.len() >= least);
        assert_eq!(causes.iter().map(|cause| &cause.id).collect::<BTreeSet<_>>().len(), causes.len());
        for cause in causes {
            let id = &cause.id;
            assert!(
                !cause.source.is_empty() && (!cause.fix.is_empty() || cause.then == LastStep::Replace),
                "{id}"
            );
            let groups = &list_common_groups(&cause.patterns) | &list_common_groups(&cause.with);
            for name in list_placeholders(&cause.summary).chain(list_placeholders(&cause.fix)) {
                assert!(groups.contains(name) || OF_MACHINE.contains(&name), "{id}: {name}");
            }
            for command in cause.fix.split('`').skip(1).step_by(2) {
                let is_from_log = list_placeholders(command).any(|name| !OF_MACHINE.contains(&name));
                let only_reads = READING.iter().any(|program| command.starts_with(&format!("{program} ")));
                assert!((!is_from_log || only_reads) && !command.starts_with("rm "), "{id}: {command}");
            }
        }
    }
}

#[test]
fn a_server_in_an_election_does_not_count_as_serving() {
    let serves = |lines: &[&str]| read_log(lines.join("\n").as_bytes(), BackendKind::Etcd).has_served;
    let (ready, election) = ("ready to serve client requests", "8e is starting a new election at term 2");
    assert!(!serves(&[ready, election]));
    assert!(serves(&[ready, election, "raft.node: 8e elected leader 9f at term 3"]));
}

#[test]
fn a_client_at_the_peer_port_is_no_refused_peer() {
    let line =
        "rejected connection on peer endpoint: error=x509: certificate is valid for 10.0.0.1, not 10.0.0.2\n";
    let causes = |times| read_log(line.repeat(times).as_bytes(), BackendKind::Etcd).causes.len();
    assert_eq!((causes(3), causes(30)), (0, 1));
}

#[test]
fn a_restart_loop_of_zookeeper_has_one_cause_at_every_moment() {
    let run = [
        "INFO Reading configuration from: /etc/zoo.cfg",
        "INFO binding to port 0.0.0.0/0.0.0.0:2181",
        "ERROR Exception while listening to address zk1/10.0.0.1:3888",
        "java.net.BindException: Cannot assign requested address",
        "ERROR Leaving listener thread for address zk1/10.0.0.1:3888 after 3 errors",
    ];
    for written in [0, 1, 2, 4, 5] {
        let log = [&run[..], &run[..written]].concat().join("\n");
        let causes = read_log(log.as_bytes(), BackendKind::Zookeeper).causes;
        let addresses: Vec<&str> = causes.iter().map(|cause| cause.values["address"].as_str()).collect();
        assert_eq!(addresses, ["zk1/10.0.0.1:3888"], "after {written} lines");
    }
}

#[test]
fn lines_can_end_with_a_carriage_return_alone() {
    let log = b"ready to serve client requests\rlisten tcp 10.0.0.1:2380: bind: address already in use\rRunning: args=[]\r";
    let with_newlines = log.map(|byte| if byte == b'\r' { b'\n' } else { byte });
    assert_eq!(read_log(log, BackendKind::Etcd), read_log(&with_newlines, BackendKind::Etcd));
}

#[test]
fn peers_that_refuse_the_names_of_a_certificate_are_told_from_a_client() {
    let refusal = "rejected connection on peer endpoint: error=remote error: tls: bad certificate";
    let closed = "prober detected unhealthy status: error=EOF";
    assert_eq!(name_causes(&[&[closed][..], &[refusal; 30]].concat()), ["certificate-refused"]);
    assert!(name_causes(&[closed, refusal, refusal]).is_empty());
    assert!(name_causes(&[refusal; 30]).is_empty(), "its own connections to the peers work");
    let alert = "prober detected unhealthy status: error=remote error: tls: bad certificate";
    assert_eq!(name_causes(&[alert]), ["certificate-refused"]);
}

#[test]
fn only_a_connection_during_the_election_is_in_its_way() {
    let name = |lines: &[&str]| {
        let log = format!("{}\nNotification time out: 400 ms", lines.join("\n"));
        read_log(log.as_bytes(), BackendKind::Zookeeper).causes.first().map(|cause| cause.id.clone())
    };
    let looking = "12:00 - INFO  [QuorumPeer:QuorumPeer@906] - Peer state changed: looking";
    let no_sasl = "javax.security.sasl.SaslException: Learner not trying to authenticate and authentication is required";
    for (line, id) in [
        (
            "12:00 - WARN  [RecvWorker] - Connection broken for id 1586114798574174209, my id = 3",
            "peer-uses-tls",
        ),
        (no_sasl, "peer-without-sasl"),
    ] {
        assert_eq!(name(&[looking, line]).as_deref(), Some(id));
        assert_eq!(name(&[line, looking]), None);
    }
    let probed =
        "12:00 - ERROR [LearnerCnxAcceptorHandler-/10.0.0.2:2888:S@1] - Failed to authenticate using SASL";
    let log = read_log(format!("{probed}\n{no_sasl}").as_bytes(), BackendKind::Zookeeper);
    assert!(log.errors.is_empty() && log.causes.is_empty());
}

#[test]
fn a_peer_that_calls_a_former_member_for_a_moment_is_no_cause() {
    let called = "ignored streaming request; ID mismatch";
    assert!(name_causes(&[BEGINS, SERVES, called, called]).is_empty());
    assert_eq!(name_causes(&[called; 20]), ["member-id-mismatch"]);
}

#[test]
fn plain_gossip_is_no_other_key() {
    let log = b"Decrypt packet failed: Unsupported encryption version 12 from=10.0.0.2:8301\n\
                Decrypt packet failed: No installed keys could decrypt the message from=10.0.0.2:8301";
    assert_eq!(read_log(log, BackendKind::Consul).causes[0].id, "gossip-encryption-mismatch");
}

#[test]
fn a_failure_at_the_election_port_belongs_to_its_caller_whatever_other_threads_write() {
    let count_errors = |ports: &[(u16, u16)]| {
        let calls = ports.iter().map(|(caller, other)| {
            format!(
                "12:00 - INFO  [ListenerHandler] - Received connection request from /10.0.0.2:{caller}\n\
                 12:00 - INFO  [NIOWorkerThread-3] - Processing srvr command from /10.0.0.2:{other}\n\
                 12:00 - WARN  [ListenerHandler] - Exception reading or writing challenge\n\
                 java.net.SocketException: Socket is closed\n"
            )
        });
        read_log(calls.collect::<String>().as_bytes(), BackendKind::Zookeeper).errors.len()
    };
    assert_eq!(count_errors(&[(40_177, 40_100)]), 0);
    assert_eq!(count_errors(&[(40_177, 40_177), (40_100, 40_177)]), 1);
}

#[test]
fn in_a_pod_only_a_client_on_the_loopback_is_a_probe() {
    let count_causes = |from: &str, probes| {
        let log = format!(
            "2026-01-02T03:04:05.123Z [WARN]  agent.server.rpc: Non-TLS connection attempted with VerifyIncoming set: \
             conn=from={from}:59254"
        );
        super::read_probed_log(log.as_bytes(), BackendKind::Consul, probes).expect("a log").causes.len()
    };
    assert_eq!(count_causes("127.0.0.1", super::ProbeRoute::PortForward), 0);
    assert_eq!(count_causes("10.0.0.2", super::ProbeRoute::PortForward), 1);
    assert_eq!(count_causes("127.0.0.1", super::ProbeRoute::Direct), 1);
}
