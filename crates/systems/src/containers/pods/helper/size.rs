//! Requests and limits of a helper that fit the LimitRanges and the quotas of its namespace. Pure.

use crate::containers::pods::quantity::parse_quantity;
use crate::containers::pods::{read_list, read_name, read_text};
use serde_json::{Value, json};
use std::collections::BTreeMap;

const MIB: f64 = (1 << 20) as f64;

/// Absorbs the error of binary fractions, before an amount is rounded to whole units.
const EPSILON: f64 = 1e-6;

/// In cores. On a busy node, a container gets CPU time in proportion to its request.
const WANTED_CPU: f64 = 0.1;

struct Resource {
    name: &'static str,
    /// Amounts are whole multiples of it.
    unit: (f64, &'static str),
    /// The node may have no room for the member a second time, so a helper requests as little as it can.
    request: f64,
    /// A quota shrinks the limit no further: the server's own tools run in a helper.
    least_limit: f64,
}

const RESOURCES: [Resource; 3] = [
    Resource { name: "cpu", unit: (0.001, "m"), request: 0.001, least_limit: 0.1 },
    Resource { name: "memory", unit: (MIB, "Mi"), request: 16.0 * MIB, least_limit: 128.0 * MIB },
    Resource { name: "ephemeral-storage", unit: (MIB, "Mi"), request: MIB, least_limit: 16.0 * MIB },
];

/// All that the size depends on.
pub(super) struct Sizing<'a> {
    /// A member's pod, and `resources` of its server.
    pub(super) member: &'a Value,
    pub(super) resources: &'a Value,
    /// The user's limits.
    pub(super) chosen: &'a BTreeMap<String, f64>,
    pub(super) ranges: &'a [Value],
    pub(super) quotas: &'a [Value],
    /// The number of helpers.
    pub(super) count: usize,
    /// The number of members without a pod. They need their room in the quotas too.
    pub(super) missing: usize,
    /// Earlier helpers, which are used again or removed.
    pub(super) earlier: &'a [Value],
}

impl Sizing<'_> {
    /// The best that there is. The API server decides whether it is admitted.
    pub(super) fn choose_resources(&self, wants_cpu: bool) -> Value {
        let mut chosen = json!({});
        for resource in &RESOURCES {
            let Resource { name, unit: (unit, suffix), .. } = *resource;
            let least = self.list_bounds("min", name).fold(resource.request, f64::max);
            let mut request = (least / unit - EPSILON).ceil();
            let ratio = self.list_bounds("maxLimitRequestRatio", name).fold(f64::INFINITY, f64::min).max(1.0);
            let limit = self.choose_limit(resource, ratio);
            if wants_cpu && name == "cpu" {
                let shares = ["requests.cpu", "cpu"].into_iter().filter_map(|key| self.find_share(key, unit));
                request =
                    request.max((shares.chain(limit).fold(WANTED_CPU, f64::min) / unit + EPSILON).floor());
            }
            if let Some(limit) = limit {
                let limit = (limit / unit + EPSILON).floor().max(request);
                request = request.max((limit / ratio - EPSILON).ceil());
                chosen["limits"][name] = format!("{limit}{suffix}").into();
            }
            chosen["requests"][name] = format!("{request}{suffix}").into();
        }
        chosen
    }

    fn choose_limit(&self, resource: &Resource, ratio: f64) -> Option<f64> {
        let Resource { name, unit: (unit, _), .. } = *resource;
        if let Some(chosen) = self.chosen.get(name) {
            return Some(*chosen);
        }
        let share = |key: &str| self.find_share(key, unit);
        let by_request = [share(&format!("requests.{name}")), share(name)].into_iter().flatten();
        let by_request = by_request.filter(|_| ratio.is_finite()).map(|request| request * ratio);
        let by_quota =
            by_request.chain(share(&format!("limits.{name}"))).map(|room| room.max(resource.least_limit));
        let own = parse_quantity(&self.resources["limits"][name])
            .or_else(|| self.list_bounds("default", name).next());
        by_quota.chain(own.filter(|own| *own > 0.0)).chain(self.list_bounds("max", name)).reduce(f64::min)
    }

    /// The room of one helper in the tightest quota, in whole units.
    fn find_share(&self, key: &str, unit: f64) -> Option<f64> {
        let room = self.list_quotas().filter_map(|quota| self.find_room(quota, key)).reduce(f64::min)?;
        Some((room / self.count as f64 / unit + EPSILON).floor() * unit)
    }

    /// A helper has one container, so the bounds of pods apply to that too.
    fn list_bounds(&self, kind: &str, resource: &str) -> impl Iterator<Item = f64> {
        let rules = self.ranges.iter().flat_map(|range| read_list(&range["spec"]["limits"]));
        rules.filter_map(move |rule| parse_quantity(&rule[kind][resource]))
    }

    fn list_quotas(&self) -> impl Iterator<Item = &Value> {
        let class = &self.member["spec"]["priorityClassName"];
        let is_general = |scope: &Value| matches!(read_text(scope), "NotTerminating" | "NotBestEffort");
        let holds = move |term: &Value| match (read_text(&term["scopeName"]), read_text(&term["operator"])) {
            ("PriorityClass", "In") => read_list(&term["values"]).contains(class),
            ("PriorityClass", "NotIn") => !read_list(&term["values"]).contains(class),
            ("PriorityClass", operator) => class.is_null() != (operator == "Exists"),
            _ => is_general(&term["scopeName"]),
        };
        self.quotas.iter().filter(move |quota| {
            read_list(&quota["spec"]["scopes"]).iter().all(is_general)
                && read_list(&quota["spec"]["scopeSelector"]["matchExpressions"]).iter().all(holds)
        })
    }

    fn find_room(&self, quota: &Value, key: &str) -> Option<f64> {
        let free = parse_quantity(&quota["spec"]["hard"][key])?
            - parse_quantity(&quota["status"]["used"][key]).unwrap_or(0.0);
        let returned: f64 = self.earlier.iter().map(|pod| measure_use(pod, key)).sum();
        Some(free + returned - self.missing as f64 * measure_use(self.member, key))
    }

    /// A quota that has no room for the helpers and the missing members together, and its key.
    pub(super) fn find_shortage(&self) -> Option<(String, String)> {
        let helper = json!({ "spec": { "containers": [{ "resources": self.choose_resources(false) }] } });
        self.list_quotas().find_map(|quota| {
            let is_short = |key: &&String| {
                let needed = self.count as f64 * measure_use(&helper, key);
                needed > 0.0 && self.find_room(quota, key).is_some_and(|room| room + EPSILON < needed)
            };
            Some((
                read_name(quota).to_owned(),
                quota["spec"]["hard"].as_object()?.keys().find(is_short)?.clone(),
            ))
        })
    }

    /// What is tried next if the rules may not be read: a small size with the ratio 1, then the size with which the member is admitted.
    pub(super) fn list_guesses(&self) -> Vec<Value> {
        let mut small = json!({});
        let mut own = json!({});
        for Resource { name, unit: (unit, suffix), least_limit, .. } in RESOURCES {
            let chosen = self.chosen.get(name);
            let amount = json!(format!("{}{suffix}", (chosen.unwrap_or(&least_limit) / unit).round()));
            for side in ["requests", "limits"] {
                small[side][name] = amount.clone();
                if let Some(amount) = chosen.map(|_| &amount).or(self.resources[side].get(name)) {
                    own[side][name] = amount.clone();
                }
            }
        }
        vec![small, own]
    }
}

