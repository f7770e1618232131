//! Keys for S3, in the order of Amazon's tools: variables, a web identity, a profile, the container, the instance. A source that
//! is named but cannot be used is an error, because the next one has other rights.

use super::profile::{Section, find_profile};
use super::settings::{ReadFile, Settings, is_true};
use crate::failure::Failure;
use crate::quote::shell_join;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

const KEYS_HINT: &str = "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_PROFILE";

const KEY_ID: &[&str] = &["AWS_ACCESS_KEY_ID"];
const WEB_IDENTITY: &[&str] = &["AWS_WEB_IDENTITY_TOKEN_FILE"];

/// Settings of a profile whose keys only Amazon's tools can obtain.
const FOREIGN_SOURCES: [&str; 5] =
    ["role_arn", "sso_session", "sso_start_url", "credential_process", "login_session"];

fn has_own_keys(settings: &Settings) -> bool {
    settings.has_any(KEY_ID) || settings.has_any(WEB_IDENTITY) || settings.is_on("SKIP_SIGNATURE")
}

/// A file that is not there is empty.
fn read_shared_file(
    settings: &mut Settings,
    variable: &str,
    usual: Option<PathBuf>,
    read: ReadFile<'_>,
) -> Result<String, Failure> {
    let given = settings.get(variable).map(PathBuf::from);
    let is_required = settings.has_any(&["AWS_PROFILE"]);
    let Some(path) = given.clone().or(usual) else { return Ok(String::new()) };
    let error = match read(&path) {
        Ok(text) => return Ok(text),
        Err(error) => error,
    };
    let message = format!("cannot read {}: {error}", path.display());
    match error.kind() {
        ErrorKind::NotFound | ErrorKind::NotADirectory if given.is_none() => {}
        _ if is_required && !has_own_keys(settings) => {
            return Err(Failure::usage(message).hint(format!("{variable} names another file")));
        }
        _ => settings.warnings.push(message),
    }
    Ok(String::new())
}

/// Returns whether the profile has keys.
fn take_keys(settings: &mut Settings, name: &str, profile: &Section) -> Result<bool, Failure> {
    let foreign = FOREIGN_SOURCES.iter().find(|source| profile.contains_key(**source));
    let taken: &[(&str, &str)] = match foreign {
        _ if profile.contains_key("web_identity_token_file") => &[
            ("web_identity_token_file", "AWS_WEB_IDENTITY_TOKEN_FILE"),
            ("role_arn", "AWS_ROLE_ARN"),
            ("role_session_name", "AWS_ROLE_SESSION_NAME"),
        ],
        Some(source) => {
            return Err(Failure::usage(format!(
                "the profile {name} gets its keys by {source}, which quorate does not support"
            ))
            .hint(format!(
                "export its keys: eval \"$(aws configure export-credentials --profile {} --format env)\"",
                shell_join(&[name.to_owned()])
            )));
        }
        None if profile.contains_key("aws_access_key_id") => &[
            ("aws_access_key_id", "AWS_ACCESS_KEY_ID"),
            ("aws_secret_access_key", "AWS_SECRET_ACCESS_KEY"),
            ("aws_session_token", "AWS_SESSION_TOKEN"),
        ],
        None => return Ok(false),
    };
    for (setting, variable) in taken {
        settings.variables.remove(*variable);
        settings.set_default(&[*variable], profile.get(*setting));
    }
    settings.keys_hint = format!("the keys are those of the profile {name}; AWS_PROFILE names another one");
    Ok(true)
}

fn apply_profile(settings: &mut Settings, home: Option<&Path>, read: ReadFile<'_>) -> Result<(), Failure> {
    let named = settings.get("AWS_PROFILE").map(str::to_owned);
    let has_keys = has_own_keys(settings);
    // The region or endpoint of a profile that was not asked for must not lead other keys to another store.
    if named.is_none() && has_keys {
        return Ok(());
    }
    let usual = |file: &str| home.map(|home| home.join(".aws").join(file));
    let config = read_shared_file(settings, "AWS_CONFIG_FILE", usual("config"), read)?;
    let credentials = read_shared_file(settings, "AWS_SHARED_CREDENTIALS_FILE", usual("credentials"), read)?;
    let name = named.as_deref().unwrap_or("default");
    let profile = find_profile(name, &config, &credentials);
    let is_used = match &profile {
        Some(_) if has_keys => true,
        Some(profile) => match take_keys(settings, name, profile) {
            // It was not asked for, and the role of the machine may be what the user means.
            Err(failure) if named.is_none() => {
                settings
                    .warnings
                    .push(format!("{failure}; trying the role of the container or the instance"));
                false
            }
            taken => taken?,
        },
        None => false,
    };
    match profile {
        Some(profile) if is_used => {
            settings.set_default(&["AWS_REGION", "AWS_DEFAULT_REGION"], profile.get("region"));
            settings.set_default(&["AWS_ENDPOINT_URL", "AWS_ENDPOINT"], profile.get("endpoint_url"));
            settings.set_default(&["AWS_CA_BUNDLE"], profile.get("ca_bundle"));
            Ok(())
        }
        _ if named.is_none() || has_keys => Ok(()),
        found => {
            let lack = if found.is_some() { "has no keys" } else { "does not exist" };
            Err(Failure::usage(format!("the profile {name} of AWS_PROFILE {lack}"))
                .hint("profiles are in ~/.aws/credentials and ~/.aws/config")
                .hint("unset AWS_PROFILE to use the role of the container or the instance"))
        }
    }
}

