//! The command line, `zoo.cfg` and directories of a server on this machine. Read only if the config file declares the member as
//! local: a loopback address may be the end of a tunnel.

use super::admin_server::OTHER_PROPERTIES;
use super::parse::{self, SERVER_CLASSES};
use crate::backend::ObserveOptions;
use crate::backend::exposure::is_world_readable;
use crate::discovery::memory::{read_memory, read_status_bytes};
use crate::error::ErrorChain;
use crate::facts::{
    DataDir, Observed, PeerFiles, ZookeeperConfig, ZookeeperDirectory, ZookeeperFiles, ZookeeperKeyStore,
    ZookeeperLocalFacts, ZookeeperSnapshot,
};
use crate::format::process::parse_heap_option;
use crate::host::local::LocalHost;
use crate::host::{Host, HostSpec, Process};
use crate::port_probe::{certificate, peer_files};
use crate::procfs::{TcpState, list_tcp_sockets};
use crate::target::DeclaredMember;
use crate::target::TlsFiles;
use crate::transport::Deadline;
use crate::transport::address::Address;
use crate::transport::tls_files::{KEY_STORE_PASSWORD, TlsFileError, TlsReader};
use crate::{offline, trust};
use jiff::Timestamp;
use std::collections::BTreeMap;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

#[derive(Debug)]
pub(super) struct LocalFacts {
    /// The current `zoo.cfg`.
    pub(super) file: Observed<Settings>,
    /// System properties from the command line and the file.
    pub(super) properties: Observed<Settings>,
    pub(super) facts: Observed<ZookeeperLocalFacts>,
    /// The member list in its files, for when no server that serves can report it.
    pub(super) list: Option<ZookeeperConfig>,
    /// Whether it is not declared as local.
    pub(super) elsewhere: bool,
}

type Settings = BTreeMap<String, String>;

impl Default for LocalFacts {
    fn default() -> LocalFacts {
        LocalFacts { elsewhere: true, ..LocalFacts::unknown(NOT_LOCAL) }
    }
}

const NOT_LOCAL: &str = "only visible on its own machine: run quorate there, with host = { local = true } of the member in the \
                         config file";

impl LocalFacts {
    fn unknown(why: &str) -> LocalFacts {
        LocalFacts {
            file: Observed::unknown(why),
            properties: Observed::unknown(why),
            facts: Observed::unknown(why),
            list: None,
            elsewhere: false,
        }
    }
}

/// Finds the process that serves this address and reads its files.
pub(super) async fn read_local_facts(
    address: &Address,
    declared: Option<&DeclaredMember>,
    options: &ObserveOptions,
    deadline: Deadline,
) -> LocalFacts {
    let Some(declared) = declared.filter(|member| member.host == Some(HostSpec::Local)) else {
        return LocalFacts::default();
    };
    let processes = match LocalHost.list_processes(&[], deadline).await {
        Ok(processes) => processes,
        Err(error) => return LocalFacts::unknown(&error.to_string()),
    };
    let data_dir = declared.data_dir.as_deref();
    let users = ServerUsers::find(address, data_dir);
    let mut servers = processes
        .iter()
        .filter(|process| users.contains(process.uid))
        .filter_map(ServerProcess::from_process)
        .filter(|server| server.serves_address(address, data_dir));
    let server = match (servers.next(), servers.next()) {
        (Some(server), None) => server,
        (None, _) => {
            let why = "no process of this machine serves its address by a zoo.cfg that this user may read";
            return LocalFacts::unknown(why);
        }
        (Some(_), Some(_)) => {
            return LocalFacts::unknown("more than one process of this machine serves its address");
        }
    };
    let mut local = server.to_local_facts(options.now);
    if let (true, Observed::Known(facts), Observed::Known(file)) =
        (options.deep, &mut local.facts, &local.file)
    {
        facts.files = Some(read_files(file, deadline).await);
    }
    local
}

/// Reads all snapshots and logs, in a thread of its own: after the deadline, it continues without being awaited.
async fn read_files(settings: &Settings, deadline: Deadline) -> Observed<Box<ZookeeperFiles>> {
    let find_dir = |key: &str| settings.get(key).map(PathBuf::from);
    let Some(data) = find_dir("dataDir") else {
        return Observed::unknown("its zoo.cfg names no dataDir");
    };
    let log = find_dir("dataLogDir");
    let (sender, receiver) = tokio::sync::oneshot::channel();
    std::thread::spawn(move || {
        // An error means only that the deadline has passed.
        let _ = sender.send(offline::zookeeper::read_zookeeper_files(&data, log.as_deref()));
    });
    match deadline.run(receiver).await {
        Some(Ok(Ok(files))) => Observed::Known(Box::new(files)),
        Some(Ok(Err(error))) => Observed::unknown(ErrorChain::from(error)),
        Some(Err(_)) | None => {
            Observed::unknown("they could not be read to the end in time (--timeout gives more)")
        }
    }
}