/// What a pod adds to a key of a quota.
fn measure_use(pod: &Value, key: &str) -> f64 {
    if matches!(key, "pods" | "count/pods") {
        return 1.0;
    }
    let (side, name) = key.split_once('.').unwrap_or(("requests", key));
    let sidecars =
        read_list(&pod["spec"]["initContainers"]).iter().filter(|one| one["restartPolicy"] == "Always");
    let containers = read_list(&pod["spec"]["containers"]).iter().chain(sidecars);
    containers.filter_map(|container| parse_quantity(&container["resources"][side][name])).sum()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The request and the limit of memory, and whether a quota is too small. Three members have 1 GiB each.
    fn fit(range: Value, quota: Value, missing: usize, chosen: Option<f64>) -> (String, bool) {
        let resources = json!({ "requests": { "memory": "1Gi" }, "limits": { "memory": "1Gi" } });
        let used = format!("{}Gi", 3 - missing);
        let used =
            json!({ "limits.memory": used, "requests.memory": used, "pods": (3 - missing).to_string() });
        let sizing = Sizing {
            member: &json!({ "spec": { "containers": [{ "resources": resources }] } }),
            resources: &resources,
            chosen: &chosen.map(|limit| ("memory".to_owned(), limit)).into_iter().collect(),
            ranges: &[json!({ "spec": { "limits": [range] } })],
            quotas: &[json!({ "spec": quota, "status": { "used": used } })],
            count: 3,
            missing,
            earlier: &[],
        };
        let size = sizing.choose_resources(true);
        assert_eq!(size["requests"]["cpu"], "100m");
        assert!(size["limits"]["cpu"].is_null(), "nothing asks for one");
        (
            ["requests", "limits"].map(|side| read_text(&size[side]["memory"])).join(" "),
            sizing.find_shortage().is_some(),
        )
    }

    #[test]
    fn a_helper_fits_the_rules_of_its_namespace() {
        let ratio = || json!({ "maxLimitRequestRatio": { "memory": "4" } });
        let hard = |key: &str, amount: &str| json!({ "hard": { key: amount } });
        for (range, quota, missing, size, is_short) in [
            (Value::Null, Value::Null, 0, "16Mi 1024Mi", false),
            (json!({ "min": { "memory": "50M" } }), Value::Null, 0, "48Mi 1024Mi", false),
            (json!({ "max": { "memory": "512Mi" } }), Value::Null, 0, "16Mi 512Mi", false),
            (ratio(), Value::Null, 0, "256Mi 1024Mi", false),
            (Value::Null, hard("limits.memory", "3584Mi"), 0, "16Mi 170Mi", false),
            (Value::Null, hard("limits.memory", "3584Mi"), 2, "16Mi 170Mi", false),
            (ratio(), hard("requests.memory", "3584Mi"), 0, "170Mi 680Mi", false),
            (Value::Null, hard("limits.memory", "3Gi"), 1, "16Mi 128Mi", true),
            (Value::Null, hard("pods", "5"), 1, "16Mi 1024Mi", true),
            (
                Value::Null,
                json!({ "hard": { "pods": "3" }, "scopes": ["Terminating"] }),
                0,
                "16Mi 1024Mi",
                false,
            ),
        ] {
            assert_eq!(
                fit(range.clone(), quota.clone(), missing, None),
                (size.to_owned(), is_short),
                "{range} {quota}"
            );
        }
        assert_eq!(fit(ratio(), Value::Null, 0, Some(2048.0 * MIB)).0, "512Mi 2048Mi");
    }
}
