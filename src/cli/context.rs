//! Everything the process receives from outside: environment, clock, terminal. It is passed as an argument, so that
//! runs can be replayed and tests need no global state.

use super::heartbeat::Writing;

use super::{ColorChoice, GlobalArgs, OutputFormat};
use crate::address::redact_urls;
use crate::failure::{Failure, FailureKind};
use crate::render::{Page, Style, escape, escape_lines};
use crate::target::Target;
use jiff::Timestamp;
use serde::Serialize;
use std::borrow::Cow;
use std::collections::BTreeMap;
use std::io::{self, IsTerminal, Write};
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};

/// What a command needs of the server on this machine, if that is its target.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum LocalNeed {
    Address,
    AllSettings,
    /// What this user may not read is read through sudo.
    AllSettingsWithSudo,
}

/// Environment, options, clock and output of one run.
#[derive(Clone)]
pub struct Context {
    /// Options that every command has.
    pub options: GlobalArgs,
    /// Set if it runs as a plugin of kubectl.
    pub kubectl: Option<super::plugin::PluginOptions>,
    /// The command line after the name of the program, without the options of kubectl.
    pub arguments: Vec<String>,
    pub(super) local_need: LocalNeed,
    /// The cluster that the command changes, once it is known. The advice of a failure is about it.
    pub(super) subject: Arc<OnceLock<Target>>,
    /// Whether stdout has something.
    pub(super) has_printed: Arc<AtomicBool>,
    /// Environment variables that are valid UTF-8.
    pub env: BTreeMap<String, String>,
    pub cwd: PathBuf,
    /// Whether stdin is a terminal.
    pub stdin_terminal: bool,
    /// Whether stdout is a terminal.
    pub stdout_terminal: bool,
    /// Whether stderr is a terminal.
    pub stderr_terminal: bool,
    /// Columns of the terminal, when stdout is one.
    pub width: Option<usize>,
}

impl Context {
    #[expect(clippy::disallowed_methods, reason = "the one place where the process's surroundings are read")]
    pub fn from_process() -> Context {
        let stdout_terminal = io::stdout().is_terminal();
        Context {
            local_need: LocalNeed::Address,
            options: GlobalArgs::default(),
            kubectl: None,
            arguments: Vec::new(),
            subject: Arc::default(),
            has_printed: Arc::default(),
            env: std::env::vars_os()
                .filter_map(|(key, value)| Some((key.into_string().ok()?, value.into_string().ok()?)))
                .collect(),
            cwd: std::env::current_dir().unwrap_or_default(),
            stdin_terminal: io::stdin().is_terminal(),
            stdout_terminal,
            stderr_terminal: io::stderr().is_terminal(),
            width: if stdout_terminal {
                Some(find_size(io::stdout()).map_or(80, |(columns, _)| columns))
            } else {
                None
            },
        }
    }

    /// Columns and rows of the terminal as it is now: it may have been resized.
    pub fn terminal_size(&self) -> Option<(usize, usize)> {
        find_size(io::stdout()).filter(|_| self.stdout_terminal)
    }

    /// A variable that is set and not empty.
    pub fn var(&self, name: &str) -> Option<&str> {
        self.env.get(name).map(String::as_str).filter(|value| !value.is_empty())
    }

    /// The user who called `sudo`.
    pub fn sudo_uid(&self) -> Option<u32> {
        self.var("SUDO_UID")?.parse().ok()
    }

    /// So that ssh can use the keys of the user who called `sudo`.
    pub fn note_sudo_caller(&self) {
        let gid = self.var("SUDO_GID").and_then(|gid| gid.parse().ok());
        if let Some((uid, gid)) = self.sudo_uid().zip(gid) {
            crate::host::ssh::note_sudo_caller(uid, gid);
        }
    }

    /// Whether the terminal says that it takes no escape sequences at all.
    pub fn is_dumb_terminal(&self) -> bool {
        self.var("TERM") == Some("dumb")
    }

    /// The wall clock.
    #[expect(clippy::disallowed_methods, reason = "the one place where the wall clock is read")]
    pub fn now(&self) -> Timestamp {
        Timestamp::now()
    }

    /// The name of this machine.
    pub fn host_name(&self) -> String {
        rustix::system::uname().nodename().to_string_lossy().into_owned()
    }

