//! Consent is a value: code that changes members, services or directories takes a `&Consent`, and one place makes it.

use crate::failure::Failure;
use std::io;
use std::path::PathBuf;
use std::sync::{Mutex, PoisonError};

/// The user agreed to one change. It cannot be made without having asked.
#[derive(Debug)]
pub struct Consent {
    /// Hosts and files. Where one of them exists, another operator has taken over, and that host refuses every change.
    ends_with: Mutex<Vec<(String, PathBuf)>>,
}

/// How consent may be given.
#[derive(Debug, Clone, Copy)]
pub struct ConsentRequest<'a> {
    /// What is going to happen, as sentences.
    pub what: &'a str,
    /// The word that must be typed, such as the cluster's name: what is easily typed by mistake is no consent.
    pub word: &'a str,
    /// Whether `--yes` was given.
    pub yes: bool,
}

/// Why there is no consent.
#[derive(Debug, thiserror::Error)]
pub enum ConsentError {
    #[error("there is no terminal to confirm on: pass --yes")]
    NoTerminal,
    #[error("not confirmed: nothing was changed")]
    NotConfirmed,
    /// The terminal cannot be read.
    #[error("cannot read the confirmation: {0}")]
    Unreadable(#[from] io::Error),
}

impl From<ConsentError> for Failure {
    fn from(denied: ConsentError) -> Self {
        let failure = Failure::refused(denied.to_string());
        match denied {
            ConsentError::NoTerminal => failure.hint("check with --dry-run first, then pass --yes"),
            ConsentError::NotConfirmed | ConsentError::Unreadable(_) => failure,
        }
    }
}

impl Consent {
    /// Replaces the files that end it. The host looks for them together with the change: this process can be suspended in between.
    pub fn end_with(&self, files: Vec<(String, PathBuf)>) {
        *self.ends_with.lock().unwrap_or_else(PoisonError::into_inner) = files;
    }

    pub fn list_ending_files(&self, host: &str) -> Vec<PathBuf> {
        let files = self.ends_with.lock().unwrap_or_else(PoisonError::into_inner);
        files.iter().filter(|(name, _)| name == host).map(|(_, path)| path.clone()).collect()
    }

    /// Asks, unless `--yes` was given. `ask` shows a question and returns the typed line; `None` if there is no
    /// terminal.
    pub fn obtain(
        question: ConsentRequest<'_>,
        ask: impl FnOnce(&str) -> io::Result<Option<String>>,
    ) -> Result<Consent, ConsentError> {
        if question.yes {
            return Ok(Consent { ends_with: Mutex::default() });
        }
        let prompt = format!("{}\nType `{}` to continue: ", question.what, question.word);
        match ask(&prompt)? {
            None => Err(ConsentError::NoTerminal),
            Some(typed) if typed == question.word && !typed.is_empty() => {
                Ok(Consent { ends_with: Mutex::default() })
            }
            Some(_) => Err(ConsentError::NotConfirmed),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn consent_after(typed: Option<&str>, yes: bool) -> Result<Consent, ConsentError> {
        let question = ConsentRequest { what: "It changes.", word: "prod", yes };
        Consent::obtain(question, |_| Ok(typed.map(str::to_owned)))
    }

    #[test]
    fn only_the_word_or_yes_is_consent() {
        assert!(consent_after(None, true).is_ok());
        assert!(consent_after(Some("prod"), false).is_ok());
        for other in ["", "y", "yes", "Prod"] {
            assert!(matches!(consent_after(Some(other), false), Err(ConsentError::NotConfirmed)), "{other}");
        }
        assert!(matches!(consent_after(None, false), Err(ConsentError::NoTerminal)));
    }
}