/// Users whose processes can be the server. ZooKeeper locks no file, and any user can start a process that looks like it with
/// any file. So only root counts, and the owner of the declared data directory or, if none is declared, the user who listens
/// on the client port.
struct ServerUsers(Vec<u32>);

impl ServerUsers {
    fn find(address: &Address, data_dir: Option<&Path>) -> ServerUsers {
        let Some(dir) = data_dir else { return ServerUsers(listening_users(address.port)) };
        ServerUsers(std::fs::metadata(dir).map(|about| about.uid()).into_iter().collect())
    }

    fn contains(&self, uid: u32) -> bool {
        uid == 0 || self.0.contains(&uid)
    }
}

fn listening_users(port: u16) -> Vec<u32> {
    let tables = ["/proc/net/tcp", "/proc/net/tcp6"].map(|path| trust::read_record(Path::new(path)));
    tables.into_iter().flatten().flat_map(|table| parse_listening_users(&table, port)).collect()
}

fn parse_listening_users(table: &[u8], port: u16) -> Vec<u32> {
    let listeners = list_tcp_sockets(table).filter(|socket| socket.state == TcpState::Listen);
    listeners.filter(|socket| socket.local_address.port() == port).map(|socket| socket.uid).collect()
}

struct ServerProcess {
    pid: u32,
    /// The `-D` options of the JVM.
    options: BTreeMap<String, String>,
    max_heap_bytes: Option<u64>,
    /// The path of the server's `zoo.cfg`.
    path: PathBuf,
    text: String,
}

impl ServerProcess {
    fn from_process(process: &Process) -> Option<ServerProcess> {
        let words: Vec<&str> = process.argv.iter().filter_map(|word| word.to_str()).collect();
        let class = words.iter().position(|word| SERVER_CLASSES.contains(word))?;
        let path = Path::new(words.get(class + 1)?);
        let path = if path.is_absolute() { path.to_owned() } else { process.cwd.as_ref()?.join(path) };
        let text = trust::read_properties(&path).ok()?;
        let options = words[..class].iter().filter_map(|word| word.strip_prefix("-D")?.split_once('='));
        Some(ServerProcess {
            pid: process.id.pid,
            max_heap_bytes: words[..class].iter().rev().find_map(|word| parse_heap_option(word)),
            options: options.map(|(key, value)| (key.to_owned(), value.to_owned())).collect(),
            path,
            text,
        })
    }

    fn serves_address(&self, address: &Address, data_dir: Option<&Path>) -> bool {
        let settings = parse::parse_settings(&self.text);
        let written = settings.get("dataDir").map(Path::new);
        if data_dir.is_some() && written.is_some() {
            return data_dir == written;
        }
        let port = address.port.to_string();
        let own = ["clientPort", "secureClientPort"].iter().any(|key| settings.get(*key) == Some(&port));
        let id = written.and_then(|dir| trust::read_text(dir.join("myid")).ok());
        let listed = parse::parse_member_list(&self.text)
            .and_then(|list| list.servers.get(id?.trim())?.client.clone());
        own || listed.is_some_and(|client| client.rsplit(':').next() == Some(port.as_str()))
    }

    fn to_local_facts(&self, now: Timestamp) -> LocalFacts {
        let settings = parse::parse_settings(&self.text);
        // The server reads the file after the command line: the file wins.
        let options = self.options.iter().filter_map(|(key, value)| match key.strip_prefix("zookeeper.") {
            Some(name) => Some(parse::redact_setting(name, value)),
            None => OTHER_PROPERTIES.contains(&key.as_str()).then(|| parse::redact_setting(key, value)),
        });
        let mut properties: Settings = options.collect();
        // The server reads this property of its command line, whatever the file has.
        let passed_on = settings.iter().filter(|(key, _)| *key != "multiAddress.enabled");
        properties.extend(passed_on.map(|(key, value)| parse::to_property(key, value)));
        let dynamic = settings.get("dynamicConfigFile").and_then(|path| trust::read_properties(path).ok());
        LocalFacts {
            list: dynamic
                .as_deref()
                .and_then(parse::parse_member_list)
                .or_else(|| parse::parse_member_list(&self.text)),
            facts: Observed::Known(ZookeeperLocalFacts {
                start: offline::zookeeper::read_start_files(&self.path, &self.text),
                directories: read_directories(&settings),
                exposed: self.exposed_files(&settings),
                swapped_bytes: read_status_bytes(self.pid, "VmSwap:"),
                max_heap_bytes: self.max_heap_bytes,
                memory: read_memory(self.pid),
                snapshot: settings.get("dataDir").and_then(|dir| find_newest_snapshot(Path::new(dir), now)),
                stores: read_key_stores(&settings, &self.text, now),
                peer_files: read_quorum_stores(
                    |key| settings.get(key).map(|value| value.to_string()),
                    &self.text,
                ),
                files: None,
            }),
            file: Observed::Known(settings),
            properties: Observed::Known(properties),
            elsewhere: false,
        }
    }

