//! Addresses as users and servers write them.

use crate::error::{ErrorChain, ErrorContext, bail, format_err};
use std::borrow::Cow;
use std::net::IpAddr;

/// Removes everything before an `@`: it may be a user name and a password. If the last of several addresses has credentials, the
/// others are removed too, because a password may contain any separator.
pub fn redact_credentials(text: &str) -> Cow<'_, str> {
    // Consul takes a token in the query.
    if let Some((address, _)) =
        text.split_once('?').filter(|(_, query)| query.contains('=') && !query.contains('@'))
    {
        return Cow::Owned(format!("{}?…", redact_credentials(address)));
    }
    let Some((before, host)) = text.rsplit_once('@') else { return Cow::Borrowed(text) };
    let scheme = before.split_once("://").map_or("", |(scheme, _)| scheme);
    let plain = !scheme.is_empty() && scheme.chars().all(|c| c.is_ascii_alphanumeric() || c == '+');
    Cow::Owned(if plain { format!("{scheme}://…@{host}") } else { format!("…@{host}") })
}

/// [`redact_credentials`] for each URL in a message.
pub fn redact_urls(text: &str) -> String {
    let mut redacted = String::with_capacity(text.len());
    for word in text.split_inclusive(char::is_whitespace) {
        // In the value of `--replace`, a login follows the URL.
        let (word, login) = word.split_at(word.find(",ssh=").unwrap_or(word.len()));
        match word.split_once("://") {
            Some((scheme, rest)) => redacted.extend([scheme, "://", &redact_credentials(rest)]),
            None => redacted.push_str(word),
        }
        redacted.push_str(login);
    }
    redacted
}

/// A user name to show: etcdctl takes `NAME:PASSWORD` in its place.
pub fn redact_user(user: &str) -> Cow<'_, str> {
    match user.split_once(':') {
        Some((name, _)) => Cow::Owned(format!("{name}:…")),
        None => Cow::Borrowed(user),
    }
}

