//! The error that is only shown. Code that decides on an error uses an enum, such as `HostError`.
//!
//! The names are those of anyhow. That library does not fit, because its `{}` drops the sources, and because one failed read is
//! often the answer to several questions, and so is cloned.

use crate::advice::Advice;
use std::error::Error;
use std::fmt;
use std::ops::Deref;
use std::sync::Arc;

pub use crate::{bail, format_err};

type AnyError = dyn Error + Send + Sync + 'static;

/// An error with what was being done when it happened. `{}` shows the contexts from the outermost one, and then the error.
#[derive(Clone)]
pub struct ErrorChain(Arc<AnyError>);

#[derive(Debug, thiserror::Error)]
#[error("{0}")]
struct Message(String);

#[derive(Debug, thiserror::Error)]
#[error("{context}: {source}")]
struct WithContext {
    context: String,
    source: ErrorChain,
}

#[derive(Debug, thiserror::Error)]
#[error("{source}{}", format_fix(advice))]
struct Advised {
    source: ErrorChain,
    advice: Advice,
}

/// How advice follows the words of an error or a reason.
pub(crate) fn format_fix(advice: &Advice) -> String {
    format!(". Fix: {advice}")
}

impl ErrorChain {
    /// For a fault that quorate has found by itself, and that has no source.
    pub fn msg(message: impl Into<String>) -> ErrorChain {
        Message(message.into()).into()
    }

    #[must_use]
    pub fn context(self, context: impl Into<String>) -> ErrorChain {
        WithContext { context: context.into(), source: self }.into()
    }

    /// Adds what to do. It is shown after the error, unless a caller takes it out with [`ErrorChain::split_advice`].
    #[must_use]
    pub fn advise(self, advice: impl Into<Advice>) -> ErrorChain {
        Advised { source: self, advice: advice.into() }.into()
    }

    /// Puts the words of this error into another sentence. The advice stays a value, and follows that sentence.
    #[must_use]
    pub fn reword(&self, sentence: impl FnOnce(&str) -> String) -> ErrorChain {
        let (words, advice) = self.split_advice();
        advice.into_iter().fold(ErrorChain::msg(sentence(&words)), ErrorChain::advise)
    }

    /// What has happened, and what to do about it.
    pub fn split_advice(&self) -> (String, Option<Advice>) {
        let text = self.to_string();
        match self.find_advice() {
            Some(advice) => (text.replacen(&format_fix(advice), "", 1), Some(advice.clone())),
            None => (text, None),
        }
    }

    pub fn find_advice(&self) -> Option<&Advice> {
        self.find::<Advised>().map(|advised| &advised.advice)
    }

    /// The outermost context and what it is about, if the error begins with one.
    pub fn split_context(&self) -> Option<(&str, &ErrorChain)> {
        self.0.downcast_ref().map(|WithContext { context, source }| (context.as_str(), source))
    }

    /// The outermost error of this type.
    pub fn find<E: Error + 'static>(&self) -> Option<&E> {
        let first: &(dyn Error + 'static) = &*self.0;
        std::iter::successors(Some(first), |error| (*error).source()).find_map(|error| error.downcast_ref())
    }
}

impl<E: Error + Send + Sync + 'static> From<E> for ErrorChain {
    fn from(error: E) -> ErrorChain {
        ErrorChain(Arc::new(error))
    }
}

/// clap and `io::Error::other` need this conversion.
impl From<ErrorChain> for Box<AnyError> {
    fn from(error: ErrorChain) -> Box<AnyError> {
        Box::new(error.0)
    }
}

/// The conversion from every `Error` rules out that it is one itself. With this, it can still be the source of one.
impl Deref for ErrorChain {
    type Target = AnyError;

    fn deref(&self) -> &AnyError {
        &*self.0
    }
}

impl fmt::Display for ErrorChain {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(&self.0, f)
    }
}

impl fmt::Debug for ErrorChain {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(&self.to_string(), f)
    }
}

/// Two errors are equal if a user cannot tell them apart.
impl PartialEq for ErrorChain {
    fn eq(&self, other: &ErrorChain) -> bool {
        self.to_string() == other.to_string()
    }
}

impl Eq for ErrorChain {}

/// Adds a context to an error. For `None`, the context is the whole message.
pub trait ErrorContext<T>: Sized {
    fn with_context<C: Into<String>>(self, context: impl FnOnce() -> C) -> Result<T, ErrorChain>;

    fn context(self, context: impl Into<String>) -> Result<T, ErrorChain> {
        self.with_context(|| context)
    }
}

impl<T, E: Into<ErrorChain>> ErrorContext<T> for Result<T, E> {
    fn with_context<C: Into<String>>(self, context: impl FnOnce() -> C) -> Result<T, ErrorChain> {
        self.map_err(|error| error.into().context(context()))
    }
}

impl<T> ErrorContext<T> for Option<T> {
    fn with_context<C: Into<String>>(self, context: impl FnOnce() -> C) -> Result<T, ErrorChain> {
        self.ok_or_else(|| ErrorChain::msg(context()))
    }
}

/// An error without a source. An error that caused it belongs in [`ErrorContext`], and not in the text.
#[macro_export]
macro_rules! format_err {
    ($($arguments:tt)+) => {
        $crate::error::ErrorChain::msg(format!($($arguments)+))
    };
}

/// Returns [`format_err!`].
#[macro_export]
macro_rules! bail {
    ($($arguments:tt)+) => {
        return Err($crate::format_err!($($arguments)+))
    };
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::io;

    #[test]
    fn the_source_is_shown_once_and_keeps_its_type() {
        let denied = Err::<(), _>(io::Error::new(io::ErrorKind::PermissionDenied, "denied"));
        let error = denied.context("cannot read db").context("n1").expect_err("an error");
        assert_eq!(error.to_string(), "n1: cannot read db: denied");
        assert_eq!(error.find().map(io::Error::kind), Some(io::ErrorKind::PermissionDenied));
        assert!(format_err!("denied").find::<io::Error>().is_none());
    }
}
