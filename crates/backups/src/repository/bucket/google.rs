//! Looks at the credentials file of Google before the library does, whose errors name no cause and can quote the file.

use super::federation::ExternalAccount;
use super::settings::{ReadFile, Settings};
use crate::failure::Failure;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

const FILE_VARIABLE: &str = "GOOGLE_APPLICATION_CREDENTIALS";

/// With one of them, the library does not read that file.
const OTHER_SOURCES: &[&str] = &[
    "GOOGLE_BEARER_TOKEN",
    "GOOGLE_SERVICE_ACCOUNT",
    "GOOGLE_SERVICE_ACCOUNT_PATH",
    "GOOGLE_SERVICE_ACCOUNT_KEY",
];

const KEYS_HINT: &str = "name the key file of a service account in GOOGLE_APPLICATION_CREDENTIALS; without one, the account of the machine or the pod is used";

/// `None` for the types that the library reads itself.
fn read_credentials(path: &Path, text: &str) -> Result<Option<ExternalAccount>, Failure> {
    let json: serde_json::Value = serde_json::from_str(text).unwrap_or_default();
    let unsupported = |what: &str| {
        Failure::usage(format!("{} has credentials of the type {what}, which quorate does not support", path.display()))
            .hint("for one command: export GOOGLE_BEARER_TOKEN=$(gcloud auth application-default print-access-token)")
            .hint("for a service, use a service account, or a workload identity with a token in a file")
    };
    match json["type"].as_str() {
        Some("service_account" | "authorized_user") => Ok(None),
        Some("external_account") => ExternalAccount::parse(json)
            .map(Some)
            .ok_or_else(|| unsupported("external_account without a workload's token in a file or at a URL")),
        Some(kind @ ("external_account_authorized_user" | "impersonated_service_account")) => {
            Err(unsupported(kind))
        }
        _ => {
            Err(Failure::usage(format!("{} is not a credentials file of Google", path.display()))
                .hint(KEYS_HINT))
        }
    }
}

pub(super) fn complete(
    settings: &mut Settings,
    home: Option<&Path>,
    read: ReadFile<'_>,
) -> Result<(), Failure> {
    settings.keys_hint = KEYS_HINT.to_owned();
    for name in [FILE_VARIABLE, "GOOGLE_SERVICE_ACCOUNT", "GOOGLE_SERVICE_ACCOUNT_PATH"] {
        if settings.get(name).is_some_and(|value| value.contains('{') || value.len() > 1024) {
            return Err(Failure::usage(format!("{name} must be the path of a file, not its content"))
                .hint("GOOGLE_SERVICE_ACCOUNT_KEY takes the content"));
        }
    }
    if settings.has_any(OTHER_SOURCES) {
        return Ok(());
    }
    let given = settings.get(FILE_VARIABLE).map(PathBuf::from);
    let usual = home.map(|home| home.join(".config/gcloud/application_default_credentials.json"));
    let Some(path) = given.clone().or(usual) else { return Ok(()) };
    match read(&path) {
        Ok(text) => {
            settings.external_account = read_credentials(&path, &text)?;
            settings.keys_hint = format!("the credentials are those in {}", path.display());
            Ok(())
        }
        Err(error) if given.is_some() => {
            Err(Failure::usage(format!("cannot read {} of {FILE_VARIABLE}: {error}", path.display())))
        }
        Err(error) if matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory) => Ok(()),
        Err(error) => {
            settings.warnings.push(format!("cannot read {}: {error}", path.display()));
            Ok(())
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::settings::Provider;
    use super::super::settings::tests::resolve;

    #[test]
    fn a_file_that_cannot_be_used_is_named_and_not_shown() {
        let federated = r#"{"type": "external_account", "client_secret": "canary"}"#;
        let usual = "/h/.config/gcloud/application_default_credentials.json";
        for (env, file, words) in [
            ("GOOGLE_APPLICATION_CREDENTIALS=/f", ("/f", federated), "of the type external_account"),
            ("", (usual, federated), "GOOGLE_BEARER_TOKEN"),
            (
                "GOOGLE_APPLICATION_CREDENTIALS=/f",
                ("/f", r#"{"type": "canary"}"#),
                "is not a credentials file",
            ),
            ("GOOGLE_APPLICATION_CREDENTIALS=/absent", ("/f", ""), "cannot read /absent"),
            (r#"GOOGLE_APPLICATION_CREDENTIALS={"private_key": "canary"}"#, ("/f", ""), "not its content"),
        ] {
            let error = resolve(Provider::Google, env, &[file]).err().expect("an error");
            assert!(error.to_string().contains(words) && !error.to_string().contains("canary"), "{error}");
        }
        assert!(resolve(Provider::Google, "GOOGLE_BEARER_TOKEN=t", &[(usual, federated)]).is_ok());
        assert!(resolve(Provider::Google, "", &[(usual, r#"{"type": "authorized_user"}"#)]).is_ok());
    }
}
