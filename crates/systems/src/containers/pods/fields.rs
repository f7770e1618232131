//! Optional fields of the objects of Kubernetes. The API server omits empty values, so an absent field is read as an empty one.

use k8s_openapi::api::{apps::v1 as apps, core::v1 as core, policy::v1 as policy};
use serde_json::Value;
use std::collections::BTreeMap;
use std::sync::LazyLock;

pub(super) trait SpecAndStatus {
    type Spec;
    type Status;

    fn spec(&self) -> &Self::Spec;
    fn status(&self) -> &Self::Status;
}

macro_rules! impl_spec_and_status {
    ($object:ty, $spec:ty, $status:ty) => {
        impl SpecAndStatus for $object {
            type Spec = $spec;
            type Status = $status;

            fn spec(&self) -> &$spec {
                static EMPTY: LazyLock<$spec> = LazyLock::new(Default::default);
                self.spec.as_ref().unwrap_or(&EMPTY)
            }

            fn status(&self) -> &$status {
                static EMPTY: LazyLock<$status> = LazyLock::new(Default::default);
                self.status.as_ref().unwrap_or(&EMPTY)
            }
        }
    };
}

impl_spec_and_status!(apps::StatefulSet, apps::StatefulSetSpec, apps::StatefulSetStatus);
impl_spec_and_status!(core::Node, core::NodeSpec, core::NodeStatus);
impl_spec_and_status!(core::Pod, core::PodSpec, core::PodStatus);
impl_spec_and_status!(core::ResourceQuota, core::ResourceQuotaSpec, core::ResourceQuotaStatus);
impl_spec_and_status!(
    core::PersistentVolumeClaim,
    core::PersistentVolumeClaimSpec,
    core::PersistentVolumeClaimStatus
);
impl_spec_and_status!(
    policy::PodDisruptionBudget,
    policy::PodDisruptionBudgetSpec,
    policy::PodDisruptionBudgetStatus
);

pub(super) fn read_text(field: &Option<String>) -> &str {
    field.as_deref().unwrap_or_default()
}

pub(super) fn read_list<T>(field: &Option<Vec<T>>) -> &[T] {
    field.as_deref().unwrap_or_default()
}

/// The API has only signed integers. A negative count is no count.
pub(super) fn read_count(field: Option<i32>) -> Option<u64> {
    field?.try_into().ok()
}

pub(super) fn find_entry<'a, T>(field: &'a Option<BTreeMap<String, T>>, key: &str) -> Option<&'a T> {
    field.as_ref()?.get(key)
}

/// For entries that are copied into another object, and must keep the fields that the types do not know.
pub(super) fn read_json_list(list: &Value) -> &[Value] {
    list.as_array().map_or(&[], Vec::as_slice)
}

/// One entry of [`read_json_list`], or null.
pub(super) fn find_json_entry<'a>(list: &'a Value, name: &str) -> &'a Value {
    read_json_list(list).iter().find(|entry| entry["name"] == name).unwrap_or(&Value::Null)
}
