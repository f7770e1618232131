//! A reason in saved facts. Formats 1 and 2 have only its text, from which the parts and the kinds are restored here.

use super::{Reason, ReasonKind, SEPARATOR};
use crate::facts::TroubleKind;
use serde::de::IntoDeserializer;
use serde::de::value::{Error, StrDeserializer};
use serde::{Deserialize, Serialize};

#[derive(Serialize, Deserialize)]
#[serde(untagged)]
pub(super) enum StoredReason {
    Typed {
        parts: Vec<String>,
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        kinds: Vec<ReasonKind>,
    },
    Text(String),
}

/// What the releases up to 0.4.0 wrote for each kind. These words are history: they do not follow the messages of today.
const RELEASED_WORDS: [(&str, ReasonKind); 30] = [
    ("no member ", ReasonKind::NobodyToAsk),
    ("no server ", ReasonKind::NobodyToAsk),
    ("no voter ", ReasonKind::NobodyToAsk),
    ("no address ", ReasonKind::NobodyToAsk),
    ("the leader is unknown", ReasonKind::NobodyToAsk),
    ("(etcd_disk_defrag_inflight is 1)", ReasonKind::Defragmenting),
    ("; its peer port is silent too", ReasonKind::SilentPeerPort),
    ("no leader since its start", ReasonKind::NoLeaderSinceStart),
    ("asked only by --deep", ReasonKind::NeedsDeep),
    ("not asked, because the query can crash", ReasonKind::KeyringNotAsked),
    ("invalid token", ReasonKind::UnknownToken),
    ("ACL not found", ReasonKind::UnknownToken),
    ("primary-dc-down", ReasonKind::PrimaryDatacenterDown),
    ("Connect must be enabled", ReasonKind::MeshDisabled),
    ("Raft leader not found in server lookup mapping", ReasonKind::UntrackedLeader),
    ("it refuses requests", ReasonKind::RefusesRequests),
    ("is not in 4lw.commands.whitelist", ReasonKind::NotWhitelisted),
    ("no AdminServer answers", ReasonKind::NoAdminServer),
    ("the client port serves no HTTP pages", ReasonKind::NoHttpPages),
    ("it was asked through a load balancer", ReasonKind::SharedEndpoint),
    ("a gateway or proxy answers", ReasonKind::GatewayAnswered),
    ("only a leader reports that, and none was reached", ReasonKind::LeaderNotReached),
    ("one interval of its metrics (10 s)", ReasonKind::NoWholeInterval),
    ("at least 100 samples are needed for a result", ReasonKind::TooFewSamples),
    ("a server went on writing to it during each of 5 attempts", ReasonKind::KeptChanging),
    ("Permission denied (os error", ReasonKind::FileAccessDenied),
    ("no credentials are sent to this address", ReasonKind::CredentialsWithheld),
    (KERBEROS, ReasonKind::KerberosFailed),
    (LOGIN, ReasonKind::LoginRequired),
    ("permission denied", ReasonKind::Trouble(TroubleKind::PermissionDenied)),
];

/// The failure of a login and its cure are one part.
const KERBEROS: &str = "Kerberos: ";
const LOGIN: &str = "the server requires a login";

impl From<Reason> for StoredReason {
    fn from(reason: Reason) -> StoredReason {
        StoredReason::Typed { parts: reason.list_parts().map(str::to_owned).collect(), kinds: reason.0.kinds }
    }
}

impl From<StoredReason> for Reason {
    fn from(stored: StoredReason) -> Reason {
        let (parts, kinds) = match stored {
            StoredReason::Typed { parts, kinds } => (parts, kinds),
            StoredReason::Text(text) => (split_released(&text), classify_released(&text)),
        };
        kinds.into_iter().fold(Reason::from_parts(&parts), Reason::with_kind)
    }
}

fn split_released(text: &str) -> Vec<String> {
    let login = [KERBEROS, LOGIN].into_iter().find_map(|words| text.find(words)).unwrap_or(text.len());
    text.splitn(text[..login].matches(SEPARATOR).count() + 1, SEPARATOR).map(str::to_owned).collect()
}

fn classify_released(text: &str) -> Vec<ReasonKind> {
    let by_words = RELEASED_WORDS.iter().filter(|(words, _)| text.contains(words)).map(|(_, kind)| *kind);
    // A trouble was written with the name of its kind.
    let troubles = text.split([':', ' ', '(', ')']).filter(|word| word.contains('-')).filter_map(|word| {
        let name: StrDeserializer<'_, Error> = word.into_deserializer();
        TroubleKind::deserialize(name).ok()
    });
    by_words.chain(troubles.map(ReasonKind::Trouble)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(text: &str) -> Reason {
        serde_json::from_value(text.into()).expect("a reason")
    }

    #[test]
    fn what_releases_have_saved_gets_its_kinds() {
        for (kind, saved) in [
            (
                ReasonKind::Defragmenting,
                "it answers again when its database is written (etcd_disk_defrag_inflight is 1)",
            ),
            (ReasonKind::SilentPeerPort, "connected, but received no answer; its peer port is silent too"),
            (ReasonKind::NoLeaderSinceStart, "no leader since its start"),
            (ReasonKind::NeedsDeep, "asked only by --deep"),
            (ReasonKind::KeyringNotAsked, "not asked, because the query can crash"),
            (ReasonKind::UnknownToken, "the server does not know the token: ACL not found"),
            (ReasonKind::NotWhitelisted, "mntr is not in 4lw.commands.whitelist, and no page"),
            (ReasonKind::Trouble(TroubleKind::ConnectTimeout), "its peer port: connect-timeout: no answer"),
        ] {
            assert!(read(saved).is(kind), "{kind:?}");
            assert_eq!(read(saved).as_str(), saved);
        }
        assert_eq!(read("a: b: c").root_cause(), "c");
        assert_eq!(
            read("unauthenticated: Kerberos: no KDC: name one").root_cause(),
            "Kerberos: no KDC: name one"
        );
    }

    #[test]
    fn a_reason_of_today_is_read_as_it_was_written_whatever_its_words() {
        let typed =
            Reason::about("", Reason::about("a: b", Reason::new(ReasonKind::NeedsDeep, "é: other words")));
        for reason in [typed, "asked only by --deep".into(), Reason::default()] {
            let json = serde_json::to_string(&reason).expect("JSON");
            assert_eq!(serde_json::from_str::<Reason>(&json).expect("a reason"), reason);
        }
    }
}
