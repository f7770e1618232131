use super::*;
use crate::facts::BackendKind;

/// One request for each word: `+ab` writes the keys a and b, `-ab` deletes them, `~a` writes one with a lease, `%a` with a TTL.
/// A digit before the sign is a session, and `..` is a pause of a minute.
fn play(requests: &str) -> KeyTable {
    let query = KeyQuery { with_events: true, ..KeyQuery::new(vec![Selector::Prefix(Vec::new())]) };
    let mut table = KeyTable::new(BackendKind::Etcd, &query);
    let mut time = 0;
    for (position, word) in (1..).zip(requests.split(' ')) {
        time += if word == ".." { 60_000 } else { 10 };
        let session = word[..1].parse().ok();
        table.advance(Stamp { position, time_ms: Some(time), session });
        let word = &word.as_bytes()[usize::from(session.is_some())..];
        for key in word[1..].chunks(1) {
            let lifetime = match word[0] {
                b'~' => Lifetime::Lease(1),
                b'%' => Lifetime::Ttl(1),
                _ => Lifetime::Persistent,
            };
            match word[0] {
                b'+' | b'~' | b'%' => table
                    .put(key, KeyState::new(KeyContent { lifetime, ..KeyContent::default() }, 1, position)),
                _ => table.delete(key),
            }
        }
    }
    table
}

#[test]
fn the_deletion_that_is_meant() {
    for (requests, expected) in [
        ("+abc", "none"),
        ("+abc -abc", "3 after 1, 0 others"),
        ("+abc -a -b -c", "3 after 1, 0 others"),
        ("+abcd -d -abc", "3 after 2, 1 others"),
        ("+abcd -d .. -a -b -c", "3 after 3, 1 others"),
        ("+abd -d +a -a -b", "2 after 3, 1 others"),
        ("+abc -a +x -b +y -c", "3 after 1, 0 others"),
        ("+abc -abc +x -x +y -y", "3 after 1, 2 others"),
        ("+abc -abc ~xy -xy", "3 after 1, 0 others"),
        ("+abcd -abcd +xy .. -xy", "ambiguous"),
        ("+abcdefg -abcd -e -fg", "ambiguous"),
        ("+abcd -a -b +c -c -d", "ambiguous"),
        ("+abcde -abc .. -d", "ambiguous"),
        // A second restore does not go on to an older deletion.
        ("+abcde -de .. -abc +abc", "3 after 3, 2 others"),
        ("1+abcde 2-ab 1+e 2-cd 2-e", "5 after 1, 0 others"),
        ("1+a 1%bc 0-c 1-b 1-a", "2 after 3, 0 others"),
        ("1+abc 1-c 2-a 2-b", "2 after 2, 1 others"),
    ] {
        let table = play(requests);
        let found = match choose_deletion(&table, &Selector::Prefix(Vec::new())) {
            DeletionChoice::None => "none".to_owned(),
            DeletionChoice::Ambiguous(_) => "ambiguous".to_owned(),
            DeletionChoice::One { deletion, others, .. } => {
                let before = table.events[deletion.event].find_position_before();
                format!("{} after {before}, {others} others", deletion.keys)
            }
        };
        assert_eq!(found, expected, "{requests}");
    }
}

#[test]
fn a_key_that_was_created_again_between_two_snapshots_was_deleted() {
    let mut table = play("+ab");
    let mut later = play("+ab").keys;
    later.insert(*b"a", &KeyState::new(KeyContent::default(), 7, 7)).expect("room");
    table.jump_to(Stamp { position: 9, ..Stamp::default() }, later).expect("room");
    let events: Vec<_> =
        table.events[2..].iter().map(|event| (event.kind, event.find_position_before())).collect();
    assert_eq!(events, [(KeyEventKind::Deleted, 1), (KeyEventKind::Created, 1)]);
}

#[test]
fn what_is_selected() {
    let prefix = |text: &str| Selector::Prefix(text.into());
    let shop = || Selector::Namespace("shop".to_owned());
    for (selector, is_tree, key, expected) in [
        (prefix("/app"), false, "/apple", true),
        (prefix("/app"), true, "/apple", false),
        (prefix("/app"), true, "/app/a", true),
        (prefix("/app/"), true, "/app", true),
        (prefix("/"), true, "/app", true),
        (shop(), false, "/registry/namespaces/shop", true),
        (shop(), false, "/registry/services/specs/shop/web", true),
        (shop(), false, "/registry/example.test/carts/shop/one", true),
        (shop(), false, "/registry/example.test/shop/one", false),
        (shop(), false, "/registry/secrets/shop2/shop", false),
        (shop(), false, "/registry/clusterroles/shop", false),
    ] {
        assert_eq!(selector.matches(key.as_bytes(), is_tree), expected, "{selector:?} {key}");
    }
}
