//! Metrics and members that one run saves for the next, in one small file per cluster. Without the file, the next run only lacks
//! rates and remembered members.

use super::samples::Sample;
use crate::copies::{is_recovery_jump, is_recovery_term, lacks_remembered};
use crate::facts::{
    BackendKind, DepartedServer, EtcdMetrics, ListedMember, Member, MembershipSource, RememberedPosition,
    VoteRule, ZookeeperMetrics,
};
use crate::private;
use crate::stored::{NewerFormat, ParseError, StoredFormat};
use crate::target::Target;
use crate::trust;
use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::io::{self, Write};
use std::path::{Path, PathBuf};

const LAST_RUN_FORMAT: StoredFormat = StoredFormat::with_number("the record of the last check", 1);

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct LastRun {
    pub taken_at: Option<Timestamp>,
    /// The listed members, by id.
    pub members: BTreeMap<String, ListedMember>,
    #[serde(default)]
    pub votes: VoteRule,
    /// The metrics of each etcd member, by hex id.
    pub etcd_metrics: BTreeMap<String, EtcdMetrics>,
    /// The metrics of each ZooKeeper server, by client address.
    #[serde(default)]
    pub zookeeper_metrics: BTreeMap<String, ZookeeperMetrics>,
    /// A lower revision later means that data was lost.
    #[serde(default)]
    pub highest_revision: u64,
    /// The committed index, or ZooKeeper's zxid. A lower one later means that a new log was started.
    #[serde(default)]
    pub raft_index: u64,
    /// Set if the positions are from before `taken_at`, as after a fall.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub position_seen_at: Option<Timestamp>,
    /// The last position before a recovery raised it. A rollback returns there.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub before_recovery: Option<u64>,
    #[serde(default)]
    pub cluster_id: String,
    /// The term, kept for a system that does not count its elections.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub term: Option<u64>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub departed: Vec<DepartedServer>,
    /// The samples of earlier runs, the oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub samples: Vec<Sample>,
}

impl LastRun {
    /// The source of its members; `None` if it has none.
    pub fn membership_source(&self) -> Option<MembershipSource> {
        let seen_at = self.taken_at.unwrap_or_default();
        (!self.members.is_empty()).then_some(MembershipSource::Remembered { seen_at })
    }

    /// `None` if no member is where one was then: two config files can have the same name for different clusters.
    /// Also after a recovery that has raised only the term: its position may be lower than that of the old servers.
    pub fn remember_position(&self, backend: BackendKind, members: &[Member]) -> Option<RememberedPosition> {
        let term = members.iter().filter_map(|member| member.term.known().copied()).max();
        if term.zip(self.term).is_some_and(|(now, then)| is_recovery_term(backend, now, then)) {
            return None;
        }
        let is_in_place = |member: &Member| {
            self.members.values().any(|old| match member.peer_urls.is_empty() {
                true => member.endpoint.as_ref().is_some_and(|url| old.client_urls.contains(url)),
                false => old.peer_urls == member.peer_urls,
            })
        };
        let remembered =
            RememberedPosition { position: self.raft_index, seen_at: self.find_position_time()? };
        (self.raft_index > 0 && members.iter().any(is_in_place)).then_some(remembered)
    }

    pub(crate) fn find_position_time(&self) -> Option<Timestamp> {
        self.position_seen_at.or(self.taken_at)
    }

    pub fn client_urls(&self) -> impl Iterator<Item = &String> {
        self.members.values().flat_map(|member| &member.client_urls)
    }
}

