//! What the user has chosen for the helpers. It is kept in annotations of the StatefulSet, so that it also holds for a drill, and for
//! a colleague who takes a run over.

use crate::containers::pods::quantity::parse_quantity;
use crate::error::{ErrorChain, bail, format_err};
use k8s_openapi::api::apps::v1::StatefulSet;
use std::collections::BTreeMap;

/// The name of an annotation continues with `cpu`, `memory`, `labels`, `image` or `selinux`.
pub(super) const ANNOTATION: &str = "quorate.recovery/helper-";

#[derive(Debug, Clone, Default, PartialEq)]
pub(super) struct HelperSettings {
    /// The limit of each resource, in cores or bytes.
    pub(super) limits: BTreeMap<String, f64>,
    pub(super) labels: BTreeMap<String, String>,
    /// An image with a shell, which brings the program into a pod that runs.
    pub(super) image: Option<String>,
    /// Whether the nodes label claims for one pod. They are asked otherwise.
    pub(super) selinux: Option<bool>,
}

impl HelperSettings {
    pub(super) fn read(set: &StatefulSet) -> Result<HelperSettings, ErrorChain> {
        let mut settings = HelperSettings::default();
        for (name, value) in set.metadata.annotations.iter().flatten() {
            let Some(key) = name.strip_prefix(ANNOTATION) else { continue };
            let text = value.trim();
            let explain =
                |wanted: &str| format_err!("the annotation {name} is `{text}`, but must be {wanted}");
            let read_amount = |least: f64, wanted: &str| {
                parse_quantity(text).filter(|amount| *amount >= least).ok_or_else(|| explain(wanted))
            };
            match key {
                "cpu" => {
                    _ = settings.limits.insert(key.into(), read_amount(0.01, "10m or more, such as 500m")?)
                }
                "memory" => {
                    _ = settings
                        .limits
                        .insert(key.into(), read_amount(f64::from(16 << 20), "16Mi or more, such as 512Mi")?)
                }
                "labels" => {
                    settings.labels =
                        parse_labels(text).ok_or_else(|| explain("a list such as team=shop,tier=data"))?
                }
                "image" if text.is_empty() => return Err(explain("the name of an image")),
                "image" => settings.image = Some(text.to_owned()),
                "selinux" => settings.selinux = Some(text.parse().map_err(|_| explain("true or false"))?),
                _ => {
                    bail!(
                        "the annotation {name} is unknown: its name must end with cpu, memory, labels, image or selinux"
                    );
                }
            }
        }
        Ok(settings)
    }
}

fn parse_labels(text: &str) -> Option<BTreeMap<String, String>> {
    let pairs = text.split(',').filter(|pair| !pair.trim().is_empty());
    pairs
        .map(|pair| pair.split_once('=').map(|(key, value)| (key.trim().to_owned(), value.trim().to_owned())))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::containers::pods::tests::parse;
    use serde_json::json;

    #[test]
    fn a_wrong_annotation_is_an_error() {
        let read = |key: &str, value: &str| {
            HelperSettings::read(&parse(
                json!({ "metadata": { "annotations": { format!("{ANNOTATION}{key}"): value } } }),
            ))
        };
        assert_eq!(read("memory", "1Gi").expect("valid").limits["memory"], f64::from(1 << 30));
        assert_eq!(read("labels", "a=b, c/d=e,").expect("valid").labels["c/d"], "e");
        for (key, value) in [
            ("memory", "512m"),
            ("memory", "1GB"),
            ("cpu", "-1"),
            ("labels", "team"),
            ("image", ""),
            ("selinux", "no"),
            ("mem", "1Gi"),
        ] {
            assert!(read(key, value).is_err_and(|why| why.to_string().contains(key)), "{key}={value}");
        }
    }
}