    /// `USER@MACHINE`, to tell other operators whom to ask.
    pub fn name_operator(&self) -> String {
        let user = ["SUDO_USER", "USER", "LOGNAME"].into_iter().find_map(|name| self.var(name));
        let user = user.map_or_else(|| format!("uid {}", rustix::process::getuid().as_raw()), str::to_owned);
        format!("{user}@{}", self.host_name())
    }

    /// Where state is kept between runs: `$XDG_STATE_HOME/quorate`, else `~/.local/state/quorate`.
    pub fn state_dir(&self) -> Option<PathBuf> {
        let home = || self.var("HOME").map(|home| PathBuf::from(home).join(".local/state"));
        let base = self.var("XDG_STATE_HOME").map(PathBuf::from).filter(|p| p.is_absolute()).or_else(home);
        base.map(|dir| dir.join("quorate"))
    }

    pub fn repository_access(&self) -> crate::repository::Access {
        let context = self.clone();
        let notify = crate::repository::Notify::new(move |line| context.notify(&crate::render::escape(line)));
        crate::repository::Access {
            env: self.env.clone(),
            state_dir: self.state_dir(),
            time_limit: None,
            notify,
        }
    }

    /// How text is drawn on this stdout.
    pub fn style(&self) -> Style {
        Style { color: self.has_color(), width: self.width, verbose: self.options.verbose }
    }

    /// Follows <https://no-color.org> and <https://bixense.com/clicolors/>.
    fn has_color(&self) -> bool {
        match self.options.color {
            ColorChoice::Always => true,
            ColorChoice::Never => false,
            ColorChoice::Auto if self.var("NO_COLOR").is_some() => false,
            ColorChoice::Auto if self.var("CLICOLOR_FORCE").is_some_and(|value| value != "0") => true,
            ColorChoice::Auto => {
                self.stdout_terminal && !self.is_dumb_terminal() && self.var("CLICOLOR") != Some("0")
            }
        }
    }

    /// Prints the result of a command: the document for scripts, or what `draw` writes for people. Returns exit code 0.
    pub(crate) fn answer(
        &self,
        format: OutputFormat,
        document: &impl Serialize,
        draw: impl FnOnce(&mut Page),
    ) -> Result<u8, Failure> {
        self.print_page(|page| match format {
            OutputFormat::Table => draw(page),
            OutputFormat::Json => page.json(document),
        })
    }

    /// Prints what `draw` writes. Returns exit code 0.
    pub(crate) fn print_page(&self, draw: impl FnOnce(&mut Page)) -> Result<u8, Failure> {
        self.print(&Page::draw(self.style(), draw)?)?;
        Ok(0)
    }

    /// For output of any size, which `write` has to escape itself. It ends early, without an error, if the reader goes away.
    pub fn print_stream(&self, write: impl FnOnce(&mut dyn Write) -> io::Result<()>) -> io::Result<()> {
        struct Stdout;
        impl Write for Stdout {
            fn write(&mut self, data: &[u8]) -> io::Result<usize> {
                write_stdout(data).map(|()| data.len())
            }

            fn flush(&mut self) -> io::Result<()> {
                Ok(())
            }
        }
        self.has_printed.store(true, Ordering::Relaxed);
        let mut output = io::BufWriter::with_capacity(1 << 20, Stdout);
        match write(&mut output).and_then(|()| output.flush()) {
            Err(error) if error.kind() == io::ErrorKind::BrokenPipe => Ok(()),
            other => other,
        }
    }

    /// Writes data to stdout in one go. A reader that went away is not an error.
    /// Control characters are escaped here, so that no renderer can miss one.
    pub fn print(&self, text: &[u8]) -> io::Result<()> {
        self.print_raw(&self.escape_output(text))
    }

    /// Prints bytes unchanged: data that a program reads, and quorate's own movements of the cursor.
    pub fn print_raw(&self, data: &[u8]) -> io::Result<()> {
        self.has_printed.store(true, Ordering::Relaxed);
        match write_stdout(data) {
            Err(error) if error.kind() == io::ErrorKind::BrokenPipe => Ok(()),
            other => other,
        }
    }

    /// Asks a question on stderr and reads one line; `None` without a terminal.
    pub fn prompt(&self, question: &str) -> io::Result<Option<String>> {
        if !self.stdin_terminal {
            return Ok(None);
        }
        let _writing = Writing::begin();
        // Not locked while it waits: other threads may write the diagnostic log.
        let mut err = io::stderr();
        write!(err, "{}", escape_lines(question))?;
        err.flush()?;
        let mut answer = String::new();
        io::stdin().read_line(&mut answer)?;
        Ok(Some(answer.trim().to_owned()))
    }

