//! Which keys are read, and how much of them.

use super::name_key;
use crate::format::kubernetes_objects::ObjectKey;

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Selector {
    Key(Vec<u8>),
    /// In a tree, a prefix selects that node and all nodes below it.
    Prefix(Vec<u8>),
    /// A namespace of Kubernetes, and its objects.
    Namespace(String),
}

#[derive(Debug, Clone, Default)]
pub struct KeyQuery {
    pub selectors: Vec<Selector>,
    pub with_values: bool,
    /// In a tree: the parents of the selected nodes, and the top-level nodes, which tell one ensemble from another.
    pub with_parents: bool,
    pub with_events: bool,
    /// The last position that counts.
    pub until: Option<i64>,
}

impl Selector {
    pub fn matches(&self, key: &[u8], is_tree: bool) -> bool {
        match self {
            Selector::Key(own) => key == own,
            Selector::Prefix(prefix) if is_tree => {
                is_within(key, prefix.strip_suffix(b"/").unwrap_or(prefix))
            }
            Selector::Prefix(prefix) => key.starts_with(prefix),
            Selector::Namespace(name) => ObjectKey::parse(key).is_some_and(|object| object.belongs_to(name)),
        }
    }

    /// A noun with its article.
    pub fn describe(&self) -> String {
        match self {
            Selector::Key(key) => format!("the key {}", name_key(key)),
            Selector::Prefix(prefix) if !prefix.is_empty() => format!("the prefix {}", name_key(prefix)),
            Selector::Namespace(name) => format!("the namespace {name}"),
            Selector::Prefix(_) => "the whole key space".to_owned(),
        }
    }
}

impl KeyQuery {
    pub fn new(selectors: Vec<Selector>) -> KeyQuery {
        KeyQuery { selectors, ..KeyQuery::default() }
    }

    /// All keys, without their values.
    pub fn all() -> KeyQuery {
        KeyQuery::new(vec![Selector::Prefix(Vec::new())])
    }

    pub(super) fn wants(&self, key: &[u8], is_tree: bool) -> bool {
        let is_parent = |selector: &Selector| matches!(selector, Selector::Key(below) | Selector::Prefix(below) if is_within(below, key));
        self.selectors.iter().any(|selector| selector.matches(key, is_tree))
            || is_tree
                && self.with_parents
                && (find_parent(key).is_none() || self.selectors.iter().any(is_parent))
    }
}

fn is_within(path: &[u8], top: &[u8]) -> bool {
    path.strip_prefix(top).is_some_and(|rest| rest.is_empty() || rest.starts_with(b"/"))
}

/// `None` for a top-level node.
pub fn find_parent(path: &[u8]) -> Option<&[u8]> {
    Some(&path[..path.iter().rposition(|byte| *byte == b'/')?]).filter(|parent| !parent.is_empty())
}