/// The part of a run that has the position of ZooKeeper, Consul or Vault. A position that has fallen does not replace the remembered
/// one, so that every check reports the fall. `now` is that of the leader.
pub(crate) fn carry_position(
    backend: BackendKind,
    last: Option<&LastRun>,
    members: &[Member],
    now: Option<u64>,
) -> impl FnOnce(LastRun) -> LastRun + use<> {
    let remembered = last.and_then(|last| last.remember_position(backend, members));
    let before = last.and_then(|last| last.before_recovery).filter(|_| remembered.is_some());
    let (raft_index, position_seen_at, before_recovery) = match (remembered, now) {
        (None, now) => (now.unwrap_or_default(), None, None),
        (Some(old), Some(now)) if !lacks_remembered(backend, old.position, now) => {
            (now, None, Some(old.position).filter(|old| is_recovery_jump(backend, now - old)).or(before))
        }
        (Some(old), Some(now))
            if is_recovery_jump(backend, old.position - now)
                && before.is_some_and(|before| !lacks_remembered(backend, before, now)) =>
        {
            (now, None, None)
        }
        (Some(old), _) => (old.position, Some(old.seen_at), before),
    };
    move |run| LastRun { raft_index, position_seen_at, before_recovery, ..run }
}

/// After a recovery, or when the operator accepts a loss: the next check remembers the position that it finds. Best effort.
pub fn forget_position(dir: &Path, target: &Target) {
    let key = state_key(target);
    if let Some(run) = load_last_run(dir, &key) {
        let run = LastRun {
            highest_revision: 0,
            raft_index: 0,
            position_seen_at: None,
            before_recovery: None,
            ..run
        };
        let _ = save_last_run(dir, &key, &run);
    }
}

pub(super) fn state_key(target: &Target) -> String {
    let key = format!("{}-{}", target.backend.name(), target.name);
    match target.describe_workload() {
        Some(workload) => format!("{key}-{}", workload.place),
        None => key,
    }
}

/// The file of this cluster, if a newer quorate wrote it. It is then neither used nor replaced.
pub fn find_newer_last_run(dir: &Path, target: &Target) -> Option<(PathBuf, NewerFormat)> {
    let path = state_file(dir, &state_key(target));
    let newer = check_version(&path).err()?;
    Some((path, newer))
}

fn check_version(path: &Path) -> Result<(), NewerFormat> {
    LAST_RUN_FORMAT.check_version(&trust::read_record(path).unwrap_or_default())
}

/// `None` if the file is missing, damaged or newer.
pub fn load_last_run(dir: &Path, key: &str) -> Option<LastRun> {
    LAST_RUN_FORMAT.parse(&trust::read_record(&state_file(dir, key)).ok()?).ok()
}

/// Replaces the file atomically: with two runs at the same time, one of them wins.
pub fn save_last_run(dir: &Path, key: &str, run: &LastRun) -> io::Result<()> {
    check_version(&state_file(dir, key)).map_err(ParseError::Newer)?;
    private::create_private_dir(dir)?;
    let mut file = io::BufWriter::new(tempfile::NamedTempFile::new_in(dir)?);
    file.write_all(&serde_json::to_vec(&LAST_RUN_FORMAT.add_version(run)).map_err(io::Error::from)?)?;
    let file = file.into_inner().map_err(io::IntoInnerError::into_error)?;
    file.persist(state_file(dir, key)).map_err(|e| e.error)?;
    Ok(())
}

/// Before a recovery: a look at the cluster that it builds replaces what is remembered of the old one. Best effort.
pub fn keep_last_run(dir: &Path, target: &Target, run_dir: &Path) {
    copy_last_run(dir, run_dir, &state_key(target));
}

/// After a recovery was undone. If nothing was kept, as after a takeover, nothing is remembered.
pub fn restore_last_run(dir: &Path, target: &Target, run_dir: &Path) {
    copy_last_run(run_dir, dir, &state_key(target));
}

fn copy_last_run(from: &Path, to: &Path, key: &str) {
    if load_last_run(from, key).is_none_or(|run| save_last_run(to, key, &run).is_err()) {
        delete_last_run(to, key);
    }
}

/// Deletes the last run of a cluster that no longer exists.
pub fn delete_last_run(dir: &Path, key: &str) {
    let path = state_file(dir, key);
    if check_version(&path).is_ok() {
        // The file may not exist.
        let _ = std::fs::remove_file(path);
    }
}

