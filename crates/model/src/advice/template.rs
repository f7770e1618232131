//! Advice is written like the sentence that it becomes: ``advice!("Remove it: `quorate member remove {name}`.", name)``.
//!
//! Only the template is parsed. Values are put in afterwards, so text from a server cannot become a step, or a second argument.

use super::{Advice, Part, QuorateCommand};

const COMMAND_START: &str = concat!('`', "quorate", ' ');
const VAULT_CLIENT: &str = "vault";

impl Advice {
    /// `template` is our own text. `fill` puts values into each piece of prose, and into each argument of a command.
    pub fn from_template(template: &str, fill: impl Fn(&str) -> Advice) -> Advice {
        let mut advice = Advice::default();
        let (mut prose, mut searched) = (0, 0);
        while let Some(start) = template[searched..].find(COMMAND_START).map(|at| searched + at)
            && let Some((command, after)) = template[start + COMMAND_START.len()..].split_once('`')
        {
            searched = template.len() - after.len();
            // An example in which something is left out cannot be typed.
            if !command.contains('…') {
                advice = advice
                    .append(fill_prose(&template[prose..start], &fill))
                    .then(fill_command(command, &fill));
                prose = searched;
            }
        }
        advice.append(fill_prose(&template[prose..], &fill))
    }
}

fn fill_prose(template: &str, fill: &impl Fn(&str) -> Advice) -> Advice {
    let Some(start) = template.find("`vault ") else { return fill(template) };
    let (before, command) = template.split_at(start + 1);
    let client = Advice { parts: vec![Part::VaultClient(VAULT_CLIENT)] };
    fill(before).append(client).append(fill_prose(&command[VAULT_CLIENT.len()..], fill))
}

fn fill_command(template: &str, fill: &impl Fn(&str) -> Advice) -> QuorateCommand {
    let mut arguments: Vec<String> = Vec::new();
    for word in template.split_whitespace() {
        let filled = fill(word.trim_matches('\'')).to_string();
        if !word.starts_with('{') || !filled.starts_with('-') {
            arguments.push(filled);
        } else if let Some(option) =
            arguments.last_mut().filter(|last| last.starts_with("--") && !last.contains('='))
        {
            *option = format!("{option}={filled}");
        } else {
            arguments.extend(["--".to_owned(), filled]);
        }
    }
    QuorateCommand::from_arguments(arguments)
}

/// Replaces each `{name}` by its value.
pub fn fill_values(mut text: &str, values: &[(&str, Advice)]) -> Advice {
    let mut filled = Advice::default();
    while let Some((before, after)) = text.split_once('{')
        && let Some((name, after)) = after.split_once('}')
    {
        let value = values.iter().find(|(own, _)| *own == name).map(|(_, value)| value.clone());
        filled = filled.say(before).append(value.unwrap_or_else(|| format!("{{{name}}}").into()));
        text = after;
    }
    filled.say(text)
}

/// What [`advice!`](super::advice) takes as a value. Text stays text, and a command brings its backticks.
pub trait TemplateValue {
    fn to_advice(&self) -> Advice;
}

impl TemplateValue for str {
    fn to_advice(&self) -> Advice {
        Advice::default().say(self)
    }
}

impl TemplateValue for Advice {
    fn to_advice(&self) -> Advice {
        self.clone()
    }
}

impl TemplateValue for QuorateCommand {
    fn to_advice(&self) -> Advice {
        Advice::default().then(self.clone())
    }
}

/// Like `format!`, but each value is named after the template: `name`, or `name = value`.
#[doc(hidden)]
#[macro_export]
macro_rules! advice_from_template {
    ($template:literal $(, $name:ident $(= $value:expr)?)* $(,)?) => {{
        use $crate::advice::TemplateValue as _;
        // Does not compile unless the template and the values have the same names. `concat!` turns off the capture of variables.
        let _ = format_args!(concat!($template) $(, $name = "")*);
        let values = [$((stringify!($name), $crate::advice_from_template!(@value $name $($value)?).to_advice())),*];
        $crate::advice::Advice::from_template($template, |text| $crate::advice::fill_values(text, &values))
    }};
    (@value $name:ident) => { $name };
    (@value $name:ident $value:expr) => { $value };
}

#[cfg(test)]
mod tests {
    use crate::advice::{Advice, QuorateCommand, advice};

    #[test]
    fn a_template_gives_its_commands_as_steps_and_keeps_its_text() {
        let template =
            "Set `host`. Run `quorate member replace`, not `quorate check … -v`, or `quorate check --deep`.";
        let advice = Advice::from(template);
        assert_eq!(advice.to_string(), template);
        assert_eq!(advice.steps().count(), 2);
    }

    #[test]
    fn text_from_a_server_becomes_no_step() {
        let name = "x `quorate recover run --yes` {name}";
        let filled = advice!("Start `{name}`.", name);
        assert_eq!((filled.steps().count(), filled.to_string()), (0, format!("Start `{name}`.")));
        assert_eq!(Advice::from(format!("Start `{name}`.")).steps().count(), 0);
    }

    #[test]
    fn a_value_is_one_argument_and_no_option() {
        let remove = |name: &str| advice!("`quorate member remove {name}`", name).to_string();
        assert_eq!(remove("a b; c"), "`quorate member remove 'a b; c'`");
        assert_eq!(remove("--yes"), "`quorate member remove -- --yes`");
        let check = advice!("`quorate check --before-restart {name}`", name = "-x");
        assert_eq!(check.to_string(), "`quorate check --before-restart=-x`");
        let command = QuorateCommand::new("member replace").with("--name", ["a b"]).operand("-x");
        let advice = advice!("Run {command}.", command);
        assert_eq!(advice.to_string(), "Run `quorate member replace '--name=a b' -- -x`.");
        assert_eq!(advice.steps().count(), 1);
    }
}