fn is_of_amazon(endpoint: &str) -> bool {
    let url = reqwest::Url::parse(endpoint).ok();
    let host = url.as_ref().and_then(reqwest::Url::host_str).unwrap_or_default();
    [".amazonaws.com", ".amazonaws.com.cn", ".api.aws"].iter().any(|domain| host.ends_with(domain))
}

/// With half of a pair, the library would go on to the role of the instance.
fn require_pair(settings: &Settings, first: &str, second: &str) -> Result<bool, Failure> {
    match (settings.has_any(&[first]), settings.has_any(&[second])) {
        (true, false) => Err(Failure::usage(format!("{first} is set, but {second} is not"))),
        (is_set, _) => Ok(is_set),
    }
}

fn check_source(settings: &mut Settings, place: &str) -> Result<(), Failure> {
    let no_keys = || Failure::usage(format!("there are no keys for {place}")).hint(KEYS_HINT);
    if settings.is_on("SKIP_SIGNATURE") || require_pair(settings, KEY_ID[0], "AWS_SECRET_ACCESS_KEY")? {
        return Ok(());
    }
    if settings.has_any(&["AWS_SECRET_ACCESS_KEY"]) {
        return Err(no_keys());
    }
    if require_pair(settings, WEB_IDENTITY[0], "AWS_ROLE_ARN")? {
        settings.keys_hint = "the keys are those of AWS_ROLE_ARN; check its trust policy".to_owned();
        return Ok(());
    }
    if settings.has_any(&["AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"])
        || require_pair(
            settings,
            "AWS_CONTAINER_CREDENTIALS_FULL_URI",
            "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE",
        )?
    {
        settings.keys_hint = format!("the role of the container is used; for other keys, {KEYS_HINT}");
        return Ok(());
    }
    settings.keys_hint = format!("the role of the instance is used; for other keys, {KEYS_HINT}");
    if settings.has_any(&["AWS_METADATA_ENDPOINT"]) {
        return Ok(());
    }
    let service =
        settings.get("AWS_EC2_METADATA_SERVICE_ENDPOINT").map(|url| url.trim_end_matches('/').to_owned());
    // In the order in which the library chooses among them.
    let endpoint = ["AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL", "AWS_ENDPOINT"]
        .into_iter()
        .find_map(|name| settings.get(name));
    match settings.get("AWS_EC2_METADATA_DISABLED").map(is_true) {
        Some(true) => return Err(no_keys()),
        // Another store than Amazon's does not take the keys of an instance, and should not see its token.
        None if service.is_none() && endpoint.is_some_and(|url| !is_of_amazon(url)) => {
            return Err(no_keys().hint(
                "if that endpoint takes the role of this instance, set AWS_EC2_METADATA_DISABLED=false",
            ));
        }
        _ => settings.set_default(&["AWS_METADATA_ENDPOINT"], service),
    }
    Ok(())
}

fn read_authorities(path: &str, read: ReadFile<'_>) -> Result<Vec<reqwest::Certificate>, Failure> {
    let unusable = |why: String| Failure::usage(format!("cannot use {path} of AWS_CA_BUNDLE: {why}"));
    let text = read(Path::new(path)).map_err(|error| unusable(error.to_string()))?;
    let found = reqwest::Certificate::from_pem_bundle(text.as_bytes()).ok().filter(|found| !found.is_empty());
    found.ok_or_else(|| unusable("it has no certificate in PEM format".to_owned()))
}