    /// Files with secrets that every user of the machine can read.
    fn exposed_files(&self, settings: &Settings) -> Vec<String> {
        let file = settings
            .iter()
            .any(|(key, value)| parse::is_password(key) && !value.is_empty())
            .then(|| self.path.clone());
        let stores = settings.iter().filter(|(key, _)| key.ends_with("keyStore.location"));
        let stores = stores.map(|(_, path)| PathBuf::from(path));
        // The data directory itself is checked for every system.
        let log = settings.get("dataLogDir").filter(|dir| settings.get("dataDir") != Some(*dir));
        let log = log.and_then(|dir| find_exposed_file(Path::new(dir)));
        let mut found: Vec<PathBuf> =
            file.into_iter().chain(stores).chain(log).filter(|path| is_world_readable(path)).collect();
        found.sort();
        found.dedup();
        found.iter().map(|path| path.display().to_string()).collect()
    }
}

/// A log or snapshot that every user can read if there is one, else the newest.
fn find_exposed_file(dir: &Path) -> Option<PathBuf> {
    let names = std::fs::read_dir(dir.join("version-2")).ok()?.flatten().map(|entry| entry.path());
    let data = names.filter(|path| {
        let name = path.file_name().map(OsStrExt::as_bytes).unwrap_or_default();
        name.starts_with(b"snapshot.") || name.starts_with(b"log.")
    });
    data.max_by_key(|path| (is_world_readable(path), path.clone()))
}

/// The snapshot that the server would start from: `snapshot.ZXID`, possibly compressed. Its content is not read.
fn find_newest_snapshot(dir: &Path, now: Timestamp) -> Option<ZookeeperSnapshot> {
    let files = std::fs::read_dir(dir.join("version-2")).ok()?.flatten();
    let to_snapshot = |file: std::fs::DirEntry| {
        let name = file.file_name().into_string().ok()?;
        let zxid = u64::from_str_radix(name.strip_prefix("snapshot.")?.split('.').next()?, 16).ok()?;
        let written = Timestamp::try_from(file.metadata().ok()?.modified().ok()?).ok()?;
        Some(ZookeeperSnapshot {
            zxid,
            age_seconds: Some(now.duration_since(written).as_secs_f64().max(0.0)),
        })
    };
    files.filter_map(to_snapshot).max_by_key(|snapshot| snapshot.zxid)
}

/// The certificates that are in the files now. `text` is that of the `zoo.cfg`, with its passwords.
fn read_key_stores(settings: &Settings, text: &str, now: Timestamp) -> BTreeMap<String, ZookeeperKeyStore> {
    let store = |prefix: &str| {
        let path = settings.get(&format!("{prefix}.keyStore.location"))?;
        let password_file = settings.get(&format!("{prefix}.keyStore.passwordPath"));
        let key = format!("{prefix}.keyStore.password");
        let written =
            parse::list_settings(text).filter(|(name, _)| *name == key).last().unwrap_or_default().1;
        let read = |what, path: &Path| match what {
            KEY_STORE_PASSWORD if password_file.is_none() => Ok(written.clone().into_bytes()),
            _ => trust::read_limited(path, trust::SETTINGS_LIMIT)
                .map_err(|source| TlsFileError::Unreadable { what, path: path.into(), source }),
        };
        let files = TlsFiles {
            cert: Some(path.into()),
            keystore_password: Some(password_file.map(PathBuf::from).unwrap_or_default()),
            ..TlsFiles::default()
        };
        let leaf = TlsReader { files: &files, read: &read }.read_leaf()?;
        let leaf = certificate::parse_certificate(&leaf).ok()?;
        let outside_validity = !leaf.is_valid_at(now);
        Some((
            prefix.to_owned(),
            ZookeeperKeyStore { path: path.clone(), fingerprint: leaf.fingerprint, outside_validity },
        ))
    };
    ["ssl", "ssl.quorum"].into_iter().filter_map(store).collect()
}

