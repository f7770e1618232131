//! Whose log it is, by what the server calls itself.

use super::rules::OwnName;
use std::collections::BTreeSet;

const MAX_IDS: usize = 64;

#[derive(Debug, Default)]
pub(super) struct Identity {
    pub(super) name: Option<String>,
    /// The ids and addresses by which its peers name it.
    pub(super) ids: BTreeSet<String>,
    /// The id and the address of the current run.
    current: [Option<String>; 2],
    has_changed_in_run: bool,
    has_stepped_back: bool,
}

fn is_address(id: &str) -> bool {
    id.contains(':')
}

impl Identity {
    pub(super) fn add_name(&mut self, name: OwnName) {
        match name {
            OwnName::Name(name) => self.name = Some(name),
            OwnName::BannerId(id) => {
                self.note_start();
                self.add_name(OwnName::Id(id));
            }
            OwnName::Id(id) => {
                let earlier = self.current[usize::from(is_address(&id))].replace(id.clone());
                self.has_changed_in_run |= earlier.is_some_and(|earlier| earlier != id);
                if self.ids.len() < MAX_IDS {
                    self.ids.insert(id);
                }
            }
        }
    }

    pub(super) fn note_start(&mut self) {
        self.current = Default::default();
    }

    pub(super) fn note_step_back(&mut self) {
        self.has_stepped_back = true;
    }

    /// Whether the lines of several members are interleaved, or their logs follow each other. A member that is replaced gets
    /// a new id too, but only at a start, and its time goes on.
    pub(super) fn is_mixed(&self) -> bool {
        let addresses = self.ids.iter().filter(|id| is_address(id)).count();
        self.has_changed_in_run || self.has_stepped_back && addresses.max(self.ids.len() - addresses) > 1
    }
}
