//! Files with secrets and certificates that the user gives: a path, `-` for standard input, or a pipe such as `<(…)`.
//! Standard input and pipes can be read only once, so their content is kept for as long as the process runs.

use crate::trust;
use std::collections::BTreeMap;
use std::fmt;
use std::fs::{File, Metadata};
use std::io;
use std::os::fd::AsFd;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};

/// Bytes that a file of this kind may have: the CA bundles of whole systems have less than one megabyte.
const MAX_INPUT_BYTES: u64 = 16 << 20;

/// What an input is needed for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum InputPurpose {
    Password,
    Token,
    /// Certificates or a key, and what errors call them. One input may hold both.
    Certificates(&'static str),
    StorePassword,
    Jaas,
    Keytab,
    /// The settings of Vault's seal service.
    Seal,
    /// Private keys of age.
    Identity,
    Recipients,
}

impl fmt::Display for InputPurpose {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            InputPurpose::Password => "password",
            InputPurpose::Token => "token",
            InputPurpose::Certificates(what) => what,
            InputPurpose::StorePassword => "password of a key store",
            InputPurpose::Jaas => "JAAS configuration",
            InputPurpose::Keytab => "keytab",
            InputPurpose::Seal => "seal configuration",
            InputPurpose::Identity => "identity",
            InputPurpose::Recipients => "list of recipients",
        })
    }
}

/// An input that cannot be read a second time.
struct CachedInput {
    purpose: InputPurpose,
    content: Vec<u8>,
}

/// By device and inode: `-`, `/dev/stdin` and `/dev/fd/0` are one input.
static CACHED_INPUTS: Mutex<BTreeMap<(u64, u64), CachedInput>> = Mutex::new(BTreeMap::new());

/// Whether the path means standard input.
pub fn is_stdin(path: &Path) -> bool {
    path == Path::new("-")
}

/// `~/` is the home directory also where no shell has replaced it: in a config file, or after `--option=`.
pub fn expand_home(path: &Path) -> PathBuf {
    let below_home = path.strip_prefix("~").ok().and_then(|rest| Some(std::env::home_dir()?.join(rest)));
    below_home.unwrap_or_else(|| path.to_owned())
}

/// Reads an input. One that can be read only once is not given out for two purposes: a password must not be sent where a
/// token is meant.
pub fn read_input(path: &Path, purpose: InputPurpose) -> io::Result<Vec<u8>> {
    if is_stdin(path) {
        let stdin = File::from(io::stdin().as_fd().try_clone_to_owned()?);
        return read_once(&stdin.metadata()?, purpose, || trust::read_to_limit(stdin, MAX_INPUT_BYTES));
    }
    let path = &expand_home(path);
    let about = std::fs::metadata(path)?;
    if about.is_file() {
        return trust::read_given(path, MAX_INPUT_BYTES);
    }
    read_once(&about, purpose, || trust::read_given(path, MAX_INPUT_BYTES))
}

fn read_once(
    about: &Metadata,
    purpose: InputPurpose,
    read: impl FnOnce() -> io::Result<Vec<u8>>,
) -> io::Result<Vec<u8>> {
    let mut all = CACHED_INPUTS.lock().unwrap_or_else(PoisonError::into_inner);
    let id = (about.dev(), about.ino());
    if let Some(kept) = all.get(&id) {
        if std::mem::discriminant(&kept.purpose) == std::mem::discriminant(&purpose) {
            return Ok(kept.content.clone());
        }
        let message = format!(
            "the same standard input or pipe was already read as the {}, and it can be read only once",
            kept.purpose
        );
        return Err(io::Error::new(io::ErrorKind::InvalidInput, message));
    }
    let content = read()?;
    all.insert(id, CachedInput { purpose, content: content.clone() });
    Ok(content)
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::io::Write;
    use std::os::fd::AsRawFd;

    #[test]
    fn a_pipe_is_read_once_and_only_for_one_purpose() {
        let (reader, mut writer) = io::pipe().expect("a pipe");
        writer.write_all(b"secret").expect("written");
        drop(writer);
        // This is the path, as the shell names it in `--password-file <(pass show etcd)`.
        let pipe = PathBuf::from(format!("/dev/fd/{}", reader.as_raw_fd()));
        assert_eq!(read_input(&pipe, InputPurpose::Password).expect("is read"), b"secret");
        assert_eq!(read_input(&pipe, InputPurpose::Password).expect("is kept"), b"secret");
        let refused = read_input(&pipe, InputPurpose::Token).expect_err("another purpose").to_string();
        assert!(refused.contains("already read as the password"), "{refused}");
    }

    #[test]
    fn files_are_read_again_and_endless_input_is_refused() {
        let dir = tempfile::tempdir().expect("a directory");
        let file = dir.path().join("file");
        for text in ["one", "two"] {
            std::fs::write(&file, text).expect("written");
            assert_eq!(read_input(&file, InputPurpose::Token).expect("is read"), text.as_bytes());
        }
        assert!(read_input(Path::new("/dev/zero"), InputPurpose::Token).is_err());
    }
}