/// Each store has its own password, in the `zoo.cfg` or in a file.
pub(crate) fn read_quorum_stores(get: impl Fn(&str) -> Option<String>, text: &str) -> Option<PeerFiles> {
    get("sslQuorum").filter(|is_on| is_on.eq_ignore_ascii_case("true"))?;
    let find = |store: &str, key: &str| get(&format!("ssl.quorum.{store}.{key}")).map(PathBuf::from);
    let read = |what, path: &Path| {
        if !path.as_os_str().is_empty() {
            return peer_files::read_named_file(what, path);
        }
        let key = format!(
            "ssl.quorum.{}.password",
            if what == KEY_STORE_PASSWORD { "keyStore" } else { "trustStore" }
        );
        Ok(parse::list_settings(text)
            .filter(|(name, _)| *name == key)
            .last()
            .unwrap_or_default()
            .1
            .into_bytes())
    };
    let files = TlsFiles {
        cert: Some(find("keyStore", "location")?),
        ca: Some(find("trustStore", "location")?),
        keystore_password: Some(find("keyStore", "passwordPath").unwrap_or_default()),
        truststore_password: Some(find("trustStore", "passwordPath").unwrap_or_default()),
        ..TlsFiles::default()
    };
    Some(peer_files::read_peer_files(&files, &read))
}

fn read_directories(settings: &Settings) -> Vec<ZookeeperDirectory> {
    let to_directory = |key: &str| {
        let path = settings.get(key)?;
        let about = std::fs::metadata(path).ok()?;
        let space = rustix::fs::statvfs(path).ok()?;
        Some(ZookeeperDirectory {
            key: key.into(),
            device: about.dev(),
            room: DataDir {
                path: path.clone(),
                free_bytes: space.f_bavail.saturating_mul(space.f_frsize),
                total_bytes: space.f_blocks.saturating_mul(space.f_frsize),
                used_bytes: used_bytes(Path::new(path)),
                ..DataDir::default()
            },
        })
    };
    ["dataDir", "dataLogDir"].into_iter().filter_map(to_directory).collect()
}

/// Counts blocks, not lengths: logs are preallocated.
fn used_bytes(dir: &Path) -> u64 {
    let files = std::fs::read_dir(dir.join("version-2")).into_iter().flatten().flatten();
    files.filter_map(|entry| entry.metadata().ok()).map(|about| about.blocks().saturating_mul(512)).sum()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_user_who_listens_is_read_from_the_table_of_sockets() {
        let table = b"  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode\n\
             0: 0100007F:0885 00000000:0000 0A 00000000:00000000 00:00000000 00000000  1000        0 5 1 0 100 0\n\
             1: 0100007F:0885 0100007F:1234 01 00000000:00000000 00:00000000 00000000  1001        0 6 1 0 100 0\n";
        assert_eq!(parse_listening_users(table, 2181), [1000]);
        assert!(parse_listening_users(table, 2182).is_empty());
    }

    #[test]
    fn a_process_is_known_by_its_file_and_the_file_wins_over_options() {
        let home = tempfile::tempdir().expect("a directory");
        let data = home.path().join("data");
        std::fs::create_dir(&data).expect("a directory");
        std::fs::write(data.join("myid"), "2\n").expect("an id");
        let text = format!(
            "dataDir={}\nforceSync=no\njute.maxbuffer=1\nmultiAddress.enabled=true\nserver.1=a:1:2;3000\n\
             server.2=a:3:4;0.0.0.0:3001\n",
            data.display()
        );
        std::fs::create_dir(data.join("version-2")).expect("a directory");
        for name in ["snapshot.0", "snapshot.10000000a.gz", "log.10000000b", "snapshot.x"] {
            std::fs::write(data.join("version-2").join(name), "").expect("a file");
        }
        let started = ServerProcess {
            pid: std::process::id(),
            max_heap_bytes: None,
            options: [("zookeeper.skipACL", "yes"), ("zookeeper.forceSync", "yes"), ("java.io.tmpdir", "/t")]
                .map(|(key, value)| (key.to_owned(), value.to_owned()))
                .into(),
            path: home.path().join("zoo.cfg"),
            text,
        };
        let at = |port| Address { tls: false, host: "127.0.0.1".into(), port };
        assert!(started.serves_address(&at(3001), None) && !started.serves_address(&at(3000), None));
        assert!(
            started.serves_address(&at(1), Some(&data))
                && !started.serves_address(&at(3001), Some(home.path()))
        );
        let seen = started.to_local_facts(Timestamp::MAX);
        let properties = seen.properties.known().expect("seen");
        let of = |key: &str| properties.get(key).map(String::as_str);
        assert_eq!(
            [
                of("skipACL"),
                of("forceSync"),
                of("jute.maxbuffer"),
                of("zookeeper.jute.maxbuffer"),
                of("multiAddress.enabled"),
                of("java.io.tmpdir")
            ],
            [Some("yes"), Some("no"), None, Some("1"), None, None]
        );
        let facts = seen.facts.known().expect("seen");
        assert_eq!((facts.directories.len(), facts.snapshot.map(|s| s.zxid)), (1, Some(0x1_0000_000a)));
        assert!(facts.swapped_bytes.is_some());
    }
}
