//! Keys, endpoint and CAs of a bucket, from the variables and files that the tools of its provider read.

use super::federation::ExternalAccount;
use super::retry::STALL_TIME;
use super::{amazon, azure, google};
use crate::failure::Failure;
use std::collections::BTreeMap;
use std::io;
use std::path::Path;
use std::time::Duration;

pub(super) type Variables = BTreeMap<String, String>;
pub(super) type ReadFile<'a> = &'a dyn Fn(&Path) -> io::Result<String>;

/// A shorter value would be found in ordinary words.
const SHORTEST_SECRET: usize = 8;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Provider {
    Amazon,
    Google,
    Azure,
}

impl Provider {
    pub(super) fn from_scheme(scheme: &str) -> Option<Provider> {
        [Provider::Amazon, Provider::Google, Provider::Azure].into_iter().find(|one| one.scheme() == scheme)
    }

    pub(super) fn scheme(self) -> &'static str {
        match self {
            Provider::Amazon => "s3",
            Provider::Google => "gs",
            Provider::Azure => "az",
        }
    }

    /// The prefix of the provider's environment variables.
    fn prefix(self) -> &'static str {
        match self {
            Provider::Amazon => "AWS_",
            Provider::Google => "GOOGLE_",
            Provider::Azure => "AZURE_",
        }
    }

    pub(super) fn endpoint_variable(self) -> &'static str {
        match self {
            Provider::Amazon => "AWS_ENDPOINT_URL",
            Provider::Google => "GOOGLE_BASE_URL",
            Provider::Azure => "AZURE_STORAGE_ENDPOINT",
        }
    }
}

/// It holds secrets, so it has no `Debug`.
pub(super) struct Settings {
    pub(super) provider: Provider,
    /// The provider's variables, under the names that the library knows. None is empty.
    pub(super) variables: Variables,
    pub(super) authorities: Vec<reqwest::Certificate>,
    pub(super) external_account: Option<ExternalAccount>,
    pub(super) stall_time: Duration,
    /// Where the keys come from, as a hint for errors about them.
    pub(super) keys_hint: String,
    pub(super) warnings: Vec<String>,
}

/// Whether the library reads this value as true.
pub(super) fn is_true(value: &str) -> bool {
    ["1", "true", "on", "yes", "y"].iter().any(|word| value.eq_ignore_ascii_case(word))
}

/// Amazon's tools are kept from reading a file by naming `/dev/null`.
pub(super) fn read_file(path: &Path) -> io::Result<String> {
    if path == Path::new("/dev/null") {
        return Ok(String::new());
    }
    let bytes = crate::trust::read_limited(&crate::input::expand_home(path), 16 << 20)?;
    Ok(String::from_utf8_lossy(&bytes).trim_start_matches('\u{feff}').to_owned())
}

/// Hides the secret, and also its beginning where a long message was cut.
fn hide(text: &str, secret: &str) -> String {
    let text = text.replace(secret, "…");
    let Some((before, rest)) = secret.get(..3 * SHORTEST_SECRET).and_then(|start| text.split_once(start))
    else {
        return text;
    };
    format!("{before}…{}", rest.find(' ').map_or("", |end| &rest[end..]))
}

impl Settings {
    pub(super) fn resolve(
        provider: Provider,
        place: &str,
        env: &Variables,
        read: ReadFile<'_>,
    ) -> Result<Settings, Failure> {
        let own = env.iter().filter(|(name, value)| name.starts_with(provider.prefix()) && !value.is_empty());
        let mut settings = Settings {
            provider,
            variables: own.map(|(name, value)| (name.clone(), value.clone())).collect(),
            authorities: Vec::new(),
            external_account: None,
            stall_time: STALL_TIME,
            keys_hint: String::new(),
            warnings: Vec::new(),
        };
        let home = env.get("HOME").filter(|home| !home.is_empty()).map(Path::new);
        match provider {
            Provider::Amazon => amazon::complete(&mut settings, place, home, read)?,
            Provider::Google => google::complete(&mut settings, home, read)?,
            Provider::Azure => azure::complete(&mut settings, place, env)?,
        }
        let name = format!("{}READ_TIMEOUT", provider.prefix());
        if let Some(text) = settings.get(&name) {
            let time = humantime::parse_duration(text).ok().filter(|time| !time.is_zero());
            settings.stall_time =
                time.ok_or_else(|| Failure::usage(format!("{name} is not a duration such as 60s")))?;
        }
        Ok(settings)
    }

