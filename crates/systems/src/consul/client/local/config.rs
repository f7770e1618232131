//! The config files of a running server, found by its command line.

use crate::backend::exposure::is_world_readable;
use crate::error::ErrorChain;
use crate::facts::{Observed, PeerFiles, TlsKeyPair};
use crate::format::consul::{merge_settings, parse_settings};
use crate::host::local::LocalHost;
use crate::host::trusted::{self, ServerData};
use crate::host::{HostError, Process};
use crate::port_probe::certificate;
use crate::port_probe::peer_files::read_pem_files;
use crate::target::TlsFiles;
use crate::transport::Deadline;
use crate::transport::tls::{TlsFileError, TlsMaterial};
use crate::trust;
use jiff::Timestamp;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

/// A server's process with its settings.
#[derive(Debug)]
pub(super) struct ServerProcess {
    settings: BTreeMap<String, String>,
    /// Config files with a secret.
    secret_files: Vec<PathBuf>,
    /// Flags with a secret.
    secret_flags: Vec<String>,
    /// Remaining bytes that may be read.
    unread: u64,
}

impl ServerProcess {
    /// The process whose data is in this directory. Any user can start a process that names any file, so files are read only for
    /// a process that has proved to be the server.
    pub(super) async fn find(
        dir: &Path,
        processes: &Result<Vec<Process>, HostError>,
        deadline: Deadline,
    ) -> Observed<ServerProcess> {
        let candidates = match processes {
            Ok(processes) => processes.iter().filter(|process| is_consul_agent(process)).cloned().collect(),
            Err(error) => return Observed::unknown(error.to_string()),
        };
        let data = ServerData::for_consul(dir);
        let found = match trusted::identify_server_processes(&LocalHost, candidates, &data, deadline).await {
            Ok(found) => found,
            Err(error) => return Observed::unknown(ErrorChain::from(error)),
        };
        if let (true, Some(why)) = (found.proven.is_empty(), found.doubtful) {
            return Observed::unknown(why);
        }
        let mut servers = found
            .proven
            .iter()
            .filter_map(ServerProcess::from_process)
            .filter(|process| process.uses_data_dir(dir));
        match (servers.next(), servers.next()) {
            (Some(process), None) => Observed::Known(process),
            (Some(_), Some(_)) => Observed::unknown("more than one process of this machine has its data"),
            (None, _) => Observed::unknown(
                "no process of this machine has its data, by a command line and files that this user may read",
            ),
        }
    }

    fn from_process(process: &Process) -> Option<ServerProcess> {
        let words: Vec<&str> = process.argv.iter().filter_map(|word| word.to_str()).collect();
        let mut started = ServerProcess {
            settings: BTreeMap::new(),
            secret_files: Vec::new(),
            secret_flags: Vec::new(),
            unread: trust::SETTINGS_LIMIT,
        };
        let mut flags = BTreeMap::new();
        for (name, value) in Flags(words[1..].iter()) {
            let path = || process.cwd.as_deref().unwrap_or(Path::new("/")).join(value);
            match name {
                "config-file" | "config-dir" => {
                    list_config_files(&path()).into_iter().try_for_each(|file| started.apply_file(file))?
                }
                "hcl" => started.apply_flag("hcl", parse_settings(value)),
                "data-dir" => drop(flags.insert("data_dir".to_owned(), path().display().to_string())),
                "encrypt" => drop(flags.insert("encrypt".to_owned(), value.to_owned())),
                _ => {}
            }
        }
        started.apply_flag("encrypt", flags);
        Some(started)
    }

    /// Settings on the command line override those in files.
    fn apply_flag(&mut self, flag: &str, settings: BTreeMap<String, String>) {
        if settings.iter().any(is_secret) {
            self.secret_flags.push(format!("the command line (-{flag})"));
        }
        merge_settings(&mut self.settings, settings);
    }

    fn apply_file(&mut self, path: PathBuf) -> Option<()> {
        let text = trust::read_limited(&path, self.unread).and_then(trust::parse_utf8).ok()?;
        self.unread = self.unread.saturating_sub(text.len() as u64);
        let read = parse_settings(&text);
        if read.iter().any(is_secret) {
            self.secret_files.push(path);
        }
        merge_settings(&mut self.settings, read);
        Some(())
    }

    fn uses_data_dir(&self, dir: &Path) -> bool {
        let own = self.settings.get("data_dir").and_then(|own| std::fs::canonicalize(own).ok());
        own.is_some() && own == std::fs::canonicalize(dir).ok()
    }

    pub(super) fn gossip_key(&self) -> Option<&str> {
        self.settings.get("encrypt").map(String::as_str).filter(|key| !key.is_empty())
    }

    /// Files and flags with secrets that every user of the machine can read.
    pub(super) fn exposed_files(&self) -> Vec<String> {
        let keys = self.settings.iter().filter(|(name, _)| name.ends_with("key_file"));
        let keys = keys.map(|(_, path)| PathBuf::from(path)).filter(|path| path.is_absolute());
        let mut files: Vec<PathBuf> =
            self.secret_files.iter().cloned().chain(keys).filter(|path| is_world_readable(path)).collect();
        files.sort();
        files.dedup();
        let files = files.iter().map(|path| path.display().to_string());
        files.chain(self.secret_flags.iter().cloned()).collect()
    }

    /// `tls.defaults` applies to every part of `tls`; before 1.12 the settings had no part.
    fn find_tls_setting(&self, part: &str, name: &str) -> Option<&String> {
        let keys = [format!("tls.{part}.{name}"), format!("tls.defaults.{name}"), name.to_owned()];
        keys.iter().find_map(|key| self.settings.get(key)).filter(|value| !value.is_empty())
    }

