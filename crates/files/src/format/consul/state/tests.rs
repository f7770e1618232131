use super::handmade::{encode_bytes, encode_key, encode_map, encode_state};
use super::*;
use crate::facts::ConsulPrefix;

fn read_whole(bytes: &[u8]) -> StateSummary {
    let mut input = bytes;
    let (state, read) = read_state(&mut input);
    read.expect("whole");
    state
}

fn read_error(mut bytes: &[u8]) -> String {
    match read_state(&mut bytes).1 {
        Err(MsgpackError::Form(damage)) => damage.to_string(),
        other => format!("{other:?}"),
    }
}

#[test]
fn records_are_counted_and_the_header_goes_with_the_first() {
    let bytes = encode_state(&[
        encode_key("a/b/c", b"1"),
        encode_key("a/b/d", b"2"),
        (16, encode_map(&[])),
        (200, vec![0xc0]),
    ]);
    let state = read_whole(&bytes);
    assert_eq!(state.last_index, Some(7));
    assert_eq!(state.records[&16], ConsulRecords { kind: 16, count: 1, bytes: 2 });
    assert_eq!(state.records[&200], ConsulRecords { kind: 200, count: 1, bytes: 2 });
    assert_eq!(state.records.values().map(|records| records.bytes).sum::<u64>(), bytes.len() as u64);
    let ConsulRecords { count, bytes, .. } = state.records[&KEY_VALUE];
    let mut snapshot = ConsulSnapshot::default();
    state.fill_snapshot(&mut snapshot);
    assert_eq!(snapshot.keys.prefixes["a/b"], ConsulPrefix { count, bytes });
    assert_eq!((snapshot.enterprise, snapshot.unknown), ([(200, 1)].into(), [].into()));
}

#[test]
fn secrets_are_counted() {
    let text = |text: &str| encode_bytes(text.as_bytes());
    let policies = [vec![0x91], encode_map(&[("ID", text(GLOBAL_MANAGEMENT))])].concat();
    let state = read_whole(&encode_state(&[
        (ACL_TOKEN, encode_map(&[("Policies", policies), ("SecretID", text("s"))])),
        (ACL_TOKEN, encode_map(&[("Policies", vec![0xc0]), ("SecretID", text("t"))])),
        (ACL_TOKEN, encode_map(&[("SecretID", text("anonymous"))])),
        (LEGACY_ACL, encode_map(&[("ID", text("u")), ("Type", text("management"))])),
        (CA_ROOT, encode_map(&[("SigningKey", text(""))])),
        (CA_PROVIDER_STATE, encode_map(&[("PrivateKey", text("-----BEGIN"))])),
        (
            CA_CONFIG,
            encode_map(&[("Config", encode_map(&[("Token", text("v"))])), ("Provider", text("vault"))]),
        ),
        (AUTH_METHOD, encode_map(&[("Config", encode_map(&[("ServiceAccountJWT", text("j"))]))])),
        (PEERING_SECRET, encode_map(&[])),
        encode_key("tls", b"-----BEGIN EC PRIVATE KEY-----\n"),
    ]));
    let expected = ConsulSecrets {
        ca_private_keys: 1,
        ca_credentials: 1,
        acl_tokens: 3,
        management_tokens: 2,
        auth_methods: 1,
        peering_secrets: 1,
    };
    assert_eq!(state.secrets, expected);
    assert_eq!(state.mesh_ca, ConsulMeshCa { provider: Some("vault".into()), roots: 1 });
    let keys = state.keys.into_facts();
    assert_eq!((keys.private_keys, keys.private_key_names.as_slice()), (1, &["tls".to_owned()][..]));
}

#[test]
fn the_catalog_names_its_servers() {
    let node = |more: &[(&str, Vec<u8>)]| {
        let own = [("ID", encode_bytes(b"i1")), ("Node", encode_bytes(b"n1"))];
        (REGISTER, encode_map(&[&own[..], more].concat()))
    };
    let service = |name: &str| ("Service", encode_map(&[("Service", encode_bytes(name.as_bytes()))]));
    let state = read_whole(&encode_state(&[
        node(&[("Check", vec![0xc0]), ("Service", vec![0xc0])]),
        node(&[service("consul")]),
        node(&[service("web")]),
        node(&[("Check", encode_map(&[]))]),
    ]));
    assert_eq!(state.catalog, ConsulCatalog { nodes: 1, services: 2, checks: 1 });
    assert_eq!(state.server_names, [("i1".to_owned(), "n1".to_owned())].into());
}

#[test]
fn damage_is_reported_with_its_location() {
    assert_eq!(read_error(b""), "offset 0: it ends where a value should begin");
    assert_eq!(read_error(b"\x80"), "offset 1: it does not begin like the state of a Consul server");
    let bytes = encode_state(&[encode_key("a", b"1"), (KEY_VALUE, encode_map(&[]))]);
    assert_eq!(read_error(&bytes), format!("offset {}: a key that ends here has no name", bytes.len()));
    let bytes = encode_state(&[(REGISTER, vec![1])]);
    assert_eq!(
        read_error(&bytes),
        format!("offset {}: a record Register that ends here is not a map", bytes.len())
    );
}
