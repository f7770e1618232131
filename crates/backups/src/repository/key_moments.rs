//! The moments at which chosen keys are read, if they are wanted as they were before a deletion.

use super::{ClusterKeys, DeletionSearch, KeyBackup, Moment};
use crate::failure::Failure;
use crate::format::keys::{KeyTable, Selector};
use jiff::Timestamp;

/// The selectors that are read at one moment.
pub struct SelectedMoment {
    pub moment: Moment,
    pub selectors: Vec<Selector>,
    /// Sentences about the deletions that have led to it.
    pub deletions: Vec<String>,
    /// Whether it is before a deletion that the user has not asked for, and the backup has later moments.
    pub is_guessed: bool,
    /// Whether the backup has every change of the selected keys up to their deletion.
    pub ends_at_deletion: bool,
}

impl KeyBackup<'_> {
    /// The oldest first. Without `before_deletion`, a selector that was never deleted gets the newest moment.
    pub fn choose_moments(
        &self,
        selectors: Vec<Selector>,
        since: Option<Timestamp>,
        before_deletion: bool,
        cluster: Option<&dyn ClusterKeys>,
    ) -> Result<Vec<SelectedMoment>, Failure> {
        let found = self.find_deletions(&selectors, since, before_deletion, cluster)?;
        let mut moments: Vec<SelectedMoment> = Vec::new();
        for (selector, found) in selectors.into_iter().zip(found) {
            let ends_at_deletion = matches!(&found, DeletionSearch::Found(found) if found.is_in_backup);
            let is_guessed = !before_deletion && ends_at_deletion;
            let (moment, deletion) = match found {
                DeletionSearch::Found(found) => (found.moment, Some(found.description)),
                DeletionSearch::NoneSince(first) if before_deletion => {
                    return Err(Failure::refused(format!(
                        "{} shows no deletion for {} since its history begins at {first}",
                        self.name,
                        selector.describe()
                    ))
                    .hint("use an older backup, or see what has happened with `snapshot get --history`"));
                }
                DeletionSearch::NoneSince(_) => (Moment::Newest, None),
            };
            match moments.iter_mut().find(|known| known.moment == moment) {
                Some(known) => {
                    known.selectors.push(selector);
                    known.deletions.extend(deletion);
                    known.ends_at_deletion &= ends_at_deletion;
                }
                None => moments.push(SelectedMoment {
                    moment,
                    selectors: vec![selector],
                    deletions: deletion.into_iter().collect(),
                    is_guessed,
                    ends_at_deletion,
                }),
            }
        }
        moments.sort_by_key(|selected| match selected.moment {
            Moment::Position(position, life) => (life, position),
            Moment::Newest | Moment::Time(_) => (Some(Timestamp::MAX), 0),
        });
        Ok(moments)
    }
}

/// A likely reason why nothing is selected.
fn find_slip(selector: &Selector, table: &KeyTable) -> Option<&'static str> {
    let (Selector::Key(name) | Selector::Prefix(name)) = selector else { return None };
    match selector {
        _ if name.ends_with(b"*") => Some("`*` is not a wildcard: give --prefix without it"),
        _ if table.backend.profile().client.has_key_tree && !name.starts_with(b"/") => {
            Some("a path begins with `/`")
        }
        Selector::Key(_) => Some("--key needs the exact name; --prefix selects the keys below it"),
        _ => Some("check the spelling, and whether the keys begin with `/`"),
    }
}

impl SelectedMoment {
    /// The first selector that has no key is an error. `name` is that of the backup at this moment.
    pub fn require_keys(&self, table: &KeyTable, name: &str) -> Result<(), Failure> {
        let is_empty = |selector: &&Selector| !table.keys.keys().any(|key| table.matches(selector, key));
        let Some(selector) = self.selectors.iter().find(is_empty) else { return Ok(()) };
        let failure = Failure::refused(format!("{name} has nothing for {}", selector.describe()));
        let failure = find_slip(selector, table).into_iter().fold(failure, Failure::hint);
        let failure = match (selector, self.moment) {
            (Selector::Key(_) | Selector::Prefix(_), Moment::Newest) => {
                failure.hint("if it was deleted before that moment, add --before-deletion")
            }
            _ => failure,
        };
        Err(failure.hint(
            "`snapshot get` with --all-keys lists the keys of a backup, and with --history their changes",
        ))
    }
}
