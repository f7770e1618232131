//! What a run of quorate did, and assertions about it.

use serde_json::Value;
use std::process::{Command, Output};

/// What a run of quorate did.
pub struct CommandResult {
    what: String,
    /// Exit code; -1 after a signal.
    pub code: i32,
    /// What it printed.
    pub stdout: String,
    /// What it told people.
    pub stderr: String,
}

impl CommandResult {
    /// Of a finished process.
    pub fn new(what: String, output: &Output) -> CommandResult {
        let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
        let ran = CommandResult {
            what,
            code: output.status.code().unwrap_or(-1),
            stdout: text(&output.stdout),
            stderr: text(&output.stderr),
        };
        assert!(!ran.stderr.contains("panicked"), "{}", ran.describe());
        ran
    }

    /// Fails unless it ended with this code.
    #[track_caller]
    pub fn exits(self, code: i32) -> CommandResult {
        assert_eq!(self.code, code, "exit code of {}", self.describe());
        self
    }

    /// Fails unless stderr says all of this.
    #[track_caller]
    pub fn says(self, words: &[&str]) -> CommandResult {
        for word in words {
            assert!(self.stderr.contains(word), "`{word}` is missing in the messages of {}", self.describe());
        }
        self
    }

    /// Fails unless stdout has all of this.
    #[track_caller]
    pub fn prints(self, words: &[&str]) -> CommandResult {
        for word in words {
            assert!(self.stdout.contains(word), "`{word}` is missing in the output of {}", self.describe());
        }
        self
    }

    /// The same for a phrase of a paragraph, wherever its lines end.
    #[track_caller]
    pub fn prints_phrase(self, phrase: &str) -> CommandResult {
        let words = self.stdout.split_whitespace().collect::<Vec<_>>().join(" ");
        assert!(words.contains(phrase), "`{phrase}` is missing in the output of {}", self.describe());
        self
    }

    /// Its output or its messages have these words, wherever lines end.
    #[track_caller]
    pub fn shows(self, words: &[&str]) -> CommandResult {
        let all = format!("{} {}", self.stdout, self.stderr);
        let joined = all.split_whitespace().collect::<Vec<_>>().join(" ");
        for word in words {
            assert!(joined.contains(word), "`{word}` is missing in:\n{all}");
        }
        self
    }

    /// Its output as JSON.
    #[track_caller]
    pub fn json(&self) -> Value {
        let document = serde_json::from_str(&self.stdout);
        assert!(document.is_ok(), "no JSON from {}", self.describe());
        document.expect("just looked")
    }

    pub fn describe(&self) -> String {
        format!("`quorate {}`\n--- stdout\n{}--- stderr\n{}", self.what, self.stdout, self.stderr)
    }
}

pub trait Finish {
    fn finish(&mut self) -> CommandResult;
}

impl Finish for Command {
    fn finish(&mut self) -> CommandResult {
        CommandResult::new(format!("{self:?}"), &self.output().expect("it runs"))
    }
}
