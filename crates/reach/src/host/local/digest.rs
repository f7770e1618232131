//! SHA-256 of a file.

use super::super::error::PathError;
use super::files::{check_deadline, open_regular};
use crate::deadline::Deadline;
use crate::format::sha256::Sha256;
use crate::value::format_hex;
use std::io::Read;
use std::path::Path;

pub(super) fn hash_file(path: &Path, deadline: Deadline) -> Result<String, PathError> {
    let mut file = open_regular(path)?;
    let mut hash = Sha256::new();
    let mut buffer = vec![0; 1 << 20];
    loop {
        check_deadline(deadline)?;
        match file.read(&mut buffer)? {
            0 => break,
            count => hash.update(&buffer[..count]),
        }
    }
    Ok(format_hex(&hash.finalize()))
}
