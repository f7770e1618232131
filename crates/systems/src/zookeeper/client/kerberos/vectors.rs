//! The library's cryptography against the published test vectors. Kerberos has no other check of it at run time.

use krb5::Key;

const AES128_SHA1: i32 = 17;
const AES256_SHA1: i32 = 18;
const AES128_SHA2: i32 = 19;
const AES256_SHA2: i32 = 20;
/// The key usage of all samples in RFC 8009.
const USAGE: u32 = 2;

fn decode(hex: &str) -> Vec<u8> {
    (0..hex.len()).step_by(2).map(|at| u8::from_str_radix(&hex[at..at + 2], 16).expect("hex")).collect()
}

/// The plaintexts of RFC 8009 are the bytes 0, 1, 2 and so on.
fn count_bytes(length: u8) -> Vec<u8> {
    (0..length).collect()
}

fn make_sample_key(kind: i32) -> Key {
    let hex = match kind {
        AES128_SHA2 => "3705d96080c17728a0e800eab6e0d23c",
        _ => "6d404d37faf79f9df0d33568d320669800eb4836472ea8a026d16b7182460c52",
    };
    Key::new(kind, decode(hex)).expect("a key")
}

#[test]
fn the_samples_of_rfc_8009_are_decrypted_and_no_changed_one_is() {
    for (kind, length, ciphertext) in [
        (AES128_SHA2, 0, "ef85fb890bb8472f4dab20394dca781dad877eda39d50c870c0d5a0a8e48c718"),
        (AES128_SHA2, 6, "84d7f30754ed987bab0bf3506beb09cfb55402cef7e6877ce99e247e52d16ed4421dfdf8976c"),
        (
            AES128_SHA2,
            16,
            "3517d640f50ddc8ad3628722b3569d2ae07493fa8263254080ea65c1008e8fc295fb4852e7d83e1e7c48c37eebe6b0d3",
        ),
        (
            AES128_SHA2,
            21,
            "720f73b18d9859cd6ccb4346115cd336c70f58edc0c4437c5573544c31c813bce1e6d072c186b39a413c2f92ca9b8334a287ffcbfc",
        ),
        (AES256_SHA2, 0, "41f53fa5bfe7026d91faf9be959195a058707273a96a40f0a01960621ac612748b9bbfbe7eb4ce3c"),
        (
            AES256_SHA2,
            6,
            "4ed7b37c2bcac8f74f23c1cf07e62bc7b75fb3f637b9f559c7f664f69eab7b6092237526ea0d1f61cb20d69d10f2",
        ),
        (
            AES256_SHA2,
            16,
            "bc47ffec7998eb91e8115cf8d19dac4bbbe2e163e87dd37f49beca92027764f68cf51f14d798c2273f35df574d1f932e40c4ff255b36a266",
        ),
        (
            AES256_SHA2,
            21,
            "40013e2df58e8751957d2878bcd2d6fe101ccfd556cb1eae79db3c3ee86429f2b2a602ac86fef6ecb647d6295fae077a1feb517508d2c16b4192e01f62",
        ),
    ] {
        let (key, ciphertext) = (make_sample_key(kind), decode(ciphertext));
        assert_eq!(key.decrypt(USAGE, &ciphertext).ok(), Some(count_bytes(length)), "{kind} {length}");
        for at in 0..ciphertext.len() {
            let mut changed = ciphertext.clone();
            changed[at] ^= 1;
            assert!(key.decrypt(USAGE, &changed).is_err(), "{kind} {length} {at}");
        }
        // The confounder is random, so encryption is checked by the decryption that the sample has proven.
        let own = key.encrypt(USAGE, &count_bytes(length)).expect("encrypted");
        assert_eq!((own.len(), key.decrypt(USAGE, &own).ok()), (ciphertext.len(), Some(count_bytes(length))));
    }
}

