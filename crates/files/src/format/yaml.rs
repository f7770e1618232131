//! YAML files can contain tokens and passwords. Errors of the parser quote lines and values, so only their position is used.

pub fn describe_yaml_error(error: &serde_saphyr::Error) -> String {
    match error.location() {
        Some(at) => {
            format!("invalid YAML or an unexpected value at line {}, column {}", at.line(), at.column())
        }
        None => "invalid YAML or an unexpected value".to_owned(),
    }
}
