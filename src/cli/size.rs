//! `quorate size N…`: quorum arithmetic.

use super::{Context, OutputFormat};
use crate::failure::Failure;
use crate::quorum::{failure_tolerance, majority_size};
use crate::render::Page;
use clap::Args;
use schemars::JsonSchema;
use serde::Serialize;

/// Show how many failures a cluster of N voters tolerates
#[derive(Debug, Args)]
#[command(after_long_help = "Examples:\n  \
    quorate size 3 4 5\n  \
    quorate size 5 -o json\n\n\
    Exit codes: 0 ok · 64 usage")]
pub(super) struct SizeArgs {
    /// Number of voters, from 1
    #[arg(required = true, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    voters: Vec<u32>,
    /// Output: table or json
    #[arg(long, short, value_enum, default_value_t, hide_possible_values = true, value_name = "FORMAT")]
    output: OutputFormat,
}

/// Result of `quorate size`.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct SizeReport {
    /// `quorate.size/v1`.
    schema: &'static str,
    /// One per number given.
    sizes: Vec<ClusterSize>,
}

/// One cluster size.
#[derive(Debug, Serialize, JsonSchema)]
struct ClusterSize {
    /// Voters.
    voters: u32,
    /// Number of voters that must agree.
    needed: usize,
    /// Number of voters that can fail.
    tolerance: usize,
    /// Whether the number is even.
    even: bool,
    /// Smallest number of zones that tolerates the loss of any one zone; `null` if no number does.
    zones_needed: Option<usize>,
    /// Number of voters in each of these zones; empty if no number of zones is enough.
    voters_per_zone: Vec<usize>,
    /// The same with one voter less; `null` for a single voter.
    one_less: Option<SizeChange>,
    /// The same with one voter more.
    one_more: SizeChange,
    /// Recommendation.
    advice: &'static str,
}

/// Comparison with another size.
#[derive(Debug, Serialize, JsonSchema)]
struct SizeChange {
    /// Number of voters.
    voters: usize,
    /// Number of voters that must agree.
    needed: usize,
    /// Number of voters that can fail.
    tolerance: usize,
    /// Effect of the change.
    means: &'static str,
}

pub(super) fn run(args: &SizeArgs, context: &Context) -> Result<u8, Failure> {
    let sizes = args.voters.iter().map(|voters| analyze_size(*voters)).collect();
    let report = SizeReport { schema: "quorate.size/v1", sizes };
    context.answer(args.output, &report, |page| write_sizes(&report.sizes, page))
}

fn analyze_size(voters: u32) -> ClusterSize {
    let n = voters as usize;
    let zones_needed = (failure_tolerance(n) > 0).then(|| n.div_ceil(failure_tolerance(n)));
    ClusterSize {
        voters,
        needed: majority_size(n),
        tolerance: failure_tolerance(n),
        even: n.is_multiple_of(2),
        zones_needed,
        voters_per_zone: zones_needed.map(|zones| spread_voters(n, zones)).unwrap_or_default(),
        one_less: (n > 1).then(|| compare_sizes(n, n - 1)),
        one_more: compare_sizes(n, n + 1),
        advice: recommend_size(n),
    }
}

/// As evenly as possible, larger zones first.
fn spread_voters(voters: usize, zones: usize) -> Vec<usize> {
    // A huge number of voters has few zones all the same: at most four.
    (0..zones).map(|zone| voters / zones + usize::from(zone < voters % zones)).collect()
}

fn compare_sizes(from: usize, to: usize) -> SizeChange {
    let means = match (failure_tolerance(to).cmp(&failure_tolerance(from)), to > from) {
        (std::cmp::Ordering::Greater, _) => "tolerates one more failure",
        (std::cmp::Ordering::Less, _) => "tolerates one failure less",
        (_, true) => "tolerates no more failures, but every write needs one more voter",
        (_, false) => "tolerates the same number of failures",
    };
    SizeChange { voters: to, needed: majority_size(to), tolerance: failure_tolerance(to), means }
}

fn recommend_size(voters: usize) -> &'static str {
    match voters {
        1 => {
            "Any failure stops the service. Use it only for tests, or if a restore from backup is fast enough."
        }
        2 => {
            "Worse than one voter: every write needs both voters, so a failure of either one stops the service. Use 3."
        }
        3 => {
            "The usual size: tolerates one failure, or maintenance of one member, but not both at the same time."
        }
        5 => "For services that must tolerate a failure during maintenance.",
        7 => {
            "The recommended maximum: each write waits for four disks, and the leader sends it to six members."
        }
        n if n > 7 => {
            "Too many: every write waits for more disks, and the leader sends it to every member. Use 5 or 7 voters, \
             and make the other members learners, observers or non-voters."
        }
        _ => {
            "Even number: tolerates no more failures than one voter less, and a network split into two halves leaves \
             no majority on either side. Use an odd number."
        }
    }
}

fn write_sizes(sizes: &[ClusterSize], page: &mut Page) {
    let rows: Vec<Vec<String>> = sizes.iter().map(size_row).collect();
    let header = ["VOTERS", "NEEDED", "CAN FAIL", "ZONES", "ONE LESS CAN FAIL", "ONE MORE CAN FAIL"];
    page.grid(&header, &rows, &[]);
    for size in sizes {
        writeln!(page);
        page.paragraph(&format!("{}: {}", size.voters, size.advice));
        page.paragraph(&describe_zones(size));
        if let Some(less) = &size.one_less {
            page.paragraph(&format!("One voter less ({}): {}.", less.voters, less.means));
        }
        page.paragraph(&format!("One voter more ({}): {}.", size.one_more.voters, size.one_more.means));
    }
}

fn size_row(size: &ClusterSize) -> Vec<String> {
    vec![
        size.voters.to_string(),
        size.needed.to_string(),
        size.tolerance.to_string(),
        size.zones_needed.map_or_else(|| "-".into(), |zones| zones.to_string()),
        size.one_less.as_ref().map_or_else(|| "-".into(), |less| less.tolerance.to_string()),
        size.one_more.tolerance.to_string(),
    ]
}

fn describe_zones(size: &ClusterSize) -> String {
    let Some(zones) = size.zones_needed else {
        return "The loss of a zone can never be tolerated, with any number of zones.".to_owned();
    };
    let spread: Vec<String> = size.voters_per_zone.iter().map(usize::to_string).collect();
    format!(
        "To tolerate the loss of any one zone, use {zones} zones with {} voters. Two zones are never enough: one of \
         them contains at least half of the voters.",
        spread.join(" + ")
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::quorum::survives_any_zone;

    #[test]
    fn the_zones_given_do_survive_and_one_less_would_not() {
        for voters in 1..40u32 {
            let size = analyze_size(voters);
            let zones =
                |spread: &[usize]| spread.iter().enumerate().map(|(i, n)| (i.to_string(), *n)).collect();
            match size.zones_needed {
                None => assert!(voters < 3),
                Some(needed) => {
                    assert!(survives_any_zone(&zones(&size.voters_per_zone)), "{voters}");
                    let fewer = spread_voters(voters as usize, needed - 1);
                    assert!(!survives_any_zone(&zones(&fewer)), "{voters} in {fewer:?}");
                }
            }
        }
    }

    #[test]
    fn what_one_more_or_less_does() {
        assert_eq!((analyze_size(3).one_more.tolerance, analyze_size(4).one_more.tolerance), (1, 2));
        assert!(analyze_size(1).one_less.is_none());
        assert_eq!(analyze_size(u32::MAX).needed, 2_147_483_648);
    }
}
