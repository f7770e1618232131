//! The persistent znodes of locks. ZooKeeper does not inherit ACLs, and a client that may delete below a lock can take it away.

use zookeeper_client::{Acl, Acls, AuthId, Client, CreateMode, Error, Permission};

/// Creates a znode and its missing parents, for the clients that may create znodes there.
pub(super) async fn create_path(client: &Client, path: &str) -> Result<(), Error> {
    let acls = match read_nearest_acl(client, path).await {
        Ok(parent) => inherit_acl(&parent),
        Err(Error::NoAuth) => Acls::creator_all().to_vec(),
        Err(error) => return Err(error),
    };
    client.mkdir(path, &CreateMode::Persistent.with_acls(Acls::new(&acls))).await
}

async fn read_nearest_acl(client: &Client, mut path: &str) -> Result<Vec<Acl>, Error> {
    while let Some((parent, _)) = path.rsplit_once('/') {
        match client.get_acl(if parent.is_empty() { "/" } else { parent }).await {
            Err(Error::NoNode) => path = parent,
            found => return Ok(found?.0),
        }
    }
    Err(Error::NoNode)
}

fn inherit_acl(parent: &[Acl]) -> Vec<Acl> {
    if parent.iter().any(|acl| may_create(acl) && *acl.auth_id() == AuthId::anyone()) {
        return Acls::anyone_all().to_vec();
    }
    parent.iter().filter_map(inherit_entry).collect()
}

fn inherit_entry(acl: &Acl) -> Option<Acl> {
    // Without the permission `admin`, the hashes of all passwords read as `x`. Only our own login can be named then.
    let is_masked = acl.scheme() == "digest" && acl.id().ends_with(":x");
    match (may_create(acl), is_masked) {
        (true, true) => Some(Acl::new(Permission::ALL, AuthId::authed())),
        (true, false) => Some(Acl::new(Permission::ALL, acl.auth_id().clone())),
        (false, true) => None,
        (false, false) => Some(acl.clone()),
    }
}

fn may_create(acl: &Acl) -> bool {
    acl.permission().has(Permission::CREATE)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_clients_that_may_create_get_all_permissions() {
        let digest = |permission, id| Acl::new(permission, AuthId::new("digest", id));
        let reader = Acl::new(Permission::READ, AuthId::anyone());
        let parent = [digest(Permission::CREATE, "ops:aGFzaA=="), reader.clone()];
        assert_eq!(inherit_acl(&parent), [digest(Permission::ALL, "ops:aGFzaA=="), reader]);
        let masked = [digest(Permission::CREATE, "ops:x"), digest(Permission::READ, "viewer:x")];
        assert_eq!(inherit_acl(&masked), *Acls::creator_all());
        let open = [digest(Permission::CREATE, "ops:x"), Acl::new(Permission::CREATE, AuthId::anyone())];
        assert_eq!(inherit_acl(&open), *Acls::anyone_all());
    }
}