    pub(super) fn peer_files(&self) -> Option<PeerFiles> {
        let find = |name: &str| self.find_tls_setting("internal_rpc", name);
        let verifies = ["verify_incoming", "verify_outgoing", "verify_server_hostname"].map(find);
        verifies.into_iter().flatten().find(|value| *value == "true")?;
        Some(read_pem_files(find("cert_file")?.into(), None, find("ca_file").or(find("ca_path"))?.into()))
    }

    /// Certificates with their keys.
    pub(super) fn tls_pairs(&self, now: Timestamp) -> Vec<TlsKeyPair> {
        let mut pairs: Vec<TlsKeyPair> = Vec::new();
        for part in ["internal_rpc", "https", "grpc"] {
            let Some(cert) = self.find_tls_setting(part, "cert_file") else { continue };
            let Some(key) = self.find_tls_setting(part, "key_file") else { continue };
            match pairs.iter_mut().find(|pair| pair.cert_file == *cert && pair.key_file == *key) {
                Some(pair) => pair.of = format!("{}, {part}", pair.of),
                None => pairs.push(read_tls_pair(part, cert, key, now)),
            }
        }
        pairs
    }
}

fn is_consul_agent(process: &Process) -> bool {
    let program = process.argv.first().and_then(|word| Path::new(word).file_name()?.to_str());
    program.is_some_and(|program| program.starts_with("consul"))
        && process.argv.iter().any(|word| word == "agent")
}

fn is_secret((name, value): (&String, &String)) -> bool {
    let last = name.rsplit('.').next().unwrap_or(name);
    let named = ["encrypt", "private_key", "secret_id"].contains(&last) || last.ends_with("token");
    (named || name.starts_with("acl.tokens.")) && !value.is_empty()
}

/// `-name=value`, `--name=value`, `-name value`.
struct Flags<'a, 'b>(std::slice::Iter<'b, &'a str>);

impl<'a> Iterator for Flags<'a, '_> {
    type Item = (&'a str, &'a str);

    fn next(&mut self) -> Option<(&'a str, &'a str)> {
        loop {
            let word = self.0.next()?;
            let Some(flag) = word.strip_prefix("--").or_else(|| word.strip_prefix('-')) else { continue };
            if let Some(pair) = flag.split_once('=') {
                return Some(pair);
            }
            // Switches have no value: what follows one begins with a dash, or is no flag at all.
            if self.0.as_slice().first().is_some_and(|next| !next.starts_with('-')) {
                return Some((flag, self.0.next()?));
            }
        }
    }
}

/// The file, or the files of a directory in the order in which a server reads them.
fn list_config_files(path: &Path) -> Vec<PathBuf> {
    let Ok(entries) = std::fs::read_dir(path) else { return vec![path.to_owned()] };
    let read =
        |path: &PathBuf| path.extension().is_some_and(|end| end == "hcl" || end == "json") && path.is_file();
    let mut files: Vec<PathBuf> = entries.flatten().map(|entry| entry.path()).filter(read).collect();
    files.sort();
    files
}

/// Why a server cannot use this certificate with this key.
fn find_pair_problem(files: &TlsFiles, cert: &str, key: &str) -> Observed<Option<String>> {
    match TlsMaterial::load_through(files, crate::transport::tls_files::read_plain_pem) {
        Ok(_) => Observed::Known(None),
        Err(TlsFileError::Mismatch { .. }) => {
            Observed::Known(Some(format!("the key {key} does not belong to the certificate {cert}")))
        }
        Err(TlsFileError::Unreadable { path, source, .. })
            if source.kind() == std::io::ErrorKind::PermissionDenied =>
        {
            Observed::unknown(format!("{}: {source}", path.display()))
        }
        Err(TlsFileError::Unreadable { path, source, .. }) => {
            Observed::Known(Some(format!("{} cannot be read: {source}", path.display())))
        }
        Err(TlsFileError::WrongContent { path, expected, .. }) => {
            Observed::Known(Some(format!("{} holds no {expected}", path.display())))
        }
        Err(TlsFileError::Encrypted { path }) => Observed::Known(Some(format!(
            "the key {} is encrypted, and a server cannot ask for its passphrase",
            path.display()
        ))),
        Err(other) => Observed::unknown(ErrorChain::from(other)),
    }
}

fn read_tls_pair(part: &str, cert: &str, key: &str, now: Timestamp) -> TlsKeyPair {
    let files =
        TlsFiles { cert: Some(PathBuf::from(cert)), key: Some(PathBuf::from(key)), ..TlsFiles::default() };
    // The settings are not the user's own: what they name must not be a pipe that quorate itself has open.
    let is_irregular = |path: &&str| {
        trust::open_regular(Path::new(path))
            .is_err_and(|error| error.kind() == std::io::ErrorKind::InvalidInput)
    };
    let unfit = match [cert, key].into_iter().find(is_irregular) {
        Some(path) => Observed::Known(Some(format!("{path} is not a regular file"))),
        None => find_pair_problem(&files, cert, key),
    };
    let leaf = trust::read_limited(Path::new(cert), trust::SETTINGS_LIMIT)
        .ok()
        .and_then(|pem| CertificateDer::from_pem_slice(&pem).ok())
        .ok_or_else(|| format!("{cert} holds no certificate that can be read"))
        .and_then(|der| certificate::parse_certificate(&der).map_err(|error| error.to_string()));
    TlsKeyPair {
        of: part.to_owned(),
        cert_file: cert.to_owned(),
        key_file: key.to_owned(),
        outside_validity: leaf.as_ref().is_ok_and(|leaf| !leaf.is_valid_at(now)),
        leaf: leaf.map_or_else(Observed::unknown, Observed::Known),
        unfit,
    }
}
