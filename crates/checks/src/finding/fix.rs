//! What to do about a problem, as a check declares it.

use super::{Value, fill_template};
use crate::advice::Advice;

/// Sentences, and what other code has to know about them.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Fix {
    /// A template of advice, with `{name}` for each value of the problem.
    pub text: &'static str,
    /// Whether it adds, removes, stops or restarts members. With too few voters, that can stop all writes.
    pub changes_members: bool,
    /// The check whose fix does the work.
    pub refers_to: Option<&'static str>,
    /// Whether it says no more than that the fix of `refers_to` comes first.
    pub only_waits: bool,
}

impl Fix {
    /// Creates a fix that is safe while voters are missing.
    pub const fn new(text: &'static str) -> Fix {
        Fix { text, changes_members: false, refers_to: None, only_waits: false }
    }

    pub const fn changing_members(text: &'static str) -> Fix {
        Fix { changes_members: true, ..Fix::new(text) }
    }

    pub const fn after(check: &'static str, text: &'static str) -> Fix {
        Fix { only_waits: true, ..Fix::new(text).referring_to(check) }
    }

    pub const fn referring_to(self, check: &'static str) -> Fix {
        Fix { refers_to: Some(check), ..self }
    }

    /// The check whose fix comes before this one.
    pub fn comes_after(self) -> Option<&'static str> {
        self.refers_to.filter(|_| self.only_waits)
    }

    pub fn to_advice(self, values: &[(&'static str, Value)]) -> Advice {
        Advice::from_template(self.text, |text| {
            let name = text.strip_prefix('{').and_then(|rest| rest.strip_suffix('}'));
            match values.iter().find(|(own, _)| Some(*own) == name) {
                Some((_, Value::Advice(advice))) => advice.clone(),
                _ => fill_template(text, values).into(),
            }
        })
    }
}

/// Converts a fix that names no values.
impl From<Fix> for Advice {
    fn from(fix: Fix) -> Advice {
        fix.text.into()
    }
}