    pub(super) fn get(&self, name: &str) -> Option<&str> {
        self.variables.get(name).map(String::as_str)
    }

    pub(super) fn has_any(&self, names: &[&str]) -> bool {
        names.iter().any(|name| self.variables.contains_key(*name))
    }

    /// Sets the first of `names`, unless one of them is set.
    pub(super) fn set_default(&mut self, names: &[&str], value: Option<impl Into<String>>) {
        if let (Some(name), Some(value), false) = (names.first(), value, self.has_any(names)) {
            self.variables.insert((*name).to_owned(), value.into());
        }
    }

    /// `name` is without the prefix of the provider.
    pub(super) fn is_on(&self, name: &str) -> bool {
        self.get(&format!("{}{name}", self.provider.prefix())).is_some_and(is_true)
    }

    pub(super) fn has_plain_endpoint(&self) -> bool {
        self.variables.iter().any(|(name, value)| {
            (name.contains("ENDPOINT") || name == "GOOGLE_BASE_URL") && value.starts_with("http://")
        })
    }

    /// A store or a proxy may quote the request in its error.
    pub(super) fn redact(&self, text: &str) -> String {
        let is_secret = |name: &str| {
            name.split('_').any(|word| ["SECRET", "TOKEN", "KEY", "STRING"].contains(&word))
                && !["_FILE", "_ID", "_URL"].iter().any(|ending| name.ends_with(ending))
        };
        let values =
            self.variables.iter().filter(|(name, _)| is_secret(name)).map(|(_, value)| value.as_str());
        let secrets = values.flat_map(|value| {
            let signatures = value.split(['&', '?']).filter_map(|pair| pair.strip_prefix("sig="));
            [value].into_iter().chain(signatures)
        });
        secrets
            .filter(|secret| secret.len() >= SHORTEST_SECRET)
            .fold(crate::address::redact_urls(text), |text, secret| hide(&text, secret))
    }
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;
    use crate::error::{ErrorChain, format_err};

    /// `env` has a `NAME=VALUE` in each line. The home directory is `/h`. An error comes with its hints.
    pub(in crate::repository::bucket) fn resolve(
        provider: Provider,
        env: &str,
        files: &[(&str, &str)],
    ) -> Result<Settings, ErrorChain> {
        let pairs = env.lines().filter_map(|line| line.split_once('=')).chain([("HOME", "/h")]);
        let env = pairs.map(|(name, value)| (name.to_owned(), value.to_owned())).collect();
        let read = |path: &Path| match files.iter().find(|(name, _)| Path::new(name) == path) {
            Some((_, "forbidden")) => Err(io::ErrorKind::PermissionDenied.into()),
            Some((_, text)) => Ok((*text).to_owned()),
            None => Err(io::ErrorKind::NotFound.into()),
        };
        Settings::resolve(provider, "PLACE", &env, &read).map_err(|failure| {
            format_err!(
                "{failure}\n{}",
                failure.hints.iter().map(ToString::to_string).collect::<Vec<_>>().join("\n")
            )
        })
    }

    #[test]
    fn secrets_are_taken_out_of_messages() {
        let env =
            "AWS_ACCESS_KEY_ID=the-key-id\nAWS_SECRET_ACCESS_KEY=the-secret\nAWS_SESSION_TOKEN=the-token";
        let amazon = resolve(Provider::Amazon, env, &[]).expect("settings");
        assert_eq!(amazon.redact("the-key-id the-secret the-token"), "the-key-id … …");
        let long = "0123456789".repeat(80);
        assert_eq!(hide(&format!("bad {} (400)", &long[..296]), &long), "bad … (400)");
        let env = "AZURE_STORAGE_ACCOUNT=a\nAZURE_STORAGE_SAS_TOKEN=?sv=1&sig=signature%3D";
        let azure = resolve(Provider::Azure, env, &[]).expect("settings");
        assert_eq!(azure.redact("GET /c?comp=list&sig=signature%3D&sv=1"), "GET /c?comp=list&sig=…&sv=1");
    }

    #[test]
    fn the_time_of_a_stall_can_be_set() {
        let read = |value: &str| {
            let settings = resolve(Provider::Amazon, &format!("AWS_READ_TIMEOUT={value}"), &[]);
            settings.map(|settings| settings.stall_time.as_secs())
        };
        assert_eq!((read(""), read("2m")), (Ok(20), Ok(120)));
        assert!(read("0s").is_err() && read("long").is_err());
    }
}
