//! YAML files can contain tokens and passwords. Errors of the parser quote lines and values, so only their position is used.

use crate::error::{ErrorChain, format_err};

pub fn describe_yaml_error(error: &serde_saphyr::Error) -> ErrorChain {
    match error.location() {
        Some(at) => {
            format_err!("invalid YAML or an unexpected value at line {}, column {}", at.line(), at.column())
        }
        None => format_err!("invalid YAML or an unexpected value"),
    }
}
