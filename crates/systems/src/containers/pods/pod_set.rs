//! A StatefulSet as it was read, or the stand-in for one that describes a group of pods.

use super::{SpecAndStatus, read_text, template};
use crate::kubernetes::WithJson;
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::Pod;
use serde::Deserialize;
use std::ops::Deref;

#[derive(Deserialize)]
#[serde(try_from = "WithJson<StatefulSet>")]
pub(super) struct PodSet {
    /// Patches, new pods and new claims copy from its JSON.
    object: WithJson<StatefulSet>,
    /// The pod that the StatefulSet would create with the ordinal 0. It shows the template as the kubelet would get it.
    pub(super) sample_pod: WithJson<Pod>,
    /// Only a stand-in has one: the pod that serves as its template.
    pub(super) group_member: Option<WithJson<Pod>>,
}

impl PodSet {
    /// With the default policy OrderedReady, a pod is created only when those before it are ready.
    pub(super) fn is_ordered(&self) -> bool {
        read_text(&self.spec().pod_management_policy) != "Parallel"
    }
}

impl TryFrom<WithJson<StatefulSet>> for PodSet {
    type Error = serde_json::Error;

    fn try_from(object: WithJson<StatefulSet>) -> Result<PodSet, serde_json::Error> {
        let sample_pod = WithJson::parse(template::make_pod(&object, 0))?;
        Ok(PodSet { object, sample_pod, group_member: None })
    }
}

impl Deref for PodSet {
    type Target = WithJson<StatefulSet>;

    fn deref(&self) -> &WithJson<StatefulSet> {
        &self.object
    }
}
