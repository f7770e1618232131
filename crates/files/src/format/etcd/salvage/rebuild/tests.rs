use super::*;
use std::io::Read;

/// The choice among bases only weighs their losses, so each of them has to be right.
#[test]
fn no_basis_replays_wrongly_after_a_gap_in_a_log_that_begins_empty() {
    let packed: &[u8] = include_bytes!("../../../../../../../tests/data/etcd/compacted-gap.tgz");
    let mut archive = tar::Archive::new(flate2::read::GzDecoder::new(packed));
    let mut files = [Vec::new(), Vec::new()];
    for (entry, file) in archive.entries().expect("an archive").zip(&mut files) {
        entry.expect("an entry").read_to_end(file).expect("its content");
    }
    let [database, log] = &files;
    let log = JoinedLog::join(vec![rescue_log(&[LogSegment { sequence: 0, first_index: 0, source: log }])]);
    let remains = EtcdRemains { databases: vec![database], ..EtcdRemains::default() };
    let evidence = Evidence::gather(&remains, log).expect("the files are read");
    assert!(evidence.log.begins_empty);

    let (key, true_revision) = ("/registry/secrets/old/s455", 1082);
    let mut floors = Vec::new();
    for basis in evidence.list_bases() {
        let (basis, outcome) = evidence.try_basis(basis).expect("an outcome");
        let is_doubted = outcome.loss.keys.iter().any(|doubtful| doubtful.key == key);
        let replayed = outcome.added.values().rfind(|change| change.key == key.as_bytes());
        assert!(
            is_doubted || replayed.map(|change| change.revision.main) == Some(true_revision),
            "{basis:?}"
        );
        floors.push(basis.floor);
    }
    assert!(floors.contains(&878), "the compaction before the last is tried: {floors:?}");
}
