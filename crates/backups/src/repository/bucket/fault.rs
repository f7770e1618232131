//! What went wrong with one attempt, and its cause by the error code and the status of the store.

use crate::facts::{Trouble, TroubleKind};
use std::fmt;
use std::time::Duration;

/// The most characters that are kept of a message from the store.
const MAX_MESSAGE_CHARS: usize = 300;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Action {
    List,
    Read,
    Write,
    Delete,
    Abort,
}

/// An error as the store has sent it. Its text is not trusted.
#[derive(Debug, Clone, Default, PartialEq)]
pub(super) struct Answer {
    /// 200 for an error in the body of an answer that began as a success.
    pub(super) status: u16,
    /// Empty if there is none.
    pub(super) code: String,
    pub(super) message: String,
    /// Where Amazon says that the bucket is.
    pub(super) region: Option<String>,
}

#[derive(Debug, Clone, PartialEq)]
pub(super) enum Fault {
    Answer(Answer),
    Connection {
        host: String,
        trouble: Trouble,
    },
    /// Nothing was sent or received for this long.
    Stalled(Duration),
    /// The library could not make the request, or could not understand its answer.
    Unusable(String),
    /// In a store without conditional writes, the name was found before the write.
    Taken,
    /// A fault of the service that issues keys.
    Login(Box<Fault>),
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Cause {
    /// Throttling, an internal error, a broken connection.
    Busy,
    /// No connection could be made.
    Unreachable,
    /// TLS is set up wrongly on one side.
    Untrusted,
    /// No store would answer so: a proxy or another service has.
    Foreign,
    NoBucket,
    WrongRegion,
    NoKey,
    BadKey,
    WrongClock,
    Denied,
    Absent,
    Exists,
    Archived,
    /// A rule of retention forbids the deletion.
    Retained,
    Full,
    /// The range begins after the end of the object.
    BeyondEnd,
    /// The upload in parts was completed or aborted.
    UploadGone,
    NeedsChecksum,
    NotImplemented,
    Rejected,
}

impl Cause {
    /// Such an answer shows that the store works, and that the settings are right.
    pub(super) fn is_about_object(self) -> bool {
        matches!(self, Cause::Absent | Cause::Exists | Cause::Archived | Cause::BeyondEnd)
    }
}

fn find_between<'a>(text: &'a str, start: &str, end: &str) -> Option<&'a str> {
    Some(text.split_once(start)?.1.split_once(end)?.0)
}

/// One line of a limited length.
pub(super) fn shorten(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ").chars().take(MAX_MESSAGE_CHARS).collect()
}

/// Google's JSON API has `error.errors[0].reason`. OAuth has `error` and `error_description`.
fn parse_json_error(body: &str) -> Option<(String, String)> {
    let json: serde_json::Value = serde_json::from_str(body).ok()?;
    let find = |paths: [&str; 2]| paths.into_iter().find_map(|path| json.pointer(path)?.as_str());
    let code = find(["/error/errors/0/reason", "/error"]).unwrap_or_default();
    Some((code.to_owned(), find(["/error/message", "/error_description"])?.to_owned()))
}

impl Answer {
    pub(super) fn parse(status: u16, body: &str) -> Answer {
        let (code, message) = match find_between(body, "<Code>", "</Code>") {
            Some(code) => {
                let message = find_between(body, "<Message>", "</Message>").unwrap_or_default();
                // Azure appends the id of the request. Google has the reason only in the details.
                let message = message.split("\nRequestId:").next().unwrap_or(message);
                let details = find_between(body, "<Details>", "</Details>").unwrap_or_default();
                let text = format!("{message} {details}");
                (code.to_owned(), text.replace("&#39;", "'").replace("&apos;", "'").replace("&quot;", "\""))
            }
            None => parse_json_error(body).unwrap_or_else(|| {
                (String::new(), find_between(body, "<title>", "</title>").unwrap_or(body).to_owned())
            }),
        };
        Answer { status, code: shorten(&code), message: shorten(&message), region: None }
    }

    /// An error inside a successful answer: of the completion of an upload, or of one object of a deletion. The library has
    /// those only in its text.
    pub(super) fn find_embedded(text: &str) -> Option<Answer> {
        if text.contains("<Code>") {
            return Some(Answer::parse(200, text));
        }
        let (status, code, message) = match text.rsplit_once(" (code: ") {
            Some((before, rest)) => {
                let code = rest.split_once(')')?.0;
                let message =
                    before.split_once("failed for key ").and_then(|(_, rest)| rest.split_once(": "));
                let message = message.map_or(before, |(_, message)| message);
                code.parse().map_or((200, code, message), |status| (status, "", message))
            }
            None => {
                let (_, message) = text.split_once("Bulk delete failed for ")?.1.split_once(": ")?;
                (message.get(..3)?.parse().ok()?, "", message)
            }
        };
        Some(Answer { status, code: shorten(code), message: shorten(message), region: None })
    }

