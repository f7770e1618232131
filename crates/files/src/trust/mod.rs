//! The borders of `SECURITY.md` that need nothing but this machine: which files are opened, whose files are obeyed, and
//! what other programs learn from us. The borders that hold on every host are in `host::trusted`.

mod config;
mod connections;
mod destination;
mod environment;
mod files;
mod ownership;
mod random;
mod secrets;

pub use config::{ConfigError, SystemAccounts, find_foreign_writer, may_run, read_config};
pub use connections::{is_own_connection, open_own_port};
pub use destination::Destination;
pub use environment::{ChildRole, Cloud, async_command, command, withhold_token_variable};
pub use files::{
    RECORD_LIMIT, SETTINGS_LIMIT, open_directory, open_regular, parse_utf8, read_given, read_limited,
    read_properties, read_record, read_text, read_to_limit,
};
pub use ownership::{ForeignWriter, PathEntry, TrustedUsers};
pub use random::{random_bytes, random_hex};
pub use secrets::{redact_arguments, redact_variables};
