//! The SASL login of ZooKeeper, from the file that Java's clients use.

use crate::failure::Failure;
use crate::format::java::jaas::parse_jaas;
use crate::input::{self, InputPurpose};
use crate::target::{Auth, Secret};
use crate::text::decode_text;
use std::path::Path;

/// `None` for Kerberos: what needs no session works without a login.
pub(super) fn read_login(file: &Path) -> Result<Option<Auth>, Failure> {
    let example = "write Client { org.apache.zookeeper.server.auth.DigestLoginModule required username=\"NAME\" \
                   password=\"…\"; };";
    let refuse = |why: &str| Failure::usage(format!("the JAAS file {} {why}", file.display())).hint(example);
    let bytes = input::read_input(file, InputPurpose::Jaas)
        .map_err(|error| Failure::usage(format!("cannot read the JAAS file {}: {error}", file.display())))?;
    let modules = decode_text(&bytes).and_then(|text| parse_jaas(&text));
    let modules =
        modules.ok_or_else(|| refuse("is not valid: a quote, a brace or a semicolon is missing"))?;
    let module = modules.iter().find(|module| module.section == "Client");
    let module = module.ok_or_else(|| refuse("has no section `Client`"))?;
    match (module.options.get("username"), module.options.get("password")) {
        _ if module.is_kerberos() => Ok(None),
        (Some(user), Some(password)) => Ok(Some(Auth::Sasl {
            user: user.clone(),
            password: Secret::new(password),
            file: file.to_owned(),
        })),
        _ => Err(refuse("has no `username` and `password` in its section `Client`")),
    }
}

pub(super) fn describe_kerberos(file: &Path) -> String {
    format!(
        "warning: {} asks for Kerberos, which quorate does not support: it goes on without a login",
        file.display()
    )
}
