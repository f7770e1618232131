//! Situations that the recordings of `tests/elections/` do not have.

use super::*;

const A: &str = "aaaaaaaa11111111";
const B: &str = "bbbbbbbb22222222";
const C: &str = "cccccccc33333333";

fn read_history(logs: &[(&str, String)]) -> History {
    let now = "2026-06-01T00:00:00Z".parse().expect("a time");
    let mut digests = Vec::new();
    for (label, text) in logs {
        let mut reader = LogReader::new(now).expect("valid rules");
        text.as_bytes().chunks(37).for_each(|piece| reader.read(piece).expect("valid rules"));
        let label = |digest| LabelledDigest { label: (*label).to_owned(), digest };
        digests.extend(reader.finish().expect("valid rules").into_iter().map(label));
    }
    build_history(digests).expect("valid rules")
}

/// Lines of etcd, each with its second and its level.
fn write_log(lines: &[(f64, &str)]) -> String {
    let write = |(second, line): &(f64, &str)| {
        let time =
            jiff::Timestamp::from_millisecond(1_767_225_600_000 + (second * 1000.0) as i64).expect("a time");
        let line = line.replace("<A>", A).replace("<B>", B).replace("<C>", C);
        format!("{} {line}\n", time.strftime("%Y-%m-%d %H:%M:%S%.3f"))
    };
    lines.iter().map(write).collect()
}

fn list_causes(history: &History) -> Vec<(ElectionCause, Option<&str>)> {
    history.elections.iter().map(|election| (election.cause, election.member.as_deref())).collect()
}

/// b replaces a at second 101.
fn follow_and_win(shift: f64) -> (&'static str, String) {
    let lines = [
        (10.0, "I | raft.node: <B> elected leader <A> at term 2"),
        (100.0, "I | raft.node: <B> lost leader <A> at term 2"),
        (101.0, "I | <B> became leader at term 3"),
    ];
    ("b", write_log(&lines.map(|(second, line)| (second + shift, line))))
}

fn lead_and(lines: &[(f64, &str)]) -> (&'static str, String) {
    let began = [(5.0, "I | etcdmain: etcd Version: 3.4.23"), (10.0, "I | <A> became leader at term 2")];
    ("a", write_log(&began) + &write_log(lines))
}

#[test]
fn the_cause_of_an_election_needs_evidence_at_its_time() {
    use ElectionCause::*;
    let late = (101.1, "I | raft.node: <A> changed leader from <A> to <B> at term 3");
    let stall = "W | wal: sync duration of 5s, expected less than 1s";
    for (lines, expected) in [
        (vec![late, (103.0, stall)], DiskStall),
        (vec![(60.0, stall), late], NotKnown),
        (vec![late, (110.0, stall)], NotKnown),
        (
            vec![
                late,
                (101.2, "W | failed to send out heartbeat on time (exceeded the 100ms timeout for 20ms)"),
            ],
            NotKnown,
        ),
        (
            vec![(102.0, "W | failed to send out heartbeat on time (exceeded the 100ms timeout for 3s)")],
            Pause,
        ),
        (vec![(99.0, "I | x"), (99.0, "C | x"), (500.0, "I | etcdmain: etcd Version: 3.4.23")], Restart),
        (vec![(200.0, "I | x"), (500.0, "I | etcdmain: etcd Version: 3.4.23")], NotKnown),
        (vec![(50.0, "I | x")], NotKnown),
    ] {
        let history = read_history(&[lead_and(&lines), follow_and_win(0.0)]);
        let member = (expected != NotKnown).then_some("a");
        assert_eq!(list_causes(&history), [(Start, Some("a")), (expected, member)], "{lines:?}");
    }
}

#[test]
fn a_leader_that_loses_its_last_follower_is_not_blamed() {
    let leader = lead_and(&[
        (52.0, "W | <A> stepped down to follower since quorum is not active"),
        (52.0, "I | raft.node: <A> lost leader <A> at term 2"),
        (301.0, "I | <A> became leader at term 3"),
    ]);
    let follower = write_log(&[
        (10.0, "I | raft.node: <B> elected leader <A> at term 2"),
        (50.0, "N | received terminated signal, shutting down..."),
        (300.0, "I | etcdmain: etcd Version: 3.4.23"),
    ]);
    assert_eq!(
        list_causes(&read_history(&[leader, ("b", follower)]))[1],
        (ElectionCause::Restart, Some("b"))
    );
}