#[test]
fn keys_checksums_and_the_prf_are_those_of_rfc_8009() {
    let salt = [&decode("10df9dd783e5bc8acea1730e74355f61")[..], b"ATHENA.MIT.EDUraeburn"].concat();
    for (kind, from_password, checksum, prf) in [
        (
            AES128_SHA2,
            "089bca48b105ea6ea77ca5d2f39dc5e7",
            "d78367186643d67b411cba9139fc1dee",
            "9d188616f63852fe86915bb840b4a886ff3e6bb0f819b49b893393d393854295",
        ),
        (
            AES256_SHA2,
            "45bd806dbf6a833a9cffc1c94589a222367a79bc21c413718906e9f578a78467",
            "45ee791567eefca37f4ac1e0222de80d43c3bfa06699672a",
            "9801f69a368c2bf675e59521e177d9a07f67efe1cfde8d3c8d6f6a0256e3b17db3c1b62ad1b8553360d17367eb1514d2",
        ),
    ] {
        let derived = Key::from_password(kind, "password", &salt, None).expect("a key");
        assert_eq!(derived.bytes(), decode(from_password), "{kind}");
        let key = make_sample_key(kind);
        assert_eq!(key.checksum(USAGE, &count_bytes(21)).ok(), Some(decode(checksum)), "{kind}");
        assert_eq!(key.prf(b"test").ok(), Some(decode(prf)), "{kind}");
    }
}

/// The library refuses the at most 1,200 iterations of the samples in RFC 3962, and does not export its ciphertext stealing. So
/// these values are from MIT Kerberos 1.20 (`krb5_c_string_to_key`, `krb5_c_make_checksum` and `krb5_c_encrypt`). They have the
/// password and the salt of those samples, and with the confounder, the lengths of four of them: 17, 31, 32 and 47 bytes.
#[test]
fn the_types_of_rfc_3962_agree_with_mit() {
    for (kind, from_password, checksum, ciphertexts) in [
        (
            AES128_SHA1,
            "fca822951813fb252154c883f5ee1cf4",
            "071f4c3876cd4a6f304af7f0",
            [
                "a0aa5b7ef16998ede763a55ef9fe17dfd0acb761258fc9d5374429cfce",
                "b14cdb1227b24e37fb757bec30e9e7f3c0f0bdfb395385fd9f4fb322ebb133c1b2f098bd7c34f1abf8e8bf",
                "d054bc940ab224c6c82026bf13e893517f37132d38f647da1ebd4e2640d1a820cf7621db9f284ee4cc27f01f",
                "20a451f0a5e6be1a3ba577fa7a0fd9c308f654437c1446ecee3331df0aee4e49f7bfa0280e51291197b4be52a066e3580ff0aecd49e643f69388f8",
            ],
        ),
        (
            AES256_SHA1,
            "01b897121d933ab44b47eb5494db15e50eb74530dbdae9b634d65020ff5d88c1",
            "43c8da4684a9a1f169468557",
            [
                "843b40566182719d5e4a7c6bed9ac9e6755205c69897c863f98ef4e594",
                "55872424b8f6e0f377e45450ba64c2db0d5b3a685d28ea7b72851ea08c5fbd31335b0ecb196b360d710797",
                "76f13c2e47ac2e2fccbe6a8f1b94102e81f424d984b8de73f427e4de300752f0fe339e91da948599e64ff560",
                "a987e76f3201c415519ba03ed6be677548896dc74ac350c3da9e75d08449bfa4d74dec8a3a8b99fd743088a53a96f667dbe34c8ccd1283dd6ed449",
            ],
        ),
    ] {
        let key = Key::from_password(kind, "password", b"ATHENA.MIT.EDUraeburn", None).expect("a key");
        assert_eq!(key.bytes(), decode(from_password), "{kind}");
        assert_eq!(key.checksum(USAGE, &count_bytes(21)).ok(), Some(decode(checksum)), "{kind}");
        for (length, ciphertext) in [1, 15, 16, 31].into_iter().zip(ciphertexts) {
            assert_eq!(
                key.decrypt(USAGE, &decode(ciphertext)).ok(),
                Some(count_bytes(length)),
                "{kind} {length}"
            );
        }
    }
}