    fn mentions(&self, words: &[&str]) -> bool {
        let message = self.message.to_ascii_lowercase();
        words.iter().any(|word| message.contains(word))
    }
}

/// The codes of S3 and its relatives, Azure and Google do not collide.
fn classify_code(action: Action, answer: &Answer) -> Option<Cause> {
    let is_write = action == Action::Write;
    Some(match answer.code.as_str() {
        "SlowDown"
        | "SlowDownRead"
        | "SlowDownWrite"
        | "InternalError"
        | "ServiceUnavailable"
        | "RequestTimeout"
        | "Throttling"
        | "ThrottlingException"
        | "KMS.ThrottlingException"
        | "TooManyRequests"
        | "ServerBusy"
        | "OperationTimedOut"
        | "IDPCommunicationError" => Cause::Busy,
        // Another write of the name is under way, and may still fail.
        "ConditionalRequestConflict" | "OperationAborted" => Cause::Busy,
        // The body was damaged on its way.
        "IncompleteBody" | "BadDigest" | "XAmzContentSHA256Mismatch" | "Md5Mismatch" => Cause::Busy,
        "NoSuchBucket" | "ContainerNotFound" | "ContainerBeingDeleted" => Cause::NoBucket,
        "PermanentRedirect" | "IllegalLocationConstraintException" | "InvalidRegion" => Cause::WrongRegion,
        "AuthorizationHeaderMalformed" if answer.mentions(&["region"]) => Cause::WrongRegion,
        "InvalidAccessKeyId"
        | "SignatureDoesNotMatch"
        | "ExpiredToken"
        | "InvalidToken"
        | "InvalidTokenId"
        | "TokenRefreshRequired"
        | "AuthorizationHeaderMalformed"
        | "InvalidSecurity"
        | "AuthenticationFailed"
        | "InvalidAuthenticationInfo"
        | "KeyBasedAuthenticationNotPermitted"
        | "AuthenticationRequired" => Cause::BadKey,
        "RequestTimeTooSkewed" => Cause::WrongClock,
        "InvalidObjectState" | "BlobArchived" | "BlobBeingRehydrated" if action == Action::Read => {
            Cause::Archived
        }
        // Only a write over an existing blob gets these.
        "BlobArchived"
        | "BlobBeingRehydrated"
        | "BlobImmutableDueToPolicy"
        | "BlobImmutableDueToLegalHold"
        | "UnauthorizedBlobOverwrite"
        | "BlobAlreadyExists"
        | "RetentionPolicyNotMet"
            if is_write =>
        {
            Cause::Exists
        }
        "BlobImmutableDueToPolicy"
        | "BlobImmutableDueToLegalHold"
        | "RetentionPolicyNotMet"
        | "retentionPolicyNotMet"
        | "ObjectLocked" => Cause::Retained,
        // Google takes the replacement of an object for a deletion.
        "AccessDenied" if is_write && answer.mentions(&["storage.objects.delete"]) => Cause::Exists,
        "AccessDenied" => Cause::Denied,
        "QuotaExceeded" | "XMinioAdminBucketQuotaExceeded" | "XMinioStorageFull" => Cause::Full,
        "NoSuchKey" | "BlobNotFound" if !is_write => Cause::Absent,
        "NoSuchUpload" => Cause::UploadGone,
        "InvalidRange" if action == Action::Read => Cause::BeyondEnd,
        "PreconditionFailed" | "ConditionNotMet" if is_write => Cause::Exists,
        "MissingContentMD5" if is_write => Cause::NeedsChecksum,
        // Amazon has no code of its own for what Object Lock requires.
        "InvalidRequest" if is_write && answer.mentions(&["content-md5", "x-amz-checksum"]) => {
            Cause::NeedsChecksum
        }
        "NotImplemented" | "UnsupportedHeader" => Cause::NotImplemented,
        _ => return None,
    })
}

fn classify_status(action: Action, answer: &Answer) -> Cause {
    match (answer.status, action) {
        (304 | 412, Action::Write) => Cause::Exists,
        (301 | 307, _) => Cause::WrongRegion,
        (400, Action::Write) if answer.mentions(&["if-none-match"]) => Cause::NotImplemented,
        (401, _) => Cause::BadKey,
        (403, _) => Cause::Denied,
        // Every store sends a code. The 404 of a proxy that has no route proves no absence of an object or a bucket.
        (404, _) if answer.code.is_empty() => Cause::Foreign,
        (404, Action::List | Action::Write) => Cause::NoBucket,
        (404, _) => Cause::Absent,
        (416, Action::Read) => Cause::BeyondEnd,
        (501, _) => Cause::NotImplemented,
        (507, _) => Cause::Full,
        (408 | 429 | 499..=599, _) => Cause::Busy,
        _ => Cause::Rejected,
    }
}