#[test]
fn a_follower_that_reconnects_is_no_election() {
    let log = write_log(&[
        (1.0, "I | raft.node: <B> lost leader <A> at term 2"),
        (2.0, "I | raft.node: <B> elected leader <A> at term 2"),
        (9.0, "I | etcdmain: etcd Version: 3.4.23"),
        (9.5, "I | raft.node: <B> elected leader <A> at term 2"),
    ]);
    assert_eq!(list_causes(&read_history(&[("b", log)])), []);
}

#[test]
fn a_log_in_local_time_is_aligned() {
    let leader = lead_and(&[(103.0, "W | wal: sync duration of 5s, expected less than 1s")]);
    let third = ("c", write_log(&[(10.0, "I | raft.node: <C> elected leader <A> at term 2")]));
    let history = read_history(&[leader, follow_and_win(7200.0), third]);
    let shifts: Vec<_> = history.members.iter().map(|member| member.clock_shift_ms).collect();
    assert_eq!(shifts, [0, -7_200_000, 0]);
    assert_eq!(list_causes(&history)[1], (ElectionCause::DiskStall, Some("a")));
}

#[test]
fn a_clock_is_moved_only_if_two_elections_agree() {
    let shift = |lines: &[(f64, &str)]| {
        read_history(&[follow_and_win(0.0), ("c", write_log(lines))]).members[1].clock_shift_ms
    };
    let first = "I | raft.node: <C> elected leader <A> at term 2";
    let second = "I | raft.node: <C> elected leader <B> at term 3";
    assert_eq!(shift(&[(30.0, first), (121.0, second)]), -20_000);
    assert_eq!(shift(&[(121.0, second)]), 0);
    assert_eq!(shift(&[(10.0, first), (121.0, second)]), 0);
}

#[test]
fn rotated_files_are_one_member() {
    let newer = write_log(&[
        (500.0, "I | etcdmain: etcd Version: 3.4.23"),
        (501.0, "I | <A> became follower at term 2"),
    ]);
    let history = read_history(&[("other", newer), lead_and(&[]), follow_and_win(0.0)]);
    assert_eq!(history.members.len(), 2);
    assert_eq!(list_causes(&history)[1], (ElectionCause::Restart, Some("a")));
}

#[test]
fn messages_are_grouped_with_their_worst_duration_and_addresses() {
    let log = |host: u8, took: &str| {
        write_log(&[(
            f64::from(host),
            &format!("W | request from 10.0.0.{host}:4000 took {took} token=hunter2"),
        )])
    };
    let history =
        read_history(&[("a", log(1, "2s") + &log(2, "9s") + &log(2, "1s")), ("b", log(3, "300ms"))]);
    assert_eq!(history.messages.len(), 1);
    let group = &history.messages[0];
    assert_eq!(group.example, "request from 10.0.0.2:4000 took 9s token=REDACTED");
    assert_eq!((group.count, group.members["a"], group.worst_ms), (4, 3, Some(9000.0)));
    assert_eq!(group.addresses, ["10.0.0.2", "10.0.0.1", "10.0.0.3"]);
    assert_eq!(
        group.last.zip(group.first).map(|(last, first)| last.duration_since(first).as_secs()),
        Some(2)
    );
}

#[test]
fn a_stack_trace_belongs_to_its_message_and_a_probe_is_left_out() {
    let trace =
        "java.io.IOException: Failed\n\tat a.B.fail(B.java:1)\nCaused by: java.io.EOFException: null\n";
    let log = |port| {
        format!(
            "2026-01-02 03:04:05,000 [myid:1] - ERROR [Handler-/10.0.0.1:{port}:A@1] - It broke: \n{trace}"
        )
    };
    let history = read_history(&[("a", log(40_100) + &log(40_177))]);
    let found: Vec<_> = history.messages.iter().map(|group| (group.example.as_str(), group.count)).collect();
    assert_eq!(found, [("It broke: java.io.IOException: Failed: Caused by: java.io.EOFException: null", 1)]);
}

