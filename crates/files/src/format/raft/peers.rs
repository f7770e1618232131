//! `raft/peers.json`, read as a server reads it at its next start (hashicorp/raft ReadConfigJSON, checkConfiguration).

use crate::error::{ErrorChain, bail, format_err};
use crate::facts::ConsulStoredServer;
use serde_json::{Map, Value};

/// Reads the member list. The error is the reason why a server does not start, as a phrase.
pub fn parse_peers(bytes: &[u8]) -> Result<Vec<ConsulStoredServer>, ErrorChain> {
    // A server ignores everything after the first value.
    let first = serde_json::Deserializer::from_slice(bytes).into_iter::<Value>().next();
    let servers = match first {
        None => bail!("it is empty"),
        Some(Err(error)) => return Err(ErrorChain::from(error).context("it is not JSON")),
        Some(Ok(Value::Null)) => Vec::new(),
        Some(Ok(Value::Array(entries))) => entries.iter().map(parse_server).collect::<Result<_, _>>()?,
        Some(Ok(_)) => bail!("it is not a list"),
    };
    check_servers(&servers)?;
    Ok(servers)
}

fn parse_server(entry: &Value) -> Result<ConsulStoredServer, ErrorChain> {
    match entry {
        Value::Object(fields) => Ok(ConsulStoredServer {
            id: text_field(fields, "id")?,
            name: None,
            address: text_field(fields, "address")?,
            voter: match find_field(fields, "non_voter") {
                None | Some(Value::Null) => true,
                Some(Value::Bool(non_voter)) => !non_voter,
                Some(_) => bail!("non_voter is not true or false"),
            },
        }),
        Value::String(_) => Err(format_err!(
            "it is a list of addresses, as for raft protocol 2; protocol 3 needs objects with id and \
                                 address"
        )),
        _ => Err(format_err!("an entry is not an object with id and address")),
    }
}

/// Go compares the names of fields without regard to case.
fn find_field<'v>(fields: &'v Map<String, Value>, name: &str) -> Option<&'v Value> {
    fields.iter().find(|(key, _)| key.eq_ignore_ascii_case(name)).map(|(_, value)| value)
}

fn text_field(fields: &Map<String, Value>, name: &str) -> Result<String, ErrorChain> {
    match find_field(fields, name) {
        None | Some(Value::Null) => Ok(String::new()),
        Some(Value::String(text)) => Ok(text.clone()),
        Some(_) => Err(format_err!("{name} is not text")),
    }
}

fn check_servers(servers: &[ConsulStoredServer]) -> Result<(), ErrorChain> {
    for (at, server) in servers.iter().enumerate() {
        if server.id.is_empty() {
            bail!("an entry has no id");
        }
        if server.address.is_empty() {
            bail!("the entry of {} has no address", server.id);
        }
        if servers[..at].iter().any(|other| other.id == server.id) {
            bail!("the id {} is listed twice", server.id);
        }
        if servers[..at].iter().any(|other| other.address == server.address) {
            bail!("the address {} is listed twice", server.address);
        }
    }
    match servers.iter().any(|server| server.voter) {
        true => Ok(()),
        false => Err(format_err!("it lists no voter")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each was given to a server 1.14.11.
    #[test]
    fn lists_are_accepted_and_refused_as_by_a_server() {
        for accepted in [
            r#"[{"id":"a","address":"h:1","non_voter":false}]"#,
            r#"[{"ID":"a","Address":"h:1"}]"#,
            r#"[{"id":"a","address":"h:1","x":1}] x"#,
        ] {
            let servers = parse_peers(accepted.as_bytes()).expect("accepted");
            assert_eq!(
                (servers.len(), servers[0].id.as_str(), servers[0].voter),
                (1, "a", true),
                "{accepted}"
            );
        }
        for (refused, why) in [
            ("", "is empty"),
            ("null", "no voter"),
            ("[]", "no voter"),
            ("[{id:x}]", "not JSON"),
            (r#"{"id":"a"}"#, "not a list"),
            (r#"["h:1"]"#, "raft protocol 2"),
            (r#"[{"id":"a","address":"h:1","non_voter":true}]"#, "no voter"),
            (r#"[{"address":"h:1"}]"#, "no id"),
            (r#"[{"id":"a"}]"#, "no address"),
            (r#"[{"id":"a","address":"h:1"},{"id":"a","address":"h:2"}]"#, "id a is listed twice"),
            (r#"[{"id":"a","address":"h:1"},{"id":"b","address":"h:1"}]"#, "address h:1 is listed twice"),
        ] {
            let error = parse_peers(refused.as_bytes()).expect_err(refused);
            assert!(error.to_string().contains(why), "{refused}: {error}");
        }
    }
}
