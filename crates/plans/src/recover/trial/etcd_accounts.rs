//! The users of an etcd backup: whether the run can log in, and what changes for other clients.

use super::changes::{describe_counts, describe_names, judge_revoked_access};
use crate::advice::Advice;
use crate::error::{ErrorChain, ErrorContext, bail, format_err};
use crate::format::etcd::{Account, Accounts};
use crate::hazard::{Hazard, HazardName};
use crate::recover::situation::Situation;
use crate::target::Secret;
use std::collections::BTreeMap;

/// It adds members and saves snapshots.
const ROOT_ROLE: &str = "root";

/// A password wins over a certificate, as in etcd.
#[derive(Clone, Copy)]
pub(super) enum EtcdLogin<'a> {
    Password(&'a str, &'a Secret),
    /// The common name of the certificate.
    Certificate(&'a str),
    Missing,
}

/// What the file proves, as a phrase; or why the run could not log in.
pub(super) fn judge_login(accounts: &Accounts, login: EtcdLogin<'_>) -> Result<String, ErrorChain> {
    let name = match login {
        _ if !accounts.is_enabled => return Ok("it needs no login".to_owned()),
        EtcdLogin::Missing => bail!("it has authentication on, and no login was given"),
        EtcdLogin::Password(name, _) | EtcdLogin::Certificate(name) => name,
    };
    let account = accounts.users.get(name).with_context(|| match login {
        EtcdLogin::Certificate(_) => {
            format!("it has no user `{name}`, which is the name in the client certificate")
        }
        EtcdLogin::Password(..) | EtcdLogin::Missing => format!("it has no user `{name}`"),
    })?;
    if !account.roles.iter().any(|role| role == ROOT_ROLE) {
        bail!("its user `{name}` lacks the role {ROOT_ROLE}, which a recovery needs");
    }
    let EtcdLogin::Password(_, password) = login else {
        return Ok(format!("`{name}` has the role {ROOT_ROLE}"));
    };
    match account.accepts_password(password.expose()) {
        Some(true) => Ok(format!("`{name}` has this password and the role {ROOT_ROLE}")),
        Some(false) => Err(format_err!("its user `{name}` has another password")),
        None => {
            Ok(format!("`{name}` has the role {ROOT_ROLE}, but the hash of its password cannot be checked"))
        }
    }
}

/// Whether etcd accepts the password of a user who may not recover.
pub(super) fn logs_in_without_root(accounts: &Accounts, name: &str, password: &Secret) -> bool {
    accounts.is_enabled
        && accounts.users.get(name).is_some_and(|account| {
            !account.roles.iter().any(|role| role == ROOT_ROLE)
                && account.accepts_password(password.expose()) == Some(true)
        })
}

/// By the members, else by their disks.
pub(super) fn has_authentication(situation: &Situation) -> Option<bool> {
    let reported = situation.facts.native.etcd().and_then(|etcd| etcd.auth_enabled.known().copied());
    let copies = situation.sites.values().filter_map(|site| site.etcd_files());
    reported
        .or_else(|| copies.filter_map(|copy| Some(copy.database.as_ref()?.auth.enabled == Some(true))).max())
}

pub(super) fn find_change_of_authentication(situation: &Situation) -> Option<Hazard> {
    let is_on = situation.etcd.backup.as_ref()?.copy.database.as_ref()?.auth.enabled == Some(true);
    // A cluster that is lost has had it if the operator has a password for it.
    judge_switch(has_authentication(situation), situation.account.is_some(), is_on)
}

pub(super) fn judge_switch(present: Option<bool>, has_password: bool, backup: bool) -> Option<Hazard> {
    let opens = |evidence: &str| {
        let safe_way = "Use a backup from after `etcdctl auth enable`. Otherwise keep clients away until you have run that again.";
        Hazard::new(
            HazardName::OpenAccess,
            "any client can read and change all keys",
            evidence,
            Advice::by_hand(safe_way),
        )
    };
    match (present, backup) {
        (Some(true), false) => Some(opens("authentication is on now, and off in the backup")),
        (None, false) if has_password => {
            Some(opens("a password was given, but authentication is off in the backup"))
        }
        (Some(false), true) => Some(Hazard::new(
            HazardName::LockedOutClients,
            "clients without a login are refused",
            "authentication is off now, and on in the backup",
            Advice::by_hand(
                "Give the clients a login of the backup, or be ready to run `etcdctl auth disable`.",
            ),
        )),
        _ => None,
    }
}

/// `operator` is the user whose login of the backup was given, so its return is known.
pub(super) fn find_revoked_users(
    present: &Accounts,
    backup: &Accounts,
    operator: Option<&str>,
) -> Option<Hazard> {
    let is_root = |user: &Account| user.roles.iter().any(|role| role == ROOT_ROLE);
    let regains = |name: &String, old: &Account| {
        let rights = backup.list_permissions(old);
        match present.users.get(name) {
            Some(now) if now.has_same_hash(old) => {
                !is_root(now) && (is_root(old) || !rights.is_subset(&present.list_permissions(now)))
            }
            _ => is_root(old) || !rights.is_empty(),
        }
    };
    let users =
        backup.users.iter().filter(|(name, old)| Some(name.as_str()) != operator && regains(name, old));
    judge_revoked_access("users", users.map(|(name, _)| name))
        .filter(|_| present.is_enabled && backup.is_enabled)
}

fn list_only_in<'a, K: Ord, V>(
    one: &'a BTreeMap<K, V>,
    other: &'a BTreeMap<K, V>,
) -> impl Iterator<Item = &'a K> {
    one.keys().filter(|key| !other.contains_key(key))
}

