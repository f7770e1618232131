use super::changes::{ChangedMember, Fate};
use super::*;
use crate::host::HostSpec;
use crate::service::ServiceManager;
use crate::target::DeclaredMember;
use std::fs::Permissions;
use std::os::unix::fs::{MetadataExt, PermissionsExt, symlink};
use std::path::Path;

const FILE: &str = r#"# Ours.
[clusters.c]
backend   = "etcd"   # aligned
endpoints = [
  "http://h1:2379",  # rack 1
  "http://h2:2379",  # rack 2
]

# The first.
[clusters.c.members.n1]
endpoint = "http://h1:2379"

# The second.
[clusters.c.members.n2]
endpoint = "http://h2:2379"
host = { ssh = "h2" }   # old disk

[policy]
fsync_p99_warn = "20ms"
"#;

/// The member `name` on `host`, with the usual ports of etcd.
fn on_host(name: &str, host: &str, fate: Fate) -> ChangedMember {
    let urls = vec![format!("http://{host}:2379"), format!("http://{host}:2380")];
    let mut entry = DeclaredMember { endpoint: urls.first().cloned(), ..DeclaredMember::default() };
    if fate == Fate::JoinsAsGiven {
        entry.peer_url = urls.last().cloned();
        entry.host = Some(HostSpec::SshSudo(host.into()));
        entry.data_dir = Some("/var/lib/etcd".into());
        entry.service = Some(ServiceManager::systemd("etcd"));
    }
    ChangedMember { name: name.into(), fate, urls, entry, id: String::new() }
}

fn in_run(members: impl IntoIterator<Item = ChangedMember>) -> MemberChanges {
    MemberChanges { run: "r1".into(), members: members.into_iter().collect(), ..MemberChanges::default() }
}

fn edit(text: &str, changes: &MemberChanges) -> Option<ConfigEdit> {
    edit_config(ConfigText { text, path: Path::new("quorate.toml") }, "c", changes)
        .expect("both texts are valid")
}

/// Applies the changes, and asserts that applying them again changes nothing.
#[track_caller]
fn apply(text: &str, changes: &MemberChanges) -> ConfigEdit {
    let edited = edit(text, changes).expect("a change");
    assert_eq!(edit(&edited.text, changes).map(|again| again.text), None);
    edited
}

fn undo(text: &str, changes: &MemberChanges) -> ConfigEdit {
    apply(text, &MemberChanges { is_undone: true, ..changes.clone() })
}

fn replace_n2(name: &str) -> MemberChanges {
    let old = (name != "n2").then(|| on_host("n2", "h2", Fate::Retires));
    in_run([on_host("n1", "h1", Fate::Stays), on_host(name, "h4", Fate::JoinsAsGiven)].into_iter().chain(old))
}

const N4: &str = r#"
[clusters.c.members.n4]
endpoint = "http://h4:2379"
peer_url = "http://h4:2380"
host = { ssh = "h4", sudo = true }
data_dir = "/var/lib/etcd"
service = { systemd = "etcd" }

[policy]"#;

#[test]
fn a_replacement_keeps_every_comment_and_its_rollback_restores_the_old_members() {
    let with_n4 = FILE.replace("\n[policy]", N4);
    let expected = with_n4
        .replace(
            "\"http://h2:2379\",  # rack 2\n]",
            "\"http://h4:2379\",  # rack 2\n]\nretired_endpoints.r1 = [\"http://h2:2379\"]",
        )
        .replace("# old disk\n", "# old disk\nretired = \"r1\"\n");
    let edited = apply(FILE, &replace_n2("n4"));
    assert_eq!(edited.text, expected);
    assert_eq!(edited.cluster.members.keys().collect::<Vec<_>>(), ["n1", "n4"]);
    assert_eq!(edited.cluster.list_retired_endpoints(), ["http://h2:2379"]);
    assert_eq!(undo(&edited.text, &replace_n2("n4")).text, with_n4);
    let windows = apply(&FILE.replace('\n', "\r\n"), &replace_n2("n4"));
    assert_eq!(windows.text, expected.replace('\n', "\r\n"));
}