pub(super) fn complete(
    settings: &mut Settings,
    place: &str,
    home: Option<&Path>,
    read: ReadFile<'_>,
) -> Result<(), Failure> {
    settings.keys_hint = KEYS_HINT.to_owned();
    // The trial write decides this.
    settings.variables.remove("AWS_CONDITIONAL_PUT");
    apply_profile(settings, home, read)?;
    check_source(settings, place)?;
    if let Some(path) = settings.get("AWS_CA_BUNDLE") {
        settings.authorities = read_authorities(path, read)?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::super::settings::Provider;
    use super::super::settings::tests::resolve;

    const CREDENTIALS: &str = "[default]\naws_access_key_id=usual\naws_secret_access_key=canary\n\
                               [prod]\naws_access_key_id=prod\naws_secret_access_key=canary\n";
    const CONFIG: &str = "[default]\nregion=usual\nendpoint_url=http://usual\n[profile prod]\nregion=prod\n\
                          [profile sso]\nsso_session=a\n[profile role]\nrole_arn=r\nsource_profile=prod\n\
                          [profile pod]\nrole_arn=r\nweb_identity_token_file=/t\n[profile bare]\nregion=a\n";
    const FILES: &[(&str, &str)] = &[("/h/.aws/credentials", CREDENTIALS), ("/h/.aws/config", CONFIG)];
    const KEYS: &str = "AWS_ACCESS_KEY_ID=own\nAWS_SECRET_ACCESS_KEY=canary";

    /// The values of `names`, with `-` for one that is not set.
    fn show(env: &str, files: &[(&str, &str)], names: &[&str]) -> String {
        let settings = resolve(Provider::Amazon, env, files).expect("settings");
        names.iter().map(|name| settings.get(name).unwrap_or("-")).collect::<Vec<_>>().join(" ")
    }

    #[track_caller]
    fn assert_refused(env: &str, files: &[(&str, &str)], words: &str) {
        let error = resolve(Provider::Amazon, env, files).err().expect("an error");
        assert!(error.to_string().contains(words) && !error.to_string().contains("canary"), "{error}");
    }

    #[test]
    fn variables_win_over_a_profile() {
        let show = |env: &str| show(env, FILES, &["AWS_ACCESS_KEY_ID", "AWS_REGION", "AWS_ENDPOINT_URL"]);
        assert_eq!(show(""), "usual usual http://usual");
        assert_eq!(show("AWS_PROFILE=prod"), "prod prod -");
        assert_eq!(show("AWS_PROFILE=prod\nAWS_REGION=own"), "prod own -");
        assert_eq!(show(&format!("AWS_PROFILE=prod\n{KEYS}")), "own prod -");
        assert_eq!(show(&format!("AWS_PROFILE=absent\n{KEYS}")), "own - -");
        assert_eq!(show(KEYS), "own - -");
    }

    #[test]
    fn the_keys_of_a_profile_are_not_mixed_with_others() {
        assert_eq!(show("AWS_PROFILE=prod\nAWS_SESSION_TOKEN=old", FILES, &["AWS_SESSION_TOKEN"]), "-");
        assert_eq!(show("AWS_PROFILE=pod", FILES, &["AWS_ROLE_ARN", "AWS_WEB_IDENTITY_TOKEN_FILE"]), "r /t");
    }

    #[test]
    fn a_source_that_cannot_be_used_never_becomes_the_role_of_the_instance() {
        assert_refused("AWS_PROFILE=absent", FILES, "absent of AWS_PROFILE does not exist");
        assert_refused("AWS_PROFILE=bare", FILES, "has no keys");
        assert_refused("AWS_PROFILE=sso", FILES, "export-credentials --profile sso");
        assert_refused("AWS_PROFILE=role", FILES, "by role_arn");
        assert_refused("AWS_PROFILE=prod", &[("/h/.aws/credentials", "forbidden")], "cannot read /h/.aws/");
        assert_refused("AWS_PROFILE=prod\nAWS_SHARED_CREDENTIALS_FILE=/absent", &[], "cannot read /absent");
        assert_refused("AWS_ACCESS_KEY_ID=own", &[], "AWS_SECRET_ACCESS_KEY is not");
        assert_refused("AWS_WEB_IDENTITY_TOKEN_FILE=/t", &[], "AWS_ROLE_ARN is not");
        assert_refused("AWS_CONTAINER_CREDENTIALS_FULL_URI=http://a", &[], "TOKEN_FILE is not");
    }

    #[test]
    fn a_default_profile_that_cannot_be_used_gets_a_warning() {
        for file in
            [("/h/.aws/credentials", "forbidden"), ("/h/.aws/config", "[default]\ncredential_process=x")]
        {
            assert_eq!(resolve(Provider::Amazon, "", &[file]).expect("settings").warnings.len(), 1);
        }
    }

    #[test]
    fn the_role_of_the_instance_is_for_amazon_unless_it_is_asked_for() {
        for env in [
            "",
            "AWS_ENDPOINT_URL=https://s3-fips.us-east-1.amazonaws.com",
            "AWS_ENDPOINT_URL=https://bucket.vpce-1.s3.eu-west-1.vpce.amazonaws.com:443/",
            "AWS_ENDPOINT_URL=https://corp.example\nAWS_ENDPOINT_URL_S3=https://s3.amazonaws.com",
            "AWS_ENDPOINT_URL=https://s3.corp.example\nAWS_EC2_METADATA_DISABLED=false",
        ] {
            assert_eq!(show(env, &[], &["AWS_ACCESS_KEY_ID"]), "-");
        }
        for name in ["AWS_ENDPOINT_URL", "AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT"] {
            assert_refused(&format!("{name}=https://a.amazonaws.com.example"), &[], "DISABLED=false");
        }
        assert_refused("AWS_EC2_METADATA_DISABLED=true", &[], "there are no keys");
        assert_eq!(
            show("AWS_EC2_METADATA_SERVICE_ENDPOINT=http://m/", &[], &["AWS_METADATA_ENDPOINT"]),
            "http://m"
        );
    }

    #[test]
    fn a_bundle_without_certificates_is_an_error() {
        assert_refused("AWS_CA_BUNDLE=/ca", &[], "cannot use /ca of AWS_CA_BUNDLE");
        assert_refused("AWS_CA_BUNDLE=/ca", &[("/ca", "text")], "no certificate");
    }
}
