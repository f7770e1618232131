//! Amounts of a resource, such as `250m` or `1Gi`.

use super::find_entry;
use k8s_openapi::apimachinery::pkg::api::resource::Quantity;
use std::collections::BTreeMap;

const UNITS: [(&str, f64); 10] = [
    ("", 1.0),
    ("m", 1e-3),
    ("k", 1e3),
    ("M", 1e6),
    ("G", 1e9),
    ("T", 1e12),
    ("Ki", (1_u64 << 10) as f64),
    ("Mi", (1_u64 << 20) as f64),
    ("Gi", (1_u64 << 30) as f64),
    ("Ti", (1_u64 << 40) as f64),
];

/// The amount is in cores, bytes or objects.
pub(super) fn parse_quantity(text: &str) -> Option<f64> {
    let number = text.trim_end_matches(char::is_alphabetic);
    let (_, factor) = UNITS.iter().find(|(unit, _)| *unit == &text[number.len()..])?;
    Some(number.parse::<f64>().ok()? * factor).filter(|amount| amount.is_finite() && *amount >= 0.0)
}

/// The amount of one resource in a list of requests, limits or quotas.
pub(super) fn read_amount(amounts: &Option<BTreeMap<String, Quantity>>, resource: &str) -> Option<f64> {
    parse_quantity(&find_entry(amounts, resource)?.0)
}
