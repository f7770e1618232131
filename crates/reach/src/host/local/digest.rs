//! SHA-256 of a file, with the implementation of the TLS provider, which is fast in every build.

use super::super::error::PathError;
use super::files::{check_deadline, open_regular};
use crate::deadline::Deadline;
use crate::value::format_hex;
use std::io::{self, Read};
use std::path::Path;

pub(super) fn hash_file(path: &Path, deadline: Deadline) -> Result<String, PathError> {
    let mut file = open_regular(path)?;
    let suite = rustls::crypto::aws_lc_rs::cipher_suite::TLS13_AES_128_GCM_SHA256;
    let suite = suite.tls13().ok_or_else(|| io::Error::other("this build has no SHA-256"))?;
    let mut hash = suite.common.hash_provider.start();
    let mut buffer = vec![0; 1 << 20];
    loop {
        check_deadline(deadline)?;
        match file.read(&mut buffer)? {
            0 => break,
            count => hash.update(&buffer[..count]),
        }
    }
    Ok(format_hex(hash.finish().as_ref()))
}
