//! The files with which a server logs in at its start (ServerCnxnFactory.configureSaslLogin).

use crate::discovery::launched::LaunchedServer;
use crate::discovery::needs::is_missing;
use crate::format::java::jaas::parse_jaas;
use crate::host::Host;
use crate::transport::Deadline;
use std::collections::BTreeMap;

/// `properties` are those of its command line.
pub(super) async fn find_missing_login_file(
    server: &LaunchedServer,
    properties: &BTreeMap<String, String>,
    host: &dyn Host,
    deadline: Deadline,
) -> Option<String> {
    let file = properties.get("java.security.auth.login.config")?;
    if is_missing(server, file, host, deadline).await {
        return Some(format!("its JAAS file {file} does not exist"));
    }
    let modules = parse_jaas(&server.read_file(host, &server.on_host(file).ok()?, deadline).await.ok()?)?;
    let section = properties.get("zookeeper.sasl.serverconfig").map_or("Server", String::as_str);
    let module = modules.iter().find(|module| module.section == section && module.is_kerberos())?;
    let is_on =
        |option: &str| module.options.get(option).is_some_and(|value| value.eq_ignore_ascii_case("true"));
    // Java replaces `${NAME}`, and prefers a cached ticket to the keytab.
    let keytab = module.options.get("keyTab").filter(|path| !path.contains('$'))?;
    let is_needed = is_on("useKeyTab") && !is_on("useTicketCache");
    (is_needed && is_missing(server, keytab, host, deadline).await)
        .then(|| format!("the keytab {keytab}, which {file} names, does not exist"))
}
