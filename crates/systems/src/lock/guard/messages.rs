//! What quorate and its guard write to each other: one line for each message.

use super::GuardReport;
use crate::lock::deadline::BootTime;
use std::ffi::{OsStr, OsString};
use std::os::unix::ffi::OsStrExt;
use std::time::Duration;

/// Before all other messages. A word cannot contain a NUL.
pub(super) fn encode_command(argv: &[OsString]) -> Vec<u8> {
    argv.iter().map(|word| word.as_bytes()).collect::<Vec<_>>().join(&0)
}

pub(super) fn decode_command(bytes: &[u8]) -> Vec<OsString> {
    bytes.split(|byte| *byte == 0).map(|word| OsStr::from_bytes(word).to_owned()).collect()
}

/// A message from quorate to the guard.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Order {
    /// The lock was renewed.
    StopBy(BootTime),
    /// A signal for the command.
    Signal(i32),
    /// The lock is lost.
    End,
    /// The command and all that it started, now.
    Kill,
}

impl Order {
    pub(super) fn to_line(self) -> String {
        match self {
            Order::StopBy(time) => format!("stop-by {}\n", time.since_boot().as_nanos()),
            Order::Signal(number) => format!("signal {number}\n"),
            Order::End => "end\n".to_owned(),
            Order::Kill => "kill\n".to_owned(),
        }
    }

    pub(super) fn parse(line: &str) -> Option<Order> {
        match line.split_once(' ') {
            Some(("stop-by", nanos)) => parse_time(nanos).map(Order::StopBy),
            Some(("signal", number)) => number.parse().ok().map(Order::Signal),
            None if line == "end" => Some(Order::End),
            None if line == "kill" => Some(Order::Kill),
            _ => None,
        }
    }
}

pub(super) fn parse_time(nanos: &str) -> Option<BootTime> {
    nanos.parse().ok().map(|nanos| BootTime::new(Duration::from_nanos(nanos)))
}

impl GuardReport {
    pub(super) fn to_line(&self) -> String {
        match self {
            GuardReport::Started => "started\n".to_owned(),
            GuardReport::Ended { code, by_guard, left } => {
                format!("ended {code} {} {left}\n", u8::from(*by_guard))
            }
            GuardReport::Unkillable(pids) => format!("unkillable {pids}\n"),
            GuardReport::NotStarted(why) => format!("not-started {}\n", why.replace('\n', " ")),
            GuardReport::TooLate => "too-late\n".to_owned(),
        }
    }

    pub(super) fn parse(line: &str) -> Option<GuardReport> {
        let (kind, rest) = line.split_once(' ').unwrap_or((line, ""));
        match kind {
            "started" => Some(GuardReport::Started),
            "ended" => {
                let mut numbers = rest.split(' ');
                let code = numbers.next()?.parse().ok()?;
                let by_guard = numbers.next()? == "1";
                Some(GuardReport::Ended { code, by_guard, left: numbers.next()?.parse().ok()? })
            }
            "unkillable" => Some(GuardReport::Unkillable(rest.to_owned())),
            "not-started" => Some(GuardReport::NotStarted(rest.to_owned())),
            "too-late" => Some(GuardReport::TooLate),
            _ => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn messages_arrive_as_they_were_sent() {
        let time = BootTime::new(Duration::new(86_400, 123_456_789));
        for order in [Order::StopBy(time), Order::Signal(15), Order::End, Order::Kill] {
            assert_eq!(Order::parse(order.to_line().trim_end()), Some(order));
        }
        let reports = [
            GuardReport::Started,
            GuardReport::Ended { code: 137, by_guard: true, left: 3 },
            GuardReport::Unkillable("7, 8".into()),
            GuardReport::NotStarted("no memory".into()),
            GuardReport::TooLate,
        ];
        for report in reports {
            assert_eq!(GuardReport::parse(report.to_line().trim_end()), Some(report));
        }
        let argv = ["sh".into(), "".into(), OsStr::from_bytes(b"\xff\n").to_owned(), "".into()];
        assert_eq!(decode_command(&encode_command(&argv)), argv);
        assert_eq!((Order::parse("signal x"), GuardReport::parse("ended 1")), (None, None));
    }
}