#[test]
fn a_new_host_under_the_old_name_does_not_overwrite_the_old_entry() {
    let edited = apply(FILE, &replace_n2("n2"));
    assert!(edited.text.contains("# The second.\n[clusters.c.members.n2-before-r1]\n"), "{}", edited.text);
    assert_eq!(edited.cluster.endpoints, ["http://h1:2379", "http://h4:2379"]);
    assert_eq!(edited.cluster.members["n2"].host, Some(HostSpec::SshSudo("h4".into())));
    let undone = undo(&edited.text, &replace_n2("n2")).cluster;
    assert_eq!(undone.endpoints, ["http://h1:2379", "http://h2:2379"]);
    assert_eq!(undone.members["n2"].host, Some(HostSpec::Ssh("h2".into())));
    assert_eq!(undone.list_retired_endpoints(), ["http://h4:2379"]);
}

#[test]
fn a_removed_member_can_be_added_again() {
    let with_n2 = |n2| in_run([on_host("n1", "h1", Fate::Stays), n2]);
    let removed = apply(FILE, &with_n2(on_host("n2", "h2", Fate::Retires)));
    assert_eq!(removed.cluster.endpoints, ["http://h1:2379"]);
    assert!(removed.text.contains("# rack 1") && removed.text.contains("# rack 2"), "{}", removed.text);
    assert!(removed.cluster.list_members_with(Some(&"n2".into())).contains_key("n2"));
    let joiner = ChangedMember { name: "n2".into(), fate: Fate::Joins, ..ChangedMember::default() };
    let added = apply(&removed.text, &with_n2(joiner));
    assert_eq!(added.cluster.endpoints, ["http://h1:2379", "http://h2:2379"]);
    assert!(!added.text.contains("retired"), "{}", added.text);
    // It is to be added again, so a later recovery may still use its host.
    assert!(edit(FILE, &with_n2(on_host("n2", "h2", Fate::IsLeftOut))).is_none());
}

#[test]
fn a_member_that_is_replaced_at_its_address_changes_nothing() {
    for urls in [vec![], vec!["http://h2:2380".to_owned()]] {
        let new = ChangedMember { name: "n2".into(), fate: Fate::Joins, urls, ..ChangedMember::default() };
        let changes = in_run([on_host("n1", "h1", Fate::Stays), on_host("n2", "h2", Fate::Retires), new]);
        for text in [FILE, FILE.split("\n# The first").next().expect("a start")] {
            assert_eq!(edit(text, &changes).map(|edited| edited.text), None);
        }
    }
}

#[test]
fn a_load_balancer_stays_also_if_the_removed_member_has_answered_there() {
    let text = "[clusters.c]\nbackend = \"etcd\"\nendpoints = [\"http://lb:2379\"]\n";
    let mut removed = on_host("n2", "h2", Fate::Retires);
    removed.urls.insert(0, "http://lb:2379".into());
    let changes = in_run([on_host("n1", "h1", Fate::Stays), removed, on_host("n4", "h4", Fate::Joins)]);
    assert!(edit(text, &changes).is_none());
    let silent = MemberChanges { silent_endpoints: vec!["http://lb:2379".into()], ..changes };
    assert_eq!(
        apply(text, &silent).cluster.endpoints,
        ["http://lb:2379", "http://h1:2379", "http://h4:2379"]
    );
}

#[test]
fn a_silent_load_balancer_stays_beside_one_that_answers() {
    let text =
        "clusters.c = { backend = \"etcd\", endpoints = [\"http://lb1:2379\", \"http://lb2:2379\"] }\n";
    let mut changes = in_run([on_host("n1", "h1", Fate::Stays)]);
    changes.silent_endpoints = vec!["http://lb1:2379".into()];
    assert_eq!(
        apply(text, &changes).cluster.endpoints,
        ["http://lb1:2379", "http://lb2:2379", "http://h1:2379"]
    );
}

#[test]
fn silent_addresses_of_members_that_have_moved_are_retired() {
    let text =
        "clusters.c = { backend = \"etcd\", endpoints = [\"http://old1:2379\", \"http://old2:2379\"] }\n";
    let mut changes = in_run([on_host("n1", "h1", Fate::Stays)]);
    let declared = crate::config::parse_config(text, Path::new("")).expect("valid").clusters.remove("c");
    changes.silent_endpoints = list_strange_endpoints(&declared.expect("the cluster"), &changes);
    let edited = apply(text, &changes).cluster;
    assert_eq!(edited.endpoints, ["http://h1:2379"]);
    assert_eq!(edited.list_retired_endpoints(), ["http://old1:2379", "http://old2:2379"]);
}

