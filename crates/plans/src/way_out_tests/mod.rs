//! Generated histories with one operator, who begins at `check`, types only what quorate prints, and states only what is true.
//! A history of `upkeep` has a cluster that can be repaired member by member. One of `recovery` has lost its majority, which can
//! also happen in the middle of upkeep. The checks, the guards, the planners and the executor are the real ones.
#![allow(clippy::print_stdout, reason = "how the histories have ended")]

mod operator;
mod recovery;
mod upkeep;
