//! The words of a cause, with the values of one log and one machine.

use super::catalogue::{Cause, LastStep};
use crate::advice::Advice;
use crate::facts::LoggedCause;
use crate::quote::shell_join;

/// What is known of the member. For what is not, a word in capitals stands.
#[derive(Debug, Clone, Copy, Default)]
pub struct Placeholders<'a> {
    pub member: Option<&'a str>,
    pub data_dir: Option<&'a str>,
    pub user: Option<&'a str>,
    pub config: Option<&'a str>,
}

/// The texts of the advice are not escaped yet.
#[derive(Debug)]
pub struct CauseAdvice {
    pub summary: String,
    pub fix: Advice,
    /// The part of `fix` that can save its data.
    pub repair: Advice,
    pub then: LastStep,
}

pub fn advise(cause: &Cause, logged: &LoggedCause, known: &Placeholders<'_>) -> CauseAdvice {
    let find = |name: &str| match name {
        "member" => Some(known.member.unwrap_or("MEMBER")),
        "data_dir" => Some(known.data_dir.unwrap_or("DATA_DIR")),
        "user" => Some(known.user.unwrap_or("USER")),
        "config" => Some(known.config.unwrap_or("CONFIG_FILE")),
        _ => logged.values.get(name).map(String::as_str),
    };
    let repair = Advice::from_template(cause.fix.trim(), |text| fill(text, find).into());
    let fix =
        repair.clone().and(Advice::from_template(cause.before_replace.trim(), |text| text.to_owned().into()));
    CauseAdvice { summary: fill(&cause.summary, find), fix, repair, then: cause.then }
}

/// Between backticks, a value is one word of a command and no option. It can never begin or end a command.
fn fill<'a>(template: &str, find: impl Fn(&str) -> Option<&'a str>) -> String {
    let mut text = String::new();
    let mut rest = template;
    while let Some((before, after)) = rest.split_once('{') {
        text.push_str(before);
        let Some((value, after)) = after.split_once('}').and_then(|(name, after)| Some((find(name)?, after)))
        else {
            text.push('{');
            rest = after;
            continue;
        };
        let value = value.replace('`', "'");
        match text.matches('`').count() % 2 {
            0 => text.push_str(&value),
            _ if value.starts_with('-') && text.ends_with(' ') => {
                text.push_str(&shell_join(&[format!("./{value}")]))
            }
            _ => text.push_str(&shell_join(&[value])),
        }
        rest = after;
    }
    text + rest
}
