//! Numbers that a Linux host or a helper reports. This machine may be no Linux, and give them another meaning.

use rustix::io::Errno;
use std::io;

/// `st_dev`, as makedev(3) of glibc encodes it.
pub fn join_device(major: u32, minor: u32) -> u64 {
    let major = u64::from(major);
    let minor = u64::from(minor);
    (major & !0xfff) << 32 | (minor & !0xff) << 12 | (major & 0xfff) << 8 | minor & 0xff
}

/// The major and the minor number.
pub fn split_device(device: u64) -> (u64, u64) {
    (device >> 32 & 0xffff_f000 | device >> 8 & 0xfff, device >> 12 & 0xffff_ff00 | device & 0xff)
}

pub fn decode_linux_error(number: i32) -> io::Error {
    match translate_error(number) {
        Some(errno) => errno.into(),
        None if super::IS_LINUX => io::Error::from_raw_os_error(number),
        None => io::Error::other(format!("error number {number} of Linux")),
    }
}

fn translate_error(number: i32) -> Option<Errno> {
    Some(match number {
        // These numbers are the same on every Unix.
        1..=10 | 12..=34 => Errno::from_raw_os_error(number),
        11 => Errno::AGAIN,
        36 => Errno::NAMETOOLONG,
        37 => Errno::NOLCK,
        38 => Errno::NOSYS,
        39 => Errno::NOTEMPTY,
        40 => Errno::LOOP,
        95 => Errno::OPNOTSUPP,
        104 => Errno::CONNRESET,
        110 => Errno::TIMEDOUT,
        111 => Errno::CONNREFUSED,
        116 => Errno::STALE,
        122 => Errno::DQUOT,
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_numbers_are_those_of_linux() {
        for (major, minor) in [(0, 45), (254, 1), (259, 70_000), (u32::MAX, 0), (0, u32::MAX)] {
            let device = rustix::fs::makedev(major, minor);
            assert_eq!(join_device(major, minor), device);
            assert_eq!(split_device(device), (major.into(), minor.into()));
        }
        for number in 1..140 {
            assert_eq!(decode_linux_error(number).raw_os_error(), Some(number));
        }
    }
}
