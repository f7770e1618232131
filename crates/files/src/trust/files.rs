//! Files are opened here and nowhere else (`.clippy.toml` holds that): a path may come from a process, a settings file or
//! a stranger, and name a pipe that never answers, a device that never ends, or a file that fills the memory.

use crate::os;
use rustix::fs::{FileType, Mode, OFlags, fstat, open};
use rustix::io::Errno;
use std::fs::File;
use std::io::{self, ErrorKind, Read};
use std::os::unix::fs::FileTypeExt;
use std::path::{Path, PathBuf};

/// Bytes of a settings file, a key or a certificate bundle; real ones have some hundred kilobytes at most.
pub const SETTINGS_LIMIT: u64 = 4 << 20;

/// Bytes of a file that quorate wrote itself, such as a journal or recorded facts.
pub const RECORD_LIMIT: u64 = 1 << 30;

const PAGE_BYTES: u64 = 64 << 10;

/// Opens a regular file for reading, without waiting. Nothing else is opened: opening a device can have an effect.
pub fn open_regular(path: &Path) -> io::Result<File> {
    let reading = OFlags::RDONLY | OFlags::NONBLOCK | OFlags::CLOEXEC;
    let found = open(path, os::ENTRY_ONLY | OFlags::CLOEXEC, Mode::empty())?;
    require_regular(FileType::from_raw_mode(fstat(&found)?.st_mode))?;
    match os::reopen(&found, reading) {
        Ok(file) => Ok(File::from(file)),
        // Without /proc, the file has to be opened by its name.
        Err(Errno::NOENT) => {
            let file = open(path, reading, Mode::empty())?;
            require_regular(FileType::from_raw_mode(fstat(&file)?.st_mode))?;
            Ok(File::from(file))
        }
        Err(error) => Err(error.into()),
    }
}

fn require_regular(kind: FileType) -> io::Result<()> {
    match kind {
        FileType::RegularFile => Ok(()),
        FileType::Directory => Err(io::Error::new(ErrorKind::IsADirectory, "not a regular file")),
        _ => Err(io::Error::new(ErrorKind::InvalidInput, "not a regular file")),
    }
}

/// Opens a directory, to sync or to lock it.
pub fn open_directory(path: &Path) -> io::Result<File> {
    let flags = OFlags::RDONLY | OFlags::DIRECTORY | OFlags::CLOEXEC;
    Ok(File::from(open(path, flags, Mode::empty())?))
}

/// Reads a whole regular file; one of more than `limit` bytes is an error.
pub fn read_limited(path: &Path, limit: u64) -> io::Result<Vec<u8>> {
    read_to_limit(open_regular(path)?, limit)
}

/// Reads a settings file, or one of the kernel.
pub fn read_text(path: impl AsRef<Path>) -> io::Result<String> {
    parse_utf8(read_limited(path.as_ref(), SETTINGS_LIMIT)?)
}

/// Reads a file of Java's properties, in which each byte is one character.
pub fn read_properties(path: impl AsRef<Path>) -> io::Result<String> {
    Ok(read_limited(path.as_ref(), SETTINGS_LIMIT)?.into_iter().map(char::from).collect())
}

/// Reads a file that quorate wrote itself.
pub fn read_record(path: &Path) -> io::Result<Vec<u8>> {
    read_limited(path, RECORD_LIMIT)
}

/// Reads a file that the user named on the command line: also a pipe that the shell opened for us, as in
/// `--password-file <(pass show etcd)`. A named pipe is refused: it might never answer.
pub fn read_given(path: &Path, limit: u64) -> io::Result<Vec<u8>> {
    if !is_open_pipe(path) {
        return read_limited(path, limit);
    }
    read_to_limit(File::from(open(path, OFlags::RDONLY | OFlags::CLOEXEC, Mode::empty())?), limit)
}

/// Whether a path leads to a pipe that this process has open, as `/dev/stdin` and `/dev/fd/63` do.
pub(super) fn is_open_pipe(path: &Path) -> bool {
    const MOST_LINKS: usize = 8;
    let mut path: PathBuf = path.to_owned();
    for _ in 0..MOST_LINKS {
        let Ok(target) = path.read_link() else {
            // On macOS, the entries of that directory are not links.
            return path.parent() == Some(Path::new("/dev/fd"))
                && path.metadata().is_ok_and(|about| about.file_type().is_fifo());
        };
        if target.to_string_lossy().starts_with("pipe:[") {
            return true;
        }
        path = path.parent().unwrap_or(Path::new("/")).join(target);
    }
    false
}

