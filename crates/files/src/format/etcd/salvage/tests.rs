use super::super::revision::{KeyValueMessage, encode_revision};
use super::super::{Revision, Row, RowChange};
use super::log::Tie;
use super::proof::{Claim, check};
use super::*;
use prost::Message;
use std::collections::BTreeMap;
use std::io::Read;

/// A database and its log.
fn unpack_files(packed: &[u8]) -> [Vec<u8>; 2] {
    let mut archive = tar::Archive::new(flate2::read::GzDecoder::new(packed));
    let mut files = [Vec::new(), Vec::new()];
    for (entry, file) in archive.entries().expect("an archive").zip(&mut files) {
        entry.expect("an entry").read_to_end(file).expect("its content");
    }
    files
}

fn read_files<'s>(database: &'s Vec<u8>, log: &'s Vec<u8>) -> (Remains<'s>, Evidence<'s>) {
    let log = JoinedLog::join(vec![rescue_log(&[LogSegment { sequence: 0, first_index: 0, source: log }])]);
    let databases = vec![RemainingDatabase { source: database, is_member: true, is_as_saved: false }];
    let given = EtcdRemains { databases, has_directory: true, ..EtcdRemains::default() };
    let (remains, survey) = Remains::read(&given, log).expect("the files are read");
    let evidence = Evidence::gather(&remains, survey, None).expect("the files are read");
    (remains, evidence)
}

/// What the rebuilding hands over, in a form that a test can falsify.
#[derive(Clone)]
struct Rebuilt {
    revision: i64,
    index: u64,
    ties: Vec<Tie>,
    buckets: BTreeMap<&'static str, Records>,
    /// A deletion has only its key.
    rows: BTreeMap<Revision, KeyValueMessage>,
}

impl Rebuilt {
    fn new(outcome: &Outcome, evidence: &Evidence<'_>) -> Rebuilt {
        let mut rows = BTreeMap::new();
        let mut keep = |key: &[u8], value: &[u8]| {
            let row = Row::parse(key, value).expect("a row");
            assert_ne!(row.change, RowChange::Bump);
            rows.insert(row.revision, KeyValueMessage::decode(value).expect("a message"));
        };
        outcome.show_rows(evidence, &mut keep).expect("the files are read");
        let (ties, buckets) = (evidence.anchors.clone(), outcome.buckets.clone());
        Rebuilt { revision: outcome.revision, index: outcome.applied, ties, buckets, rows }
    }

    fn check(&self, remains: &Remains<'_>) -> SalvageVerdict {
        let visit_rows = |each: &mut proof::RowVisitor<'_>| {
            for (at, row) in &self.rows {
                each(&encode_revision(at.main, at.sub, row.version == 0), &row.encode_to_vec());
            }
            Ok(())
        };
        let Rebuilt { revision, index, ref ties, ref buckets, .. } = *self;
        check(remains, &Claim { revision, index, ties, buckets, visit_rows: &visit_rows }).expect("read").0
    }

    /// The last row of the first key for which that row fits.
    fn find_newest(&self, fits: impl Fn(&KeyValueMessage) -> bool) -> Revision {
        let newest: BTreeMap<_, _> = self.rows.iter().map(|(at, row)| (&row.key, *at)).collect();
        newest.into_values().find(|at| fits(&self.rows[at])).expect("such a key")
    }

    fn change_put(&mut self, change: impl FnOnce(&mut KeyValueMessage)) {
        let at = self.find_newest(|row| row.version > 1);
        change(self.rows.get_mut(&at).expect("a row"));
    }
}

/// The checker only sees the result, so it has to be right about that of any floor.
#[test]
fn no_floor_replays_wrongly_after_a_gap_in_a_log_that_begins_empty() {
    let [database, log] =
        &unpack_files(include_bytes!("../../../../../../tests/data/etcd/compacted-gap.tgz"));
    let (remains, evidence) = read_files(database, log);
    assert!(evidence.log.begins_empty);
    let (key, true_revision) = ("/registry/secrets/old/s455", 1082);
    for floor in evidence.list_floors().into_iter().chain([878]) {
        let rebuilt = Rebuilt::new(&evidence.rebuild(floor).expect("an outcome"), &evidence);
        let is_doubted = rebuilt.check(&remains).loss.keys.iter().any(|doubtful| doubtful.key == key);
        let written = rebuilt.rows.iter().rfind(|(_, row)| row.key == key.as_bytes());
        assert!(is_doubted || written.map(|(at, _)| at.main) == Some(true_revision), "{floor}");
    }
}

#[test]
fn no_fault_of_the_rebuilding_is_called_complete() {
    let [database, mut log] =
        unpack_files(include_bytes!("../../../../../../tests/data/etcd/behind-its-log.tgz"));
    // Give the log the size that a server allocates.
    log.resize(64_000_000, 0);
    let (remains, evidence) = read_files(&database, &log);
    let (outcome, verdict) = rebuild_and_check(&remains, &evidence).expect("an outcome");
    assert!(verdict.is_complete(), "{verdict:?}");
    let right = Rebuilt::new(&outcome, &evidence);
    type Fault<'a> = &'a dyn Fn(&mut Rebuilt);
    let faults: [(&str, Fault<'_>); 12] = [
        ("a live key is left out", &|wrong| {
            _ = wrong.rows.remove(&wrong.find_newest(|row| row.version == 1))
        }),
        ("a key has its value before", &|wrong| {
            _ = wrong.rows.remove(&wrong.find_newest(|row| row.version > 1))
        }),
        ("a deleted key returns", &|wrong| {
            let had_put = |gone: &KeyValueMessage| {
                right.rows.values().any(|row| row.key == gone.key && row.version > 0)
            };
            wrong.rows.remove(&wrong.find_newest(|row| row.version == 0 && had_put(row)));
        }),
        ("a value is another", &|wrong| wrong.change_put(|row| row.value[0] ^= 1)),
        ("a key has another lease", &|wrong| wrong.change_put(|row| row.lease += 1)),
        ("a key has another version", &|wrong| wrong.change_put(|row| row.version += 1)),
        ("a key is made up", &|wrong| wrong.change_put(|row| row.key.push(b'x'))),
        ("the last revision is left out", &|wrong| {
            wrong.rows.retain(|at, _| at.main < right.revision);
            wrong.revision -= 1;
        }),
        ("a revision is added", &|wrong| {
            wrong.revision += 1;
            let gone = KeyValueMessage { key: b"never".to_vec(), ..KeyValueMessage::default() };
            wrong.rows.insert(Revision { main: wrong.revision, sub: 0 }, gone);
        }),
        ("the log is tied one revision late", &|wrong| {
            wrong.ties.iter_mut().for_each(|tie| tie.revision += 1);
            wrong.revision += 1;
        }),
        ("a lease is made up", &|wrong| {
            _ = wrong.buckets.entry("lease").or_default().insert(vec![7; 8], Vec::new())
        }),
        ("authentication is switched", &|wrong| {
            wrong.buckets.entry("auth").or_default().insert(b"authEnabled".into(), vec![1]);
        }),
    ];
    for (name, fault) in faults {
        let mut wrong = right.clone();
        fault(&mut wrong);
        assert!(!wrong.check(&remains).is_complete(), "{name}");
    }
}