fn list_different<'a, V>(
    one: &'a BTreeMap<String, V>,
    other: &'a BTreeMap<String, V>,
    is_same: fn(&V, &V) -> bool,
) -> impl Iterator<Item = &'a String> {
    one.iter()
        .filter(move |(name, own)| other.get(*name).is_some_and(|theirs| !is_same(own, theirs)))
        .map(|(name, _)| name)
}

pub(super) fn compare_accounts(present: &Accounts, backup: &Accounts) -> Vec<String> {
    let (users, roles) = ((&present.users, &backup.users), (&present.roles, &backup.roles));
    let added = list_only_in(&backup.leases, &present.leases).count() as u64;
    let removed = list_only_in(&present.leases, &backup.leases).count() as u64;
    let lines = [
        describe_names("Users that are added", list_only_in(users.1, users.0)),
        describe_names("Users that are removed", list_only_in(users.0, users.1)),
        describe_names(
            "Users that get their old password",
            list_different(users.0, users.1, |a, b| a.has_same_hash(b)),
        ),
        describe_names(
            "Users that get other roles",
            list_different(users.0, users.1, |a, b| a.roles == b.roles),
        ),
        describe_names("Roles that are added", list_only_in(roles.1, roles.0)),
        describe_names("Roles that are removed", list_only_in(roles.0, roles.1)),
        describe_names("Roles that get other permissions", list_different(roles.0, roles.1, |a, b| a == b)),
        (added + removed > 0).then(|| format!("Leases: {}.", describe_counts(added, removed, 0))),
    ];
    lines.into_iter().flatten().collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The bcrypt hash of the password `U*U`.
    const HASH: &str = "$2a$05$CCCCCCCCCCCCCCCCCCCCC.E5YPO9kmyuRGyh0XouQYb4YMJKvyOeW";

    #[test]
    fn the_salts_of_two_members_of_etcd_3_4_are_no_change_of_a_password() {
        for (revisions, is_changed) in
            [([Some(4), Some(4)], false), ([Some(4), Some(5)], true), ([None, None], true)]
        {
            let [backup, present] =
                [("one", revisions[0]), ("other", revisions[1])].map(|(hash, revision)| Accounts {
                    salted_revision: revision.map(|revision| vec![revision]),
                    ..build_accounts(&[("root", hash, "root")])
                });
            let hazard = find_revoked_users(&present.with_hashes_of(&backup), &backup, None);
            assert_eq!(hazard.is_some(), is_changed, "{revisions:?}");
        }
    }

    fn build_accounts(users: &[(&str, &str, &str)]) -> Accounts {
        let users = users.iter().map(|(name, hash, role)| ((*name).to_owned(), Account::new(hash, &[role])));
        Accounts { is_enabled: true, users: users.collect(), ..Accounts::default() }
    }

    #[test]
    fn a_login_needs_its_user_the_role_root_and_its_password() {
        let accounts =
            build_accounts(&[("root", HASH, "root"), ("app", HASH, "reader"), ("admin", "", "root")]);
        let (right, wrong) = (Secret::new("U*U"), Secret::new("new"));
        for (login, problem) in [
            (EtcdLogin::Password("root", &right), None),
            (EtcdLogin::Certificate("admin"), None),
            (EtcdLogin::Password("root", &wrong), Some("another password")),
            (EtcdLogin::Password("admin", &right), Some("another password")),
            (EtcdLogin::Password("app", &right), Some("lacks the role root")),
            (EtcdLogin::Password("ann", &right), Some("no user `ann`")),
            (EtcdLogin::Certificate("kube"), Some("client certificate")),
            (EtcdLogin::Missing, Some("no login")),
        ] {
            let found = judge_login(&accounts, login).err().map(|why| why.to_string());
            assert_eq!(found.is_some(), problem.is_some(), "{found:?}");
            assert!(found.unwrap_or_default().contains(problem.unwrap_or_default()), "{problem:?}");
            assert!(judge_login(&Accounts::default(), login).is_ok());
        }
    }

    #[test]
    fn only_an_accepted_password_logs_in_without_root() {
        let accounts = build_accounts(&[("root", HASH, "root"), ("ops", HASH, "reader")]);
        let logs_in = |name: &str, password: &'static str| {
            logs_in_without_root(&accounts, name, &Secret::new(password))
        };
        assert!(logs_in("ops", "U*U"));
        assert!(!logs_in("ops", "new") && !logs_in("root", "U*U") && !logs_in("ann", "U*U"));
    }

    #[test]
    fn users_that_differ_are_named() {
        let present = build_accounts(&[("root", "new", "root"), ("ann", "", "a"), ("app", "", "a")]);
        let mut backup = build_accounts(&[("root", HASH, "root"), ("bob", "", "a"), ("app", "", "b")]);
        backup.leases.insert(vec![1], Vec::new());
        assert_eq!(
            compare_accounts(&present, &backup).join(" "),
            "Users that are added: bob. Users that are removed: ann. Users that get their old password: root. \
             Users that get other roles: app. Leases: 1 added."
        );
        assert!(compare_accounts(&present, &present).is_empty());
    }

    #[test]
    fn a_switch_of_authentication_is_a_hazard() {
        let stops = |present, has_password, backup| judge_switch(present, has_password, backup).is_some();
        assert!(
            stops(Some(true), false, false) && stops(None, true, false) && stops(Some(false), false, true)
        );
        assert!(
            !stops(Some(true), true, true) && !stops(None, false, false) && !stops(Some(false), true, false)
        );
    }
}
