//! The variables of Azure's own tools, under the names that the library knows. The names of the library win.

use super::settings::{Settings, Variables};
use crate::failure::Failure;
use std::collections::BTreeMap;

const ACCOUNT: &[&str] = &["AZURE_STORAGE_ACCOUNT_NAME"];
const KEY: &[&str] = &["AZURE_STORAGE_ACCOUNT_KEY", "AZURE_STORAGE_ACCESS_KEY", "AZURE_STORAGE_MASTER_KEY"];
const SIGNATURE: &[&str] = &["AZURE_STORAGE_SAS_TOKEN", "AZURE_STORAGE_SAS_KEY"];
const ENDPOINT: &[&str] = &["AZURE_STORAGE_ENDPOINT", "AZURE_ENDPOINT"];
const IDENTITY_SERVICE: &[&str] = &["AZURE_IDENTITY_ENDPOINT", "AZURE_MSI_ENDPOINT"];

const KEYS_HINT: &str = "set AZURE_STORAGE_CONNECTION_STRING, or AZURE_STORAGE_ACCOUNT with AZURE_STORAGE_KEY or AZURE_STORAGE_SAS_TOKEN";

/// No part of it is ever shown.
fn apply_connection_string(settings: &mut Settings, text: &str) -> Result<(), Failure> {
    let pairs = text.split(';').filter_map(|pair| pair.split_once('='));
    let fields: BTreeMap<String, &str> =
        pairs.map(|(name, value)| (name.trim().to_ascii_lowercase(), value.trim())).collect();
    let get = |name: &str| fields.get(name).copied().filter(|value| !value.is_empty());
    if get("usedevelopmentstorage").is_some_and(super::settings::is_true) {
        settings.set_default(&["AZURE_STORAGE_USE_EMULATOR"], Some("true"));
        return Ok(());
    }
    let in_endpoint = || get("blobendpoint")?.split_once("://")?.1.split(['.', ':', '/']).next();
    let (key, signature) = (get("accountkey"), get("sharedaccesssignature"));
    let (Some(account), Some(_)) = (get("accountname").or_else(in_endpoint), key.or(signature)) else {
        return Err(Failure::usage(
            "AZURE_STORAGE_CONNECTION_STRING needs AccountName or BlobEndpoint, and AccountKey or SharedAccessSignature",
        )
        .hint("in a shell, put it in quotes: it has semicolons"));
    };
    match (settings.get(ACCOUNT[0]), settings.get("AZURE_STORAGE_ACCOUNT")) {
        (Some(own), _) if own != account => return Ok(()),
        (None, Some(other)) if other != account && get("accountname").is_some() => {
            return Err(Failure::usage(
                "AZURE_STORAGE_ACCOUNT and AZURE_STORAGE_CONNECTION_STRING name different accounts",
            )
            .hint("unset one of them"));
        }
        _ => {}
    }
    settings.set_default(ACCOUNT, Some(account));
    if !settings.has_any(KEY) && !settings.has_any(SIGNATURE) {
        settings.set_default(KEY, key);
        settings.set_default(SIGNATURE, signature);
    }
    let protocol = get("defaultendpointsprotocol").unwrap_or("https");
    let by_suffix = get("endpointsuffix").map(|suffix| format!("{protocol}://{account}.blob.{suffix}"));
    settings.set_default(ENDPOINT, get("blobendpoint").map(str::to_owned).or(by_suffix));
    Ok(())
}

pub(super) fn complete(settings: &mut Settings, place: &str, env: &Variables) -> Result<(), Failure> {
    settings.keys_hint = KEYS_HINT.to_owned();
    // App Service and Container Apps give the address of their identity service under a name without the prefix.
    settings.set_default(IDENTITY_SERVICE, env.get("IDENTITY_ENDPOINT").filter(|url| !url.is_empty()));
    let [text, account, key, endpoint] = ["CONNECTION_STRING", "ACCOUNT", "KEY", "SERVICE_ENDPOINT"]
        .map(|name| settings.get(&format!("AZURE_STORAGE_{name}")).map(str::to_owned));
    if let Some(text) = text {
        apply_connection_string(settings, &text)?;
    }
    settings.set_default(ACCOUNT, account.as_ref());
    // The key and the endpoint of another account are of no use.
    if account.is_none() || account.as_deref() == settings.get(ACCOUNT[0]) {
        let key = key.filter(|_| !settings.has_any(SIGNATURE));
        settings.set_default(KEY, key);
        settings.set_default(ENDPOINT, endpoint);
    }
    if !settings.has_any(ACCOUNT) && !settings.is_on("STORAGE_USE_EMULATOR") {
        return Err(Failure::usage(format!("no storage account is given for {place}")).hint(KEYS_HINT));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::super::settings::Provider;
    use super::super::settings::tests::resolve;
    use super::*;
    use crate::error::ErrorChain;

    fn show(env: &str) -> Result<String, ErrorChain> {
        let settings = resolve(Provider::Azure, env, &[])?;
        Ok([ACCOUNT, KEY, SIGNATURE, ENDPOINT].map(|names| settings.get(names[0]).unwrap_or("-")).join(" "))
    }

    #[test]
    fn the_variables_of_the_tools_are_read() {
        for (env, expected) in [
            ("AZURE_STORAGE_ACCOUNT=a\nAZURE_STORAGE_KEY=k==", "a k== - -"),
            ("AZURE_STORAGE_ACCOUNT=a\nAZURE_STORAGE_SAS_TOKEN=sig=s", "a - sig=s -"),
            (
                "AZURE_STORAGE_CONNECTION_STRING=AccountName=a;AccountKey=k==;EndpointSuffix=core.example;",
                "a k== - https://a.blob.core.example",
            ),
            (
                "AZURE_STORAGE_CONNECTION_STRING=BlobEndpoint=https://a.blob.example/;SharedAccessSignature=sv=1&sig=s",
                "a - sv=1&sig=s https://a.blob.example/",
            ),
            ("AZURE_STORAGE_ACCOUNT_NAME=own\nAZURE_STORAGE_ACCOUNT=a\nAZURE_STORAGE_KEY=k", "own - - -"),
            (
                "AZURE_STORAGE_ACCOUNT_NAME=own\nAZURE_STORAGE_CONNECTION_STRING=AccountName=a;AccountKey=k",
                "own - - -",
            ),
        ] {
            assert_eq!(show(env).as_deref(), Ok(expected), "{env}");
        }
    }

    #[test]
    fn the_identity_service_of_the_platform_is_used() {
        let env = "AZURE_STORAGE_ACCOUNT=a\nIDENTITY_ENDPOINT=http://localhost:42356/msi/token";
        let settings = resolve(Provider::Azure, env, &[]).expect("settings");
        assert_eq!(settings.get(IDENTITY_SERVICE[0]), Some("http://localhost:42356/msi/token"));
    }

    #[test]
    fn an_error_names_the_variable_and_no_value() {
        for (env, words) in [
            ("AZURE_STORAGE_KEY=canary", "no storage account"),
            ("AZURE_STORAGE_CONNECTION_STRING=AccountKey=canary", "needs AccountName"),
            (
                "AZURE_STORAGE_ACCOUNT=b\nAZURE_STORAGE_CONNECTION_STRING=AccountName=a;AccountKey=canary",
                "different",
            ),
        ] {
            let error = show(env).expect_err("an error");
            assert!(error.to_string().contains(words) && !error.to_string().contains("canary"), "{error}");
        }
    }
}
