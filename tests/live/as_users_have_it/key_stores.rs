//! The key stores of a server, as keytool writes them.

use super::shell;
use crate::common::Home;
use quorate::facts::{StartTls, TlsDefect};
use quorate::transport::server_keys::{ServerFile, judge_key_store, judge_trust_store};

const PASSWORD: &str = "store-secret";

#[test]
fn a_store_of_keytool_is_usable_only_with_its_password_and_a_key() {
    let home = Home::new();
    for (format, algorithm) in [("PKCS12", "RSA"), ("PKCS12", "EC"), ("JKS", "RSA"), ("JKS", "EC")] {
        shell(
            &home,
            &format!(
                "rm -f keys trust
                 keytool='keytool -J-XX:TieredStopAtLevel=1 -noprompt -storetype {format} -storepass {PASSWORD}'
                 $keytool -genkeypair -keystore keys -keypass {PASSWORD} -keyalg {algorithm} -dname CN=server
                 $keytool -exportcert -keystore keys | $keytool -importcert -keystore trust"
            ),
        );
        let [keys, trust] = ["keys", "trust"].map(|name| std::fs::read(home.path(name)).expect("a store"));
        let keys = ServerFile { path: "/keys", content: &keys };
        let trust = ServerFile { path: "/trust", content: &trust };
        let case = format!("{format} with {algorithm}");
        assert_eq!(judge_key_store(keys, Some(PASSWORD)), StartTls::Usable, "{case}");
        assert_eq!(judge_trust_store(trust, Some(PASSWORD)), StartTls::Usable, "{case}");
        let wrong_password = StartTls::Unusable(TlsDefect::WrongPassword { store: "/keys".into() });
        assert_eq!(judge_key_store(keys, Some("another")), wrong_password, "{case}");
        let no_key = StartTls::Unusable(TlsDefect::NoKey { path: "/trust".into() });
        assert_eq!(judge_key_store(trust, Some(PASSWORD)), no_key, "{case}");
        assert!(matches!(judge_key_store(keys, None), StartTls::Unread { .. }), "{case}");
    }
}
