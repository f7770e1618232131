//! The logs of a cluster that runs now: its members are known, and only the recent past counts.

use super::BuiltInError;
use super::history::describe_members;
use super::members::{LabelledDigest, join_members};
use crate::facts::Member;
use crate::facts::history::History;
use crate::quote::secrets::{hide_secrets, is_verbose};
use jiff::{SignedDuration, Timestamp};
use std::collections::VecDeque;

/// The time since `since` is divided into so many parts, each with its longest wait.
const WAIT_PARTS: i64 = 240;
/// The size limit of the lines that one reader keeps. Older lines are dropped to make room.
const KEPT_BYTES: usize = 16 << 20;
/// Shorter ids can mean something else in a message.
pub(super) const LEAST_ID_BYTES: usize = 12;

/// Which part of a log counts.
#[derive(Debug, Clone, Copy)]
pub struct RecentPast {
    /// Earlier lines still explain later elections.
    pub since: Timestamp,
    /// The UTC offset of the server's machine, for times without a zone.
    pub utc_offset: SignedDuration,
}

impl RecentPast {
    /// `None` for a time outside of it.
    pub(super) fn find_part(&self, time: Timestamp, now: Timestamp) -> Option<i64> {
        let length = (now.duration_since(self.since).as_secs() / WAIT_PARTS).max(1);
        Some(time.duration_since(self.since).as_secs() / length)
            .filter(|part| (0..4 * WAIT_PARTS).contains(part))
    }
}

/// The last lines of the recent past.
#[derive(Debug, Default)]
pub struct KeptLines {
    lines: VecDeque<Vec<u8>>,
    bytes: usize,
}

impl KeptLines {
    pub(super) fn add(&mut self, line: &[u8]) {
        self.bytes += line.len();
        self.lines.push_back(line.to_vec());
        while self.bytes > KEPT_BYTES
            && let Some(oldest) = self.lines.pop_front()
        {
            self.bytes -= oldest.len();
        }
    }

    /// Without secrets, and without the entries of the levels debug and trace. A line without a time continues the one before.
    pub fn into_text(self) -> String {
        let (mut kept, mut is_dropped) = (String::new(), false);
        for line in self.lines {
            let line = String::from_utf8_lossy(&line);
            let begins_entry =
                line.starts_with(|first: char| first.is_ascii_digit() || matches!(first, '{' | '['));
            is_dropped = is_verbose(&line) || is_dropped && !begins_entry;
            if !is_dropped {
                kept.extend([&hide_secrets(&line), "\n"]);
            }
        }
        kept
    }
}

/// The label of each log is that of its member.
pub fn build_recent_history(
    mut logs: Vec<LabelledDigest>,
    members: &[Member],
    since: Timestamp,
) -> Result<History, BuiltInError> {
    for log in &mut logs {
        let own = members.iter().filter(|member| member.label() == log.label);
        log.digest.identity.ids.extend(own.flat_map(list_ids).cloned());
        log.digest.identity.name = Some(log.label.clone());
    }
    let mut history = describe_members(join_members(logs), Some(since))?;
    members.iter().for_each(|member| name_member(&mut history, member));
    Ok(history)
}

fn list_ids(member: &Member) -> impl Iterator<Item = &String> {
    std::iter::once(&member.id).chain(member.peer_urls.first()).filter(|id| !id.is_empty())
}

/// A member gets its name even if its log is missing.
fn name_member(history: &mut History, member: &Member) {
    let name = member.label();
    let in_elections = history
        .elections
        .iter_mut()
        .flat_map(|election| [&mut election.leader, &mut election.previous_leader, &mut election.member]);
    for mention in in_elections.chain(history.events.iter_mut().map(|event| &mut event.peer)).flatten() {
        if list_ids(member).any(|id| id == mention) {
            mention.clone_from(&name);
        }
    }
    if member.id.len() >= LEAST_ID_BYTES {
        let evidence = history.elections.iter_mut().map(|election| &mut election.evidence);
        for text in evidence
            .chain(history.messages.iter_mut().chain(&mut history.notices).map(|group| &mut group.example))
        {
            *text = text.replace(&member.id, &name);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_further_lines_of_a_debug_entry_go_too() {
        let mut kept = KeptLines::default();
        let log = "2027-01-04 DEBUG request\n\thunter2\n2027-01-04 WARN failed login=hunter2\n\tat Main.java";
        log.lines().for_each(|line| kept.add(line.as_bytes()));
        assert_eq!(kept.into_text(), "2027-01-04 WARN failed login=REDACTED\n\tat Main.java\n");
    }
}