#[test]
fn a_probe_of_an_election_port_with_tls_is_left_out() {
    let call = |port| {
        write_log(&[
            (0.0, &format!("INFO Received connection request from /10.0.0.2:{port}")),
            (0.0, "INFO Processing srvr command from /10.0.0.2:45120"),
            (0.0, "WARN Exception reading or writing challenge"),
        ]) + "java.net.SocketException: Socket is closed\n"
    };
    let history = read_history(&[("a", call(40_177) + &call(40_100))]);
    assert_eq!(history.messages.iter().map(|group| group.count).collect::<Vec<_>>(), [1]);
}

#[test]
fn a_probe_through_a_port_forward_is_left_out_or_routine() {
    let log = [
        "agent.server.rpc: unrecognized RPC byte: byte=22 conn=from=127.0.0.1:58200",
        "agent.http: Request error: method=GET url=/v1/kv/quorate-check?stale from=127.0.0.1:50596 error=denied",
    ];
    let history =
        read_history(&[("a", log.map(|line| format!("2026-01-02T03:04:05.000Z [ERROR] {line}\n")).concat())]);
    let found: Vec<_> =
        history.messages.iter().map(|group| (group.example.as_str(), group.routine)).collect();
    assert_eq!(found, [(log[0], true)]);
}

#[test]
fn a_standalone_zookeeper_starts_once() {
    let reading = "INFO Reading configuration from: /conf/zoo.cfg";
    let alone = "WARN Either no config or no quorum defined in config, running in standalone mode";
    let log = write_log(&[
        (0.0, reading),
        (0.1, alone),
        (0.2, reading),
        (2.0, reading),
        (2.1, alone),
        (2.2, reading),
    ]);
    let starts: Vec<bool> =
        read_history(&[("a", log)]).events.iter().map(|event| event.after_silent_end).collect();
    assert_eq!(starts, [false, true]);
}

#[test]
fn a_first_leader_that_is_deposed_at_once_has_not_crashed() {
    let log = write_log(&[
        (0.0, "INFO a line before the start"),
        (0.1, "INFO Running: args=etcd"),
        (3.0, "INFO <A> became leader at term 3"),
        (3.1, "INFO <A> [term: 3] received a MsgAppResp message with higher term from <B> [term: 4]"),
    ]);
    assert_eq!(read_history(&[("a", log)]).elections[0].cause.label(), "start");
}

#[test]
fn lines_that_all_differ_do_not_hide_an_error_or_a_repeated_warning() {
    let spell = |number: usize| {
        number.to_string().bytes().map(|digit| char::from(digit - b'0' + b'a')).collect::<String>()
    };
    let mut log = String::from("[ERROR] the one error\n");
    for number in 0..3000 {
        log +=
            &format!("[WARN] {}\n{}", spell(number), if number % 100 == 0 { "[WARN] again\n" } else { "" });
    }
    let history = read_history(&[("a", log)]);
    assert_eq!((history.messages[0].example.as_str(), history.messages[1].count), ("the one error", 30));
    assert_eq!(history.messages.iter().map(|group| group.count).sum::<u64>() + history.other_messages, 3031);
}

#[test]
fn the_member_with_the_stalls_differs_and_not_those_that_complain() {
    let repeat =
        |line, times| write_log(&(0..times).map(|at| (f64::from(at) * 10.0, line)).collect::<Vec<_>>());
    let stalls = |times| repeat("W | wal: sync duration of 2s, expected less than 1s", times);
    let find = |logs: &[(&str, String)]| read_history(logs).outlier.map(|outlier| outlier.member);
    assert_eq!(find(&[("a", repeat("W | slow peer", 100)), ("b", stalls(4))]).as_deref(), Some("b"));
    assert_eq!(find(&[("a", stalls(3)), ("b", stalls(4))]), None);
    assert_eq!(find(&[("a", stalls(9))]), None);
}

#[test]
fn the_times_of_systemd_follow_those_of_the_server() {
    let log = "Jan 02 05:00:00 h etcd[7]: {\"level\":\"info\",\"ts\":\"2026-01-02T03:00:00Z\",\"msg\":\"x\"}\n\
               Jan 02 05:00:09 h systemd[1]: etcd.service: Main process exited, code=killed, status=9/KILL\n";
    let history = read_history(&[("a", log.to_owned())]);
    let found: Vec<_> = history.events.iter().map(|event| (event.kind, event.time.to_string())).collect();
    assert_eq!(found, [(EventKind::Exit, "2026-01-02T03:00:09Z".to_owned())]);
}

