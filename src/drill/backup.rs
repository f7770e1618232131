//! What the evidence of a drill says about a backup of the user.

use super::report::RestoredBackup;
use crate::failure::Failure;
use crate::format::sha256::Sha256;
use crate::offline::read_manifest;
use crate::repository::RebuiltMoment;
use crate::trust;
use crate::value::{format_hex, format_rfc3339};
use std::io::BufRead;
use std::path::Path;

/// `path` is its plain content, and `name` what the user calls it.
pub fn describe_backup(
    name: String,
    path: &Path,
    rebuilt: Option<&RebuiltMoment>,
) -> Result<RestoredBackup, Failure> {
    let manifest = read_manifest(path).map_err(Failure::failed)?;
    let sha256 = match &manifest {
        Some(manifest) => Some(manifest.content.sha256.clone()),
        None => path.is_file().then(|| hash_file(path)).transpose()?,
    };
    let rebuilt = rebuilt.map(|rebuilt| format_rfc3339(rebuilt.moment.time));
    Ok(RestoredBackup { name, sha256, moment: rebuilt.or(manifest.map(|manifest| manifest.taken_at)) })
}

fn hash_file(path: &Path) -> std::io::Result<String> {
    let (mut file, mut hash) = (std::io::BufReader::new(trust::open_regular(path)?), Sha256::new());
    while let chunk @ [_, ..] = file.fill_buf()? {
        let length = chunk.len();
        hash.update(chunk);
        file.consume(length);
    }
    Ok(format_hex(&hash.finalize()))
}
