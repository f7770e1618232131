//! Secrets that are known by their format. The free text of a message has no names by which its values could be judged.

use super::{REDACTED, compile};
use regex::bytes::Regex;
use std::sync::LazyLock;

/// In each pattern, the first group stays and the rest is a secret.
static SECRETS: LazyLock<Option<Vec<Regex>>> = LazyLock::new(|| {
    [
        // A setting, a flag, a header or a parameter, also within escaped JSON.
        r#"(?i)((?:token|passw(?:or)?d|api_?key|variable-value|secret(?:_?id|_?key|_access_key)?|encrypt|superDigest|management|agent_recovery|discovery)\\?"?(?: ?= ?|":\s?))(?:\\?"[^"]*"|'[^']*'|[^\s,"]+)"#,
        r#"(?i)(--?[\w-]*(?:token|password|secret|encrypt)(?: |\\?",\\?")|X-Consul-Token: |Bearer |Basic |/acl/token/)[^\s,&"-][^\s,&"]{5,}"#,
        // Protocol buffers as text, Go's maps, a label, the paths of Consul's old ACL API, and a login.
        r#"(?i)((?:token|passw(?:or)?d|secret|\b(?:val|value|prevValue)):)(?:\\?"(?:[^"\\]|\\.)*"?|\[[^\]]*\])"#,
        r#"(?i)(password: |auth token: |/acl/(?:info|clone|destroy)/|--user[ =][^\s:]+:|digest [^\s:]+:)[^\s,&"]+"#,
        // ZooKeeper prints a request that failed, with its value.
        r"(Dumping request buffer[^:]*: ).+",
        r"(://)[^/\s@]+@",
        r"()(?:eyJ[\w-]{8,}\.[\w.-]+|-----BEGIN [A-Z ]*PRIVATE KEY-----(?s:.*))",
        // Gossip keys and ZooKeeper's digests: 16 to 32 bytes in base64.
        r#"((?:^|[\s"'=:\[]))[A-Za-z0-9+/]{22,43}={1,2}(?:\B|$)"#,
    ]
    .into_iter()
    .map(compile)
    .collect()
});

pub(super) fn hide_known_formats(text: &str) -> Option<String> {
    let mut bytes = text.as_bytes().to_vec();
    for secret in SECRETS.as_ref()? {
        let hide = |found: &regex::bytes::Captures<'_>| {
            let end: &[u8] = if found[0].ends_with(b"@") { b"@" } else { b"" };
            // A line of JSON stays valid.
            let quotes: [&[u8]; 2] = [br#"""#, br#"\""#];
            let secret = &found[0][found[1].len()..];
            let quote = quotes.into_iter().find(|quote| secret.starts_with(quote)).unwrap_or_default();
            [&found[1], quote, REDACTED.as_bytes(), quote, end].concat()
        };
        bytes = secret.replace_all(&bytes, hide).into_owned();
    }
    Some(String::from_utf8_lossy(&bytes).into_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn secrets_are_hidden() {
        for line in [
            "ssl.keyStore.password=hunter2 next=1",
            "GET /v1/kv/a?token=hunter2&stale",
            r#"args=["etcd","--initial-cluster-token","hunter2"]"#,
            r#"error="bad {\"SecretID\":\"hunter2\"}""#,
            r#"encrypt = "hunter2 and more""#,
            "consul agent -encrypt hunter2",
            "X-Consul-Token: hunter2",
            "headers=map[X-Consul-Token:[hunter2]]",
            r#"request=auth_user_add:<name:"a" hashedPassword:"a\"hunter2" >"#,
            r#"put:<key:"a" value:"hunter2" >"#,
            "auth: invalid auth token: hunter2.12",
            "url=/v1/acl/info/hunter2",
            "etcdctl --user root:hunter2",
            "dial https://root:hunter2@10.0.0.1:2379",
            "key hunter2AAAAAAAAAAAAAAA== is not installed",
            "auth eyJhunter2hunter2.a.b failed",
            "-----BEGIN EC PRIVATE KEY-----\nhunter2",
        ] {
            let hidden = hide_known_formats(line).expect("a line");
            assert!(!hidden.contains("hunter2") && hidden.contains(REDACTED), "{hidden}");
        }
    }

    #[test]
    fn the_rest_stays() {
        for line in [
            "open /var/lib/etcd/member/snap/db: permission denied",
            "key-file=/etc/etcd/key.pem auth-token-ttl=300 error=invalid token: expired",
            "path=/var/lib/zookeeper/version2/x=1 url=http://10.0.0.1:2380",
        ] {
            assert_eq!(hide_known_formats(line).expect("a line"), line);
        }
    }
}