#[test]
fn a_member_is_aligned_through_another() {
    let third = ("c", write_log(&[(3701.0, "I | raft.node: <C> elected leader <B> at term 3")]));
    let history = read_history(&[lead_and(&[]), follow_and_win(0.0), third]);
    assert_eq!((history.members[2].clock_shift_ms, history.elections.len()), (-3_600_000, 2));
}

#[test]
fn logs_that_overlap_are_two_members_and_joined_ones_give_no_election() {
    let (a, b) = (lead_and(&[(200.0, "I | x")]).1, follow_and_win(0.0).1);
    assert_eq!(read_history(&[("etcd", a.clone()), ("etcd", b.clone())]).members.len(), 2);
    let history = read_history(&[("all", a + &b)]);
    assert!(history.members[0].mixed && history.elections.is_empty());
}

#[test]
fn another_unit_and_a_gap_in_the_log_are_no_cause() {
    let unit = "Jan 01 00:01:39 h systemd[1]: etcd-backup.service: Main process exited, code=exited, status=1/FAILURE\n";
    let later = write_log(&[(400.0, "I | x"), (400.1, "I | <A> is starting a new election at term 3")]);
    let history = read_history(&[("a", lead_and(&[]).1 + unit + &later), follow_and_win(0.0)]);
    assert_eq!(list_causes(&history)[1], (ElectionCause::NotKnown, None));
}

#[test]
fn a_leader_of_zookeeper_that_follows_has_been_replaced() {
    let log = write_log(&[
        (
            10.0,
            "INFO Have quorum of supporters, sids: [[1, 3]]; starting up and setting last processed zxid: 0x300000000",
        ),
        (50.0, "ERROR Unexpected exception in LearnerHandler: java.net.SocketTimeoutException"),
        (51.0, "INFO Peer state changed: looking"),
        (60.0, "INFO Peer state changed: following - broadcast"),
        (90.0, "INFO Peer state changed: looking"),
        (
            91.0,
            "INFO Have quorum of supporters, sids: [[1, 3]]; starting up and setting last processed zxid: 0x500000000",
        ),
    ]);
    // It reports the next epoch before the old leader has given up.
    let follower = write_log(&[(49.0, "INFO Set the current epoch to 4")]);
    assert_eq!(read_history(&[("a", log.clone()), ("b", follower)]).elections[2].previous_leader, None);
    let history = read_history(&[("a", log)]);
    let previous: Vec<_> =
        history.elections.iter().map(|election| election.previous_leader.as_deref()).collect();
    assert_eq!(previous, [None, Some("a"), None]);
}

#[test]
fn waking_up_from_one_pause_is_no_part_of_the_next_election() {
    let b = write_log(&[
        (1.0, "I | <B> became leader at term 1"),
        (11.0, "I | raft.node: <B> changed leader from <B> to <A> at term 2"),
        (15.0, "I | raft.node: <B> lost leader <A> at term 2"),
        (15.0, "I | <B> became leader at term 3"),
    ]);
    let a = lead_and(&[
        (15.6, "W | leader failed to send out heartbeat on time: exceeded-duration=1.9s"),
        (15.6, "I | raft.node: <A> changed leader from <A> to <B> at term 3"),
    ]);
    assert_eq!(list_causes(&read_history(&[a, ("b", b)])).last(), Some(&(ElectionCause::Pause, Some("a"))));
}

#[test]
fn a_rollover_is_no_crash() {
    let a = lead_and(&[
        (
            99.8,
            "INFO Shutdown called. For the reason zxid lower 32 bits have rolled over, forcing re-election",
        ),
        (99.9, "ERROR Severe unrecoverable error, from thread : ProcessThread(sid:3 cport:-1):"),
    ]);
    let history = read_history(&[a, follow_and_win(0.0)]);
    assert_eq!(list_causes(&history).last(), Some(&(ElectionCause::Rollover, Some("a"))));
    assert!(history.events.iter().all(|event| event.kind != EventKind::Exit));
}