#[test]
fn entries_are_edited_in_every_form_of_toml() {
    let start = "[clusters.c]\nbackend = \"etcd\"\nendpoints = [\"http://h1:2379\", \"http://h2:2379\"]\n";
    let inline = "clusters.c = { backend = \"etcd\", endpoints = [\"http://h1:2379,http://h2:2379\"], members.n2.zone = \"a\" }\n";
    for text in [
        format!("{start}members.n2.zone = \"a\"\n"),
        format!("{start}members = {{ n2 = {{ zone = \"a\" }} }}\n"),
        format!("{start}[clusters.c.members]\nn2 = {{ zone = \"a\" }}\n"),
        format!("{start}[clusters.c.members.n2.host]\nssh = \"h2\"\n"),
        inline.to_owned(),
    ] {
        let edited = apply(&text, &replace_n2("n4"));
        let cluster = &edited.cluster;
        assert_eq!(cluster.endpoints, ["http://h1:2379", "http://h4:2379"], "{}", edited.text);
        assert!(
            cluster.retired.contains_key("n2") && cluster.members["n4"].service.is_some(),
            "{}",
            edited.text
        );
        assert!(undo(&edited.text, &replace_n2("n4")).cluster.members.contains_key("n2"), "{text}");
    }
}

#[test]
fn a_connect_string_keeps_its_chroot() {
    let server = |host: &str, fate| ChangedMember {
        name: host.into(),
        id: String::new(),
        fate,
        urls: vec![format!("{host}:2181"), format!("{host}:2888")],
        entry: DeclaredMember { endpoint: Some(format!("{host}:2181")), ..DeclaredMember::default() },
    };
    let changes = in_run([server("a", Fate::Stays), server("b", Fate::Retires)]);
    for list in ["\"a:2181,b:2181/kafka\"", "\"a:2181\", \"b:2181/kafka\"", "\"b:2181\", \"a:2181/kafka\""] {
        let text = format!("[clusters.c]\nbackend = \"zookeeper\"\nendpoints = [{list}]\n");
        let edited = apply(&text, &changes).text;
        assert!(edited.contains("\nendpoints = [\"a:2181/kafka\"]\n"), "{edited}");
    }
}

#[test]
fn an_added_address_follows_the_layout_of_its_list() {
    let changes = in_run([on_host("n1", "h1", Fate::Stays), on_host("n4", "h4", Fate::Joins)]);
    for (before, after) in [
        ("[ \"A\" ]", "[ \"A\", \"B\" ]"),
        ("[\n  \"A\",\n]", "[\n  \"A\",\n  \"B\",\n]"),
        ("[\n  \"A\"  # first\n]", "[\n  \"A\",  # first\n  \"B\"\n]"),
    ] {
        let to_file = |list: &str| {
            let list = list.replace('A', "http://h1:2379").replace('B', "http://h4:2379");
            format!("[clusters.c]\nbackend = \"etcd\"\nendpoints = {list}\n")
        };
        assert_eq!(apply(&to_file(before), &changes).text, to_file(after));
    }
}

#[test]
fn the_file_is_replaced_behind_its_link_with_its_mode() {
    let dir = tempfile::tempdir().expect("a directory");
    let (file, link) = (dir.path().join("file"), dir.path().join("link"));
    std::fs::write(&file, "old").and_then(|()| symlink("file", &link)).expect("written");
    std::fs::set_permissions(&file, Permissions::from_mode(0o640)).expect("a mode");
    replace_config_file(&link, "old", "new").expect("replaced");
    assert!(link.is_symlink());
    assert_eq!(std::fs::read_to_string(&file).expect("readable"), "new");
    assert_eq!(file.metadata().expect("there").mode() & 0o777, 0o640);
    assert_eq!(std::fs::read_dir(dir.path()).expect("readable").count(), 2);
}

#[test]
fn a_file_that_is_not_ours_to_change_stays() {
    let dir = tempfile::tempdir().expect("a directory");
    let file = dir.path().join("file");
    let generated = "# Ansible managed\nold";
    std::fs::write(&file, generated).expect("written");
    assert!(matches!(replace_config_file(&file, generated, "new"), Err(WriteObstacle::Generated)));
    std::fs::write(&file, "odd").expect("written");
    assert!(matches!(replace_config_file(&file, "old", "new"), Err(WriteObstacle::Changed)));
    std::fs::hard_link(&file, dir.path().join("twin")).expect("a link");
    assert!(matches!(replace_config_file(&file, "odd", "new"), Err(WriteObstacle::HardLinks)));
    std::fs::set_permissions(&file, Permissions::from_mode(0o444)).expect("a mode");
    assert!(matches!(replace_config_file(&file, "odd", "new"), Err(WriteObstacle::ReadOnly)));
    assert_eq!(std::fs::read_to_string(&file).expect("readable"), "odd");
}
