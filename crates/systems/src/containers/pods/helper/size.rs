//! Requests and limits of a helper that fit the LimitRanges and the quotas of its namespace. Pure.

use crate::containers::pods::quantity::read_amount;
use crate::containers::pods::{SpecAndStatus, find_entry, read_list, read_text};
use crate::kubernetes::ObjectFields;
use k8s_openapi::api::core::v1::{
    Container, LimitRange, LimitRangeItem, Pod, PodSpec, ResourceQuota, ResourceRequirements,
    ScopedResourceSelectorRequirement,
};
use k8s_openapi::apimachinery::pkg::api::resource::Quantity;
use std::collections::BTreeMap;

const MIB: f64 = (1 << 20) as f64;

/// Absorbs the error of binary fractions, before an amount is rounded to whole units.
const EPSILON: f64 = 1e-6;

/// The request is in cores. On a busy node, a container gets CPU time in proportion to its request.
const WANTED_CPU: f64 = 0.1;

struct Resource {
    name: &'static str,
    /// Amounts are whole multiples of this unit, and are written with its suffix.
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

/// Amounts by the name of their resource, as in `requests`, `limits`, and the bounds of a LimitRange.
type Amounts = Option<BTreeMap<String, Quantity>>;

/// All that the size depends on.
pub(super) struct Sizing<'a> {
    /// A member's pod, and `resources` of its server.
    pub(super) member: &'a Pod,
    pub(super) resources: &'a ResourceRequirements,
    /// The user's limits.
    pub(super) chosen: &'a BTreeMap<String, f64>,
    pub(super) ranges: &'a [LimitRange],
    pub(super) quotas: &'a [ResourceQuota],
    /// The number of helpers.
    pub(super) count: usize,
    /// The number of members without a pod. They need their room in the quotas too.
    pub(super) missing: usize,
    /// Earlier helpers, which are used again or removed.
    pub(super) earlier: &'a [Pod],
}

impl Sizing<'_> {
    /// Returns the size that fits the known rules best. The API server decides whether it is admitted.
    pub(super) fn choose_resources(&self, wants_cpu: bool) -> ResourceRequirements {
        let mut chosen = ResourceRequirements::default();
        for resource in &RESOURCES {
            let Resource { name, unit: (unit, suffix), .. } = *resource;
            let least = self.list_bounds(|rule| &rule.min, name).fold(resource.request, f64::max);
            let mut request = (least / unit - EPSILON).ceil();
            let ratio = self
                .list_bounds(|rule| &rule.max_limit_request_ratio, name)
                .fold(f64::INFINITY, f64::min)
                .max(1.0);
            let limit = self.choose_limit(resource, ratio);
            if wants_cpu && name == "cpu" {
                let shares = ["requests.cpu", "cpu"].into_iter().filter_map(|key| self.find_share(key, unit));
                request =
                    request.max((shares.chain(limit).fold(WANTED_CPU, f64::min) / unit + EPSILON).floor());
            }
            if let Some(limit) = limit {
                let limit = (limit / unit + EPSILON).floor().max(request);
                request = request.max((limit / ratio - EPSILON).ceil());
                set_amount(&mut chosen.limits, name, Quantity(format!("{limit}{suffix}")));
            }
            set_amount(&mut chosen.requests, name, Quantity(format!("{request}{suffix}")));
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
        let own = read_amount(&self.resources.limits, name)
            .or_else(|| self.list_bounds(|rule| &rule.default, name).next());
        by_quota
            .chain(own.filter(|own| *own > 0.0))
            .chain(self.list_bounds(|rule| &rule.max, name))
            .reduce(f64::min)
    }

    /// The room of one helper in the tightest quota, in whole units.
    fn find_share(&self, key: &str, unit: f64) -> Option<f64> {
        let room = self.list_quotas().filter_map(|quota| self.find_room(quota, key)).reduce(f64::min)?;
        Some((room / self.count as f64 / unit + EPSILON).floor() * unit)
    }

    /// A helper has one container, so the bounds of pods apply to that too.
    fn list_bounds(
        &self,
        kind: fn(&LimitRangeItem) -> &Amounts,
        resource: &str,
    ) -> impl Iterator<Item = f64> {
        let rules = self.ranges.iter().filter_map(|range| range.spec.as_ref()).flat_map(|spec| &spec.limits);
        rules.filter_map(move |rule| read_amount(kind(rule), resource))
    }

    fn list_quotas(&self) -> impl Iterator<Item = &ResourceQuota> {
        let class = self.member.spec().priority_class_name.as_ref();
        let is_general = |scope: &String| matches!(scope.as_str(), "NotTerminating" | "NotBestEffort");
        let holds = move |term: &ScopedResourceSelectorRequirement| {
            let is_listed = class.is_some_and(|class| read_list(&term.values).contains(class));
            match (term.scope_name.as_str(), term.operator.as_str()) {
                ("PriorityClass", "In") => is_listed,
                ("PriorityClass", "NotIn") => !is_listed,
                ("PriorityClass", operator) => class.is_none() != (operator == "Exists"),
                _ => is_general(&term.scope_name),
            }
        };
        self.quotas.iter().filter(move |quota| {
            let mut terms = quota
                .spec()
                .scope_selector
                .iter()
                .flat_map(|selector| read_list(&selector.match_expressions));
            read_list(&quota.spec().scopes).iter().all(is_general) && terms.all(holds)
        })
    }

    fn find_room(&self, quota: &ResourceQuota, key: &str) -> Option<f64> {
        let free =
            read_amount(&quota.spec().hard, key)? - read_amount(&quota.status().used, key).unwrap_or(0.0);
        let returned: f64 = self.earlier.iter().map(|pod| measure_use(pod, key)).sum();
        Some(free + returned - self.missing as f64 * measure_use(self.member, key))
    }

    /// A quota that has no room for the helpers and the missing members together, and its key.
    pub(super) fn find_shortage(&self) -> Option<(String, String)> {
        let containers =
            vec![Container { resources: Some(self.choose_resources(false)), ..Container::default() }];
        let helper = Pod { spec: Some(PodSpec { containers, ..PodSpec::default() }), ..Pod::default() };
        self.list_quotas().find_map(|quota| {
            let is_short = |key: &&String| {
                let needed = self.count as f64 * measure_use(&helper, key);
                needed > 0.0 && self.find_room(quota, key).is_some_and(|room| room + EPSILON < needed)
            };
            Some((quota.name().to_owned(), quota.spec().hard.as_ref()?.keys().find(is_short)?.clone()))
        })
    }

    /// What is tried next if the rules may not be read: a small size with the ratio 1, then the size with which the member is admitted.
    pub(super) fn list_guesses(&self) -> Vec<ResourceRequirements> {
        let mut small = ResourceRequirements::default();
        let mut own = ResourceRequirements::default();
        for Resource { name, unit: (unit, suffix), least_limit, .. } in RESOURCES {
            let chosen = self.chosen.get(name);
            let amount = Quantity(format!("{}{suffix}", (chosen.unwrap_or(&least_limit) / unit).round()));
            set_amount(&mut small.requests, name, amount.clone());
            set_amount(&mut small.limits, name, amount.clone());
            for (side, of_member) in
                [(&mut own.requests, &self.resources.requests), (&mut own.limits, &self.resources.limits)]
            {
                if let Some(amount) = chosen.map(|_| &amount).or(find_entry(of_member, name)) {
                    set_amount(side, name, amount.clone());
                }
            }
        }
        vec![small, own]
    }
}

