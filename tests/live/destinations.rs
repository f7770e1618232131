//! Paths that the user names for output, in a directory of another user who has put links there.

use crate::common::{CommandResult, Home, OTHER_USER, free_address};
use crate::other_user::OtherUser;
use std::os::unix::fs::{lchown, symlink};
use std::path::Path;

fn plant_link(other_user: &OtherUser, name: &str, target: &Path) -> String {
    let link = other_user.path(name);
    symlink(target, &link).and_then(|()| lchown(&link, Some(OTHER_USER), None)).expect("a link");
    link.display().to_string()
}

#[test]
fn a_link_of_another_user_does_not_redirect_a_write_as_root() {
    let home = Home::new();
    let other_user = OtherUser::with(&[]);
    let own_dir = home.path("own");
    std::fs::create_dir(&own_dir).expect("a directory");
    let own = home.file("own/file", "precious");
    let file = plant_link(&other_user, "file", &own);
    let dir = plant_link(&other_user, "dir", &own_dir);
    let dangling = plant_link(&other_user, "dangling", &own_dir.join("new"));
    plant_link(&other_user, "quorate.1", &own);
    plant_link(&other_user, "quorate.bash", &own);
    let theirs = other_user.path("").display().to_string();
    let target = format!("etcd://{}", free_address());
    for (line, code) in [
        (format!("check {target} --report json={file}"), 64),
        (format!("check {target} --report json={dir}/file"), 64),
        (format!("check {target} --report json={dangling}"), 64),
        (format!("check {target} --save-facts {file}"), 64),
        (format!("config init {target} --to {dir}/new"), 64),
        (format!("man --to {dir}/new"), 64),
        (format!("man --to {theirs}"), 2),
        (format!("completions --to {dir}"), 64),
        (format!("completions --to {theirs}"), 2),
        (format!("lab up etcd --dir {dir}/new"), 64),
        (format!("drill run stuck-quorum --evidence {dir}"), 64),
    ] {
        home.run(&line.split(' ').collect::<Vec<_>>()).exits(code).says(&["link of user 65534"]);
        assert_eq!(std::fs::read_to_string(&own).expect("is there"), "precious", "{line}");
        assert_eq!(std::fs::read_dir(&own_dir).expect("readable").count(), 1, "{line}");
    }

    // A link within the directories of its owner is followed, and so is one of the user who called sudo.
    let kept = other_user.file("kept", "");
    let within = plant_link(&other_user, "within", Path::new("kept"));
    home.run(&["check", &target, "--report", &format!("json={within}")]);
    let mut sudo = home.quorate();
    sudo.env("SUDO_UID", OTHER_USER.to_string()).args([
        "check",
        &target,
        "--report",
        &format!("json={file}"),
    ]);
    CommandResult::new("check".into(), &sudo.output().expect("quorate runs"));
    for path in [kept, own] {
        assert!(std::fs::read_to_string(&path).expect("is there").contains("quorate.check/v1"), "{path:?}");
    }
}