fn classify_connection(kind: TroubleKind) -> Cause {
    use TroubleKind::*;
    match kind {
        DnsFailure | ConnectionRefused | HostUnreachable | ConnectTimeout => Cause::Unreachable,
        // The owner of the store renews it, or the clock is corrected.
        CertificateExpired | CertificateNotYetValid => Cause::Unreachable,
        WrongCa | CertificateName | CertificatePurpose | ClientCertificate | TlsOnPlaintext | TlsFailure => {
            Cause::Untrusted
        }
        _ => Cause::Busy,
    }
}

impl Fault {
    pub(super) fn classify(&self, action: Action) -> Cause {
        match self {
            Fault::Answer(answer) => {
                classify_code(action, answer).unwrap_or_else(|| classify_status(action, answer))
            }
            Fault::Connection { trouble, .. } => classify_connection(trouble.kind),
            Fault::Stalled(_) => Cause::Busy,
            Fault::Unusable(_) => Cause::Foreign,
            Fault::Taken => Cause::Exists,
            Fault::Login(fault) => match fault.classify(Action::Read) {
                // A metadata service that is not there drops packets, or a firewall accepts them for it.
                _ if matches!(**fault, Fault::Stalled(_)) => Cause::Unreachable,
                cause @ (Cause::Busy | Cause::Unreachable | Cause::Untrusted) => cause,
                _ => Cause::NoKey,
            },
        }
    }
}

impl fmt::Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Fault::Answer(Answer { status, code, message, .. }) => {
                let label = match (*status, code.as_str()) {
                    (_, "") => format!("HTTP {status}"),
                    (200, _) => code.clone(),
                    _ => format!("{status} {code}"),
                };
                match message.trim_end_matches('.') {
                    "" => f.write_str(&label),
                    message => write!(f, "{message} ({label})"),
                }
            }
            Fault::Connection { host, trouble } => {
                // The usual details name the options for a cluster.
                let why = match trouble.kind {
                    TroubleKind::DnsFailure => "the name cannot be resolved",
                    TroubleKind::WrongCa => "its certificate is not signed by a trusted CA",
                    TroubleKind::CertificateName => "its certificate is for another name",
                    TroubleKind::ClientCertificate => "it requires a client certificate",
                    _ => trouble.detail.as_str(),
                };
                write!(f, "{host}: {why}")
            }
            Fault::Stalled(time) => {
                write!(
                    f,
                    "no answer for {}",
                    crate::value::format_millis(time.as_secs_f64().round() * 1000.0)
                )
            }
            Fault::Unusable(text) => f.write_str(text),
            Fault::Taken => f.write_str("it exists already"),
            Fault::Login(fault) => write!(f, "no keys could be obtained: {fault}"),
        }
    }
}

#[cfg(test)]
pub(super) mod tests {
    use super::Action::{Delete, List, Read, Write};
    use super::*;

    pub(in crate::repository::bucket) fn answer(status: u16, code: &str, message: &str) -> Fault {
        let body = format!("<?xml?><Error><Code>{code}</Code><Message>{message}</Message></Error>");
        Fault::Answer(Answer::parse(status, &body))
    }

    pub(in crate::repository::bucket) fn connection(kind: TroubleKind) -> Fault {
        Fault::Connection { host: "store:9000".to_owned(), trouble: Trouble::new(kind, "detail") }
    }

