//! The hazards as a whole.

use quorate::hazard::HazardName;

#[test]
fn the_manual_has_a_row_for_each_hazard_and_for_no_other() {
    let page = include_str!("../../docs/hazards.md");
    let mut listed: Vec<&str> =
        page.lines().filter_map(|line| line.strip_prefix("| `")?.split('`').next()).collect();
    listed.sort_unstable();
    listed.dedup();
    assert_eq!(listed, HazardName::ALL.iter().map(|name| name.as_str()).collect::<Vec<_>>());
}