#[test]
fn a_slow_entry_script_is_not_an_earlier_run() {
    let script = "2026-01-01T00:00:00.500000000Z \x1b[38;5;6metcd \x1b[38;5;5m00:00:00.39 \x1b[0mINFO  ==> Preparing\n";
    let start = r#"2026-01-01T00:00:30.100000000Z {"level":"info","ts":"2026-01-01T00:00:30.0Z","caller":"etcdmain/etcd.go:73","msg":"Running: ","args":["etcd"]}"#;
    let history = read_history(&[("a", format!("{script}{start}\n"))]);
    assert_eq!(history.events.iter().map(|event| event.after_silent_end).collect::<Vec<_>>(), [false]);
}

/// Returns the cause of a Consul election that b wins at second 101, after a has led. `missed` says whether b has waited for a heartbeat.
fn blame_consul(missed: bool, lines_of_a: &[(f64, &str)]) -> ElectionCause {
    let timeout = (
        100.9,
        "[WARN]  agent.server.raft: heartbeat timeout reached, starting election: last-leader-addr=10.0.0.1:8300",
    );
    let wins = [
        (100.9, "[INFO]  agent.server.raft: entering candidate state: term=3"),
        (101.0, "[INFO]  agent.server.raft: election won: term=3"),
    ];
    let of_b = [&[(5.0, "[INFO]  agent: ready")], &[timeout][..usize::from(missed)], &wins].concat();
    let of_a = [&[(10.0, "[INFO]  agent.server.raft: election won: term=2")], lines_of_a].concat();
    read_history(&[("a", write_log(&of_a)), ("b", write_log(&of_b))])
        .elections
        .last()
        .expect("an election")
        .cause
}

#[test]
fn a_leader_of_consul_that_runs_reports_its_silent_followers_on_time() {
    let steps_down = "[WARN]  agent.server.raft: failed to contact quorum of nodes, stepping down";
    let on_time = (100.0, "[WARN]  agent.server.raft: failed to contact: server-id=b time=500.7ms");
    let newer_term = "[ERROR] agent.server.raft: peer has newer term, stopping replication";
    let lost = "[INFO]  agent.server: cluster leadership lost";
    assert_eq!(blame_consul(true, &[on_time, (100.0, steps_down)]), ElectionCause::Link);
    assert_eq!(blame_consul(true, &[(101.1, steps_down)]), ElectionCause::Pause);
    assert_eq!(blame_consul(true, &[(101.5, newer_term), (101.5, lost)]), ElectionCause::Pause);
    assert_eq!(blame_consul(false, &[(100.95, lost)]), ElectionCause::Handover);
}

#[test]
fn signs_keep_their_subject_and_the_lines_below_a_message_count() {
    let refusal = |client: &str| {
        format!(
            "[ERROR] agent.http: Request error: method=GET url=/v1/kv/a from={client}:4000 error=\"ACL not found\""
        )
    };
    let audit = "[ERROR] core: failed to audit request: path=a\n  error=\n  | write /audit/a.log: no space left on device";
    let log = write_log(&[
        (1.0, &refusal("10.0.0.7")),
        (2.0, &refusal("10.0.0.8")),
        (3.0, &refusal("10.0.0.7")),
        (9.0, audit),
    ]);
    let history = read_history(&[("a", log)]);
    let signs: Vec<_> =
        history.signs.iter().map(|sign| (sign.kind, sign.subject.as_deref(), sign.count)).collect();
    let expected = [
        (SignKind::BadCredentials, Some("10.0.0.8"), 1),
        (SignKind::BadCredentials, Some("10.0.0.7"), 2),
        (SignKind::OutOfSpace, None, 1),
        (SignKind::AuditFailed, Some("/audit/a.log"), 1),
    ];
    assert_eq!(signs, expected);
}

#[test]
fn the_error_of_a_start_that_fails_is_fatal() {
    for line in [
        "Error initializing listener of type tcp: error loading TLS cert: open /a.key: no such file or directory",
        "2026-01-01T00:00:01.000Z [ERROR] agent: Error starting agent: error=\"no such file or directory\"",
    ] {
        let log = format!("2026-01-01T00:00:00.000Z [INFO]  proxy environment: http_proxy=\"\"\n{line}\n");
        assert_eq!(
            read_history(&[("a", log)]).messages[0].level,
            crate::facts::history::Level::Fatal,
            "{line}"
        );
    }
}
