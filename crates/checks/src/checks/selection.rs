//! Which checks to run: by name, by family, by verdict, or by group.

use super::backup::snapshot_age;
use super::{Concern, catalogue, find_concern};
use crate::finding::{Check, Family};

const AVAILABILITY: &str = "availability";
const SECURITY: &str = "security";

/// Checks of other families that also find holes.
const ALSO_SECURITY: [&str; 3] = ["baseline-members", "unsafe-flags", "version-known-bug"];

/// Each word is one of [`list_selectors`].
#[derive(Debug, Clone, Default)]
pub struct Selection {
    /// All checks when empty.
    pub only: Vec<String>,
    pub skip: Vec<String>,
}

impl Selection {
    pub fn includes(&self, check: &Check) -> bool {
        let groups = list_groups(check);
        let has = |words: &[String], word: &str| words.iter().any(|own| own == word);
        let names = |words: &[String]| {
            [check.slug, check.family.name(), find_concern(check).name()].iter().any(|name| has(words, name))
        };
        let is_wanted =
            self.only.is_empty() || names(&self.only) || groups.iter().any(|group| has(&self.only, group));
        // `--skip security` must not hide the certificate that stops the cluster next week.
        is_wanted && !names(&self.skip) && !groups.iter().all(|group| has(&self.skip, group))
    }

    /// Whether it asks if the data is safe: it names that verdict, or has no other checks. Then it needs a backup, unless it
    /// leaves out the check for one.
    pub(super) fn is_gate_on_data(&self) -> bool {
        let mut selected = catalogue().filter(|check| self.includes(check));
        self.includes(&snapshot_age::CHECK)
            && (self.only.iter().any(|word| word == Concern::Data.name())
                || selected.all(|check| find_concern(check) == Concern::Data))
    }

    /// Whether the user asks for this very check, and not only for its family or group.
    pub(super) fn names(&self, check: &Check) -> bool {
        self.only.iter().any(|word| word == check.slug)
    }
}

/// A check belongs to one of the two groups, or to both.
pub fn list_groups(check: &Check) -> &'static [&'static str] {
    match find_concern(check) {
        Concern::Hardening => &[SECURITY],
        _ if matches!(check.family, Family::Transport | Family::Access | Family::AtRest) => {
            &[AVAILABILITY, SECURITY]
        }
        _ if ALSO_SECURITY.contains(&check.slug) => &[AVAILABILITY, SECURITY],
        Concern::Availability | Concern::Data => &[AVAILABILITY],
    }
}

/// Every word that selects checks. Families come more than once.
pub fn list_selectors() -> impl Iterator<Item = &'static str> {
    catalogue()
        .flat_map(|check| [check.slug, check.family.name()])
        .chain(Concern::ALL.map(Concern::name))
        .chain([AVAILABILITY, SECURITY])
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(only: &str, skip: &str) -> Selection {
        let split = |words: &str| words.split_whitespace().map(str::to_owned).collect();
        Selection { only: split(only), skip: split(skip) }
    }

    fn select(only: &str, skip: &str) -> Vec<&'static str> {
        let selection = parse(only, skip);
        catalogue().filter(|check| selection.includes(check)).map(|check| check.slug).collect()
    }

    #[test]
    fn only_a_gate_on_data_needs_a_backup() {
        let is_gate = |only, skip| parse(only, skip).is_gate_on_data();
        assert!(is_gate("data-safety", "") && is_gate("serving data-safety", "versions"));
        assert!(is_gate("", "serving hardening") && is_gate("backup", ""));
        assert!(!is_gate("", "") && !is_gate("availability", "") && !is_gate("unsafe-flags", ""));
        assert!(!is_gate("data-safety", "snapshot-age"));
    }

    #[test]
    fn a_word_has_one_meaning() {
        for check in catalogue() {
            assert_eq!(list_selectors().filter(|word| *word == check.slug).count(), 1, "{}", check.slug);
        }
    }

    #[test]
    fn families_and_groups_select_their_checks() {
        assert_eq!(select("at-rest", "snapshot-secrets"), ["encryption-at-rest", "data-dir-permissions"]);
        let has = |only, skip, slug| select(only, skip).contains(&slug);
        assert!(has("availability", "", "quorum-lost") && has("availability", "", "snapshot-age"));
        assert!(has("security", "", "client-tls") && !has("security", "", "quorum-lost"));
        assert!(has("security", "", "certificate-expiry") && has("", "security", "certificate-expiry"));
        assert!(!has("", "transport", "certificate-expiry"));
        assert_eq!(select("", "security"), select("availability", ""));
        assert_eq!(select("availability security", ""), select("", ""));
        assert_eq!(select("serving data-safety", ""), select("availability", ""));
        assert_eq!(select("", "hardening"), select("availability", ""));
        assert!(select("", "availability security").is_empty());
    }
}