    #[test]
    fn the_code_decides_before_the_status() {
        let lock = "Content-MD5 OR x-amz-checksum- HTTP header is required for Put Object requests";
        for (action, status, code, message, cause) in [
            (Read, 403, "InvalidObjectState", "", Cause::Archived),
            (Read, 409, "BlobArchived", "", Cause::Archived),
            (Read, 409, "BlobBeingRehydrated", "", Cause::Archived),
            (Write, 409, "BlobArchived", "", Cause::Exists),
            (Write, 409, "BlobAlreadyExists", "", Cause::Exists),
            (Write, 412, "PreconditionFailed", "", Cause::Exists),
            (Write, 409, "ConditionalRequestConflict", "", Cause::Busy),
            (Write, 409, "LeaseAlreadyPresent", "", Cause::Rejected),
            (Write, 403, "AccessDenied", "no storage.objects.delete access", Cause::Exists),
            (Write, 403, "AccessDenied", "no storage.objects.create access", Cause::Denied),
            (Delete, 403, "AccessDenied", "no storage.objects.delete access", Cause::Denied),
            (Delete, 409, "BlobImmutableDueToPolicy", "", Cause::Retained),
            (Delete, 403, "RetentionPolicyNotMet", "", Cause::Retained),
            (List, 403, "AuthorizationPermissionMismatch", "", Cause::Denied),
            (List, 403, "AuthenticationFailed", "", Cause::BadKey),
            (List, 403, "SignatureDoesNotMatch", "", Cause::BadKey),
            (List, 400, "ExpiredToken", "", Cause::BadKey),
            (List, 403, "RequestTimeTooSkewed", "", Cause::WrongClock),
            (List, 301, "PermanentRedirect", "", Cause::WrongRegion),
            (List, 400, "AuthorizationHeaderMalformed", "the region 'a' is wrong", Cause::WrongRegion),
            (Read, 404, "NoSuchBucket", "", Cause::NoBucket),
            (Read, 404, "ContainerNotFound", "", Cause::NoBucket),
            (Read, 404, "NoSuchKey", "", Cause::Absent),
            (Read, 404, "BlobNotFound", "", Cause::Absent),
            (Write, 404, "NoSuchUpload", "", Cause::UploadGone),
            (Read, 416, "InvalidRange", "", Cause::BeyondEnd),
            (Write, 503, "SlowDown", "", Cause::Busy),
            (Write, 400, "RequestTimeout", "", Cause::Busy),
            (Write, 200, "InternalError", "", Cause::Busy),
            (Write, 429, "rateLimitExceeded", "", Cause::Busy),
            (Write, 507, "XMinioStorageFull", "", Cause::Full),
            (Write, 403, "QuotaExceeded", "", Cause::Full),
            (Write, 400, "InvalidRequest", lock, Cause::NeedsChecksum),
            (Write, 400, "InvalidRequest", "something else", Cause::Rejected),
            (Write, 501, "NotImplemented", "", Cause::NotImplemented),
            (Write, 400, "InvalidArgument", "If-None-Match is unknown", Cause::NotImplemented),
            // A name in the message is no code.
            (Read, 500, "InternalError", "NoSuchBucket AccessDenied 403 Forbidden", Cause::Busy),
        ] {
            assert_eq!(answer(status, code, message).classify(action), cause, "{action:?} {status} {code}");
        }
    }

    #[test]
    fn the_page_of_a_proxy_proves_no_absence() {
        let classify = |status, body| Fault::Answer(Answer::parse(status, body)).classify(Read);
        assert_eq!(classify(404, "404 page not found"), Cause::Foreign);
        assert_eq!(classify(404, "<html><title>Not Found</title></html>"), Cause::Foreign);
        assert_eq!(classify(404, ""), Cause::Foreign);
        assert_eq!(Fault::Answer(Answer::parse(404, "")).classify(Write), Cause::Foreign);
        assert_eq!(classify(502, "<html><title>Bad Gateway</title></html>"), Cause::Busy);
    }

    #[test]
    fn an_error_of_the_login_says_nothing_about_an_object() {
        let classify = |fault| Fault::Login(Box::new(fault)).classify(Read);
        assert_eq!(classify(Fault::Answer(Answer::parse(404, ""))), Cause::NoKey);
        assert_eq!(classify(answer(403, "AccessDenied", "")), Cause::NoKey);
        assert_eq!(classify(answer(400, "Throttling", "")), Cause::Busy);
        assert_eq!(classify(connection(TroubleKind::ConnectTimeout)), Cause::Unreachable);
    }

    #[test]
    fn each_form_of_an_error_is_read() {
        let show = |status, body| Fault::Answer(Answer::parse(status, body)).to_string();
        let azure =
            "<Error><Code>ServerBusy</Code><Message>It is busy.\nRequestId:1\nTime:2</Message></Error>";
        assert_eq!(show(503, azure), "It is busy (503 ServerBusy)");
        let google = r#"{"error": {"message": "Held", "errors": [{"reason": "retentionPolicyNotMet"}]}}"#;
        assert_eq!(show(403, google), "Held (403 retentionPolicyNotMet)");
        let oauth = r#"{"error": "invalid_client", "error_description": "No\r\nsuch client."}"#;
        assert_eq!(show(401, oauth), "No such client (401 invalid_client)");
        assert_eq!(show(502, ""), "HTTP 502");

        for (text, cause) in [
            ("DeleteObjects request failed for key a: Access Denied. (code: AccessDenied)", Cause::Denied),
            ("DeleteObjects request failed for key a: Try again (code: InternalError)", Cause::Busy),
            ("Bulk delete request failed for key a: Forbidden (code: 403)", Cause::Denied),
            ("Bulk delete failed for a: 503 Service Unavailable later", Cause::Busy),
            ("Server returned error response: <Error><Code>SlowDown</Code></Error>", Cause::Busy),
        ] {
            let found = Answer::find_embedded(text).map(|answer| Fault::Answer(answer).classify(Delete));
            assert_eq!(found, Some(cause), "{text}");
        }
        assert_eq!(Answer::find_embedded("Got invalid list response"), None);
    }
}
