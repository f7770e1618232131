//! Operations of a machine that its own programs do.

use std::ffi::OsString;
use std::path::{Path, PathBuf};

pub(super) fn read_range(path: &Path, offset: u64, length: u64) -> Vec<OsString> {
    let flags = "iflag=skip_bytes,count_bytes,fullblock,nofollow,nonblock".to_owned();
    call_dd("if=", path, &[format!("skip={offset}"), format!("count={length}"), flags])
}

pub(super) fn write_range(path: &Path, offset: u64) -> Vec<OsString> {
    let flags = ["oflag=seek_bytes,nofollow,nonblock", "conv=notrunc,nocreat,fsync"].map(str::to_owned);
    call_dd("of=", path, &[&[format!("seek={offset}")], &flags[..]].concat())
}

pub(super) fn link_trees(paths: &[PathBuf], dir: &Path) -> Vec<OsString> {
    let paths = paths.iter().map(PathBuf::as_path).chain([dir]).map(Into::into);
    ["cp".into(), "-al".into()].into_iter().chain(paths).collect()
}

fn call_dd(operand: &str, path: &Path, options: &[String]) -> Vec<OsString> {
    let mut file = OsString::from(operand);
    file.push(path);
    let start = ["dd".into(), file, "bs=524288".into(), "status=none".into()];
    start.into_iter().chain(options.iter().map(Into::into)).collect()
}
