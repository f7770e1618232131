//! The SASL login of ZooKeeper: from the file that Java's clients use, from a keytab, or from the ticket of `kinit`.

use crate::cli::Context;
use crate::config::SaslSettings;
use crate::facts::BackendKind;
use crate::failure::Failure;
use crate::format::java::jaas::{LoginModule, parse_jaas};
use crate::input::{self, InputPurpose};
use crate::target::{Auth, KerberosLogin, Secret, TicketCache};
use crate::text::decode_text;
use std::path::{Path, PathBuf};

/// `None` if the settings have no login. `user` is the principal of a keytab or a ticket cache.
pub(super) fn read_login(
    backend: BackendKind,
    settings: &SaslSettings,
    user: Option<&String>,
    context: &Context,
) -> Result<Option<Auth>, Failure> {
    let is_misplaced = match backend {
        BackendKind::Zookeeper => false,
        BackendKind::Etcd | BackendKind::Consul | BackendKind::Vault => *settings != SaslSettings::default(),
    };
    if is_misplaced {
        let what = if settings.jaas_file.is_some() { "a JAAS file" } else { "Kerberos" };
        return Err(Failure::usage(format!("{what} is for ZooKeeper, not for {}", backend.name())));
    }
    let kerberos = KerberosLogin {
        keytab: None,
        cache: Some(
            context
                .var("KRB5CCNAME")
                .map_or(TicketCache::Default, |name| TicketCache::Named(name.to_owned())),
        ),
        principal: user.cloned(),
        server_principal: settings.server_principal.clone(),
        settings_files: context
            .var("KRB5_CONFIG")
            .unwrap_or("/etc/krb5.conf")
            .split(':')
            .map(PathBuf::from)
            .collect(),
        jaas_file: None,
    };
    let refuse = |what: &str| Err(Failure::usage(format!("{what} are given")).hint("keep one of them"));
    let login = match (&settings.jaas_file, &settings.keytab, settings.uses_ticket_cache) {
        (None, None, false) => None,
        (Some(_), None, false) if user.is_some() => return refuse("a JAAS file and a user"),
        (Some(file), None, false) => Some(read_jaas_file(file, kerberos)?),
        (None, Some(file), _) => {
            Some(Auth::Kerberos(KerberosLogin { keytab: Some(file.clone()), cache: None, ..kerberos }))
        }
        (None, None, true) => Some(Auth::Kerberos(kerberos)),
        (Some(_), ..) => return refuse("a JAAS file and another Kerberos login"),
    };
    if settings.server_principal.is_some() && login.as_ref().and_then(Auth::as_kerberos).is_none() {
        return Err(Failure::usage("a principal of the servers is given, but no Kerberos login")
            .hint("give --keytab, --kerberos, or a --jaas-file with a Krb5LoginModule"));
    }
    Ok(login)
}

fn read_jaas_file(file: &Path, defaults: KerberosLogin) -> Result<Auth, Failure> {
    let example = "write Client { org.apache.zookeeper.server.auth.DigestLoginModule required username=\"NAME\" \
                   password=\"…\"; };";
    let refuse = |why: &str| Failure::usage(format!("the JAAS file {} {why}", file.display())).hint(example);
    let bytes = input::read_input(file, InputPurpose::Jaas).map_err(|error| {
        Failure::usage(error).context(format!("cannot read the JAAS file {}", file.display()))
    })?;
    let modules = decode_text(&bytes).and_then(|text| parse_jaas(&text));
    let modules =
        modules.ok_or_else(|| refuse("is not valid: a quote, a brace or a semicolon is missing"))?;
    let module = modules.iter().find(|module| module.section == "Client");
    let module = module.ok_or_else(|| refuse("has no section `Client`"))?;
    match (module.options.get("username"), module.options.get("password")) {
        _ if module.is_kerberos() => Ok(Auth::Kerberos(apply_options(
            module,
            KerberosLogin { jaas_file: Some(file.to_owned()), ..defaults },
        ))),
        (Some(user), Some(password)) => {
            Ok(Auth::Sasl { user: user.clone(), password: Secret::new(password), file: file.to_owned() })
        }
        _ => Err(refuse("has no `username` and `password` in its section `Client`")),
    }
}

/// The options of Java's `Krb5LoginModule`. Where Java would ask for a password, the ticket cache is used.
fn apply_options(module: &LoginModule, defaults: KerberosLogin) -> KerberosLogin {
    let option = |name: &str| module.options.get(name).map(String::as_str);
    let is_on = |name: &str| option(name).is_some_and(|value| value.eq_ignore_ascii_case("true"));
    let keytab = option("keyTab").unwrap_or("/etc/krb5.keytab");
    let keytab = is_on("useKeyTab").then(|| PathBuf::from(keytab.strip_prefix("FILE:").unwrap_or(keytab)));
    let cache = option("ticketCache").map(|name| TicketCache::Named(name.to_owned())).or(defaults.cache);
    KerberosLogin {
        cache: cache.filter(|_| is_on("useTicketCache") || keytab.is_none()),
        keytab,
        principal: option("principal").map(str::to_owned),
        ..defaults
    }
}