    /// Writes a part of the output. Unlike [`Context::print`], it reports a reader that went away, so that the command
    /// can end.
    pub fn print_part(&self, text: &[u8]) -> Result<(), Failure> {
        self.print_raw_part(&self.escape_output(text))
    }

    pub(super) fn escape_output<'a>(&self, text: &'a [u8]) -> Cow<'a, [u8]> {
        escape_controls(text, if self.has_color() { &OWN_STYLES } else { &[] })
    }

    pub(super) fn print_raw_part(&self, data: &[u8]) -> Result<(), Failure> {
        write_stdout(data).map_err(|error| match error.kind() {
            io::ErrorKind::BrokenPipe => Failure::new(FailureKind::BrokenPipe, error.to_string()),
            _ => error.into(),
        })
    }

    /// Writes the next part of a long page, once it has grown large enough.
    pub(super) fn print_if_full(&self, page: &mut Page) -> Result<(), Failure> {
        const PART_BYTES: usize = 64 << 10;
        if page.pending_bytes() < PART_BYTES { Ok(()) } else { self.print_part(&page.take()?) }
    }

    /// Writes a message to stderr. Text from servers and files is escaped here; only line ends are kept. Credentials in
    /// URLs are removed.
    pub fn notify(&self, text: &str) {
        let _writing = Writing::begin();
        super::heartbeat::hide_bar(|| self.write_message(text));
    }

    /// For the heartbeat, which has the screen to itself.
    pub(super) fn write_message(&self, text: &str) {
        let text = redact_urls(text);
        let width = self.stderr_terminal.then(|| Some(find_size(io::stderr())?.0)).flatten();
        let _ =
            writeln!(io::stderr().lock(), "{}", super::messages::wrap_message(&escape_lines(&text), width));
    }
}

/// Columns and rows; `None` when there is no terminal, or one that does not say.
fn find_size(terminal: impl std::os::fd::AsFd) -> Option<(usize, usize)> {
    let size = rustix::termios::tcgetwinsize(terminal).ok()?;
    Some((usize::from(size.ws_col), usize::from(size.ws_row)))
        .filter(|(columns, rows)| *columns > 0 && *rows > 0)
}

/// Reset, bold, underlined and six colours: none of them hides text or moves the cursor.
const OWN_STYLES: [&str; 9] =
    ["\x1b[0m", "\x1b[1m", "\x1b[4m", "\x1b[31m", "\x1b[32m", "\x1b[33m", "\x1b[34m", "\x1b[35m", "\x1b[36m"];

/// Keeps line ends, tabs and `styles`.
fn escape_controls<'a>(text: &'a [u8], styles: &[&str]) -> Cow<'a, [u8]> {
    if text.iter().all(|byte| matches!(byte, b' '..=b'~' | b'\n' | b'\t')) {
        return Cow::Borrowed(text);
    }
    let text = String::from_utf8_lossy(text);
    let (mut safe, mut rest) = (String::with_capacity(text.len()), &*text);
    while let Some(at) = rest.find(['\n', '\t', '\x1b']) {
        safe.push_str(&escape(&rest[..at]));
        rest = &rest[at..];
        let kept = ["\n", "\t"].iter().chain(styles).find(|kept| rest.starts_with(**kept));
        safe.push_str(kept.unwrap_or(&"\\x1b"));
        rest = &rest[kept.map_or(1, |kept| kept.len())..];
    }
    Cow::Owned((safe + &escape(rest)).into_bytes())
}

fn write_stdout(data: &[u8]) -> io::Result<()> {
    let _writing = Writing::begin();
    let mut out = io::stdout().lock();
    out.write_all(data).and_then(|()| out.flush())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_line_ends_tabs_and_own_styles_pass() {
        let text = "é\t\x1b[31mn1\x1b[2J\x1b]0;x\x07\r\u{9b}\n".as_bytes();
        let rest = r"n1\x1b[2J\x1b]0;x\x07\x0d\x9b";
        assert_eq!(escape_controls(text, &OWN_STYLES), format!("é\t\x1b[31m{rest}\n").as_bytes());
        assert_eq!(escape_controls(text, &[]), format!("é\t\\x1b[31m{rest}\n").as_bytes());
    }
}
