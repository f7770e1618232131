//! Certificates and keys in the forms in which people have them. The form is recognised by the content.

use crate::format::base64::decode_base64;
use crate::format::java::key_store::{StoreError, decrypt_key, open_store, recognise_store};
use crate::text::decode_text;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};

#[derive(Default)]
pub(super) struct Contents {
    pub(super) certificates: Vec<CertificateDer<'static>>,
    pub(super) keys: Vec<PrivateKeyDer<'static>>,
    /// What else is in the file, as the end of a sentence that begins with "it".
    pub(super) other: Option<String>,
}

pub(super) enum DecodeError {
    /// The error of a key store, and the name of its format.
    Store(&'static str, StoreError),
    /// A key in PEM form that cannot be decrypted.
    EncryptedKey,
}

#[derive(Clone, Copy)]
pub(super) struct Decoder<'a> {
    pub(super) password: Option<&'a str>,
    pub(super) needs_keys: bool,
}

impl Decoder<'_> {
    pub(super) fn decode(self, bytes: &[u8]) -> Result<Contents, DecodeError> {
        // As a kubeconfig or a Secret has it, or as one block without its first and last line.
        let unwrapped =
            decode_text(bytes).and_then(|text| decode_body(&text)).filter(|inner| !inner.is_empty());
        let bytes = unwrapped.as_deref().unwrap_or(bytes);
        if let Some(format) = recognise_store(bytes) {
            let store = open_store(bytes, self.password, self.needs_keys);
            let store = store.map_err(|error| DecodeError::Store(format, error))?;
            return Ok(Contents {
                certificates: store.certificates.into_iter().map(CertificateDer::from).collect(),
                keys: store.keys.into_iter().map(|key| PrivateKeyDer::Pkcs8(key.into())).collect(),
                other: Some(format!("is a {format} store without one")),
            });
        }
        let text = decode_text(bytes).unwrap_or_else(|| String::from_utf8_lossy(bytes).into_owned());
        if text.contains("-----BEGIN ") { self.decode_pem(&text) } else { Ok(decode_der(bytes, &text)) }
    }

    /// Blocks may be indented, on one line, or encrypted. rustls's `PemObject` reads none of these, and does not name a block that it skips.
    fn decode_pem(self, text: &str) -> Result<Contents, DecodeError> {
        let mut found = Contents::default();
        for block in text.split("-----BEGIN ").skip(1) {
            let (label, rest) = block.split_once("-----").unwrap_or_default();
            let is_key = label.ends_with("PRIVATE KEY");
            // The forms before PKCS #8 say so in a header (RFC 1421 §4.6.1.1).
            if is_key && self.needs_keys && rest.contains("Proc-Type: 4,ENCRYPTED") {
                return Err(DecodeError::EncryptedKey);
            }
            let Some(der) = rest.split_once("-----END ").and_then(|(body, _)| decode_body(body)) else {
                found.other = Some("has a PEM block that is cut off or damaged".to_owned());
                continue;
            };
            match label {
                "CERTIFICATE" | "X509 CERTIFICATE" => found.certificates.push(der.into()),
                "TRUSTED CERTIFICATE" => found.certificates.extend(take_certificate(&der)),
                "PRIVATE KEY" => found.keys.push(PrivateKeyDer::Pkcs8(der.into())),
                "RSA PRIVATE KEY" => found.keys.push(PrivateKeyDer::Pkcs1(der.into())),
                "EC PRIVATE KEY" => found.keys.push(PrivateKeyDer::Sec1(der.into())),
                "ENCRYPTED PRIVATE KEY" if self.needs_keys => {
                    let key = self.password.and_then(|password| decrypt_key(&der, password).ok());
                    found.keys.push(PrivateKeyDer::Pkcs8(key.ok_or(DecodeError::EncryptedKey)?.into()));
                    continue;
                }
                _ => {}
            }
            let is_label = label.len() <= 40 && label.bytes().all(|c| c.is_ascii_alphanumeric() || c == b' ');
            if is_label && found.other.is_none() {
                found.other = Some(format!("has a PEM block of the type {label}"));
            }
        }
        Ok(found)
    }
}

/// JSON and environment files have `\n` for a line end.
fn decode_body(text: &str) -> Option<Vec<u8>> {
    decode_base64(&text.replace("\\n", "").replace("\\r", "").replace(char::is_whitespace, ""))
}

/// OpenSSL appends its trust settings to a `TRUSTED CERTIFICATE`.
fn take_certificate(der: &[u8]) -> Option<CertificateDer<'static>> {
    let (rest, _) = x509_parser::parse_x509_certificate(der).ok()?;
    Some(der[..der.len() - rest.len()].to_vec().into())
}

fn decode_der(mut der: &[u8], text: &str) -> Contents {
    let mut found = Contents::default();
    while let Some(certificate) = take_certificate(der) {
        der = &der[certificate.len()..];
        found.certificates.push(certificate);
    }
    found.keys.extend(PrivateKeyDer::try_from(der).map(|key| key.clone_key()));
    let other = match der {
        _ if !found.certificates.is_empty() => "is a certificate in DER form",
        _ if !found.keys.is_empty() => "is a key in DER form",
        _ if text.trim().is_empty() => "is empty",
        [0xce, 0xce, 0xce, 0xce, ..] => "is a JCEKS store: convert it with `keytool -importkeystore`",
        _ if text.contains("-data:") => "looks like a kubeconfig: give only the base64 text of one field",
        _ => "is not PEM, DER, base64, PKCS#12 or JKS",
    };
    Contents { other: Some(other.to_owned()), ..found }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use rustls::pki_types::pem::PemObject;

    #[test]
    fn rustls_does_not_read_pem_as_people_paste_it() {
        let plain = "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n";
        assert!(CertificateDer::from_pem_slice(plain.as_bytes()).is_ok());
        let indented = format!("  {}", plain.replace('\n', "\n  "));
        for text in [indented, plain.replace('\n', " "), plain.replace('\n', "\\n")] {
            assert!(CertificateDer::from_pem_slice(text.as_bytes()).is_err(), "{text}");
            let decoded = Decoder { password: None, needs_keys: false }.decode(text.as_bytes());
            assert!(decoded.is_ok_and(|found| found.certificates.len() == 1), "{text}");
        }
    }

    proptest! {
        #[test]
        fn no_bytes_cause_a_panic(
            start in prop::sample::select(vec![
                &b""[..],
                b"\x30\x82\x00\x20\x02\x01\x03",
                b"\xfe\xed\xfe\xed\0\0\0\x02\0\0\0\x01\0\0\0\x01\0\0\0\0\0\0\0\0\0\0\0\0\0",
                b"-----BEGIN CERTIFICATE-----",
            ]),
            rest in prop::collection::vec(any::<u8>(), 0..60),
        ) {
            let decoded = Decoder { password: Some("x"), needs_keys: true }.decode(&[start, &rest].concat());
            prop_assert!(decoded.is_err() || decoded.is_ok_and(|found| found.certificates.is_empty()));
        }
    }
}