/// Reads the rest of an open file; one of more than `limit` bytes is an error.
pub fn read_to_limit(mut file: File, limit: u64) -> io::Result<Vec<u8>> {
    let too_large = || io::Error::new(ErrorKind::FileTooLarge, format!("larger than {limit} bytes"));
    let about = file.metadata()?;
    let expected = if about.is_file() {
        about.len().saturating_sub(io::Seek::stream_position(&mut file).unwrap_or(0))
    } else {
        0
    };
    // Files of /proc and /sys report a size of 0 or of a page, whatever they have.
    if expected > limit.max(PAGE_BYTES) {
        return Err(too_large());
    }
    let mut bytes = Vec::with_capacity(usize::try_from(expected).unwrap_or_default().saturating_add(1));
    file.take(limit.saturating_add(1)).read_to_end(&mut bytes)?;
    if bytes.len() as u64 > limit {
        return Err(too_large());
    }
    Ok(bytes)
}

/// The text of a file that has to be text.
pub fn parse_utf8(bytes: Vec<u8>) -> io::Result<String> {
    String::from_utf8(bytes).map_err(|_| io::Error::new(ErrorKind::InvalidData, "it is not UTF-8 text"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::os::fd::AsRawFd;
    use std::process::{Command, Stdio};

    #[test]
    fn an_oversized_file_is_not_read() {
        let mut file = tempfile::tempfile().expect("a file");
        file.set_len(2 << 20).expect("it grows");
        let error = read_to_limit(file.try_clone().expect("a copy"), 1 << 20).expect_err("too large");
        assert_eq!(
            (error.kind(), io::Seek::stream_position(&mut file).ok()),
            (ErrorKind::FileTooLarge, Some(0))
        );
    }

    #[test]
    fn only_regular_files_are_opened_and_nothing_is_waited_for() {
        let dir = tempfile::tempdir().expect("a directory");
        let pipe = dir.path().join("pipe");
        assert!(Command::new("mkfifo").arg(&pipe).status().expect("mkfifo runs").success());
        for path in [&pipe, Path::new("/dev/zero"), Path::new("/dev/null")] {
            let error = open_regular(path).expect_err("not opened");
            assert_eq!(error.to_string(), "not a regular file", "{}", path.display());
            assert!(read_given(path, 10).is_err(), "{}", path.display());
        }
        assert_eq!(open_regular(dir.path()).expect_err("a directory").kind(), ErrorKind::IsADirectory);
        assert_eq!(open_regular(&dir.path().join("none")).expect_err("absent").kind(), ErrorKind::NotFound);
        assert!(open_directory(dir.path()).is_ok() && open_directory(&pipe).is_err());
    }

    #[test]
    fn a_file_above_the_limit_is_an_error() {
        let dir = tempfile::tempdir().expect("a directory");
        let path = dir.path().join("f");
        std::fs::write(&path, "12345").expect("written");
        assert_eq!(read_limited(&path, 5).expect("read"), b"12345");
        let error = read_limited(&path, 4).expect_err("too large");
        assert_eq!(error.to_string(), "larger than 4 bytes");
        // Files of the kernel say that they are empty.
        assert!(read_text("/proc/self/status").expect("read").contains("Uid:"));
    }

    #[test]
    fn a_pipe_of_the_shell_is_read_to_its_end() {
        let mut child = Command::new("sh");
        child.args(["-c", "sleep 0.1; echo secret"]).stdout(Stdio::piped());
        let mut child = child.spawn().expect("it starts");
        let pipe = child.stdout.take().expect("a pipe");
        let path = PathBuf::from(format!("/dev/fd/{}", pipe.as_raw_fd()));
        assert_eq!(read_given(&path, 100).expect("read"), b"secret\n");
        child.wait().expect("ended");
    }

    #[test]
    #[cfg(target_os = "linux")]
    fn procfs_core_refuses_a_file_for_one_odd_line() {
        use crate::procfs::{find_effective_id, find_number};
        use procfs_core::FromRead;
        use procfs_core::process::{Limits, Status};
        let status = read_record(Path::new("/proc/self/status")).expect("readable");
        let renamed = [b"Name:\t\xff\n", &status[..]].concat();
        assert!(Status::from_read(&renamed[..]).is_err());
        assert_eq!(find_effective_id(&renamed, "Uid:"), Some(rustix::process::geteuid().as_raw()));

        let limits = read_text("/proc/self/limits").expect("readable");
        let cut = &limits.as_bytes()[..limits.find("Max realtime timeout").expect("the last line")];
        assert!(Limits::from_read(cut).is_err());
        assert!(find_number(cut, "Max open files").is_some());
    }
}
