//! Quorum, leader and cluster size.

mod autopilot;
pub(super) mod before_restart;
pub(super) mod boot_start;
mod even_voters;
#[cfg(test)]
mod hidden_voters_tests;
mod leader_agreement;
mod learner_stuck;
mod linearizable_read;
pub(super) mod quorum_lost;
mod quorum_margin;
mod redundancy_zones;
pub(super) mod seal;
mod single_voter;
mod standalone_server;
pub(super) mod start_failure;
mod too_many_voters;
pub(super) mod unfinished_run;
mod unstarted_member;
mod zone_spread;

use crate::finding::Check;

pub(super) const CHECKS: &[&Check] = &[
    &unfinished_run::CHECK,
    &start_failure::CHECK,
    &seal::CHECK,
    &quorum_lost::CHECK,
    &quorum_margin::CHECK,
    &leader_agreement::CHECK,
    &linearizable_read::CHECK,
    &even_voters::CHECK,
    &single_voter::CHECK,
    &too_many_voters::CHECK,
    &zone_spread::CHECK,
    &boot_start::CHECK,
    &unstarted_member::CHECK,
    &learner_stuck::CHECK,
    &autopilot::CHECK,
    &redundancy_zones::CHECK,
    &standalone_server::CHECK,
    &before_restart::CHECK,
];
