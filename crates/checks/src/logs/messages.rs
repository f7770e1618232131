//! Warnings and errors, grouped by their text without the variable parts.

use super::rules::Rules;
use super::signs::Signs;
use super::template::write_template;
use crate::facts::history::Level;
use jiff::Timestamp;
use std::collections::HashMap;

/// The limit of message groups in one log. When there are more, the less important half is only counted.
const MAX_GROUPS: usize = 1024;

const MAX_ADDRESSES: usize = 16;

/// The size limit of a group's example.
const EXAMPLE_BYTES: usize = 1024;

/// One warning or error, with the exceptions of its stack trace.
#[derive(Debug)]
pub(super) struct Message {
    pub(super) level: Level,
    pub(super) time: Option<Timestamp>,
    pub(super) text: String,
}

#[derive(Debug, Clone)]
pub(super) struct Group {
    pub(super) level: Level,
    pub(super) count: u64,
    pub(super) first: Option<Timestamp>,
    pub(super) last: Option<Timestamp>,
    pub(super) worst_ms: Option<f64>,
    /// The message with the worst duration, or else the last one. It can have secrets.
    pub(super) example: String,
    /// Hosts, with the number of messages that name them.
    pub(super) addresses: Vec<(String, u64)>,
    /// The rules of signs that its first message matches. All its messages have the same words, so they are not matched again.
    sign_rules: Vec<usize>,
}

impl Group {
    fn count_address(&mut self, host: &str, times: u64) {
        let is_full = self.addresses.len() == MAX_ADDRESSES;
        if let Some((_, count)) = self.addresses.iter_mut().find(|(known, _)| known == host) {
            *count += times;
        } else if !is_full {
            self.addresses.push((host.to_owned(), times));
        } else {
            // Misra and Gries: a host that is in many messages gets a place, however late it comes.
            self.addresses.retain_mut(|(_, count)| {
                *count = count.saturating_sub(times);
                *count > 0
            });
        }
    }

    pub(super) fn absorb(&mut self, other: Group) {
        self.count += other.count;
        if (other.worst_ms, other.last) > (self.worst_ms, self.last) {
            self.worst_ms = other.worst_ms;
            self.example = other.example;
        }
        self.first = self.first.into_iter().chain(other.first).min();
        self.last = self.last.max(other.last);
        for (host, times) in other.addresses {
            self.count_address(&host, times);
        }
    }
}

#[derive(Debug, Default)]
pub(super) struct Groups {
    /// The key is the level and the template.
    pub(super) groups: HashMap<Vec<u8>, Group>,
    /// Messages of groups that had to make room.
    pub(super) ungrouped: u64,
    pub(super) signs: Signs,
    key: Vec<u8>,
}

impl Groups {
    pub(super) fn add(&mut self, message: &Message, rules: &Rules) {
        let mut text = message.text.as_str();
        if text.len() > EXAMPLE_BYTES {
            // A part of a secret would not be recognised.
            text = text[..text.floor_char_boundary(EXAMPLE_BYTES)].trim_end_matches(|c| c != ' ');
        }
        self.key.clear();
        self.key.push(message.level as u8);
        write_template(text, &mut self.key);
        if let Some(group) = self.groups.get_mut(&self.key) {
            return count_message(group, message, text, rules, &mut self.signs);
        }
        if self.groups.len() == MAX_GROUPS {
            self.make_room();
        }
        let mut group = Group {
            level: message.level,
            count: 0,
            first: None,
            last: None,
            worst_ms: None,
            example: String::new(),
            addresses: Vec::new(),
            sign_rules: match message.level > Level::Info || rules.informative.is_match(text.as_bytes()) {
                true => rules.match_signs(&message.text),
                false => Vec::new(),
            },
        };
        count_message(&mut group, message, text, rules, &mut self.signs);
        self.groups.insert(self.key.clone(), group);
    }

    fn make_room(&mut self) {
        let mut all: Vec<_> = self.groups.drain().collect();
        all.select_nth_unstable_by(MAX_GROUPS / 2, |(a_key, a), (b_key, b)| {
            (b.level, b.count, b.last, b_key).cmp(&(a.level, a.count, a.last, a_key))
        });
        self.ungrouped += all.drain(MAX_GROUPS / 2..).map(|(_, group)| group.count).sum::<u64>();
        self.groups.extend(all);
    }
}

fn count_message(group: &mut Group, message: &Message, example: &str, rules: &Rules, signs: &mut Signs) {
    group.count += 1;
    group.first = group.first.into_iter().chain(message.time).min();
    group.last = group.last.max(message.time);
    let duration = rules.find_duration(&message.text);
    if duration >= group.worst_ms {
        group.worst_ms = duration;
        example.clone_into(&mut group.example);
    }
    for rule in group.sign_rules.iter().map(|at| &rules.signs[*at]) {
        if let Some(time) = message.time.filter(|_| rule.applies_to(&message.text)) {
            signs.add(rule.kind, rule.find_subject(&message.text), time, duration);
        }
    }
    let mut previous = "";
    for host in rules.find_hosts(&message.text).take(MAX_ADDRESSES) {
        if host != previous {
            group.count_address(host, 1);
        }
        previous = host;
    }
}