/// File names are limited to 255 bytes.
const MAX_READABLE_CHARS: usize = 100;

/// If a key has to be changed for a file name, its hash is appended: two keys never share a file.
fn state_file(dir: &Path, key: &str) -> PathBuf {
    let allowed = |c: char| c.is_ascii_alphanumeric() || matches!(c, '-' | '.');
    let mut name: String =
        key.chars().take(MAX_READABLE_CHARS).map(|c| if allowed(c) { c } else { '_' }).collect();
    if name != key {
        name = format!("{name}-{:016x}", fnv1a(key.as_bytes()));
    }
    dir.join(format!("last-run-{name}.json"))
}

/// Unlike the standard library's hasher, this is the same in every build.
fn fnv1a(bytes: &[u8]) -> u64 {
    bytes.iter().fold(0xcbf2_9ce4_8422_2325, |hash, byte| {
        (hash ^ u64::from(*byte)).wrapping_mul(0x0000_0100_0000_01b3)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn run(id: &str) -> LastRun {
        LastRun { cluster_id: id.into(), ..LastRun::default() }
    }

    #[test]
    fn a_position_is_remembered_only_for_servers_at_the_same_addresses() {
        let old = ListedMember { peer_urls: vec!["a:8300".into()], ..ListedMember::default() };
        let last = LastRun {
            taken_at: Some(Timestamp::UNIX_EPOCH),
            raft_index: 9,
            members: [("1".into(), old)].into(),
            ..run("")
        };
        let remember = |url: &str| {
            last.remember_position(
                BackendKind::Consul,
                &[Member { peer_urls: vec![url.into()], ..Member::default() }],
            )
        };
        assert_eq!((remember("a:8300").map(|earlier| earlier.position), remember("b:8300")), (Some(9), None));
    }

    #[test]
    fn a_fall_is_remembered_unless_it_is_the_rollback_of_a_recovery() {
        let members = [Member { peer_urls: vec!["a:8300".into()], ..Member::default() }];
        let follow = |positions: &[u64]| {
            let listed = ListedMember { peer_urls: vec!["a:8300".into()], ..ListedMember::default() };
            let runs = (0..).zip(positions).fold(None, |last: Option<LastRun>, (second, now)| {
                let taken_at = Timestamp::from_second(second).ok();
                let run = LastRun { taken_at, members: [("1".into(), listed.clone())].into(), ..run("") };
                Some(carry_position(BackendKind::Consul, last.as_ref(), &members, Some(*now))(run))
            });
            runs?
                .remember_position(BackendKind::Consul, &members)
                .map(|kept| (kept.position, kept.seen_at.as_second()))
        };
        assert_eq!(follow(&[100, 200]), Some((200, 1)));
        assert_eq!(follow(&[100, 200, 5, 9]), Some((200, 1)));
        assert_eq!(follow(&[200, 1 << 40, 1 << 40, 201]), Some((201, 3)));
        assert_eq!(follow(&[200, 1 << 40, 5]), Some((1 << 40, 1)));
    }

    #[test]
    fn the_position_of_old_servers_says_nothing_about_the_recovered_cluster() {
        let listed = ListedMember { peer_urls: vec!["a:8300".into()], ..ListedMember::default() };
        let (taken_at, members) = (Some(Timestamp::UNIX_EPOCH), [("1".into(), listed)].into());
        let last = LastRun { taken_at, members, raft_index: 272, term: Some(3), ..run("") };
        let is_remembered = |term| {
            let term = crate::facts::Observed::Known(term);
            let member = Member { peer_urls: vec!["a:8300".into()], term, ..Member::default() };
            last.remember_position(BackendKind::Vault, &[member]).is_some()
        };
        assert_eq!([4, 300_000_000].map(is_remembered), [true, false]);
    }

    #[test]
    fn loads_what_was_saved_and_ignores_damaged_files() {
        let dir = tempfile::tempdir().expect("a temporary directory");
        let dir = dir.path().join("made/on/demand");
        assert!(load_last_run(&dir, "a").is_none());
        save_last_run(&dir, "a", &run("c1")).expect("saves");
        save_last_run(&dir, "a", &run("c2")).expect("replaces");
        assert_eq!(load_last_run(&dir, "a").expect("loads").cluster_id, "c2");
        let left = std::fs::read_dir(&dir).expect("lists").count();
        assert_eq!(left, 1, "no temporary file stays");
        for damage in ["", "{\"members\":", "[]", "\0\0"] {
            std::fs::write(state_file(&dir, "a"), damage).expect("writes");
            assert!(load_last_run(&dir, "a").is_none(), "{damage:?}");
        }
    }

    #[test]
    fn a_copy_replaces_what_is_there_also_with_nothing() {
        let (state, kept) = (tempfile::tempdir().expect("made"), tempfile::tempdir().expect("made"));
        let (state, kept) = (state.path(), kept.path());
        save_last_run(state, "a", &run("old")).expect("saves");
        copy_last_run(state, kept, "a");
        for key in ["a", "b"] {
            save_last_run(state, key, &run("new")).expect("saves");
            copy_last_run(kept, state, key);
        }
        assert_eq!(load_last_run(state, "a").expect("loads").cluster_id, "old");
        assert!(load_last_run(state, "b").is_none());
    }

    #[test]
    fn a_newer_file_is_not_used_replaced_or_deleted() {
        let dir = tempfile::tempdir().expect("a temporary directory");
        let path = state_file(dir.path(), "a");
        save_last_run(dir.path(), "a", &run("c1")).expect("saves");
        let newer = std::fs::read_to_string(&path).expect("reads").replace("\"format\":1", "\"format\":2");
        std::fs::write(&path, &newer).expect("writes");
        assert!(load_last_run(dir.path(), "a").is_none());
        assert!(save_last_run(dir.path(), "a", &run("c2")).is_err());
        delete_last_run(dir.path(), "a");
        assert_eq!(std::fs::read_to_string(&path).expect("reads"), newer);
    }

    #[test]
    fn only_the_user_can_read_the_state() {
        use std::os::unix::fs::PermissionsExt;
        let dir = tempfile::tempdir().expect("a temporary directory");
        let dir = dir.path().join("state/quorate");
        save_last_run(&dir, "a", &run("c1")).expect("saves");
        let mode = |path: &Path| std::fs::metadata(path).expect("is there").permissions().mode() & 0o777;
        assert_eq!((mode(&dir), mode(&state_file(&dir, "a"))), (0o700, 0o600));
    }

    #[test]
    fn an_unwritable_directory_is_an_error() {
        let file = tempfile::NamedTempFile::new().expect("a temporary file");
        assert!(save_last_run(&file.path().join("below"), "a", &run("c1")).is_err());
    }

    #[test]
    fn different_keys_never_share_a_file() {
        let dir = Path::new("/d");
        assert_eq!(state_file(dir, "etcd-prod"), Path::new("/d/last-run-etcd-prod.json"));
        assert_ne!(state_file(dir, "etcd-a:1"), state_file(dir, "etcd-a_1"));
        let (long, longer) = ("x".repeat(300), "x".repeat(301));
        assert_ne!(state_file(dir, &long), state_file(dir, &longer));
        assert!(state_file(dir, &long).file_name().is_some_and(|n| n.len() < 200));
        assert!(state_file(dir, "../../etc/x").parent() == Some(dir));
    }

    #[test]
    fn two_writers_at_once_leave_one_whole_file() {
        let dir = tempfile::tempdir().expect("a temporary directory");
        std::thread::scope(|scope| {
            for id in ["c1", "c2", "c3"] {
                let dir = dir.path();
                scope.spawn(move || {
                    (0..50).try_for_each(|_| save_last_run(dir, "a", &run(id))).expect("saves");
                });
            }
        });
        assert!(load_last_run(dir.path(), "a").is_some());
    }
}
