//! Objects of Kubernetes, read through the types of k8s-openapi.

use crate::facts::{Trouble, TroubleKind};
use jiff::Timestamp;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{ObjectMeta, Status};
use k8s_openapi::{Metadata, Resource};
use serde::de::{DeserializeOwned, Error};
use serde::{Deserialize, Deserializer};
use serde_json::Value;
use std::collections::BTreeMap;
use std::ops::Deref;

/// A typed object beside the JSON that it was parsed from. The types drop the fields of later versions of Kubernetes, so anything that
/// is written back, stored or copied into another object comes from the JSON.
#[derive(Clone, Default)]
pub struct WithJson<T> {
    /// A Pod or a StatefulSet takes kilobytes, in each future that holds it.
    typed: Box<T>,
    json: Value,
}

impl<T: DeserializeOwned> WithJson<T> {
    pub fn parse(json: Value) -> Result<WithJson<T>, serde_json::Error> {
        Ok(WithJson { typed: Box::deserialize(&json)?, json })
    }
}

impl<T> WithJson<T> {
    pub fn json(&self) -> &Value {
        &self.json
    }

    pub fn into_json(self) -> Value {
        self.json
    }
}

impl<T> Deref for WithJson<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.typed
    }
}

impl<'de, T: DeserializeOwned> Deserialize<'de> for WithJson<T> {
    fn deserialize<D: Deserializer<'de>>(input: D) -> Result<WithJson<T>, D::Error> {
        WithJson::parse(Value::deserialize(input)?).map_err(D::Error::custom)
    }
}

/// The cause can quote a value from the server, so its length is limited.
pub fn parse_object<T: DeserializeOwned>(json: Value) -> Result<T, Trouble> {
    serde_json::from_value(json).map_err(|error| {
        Trouble::new(TroubleKind::Garbage, format!("an object cannot be parsed: {:.400}", error.to_string()))
    })
}

/// `None` for any other body, such as that of a gateway. The type alone would also accept a body without a `kind`.
pub fn parse_status(body: &Value) -> Option<Status> {
    if body["kind"] == Status::KIND { Status::deserialize(body).ok() } else { None }
}

/// k8s-openapi uses jiff 0.2, and quorate uses jiff 1. `None` for a time outside the range of the latter.
pub fn convert_time(time: k8s_openapi::jiff::Timestamp) -> Option<Timestamp> {
    Timestamp::new(time.as_second(), time.subsec_nanosecond()).ok()
}

/// The metadata of any object. As in Go, a text or a map that is absent is empty.
pub trait ObjectFields: Metadata<Ty = ObjectMeta> {
    fn name(&self) -> &str {
        self.metadata().name.as_deref().unwrap_or_default()
    }

    fn namespace(&self) -> &str {
        self.metadata().namespace.as_deref().unwrap_or_default()
    }

    fn uid(&self) -> &str {
        self.metadata().uid.as_deref().unwrap_or_default()
    }

    fn labels(&self) -> &BTreeMap<String, String> {
        static NONE: BTreeMap<String, String> = BTreeMap::new();
        self.metadata().labels.as_ref().unwrap_or(&NONE)
    }

    fn label(&self, key: &str) -> Option<&str> {
        self.labels().get(key).map(String::as_str)
    }

    fn annotation(&self, key: &str) -> Option<&str> {
        self.metadata().annotations.as_ref()?.get(key).map(String::as_str)
    }

    fn created_at(&self) -> Option<Timestamp> {
        convert_time(self.metadata().creation_timestamp.as_ref()?.0)
    }

    fn is_being_deleted(&self) -> bool {
        self.metadata().deletion_timestamp.is_some()
    }
}

impl<T: Metadata<Ty = ObjectMeta>> ObjectFields for T {}

#[cfg(test)]
mod tests {
    use super::*;
    use k8s_openapi::api::core::v1::Pod;
    use serde_json::json;

    #[test]
    fn the_json_keeps_the_fields_that_the_types_do_not_know() {
        let metadata = json!({ "name": "a", "creationTimestamp": "2026-01-01T10:00:05Z" });
        let json = json!({ "metadata": metadata, "spec": { "ofLaterVersion": 1 } });
        let pod: WithJson<Pod> = parse_object(json.clone()).expect("a pod");
        assert_eq!((pod.name(), pod.created_at()), ("a", "2026-01-01T10:00:05Z".parse().ok()));
        assert_eq!(pod.into_json(), json);
    }

    #[test]
    fn an_object_that_cannot_be_parsed_is_an_error_with_its_cause() {
        let trouble = parse_object::<Pod>(json!({ "spec": { "containers": 1 } })).expect_err("refused");
        assert!(trouble.detail.as_str().contains("expected a sequence"), "{trouble}");
    }
}