/// An argument that was not understood, without what may be a password: it can be a URL, or a login in the wrong place.
pub fn redact_argument(text: &str) -> Cow<'_, str> {
    let is_address = text.split(',').all(|one| Address::parse(one.trim(), false, 1).is_ok());
    match text {
        _ if !text.contains(':') || is_address && !text.contains('@') => Cow::Borrowed(text),
        _ if text.contains('@') || text.contains("://") => redact_credentials(text),
        _ => redact_user(text),
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct Address {
    /// Whether the scheme is https.
    pub tls: bool,
    /// Host name, IP address without brackets, or the path of a Unix socket, which has a slash and the port 0.
    pub host: String,
    pub port: u16,
}

impl Address {
    /// Reads `http://host:port`, `https://[::1]:port`, `host:port` (`tls` then from `default_tls`), or `host`
    /// (port then from `default_port`). The error says what to write instead.
    pub fn parse(text: &str, default_tls: bool, default_port: u16) -> Result<Address, ErrorChain> {
        if let Some(socket) = Address::parse_socket(text) {
            return Ok(socket);
        }
        let (tls, rest) = match text.split_once("://") {
            Some(("http", rest)) => (false, rest),
            Some(("https", rest)) => (true, rest),
            Some(("unix" | "unixs", _)) => bail!("the socket is missing: write unix:///PATH"),
            Some((scheme, _)) => {
                bail!("scheme `{scheme}` is not http or https: write https://HOST:PORT");
            }
            None => (default_tls, text),
        };
        let authority = rest.split(['/', '?', '#']).next().unwrap_or_default();
        if authority.contains('@') {
            bail!("credentials are not allowed in a URL: use a password file or the environment");
        }
        let (host, port) = split_port(authority)?;
        if host.is_empty() {
            bail!("the host is missing: write HOST:PORT");
        }
        if host.contains(|c: char| c.is_whitespace() || c.is_control()) {
            bail!("the host contains white space or control characters: write HOST:PORT");
        }
        let port = match port {
            None => default_port,
            Some(text) => text
                .parse::<u16>()
                .ok()
                .filter(|p| *p != 0)
                .with_context(|| format!("`{text}` is not a port: write a number from 1 to 65535"))?,
        };
        Ok(Address { tls, host: host.to_owned(), port })
    }

    /// `unix:///PATH`, or `unix://NAME` in the current directory. etcd's `unixs` is the same with TLS.
    fn parse_socket(text: &str) -> Option<Address> {
        let (scheme, path) =
            text.split_once("://").filter(|(scheme, _)| matches!(*scheme, "unix" | "unixs"))?;
        let host = if path.contains('/') { path.to_owned() } else { format!("./{path}") };
        let is_file = !host.ends_with('/') && !host.contains(char::is_control);
        is_file.then_some(Address { tls: scheme == "unixs", host, port: 0 })
    }

    pub fn is_socket(&self) -> bool {
        self.host.contains('/')
    }

    /// What a request calls the server.
    pub fn http_host(&self) -> String {
        if self.is_socket() { "localhost".to_owned() } else { self.authority() }
    }

    /// Like [`Address::parse`], but refuses a path instead of ignoring it: for addresses that a user gives.
    pub fn parse_endpoint(text: &str, default_tls: bool, default_port: u16) -> Result<Address, ErrorChain> {
        let bare = text.split_once("://").map_or(text, |(_, rest)| rest);
        match bare.find(['/', '?', '#']).map(|at| &bare[at..]) {
            Some(path) if path != "/" && !bare.contains('@') && Address::parse_socket(text).is_none() => {
                Err(format_err!("`{path}` after the address has no meaning: write HOST:PORT"))
            }
            _ => Address::parse(text, default_tls, default_port),
        }
    }

    /// `host:port`, with brackets around IPv6.
    pub fn authority(&self) -> String {
        if self.is_socket() {
            self.host.strip_prefix("./").filter(|name| !name.contains('/')).unwrap_or(&self.host).to_owned()
        } else if self.host.contains(':') {
            format!("[{}]:{}", self.host, self.port)
        } else {
            format!("{}:{}", self.host, self.port)
        }
    }

    /// An address with the same scheme, and the IP address and port of `socket`.
    pub fn at_socket(&self, socket: std::net::SocketAddr) -> Address {
        Address { tls: self.tls, host: socket.ip().to_string(), port: socket.port() }
    }

    /// The address with its scheme.
    pub fn url(&self) -> String {
        let scheme = if self.is_socket() { "unix" } else { "http" };
        format!("{scheme}{}://{}", if self.tls { "s" } else { "" }, self.authority())
    }

    /// Whether the host means every interface (0.0.0.0, ::).
    pub fn is_unspecified(&self) -> bool {
        self.host.parse::<IpAddr>().is_ok_and(|ip| ip.is_unspecified())
    }

    /// Where to dial a socket that listens here, on the machine that answered at `answered`; `None` if it listens only on
    /// the loopback of another machine.
    pub fn to_dialled(&self, answered: &Address) -> Option<Address> {
        if self.is_unspecified() {
            return Some(Address { host: answered.host.clone(), ..self.clone() });
        }
        (!self.is_loopback() || answered.is_loopback()).then(|| self.clone())
    }

    /// Whether the host is an IP address, not a name.
    pub fn has_ip(&self) -> bool {
        self.host.parse::<IpAddr>().is_ok()
    }

    pub fn is_loopback(&self) -> bool {
        self.is_socket()
            || self.host == "localhost"
            || self.host.parse::<IpAddr>().is_ok_and(|ip| ip.is_loopback())
    }
}

fn split_port(authority: &str) -> Result<(&str, Option<&str>), ErrorChain> {
    if let Some(rest) = authority.strip_prefix('[') {
        let (host, after) = rest.split_once(']').context("the bracket of the IPv6 address is not closed")?;
        return match after {
            "" => Ok((host, None)),
            _ => Ok((host, Some(after.strip_prefix(':').context("write [IPV6]:PORT")?))),
        };
    }
    if authority.matches(':').count() > 1 {
        bail!("an IPv6 address needs brackets: write [IPV6]:PORT");
    }
    Ok(authority.split_once(':').map_or((authority, None), |(host, port)| (host, Some(port))))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_login_after_a_peer_url_is_no_credential() {
        let option = "--replace n3=n4,http://10.0.0.4:2380,ssh=root@10.0.0.4 --yes";
        assert_eq!(redact_urls(option), option);
        assert_eq!(redact_urls("http://a:b@n4:2380,ssh=root@n4"), "http://…@n4:2380,ssh=root@n4");
    }

    #[test]
    fn reads_what_users_write() {
        let parse = |text| Address::parse(text, false, 2379).map(|a| a.url());
        assert_eq!(parse("https://a:1"), Ok("https://a:1".into()));
        assert_eq!(parse("a"), Ok("http://a:2379".into()));
        assert_eq!(parse("http://[::1]:2379/"), Ok("http://[::1]:2379".into()));
        for bad in ["ftp://a", "a:b", "a:0", "a:70000", "::1:5", "", "http://", "u:p@h:1", "a b:1", "[::1"] {
            assert!(parse(bad).is_err(), "{bad}");
        }
        assert!(Address::parse_endpoint("http://a:1/", false, 1).is_ok());
        for bad in ["http://a:1/p", "a/p", "a:1?x", "a:1#x", "a:1//", "u:p@a/x"] {
            assert!(Address::parse_endpoint(bad, false, 1).is_err(), "{bad}");
        }
        assert!(Address::parse("[::1]:1", true, 1).is_ok_and(|a| a.is_loopback() && a.tls));
        assert!(!Address::parse("10.0.0.1", true, 1).is_ok_and(|a| a.is_loopback()));
    }

    #[test]
    fn credentials_are_not_shown() {
        for (text, shown) in [
            ("http://a:1", "http://a:1"),
            ("http://u:p@a:1", "http://…@a:1"),
            ("u:p@a:1", "…@a:1"),
            ("etcd+https://a:1,u:p@/,@b:1", "etcd+https://…@b:1"),
            ("u:p://q@a", "…@a"),
        ] {
            assert_eq!(redact_credentials(text), shown);
        }
        assert_eq!(
            redact_urls("`etcd://u:p@a:1`: ask root@b or http://c"),
            "`etcd://…@a:1`: ask root@b or http://c"
        );
        for (text, shown) in
            [("root:pw", "root:…"), ("a:1,[::1]:2", "a:1,[::1]:2"), ("zk://u:p w@a", "zk://…@a")]
        {
            assert_eq!(redact_argument(text), shown);
        }
    }
}