fn set_amount(amounts: &mut Amounts, resource: &str, amount: Quantity) {
    amounts.get_or_insert_default().insert(resource.to_owned(), amount);
}

/// What a pod adds to a key of a quota.
fn measure_use(pod: &Pod, key: &str) -> f64 {
    if matches!(key, "pods" | "count/pods") {
        return 1.0;
    }
    let (side, name) = key.split_once('.').unwrap_or(("requests", key));
    let sidecars = read_list(&pod.spec().init_containers)
        .iter()
        .filter(|one| read_text(&one.restart_policy) == "Always");
    let resources =
        pod.spec().containers.iter().chain(sidecars).filter_map(|container| container.resources.as_ref());
    let amounts = resources.filter_map(|resources| match side {
        "requests" => read_amount(&resources.requests, name),
        "limits" => read_amount(&resources.limits, name),
        _ => None,
    });
    amounts.sum()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::containers::pods::tests::parse;
    use serde_json::{Value, json};

    /// The request and the limit of memory, and whether a quota is too small. Three members have 1 GiB each.
    fn fit(range: Value, quota: Value, missing: usize, chosen: Option<f64>) -> (String, bool) {
        let resources = json!({ "requests": { "memory": "1Gi" }, "limits": { "memory": "1Gi" } });
        let used = format!("{}Gi", 3 - missing);
        let used =
            json!({ "limits.memory": used, "requests.memory": used, "pods": (3 - missing).to_string() });
        let sizing = Sizing {
            member: &parse(json!({ "spec": { "containers": [{ "resources": resources }] } })),
            resources: &parse(resources),
            chosen: &chosen.map(|limit| ("memory".to_owned(), limit)).into_iter().collect(),
            ranges: &[parse(json!({ "spec": { "limits": Vec::from_iter(range.as_object()) } }))],
            quotas: &[parse(json!({ "spec": quota, "status": { "used": used } }))],
            count: 3,
            missing,
            earlier: &[],
        };
        let size = json!(sizing.choose_resources(true));
        assert_eq!(size["requests"]["cpu"], "100m");
        assert!(size["limits"]["cpu"].is_null(), "nothing asks for one");
        (
            ["requests", "limits"].map(|side| size[side]["memory"].as_str().expect("an amount")).join(" "),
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
