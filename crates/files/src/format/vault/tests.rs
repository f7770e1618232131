use super::snapshot::StorageEntry;
use super::*;
use crate::facts::{ConsulStoredServer, LogPosition};
use crate::format::bbolt::{Database, GrowingDatabase, TreeBuilder, build_database_file};
use crate::format::raft::tar::handmade::encode_file;
use crate::value::format_hex;
use prost::Message;
use sha2::{Digest, Sha256};
use std::collections::BTreeMap;
use std::io::{Cursor, Write};

fn encode_state(secrets: usize, lock: &str) -> Vec<u8> {
    let core = [
        ("core/keyring", "k"),
        ("core/lock", lock),
        ("core/seal-config", r#"{"type":"shamir","secret_shares":5,"secret_threshold":3}"#),
    ];
    let secrets =
        (0..secrets).map(|number| (format!("logical/mount/payroll-{number:06}"), "v".repeat(number % 9000)));
    let entries = core.into_iter().map(|(key, value)| (key.to_owned(), value.to_owned())).chain(secrets);
    entries
        .flat_map(|(key, value)| {
            StorageEntry { key: key.into(), value: value.into() }.encode_length_delimited_to_vec()
        })
        .collect()
}

fn pack(state: &[u8], sealed_sums: &[u8]) -> Vec<u8> {
    let meta = format!(r#"{{"ID":"bolt-snapshot","Index":7,"Term":2,"Size":{}}}"#, state.len());
    let sums = format!(
        "{}  meta.json\n{}  state.bin\n",
        format_hex(&Sha256::digest(&meta)),
        format_hex(&Sha256::digest(state))
    );
    let mut packed = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::none());
    for (name, content) in [
        ("meta.json", meta.as_bytes()),
        ("state.bin", state),
        ("SHA256SUMS", sums.as_bytes()),
        ("SHA256SUMS.sealed", sealed_sums),
    ] {
        packed.write_all(&encode_file(name, b'0', content)).expect("memory");
    }
    packed.write_all(&[0; 1024]).expect("memory");
    packed.finish().expect("memory")
}

#[test]
fn a_built_database_has_the_entries_of_its_snapshot() {
    let archive = pack(&encode_state(5000, "n1"), b"sealed");
    let (saved, damages) = read_archive(&archive).expect("an archive");
    assert_eq!((damages.first, saved.entries.total.count, saved.index), (vec![], 5003, 7));
    assert_eq!(saved.seal.as_ref().expect("a seal").describe_keys(), "3 of its 5 unseal keys");
    assert!(!format!("{saved:?}").contains("payroll"));

    let servers =
        vec![ConsulStoredServer { id: "n1".into(), name: None, address: "a:8201".into(), voter: true }];
    let position = AppliedPosition { term: 9, index: 100, servers };
    let mut file = Cursor::new(Vec::new());
    build_database(&archive, &saved.sha256, &position, &[], &mut file).expect("a database");
    let database = Database::open(file.get_ref()).expect("bbolt");
    let (built, damages) = read_database(&database);
    assert_eq!((damages.first, built.fingerprint, built.entries), (vec![], saved.fingerprint, saved.entries));
    assert_eq!(read_position(&database), Ok(position.clone()));
    assert!(build_database(&archive, "another", &position, &[], &mut Cursor::new(Vec::new())).is_err());
}

#[test]
fn damage_with_right_checksums_is_found() {
    let state = encode_state(3, "n1");
    let cases: [(&[u8], &[u8], &str); 4] = [
        (&state, b"", "SHA256SUMS.sealed"),
        (&state[..state.len() - 1], b"sealed", "is cut"),
        (&state.repeat(2), b"sealed", "order"),
        (&[0xff; 9], b"sealed", "no length"),
    ];
    for (state, sealed_sums, expected) in cases {
        let (_, damages) = read_archive(&pack(state, sealed_sums)).expect("an archive");
        assert!(damages.first[0].what.contains(expected), "{damages:?}");
    }
}

#[test]
fn an_election_leaves_the_fingerprint() {
    let read = |secrets, lock| {
        read_archive(&pack(&encode_state(secrets, lock), b"sealed")).expect("an archive").0.fingerprint
    };
    assert_eq!(read(3, "n1"), read(3, "n2"));
    assert_ne!(read(3, "n1"), read(4, "n1"));
}

#[test]
fn repeated_blocks_stay_apart_in_hcl_and_json() {
    let hcl = r#"
        listener "tcp" { address = "127.0.0.1:8100" tls_disable = 1 }
        listener "tcp" { address = "[::]:8200" telemetry { unauthenticated_metrics_access = true } }
        storage "raft" {
          retry_join { leader_api_addr = "https://a:8200" } # path = "/old"
          retry_join { auto_join = "provider=aws" }
          path = "/data"
          node_id = "a"
        }
        seal "awskms" { disabled = "true" }
        api_addr = "https://b:8200""#;
    let json = r#"{"listener": [{"tcp": {"address": "127.0.0.1:8100", "tls_disable": true}}, {"tcp": [{"address": "[::]:8200"}]}],
        "storage": {"raft": {"retry_join": [{"leader_api_addr": "https://a:8200"}, {"auto_join": "x"}], "path": "/data"}},
        "api_addr": "https://b:8200"}"#;
    let variables = BTreeMap::from([("BAO_RAFT_NODE_ID".to_owned(), "b".to_owned())]);
    let [settings, same] = [hcl, json].map(|text| VaultSettings::parse(&[text.to_owned()], &variables));
    assert_eq!(settings, same);
    assert_eq!(
        settings.listeners.iter().map(|listener| listener.uses_tls).collect::<Vec<_>>(),
        [false, true]
    );
    assert_eq!(
        (settings.path.as_deref(), settings.node_id.as_deref(), settings.joins.len()),
        (Some("/data"), Some("b"), 2)
    );
    assert_eq!((settings.api_address.as_deref(), settings.seal), (Some("https://b:8200"), None));
}

