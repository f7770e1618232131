//! What each field of a step can bring. A field with text that is not listed here is refused, so a new one is safe by default.

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum FieldKind {
    /// Words, ids and hashes.
    Text,
    /// One or several of the plan's hosts.
    Host,
    /// A path on the host of its object.
    Path,
    /// A path below another path.
    RelativePath,
    /// An address that quorate connects to.
    ClientAddress,
    /// It is given to a server, which connects to it.
    PeerAddress,
    Program,
}

const KINDS: [(FieldKind, &str); 7] = [
    (
        FieldKind::Text,
        "alone_id backend before cluster_id danger except files id impossible instance key kind log_store machine member \
         member_id member_list members name new_cluster_id node_id not-needed over phase place run seen sha256 skipped stamp \
         restart-policy standing text token unit what why line addresses urls",
    ),
    (FieldKind::Host, "host hosts"),
    (
        FieldKind::Path,
        "at data_dir dir from given_up journal kept locks new_log path raft_dir record served snapshot to wal_at wal_dir work_dir",
    ),
    (FieldKind::RelativePath, "below part"),
    (FieldKind::ClientAddress, "endpoint endpoints through"),
    (FieldKind::PeerAddress, "address initial_cluster peer_url peer_urls voters"),
    (FieldKind::Program, "program tool"),
];

pub(super) fn classify_field(name: &str) -> Option<FieldKind> {
    KINDS.iter().find(|(_, names)| names.split_whitespace().any(|own| own == name)).map(|(kind, _)| *kind)
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::Value;

    fn has_text(schema: &Value) -> bool {
        let is_text =
            schema["type"] == "string" || schema["type"].get(0).is_some_and(|first| first == "string");
        is_text
            || ["items", "additionalProperties"]
                .iter()
                .any(|key| schema[*key].is_object() && has_text(&schema[*key]))
    }

    #[test]
    fn every_field_with_text_is_listed() {
        let mut schema = schemars::schema_for!(crate::plan::Step).to_value();
        // These are replaced as a whole.
        let mut replaced =
            vec!["commands", "environment", "start", "status", "stop", "systemd", "static-pod"];
        // A key restore is never shared, so a copy that has its step must be refused.
        let refused = "run_dir";
        assert_eq!(classify_field(refused), None);
        crate::plan::shared::visit_fields(&mut schema, &mut |name, value| {
            for (field, schema) in value.as_object().into_iter().flatten().filter(|_| name == "properties") {
                assert!(
                    !has_text(schema)
                        || field == refused
                        || classify_field(field).is_some()
                        || replaced.contains(&field.as_str()),
                    "add `{field}` to KINDS or, if it names a kind of service, to `replaced`"
                );
            }
            true
        });
        replaced.retain(|field| classify_field(field).is_some());
        assert_eq!(replaced, Vec::<&str>::new());
    }
}
