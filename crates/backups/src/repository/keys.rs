//! Keys of age. Who saves has only public ones.

use crate::failure::Failure;
use crate::input::{InputPurpose, read_input};
use age::{DecryptError, Decryptor, Encryptor, IdentityFile};
use std::io::{self, Read, Write};
use std::path::{Path, PathBuf};

/// The recipients to which a backup is encrypted. Without any, the backup is not encrypted.
#[derive(Default)]
pub struct Recipients {
    names: Vec<String>,
    keys: Vec<Box<dyn age::Recipient + Send + Sync>>,
}

/// Reads the lines that are neither empty nor comments. Accepts a byte order mark and CR LF.
fn read_lines(path: &Path, purpose: InputPurpose) -> io::Result<Vec<String>> {
    let text = crate::trust::parse_utf8(read_input(path, purpose)?)?;
    let lines = text.trim_start_matches('\u{feff}').lines().map(str::trim);
    Ok(lines.filter(|line| !line.is_empty() && !line.starts_with('#')).map(str::to_owned).collect())
}

impl Recipients {
    /// Each is a public key, or a file with one on each line.
    pub fn parse(given: &[String]) -> Result<Recipients, Failure> {
        let mut all = Recipients::default();
        for text in given {
            let lines = match Recipients::is_key(text) {
                true => vec![text.clone()],
                false => read_lines(text.as_ref(), InputPurpose::Recipients).map_err(|error| {
                    Failure::usage(format!(
                        "{text} is neither a public key of age nor a file with some: {error}"
                    ))
                    .hint(KEY_HINT)
                })?,
            };
            if lines.is_empty() {
                return Err(Failure::usage(format!("{text} has no public key")).hint(KEY_HINT));
            }
            lines.into_iter().try_for_each(|line| all.add(line))?;
        }
        all.names.sort();
        all.encrypt(&mut io::sink(), |_| Ok(())).map_err(Failure::usage)?;
        Ok(all)
    }

    /// Whether the text is a key, rather than the path of a file.
    pub fn is_key(text: &str) -> bool {
        ["age1", "ssh-", "AGE-SECRET-KEY"].iter().any(|begin| text.starts_with(begin)) && !text.contains('.')
    }

    /// No message repeats the text: it may be a secret.
    #[expect(deprecated, reason = "X25519 keys are those that `age-keygen` makes")]
    fn add(&mut self, text: String) -> Result<(), Failure> {
        match (text.parse::<age::x25519::Recipient>(), text.parse::<age::pq::Recipient>()) {
            (Ok(key), _) => self.keys.push(Box::new(key)),
            (_, Ok(key)) => self.keys.push(Box::new(key)),
            _ if text.starts_with("AGE-SECRET-KEY") => {
                return Err(Failure::usage(
                    "a recipient is a private key, which does not belong on this machine",
                )
                .hint("give its public key: `age-keygen -y FILE`"));
            }
            _ => {
                return Err(Failure::usage(
                    "a recipient is not a public key of age, or has a wrong character",
                )
                .hint(KEY_HINT));
            }
        }
        self.names.push(text);
        Ok(())
    }

    pub fn names(&self) -> &[String] {
        &self.names
    }

    pub fn is_empty(&self) -> bool {
        self.names.is_empty()
    }

    pub(super) fn encrypt(
        &self,
        output: &mut dyn Write,
        write: impl FnOnce(&mut dyn Write) -> io::Result<()>,
    ) -> io::Result<()> {
        if self.is_empty() {
            return write(output);
        }
        let encryptor =
            Encryptor::with_recipients(self.keys.iter().map(|key| key.as_ref() as &dyn age::Recipient));
        let mut encrypted =
            encryptor.map_err(|error| io::Error::other(error.to_string()))?.wrap_output(output)?;
        write(&mut encrypted)?;
        encrypted.finish().map(drop)
    }
}

const KEY_HINT: &str = "`age-keygen -o key.txt` makes a private key, and prints the public one: age1…";

/// Private keys.
#[derive(Default)]
pub struct Identities {
    keys: Vec<Box<dyn age::Identity + Send + Sync>>,
    public_keys: Vec<String>,
}

impl Identities {
    pub fn read(paths: &[PathBuf]) -> Result<Identities, Failure> {
        let mut all = Identities::default();
        for path in paths {
            let lines = read_lines(path, InputPurpose::Identity).map_err(|error| {
                Failure::usage(error).context(format!("cannot read the identity {}", path.display()))
            })?;
            let file = IdentityFile::from_buffer(lines.join("\n").as_bytes()).ok();
            let mut public = Vec::new();
            if file.as_ref().is_some_and(|file| file.write_recipients_file(&mut public).is_ok()) {
                all.public_keys.extend(String::from_utf8_lossy(&public).lines().map(str::to_owned));
            }
            let keys = file.and_then(|file| file.into_identities().ok());
            all.keys.extend(keys.filter(|keys| !keys.is_empty()).ok_or_else(|| {
                Failure::usage(format!("{} is not a file of private keys of age", path.display()))
                    .hint("give the file of `age-keygen`; one with a passphrase as --identity <(age -d FILE)")
            })?);
        }
        Ok(all)
    }

    /// The public keys with which to encrypt a copy that these identities open. age does not mix post-quantum keys with others.
    pub fn list_public_keys(&self) -> Vec<String> {
        let (strong, others): (Vec<_>, Vec<_>) =
            self.public_keys.iter().cloned().partition(|key| key.parse::<age::pq::Recipient>().is_ok());
        if strong.is_empty() { others } else { strong }
    }

    pub(super) fn has_key_of(&self, recipient: &str) -> bool {
        self.public_keys.iter().any(|key| key == recipient)
    }

    /// Fails without a private key, before anything large is fetched. `recipients` come from the backup's manifest.
    pub(super) fn require_any(&self, name: &str, recipients: &[String]) -> Result<(), Failure> {
        match self.keys.is_empty() {
            true => Err(Failure::usage(format!("{name} is encrypted{}", name_recipients(recipients)))
                .hint("give its private key: --identity FILE")),
            false => Ok(()),
        }
    }

    pub(super) fn decrypt<R: Read>(
        &self,
        name: &str,
        recipients: &[String],
        input: R,
    ) -> Result<age::stream::StreamReader<R>, Failure> {
        self.require_any(name, recipients)?;
        let keys = self.keys.iter().map(|key| key.as_ref() as &dyn age::Identity);
        Decryptor::new(input).and_then(|decryptor| decryptor.decrypt(keys)).map_err(|error| match error {
            DecryptError::NoMatchingKeys => Failure::usage(format!(
                "wrong key: the identity does not open {name}, which is encrypted{}",
                name_recipients(recipients)
            ))
            .hint("`age-keygen -y FILE` prints the public key of an identity"),
            other => Failure::failed(format!("{name} is damaged, and cannot be decrypted: {other}")),
        })
    }
}

fn name_recipients(recipients: &[String]) -> String {
    // A post-quantum key has 2000 characters.
    let short: Vec<String> = recipients.iter().take(3).map(|key| key.chars().take(62).collect()).collect();
    if short.is_empty() { String::new() } else { format!(" to {}", short.join(", ")) }
}