#[test]
fn a_secret_is_not_taken_for_the_probe() {
    assert!(!super::is_housekeeping("logical/1/quorate.probe"));
    assert!(super::is_housekeeping(&format!("logical/1/2/{}", super::PROBE_KEY)));
}

#[test]
fn what_an_idle_server_writes_is_not_a_write_of_a_client() {
    for (path, is_own) in [
        ("sys/billing/local/2027/01/metricsLastUpdatedAt/", true),
        ("sys/billing/replicated/2027/01/maxKvCounts/", true),
        ("core/login/lockedUsers/root/auth_userpass_1/alice", true),
        ("auth/43b63a28/salt", true),
        ("sys/billing/config", false),
        ("auth/43b63a28/role/salt", false),
        ("logical/43b63a28/salt", false),
        ("logical/43b63a28/sys/billing/local/2027", false),
    ] {
        assert_eq!(super::is_housekeeping(path), is_own, "{path}");
    }
}

/// The operations of one entry of the log.
type LoggedCommand<'a> = &'a [(u32, &'a str, &'a str)];

/// The only voter has applied entry 2, and has `logical/a` with the value `stored`. Returns the fingerprint of the result.
fn salvage_with_log(commands: &[LoggedCommand<'_>]) -> ([u8; 32], crate::facts::SalvageLoss) {
    use crate::format::raft::msgpack::{encode_bytes, encode_map, encode_number};
    let archive = pack(&encode_state_with("stored"), b"sealed");
    let sha256 = read_archive(&archive).expect("an archive").0.sha256;
    let mut database = Cursor::new(Vec::new());
    let alone = crate::facts::ConsulStoredServer { id: "n1".into(), voter: true, ..Default::default() };
    let position = AppliedPosition { term: 1, index: 2, servers: vec![alone] };
    build_database(&archive, &sha256, &position, &[], &mut database).expect("a database");
    let encode_entry = |(command, index): (&LoggedCommand<'_>, u64)| {
        let operations = command.iter().map(|&(op_type, key, value)| log::LogOperation {
            op_type,
            key: key.into(),
            value: value.into(),
        });
        let data = log::LogData { operations: operations.collect() }.encode_to_vec();
        let fields = [("Index", index), ("Term", 1), ("Type", 0)].map(|(name, n)| (name, encode_number(n)));
        (index.to_be_bytes(), encode_map(&[&fields[..], &[("Data", encode_bytes(&data))]].concat()))
    };
    let (empty, mut raft_db) = (build_database_file(4096, &[(b"conf", &[]), (b"logs", &[])]), Vec::new());
    let mut growing =
        GrowingDatabase::begin_copy(&Database::open(&empty).expect("bbolt"), &mut raft_db).expect("a copy");
    let mut entries = TreeBuilder::default();
    for (key, value) in commands.iter().zip(1..).map(encode_entry) {
        growing.add_record(&mut entries, &key, &value).expect("memory");
    }
    growing.set_bucket(b"logs", &entries).expect("memory");
    let metas = growing.commit_with_empty_freelist().expect("memory").0;
    raft_db[..metas.len()].copy_from_slice(&metas);
    let log = crate::format::raft::rescue::RescuedRaftLog::from_raft_db(&raft_db);
    assert_eq!(log.find_run_end(LogPosition { index: 0, term: 0 }), commands.len() as u64);
    let salvage = VaultSalvage::examine(database.get_ref(), log, false).expect("read").expect("a state");
    let mut result = Vec::new();
    salvage.write_archive(&mut result).expect("memory");
    (read_archive(&result).expect("an archive").0.fingerprint, salvage.verdict.loss)
}

fn encode_state_with(value: &str) -> Vec<u8> {
    let more = [("logical/a", value), ("sys/token", "t")].map(|(key, value)| {
        StorageEntry { key: key.into(), value: value.into() }.encode_length_delimited_to_vec()
    });
    [encode_state(0, "n1"), more.concat()].concat()
}

#[test]
fn a_transaction_of_openbao_is_not_taken_for_a_write_that_succeeded() {
    use crate::facts::KeyDoubt;
    let fingerprint =
        |value| read_archive(&pack(&encode_state_with(value), b"sealed")).expect("an archive").0.fingerprint;
    let put = |value| [(log::PUT, "logical/a", value)];
    let transaction =
        |value| [(64, "", ""), (16, "logical/a", "hash"), (log::PUT, "logical/a", value), (128, "", "")];
    for applied in [[&put("stored")[..], &transaction("failed")], [&put("older"), &transaction("stored")]] {
        let (result, loss) = salvage_with_log(&applied);
        assert!(result == fingerprint("stored") && loss.is_empty(), "{applied:?}: {loss:?}");
    }
    let (_, loss) = salvage_with_log(&[&[], &put("stored"), &transaction("unknown")]);
    let doubts: Vec<_> = loss.keys.iter().map(|one| (one.key.as_str(), one.why)).collect();
    assert_eq!(doubts, [("logical/a", KeyDoubt::UnclearRequest)]);
    let (result, loss) = salvage_with_log(&[&[], &put("stored"), &transaction("unknown"), &put("last")]);
    assert!(result == fingerprint("last") && loss.is_empty(), "{loss:?}");
}
