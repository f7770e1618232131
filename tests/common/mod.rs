//! What the tests of `tests/it/` and `tests/live/` share. Nothing here needs a server or a tool.
//!
//! Each of the two uses only a part of it, so everything is `pub`.

pub mod compatibility;
mod home;
pub mod mock_servers;
mod output;
pub mod replay;
pub mod report;
mod waiting;

pub use home::{Home, OTHER_USER, as_plain_user, copy_program, free_address, url, variable};
pub use output::{CommandResult, Finish};
pub use waiting::{PATIENCE, pause_since, wait};
